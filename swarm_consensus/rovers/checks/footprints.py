"""Checks of rectangular rovers."""

from __future__ import annotations

import math
from collections.abc import Iterator

from swarm_consensus.safety.rules.rovers.body.shape import HEADING_ERROR, NOISE
from swarm_consensus.scenario import Robot, Scenario
from swarm_consensus.scenario.checks.robots import LIKELY
from swarm_consensus.scenario.models import model_of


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
