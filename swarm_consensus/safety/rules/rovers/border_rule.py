"""Lane borders: two rectangles keep their true bodies on either side of one line, and then need no other separation.

A rover *adopts* a border if its body is behind it. The gate then admits only commands whose sweep, turns included,
stays there. The rover announces the border while it wants to use it, and keeps it until the announcements have ended
and it certainly has its usual separation from every robot. docs/specification/collisions.md has the proof.
"""

from __future__ import annotations

import cmath
import math
from typing import Annotated, Final

import msgspec
from msgspec import Meta

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.neighbour_rule import NeighbourRule
from swarm_consensus.safety.rule import Measurement, Rule, RuleRow
from swarm_consensus.safety.rules.rovers.body.shape import NOISE, STEERING
from swarm_consensus.safety.rules.rovers.rule import RoverRule
from swarm_consensus.utilities.arrays import Vector

DIRECTIONS: Final = 4096  # of a border's normal, counter-clockwise from east
_SHARES: Final = (1.0, 0.5, 0.25, 0.1)  # of a command, that are tried
_SPARE: Final = 0.5 * STEERING  # m, without which the gate would let the rover only crawl along a new border
_LIMIT: Final = Limit("near", name="lane border")


class LaneBorder(msgspec.Struct, array_like=True, frozen=True):
    """A body stays where n.x <= `offset`, mm, for the unit vector n of a `direction`."""

    direction: Annotated[int, Meta(ge=0, lt=DIRECTIONS)]
    offset: Annotated[int, Meta(ge=-(10**11), le=10**11)]

    @classmethod
    def through(cls, place: complex, outwards: complex) -> LaneBorder:
        """Return the border through a place, m, that a body must not cross in a direction."""
        direction = round(cmath.phase(outwards) * DIRECTIONS / math.tau) % DIRECTIONS
        return cls(direction, 10 * round(100.0 * (place / cls(direction, 0).normal).real))

    @property
    def normal(self) -> complex:
        return cmath.rect(1.0, math.tau * self.direction / DIRECTIONS)

    @property
    def mirrored(self) -> LaneBorder:
        """The same line, for a body on its other side."""
        return LaneBorder((self.direction + DIRECTIONS // 2) % DIRECTIONS, -self.offset)

    def room(self, place: complex) -> float:
        """Return how far a place is behind the border, m."""
        return 0.001 * self.offset - (place / self.normal).real


class BorderRule(Rule):
    """Set `requested` in each tick in which the rover wants a border.

    Attributes
    ----------
    own
        The border that binds the rover, or None.
    announced_until
        The tick until which others may rely on it.
    """

    def __init__(self, safety: SafetyFilter) -> None:
        super().__init__(RuleRow.LANE_BORDER)
        self._peers = safety.peers
        self._planes = safety.planes
        self._neighbours = safety.get(NeighbourRule)
        self._body = safety.get(RoverRule).body
        self._gain = Lookahead(safety.config).gain
        self._heard: dict[int, tuple[LaneBorder, int]] = {}  # by robot, with the tick until which it counts
        self._tick = 0
        self.requested: LaneBorder | None = None
        self.own: LaneBorder | None = None
        self.announced_until = 0

    @property
    def announcement(self) -> tuple[LaneBorder, int] | None:
        """The border to announce in this tick's frame, with `announced_until`; or None."""
        return None if self.own is None or self.announced_until <= self._tick else (self.own, self.announced_until)

    def hear(self, robot: int, border: LaneBorder, until: int) -> None:
        if until > self._heard.get(robot, (border, 0))[1]:
            self._heard[robot] = border, until

    def observe(self, vehicle: Measurement) -> None:
        self._tick = vehicle.tick
        margins = self._peers.margins
        if self._heard or self.requested is not None or self.own is not None:
            self._heard = {robot: heard for robot, heard in self._heard.items() if heard[1] > self._tick}
            self._adopt_or_release()
        margins.has_border = self.own is not None
        margins.beyond_border = [robot for robot in self._heard if self._is_certified(robot)]
        self.requested = None

    def _adopt_or_release(self) -> None:
        wanted = self._wanted()
        if self.own is None and wanted is not None and self._lack(wanted, 0.0, 0.0) <= -_SPARE:
            self.own = wanted
        if self.own is not None and wanted is not None:
            self.announced_until = self._tick + self._planes.lifetime
        elif self._tick >= self.announced_until and all(map(self._neighbours.is_separated, self._peers.placed)):
            self.own = None

    def _wanted(self) -> LaneBorder | None:
        """Return the border to use. That of an oncoming rover comes first, since the two must be the same line."""
        peers, requested = self._peers, self.requested
        abreast = [robot for robot in peers.census.running if peers.slack(robot) < -peers.margins.saved(robot) - NOISE]
        if self.own is not None:
            return self.own if abreast or requested is not None else None
        for robot, (border, _) in self._heard.items():
            is_similar = requested is not None and (border.normal / requested.normal).real < -0.99
            if is_similar or robot in abreast:  # it may have restarted beside that rover
                return border.mirrored
        return requested

    def _is_certified(self, robot: int) -> bool:
        """Return whether a rover keeps to the other side of the border until this tick's command has ended."""
        border, until = self._heard[robot]
        is_bound = until >= self._neighbours.command_end and self._peers.keeps_planes(robot)
        return is_bound and border.mirrored == self.own

    def constrain(self, into: Constraints) -> None:
        """Keep the setpoint where the vehicle can follow it. Safety rests on the gate alone."""
        if self.own is not None:
            here, normal = self._peers.here, self.own.normal
            slack = self.own.room(complex(here.x, here.y)) - self._body.shape.side_clearance
            into.add(normal.real, normal.imag, 0.0, 0.0, self._gain * max(slack, 0.0), _LIMIT)

    def must_stand(self) -> bool:
        """After a restart, others may still rely on a border that the rover has forgotten."""
        return self._tick < self._planes.forgotten_until

    def let_through(self, linear: Vector, yaw_rate: float, share: float) -> float:
        if self.own is None:
            return share
        shares = [share * each for each in _SHARES]
        return next((each for each in shares if self._lack(self.own, each * linear[0], each * yaw_rate) <= 0.0), 0.0)

    def _lack(self, border: LaneBorder, speed: float, yaw_rate: float) -> float:
        """Return how far the true body may cross a border on a command, m/s and rad/s; in m."""
        return self._body.foremost(border.normal, speed, yaw_rate) - 0.001 * border.offset
