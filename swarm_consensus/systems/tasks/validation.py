"""Checks a task against the world. The world file, every way of submitting, and the robots use the same rules."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from itertools import islice
from typing import Any

import msgspec
import shapely

from swarm_consensus.errors import InputError
from swarm_consensus.motion.excursion import round_trip
from swarm_consensus.motion.planning.free_space import free_space, walls_of
from swarm_consensus.motion.planning.passage import planning_walls
from swarm_consensus.safety.filter import wall_clearance
from swarm_consensus.safety.obstacles import blocking_walls, fence_corners
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fields import angle_problems, label_problems, point_problems
from swarm_consensus.scenario.checks.paths import SiteConfig, beyond_links, blocked, half_width, start_regions
from swarm_consensus.scenario.limits import PROBLEMS
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import cruise_altitude
from swarm_consensus.scenario.roster import is_external, is_listed, is_worker, names_of, robot_names
from swarm_consensus.scenario.syntax.degrees import InMetres
from swarm_consensus.scenario.syntax.form import problems as form_problems
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.systems.shared_log.schema import Agreement
from swarm_consensus.systems.tasks.lanes import MOST_LANES, Lanes, best_angle, lane_count
from swarm_consensus.systems.tasks.schema import SurveySpec, TaskSpec
from swarm_consensus.systems.tasks.signed import OVERHEAD
from swarm_consensus.systems.tasks.task import (
    NAME,
    STOPS,
    StoredTask,
    SurveyArea,
    TaskStop,
    pack_task,
    read_task,
    task_of,
)

SLACK = 0.25  # m, from a stop to the nearest point that the robot can reach
CORNERS = 200  # most corners of a survey, with its holes
REACHED = 0.9  # least share of a survey's area that its lanes must cover
_ENTRY = 48  # bytes that a log entry adds to a task that is not signed
_SPEC = msgspec.inspect.type_info(TaskSpec)


@dataclass(frozen=True, slots=True, eq=False)
class _Mobility:
    """Where the robots of one entry of ``robots`` can go."""

    model: VehicleModel
    altitude: float  # m, unless a task names one; 0 for a rover
    regions: tuple[shapely.Polygon, ...]  # connected parts of the free space, in one of which each robot is


class TaskValidator:
    """The rules for the tasks of a scenario. A problem is a sentence that begins with `path`, the task's field."""

    def __init__(self, scenario: Scenario) -> None:
        self._scenario, self.names = scenario, robot_names(scenario)
        around = OVERHEAD if scenario.operators else _ENTRY
        self.largest = (scenario.agreement or Agreement()).message_bytes - around  # bytes of an encoded task
        self._spaces: dict[tuple[VehicleModel, int], shapely.Geometry] = {}

    @cached_property
    def workers(self) -> dict[str, _Mobility]:
        """The robots that take tasks, by name."""
        scenario, found = self._scenario, dict[str, _Mobility]()
        for entry, (_, regions) in zip(scenario.robots, start_regions(scenario), strict=True):
            model = model_of(scenario, entry.vehicle)
            mobility = _Mobility(model, cruise_altitude(scenario, entry) if model.dims == 3 else 0.0, tuple(regions))
            names = [name for name in names_of(entry) if is_worker(scenario.mission, name)]
            found |= {name: mobility for name in names if not is_external(scenario, name)}
        return found

    def spec(self, content: Any, path: str = "task") -> TaskSpec:
        """Check the keys and types of a submission, and convert positions in degrees. Raises `InputError`."""
        metres = InMetres({"origin": msgspec.to_builtins(self._scenario.origin), "tasks": [content]})
        _refuse(problem.replace("tasks[0]", path, 1) for problem in metres.problems)
        _refuse(form_problems(metres.content["tasks"][0], _SPEC, path))
        return msgspec.convert(metres.content["tasks"][0], TaskSpec)

    def parse_live(self, content: Any, path: str = "task") -> StoredTask:
        """As `parse`, for a running swarm, which has no use for the keys of a simulation."""
        spec = self.spec(content, path)
        if spec.at_s or (spec.search is not None and spec.search.target_m is not None):
            key = "at_s" if spec.at_s else "search.target_m"
            raise InputError([f"{path}.{key} is only for a world file or a Simulation; remove it"])
        return self.parse(spec, path)

    def parse(self, content: Mapping[str, Any] | TaskSpec, path: str = "task") -> StoredTask:
        """Return the task for a submission with the keys of the world file, or raise `InputError`."""
        content = content if isinstance(content, TaskSpec) else self.spec(content, path)
        _refuse(self.form_problems(content, path))
        task, survey = task_of(content), content.survey or content.search
        if task.area is not None and survey is not None and survey.angle_rad is None:
            _refuse(_outline_problems(task.area, f"{path}.{task.kind}"))
            task = task_of(content, best_angle(task.area.shape, survey.swath_m))
        _refuse(iter(self.problems(task, path)))
        return task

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
            yield from point_problems(f"{path}.stops[{index}].at_m", stop.at_m, spatial=True)
            yield from _text_problems(f"{path}.stops[{index}].action", stop.action, 0)
        for key in {"survey", "search"} & {*given}:
            yield from _survey_problems(getattr(spec, key), f"{path}.{key}")
        if spec.search is not None and spec.search.target_m is not None:
            yield from point_problems(f"{path}.search.target_m", spec.search.target_m)

    def problems(self, task: StoredTask, path: str = "task") -> list[str]:
        """Return why no robot of this world can do a task, which may have come from the radio."""
        data = pack_task(task)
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

    def lanes(self, task: StoredTask) -> Lanes:
        """Return the lanes of a valid survey. They lie where every eligible robot can go, so all derive the same."""
        assert task.area is not None
        spaces, error = [], 0.0
        for each in self._eligible(task):
            error = max(error, each.model.localisation[0])
            spaces += [
                shapely.union_all(each.regions),
                self._space(each, task.area.altitude_cm / 100.0 or each.altitude),
            ]
        return Lanes(task.area, shapely.intersection_all(list(dict.fromkeys(spaces))), error)

    def _eligible(self, task: StoredTask) -> list[_Mobility]:
        return list(dict.fromkeys([each for name, each in self.workers.items() if self.may_do(name, task)]))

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
        for index, stop in enumerate(task.stops):
            x, y, z = stop.place(mobility.altitude).tolist()
            point, where = shapely.Point(x, y), f"{path}.stops[{index}].at_m is [{x:g}, {y:g}]"
            regions = tuple([region for region in regions if shapely.dwithin(region, point, SLACK)])
            if flies and stop.z is not None and (why := self._altitude_objection(mobility, z)):
                return f"{where} at an altitude of {z:g} m, {why}"
            if not regions or (flies and not shapely.dwithin(self._space(mobility, z), point, SLACK)):
                return f"{where}, {self._explanation(mobility, stop)}"
        return ""

    def _altitude_objection(self, mobility: _Mobility, altitude: float) -> str:
        (low, high), headroom = self._scenario.altitude_m, mobility.model.headroom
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
        yield from _outline_problems(area, path)
        altitude = area.altitude_cm / 100.0
        for mobility in self._eligible(task) if altitude else ():
            if why := self._altitude_objection(mobility, altitude):
                yield f"{path}.altitude_m is {altitude:g}, {why}"
        if (count := lane_count(area)) > MOST_LANES or (count := (lanes := self.lanes(task)).count) > MOST_LANES:
            what = f"which makes {count} lanes, must make at most {MOST_LANES}"
            yield f"{path}.swath_m is {area.swath_cm / 100:g}, {what}; widen it, or divide the area"
        elif not lanes.count or lanes.covered_share < REACHED:
            share = f"of which the robots can reach only {lanes.covered_share:.0%}, must be {REACHED:.0%}"
            yield f"{path}.polygon_m is an area {share}; move it inside bounds_m, or leave parts out with holes_m"


def _refuse(problems: Iterator[str]) -> None:
    if found := list(islice(problems, PROBLEMS)):
        raise InputError(found)


def _text_problems(path: str, text: str, least: int) -> Iterator[str]:
    if not (least <= len(text) <= NAME and text.isprintable()):
        yield f"{path} is {spell(text)}, must be {least} to {NAME} printable characters"


def _ring_path(path: str, index: int) -> str:
    return f"{path}.holes_m[{index - 1}]" if index else f"{path}.polygon_m"


def _survey_problems(survey: SurveySpec, path: str) -> Iterator[str]:
    rings = [survey.polygon_m, *survey.holes_m]
    if (corners := sum(map(len, rings))) > CORNERS or len(rings) > CORNERS // 4:
        yield f"{path} has {corners} corners in {len(rings)} polygons, at most {CORNERS} in {CORNERS // 4}; simplify it"
        return
    for index, ring in enumerate(rings):
        if len(ring) < 3:
            yield f"{_ring_path(path, index)} has {len(ring)} corners, must have at least 3"
        for number, corner in enumerate(ring):
            yield from point_problems(f"{_ring_path(path, index)}[{number}]", corner)
    if survey.angle_rad is not None:
        yield from angle_problems(f"{path}.angle_rad", survey.angle_rad)


def _outline_problems(area: SurveyArea, path: str) -> Iterator[str]:
    for index, corners in enumerate(area.corners):
        if not (polygon := shapely.Polygon(corners)).is_valid or not polygon.area:
            yield f"{_ring_path(path, index)} crosses itself or has no area; list its corners in order around it"
            return
    if not area.shape.area:
        yield f"{path}.holes_m cover the whole polygon; remove one"
