"""Keeps line of sight along each maintained link, past the mapped walls and past those that scanners have found."""

from __future__ import annotations

from typing import Final

from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.limits import UNSEEN, Limit
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.rule import Rule, RuleRow

_SIGHT: Final = [Limit("sight", robot) for robot in range(ROBOTS)]  # labels of the constraints, by robot index


class SightRule(Rule):
    def __init__(self, safety: SafetyFilter) -> None:
        super().__init__(RuleRow.LINE_OF_SIGHT)
        self._peers = safety.peers
        self._gain = Lookahead(safety.config).gain

    def constrain(self, into: Constraints) -> None:
        peers = self._peers
        if peers.walls is not None and peers.links.maintained:
            peers.walls.keep(into, self._gain, _SIGHT)
        if peers.sensed is not None:
            for robot in peers.links.maintained:
                peers.sensed.keep(into, robot, float(peers.margins.sight[robot]), _SIGHT[robot])
            if peers.sensed.glance is not None:  # it stands while it turns to look along a link
                into.add_stop(UNSEEN)
