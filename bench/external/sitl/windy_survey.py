"""A survey on a slope in strong wind, which needs two batteries per drone. All computers are off in between."""

from __future__ import annotations

import numpy as np

from sitl.faults import Kind
from sitl.lockstep import Field
from sitl.pictures import AREA, COVERED, HOME, PADS, SPEED, vehicle, world
from sitl.px4 import Px4
from sitl.steps import Start, boot, take_off
from swarm_consensus.robot.messages import LifeState
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.surveys.evaluation.overlap import OverlapGrid

WIND = 7.0  # m/s
SLOPE = 0.1  # of the ground north of y = 0. The simulator's own ground is level, and the pads are south of that.
CEILING = 55.0  # m above the ground
FIRST_PERCENT = 48.0  # of the first batteries
FIRST_S = 240.0  # that those of PX4 last instead: its simulator fills them whenever the motors are off
RESERVE = 0.2
CHANGE_S = 70.0


def ground(north: float) -> float:
    return SLOPE * max(north, 0.0)


def windy_survey(start: Start, kind: Kind) -> Field:
    """The heights, the overlap and the landing places are true ones. The charge is what the autopilots report."""
    heights = [[ground(y)] * 33 for y in range(-70, 260, 10)]
    content = world(kind) | {
        "terrain": {"south_west_m": [-50, -70], "cell_m": 10, "heights_m": heights},
        "altitude_m": [2, CEILING],
        "vehicles": {"copter": vehicle(kind, SPEED, WIND)},
    }
    field = start(kind, content, [{**kind.with_battery, **kind.with_camera, **kind.with_wind(WIND)}] * len(PADS))
    judge, programs, excesses, highest = field.judge, field.programs, [0.0], [0.0]
    lowest = [1.0] * len(PADS)  # states of charge

    def watch(_: float) -> None:
        excesses.extend([status.strays for status in field.status if status])
        highest.extend([each.position[2] - ground(each.position[1]) for each in programs])
        for drone, status in enumerate(field.status):
            if status is not None and programs[drone].armed:
                lowest[drone] = min(lowest[drone], status.charge)

    def has_ended() -> bool:
        return any((report := each and each.report_of(TaskStatus)) and report.outcomes for each in field.status)

    boot(field)
    for program in programs:
        if kind is Px4:
            program.set(SIM_BAT_DRAIN=FIRST_S)
        else:
            program.drain(FIRST_PERCENT)
    field.each_second = watch
    take_off(field)
    judge.expect(field.run(400, judge.landed), "not all have landed for their batteries")
    for charge in lowest:
        judge.note("first_landing_percent", 100.0 * charge)
    judge.expect(judge.farthest(PADS) < HOME, "not all are at home after the first flight")
    judge.expect(not has_ended(), "one battery has sufficed")
    for program in programs:
        program.set(**kind.with_battery)
    _change_batteries(field)
    judge.expect(field.run(600, has_ended), "it has not ended")
    judge.expect(field.run(200, judge.landed), "not all have landed")
    area = TaskValidator(field.scenario).parse(field.scenario.tasks[0]).area
    assert area is not None
    grid = OverlapGrid(area, field.scenario)
    grid.replace([picture for program in programs for picture in program.pictures])
    judge.note("overlap_percent", 100.0 * grid.share)
    judge.note("highest_m", np.max(highest))
    judge.note("beyond_tracking_m", max(excesses))
    judge.note("from_pad_m", judge.farthest(PADS))
    judge.expect(min(lowest) >= RESERVE, "a drone has landed below its reserve")
    judge.expect(grid.share >= COVERED, "too little has the requested overlap")
    judge.expect(AREA["above_ground_m"] < max(highest) <= CEILING, "a drone was above the ceiling")
    judge.expect(not any(excesses), "a drone has exceeded its tracking error bound")
    judge.expect(judge.farthest(PADS) < HOME, "not all are at home")
    return field


def _change_batteries(field: Field) -> None:
    field.run(2)
    for drone, program in enumerate(field.programs):
        field.stop_computer(drone)
        program.power_off()
    field.run(CHANGE_S)
    for drone in range(len(field.programs)):
        field.start_autopilot(drone)
        field.start_computer(drone)

    def are_in(*states: LifeState) -> bool:
        return all(status is not None and status.state in states for status in field.status)

    field.judge.expect(field.run(120, lambda: are_in(LifeState.READY, LifeState.LANDED)), "not all are ready again")
    for _ in range(3):  # sensor noise can fail a check of the autopilot for a moment, which cancels the order
        field.run(6)
        if not all(each.armed for each in field.programs):
            field.order("arm")
    field.judge.expect(field.run(45, lambda: are_in(LifeState.IN_SWARM)), "not all have taken off again")
