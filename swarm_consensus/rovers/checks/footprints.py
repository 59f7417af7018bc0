"""Checks of rectangular rovers, and the room that they and robots with scanners need between walls."""

from __future__ import annotations

import math
from collections.abc import Iterator

from swarm_consensus.motion.planning.passage import clearances, passage_width, planning_walls, scan_margin
from swarm_consensus.safety.clearances import uses_passages
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.rules.rovers.body.shape import HEADING_ERROR, NOISE
from swarm_consensus.scenario import Robot, Scenario
from swarm_consensus.scenario.checks.robots import LIKELY
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.wall_room import WallRoom


def odometry_problems(scenario: Scenario, path: str, entry: Robot) -> Iterator[str]:
    """Report odometry errors beyond A16: in a passage, the tracking error bound covers none."""
    model = model_of(scenario, entry.vehicle)
    if model.footprint is None:
        return
    sensors = entry.sensors
    error = LIKELY * sensors.drift_std_m + 0.5 * sensors.jump_m + model.creep_speed * sensors.delay_s
    error += max(LIKELY * sensors.position_std_m - NOISE, 0.0)
    error += 2.0 * model.radius * max(LIKELY * sensors.heading_std_rad - HEADING_ERROR, 0.0)
    if round(error, 6) > model.uncertainty:
        yield (
            f"{path}.sensors displaces the footprint of a {entry.vehicle} by up to {error:.3g} m, must be at most its "
            f"localisation_m, {model.uncertainty:g} m; set vehicles.{entry.vehicle}.localisation_m to "
            f"[{math.ceil(round(100.0 * error, 4)) / 100.0:g}, 0]"
        )


class PassageRoom(WallRoom):
    """The room of a robot that may have a footprint or scanners, as its path planner computes it."""

    def scan_margin(self) -> float:
        return scan_margin(self.config)

    def passage_width(self) -> float:
        return passage_width(self.config)

    def turning(self) -> float:
        return clearances(self.config).turning

    def planning_walls(self) -> tuple[Prism, ...]:
        return planning_walls(self.config)

    def remark(self) -> str:
        return _rectangle_remark(self.config)


def _rectangle_remark(config: SafetyConfig) -> str:
    """Return the end of the sentence about passages."""
    if config.vehicle.footprint is None:
        return ""
    if uses_passages(config):
        error = f"at a position error of {config.vehicle.uncertainty:g} m (localisation_m)"
        return f" and straight, {error}; it turns where a circle of {2.0 * clearances(config).turning:.2f} m is free"
    if config.senses_walls:
        return "; its bounding circle counts, because its links keep line of sight past unmapped walls"
    return "; its bounding circle counts, because the rectangle with its margins and min_range_m is no narrower"
