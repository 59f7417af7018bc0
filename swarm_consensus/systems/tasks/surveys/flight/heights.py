"""The height at which a drone flies the lanes of a survey."""

from __future__ import annotations

from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.safety.terrain import ground_at
from swarm_consensus.systems.tasks.model.task import SurveyArea
from swarm_consensus.utilities.arrays import Array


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
