"""S16: the rule for a rover whose true body matters, because it is a rectangle, has scanners, or enters corridors.

In a passage or an approach corridor the bounding circle does not fit. The rule then replaces the clearance from walls
by a smaller one, and `SweepCheck` checks in the gate what the body sweeps.
"""

from __future__ import annotations

import math

import shapely

from swarm_consensus.safety.clearances import CLEARANCE, turning_clearance
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.limits import SpeedRule
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.rule import Measurement, Rule, RuleRow, SpeedCaps
from swarm_consensus.safety.rules import uses_passages
from swarm_consensus.safety.rules.rovers.body.check import SweepCheck
from swarm_consensus.safety.rules.rovers.clearances import corridor_clearance, passage_clearance
from swarm_consensus.safety.rules.rovers.corridor import CorridorRule
from swarm_consensus.safety.rules.rovers.teammates.floor import own_floor
from swarm_consensus.safety.rules.scans.rule import ScanRule
from swarm_consensus.utilities.arrays import Vector


class RoverRule(Rule):
    def __init__(self, safety: SafetyFilter) -> None:
        super().__init__(RuleRow.ROVER_BODY, SpeedRule.PASSAGE)
        config = safety.config
        self._config = config
        self._own = safety.peers.here
        self._walls = safety.walls
        self._excess = safety.excess
        self._lookahead = Lookahead(config)
        self._scans = safety.get(ScanRule) if config.vehicle.scanners else None
        self.corridor = safety.get(CorridorRule)
        self.body = SweepCheck(config, turning_clearance(config), uses_passages(config), _team_floor(config))
        if self._scans is not None:
            self._scans.lacks_clearance = self._lacks_clearance

    def follow_site(self) -> None:
        self.body.follow_site(self._config, _team_floor(self._config))

    def note_placement(self) -> None:
        self.body.note_placement()

    def _lacks_clearance(self) -> bool:
        """A body that uses passages contains its scanners' near zones, so it needs no smaller circle."""
        return not self.body.uses_passages and (self.body.creeps or self.corridor.active is not None)

    def observe(self, vehicle: Measurement) -> None:
        body, walls, scans = self.body, self._walls, self._scans
        had_crept = body.creeps
        self._measure(vehicle)
        needed = walls.clearance - CLEARANCE + (0.0 if walls.margin is None else walls.margin.needed)
        body.update(self._own, needed, self.corridor.active, vehicle.stopping_point is not None)
        if had_crept and not body.creeps and scans is not None and walls.sensed is not None:
            scans.perception.retrace(self._own, walls.clearance)
        walls.is_gated = self.corridor.active is not None or (body.creeps and body.uses_passages)

    def _measure(self, vehicle: Measurement) -> None:
        """Give the body its pose, its momentum, and the returns that are within its clearance."""
        body, scans, position = self.body, self._scans, vehicle.position
        if scans is not None and scans.has_forgotten:
            body.note_jump()
        pose: tuple[complex, float] | None = None
        if position is not None:
            body.momentum.observe(vehicle.forward, vehicle.yaw_rate, vehicle.age)
            pose = complex(position[0], position[1]), vehicle.heading
        body.observe(pose, () if scans is None else scans.used, self._excess.horizontal)
        place = vehicle.stopping_point or self._own
        room = self._walls.clearance + CLEARANCE
        if scans is not None and (body.creeps or scans.perception.outline.measure(place, room) < room):
            body.find_intruders(place)

    def limit_speed(self, caps: SpeedCaps) -> None:
        body = self.body
        if body.creeps:
            caps.setpoint = min(caps.setpoint, body.speed)
            caps.command = min(caps.command, body.speed)
        people = None if self._scans is None else self._scans.perception.people
        if people is not None and not body.shape.is_round:
            forward, yaw_rate = body.momentum.measured
            caps.body = min(caps.body, people.corner_limit(forward, yaw_rate))

    def constrain(self, into: Constraints) -> None:
        """Keep the smaller clearance from the walls that the gate covers. An ordered fence keeps the full one."""
        walls, own = self._walls, self._own
        if not walls.is_gated:
            return
        horizon, gain = self._lookahead.horizon, self._lookahead.gain
        least = passage_clearance(self._config) if self.corridor.active is None else corridor_clearance(self._config)
        for wall in walls.space.within(own, walls.clearance + horizon):
            is_covered = self.body.is_fenced or wall.limit.kind != "fence"
            wall.keep_clear(into, own, least if is_covered else walls.clearance, gain)
        if walls.ordered is not None:
            walls.ordered.keep_clear(into, own, walls.clearance, horizon, gain)
        if walls.margin is not None:
            walls.margin.update(0.0)

    def let_through(self, linear: Vector, yaw_rate: float, share: float) -> float:
        return self.body.let_through(linear, yaw_rate, share)

    def note_command(self, linear: Vector, yaw_rate: float, share: float) -> None:
        self.body.note_command(linear, yaw_rate, share)

    def reported_speed(self) -> float:
        return self.body.speed if self.body.creeps else math.inf


def _team_floor(config: SafetyConfig) -> shapely.Geometry | None:
    return None if config.teammates is None else own_floor(config, config.teammates)
