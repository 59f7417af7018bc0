"""The safety filter: one robot's rules, which together give the constraints of its quadratic program."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeVar

from swarm_consensus.safety.area_rules import AltitudeRule, ClosedAreaRule
from swarm_consensus.safety.close_passing import ClosePassing
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import Closed
from swarm_consensus.safety.neighbour_rule import NeighbourRule
from swarm_consensus.safety.obstacles import FreeSpace
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.plane_rule import PlaneRule
from swarm_consensus.safety.rule import ExcessError, Measurement, Rule, RuleRow, SpeedCaps
from swarm_consensus.safety.wall_rule import WallRule

_Kind = TypeVar("_Kind")


class SafetyFilter:
    """It begins with the five rules that every robot has. `rules` are in the order of their rows."""

    def __init__(self, config: SafetyConfig, peers: PeerTable) -> None:
        self.config = config
        self.peers = peers
        self._speed: float = config.roster[config.index].speed
        self._dims: int = config.vehicle.dims
        self.excess = ExcessError()
        self.caps = SpeedCaps(self._speed)
        self.walls = WallRule(config, peers.here, self.excess)
        self.altitude = AltitudeRule(config, peers.here, self.excess)
        self._closed = ClosedAreaRule(config, peers, self.excess)
        self.reserves = False  # the setpoint descends while the vehicle hovers
        self.has_observed = False  # the vehicle may have had commands
        self.planes = PlaneRule(config, peers)
        self.rules: list[Rule] = [self.walls, NeighbourRule(config, peers), self.planes, self.altitude, self._closed]
        self.close_passing: ClosePassing | None = None
        if self.walls.margin is not None and self.walls.margin.widest > 0.0:
            self.close_passing = ClosePassing(config.roster[config.index], peers, self.walls.margin, self.planes)
            self.add(self.close_passing)

    def add(self, rule: Rule) -> None:
        """Add a rule for good. Those with the same row stand in the order in which they were added."""
        self.rules.append(rule)
        self.rules.sort(key=_row_of)

    def find(self, kind: type[_Kind]) -> _Kind | None:
        """Return the rule of a type, or None if the robot has none."""
        for rule in self.rules:
            if isinstance(rule, kind):
                return rule
        return None

    def of_row(self, row: RuleRow) -> Rule | None:
        """Return the first rule of a row, or None."""
        return next((rule for rule in self.rules if rule.row is row), None)

    def get(self, kind: type[_Kind]) -> _Kind:
        """Return a rule that the robot must have."""
        rule = self.find(kind)
        assert rule is not None, kind
        return rule

    def confine(self, fence: FreeSpace | None, band: tuple[float, float]) -> None:
        """Set an additional fence, or none, and the altitude band, m. The world's fence always applies."""
        self.walls.ordered = fence
        self.altitude.band = band

    def widen(self, tracking: float, horizontal: float = 0.0, vertical: float = 0.0) -> None:
        """Allow for tracking and position errors beyond the stated bounds from now on, m."""
        excess = self.excess
        if tracking != excess.tracking or horizontal != excess.horizontal:
            self.walls.clearance += tracking - excess.tracking + (horizontal - excess.horizontal)
        excess.tracking = tracking
        excess.horizontal = horizontal
        excess.vertical = vertical

    def observe(self, vehicle: Measurement) -> None:
        """Update all rules, and then the speed limits. `peers` must be up to date."""
        self.has_observed = True
        for rule in self.rules:
            rule.observe(vehicle)
        self.caps.reset()
        for rule in self.rules:
            rule.limit_speed(self.caps)

    def constraints(self, closed: Sequence[Closed] = ()) -> Constraints:
        """Return the constraints that can be active in this tick, with those of the discs `closed`."""
        into = Constraints(self._dims, self._speed)
        self._closed.discs = closed
        for rule in self.rules:
            rule.constrain(into)
        return into


def _row_of(rule: Rule) -> int:
    return int(rule.row)
