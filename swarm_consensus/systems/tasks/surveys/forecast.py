"""What ``swarm check`` says of a survey: its resolution, its pictures, its duration and the batteries that it needs."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator

import numpy as np
import shapely

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario, Sortie
from swarm_consensus.scenario.checks.paths import start_of
from swarm_consensus.systems.tasks.model.schema import SurveySpec, TaskSpec
from swarm_consensus.systems.tasks.model.task import EXTENT, StoredTask
from swarm_consensus.systems.tasks.surveys.checks import SurveyChecks, area_in, key_of
from swarm_consensus.systems.tasks.surveys.flight.shutter import picture_counts
from swarm_consensus.systems.tasks.surveys.planning.camera import height_of, sample_distance, spacing
from swarm_consensus.systems.tasks.surveys.planning.lanes import Lanes
from swarm_consensus.systems.tasks.surveys.planning.turns import Turns

_GROUND_S = 35.0  # for a take-off and a landing
_VERTICAL = 0.25  # share of its speed limit at which a drone changes its height, over the climb and the descent


def forecasts(checks: SurveyChecks, parse: Callable[[TaskSpec], StoredTask]) -> Iterator[str]:
    """Yield one line for each survey and search of a valid world file. `parse` is that of its validator."""
    scenario = checks.site.scenario
    for spec in scenario.tasks:
        if (survey := spec.survey or spec.search) is not None:
            task = parse(spec)
            lanes, title = checks.lanes(task), f"{key_of(area_in(task))} {task.name}"
            yield f"{title}: {_pictures(survey, lanes)}; {_effort(scenario, checks, task, lanes)}"


def _pictures(survey: SurveySpec, lanes: Lanes) -> str:
    trigger, swath = spacing(survey)
    found = [f"{_counted(lanes.count, 'lane')} with a swath of {swath:.3g} m"]
    if trigger:
        count = int(picture_counts(lanes.lengths, round(trigger, 2)).sum())
        found.append(f"{_counted(count, 'picture')}, one every {trigger:.3g} m")
    if survey.camera is not None:
        found.append(f"ground sample distance {100.0 * sample_distance(survey.camera, height_of(survey)):.2f} cm")
    return ", ".join(found)


def _effort(scenario: Scenario, checks: SurveyChecks, task: StoredTask, lanes: Lanes) -> str:
    """Estimate the time for robots that share the lanes equally, and change batteries in no time."""
    assert task.area is not None
    models = [each.model for name, each in checks.site.workers.items() if checks.may_do(name, task)]
    model, limit = models[0], checks.fastest(task)
    speed = min(task.area.speed_cm_s / 100.0 or limit, limit)
    work = (lanes.length / speed + lanes.count * _turn_s(model, scenario, lanes.swath, speed)) / len(models)
    starts = shapely.get_coordinates(shapely.union_all(list(map(start_of, scenario.robots))).centroid)
    places = np.array([lanes.point(each) for each in np.linspace(0, EXTENT, 9)])
    away = sum([float(np.linalg.norm(places - start, axis=1).mean()) for start in starts]) / limit
    if model.dims == 2:
        return f"about {_minutes(work + away)} with {_counted(len(models), 'robot')}"
    overhead = 2.0 * away + _GROUND_S + task.area.altitude_cm / 100.0 / (_VERTICAL * limit)
    battery = (scenario.sortie or Sortie()).flight_time_s
    usable = battery * (1.0 - (scenario.control.battery_reserve or 0.0)) - overhead
    if usable <= 0.0:
        return f"a battery of {_minutes(battery)} (sortie.flight_time_s) does not last for the way there and back"
    flights = math.ceil(work / usable)
    batteries = f"{flights * len(models)} {'batteries' if flights * len(models) > 1 else 'battery'}"
    return (
        f"about {_minutes(work + flights * overhead)} from take-off to landing with {_counted(len(models), 'drone')}, "
        f"and {batteries} of {_minutes(battery)} (sortie.flight_time_s)"
    )


def _turn_s(model: VehicleModel, scenario: Scenario, swath: float, speed: float) -> float:
    """Return how much longer a turn takes than the straight way to the next lane."""
    if model.dims == 2 or model.braking == math.inf:
        return math.pi / model.yaw_rate
    turns = Turns(model, 1.0 / scenario.control.rate_hz, lambda *_: True)
    return 2.0 * turns.duration(turns.radius(swath, speed)) + model.stopping(speed) / speed


def _counted(count: int, noun: str) -> str:
    return f"{count:,} {noun}{'s' * (count != 1)}"


def _minutes(seconds: float) -> str:
    return f"{seconds / 60.0:.1f} min".replace(".0 ", " ")
