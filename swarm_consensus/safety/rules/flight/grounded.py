"""The rule for drones that the other robots may take to be on the ground.

Such a drone stays in its column until a quorum has heard that it is in the air. Of two robots, the one in the air can
therefore go on alone.
"""

from __future__ import annotations

from typing import Final

from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.lost_robots import is_grounded
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.rule import MotionPermit, Rule, RuleRow
from swarm_consensus.utilities.arrays import Vector

_IN_COLUMN: Final = Hold(Reason.NO_QUORUM, "waiting above its take-off point for a majority to acknowledge it")


class GroundedRule(Rule):
    def __init__(self, safety: SafetyFilter) -> None:
        super().__init__(RuleRow.GROUNDED_DRONES)
        self._config = safety.config
        self._peers = safety.peers
        self._peer = safety.config.roster[safety.config.index]
        self._safety = safety
        self._is_other_grounded = False  # the only other robot is a drone on the ground
        self._tick = 0
        self._grounded = -1  # tick of its last state on the ground, until a quorum has heard a later one

    def prepare(self, tick: int) -> None:
        self._tick = tick
        self._choose_casting(self._grounded >= 0)
        if self._grounded >= 0 and self._peers.lease.is_granted(self._grounded + 1):
            self._grounded = -1
        if self._safety.reserves:  # that moves no vehicle
            self._choose_casting(False)

    def _choose_casting(self, is_down: bool) -> None:
        """Of two robots, let the second break the tie while only the first is on the ground, or may be taken to be."""
        config, peers = self._config, self._peers
        if len(config.roster) != 2 or config.anywhere:
            return
        other: int = 1 - config.index
        is_newest = 0 <= peers.newest(other) == peers.lease.last[other]
        self._is_other_grounded = is_newest and peers.silent.is_grounded(other)
        first, second = (is_down, self._is_other_grounded) if other else (self._is_other_grounded, is_down)
        peers.liveness.casting = 2 if first and not second else 1

    def supervise(self, permit: MotionPermit) -> None:
        if self._grounded >= 0:
            permit.pinned = _IN_COLUMN
        if self._is_other_grounded:
            permit.needs_link = False
            permit.has_movers = False

    def note_step(self, setpoint: Vector, tail: Vector | None) -> None:
        if tail is not None and is_grounded(self._peer, setpoint, tail[2], self._config.terrain):
            self._grounded = self._tick + 1
