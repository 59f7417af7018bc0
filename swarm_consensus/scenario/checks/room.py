"""The room that robots of one vehicle need beside each other, for ``swarm check``."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import replace

import numpy as np

from swarm_consensus.motion.planning.wall_distances import turning_distance
from swarm_consensus.safety.config import PASSING_MARGIN, relief_for
from swarm_consensus.safety.planes import lifetime_for
from swarm_consensus.safety.rules.rovers.body.shape import BodyShape
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.paths import SiteConfig
from swarm_consensus.scenario.checks.vehicles import rounded_up
from swarm_consensus.scenario.models import fastest, model_of, speed_of_rest
from swarm_consensus.scenario.placement import distances, separation

_USUAL_APPROACH = 1.0  # m, for a world without one
_AT_ENTRANCE = 0.05  # m beyond the separation, with which a rover reaches an entrance beside a docked one
_MOST_PLACES = 256  # of which the spacing is measured


def room_lines(scenario: Scenario) -> Iterator[str]:
    """Yield what each vehicle with inertia needs to travel in a formation, to pass, and at stations."""
    if scenario.control.separation == "scanner":  # such robots announce no planes
        return
    for vehicle, speed in fastest(scenario).items():
        if (model := model_of(scenario, vehicle)).trails:
            yield from _lines_of(scenario, vehicle, model, speed)


def _lines_of(scenario: Scenario, vehicle: str, model: VehicleModel, speed: float) -> Iterator[str]:
    spacing, needed = _spacing(scenario), formation_spacing(scenario, model, speed)
    line = f"{vehicle}: a formation travels at {speed:g} m/s from a spacing of {needed:.2f} m"
    if separation(model, model) < spacing < needed:
        line += f", and at about {formation_speed(scenario, model, spacing):.2f} m/s at this world's {spacing:.2f} m"
    yield line
    if model.dims == 2:
        approach = min([each.approach_m for each in scenario.places if each.approach_m], default=_USUAL_APPROACH)
        pitch = f"stations with approaches of {approach:g} m need a pitch of {station_pitch(model, approach):.2f} m"
        yield f"{vehicle}: two pass in an aisle of {aisle_for_two(scenario, model):.2f} m; {pitch}"


def formation_spacing(scenario: Scenario, model: VehicleModel, speed: float) -> float:
    """Return the spacing at which robots follow each other at a speed, m/s; in m."""
    return separation(model, model) + speed * _headway(scenario) + model.stopping(speed)


def formation_speed(scenario: Scenario, model: VehicleModel, spacing: float) -> float:
    """Return the speed, m/s, at which robots follow each other at a spacing, m."""
    return speed_of_rest(replace(model, lag=model.lag + _headway(scenario)), spacing - separation(model, model))


def aisle_for_two(scenario: Scenario, model: VehicleModel) -> float:
    """Return the width in which two rovers keep right and pass each other, m."""
    between = separation(model, model) - 2.0 * relief_for(model.reach, model.creep_reach) + PASSING_MARGIN
    if model.footprint is not None:
        between = min(between, BodyShape(model).abreast)
    return rounded_up(between + 2.0 * turning_distance(SiteConfig(scenario, model)))


def station_pitch(model: VehicleModel, approach: float) -> float:
    """Return the distance between two parallel approaches of a length, m, that rovers can use at the same time."""
    apart = separation(model, model)
    if model.footprint is None:
        return rounded_up(apart + PASSING_MARGIN)
    shape = BodyShape(model)
    to_enter = math.sqrt(max((apart + _AT_ENTRANCE) ** 2 - approach**2, 0.0))
    to_turn = 2.0 * (shape.side_clearance - shape.half_width + shape.radius)
    return rounded_up(min(max(to_enter, to_turn), apart + PASSING_MARGIN))


def _headway(scenario: Scenario) -> float:
    """Return the time for which a follower must be able to go on behind its plane, with a state of one tick ago, s."""
    rate = scenario.control.rate_hz
    timeout = max(model_of(scenario, name).silence for name in fastest(scenario))
    return (lifetime_for(timeout, rate) + 1) / rate


def _spacing(scenario: Scenario) -> float:
    """Return the least distance in the plane between two slots, or else two starts, m; infinite without two."""
    places = scenario.mission.slots_m or [each.position_m for each in scenario.robots if each.position_m]
    if len(places) < 2:
        return math.inf
    apart = distances(np.array([place[:2] for place in places[:_MOST_PLACES]]))
    return float(apart[np.triu_indices(len(apart), 1)].min())
