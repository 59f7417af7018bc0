"""Keeps a robot behind the planes that it has announced (`planes`)."""

from __future__ import annotations

from mypy_extensions import i64

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.neighbour_rule import NEAR
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.planes import MOST_PLANES, Plane, lifetime_for, renewal_ticks
from swarm_consensus.safety.rule import Measurement, Rule, RuleRow
from swarm_consensus.utilities.arrays import Vector


class PlaneRule(Rule):
    """Call `announce` before the constraints of a tick are read.

    Attributes
    ----------
    forgotten_until
        The tick until which others may rely on what the robot has announced before its start.
    newest
        The planes of the last announcement, which frames repeat until the next one.
    last_tick, relief_until
        The ticks at which the last plane ends, and the last one with a relief.
    """

    def __init__(self, config: SafetyConfig, peers: PeerTable) -> None:
        super().__init__(RuleRow.OWN_PLANES)
        self._config = config
        self._peers = peers
        self._period: float = config.period
        self._stride: float = config.roster[config.index].speed * config.period  # m, longest step
        self._timeout: float = config.roster[config.index].silence
        self._gain = Lookahead(config).gain
        self._renewal: i64 = renewal_ticks(config.rate)
        self._robots = len(config.roster)
        self.lifetime: i64 = _lifetime(config)
        self._binding: list[tuple[Plane, int]] = []  # oldest first, each with the robot for which it was chosen
        self._tick: i64 = 0
        self._due: i64 = 0  # tick of the next announcement
        self.forgotten_until: i64 = 0  # tick
        self.newest: list[Plane] = []
        self.last_tick: i64 = 0
        self.relief_until: i64 = 0

    def observe(self, vehicle: Measurement) -> None:
        self._tick = vehicle.tick
        if self._robots != self._peers.places.count:
            self._robots = len(self._config.roster)
            self.lifetime = _lifetime(self._config)
        boot = self._peers.liveness.boot
        if boot > 0:  # it may have announced planes before this start
            self.forgotten_until = boot + self.lifetime
            self.last_tick = max(self.last_tick, self.forgotten_until)
        while self._binding and self._binding[0][0].until <= self._tick:
            del self._binding[0]

    @property
    def is_due(self) -> bool:
        """Whether the robot may announce planes in this tick. The interval bounds the number of constraints."""
        return self._tick >= self._due

    def announce(self, chosen: list[tuple[Plane, int]], velocity: Vector) -> None:
        """Bind the robot to planes, each chosen for another robot.

        Each is moved beyond the segment, and beyond where the last command, at `velocity` in m/s, leads the vehicle if
        the next one is late or lost.
        """
        if not self.is_due:
            return
        self._due = self._tick + self._renewal
        self.newest = []
        here = self._peers.here
        for proposed, robot in chosen[:MOST_PLANES]:
            coasting = self._timeout * (proposed.x * velocity[0] + proposed.y * velocity[1])
            committed = max(proposed.foremost(here), proposed.x * here.x + proposed.y * here.y + coasting)
            offset = max(proposed.offset, committed)
            plane = Plane(proposed.direction, offset, self._tick + self.lifetime, self._peers.margins.offered_relief)
            self._binding.append((plane, robot))
            self.newest.append(plane)
            self.last_tick = plane.until
            if plane.relief > 0.0:
                self.relief_until = plane.until

    def constrain(self, into: Constraints) -> None:
        if self._tick < self.forgotten_until:
            self._stand_if_near(into, float(self.forgotten_until - self._tick))
        here = self._peers.here
        for plane, robot in self._binding:
            slack = max(plane.offset - (plane.x * here.x + plane.y * here.y), 0.0)
            gain = max(self._gain, 1.0 / (self._period * float(plane.until - self._tick)))
            into.add(plane.x, plane.y, 0.0, 0.0, gain * slack, NEAR[robot])

    def _stand_if_near(self, into: Constraints, ticks: float) -> None:
        """Allow no horizontal motion if this robot and another could meet within some ticks."""
        places, margins = self._peers.places, self._peers.margins
        for robot in self._peers.placed:
            travel = places.rho[robot] + ticks * (places.steps[robot] + self._stride)
            if places.gap[robot] < margins.apart[robot] + margins.high[robot] + travel:
                into.add_stop(NEAR[robot])
                return


def _lifetime(config: SafetyConfig) -> int:
    return lifetime_for(max([peer.silence for peer in config.roster]), config.rate)
