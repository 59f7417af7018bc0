"""Checks that robots can cover an area, and derives its lanes."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice

import numpy as np
import shapely
from msgspec.structs import replace

from swarm_consensus.scenario.checks.paths import start_of
from swarm_consensus.scenario.models import pace_of
from swarm_consensus.scenario.roster import names_of
from swarm_consensus.systems.tasks.interface.checks import Refuse, TaskChecks
from swarm_consensus.systems.tasks.interface.site import TaskSite
from swarm_consensus.systems.tasks.model.schema import SearchSpec, SurveySpec, TaskSpec
from swarm_consensus.systems.tasks.model.task import StoredTask, SurveyArea, centimetres, pack_task
from swarm_consensus.systems.tasks.surveys.form_checks import outline_problems, speed_problems
from swarm_consensus.systems.tasks.surveys.planning.camera import footprint, height_of, spacing
from swarm_consensus.systems.tasks.surveys.planning.lanes import MOST_LANES, Lanes, best_angle, lane_count
from swarm_consensus.systems.tasks.surveys.terrain_checks import height_problems
from swarm_consensus.utilities.work import SharedWork, Work, at_once

REACHED = 0.9  # least share of a survey's area that its lanes must cover
_KEPT_LANES = 16  # surveys whose lanes are kept


def area_in(task: StoredTask) -> SurveyArea:
    """Return the area of a survey or a search."""
    assert task.area is not None
    return task.area


def key_of(area: SurveyArea) -> str:
    """Return the key under which an area was submitted."""
    return "search" if area.is_search else "survey"


def area_of(survey: SurveySpec, angle: float) -> SurveyArea:
    """Convert a valid survey. `angle`, rad, is that of the lanes if it has none."""
    outlines = [survey.axis_m] if survey.axis_m else [survey.polygon_m, *survey.holes_m]
    rings = [np.rint(100.0 * np.array([corner[:2] for corner in ring])).astype(int) for ring in outlines]
    (trigger, swath), camera = spacing(survey), survey.camera
    along, across = (0.0, 0.0) if camera is None else footprint(camera, height_of(survey))
    return SurveyArea(
        rings=tuple([tuple(np.diff(ring, axis=0, prepend=0).ravel().tolist()) for ring in rings]),
        swath_cm=centimetres(swath),
        angle_urad=round(1e6 * ((angle if survey.angle_rad is None else survey.angle_rad) % np.pi)),
        altitude_cm=centimetres(height_of(survey)),
        trigger_cm=centimetres(trigger),
        is_search=isinstance(survey, SearchSpec),
        follows_terrain=survey.above_ground_m is not None,
        footprint_cm=(centimetres(along), centimetres(across)),
        is_confirmed=camera is not None and camera.feedback,
        speed_cm_s=centimetres(survey.speed_m_s or 0.0),
        width_cm=centimetres(survey.width_m or 0.0),
    )


def _has_spare_overlap(area: SurveyArea) -> bool:
    """Return whether each point is in the pictures of two lanes, so that no position error leaves it in none."""
    return area.footprint_cm[1] >= 2 * area.swath_cm


class SurveyChecks(TaskChecks):
    def __init__(self, site: TaskSite) -> None:
        super().__init__(site)
        self._lanes: dict[bytes, SharedWork[Lanes]] = {}  # by the encoded task

    def stored(self, spec: TaskSpec, common: StoredTask, path: str, refuse: Refuse) -> StoredTask:
        survey = spec.survey or spec.search
        assert survey is not None
        area = area_of(survey, 0.0)
        task, area_path = replace(common, area=area), f"{path}.{key_of(area)}"
        if survey.angle_rad is None and not survey.axis_m:
            refuse(outline_problems(area, area_path))
            braking = max([each.model.stopping(each.model.speed) for each in self.eligible(task)], default=0.0)
            task = replace(common, area=area_of(survey, best_angle(area.shape, spacing(survey)[1], 2.0 * braking)))
        if _has_spare_overlap(area):
            wider = replace(task, area=replace(area_in(task), has_margin=False))
            task = wider if len(pack_task(wider)) <= self.site.largest else task
        refuse(self.problems(task, path))
        refuse(speed_problems(survey, self.fastest(task), area_path))
        return self._from_nearest_end(task) if survey.camera is not None and not survey.axis_m else task

    def map_problems(self, task: StoredTask, path: str) -> list[str]:
        area = area_in(task)
        return list(islice(self._area_problems(task, area, f"{path}.{key_of(area)}"), 1))

    def needs_drone(self, task: StoredTask) -> bool:
        return area_in(task).altitude_cm > 0

    def visits(self, task: StoredTask) -> Iterable[tuple[Sequence[float], float, float]]:
        area = area_in(task)
        return [(corner, area.swath_cm / 100.0, 0.0) for corner in area.corners[0].tolist()]

    def preparation(self, task: StoredTask) -> Work[None]:
        """Build the lanes of a survey that may be invalid, so that `problems` and `lanes` find them ready."""
        area = area_in(task)
        if self.eligible(task) and not any(outline_problems(area, "")) and lane_count(area) <= MOST_LANES:
            yield 1000
            yield from self._shared_lanes(task).steps()

    def lanes(self, task: StoredTask) -> Lanes:
        """Return the lanes of a valid survey. They lie where every eligible robot can go, so all derive the same."""
        return at_once(self._shared_lanes(task).steps())

    def fastest(self, task: StoredTask) -> float:
        """Return the highest speed limit of the robots that a task is meant for, m/s."""
        entries = [
            each for each in self.site.scenario.robots if any(self.may_do(name, task) for name in names_of(each))
        ]
        return max([pace_of(self.site.scenario, each) for each in entries])

    def _from_nearest_end(self, task: StoredTask) -> StoredTask:
        """Let the lanes begin at the end with the shortest ways from the robots' starts and back."""
        area = area_in(task)
        start = shapely.get_coordinates(shapely.union_all(list(map(start_of, self.site.scenario.robots))).centroid)
        tasks = [replace(task, area=replace(area, first_end=end)) for end in range(4)]

        def way(each: StoredTask) -> float:
            lanes = self.lanes(each)
            return round(lanes.length + sum(math.dist(at, lanes.ends[end, end]) for at in start for end in (0, -1)), 2)

        return min(tasks, key=way) if len(pack_task(tasks[-1])) <= self.site.largest else task

    def _shared_lanes(self, task: StoredTask) -> SharedWork[Lanes]:
        key = pack_task(task)
        work = self._lanes.pop(key, None) or SharedWork(lambda: self._building(task))
        self._lanes = dict([*self._lanes.items(), (key, work)][-_KEPT_LANES:])
        return work

    def _building(self, task: StoredTask) -> Work[Lanes]:
        area = area_in(task)
        spaces, error = [], 0.0
        for each in self.eligible(task):
            error = max(error, each.model.localisation[0])
            height = area.altitude_cm / 100.0 or each.altitude
            spaces += [shapely.union_all(each.regions), self.site.space(each, height, area.follows_terrain)]
        free = shapely.intersection_all(list(dict.fromkeys(spaces)))
        yield 500 + 3 * int(shapely.get_num_coordinates(free))
        return (yield from Lanes.building(area, free, error))

    def _area_problems(self, task: StoredTask, area: SurveyArea, path: str) -> Iterator[str]:
        yield from outline_problems(area, path)
        altitude = area.altitude_cm / 100.0
        if self.site.terrain is not None:
            yield from height_problems(self.site.scenario, self.site.terrain, area, self.entries(task), path)
        for mobility in self.eligible(task) if altitude and self.site.terrain is None else ():
            if why := self.site.altitude_objection(mobility, altitude):
                yield f"{path}.{'above_ground_m' if area.follows_terrain else 'altitude_m'} is {altitude:g}, {why}"
        if (count := lane_count(area)) > MOST_LANES or (count := (lanes := self.lanes(task)).count) > MOST_LANES:
            what = f"which makes {count} lanes, must make at most {MOST_LANES}"
            yield f"{path}.swath_m is {area.swath_cm / 100:g}, {what}; widen it, or divide the area"
        elif not lanes.count or lanes.covered_share < REACHED:
            share = f"of which the robots can reach only {lanes.covered_share:.0%}, must be {REACHED:.0%}"
            key = "axis_m" if area.width_cm else "polygon_m"
            yield f"{path}.{key} is an area {share}; move it inside bounds_m, or leave parts out with holes_m"
