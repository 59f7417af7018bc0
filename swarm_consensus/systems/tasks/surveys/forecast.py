"""What ``swarm check`` says of a survey: its resolution, its pictures, its duration and the batteries that it needs."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from swarm_consensus.scenario import Scenario, Sortie
from swarm_consensus.systems.tasks.model.schema import SurveySpec, TaskSpec
from swarm_consensus.systems.tasks.model.task import StoredTask
from swarm_consensus.systems.tasks.surveys.checks import SurveyChecks, area_in, key_of
from swarm_consensus.systems.tasks.surveys.effort import SurveyEffort
from swarm_consensus.systems.tasks.surveys.flight.shutter import picture_counts
from swarm_consensus.systems.tasks.surveys.planning.camera import height_of, sample_distance, spacing
from swarm_consensus.systems.tasks.surveys.planning.lanes import Lanes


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
    effort = SurveyEffort(checks, task, lanes)
    if not effort.flies:
        return f"about {_minutes(effort.duration(1))} with {_counted(effort.robots, 'robot')}"
    battery = (scenario.sortie or Sortie()).flight_time_s
    if not (flights := effort.flights(battery)):
        return f"a battery of {_minutes(battery)} (sortie.flight_time_s) does not last for the way there and back"
    time, count = effort.duration(flights), flights * effort.robots
    return (
        f"about {_minutes(time)} from take-off to landing with {_counted(effort.robots, 'drone')}, "
        f"and {count} {'batteries' if count > 1 else 'battery'} of {_minutes(battery)} (sortie.flight_time_s)"
    )


def _counted(count: int, noun: str) -> str:
    return f"{count:,} {noun}{'s' * (count != 1)}"


def _minutes(seconds: float) -> str:
    return f"{seconds / 60.0:.1f} min".replace(".0 ", " ")
