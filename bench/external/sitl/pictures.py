"""A survey with a camera by three drones, from the ground to the ground, with a battery change and one drone lost."""

from __future__ import annotations

import math
from typing import Any

import numpy as np

from sitl.arducopter import ArduCopter
from sitl.auto_mission import fly_auto
from sitl.faults import Kind
from sitl.lockstep import Field
from sitl.programs import LOW, site
from sitl.steps import Start, boot, take_off
from swarm_consensus.robot.messages import LifeState
from swarm_consensus.robot.presets import presets
from swarm_consensus.scenario.models import tracking_for
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.surveys.evaluation.overlap import OverlapGrid

SPEED, WIND = 8.0, 4.0  # m/s
PADS = [(20, -30, 20), (60, -30, 20), (100, -30, 20)]
AREA = {
    "polygon_m": [[0, 0], [216, 0], [216, 200], [0, 200]],
    "above_ground_m": 40,
    "camera": {"sensor_mm": [13.2, 8.8], "focal_mm": 8.8, "pixels": [5472, 3648]},
    "overlap": [0.75, 0.65],
}
LOST, CHANGED = 2, 1  # robot indices
LOST_AFTER, CHANGED_AFTER = 12, 20  # pictures of that drone
LOW_PERCENT = 32.0  # above the reserve and the autopilots' own failsafes, but too little to go on
CHANGE_S = 15.0
COVERED = 0.99
HOME = 4.0  # m


def vehicle(kind: Kind, speed: float, wind: float = WIND) -> dict[str, Any]:
    """Return the autopilot's preset with the tracking error bound that `swarm check` asks for; both in m/s."""
    preset = presets()[kind.preset]
    bounds = {"tracking_m": tracking_for(preset, preset, speed, wind), "localisation_m": [2.5, 1.5]}
    return {"kind": "multirotor", "like": kind.preset, "speed_m_s": speed, **bounds}


def world(kind: Kind) -> dict[str, Any]:
    return site(PADS) | {
        "bounds_m": [[-50, -70], [266, 250]],
        "altitude_m": [2, 55],
        "radio": {"range_m": 1000},
        "control": {"margin_m": 0.5},
        "vehicles": {"copter": vehicle(kind, SPEED)},
        "mission": {"behaviour": "tasks"},
        "tasks": [{"name": "field", "survey": AREA}],
        "duration_s": 1200,
    }


def photograph(start: Start, kind: Kind, has_faults: bool = True) -> Field:
    """The overlap is that of the true poses at which the autopilots of the survivors have reported a picture."""
    field = start(kind, world(kind), [{**kind.with_battery, **kind.with_camera, **kind.with_wind(WIND)}] * len(PADS))
    judge, programs, speeds = field.judge, field.programs, list[float]()

    excesses = [0.0]  # m, of the tracking error over its bound

    def reports() -> list[TaskStatus]:
        return [report for status in field.status if status and (report := status.report_of(TaskStatus))]

    def watch() -> None:
        excesses.extend([status.strays for status in field.status if status])
        for drone, status in enumerate(field.status):
            if status and (report := status.report_of(TaskStatus)) and report.activity == "surveying":
                speeds.append(field.flown(drone, 1.0) / 0.5)

    boot(field)
    field.each_second, began = lambda _: watch(), field.now
    take_off(field)
    if has_faults:
        judge.expect(field.run(120, lambda: len(programs[LOST].pictures) >= LOST_AFTER), "too few pictures")
        field.stop_computer(LOST)
        judge.expect(field.run(120, lambda: len(programs[CHANGED].pictures) >= CHANGED_AFTER), "too few pictures")
        _change_battery(field, kind)
    judge.expect(field.run(600, lambda: any(each.outcomes for each in reports())), "it has not ended")
    judge.note("done_s", field.now - began)
    judge.figures["ending"] = sorted({f"{end.ending} {end.why}".strip() for each in reports() for end in each.outcomes})
    survivors = [drone for drone in range(len(PADS)) if drone != LOST or not has_faults]

    def landed() -> bool:
        return all(not programs[each].armed and programs[each].position[2] < LOW for each in survivors)

    judge.expect(field.run(150, landed), "not all survivors landed")
    judge.note("landed_s", field.now - began)
    area = TaskValidator(field.scenario).parse(field.scenario.tasks[0]).area
    assert area is not None
    grid = OverlapGrid(area, field.scenario)
    grid.replace([picture for drone in survivors for picture in programs[drone].pictures])
    farthest = max(math.dist(programs[each].position[:2], PADS[each][:2]) for each in survivors)
    judge.figures["pictures"] = [len(each.pictures) for each in programs]
    judge.note("overlap_percent", 100.0 * grid.share)
    judge.note("lane_speed_m_s", np.mean(speeds))
    judge.note("from_pad_m", farthest)
    judge.note("beyond_tracking_m", max(excesses))
    judge.expect(not any(excesses), "a drone has exceeded its tracking error bound")
    judge.expect(grid.share >= COVERED, "too little has the requested overlap")
    judge.expect(farthest < HOME, "not all survivors are at home")
    return field


def against_auto(start: Start) -> Field:
    """Fly without faults, and then let one drone fly the same field as an AUTO mission, both from ground to ground."""
    field = photograph(start, ArduCopter, has_faults=False)
    parameters, figures = ArduCopter.with_battery | ArduCopter.with_wind(WIND), field.judge.figures
    area = TaskValidator(field.scenario).parse(field.scenario.tasks[0]).area
    assert area is not None
    lanes = AREA["polygon_m"][2], area.swath_cm / 100.0, AREA["above_ground_m"], SPEED
    seconds, speed = fly_auto(field.folder / "auto", PADS[0], parameters, *lanes)
    field.judge.note("auto_landed_s", seconds)
    field.judge.note("auto_lane_speed_m_s", speed)
    field.judge.note("times_as_fast", seconds / figures["landed_s"][0])
    field.judge.note("lane_speed_share", figures["lane_speed_m_s"][0] / speed)
    return field


def _change_battery(field: Field, kind: Kind) -> None:
    program = field.programs[CHANGED]
    program.drain(LOW_PERCENT)
    field.judge.expect(field.run(180, lambda: not program.armed), "it did not land for its battery")
    program.set(**kind.with_battery)
    field.run(2)
    field.stop_computer(CHANGED)
    program.power_off()
    field.run(CHANGE_S)
    field.start_autopilot(CHANGED)
    field.start_computer(CHANGED)

    def is_in(*states: LifeState) -> bool:
        return (status := field.status[CHANGED]) is not None and status.state in states

    field.judge.expect(field.run(90, lambda: is_in(LifeState.READY, LifeState.LANDED)), "it is not ready again")
    for _ in range(3):  # sensor noise can fail a check of the autopilot for a moment, which cancels the order
        field.run(6)
        if not program.armed:
            field.order("arm")
    field.judge.expect(field.run(45, lambda: is_in(LifeState.IN_SWARM)), "it did not take off again")
