"""The speed limit of a real vehicle whose deceleration the world file does not state.

Such a vehicle keeps to the speed from which it stops within its margins even with the weakest plausible brakes.
docs/specification/vehicles.md has the derivation.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.presets import CAUTIOUS, presets
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import fastest, model_of, speed_of_rest
from swarm_consensus.scenario.placement import PlacedRobot

# m/s^2: a third of the weakest rover preset's, and a multirotor that tilts by 6 degrees
WEAKEST_BRAKING: Final = {"rover": 0.3, "multirotor": 1.0}
LIMITED_SINCE: Final = 4  # version of a fleet folder from which its robots keep the limit
_SLOWEST: Final = 0.01  # m/s, which is also the resolution of a limit


def harmless_speed(model: VehicleModel) -> float:
    """Return the speed, m/s, up to which the weakest brakes lengthen a stop by no more than the least margin."""
    lag = model.lag if model.trails else presets()[CAUTIOUS[model.kind]].lag
    lack = 1.0 / WEAKEST_BRAKING[model.kind] - 1.0 / model.braking
    margin = min(model.creep_reach, model.tracking)
    if model.footprint is not None:  # in a passage, no tracking error bound surrounds it
        from swarm_consensus.safety.rules.rovers.body.shape import BodyShape  # noqa: PLC0415 - most bodies are round

        margin = min(margin, BodyShape(model).margin)
    difference = replace(model, lag=lag - model.lag, braking=1.0 / lack)
    return max(math.floor(speed_of_rest(difference, margin) / _SLOWEST), 1) * _SLOWEST


def speed_limit(scenario: Scenario, vehicle: str) -> float:
    """Return a vehicle's speed limit on hardware, m/s; infinite if its deceleration is stated.

    The preset of a real vehicle states it up to that preset's speed.
    """
    described = scenario.vehicles.get(vehicle)
    if described is not None and described.braking_m_s2 is not None and not described.calibrated_in_simulation:
        return math.inf
    preset = presets().get(vehicle if described is None else described.like or "")
    known = preset.speed if preset is not None and preset.braking < math.inf else 0.0
    model = model_of(scenario, vehicle)
    return math.inf if known >= model.speed else max(harmless_speed(model), known)


def limit_warnings(scenario: Scenario) -> Iterator[str]:
    """Yield a sentence for each vehicle that is slower on hardware than in a simulation."""
    for vehicle, speed in fastest(scenario).items():
        if (limit := speed_limit(scenario, vehicle)) < speed:
            yield _limited(vehicle, limit, speed)


def on_hardware(
    config: AgentConfig, scenario: Scenario, robots: Sequence[PlacedRobot], folder_version: int | None
) -> AgentConfig:
    """Return the configuration of a real robot. `robots` are all members of the world, by robot index.

    `folder_version` is that of the fleet folder which holds the world file, if any. An older folder keeps its speed.
    """
    limits = [each.speed if each.is_computer else _limit_of(scenario, each) for each in robots]
    own, limit = robots[config.index], limits[config.index]
    if folder_version is not None and folder_version < LIMITED_SINCE:
        safer = f"this fleet folder keeps {own.speed:g} m/s, but a new one from 'swarm fleet make' would be safer"
        text = f"the brakes of '{own.vehicle}' are assumed: {safer}, at {limit:g} m/s; {_repair(own.vehicle)}"
        return replace(config, speed_warning=text) if limit < own.speed else config
    if limits == [each.speed for each in robots]:
        return config
    # Robots that were added are not in every robot's world file, so all plan with the speed of their notices.
    planned = tuple(limit for limit, each in zip(limits, robots, strict=True) if not each.added)
    config = with_speeds(config, limit, planned)
    return replace(config, speed_warning=_limited(own.vehicle, limit, own.speed)) if limit < own.speed else config


def with_speeds(config: AgentConfig, own: float, planned: tuple[float, ...]) -> AgentConfig:
    """Return a configuration with a lower speed limit of its `own`, and with `planned` speeds of the founders; m/s.

    The other entries of the roster stay, because no guarantee may rest on another robot keeping its limit.
    """
    roster, before = list(config.roster), config.roster[config.index]
    roster[config.index] = replace(before, speed=own)
    task = replace(config.task, cruise=min([config.task.cruise or math.inf, *planned]))
    return replace(config, roster=tuple(roster), task=task, planned_speeds=planned, advertised_speed=before.speed)


def _limit_of(scenario: Scenario, robot: PlacedRobot) -> float:
    return min(robot.speed, speed_limit(scenario, robot.vehicle))


def _limited(vehicle: str, limit: float, speed: float) -> str:
    slower = f"on hardware it keeps to {limit:g} m/s instead of {speed:g}"
    return f"the brakes of '{vehicle}' are assumed, so {slower}; {_repair(vehicle)}"


def _repair(vehicle: str) -> str:
    return f"measure them with 'swarm calibrate', or state vehicles.{vehicle}.braking_m_s2 and lag_s"
