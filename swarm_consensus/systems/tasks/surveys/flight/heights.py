"""The height at which a drone flies the lanes of a survey."""

from __future__ import annotations

from swarm_consensus.flight.ground_avoidance import look_ahead
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.safety.rules.flight.terrain import SPARE
from swarm_consensus.systems.tasks.model.task import SurveyArea
from swarm_consensus.utilities.arrays import Array

SLOWEST = 2.0  # m/s, to which a drone slows down so that its lane stays below the ceiling of the ground ahead
_SLOWER = 0.8  # factor between the speeds that it tries


class FlightHeight:
    def __init__(self, area: SurveyArea, robot: RobotContext) -> None:
        self._robot = robot
        self._wanted = area.altitude_cm / 100.0  # m; 0: the drone's own
        self._terrain = robot.config.terrain if area.follows_terrain else None
        self.tolerance = area.height_tolerance  # m, within which a drone surveys

    def at(self, place: Array) -> float:
        """Return the altitude above a point, m."""
        ground = ground_at(self._terrain, float(place[0]), float(place[1]))
        return self._robot.geofence.level(ground + (self._wanted or self._robot.active_orders.task.altitude))

    def speed_below_ceiling(self, here: Array, along: Array, speed: float) -> float:
        """Reduce a speed, m/s, until a drone may keep its height at a point, (2,) m, of a lane with a direction."""
        rule, vehicle = self._robot.geofence.height_limits, self._robot.config.vehicle
        while rule is not None and speed > SLOWEST:
            (x, y), (u, v) = here - vehicle.stopping(speed) * along, here + look_ahead(vehicle, speed) * along
            if self.at(here) <= rule.band(float(x), float(y), float(u), float(v))[1] - SPARE:
                break
            speed = max(_SLOWER * speed, SLOWEST)
        return speed
