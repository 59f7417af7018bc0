"""How robots share the airspace: they give way to a drone that may descend, and drones pass each other in good time."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.motion.potential import shortened
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.safety.cylinder import Gap
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.utilities.arrays import Vector

_NOISE: Final = 0.05  # m, tolerance for noise in the positions of stationary robots
_AIRBORNE: Final = 0.5  # m above its resting height, from which a drone can descend onto another robot
_CLIMB: Final = 0.6  # climb speed, as a fraction of the speed limit
_AHEAD_S: Final = 5.0  # prediction horizon for conflicts
_SPARE: Final = 0.4  # m, margin on the vertical distance that the safety filter requires


def _easterly(east: float, north: float) -> float:
    """Return the velocity component that decides which drone passes above.

    Its direction is 23 degrees north of east, because many courses follow a coordinate axis.
    """
    return 0.92 * east + 0.39 * north


class Airspace:
    """Changes only the preferred velocity, so all of it is best effort. The safety filter runs afterwards."""

    def __init__(self, config: AgentConfig) -> None:
        self._config = config
        self._flies: bool = config.vehicle.dims == 3
        self._speed: float = config.roster[config.index].speed
        self._headroom: float = config.vehicle.headroom
        self._turn = 2.4 * config.index  # rad, escape direction from exactly below a drone; differs between robots

    def give_way(self, neighbours: Neighbours, band: tuple[float, float]) -> tuple[int, Vector] | None:
        """Return the robot to which this one must give way most urgently, and the escape velocity, m/s; or None."""
        found: tuple[int, Vector] | None = None
        deepest = 0.0
        for robot in neighbours.uncertain:
            gap = neighbours.gap(robot)
            depth = self._wanted(neighbours, robot, gap) - gap.distance
            if depth > deepest:
                found, deepest = (robot, self._way_out(neighbours, robot, gap, band[1])), depth
        return found or self._leave_column(neighbours)

    def _leave_column(self, neighbours: Neighbours) -> tuple[int, Vector] | None:
        """Return a running robot that is above or below this one against the rule, and the way out; or None."""
        for robot in () if self._config.stacked else neighbours.heard:
            if neighbours.places.lands[robot] and not neighbours.keeps_column(robot) and robot not in neighbours.lost:
                x, y, _ = self._way_out(neighbours, robot, neighbours.gap(robot), -math.inf)
                return robot, (x, y, 0.0)
        return None

    def _wanted(self, neighbours: Neighbours, robot: int, gap: Gap) -> float:
        """Return the distance from a robot's cylinder below which this robot gives way, m."""
        apart, rho = neighbours.margins.contact[robot], neighbours.places.rho[robot]
        ground = ground_at(self._config.terrain, neighbours.places.x[robot], neighbours.places.y[robot])
        airborne = neighbours.places.z[robot] - ground > self._config.roster[robot].height + _AIRBORNE
        if robot in neighbours.margins.beyond_border:
            return 0.0
        if not neighbours.descends(robot):
            return 0.0 if robot in neighbours.lost else apart - neighbours.margins.saved(robot) - _NOISE
        if robot in neighbours.lost:  # it kept its distance until it stopped, so it endangers only lower robots
            return apart + rho - _NOISE if airborne and gap.own.z < gap.top - _AIRBORNE else 0.0
        if airborne:
            return apart + 0.5 * rho
        return apart - _NOISE if self._flies else 0.0

    def _way_out(self, neighbours: Neighbours, robot: int, gap: Gap, ceiling: float) -> Vector:
        """Return the escape velocity, m/s: horizontal, and upwards too if the cylinder's top is the nearer exit."""
        x, y = (gap.nx, gap.ny) if gap.across > _NOISE else (math.cos(self._turn), math.sin(self._turn))
        apart, z = neighbours.margins.contact[robot], gap.own.z
        rise = gap.top + gap.height + apart + neighbours.places.rho[robot] - z
        beside = gap.across > neighbours.margins.least(robot)  # climbing directly below a drone would approach it
        climbs = self._flies and z < ceiling - self._headroom and beside and rise < gap.radius + apart - gap.across
        if climbs or (self._flies and gap.up > 0.0 < gap.side):
            return shortened(0.5 * self._speed * x, 0.5 * self._speed * y, self._speed, self._speed)
        return self._speed * x, self._speed * y, 0.0

    def overfly(self, neighbours: Neighbours, preferred: Vector, band: tuple[float, float]) -> Vector:
        """Adjust a preferred velocity, m/s, so that the drone passes above or below those on a conflicting course.

        This helps where position errors are larger horizontally than vertically. As in aviation, the course decides
        which drone climbs, so no message is needed.
        """
        z, climb = neighbours.here.z, _CLIMB * self._speed
        own = 1.0 if _easterly(preferred[0], preferred[1]) > 0.0 else -1.0
        side, lack = 0.0, -math.inf  # direction (1 up, -1 down) and size, m, of the largest vertical shortfall
        for robot in neighbours.uncertain:
            if neighbours.margins.wide[robot] <= neighbours.margins.high[robot] or neighbours.keeps_column(robot):
                continue
            if not self._meets(neighbours, robot, preferred):
                continue
            level = neighbours.places.z[robot]
            needed = (
                neighbours.margins.contact[robot]
                + neighbours.margins.high[robot]
                + neighbours.places.rho[robot]
                + _SPARE
            )
            u, v, _ = neighbours.velocity(robot)
            if neighbours.descends(robot) or abs(z - level) > 0.5 * needed:
                way = 1.0 if neighbours.descends(robot) or z > level else -1.0
            elif math.hypot(u, v) < 0.1 * self._speed and not neighbours.pushes(robot):
                way = 1.0 if band[1] - level >= level - band[0] else -1.0
            elif own * _easterly(u, v) <= 0.0:
                way = own
            else:
                continue  # in the same layer: they pass side by side
            if needed - way * (z - level) > lack:
                side, lack = way, needed - way * (z - level)
        if not side:
            return preferred
        up = max(side * preferred[2], min(max(lack, -climb), climb))
        return shortened(preferred[0], preferred[1], side * up, self._speed)

    def _meets(self, neighbours: Neighbours, robot: int, preferred: Vector) -> bool:
        """Return whether the current velocities would soon violate the horizontal separation from a robot."""
        here, places = neighbours.here, neighbours.places
        x, y = places.x[robot] - here.x, places.y[robot] - here.y
        u, v, _ = neighbours.velocity(robot)
        u, v = preferred[0] - u, preferred[1] - v
        time = min(max((x * u + y * v) / max(u * u + v * v, 1e-9), 0.0), _AHEAD_S)
        return math.hypot(x - time * u, y - time * v) < neighbours.margins.apart[robot] + places.rho[robot]
