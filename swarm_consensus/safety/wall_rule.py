"""Keeps a robot's segment clear of mapped obstacles, of its geofences, and of walls that another rule has sensed."""

from __future__ import annotations

import math
from collections.abc import Sequence

from swarm_consensus.safety.clearances import CLEARANCE, turning_clearance
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import SpeedRule
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.obstacles import FreeSpace
from swarm_consensus.safety.rule import ExcessError, Measurement, Rule, RuleRow, Shortfall
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.trail import off_by
from swarm_consensus.safety.wall_margin import WallMargin
from swarm_consensus.safety.walls import WallPiece
from swarm_consensus.utilities.arrays import Vector


class SensedWalls:
    """A boundary that is not on the map. In each tick, `measure` is called before the other methods."""

    def measure(self, own: RobotPlace, radius: float) -> float:
        """Find the edges within `radius` of a robot's segment, and return the least distance, at most that; m."""
        raise NotImplementedError

    def keep_clear(self, into: Constraints, clearance: float, gain: float) -> None:
        """Add the constraint of each measured edge, for a `clearance`, m, and a CBF `gain`, 1/s."""
        raise NotImplementedError

    def offsets(self) -> list[Vector]:
        """Return the shortest vectors to the robot from a sample of the measured edges, m."""
        raise NotImplementedError


class WallRule(Rule):
    """`own` is the robot's segment, which the caller keeps up to date.

    Attributes
    ----------
    clearance
        The distance that the segment keeps from walls, m. With a `margin`, that at creeping speed.
    margin
        The further distance of a rover, which grows with its speed; None for other vehicles.
    lookout
        The distance beyond the clearance within which a wall constrains or slows the robot, m.
    ordered
        An operator's geofence, which adds to the world's; or None.
    is_gated
        A rule checks the body against walls in the gate, and adds its own constraints instead of these.
    """

    def __init__(self, config: SafetyConfig, own: RobotPlace, excess: ExcessError) -> None:
        super().__init__(RuleRow.WALLS, SpeedRule.WALLS)
        lookahead = Lookahead(config)
        margin = WallMargin(config.vehicle, config.period) if config.vehicle.on_axle else None
        self._config = config
        self._own = own
        self._excess = excess
        self._gain = lookahead.gain
        self._horizon = lookahead.horizon
        self._near: list[WallPiece] = []  # the walls within the lookout of a robot that has a margin
        self._placed_clearance: float = turning_clearance(config) - CLEARANCE
        self.clearance: float = turning_clearance(config)
        self.margin = margin
        self.lookout = self._horizon if margin is None else max(margin.span, margin.widest + self._horizon)
        self.space = FreeSpace(config.obstacles, config.fence)
        self.ordered: FreeSpace | None = None
        self.sensed: SensedWalls | None = None
        self.is_gated = False

    def follow_site(self) -> None:
        self.space = FreeSpace(self._config.obstacles, self._config.fence)

    def observe(self, vehicle: Measurement) -> None:
        """Measure the tracking error, which the margin must cover."""
        if self.margin is None:
            return
        position, own = vehicle.position, self._own
        if position is None or self._excess.tracking:  # a vehicle that has exceeded its largest bound keeps no smaller
            self.margin.observe(math.inf)
        else:
            self.margin.observe(off_by((position[0], position[1], 0.0), (own.u, own.v, 0.0), (own.x, own.y, 0.0)))

    def shortfalls(self) -> Sequence[Shortfall]:
        wall = self.space.nearest_obstacle(self._own, self._placed_clearance, self._config.vehicle.dims == 3)
        if wall is None or self.is_gated:
            return ()
        return (Shortfall(self._placed_clearance - wall.distance, wall.offset, wall.limit.name),)

    def constrain(self, into: Constraints) -> None:
        if self.is_gated:
            self._near = []
        elif self.margin is None:
            self._keep_clearance(into)
        else:
            self._keep_margin(into, self.margin)

    def _keep_clearance(self, into: Constraints) -> None:
        self.space.keep_clear(into, self._own, self.clearance, self._horizon, self._gain)
        if self.ordered is not None:
            self.ordered.keep_clear(into, self._own, self.clearance, self._horizon, self._gain)
        if self.sensed is not None:
            self.sensed.measure(self._own, self.clearance + self._horizon)
            self.sensed.keep_clear(into, self.clearance, self._gain)

    def _keep_margin(self, into: Constraints, margin: WallMargin) -> None:
        """Keep the margin that the distance to the nearest wall affords."""
        own, sensed = self._own, self.sensed
        radius = self.clearance + self.lookout
        self._near = self.space.within(own, radius)
        if self.ordered is not None:
            self._near.extend(self.ordered.within(own, radius))
        nearest = radius if sensed is None else sensed.measure(own, radius)
        for wall in self._near:
            nearest = min(nearest, wall.distance)
        margin.update(nearest - self.clearance)
        for wall in self._near:
            wall.keep_clear(into, own, self.clearance + margin.extra, self._gain)
        if sensed is not None:
            sensed.keep_clear(into, self.clearance + margin.extra, self._gain)

    def reported_speed(self) -> float:
        return math.inf if self.margin is None else self.margin.speed

    def steered(self, velocity: Vector) -> Vector:
        """Turn a preferred velocity, m/s, away from walls that would slow the robot down. Call it after `constrain`."""
        if self.margin is None:
            return velocity
        offsets = [wall.offset for wall in self._near]
        if self.sensed is not None:
            offsets.extend(self.sensed.offsets())
        return self.margin.steered(velocity, offsets, self.clearance)

    def has_wall_within(self, radius: float) -> bool:
        """Return whether a mapped obstacle or the geofence is within `radius`, m, of a rover's segment."""
        return any(wall.distance < radius for wall in self.space.within(self._own, radius))
