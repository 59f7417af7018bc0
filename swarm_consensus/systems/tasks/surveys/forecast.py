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

_LINKED = 0.85  # share of the radio range, up to which linked robots work side by side without delay


def forecasts(checks: SurveyChecks, parse: Callable[[TaskSpec], StoredTask]) -> Iterator[str]:
    """Yield the lines for each survey and search of a valid world file. `parse` is that of its validator."""
    scenario = checks.site.scenario
    for spec in scenario.tasks:
        if (survey := spec.survey or spec.search) is not None:
            task = parse(spec)
            lanes, title = checks.lanes(task), f"{key_of(area_in(task))} {task.name}"
            effort = SurveyEffort(checks, task, lanes)
            yield f"{title}: {_pictures(survey, lanes)}; {_effort(scenario, effort)}"
            if _is_beyond_halt(scenario, effort):
                yield (
                    f"{title}: its lanes are up to {effort.farthest:.0f} m from the starts, and radio.range_m is "
                    f"{scenario.radio.range_m:g}; beyond that, a halt from a ground station there reaches a drone only "
                    "through other drones, if at all"
                )


def _is_beyond_halt(scenario: Scenario, effort: SurveyEffort) -> bool:
    return effort.flies and not scenario.radio.access_points_m and effort.farthest > scenario.radio.range_m


def _pictures(survey: SurveySpec, lanes: Lanes) -> str:
    trigger, swath = spacing(survey)
    found = [f"{_counted(lanes.count, 'lane')} with a swath of {swath:.3g} m"]
    if trigger:
        count = int(picture_counts(lanes.lengths, round(trigger, 2)).sum())
        found.append(f"{_counted(count, 'picture')}, one every {trigger:.3g} m")
    if survey.camera is not None:
        found.append(f"ground sample distance {100.0 * sample_distance(survey.camera, height_of(survey)):.2f} cm")
    return ", ".join(found)


def _effort(scenario: Scenario, effort: SurveyEffort) -> str:
    control, radio = scenario.control, scenario.radio
    is_linked = control.redundancy and not (control.apart_s or radio.access_points_m or control.separation == "scanner")
    if is_linked and effort.spread > _LINKED * radio.range_m:
        return (
            f"the robots' shares are {effort.spread:.0f} m apart, and radio.range_m is {radio.range_m:g}, so their "
            "links hold them back and they may never finish; set control.apart_s"
        )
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
    return f"1 {noun}" if count == 1 else f"{count:,} {noun}s"


def _minutes(seconds: float) -> str:
    return f"{seconds / 60.0:.1f} min".replace(".0 ", " ")
