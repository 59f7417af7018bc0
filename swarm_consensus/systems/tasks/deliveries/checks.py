"""Checks that robots can reach the stops of a task, one after the other."""

from __future__ import annotations

import math
from collections.abc import Container, Iterable, Iterator, Sequence
from functools import cached_property

import shapely
from msgspec.structs import replace

from swarm_consensus.flight.checks.terrain import height_objection
from swarm_consensus.rovers.checks.places import PlaceCheck
from swarm_consensus.rovers.site.places import SLACK, corridor_of
from swarm_consensus.rovers.trip import ARRIVAL_RADIUS
from swarm_consensus.scenario.checks.fields import position_problems
from swarm_consensus.scenario.checks.paths import blocked, half_width
from swarm_consensus.scenario.syntax.references import unknown_place
from swarm_consensus.systems.charging.configuration import claims_of, permits_of
from swarm_consensus.systems.tasks.interface.checks import Refuse, TaskChecks, text_problems
from swarm_consensus.systems.tasks.interface.site import Mobility, TaskSite
from swarm_consensus.systems.tasks.model.schema import StopSpec, TaskSpec
from swarm_consensus.systems.tasks.model.task import STOPS, StoredTask, TaskStop, stop_of


def stop_problems(stops: Sequence[StopSpec], path: str) -> Iterator[str]:
    """Report what makes no sense in any world."""
    if len(stops) > STOPS:
        yield f"{path}.stops has {len(stops)} stops, must have at most {STOPS}; divide the task"
    for index, stop in enumerate(stops[:STOPS]):
        yield from position_problems(f"{path}.stops[{index}].at_m", stop.at_m, spatial=True)
        yield from text_problems(f"{path}.stops[{index}].action", stop.action, 0)


class DeliveryChecks(TaskChecks):
    def __init__(self, site: TaskSite) -> None:
        super().__init__(site)
        self._places = {each.name: each for each in site.scenario.places}
        self._refusals: dict[tuple[str, Mobility], str] = {}  # by the name of a place
        self._place_checks: dict[Mobility, PlaceCheck] = {}

    def stored(self, spec: TaskSpec, common: StoredTask, path: str, refuse: Refuse) -> StoredTask:
        task = replace(common, stops=tuple(map(stop_of, spec.stops)))
        refuse(self.problems(task, path))
        refuse(self._altitudes_of_rovers(spec, task, path))
        return task

    def map_problems(self, task: StoredTask, path: str) -> list[str]:
        objections = [self._objection(mobility, task, path) for mobility in self.eligible(task)]
        return objections[:1] if all(objections) else []

    def visits(self, task: StoredTask) -> Iterable[tuple[Sequence[float], float, float]]:
        return [(stop.place().tolist(), 0.0, stop.stay_ms / 1000.0) for stop in task.stops]

    def can_do(self, name: str, task: StoredTask) -> bool:
        return self.may_do(name, task) and not self._objection(self.site.workers[name], task, "")

    def has_other_worker(self, task: StoredTask, tried: Container[str]) -> bool:
        """Return whether a robot that has not `tried` can serve a task's stops. Each kind of robot is checked once."""
        kinds = {each for name, each in self.site.workers.items() if name not in tried and self.may_do(name, task)}
        return any(not self._objection(each, task, "") for each in kinds)

    def _altitudes_of_rovers(self, spec: TaskSpec, task: StoredTask, path: str) -> Iterator[str]:
        """A third number is probably a heading, or a decimal comma."""
        if all(each.model.dims == 2 for each in self.eligible(task)):
            repair = "give [x, y] with decimal points; for a heading, name an entry of places that has heading_rad"
            for index, stop in enumerate(spec.stops):
                if stop.at_m[2:] and stop.at_m[2] and not stop.place:
                    yield f"{path}.stops[{index}].at_m is {stop.at_m}, but a rover has no altitude; {repair}"

    def _objection(self, mobility: Mobility, task: StoredTask, path: str) -> str:
        """Return why a robot cannot serve the stops of a task, or ''."""
        regions, flies = mobility.regions, mobility.model.dims == 3
        for index, given in enumerate(task.stops):
            stop = self._entrance(mobility, given)
            x, y, z = stop.place(mobility.altitude).tolist()
            point, where = shapely.Point(x, y), f"{path}.stops[{index}].at_m is [{x:g}, {y:g}]"
            if stop.name:
                where = f"{path}.stops[{index}].place is {stop.name!r}"
                if why := self._place_objection(mobility, stop.name):
                    return f"{where}, {why}"
            if dock := self._dock_at(mobility, given):
                return f"{where}, on the dock {dock}, which only a robot that charges may enter; move one of them"
            regions = tuple([region for region in regions if shapely.dwithin(region, point, SLACK)])
            if (
                flies
                and stop.z is not None
                and (why := self._height_objection(stop, task) or self.site.altitude_objection(mobility, z))
            ):
                return f"{where} at an altitude of {z:g} m, {why}"
            if not regions or (flies and not shapely.dwithin(self.site.space(mobility, z), point, SLACK)):
                return f"{where}, {self._explanation(mobility, stop)}"
        return ""

    def _entrance(self, mobility: Mobility, stop: TaskStop) -> TaskStop:
        """Return the point to which a robot needs a path: the start of the approach, if the stop has one."""
        corridor = corridor_of(self._places[stop.name], mobility.model) if stop.name in self._places else None
        if corridor is None:
            return self.site.moved(stop)
        return replace(stop_of(StopSpec(list(corridor.point(-corridor.length)))), name=stop.name)

    @cached_property
    def _leases_docks(self) -> bool:
        scenario = self.site.scenario
        return scenario.battery is not None and (claims_of(scenario) or permits_of(scenario)) is not None

    def _dock_at(self, mobility: Mobility, stop: TaskStop) -> str:
        """Return the name of a leased dock that keeps a robot from getting near enough to a stop, or ''."""
        docks = self.site.scenario.docks if self._leases_docks else []
        place = self.site.moved(stop).place()[:2]
        gaps = {dock.name: math.dist(dock.position_m, place) - dock.reach_m for dock in docks}
        return next((name for name, gap in gaps.items() if gap + ARRIVAL_RADIUS < mobility.model.reach), "")

    def _place_objection(self, mobility: Mobility, name: str) -> str:
        if name not in self._places:
            return unknown_place(name, list(self._places))
        if (name, mobility) not in self._refusals:
            why = next(iter(self._place_check(mobility).objections(self._places[name])), "")
            self._refusals[name, mobility] = why and f"and places[{list(self._places).index(name)}]{why}"
        return self._refusals[name, mobility]

    def _place_check(self, mobility: Mobility) -> PlaceCheck:
        if mobility not in self._place_checks:
            is_rover = mobility.model.dims == 2
            free = self.site.space(mobility, mobility.altitude) if is_rover else shapely.union_all(mobility.regions)
            self._place_checks[mobility] = PlaceCheck(self.site.scenario, mobility.model, free)
        return self._place_checks[mobility]

    def _explanation(self, mobility: Mobility, stop: TaskStop) -> str:
        scenario, (x, y, z) = self.site.scenario, stop.place(mobility.altitude).tolist()
        z = z if mobility.model.dims == 3 else 0.0
        if why := next(blocked(scenario, (x, y), z), ""):
            return why
        nearest = shapely.shortest_line(self.site.space(mobility, z), shapely.Point(x, y))
        if nearest is not None and nearest.length > SLACK:
            u, v = nearest.coords[0]
            return f"too near an obstacle or the geofence for the robot; move it to [{u:.2f}, {v:.2f}]"
        width = 2.0 * half_width(scenario, mobility.model)
        finer = ", lower map.tolerance_m" if scenario.included_map else ""
        return f"to which no path leads that is {width:.2f} m wide, as the robot needs; move it{finer} or open a way"

    def _height_objection(self, stop: TaskStop, task: StoredTask) -> str:
        """Return why a stop is too low or too high above the terrain for the drones that a task is meant for, or ''."""
        scenario, terrain, place = self.site.scenario, self.site.terrain, stop.place().tolist()
        if terrain is None:
            return ""
        return height_objection(scenario, terrain, place, [(entry, place[2]) for entry in self.entries(task)])
