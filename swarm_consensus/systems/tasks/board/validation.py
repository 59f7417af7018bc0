"""Checks a task against the world. The world file, every way of submitting, and the robots use the same rules."""

from __future__ import annotations

import math
from collections.abc import Callable, Container, Iterator, Mapping
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass
from functools import cached_property
from itertools import islice
from typing import Any

import msgspec
import shapely
from msgspec.structs import replace

from swarm_consensus.errors import InputError
from swarm_consensus.motion.excursion import round_trip
from swarm_consensus.motion.planning.free_space import free_space, walls_of
from swarm_consensus.motion.planning.passage import planning_walls
from swarm_consensus.robot.guidance.trip import THERE
from swarm_consensus.safety.filter import wall_clearance
from swarm_consensus.safety.obstacles import blocking_walls, fence_corners
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Robot, Scenario
from swarm_consensus.scenario.checks.fields import label_problems, point_problems, position_problems
from swarm_consensus.scenario.checks.paths import SiteConfig, beyond_links, blocked, half_width, start_of, start_regions
from swarm_consensus.scenario.checks.places import PlaceCheck
from swarm_consensus.scenario.limits import PROBLEMS
from swarm_consensus.scenario.models import model_of, pace_of
from swarm_consensus.scenario.placement import cruise_altitude
from swarm_consensus.scenario.places import SLACK, corridor_of, locate, unknown_place
from swarm_consensus.scenario.roster import is_external, is_listed, is_worker, names_of, robot_names
from swarm_consensus.scenario.syntax.degrees import InMetres
from swarm_consensus.scenario.syntax.form import problems as form_problems
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.scenario.terrain import band_of, terrain_of
from swarm_consensus.systems.charging.configuration import claims_of, permits_of
from swarm_consensus.systems.shared_log.schema import Agreement
from swarm_consensus.systems.tasks.board.signed import OVERHEAD
from swarm_consensus.systems.tasks.model.camera import spacing
from swarm_consensus.systems.tasks.model.schema import StopSpec, TaskSpec
from swarm_consensus.systems.tasks.model.task import (
    DATA,
    NAME,
    STOPS,
    StoredTask,
    SurveyArea,
    TaskStop,
    pack_task,
    read_task,
    stop_of,
    task_of,
)
from swarm_consensus.systems.tasks.model.task_data import pack_data
from swarm_consensus.systems.tasks.surveys.planning.lanes import MOST_LANES, Lanes, best_angle, lane_count
from swarm_consensus.systems.tasks.surveys.survey_checks import outline_problems, speed_problems, survey_problems
from swarm_consensus.systems.tasks.surveys.terrain_checks import height_problems, stop_objection
from swarm_consensus.utilities.geodesy import GeoPlace
from swarm_consensus.utilities.work import SharedWork, Work, at_once

REACHED = 0.9  # least share of a survey's area that its lanes must cover
_ENTRY = 48  # bytes that a log entry adds to a task that is not signed
_SURVEYS = 16  # whose lanes are kept
_SPEC = msgspec.inspect.type_info(TaskSpec)


@dataclass(frozen=True, slots=True, eq=False)
class _Mobility:
    """Where the robots of one kind can go."""

    model: VehicleModel
    altitude: float  # m, unless a task names one; 0 for a rover
    regions: tuple[shapely.Polygon, ...]  # connected parts of the free space, in one of which each robot is


class TaskValidator:
    """The rules for the tasks of a scenario. A problem is a sentence that begins with `path`, the task's field."""

    def __init__(self, scenario: Scenario) -> None:
        self._scenario, self.names = scenario, robot_names(scenario)
        around = OVERHEAD if scenario.operators else _ENTRY
        self.largest = (scenario.agreement or Agreement()).message_bytes - around  # bytes of an encoded task
        origin = scenario.origin
        self.origin = None if origin is None else GeoPlace(origin.latitude_deg, origin.longitude_deg, origin.altitude_m)
        self._terrain, self._band = terrain_of(scenario), band_of(scenario)
        self._spaces: dict[tuple[VehicleModel, int], shapely.Geometry] = {}
        self._lanes: dict[bytes, SharedWork[Lanes]] = {}  # by the encoded task
        self._places = {each.name: each for each in scenario.places}
        self._stops = {each.name: stop_of(StopSpec(each.at_m)) for each in scenario.places}
        self._refusals: dict[tuple[str, _Mobility], str] = {}  # by the name of a place
        self._place_checks: dict[_Mobility, PlaceCheck] = {}

    @cached_property
    def workers(self) -> dict[str, _Mobility]:
        """The robots that take tasks, by name."""
        scenario, found = self._scenario, dict[str, _Mobility]()
        kinds: dict[object, _Mobility] = {}  # so that a task is checked once for all robots that are alike
        for entry, (_, regions) in zip(scenario.robots, start_regions(scenario), strict=True):
            model = model_of(scenario, entry.vehicle)
            key = model, cruise_altitude(scenario, entry) if model.dims == 3 else 0.0, tuple(regions)
            mobility = kinds.setdefault(key, _Mobility(*key))
            names = [name for name in names_of(entry) if is_worker(scenario.mission, name)]
            found |= {name: mobility for name in names if not is_external(scenario, name)}
        return found

    def spec(self, content: Any, path: str = "task") -> TaskSpec:
        """Check the keys and types of a submission, and convert positions in degrees. Raises `InputError`."""
        metres = InMetres({"origin": msgspec.to_builtins(self._scenario.origin), "tasks": [content]})
        _refuse(problem.replace("tasks[0]", path, 1) for problem in metres.problems)
        _refuse(form_problems(metres.content["tasks"][0], _SPEC, path))
        places = [{"name": each.name, "at_m": list(each.at_m)} for each in self._scenario.places]
        located = deepcopy(metres.content["tasks"][0])
        _refuse(each.replace("tasks[0]", path, 1) for each in locate({"places": places, "tasks": [located]}).values())
        return msgspec.convert(located, TaskSpec)

    def redirection(self, content: Mapping[str, Any]) -> StoredTask:
        """Return a task whose only stop is where `content` sends the task of its ``name``, or raise `InputError`."""
        if unknown := sorted(content.keys() - {"name", "place", "at_m"}):
            raise InputError([f"redirect has the key {spell(unknown[0])}, must have name, and place or at_m"])
        stop = {key: value for key, value in content.items() if key != "name"}
        try:
            return self.parse({"name": content.get("name", ""), "stops": [stop]}, "redirect")
        except InputError as error:
            raise InputError([each.replace(".stops[0]", "") for each in error.problems]) from None

    def moved(self, stop: TaskStop) -> TaskStop:
        """Return a stop at the coordinates that its place has now."""
        now = self._stops.get(stop.name)
        return stop if now is None else replace(stop, x=now.x, y=now.y, z=now.z)

    def located(self, task: StoredTask) -> StoredTask:
        return replace(task, stops=tuple(map(self.moved, task.stops))) if self._stops else task

    def parse_live(self, content: Any, path: str = "task") -> StoredTask:
        """As `parse`, for a running swarm, which has no use for the keys of a simulation."""
        spec = self.spec(content, path)
        if spec.at_s or (spec.search is not None and spec.search.target_m is not None):
            key = "at_s" if spec.at_s else "search.target_m"
            raise InputError([f"{path}.{key} is only for a world file or a Simulation; remove it"])
        return self.parse(spec, path)

    def parse(self, content: Mapping[str, Any] | TaskSpec, path: str = "task") -> StoredTask:
        """Return the task for a submission with the keys of the world file, or raise `InputError`.

        The scenario's own tasks were judged when it was loaded, where a stored world keeps those that a later release
        refuses. They only have to fit into the log.
        """
        spec = content if isinstance(content, TaskSpec) else self.spec(content, path)
        if id(spec) in self._filed:
            with suppress(Exception):  # the rules then say what is wrong with it
                task = self._task(spec, path, lambda _: None)
                if len(data := pack_task(task)) <= self.largest and read_task(data) is not None:
                    return task
        return self.checked(spec, path)

    def checked(self, spec: TaskSpec, path: str = "task") -> StoredTask:
        """Return a task that meets all rules for new input, or raise `InputError`."""
        return self._task(spec, path, _refuse)

    @cached_property
    def _filed(self) -> set[int]:
        return set(map(id, self._scenario.tasks))

    def _task(self, content: TaskSpec, path: str, refuse: Callable[[Iterator[str]], None]) -> StoredTask:
        refuse(self.form_problems(content, path))
        task, survey = task_of(content), content.survey or content.search
        models = [each.model for each in self._eligible(task)]
        if task.area is not None and survey is not None and survey.angle_rad is None and not survey.axis_m:
            refuse(outline_problems(task.area, f"{path}.{task.kind}"))
            braking = max([each.stopping(each.speed) for each in models], default=0.0)
            task = task_of(content, best_angle(task.area.shape, spacing(survey)[1], 2.0 * braking))
        refuse(iter(self.problems(task, path)))
        if survey is not None:
            refuse(speed_problems(survey, self.fastest(task), f"{path}.{task.kind}"))
            task = self._from_nearest_end(task) if survey.camera is not None and not survey.axis_m else task
        refuse(self._altitudes_of_rovers(content, task, path))
        return task

    def fastest(self, task: StoredTask) -> float:
        """Return the highest speed limit of the robots that a task is meant for, m/s."""
        entries = [each for each in self._scenario.robots if any(self.may_do(name, task) for name in names_of(each))]
        return max([pace_of(self._scenario, each) for each in entries])

    def _from_nearest_end(self, task: StoredTask) -> StoredTask:
        """Let the lanes begin at the end with the shortest ways from the robots' starts and back."""
        assert task.area is not None
        start = shapely.get_coordinates(shapely.union_all(list(map(start_of, self._scenario.robots))).centroid)
        tasks = [replace(task, area=replace(task.area, first_end=end)) for end in range(4)]

        def way(each: StoredTask) -> float:
            lanes = self.lanes(each)
            return round(lanes.length + sum(math.dist(at, lanes.ends[end, end]) for at in start for end in (0, -1)), 2)

        return min(tasks, key=way) if len(pack_task(tasks[-1])) <= self.largest else task

    def _altitudes_of_rovers(self, spec: TaskSpec, task: StoredTask, path: str) -> Iterator[str]:
        """A third number is probably a heading, or a decimal comma."""
        if all(each.model.dims == 2 for each in self._eligible(task)):
            repair = "give [x, y] with decimal points; for a heading, name an entry of places that has heading_rad"
            for index, stop in enumerate(spec.stops):
                if stop.at_m[2:] and stop.at_m[2] and not stop.place:
                    yield f"{path}.stops[{index}].at_m is {stop.at_m}, but a rover has no altitude; {repair}"

    @staticmethod
    def form_problems(spec: TaskSpec, path: str) -> Iterator[str]:
        """Report what makes no sense in any world."""
        given = [key for key in ("stops", "survey", "search") if getattr(spec, key)]
        if len(given) != 1:
            yield f"{path} has {' and '.join(given) or 'nothing to do'}, must have one of stops, survey and search"
        yield from _text_problems(f"{path}.name", spec.name, 1)
        if len(spec.stops) > STOPS:
            yield f"{path}.stops has {len(spec.stops)} stops, must have at most {STOPS}; divide the task"
        for index, stop in enumerate(spec.stops[:STOPS]):
            yield from position_problems(f"{path}.stops[{index}].at_m", stop.at_m, spatial=True)
            yield from _text_problems(f"{path}.stops[{index}].action", stop.action, 0)
        yield from _data_problems(spec.data, f"{path}.data")
        for key in {"survey", "search"} & {*given}:
            yield from survey_problems(getattr(spec, key), f"{path}.{key}")
        if spec.search is not None and spec.search.target_m is not None:
            yield from point_problems(f"{path}.search.target_m", spec.search.target_m)

    def problems(self, task: StoredTask, path: str = "task") -> list[str]:
        """Return why no robot of this world can do a task, which may have come from the radio."""
        data, task = pack_task(task), self.located(task)
        found = [
            *_text_problems(f"{path}.name", task.name, 1),
            *label_problems(f"{path}.robots", task.robots, self.names),
        ]
        if not found and (len(data) > self.largest or read_task(data) is None):
            repair = "use fewer stops, corners or names, or raise agreement.message_bytes"
            found.append(f"{path} takes {len(data)} bytes in the log, must take at most {self.largest}; {repair}")
        if found:
            return found
        eligible = self._eligible(task)
        if not eligible:
            kind = "robot" if task.area is None or not task.area.altitude_cm else "drone"
            return [f"{path} can be done by no robot: it needs a {kind} that is not the base, a relay or external"]
        if why := self._range_objection(task, path, max(each.model.speed for each in eligible)):
            return [why]
        if task.area is not None:
            return list(islice(self._area_problems(task, task.area, f"{path}.{task.kind}"), 1))
        objections = [self._objection(mobility, task, path) for mobility in eligible]
        return objections[:1] if all(objections) else []

    def _range_objection(self, task: StoredTask, path: str, speed: float) -> str:
        """Return why no round is long enough for a task, even from the end of a chain of all robots, or ''."""
        longest = self._scenario.control.apart_s
        places = [(stop.place().tolist(), stop.stay_ms / 1000.0) for stop in task.stops]
        places += [] if task.area is None else [(corner, 0.0) for corner in task.area.corners[0].tolist()]
        for (x, y, *_), stay in places if longest else ():
            way = beyond_links(self._scenario, (x, y)) - (0.0 if task.area is None else task.area.swath_cm / 100.0)
            if way > 0.0 and (needed := round_trip(way, speed) + stay) > longest:
                where = f"{path} reaches [{x:g}, {y:g}], {way:.1f} m beyond the links of the base"
                return f"{where}; move it nearer, or raise control.apart_s from {longest:g} to more than {needed:.0f}"
        return ""

    def may_do(self, name: str, task: StoredTask) -> bool:
        """Return whether a task is meant for a robot. This is quick, and ignores the map."""
        mobility = self.workers.get(name)
        if mobility is None or (task.robots and not is_listed(name, task.robots)):
            return False
        return task.area is None or not task.area.altitude_cm or mobility.model.dims == 3

    def can_do(self, name: str, task: StoredTask) -> bool:
        """Return whether a task is meant for a robot, and the map lets it do the task."""
        if not self.may_do(name, task):
            return False
        return not (self._objection(self.workers[name], task, "") if task.area is None else self.problems(task))

    def has_other_worker(self, task: StoredTask, tried: Container[str]) -> bool:
        """Return whether a robot that has not `tried` can serve a task's stops. Each kind of robot is checked once."""
        kinds = {each for name, each in self.workers.items() if name not in tried and self.may_do(name, task)}
        return any(not self._objection(each, task, "") for each in kinds)

    def lanes(self, task: StoredTask) -> Lanes:
        """Return the lanes of a valid survey. They lie where every eligible robot can go, so all derive the same."""
        return at_once(self._shared_lanes(task).steps())

    def preparing(self, task: StoredTask) -> Work[None]:
        """Build the lanes of a survey that may be invalid, so that `problems` and `lanes` find them ready."""
        area = task.area
        if area and self._eligible(task) and not any(outline_problems(area, "")) and lane_count(area) <= MOST_LANES:
            yield 1000
            yield from self._shared_lanes(task).steps()

    def _shared_lanes(self, task: StoredTask) -> SharedWork[Lanes]:
        key = pack_task(task)
        work = self._lanes.pop(key, None) or SharedWork(lambda: self._building(task))
        self._lanes = dict([*self._lanes.items(), (key, work)][-_SURVEYS:])
        return work

    def _building(self, task: StoredTask) -> Work[Lanes]:
        assert task.area is not None
        spaces, error = [], 0.0
        for each in self._eligible(task):
            error = max(error, each.model.localisation[0])
            spaces += [
                shapely.union_all(each.regions),
                self._space(each, task.area.altitude_cm / 100.0 or each.altitude),
            ]
        free = shapely.intersection_all(list(dict.fromkeys(spaces)))
        yield 500 + 3 * int(shapely.get_num_coordinates(free))
        return (yield from Lanes.building(task.area, free, error))

    def _eligible(self, task: StoredTask) -> list[_Mobility]:
        return list(dict.fromkeys([each for name, each in self.workers.items() if self.may_do(name, task)]))

    def _entries(self, task: StoredTask) -> list[Robot]:
        able = {name for name in self.workers if self.may_do(name, task)}
        return [entry for entry in self._scenario.robots if not able.isdisjoint(names_of(entry))]

    def _space(self, mobility: _Mobility, altitude: float) -> shapely.Geometry:
        """Return where a robot's centre may be at an altitude, m."""
        config, fence = SiteConfig(self._scenario, mobility.model), fence_corners(self._scenario.bounds_m)
        clearance = wall_clearance(config)
        walls = blocking_walls(planning_walls(config), altitude, clearance)
        key = mobility.model, len(walls)
        if key not in self._spaces:
            solid = walls_of([wall.polygon for wall in walls], fence)
            self._spaces[key] = free_space(solid, shapely.Polygon(fence), clearance)
        return self._spaces[key]

    def _objection(self, mobility: _Mobility, task: StoredTask, path: str) -> str:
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
                and (why := self._too_low(stop, task) or self._altitude_objection(mobility, z))
            ):
                return f"{where} at an altitude of {z:g} m, {why}"
            if not regions or (flies and not shapely.dwithin(self._space(mobility, z), point, SLACK)):
                return f"{where}, {self._explanation(mobility, stop)}"
        return ""

    def _entrance(self, mobility: _Mobility, stop: TaskStop) -> TaskStop:
        """Return the point to which a robot needs a path: the start of the approach, if the stop has one."""
        corridor = corridor_of(self._places[stop.name], mobility.model) if stop.name in self._places else None
        if corridor is None:
            return self.moved(stop)
        return replace(stop_of(StopSpec(list(corridor.point(-corridor.length)))), name=stop.name)

    @cached_property
    def _leases_docks(self) -> bool:
        scenario = self._scenario
        return scenario.battery is not None and (claims_of(scenario) or permits_of(scenario)) is not None

    def _dock_at(self, mobility: _Mobility, stop: TaskStop) -> str:
        """Return the name of a leased dock that keeps a robot from getting near enough to a stop, or ''."""
        docks = self._scenario.docks if self._leases_docks else []
        place = self.moved(stop).place()[:2]
        gaps = {dock.name: math.dist(dock.position_m, place) - dock.reach_m for dock in docks}
        return next((name for name, gap in gaps.items() if gap + THERE < mobility.model.reach), "")

    def _place_objection(self, mobility: _Mobility, name: str) -> str:
        if name not in self._places:
            return unknown_place(name, list(self._places))
        if (name, mobility) not in self._refusals:
            why = self._place_check(mobility).objection(self._places[name])
            self._refusals[name, mobility] = why and f"and places[{list(self._places).index(name)}]{why}"
        return self._refusals[name, mobility]

    def _place_check(self, mobility: _Mobility) -> PlaceCheck:
        if mobility not in self._place_checks:
            is_rover = mobility.model.dims == 2
            free = self._space(mobility, mobility.altitude) if is_rover else shapely.union_all(mobility.regions)
            self._place_checks[mobility] = PlaceCheck(self._scenario, mobility.model, free)
        return self._place_checks[mobility]

    def _too_low(self, stop: TaskStop, task: StoredTask) -> str:
        terrain = self._terrain
        return "" if terrain is None else stop_objection(self._scenario, terrain, stop.place(), self._entries(task))

    def _altitude_objection(self, mobility: _Mobility, altitude: float) -> str:
        (low, high), headroom = self._band, mobility.model.headroom
        if low + headroom <= altitude <= high - headroom:
            return ""
        return f"must be between {low + headroom:.2f} and {high - headroom:.2f} m; change it or the world's altitude_m"

    def _explanation(self, mobility: _Mobility, stop: TaskStop) -> str:
        scenario, (x, y, z) = self._scenario, stop.place(mobility.altitude).tolist()
        z = z if mobility.model.dims == 3 else 0.0
        if why := next(blocked(scenario, (x, y), z), ""):
            return why
        nearest = shapely.shortest_line(self._space(mobility, z), shapely.Point(x, y))
        if nearest is not None and nearest.length > SLACK:
            u, v = nearest.coords[0]
            return f"too near an obstacle or the geofence for the robot; move it to [{u:.2f}, {v:.2f}]"
        width, finer = (
            2.0 * half_width(scenario, mobility.model),
            ", lower map.tolerance_m" * bool(scenario.included_map),
        )
        return f"to which no path leads that is {width:.2f} m wide, as the robot needs; move it{finer} or open a way"

    def _area_problems(self, task: StoredTask, area: SurveyArea, path: str) -> Iterator[str]:
        yield from outline_problems(area, path)
        altitude = area.altitude_cm / 100.0
        if self._terrain is not None:
            yield from height_problems(self._scenario, self._terrain, area, self._entries(task), path)
        for mobility in self._eligible(task) if altitude and self._terrain is None else ():
            if why := self._altitude_objection(mobility, altitude):
                yield f"{path}.{'above_ground_m' if area.follows_terrain else 'altitude_m'} is {altitude:g}, {why}"
        if (count := lane_count(area)) > MOST_LANES or (count := (lanes := self.lanes(task)).count) > MOST_LANES:
            what = f"which makes {count} lanes, must make at most {MOST_LANES}"
            yield f"{path}.swath_m is {area.swath_cm / 100:g}, {what}; widen it, or divide the area"
        elif not lanes.count or lanes.covered_share < REACHED:
            share = f"of which the robots can reach only {lanes.covered_share:.0%}, must be {REACHED:.0%}"
            key = "axis_m" if area.width_cm else "polygon_m"
            yield f"{path}.{key} is an area {share}; move it inside bounds_m, or leave parts out with holes_m"


def _refuse(problems: Iterator[str]) -> None:
    if found := list(islice(problems, PROBLEMS)):
        raise InputError(found)


def _text_problems(path: str, text: str, least: int) -> Iterator[str]:
    if not (least <= len(text) <= NAME and text.isprintable()):
        yield f"{path} is {spell(text)}, must be {least} to {NAME} printable characters"


def _data_problems(data: Mapping[str, Any], path: str) -> Iterator[str]:
    try:
        size = len(pack_data(data).encode())
    except (TypeError, ValueError, OverflowError, RecursionError):
        yield f"{path} cannot be written as JSON; use only text, numbers, lists and mappings"
        return
    if size > DATA:
        yield f"{path} takes {size} bytes as JSON, must take at most {DATA}; pass a key to a record of your own"
