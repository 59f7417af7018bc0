"""The two constraints that everything rests on: separation from every robot, and the length of maintained links."""

from __future__ import annotations

from typing import Final

from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.cylinder import keep_outside
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.links import keep_linked
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.rule import Rule, RuleRow
from swarm_consensus.safety.separation import keep_apart

NEAR: Final = [Limit("near", robot) for robot in range(ROBOTS)]  # labels of the constraints, by robot index
_LINK: Final = [Limit("link", robot) for robot in range(ROBOTS)]


class NeighbourRule(Rule):
    """Each other robot is within its uncertainty radius `rho` of its last known segment."""

    def __init__(self, config: SafetyConfig, peers: PeerTable) -> None:
        super().__init__(RuleRow.NEIGHBOURS)
        self._peers = peers
        self._lookahead = Lookahead(config)

    def constrain(self, into: Constraints) -> None:
        peers = self._peers
        if peers.is_apart:  # a border separates it from all others
            return
        places = peers.places
        apart = peers.margins.apart
        max_length = peers.margins.max_length
        horizon = self._lookahead.horizon
        step = self._lookahead.step
        gain = self._lookahead.gain
        for robot in range(places.count):
            rho = places.rho[robot]
            is_near = places.gap[robot] - rho - apart[robot] < horizon
            if peers.is_uncertain[robot] or (is_near and places.lands[robot]):
                self._keep_outside_cylinder(into, robot)
            elif is_near:
                keep_apart(into, places.span(robot), apart[robot], rho, gain, NEAR[robot])
            if peers.links.holds[robot] and max_length[robot] - places.far[robot] - rho < horizon + step:
                keep_linked(into, places.span(robot), max_length[robot], rho, step, gain, _LINK[robot])

    def _keep_outside_cylinder(self, into: Constraints, robot: int) -> None:
        """Keep apart from a robot that has position errors, or that may descend without notice."""
        peers = self._peers
        cylinder = peers.gap(robot)
        contact = peers.margins.contact[robot]
        rho = peers.places.rho[robot]
        if rho == peers.places.max_travel[robot] and cylinder.distance < contact + rho:
            # the region of a lost robot was shrunk to leave a way out, which reported errors must not close
            cylinder = peers.stated_gap(robot, peers.descends(robot), peers.keeps_column(robot))
            contact = peers.margins.stated_contact(robot)
        keep_outside(into, cylinder, contact, rho, self._lookahead.gain, peers.may_escape(robot), NEAR[robot])
