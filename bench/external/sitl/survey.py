"""A survey by three drones, from the ground to the ground, in which one gets a low battery."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

import numpy as np
import shapely

from sitl.faults import ON_PAD, RTK, Kind, world
from sitl.lockstep import Field
from sitl.steps import Start, boot, take_off
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.surveys.evaluation.coverage import WITHIN, SurveyCoverage

ALTITUDE = 10.0  # m
PADS = [(-16, -45, ALTITUDE), (0, -45, ALTITUDE), (16, -45, ALTITUDE)]
NO_FLY = [[16, 2], [26, 2], [26, 12], [16, 12]]
AREA = {
    "polygon_m": [[-45, -25], [45, -25], [45, 30], [25, 45], [-45, 45]],
    "holes_m": [[[-28, 0], [-10, 0], [-10, 20], [-28, 20]]],
    "swath_m": 12,
    "altitude_m": ALTITUDE,
    "trigger_m": 5,
}
LOW_PERCENT = 30.0  # above the reserve and the autopilots' own failsafes, but too little to go on
COVERED, REPEATED = 0.99, 0.1  # least and greatest share
FACING = 20.0  # degrees between the heading and the lane, at most
UNDER_WAY = 3.0  # m along a lane, from which the track shows which way is forwards


class SurveyWatch:
    """Measures a survey by the ground truth. Only whether a drone claims to be surveying comes from its status."""

    def __init__(self, field: Field) -> None:
        area = TaskValidator(field.scenario).parse(field.scenario.tasks[0]).area
        assert area is not None
        self.coverage = SurveyCoverage(area, field.scenario)
        self.askew = 0.0  # degrees, the greatest angle between a surveying drone's heading and its lane
        self.causes: list[Reason | None] = [None] * len(field.names)  # why each drone first returned
        self.surveyed = [0.0] * len(field.names)  # s
        self._joined = [each.position for each in field.programs]  # m, where each joined its lane
        self._field, self._angle = field, 1e-6 * area.angle_urad

    def reports(self) -> Sequence[TaskStatus | None]:
        """Return what each robot says of the tasks."""
        return [status.report_of(TaskStatus) if status else None for status in self._field.status]

    def tick(self) -> None:
        """Record one tick."""
        field, rate = self._field, self._field.scenario.control.rate_hz
        for i, (program, status, report) in enumerate(zip(field.programs, field.status, self.reports(), strict=True)):
            is_surveying = report is not None and report.activity == "surveying"
            self.coverage.add(i, program.position, is_surveying)
            self.surveyed[i] += is_surveying / rate
            if not is_surveying:
                self._joined[i] = program.position
            else:
                east, north, _ = program.position - self._joined[i]
                along = east * math.cos(self._angle) + north * math.sin(self._angle)
                forward = self._angle + math.pi * (along < 0.0)
                off = math.remainder(program.heading - forward, math.tau if abs(along) > UNDER_WAY else math.pi)
                self.askew = max(self.askew, math.degrees(abs(off)))
            if status and status.reason in (Reason.LOW_BATTERY, Reason.FINISHED):
                self.causes[i] = self.causes[i] or status.reason


def survey(start: Start, kind: Kind, rtk: bool = False) -> Field:
    """The only order is `arm`. When half of the field is covered, the charge of drone_2 falls.

    With `rtk`, the height follows GNSS and the drivers run with ``level:=false``.
    """
    site: dict[str, Any] = world(kind, PADS, (), **(RTK if rtk else {})) | {
        "radio": {"range_m": 180},
        "obstacles": [{"polygon_m": NO_FLY, "keep_out": True}],
        "mission": {"behaviour": "tasks"},
        "tasks": [{"name": "field", "survey": AREA}],
    }
    parameters = {**kind.with_battery, **({**kind.with_rtk, **kind.with_gnss_height} if rtk else {})}
    field = start(kind, site, [parameters] * len(PADS), grounds=[0.0] * len(PADS) if rtk else ())
    judge, watch = field.judge, SurveyWatch(field)
    boot(field)
    field.each_tick, began = watch.tick, field.now
    take_off(field)
    judge.ordered = False
    while watch.coverage.covered_share < 0.5 and field.now < began + 200:
        field.run(1)
    judge.expect((report := watch.reports()[1]) and report.task, "drone_2 had no lanes left to hand over")
    field.programs[1].drain(LOW_PERCENT)
    judge.note("low_s", field.now - began)
    judge.expect(field.run(300, lambda: any(each and each.done for each in watch.reports())), "it was not finished")
    judge.note("done_s", field.now - began)
    judge.expect(field.run(150, judge.landed), "not all landed")
    judge.note("landed_s", field.now - began)
    field.run(10)

    coverage, track = watch.coverage, np.array(field.track)
    clear = shapely.distance(shapely.Polygon(NO_FLY), shapely.points(track[..., :2])).min()
    judge.note("covered_percent", 100.0 * coverage.covered_share)
    judge.note("repeated_percent", 100.0 * coverage.repeated_share)
    judge.note("altitude_error_m", coverage.altitude_error)
    judge.note("askew_deg", watch.askew)
    judge.note("from_no_fly_m", clear)
    judge.note("from_pad_m", judge.farthest(field.pads))
    for seconds in watch.surveyed:
        judge.note("on_lanes_s", seconds)
    judge.expect(coverage.covered_share >= COVERED, "too little is covered")
    judge.expect(coverage.repeated_share <= REPEATED, "too much is flown twice")
    judge.expect(coverage.altitude_error <= WITHIN, "a drone surveyed at the wrong altitude")
    judge.expect(watch.askew <= FACING, "a drone did not face along its lane")
    judge.expect(clear > 0.0, "a drone entered the no-fly zone")
    judge.expect(watch.causes == [Reason.FINISHED, Reason.LOW_BATTERY, Reason.FINISHED], f"returns: {watch.causes}")
    judge.expect(judge.landed() and judge.farthest(field.pads) < ON_PAD, "not all are on their pads")
    return field
