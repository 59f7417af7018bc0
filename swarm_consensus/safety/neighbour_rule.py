"""The two constraints that everything rests on: separation from every robot, and the length of maintained links."""

from __future__ import annotations

import math
from typing import Final

from mypy_extensions import i64

from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.cylinder import keep_outside
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.links import keep_linked
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.planes import Plane
from swarm_consensus.safety.rule import Rule, RuleRow
from swarm_consensus.safety.separation import keep_apart
from swarm_consensus.utilities.arrays import Vector

NEAR: Final = [Limit("near", robot) for robot in range(ROBOTS)]  # labels of the constraints, by robot index
_LINK: Final = [Limit("link", robot) for robot in range(ROBOTS)]
_NO_PLANES: Final[list[Plane]] = []
_EPSILON: Final = 1e-9  # m, avoids division by zero


class NeighbourRule(Rule):
    """Each other robot is within its uncertainty radius `rho` of its last known segment, and behind its planes."""

    def __init__(self, config: SafetyConfig, peers: PeerTable) -> None:
        super().__init__(RuleRow.NEIGHBOURS)
        self._peers = peers
        self._lookahead = Lookahead(config)
        self._rate: float = config.rate
        self._command_ticks: i64 = 1 + math.ceil(config.roster[config.index].silence * config.rate)
        self.command_end: i64 = 0  # tick by which this tick's command has ended, even if the node fails
        self._velocity_x = 0.0  # m/s, of the setpoint in the last tick
        self._velocity_y = 0.0

    def prepare(self, tick: int) -> None:
        self.command_end = tick + self._command_ticks

    def note_step(self, setpoint: Vector, tail: Vector | None) -> None:
        self._velocity_x = self._rate * (setpoint[0] - self._peers.here.x)
        self._velocity_y = self._rate * (setpoint[1] - self._peers.here.y)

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
            slack = places.gap[robot] - rho - apart[robot]
            is_near = slack < horizon
            if peers.margins.has_border and robot in peers.margins.beyond_border:
                pass  # the gate keeps each body on its side
            elif peers.is_uncertain[robot] or (is_near and places.lands[robot]):
                self._keep_outside_cylinder(into, robot)
            elif is_near and not self._keep_beyond_plane(into, robot, slack):
                keep_apart(into, places.span(robot), apart[robot], rho, gain, NEAR[robot])
            if peers.links.holds[robot] and max_length[robot] - places.far[robot] - rho < horizon + step:
                keep_linked(into, places.span(robot), max_length[robot], rho, step, gain, _LINK[robot])

    def is_separated(self, robot: int) -> bool:
        """Return whether a robot is certainly as far away as the separation requires, by its state or by a plane."""
        places, margins, here = self._peers.places, self._peers.margins, self._peers.here
        if places.gap[robot] - places.rho[robot] >= margins.apart[robot] + margins.high[robot]:
            return True
        return any(plane.hindmost(here) >= self._nearest(plane, robot) for plane in self._planes_of(robot))

    def _planes_of(self, robot: int) -> list[Plane]:
        """Return the planes that bind a robot until this tick's command has ended."""
        peers, planes = self._peers, self._peers.margins.planes
        is_bound = planes.binds(robot, self.command_end, peers.places.ticks[robot]) and peers.keeps_planes(robot)
        return planes.of(robot) if is_bound else _NO_PLANES

    def _nearest(self, plane: Plane, robot: int) -> float:
        """Return the least n.x that this robot's segment may have beyond another's plane, m."""
        places, margins = self._peers.places, self._peers.margins
        # a placement may have put it beyond its plane, from where it moves no further
        offset = max(plane.offset, plane.foremost(places.span(robot).other) + places.rounding[robot])
        return offset + margins.apart[robot] - margins.saved(robot)

    def _keep_outside_cylinder(self, into: Constraints, robot: int) -> None:
        """Keep apart from a robot that has position errors, or that may descend without notice."""
        peers = self._peers
        cylinder = peers.gap(robot)
        contact = peers.margins.contact[robot]
        rho = peers.places.rho[robot]
        if self._keep_beyond_plane(into, robot, cylinder.distance - rho - contact):
            return
        if rho == peers.places.max_travel[robot] and cylinder.distance < contact + rho:
            # the region of a lost robot was shrunk to leave a way out, which reported errors must not close
            cylinder = peers.stated_gap(robot, peers.descends(robot), peers.keeps_column(robot))
            contact = peers.margins.stated_contact(robot)
        keep_outside(into, cylinder, contact, rho, self._lookahead.gain, peers.may_escape(robot), NEAR[robot])

    def _keep_beyond_plane(self, into: Constraints, robot: int, usual_slack: float) -> bool:
        """Add the certificate that one of a robot's planes gives, and return whether one was added.

        Any certificate is safe, so the one that hinders the present velocity least is taken. `usual_slack` is that of
        the certificate by the uncertainty radius, m; negative if there is none.
        """
        planes = self._planes_of(robot)
        if not planes:
            return False
        places, here, gain = self._peers.places, self._peers.here, self._lookahead.gain
        best: Plane | None = None
        best_bound = 0.0  # m/s
        most_spare = -math.inf  # m/s, by which the bound exceeds the present speed towards the robot
        if usual_slack >= 0.0:
            towards = self._velocity_x * (places.x[robot] - here.x) + self._velocity_y * (places.y[robot] - here.y)
            most_spare = gain * usual_slack - towards / max(places.distance[robot], _EPSILON)
        for plane in planes:
            nearest = self._nearest(plane, robot)
            if plane.hindmost(here) >= nearest:
                bound = gain * (plane.x * here.x + plane.y * here.y - nearest)
                spare = bound + plane.x * self._velocity_x + plane.y * self._velocity_y
                if spare > most_spare:
                    best, best_bound, most_spare = plane, bound, spare
        if best is None:
            return False
        into.add(-best.x, -best.y, 0.0, 0.0, best_bound, NEAR[robot])
        return True
