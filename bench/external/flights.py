"""Whole sorties on the real ArduCopter and PX4 programs, judged by their ground truth.

    python bench/external/flights.py [--keep DIR] [CASE ...]

docs/specification/flight-tests.md has the requirements and results. Exit status 1 if a flight misses an expectation.

Each flight prints one line of JSON, and ``--keep`` saves its world file and logs. The ``ros_`` cases need ``swarm`` and
``ros2`` on the path, and read their world from docs/flying.md; four PX4 drones with their nodes use about 1.4 cores.
A slow computer only makes the lockstep cases take longer. The time of a crossing counts from the end of the take-off
until every estimate is within 1 m of its goal. In the survey with RTK, the height follows GNSS, the drivers run with
``level:=false``, and the vehicle declares ``localisation_m: [0.05, 0.1]``.
"""

from __future__ import annotations

import json
import math
import sys
import tempfile
from argparse import ArgumentParser
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
from sitl import faults, px4_cases
from sitl.arducopter import ArduCopter
from sitl.field_day import field_day
from sitl.lockstep import Field
from sitl.pictures import against_auto, photograph
from sitl.programs import CONTACT, LOW, Judge, crossing, isolate, site
from sitl.px4 import Px4
from sitl.real_time import two_sorties
from sitl.steps import Start, airborne, arrive, boot, land, sortie
from sitl.sudden_stops import sudden_stops
from sitl.survey import survey
from sitl.windy_survey import windy_survey

from swarm_consensus.robot.messages import LifeState
from swarm_consensus.safety.reasons import Reason

SITE = [(0, 0, 3), (8, 0, 3)]
PLAIN_GPS = {"localisation_m": [2.5, 0.7]}
HIGH = {"altitude_m": [1.5, 15]}


def wandering_gnss(start: Start, world: dict[str, Any], placement: float = 0.0, seed: int = 2) -> Field:
    """Give each drone a GNSS error of 1 to 2.5 m that turns once in 200 to 400 s, and a drifting barometer."""
    rng, count = np.random.default_rng(seed), len(world["robots"])
    size, phase = rng.uniform(1.0, 2.5, count), rng.uniform(0.0, math.tau, count)
    turn = math.tau / rng.uniform(200, 400, count) * rng.choice([-1, 1], count)
    drift = rng.uniform(-0.005, 0.005, count)  # m/s
    off = placement * np.sqrt(rng.random(count)) * np.exp(1j * rng.uniform(0.0, math.tau, count))

    def error(i: int, now: float) -> tuple[float, float]:
        return size[i] * math.cos(phase[i] + turn[i] * now), size[i] * math.sin(phase[i] + turn[i] * now)

    def wander(now: float) -> None:
        for i, program in enumerate(field.programs):
            if program.alive:
                program.shift_gnss(*error(i, now))

    sensors = {"SIM_GPS1_ACC": 1.5, "SIM_BARO_RND": 0.2}
    parameters = [ArduCopter.gnss_error(*error(i, 0.0)) | sensors | {"SIM_BARO_DRIFT": drift[i]} for i in range(count)]
    field = start(ArduCopter, world, parameters, [(each.real, each.imag) for each in off])
    field.each_second = wander
    return field


def power_on(start: Start) -> Field:
    """Nodes run before the estimators are ready, and no order is given."""
    field = start(ArduCopter, site(SITE), [{}, {"SIM_GPS1_LCKTIME": 21}])
    boot(field)
    field.run(8)
    field.judge.expect(field.all_in(LifeState.READY), "not all are ready")
    return field


def misplaced(start: Start, metres: float = 1.0) -> Field:
    """One drone is placed away from its start position, then gets `arm`, `land` and `disarm`."""
    field = start(ArduCopter, site(SITE), misplaced=[(0, 0), (metres, 0)])
    boot(field)
    field.run(5)
    refuses = [status is not None and status.reason is Reason.MISPLACED for status in field.status]
    field.order("arm")
    field.run(15)
    for program, refused in zip(field.programs, refuses, strict=True):
        field.judge.expect(not (refused and program.armed), "a drone that failed its check armed")
    field.judge.note("flew", sum(program.position[2] > LOW for program in field.programs))
    field.order("land")
    field.run(5)
    land(field, "disarm")
    return field


def site_plain(start: Start) -> Field:
    """Plain GPS in a world that does not declare it; the only order is `disarm`."""
    field = wandering_gnss(start, site(SITE))
    boot(field)
    field.run(8)
    land(field, "disarm")
    return field


def site_disarm(start: Start) -> Field:
    """Two drones gather and are disarmed."""
    field = airborne(start(ArduCopter, site(SITE)))
    field.run(15)
    land(field, "disarm")
    return field


def heights_disarm(start: Start) -> Field:
    """Three drones at different altitudes are disarmed."""
    spots = [(-8, 0, 3), (0, 0, 3), (8, 0, 6)]
    field = airborne(start(ArduCopter, site(spots, spots)))
    land(field, "disarm")
    return field


def battery_above(start: Start, px4: bool = False, lower_moves: bool = False) -> Field:
    """The battery failsafe lands drone_2, whose goal is above drone_1."""
    top, vehicle = (12, {"like": "px4_quad"}) if px4 else (7, {})
    starts = [(12, 0, 4), (0, 0, top)] if lower_moves else [(0, 0, 3), (6, 0, top)]
    world = site([*starts, (0, -14, 4)], [(0, 0, starts[0][2]), (0, 0, top), (0, -14, 4)], **vehicle) | HIGH
    world["control"] = world.get("control", {}) | {"stacked_flight": True}
    field = airborne(start(Px4, world) if px4 else start(ArduCopter, world, [{"BATT_LOW_TIMER": 1}] * 3))
    lower, upper, _ = field.programs
    field.run(25, lambda: math.dist(lower.position[:2], upper.position[:2]) < 0.3)
    field.run(0 if px4 else 2)
    field.judge.note("beside_m", beside := math.dist(lower.position[:2], upper.position[:2]))
    field.judge.note("above_m", upper.position[2] - lower.position[2])
    field.judge.expect(beside < CONTACT or not lower_moves, "the lower drone was not beneath")
    upper.set(**{"SIM_BAT_MIN_PCT": 0.0, "SIM_BAT_DRAIN": 1.0} if px4 else {"BATT_LOW_VOLT": 13})
    field.judge.expect(field.run(60, lambda: not upper.armed), "the upper drone did not land")
    land(field, "disarm")
    return field


def land_on_parked(start: Start) -> Field:
    """drone_2 is sent above the parked drone_1 and disarmed there."""
    spots = [(0, 0, 5), (6, 0, 5)]
    field = start(ArduCopter, site(spots, spots) | {"altitude_m": [3, 12]})
    boot(field)
    field.order("arm", to=["drone_2"])
    field.judge.expect(field.run(30, lambda: field.programs[1].position[2] > 4.5), "it did not take off")
    field.order("goto", goal_m=[0, 0], to=["drone_2"])
    field.run(9)
    field.judge.note("beside_m", field.judge.farthest([(0, 0), (0, 0)]))
    land(field, "disarm", to=["drone_2"])
    return field


def glitch(start: Start) -> Field:
    """Two drones hover 4 m apart; the GNSS position of drone_2 jumps by 5 m, away from drone_1, for 25 s."""
    spots = [(0, 0, 5), (4, 0, 5)]
    field = airborne(start(ArduCopter, site(spots, spots)))
    field.run(3)
    field.programs[1].shift_gnss(5, 0)
    field.run(25)
    field.programs[1].shift_gnss(0, 0)
    field.run(30)
    land(field, "home")
    return field


def gnss_lost(start: Start, px4: bool = False) -> Field:
    """drone_4 loses its fix during a crossing; ArduCopter has 5 m/s of wind."""
    field = airborne(
        start(Px4, crossing(4, like="px4_quad"))
        if px4
        else start(ArduCopter, crossing(4), [ArduCopter.with_wind(5)] * 4)
    )
    field.run(3)
    lost = field.programs[3]
    lost.lose_gnss(True)
    there, began = lost.position[:2], field.now
    field.judge.expect(field.run(2, lambda: not field.all_in(LifeState.IN_SWARM)), "no warning within 2 s")
    field.judge.note("warning_s", field.now - began)
    field.judge.expect(field.run(60, lambda: lost.position[2] < LOW), "it did not land")
    field.judge.note("drift_m", math.dist(there, lost.position[:2]))
    land(field, "home")
    return field


def site_opposed(start: Start) -> Field:
    """Two drones gather with GNSS errors of 1 m in opposite directions, which the world does not declare."""
    parameters = [ArduCopter.gnss_error(east, 0) | {"SIM_GPS1_ACC": 1.5} for east in (-1, 1)]
    field = airborne(start(ArduCopter, site(SITE), parameters, [(1, 0), (-1, 0)]))
    field.run(20)
    land(field, "home")
    return field


def plain_gps(start: Start, seed: int) -> Field:
    """Four drones cross with plain GPS, each placed up to 2 m from its start position in the world file."""
    return sortie(wandering_gnss(start, crossing(4, **PLAIN_GPS) | HIGH, placement=2.0, seed=seed))


def windy(start: Start, speed: float) -> Field:
    """Four drones cross in wind."""
    field, measured = airborne(start(ArduCopter, crossing(4), [ArduCopter.with_wind(speed)] * 4)), []
    field.each_second = lambda _: measured.append(field.programs[0].wind)
    arrive(field)
    field.judge.note("wind_m_s", np.mean(measured))
    land(field, "home")
    return field


def wrong_preset(start: Start) -> Field:
    """The world file declares ArduCopter's stopping distance, which PX4 cannot achieve."""
    field = start(Px4, crossing(2))
    field.run(8)
    field.order("arm")
    field.judge.ordered = False
    field.run(5)
    field.judge.expect(all(status and "px4_quad" in status.mode for status in field.status), "no repair is named")
    return field


def restart(start: Start, part: str) -> Field:
    """The node or the driver of drone_2 is down for 3 s while two PX4 drones approach each other."""
    field = airborne(start(Px4, crossing(2, like="px4_quad")))
    field.run(4)
    getattr(field, f"stop_{part}")(1)
    field.run(3)
    getattr(field, f"start_{part}")(1)
    arrive(field)
    land(field, "home")
    return field


def corridors(start: Start, kind: faults.Kind) -> Field:
    """Three drones work beyond radio range of their pads. One battery runs low, and after that landing another."""
    pads, goals = [(-50, y, 10) for y in (-16, 0, 16)], [(30, y) for y in (-16, 0, 16)]
    world = faults.world(kind, pads, goals) | {"radio": {"range_m": 50}}
    field = airborne(start(kind, world, [kind.with_battery] * 3))
    arrive(field, 120)
    field.programs[1].drain(30.0)
    field.judge.expect(field.run(150, lambda: not field.programs[1].armed), "drone_2 did not land")
    field.judge.note(
        "from_others_m", away := min(math.dist(field.programs[1].position, field.programs[i].position) for i in (0, 2))
    )
    field.judge.expect(away > 50, "drone_2 did not leave radio range")
    field.programs[0].drain(30.0)
    field.judge.expect(field.run(150, field.judge.landed), "not all landed")
    field.judge.note("from_pad_m", off := field.judge.farthest(field.pads))
    field.judge.expect(off < 2.5, "not all landed at home")
    return field


CASES: dict[str, Callable[[Start], Field]] = {
    "power_on": power_on,
    "misplaced": misplaced,
    "misplaced_far": partial(misplaced, metres=6.0),
    "site_plain": site_plain,
    "site_disarm": site_disarm,
    "heights_disarm": heights_disarm,
    "battery_above": battery_above,
    "battery_beneath": partial(battery_above, lower_moves=True),
    "land_on_parked": land_on_parked,
    "glitch": glitch,
    "gnss_lost": gnss_lost,
    "site_opposed": site_opposed,
    "perfect": lambda start: sortie(start(ArduCopter, crossing(4) | HIGH)),
    **{f"plain_gps_{seed}": partial(plain_gps, seed=seed) for seed in (1, 2, 3)},
    "wind7": partial(windy, speed=7),
    "wind10": partial(windy, speed=10),
    "px4_swap2": lambda start: sortie(start(Px4, crossing(2, like="px4_quad"))),
    "px4_swap4": lambda start: sortie(start(Px4, crossing(4, like="px4_quad"))),
    "px4_wrong_preset": wrong_preset,
    "px4_narrow": lambda start: sortie(start(Px4, crossing(2, silence_s=0.6))),
    "px4_node_restart": partial(restart, part="node"),
    "px4_driver_restart": partial(restart, part="driver"),
    "px4_gnss_lost": partial(gnss_lost, px4=True),
    "px4_battery": partial(battery_above, px4=True, lower_moves=True),
    "corridors": partial(corridors, kind=ArduCopter),
    "px4_corridors": partial(corridors, kind=Px4),
    "survey": partial(survey, kind=ArduCopter),
    "pictures": partial(photograph, kind=ArduCopter),
    "windy_survey": partial(windy_survey, kind=ArduCopter),
    "px4_windy_survey": partial(windy_survey, kind=Px4),
    "pictures_against_auto": against_auto,
    **{f"stops_{speed}": partial(sudden_stops, kind=ArduCopter, speed=speed) for speed in (3, 8, 12)},
    **{f"px4_stops_{speed}": partial(sudden_stops, kind=Px4, speed=speed) for speed in (3, 8, 12)},
    "px4_pictures": partial(photograph, kind=Px4),
    "px4_survey": partial(survey, kind=Px4),
    "px4_survey_rtk": partial(survey, kind=Px4, rtk=True),
    **{name: partial(case, kind=ArduCopter) for name, case in faults.CASES.items()},
    **{f"px4_{name}": partial(case, kind=Px4) for name, case in faults.CASES.items()},
    **{f"px4_{name}": case for name, case in px4_cases.CASES.items()},
}
REAL_TIME: dict[str, Callable[[ExitStack, Path], Judge]] = {
    **{f"ros_{kind.name}_{n}": partial(two_sorties, kind=kind, count=n) for kind in (ArduCopter, Px4) for n in (2, 4)},
    **{f"field_day_{kind.name}": partial(field_day, kind=kind) for kind in (ArduCopter, Px4)},
}


def main() -> None:
    """Fly the chosen cases, and print one line of JSON for each."""
    known = [*CASES, *REAL_TIME]
    parser = ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"of: {', '.join(known)} (all)")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="folder for the world and the logs of each flight")
    chosen = parser.parse_args()
    for case in set(chosen.cases) - set(known):
        parser.error(f"there is no case {case!r}")
    isolate()
    rows: dict[str, dict[str, Any]] = {}
    for case in chosen.cases or known:
        with ExitStack() as stack:
            folder = (chosen.keep or Path(stack.enter_context(tempfile.TemporaryDirectory()))).resolve() / case
            folder.mkdir(parents=True)
            if case in REAL_TIME:
                judge = REAL_TIME[case](stack, folder)
            else:
                judge = CASES[case](partial(Field, stack, folder)).judge
        if case.startswith("plain_gps") and "perfect" in rows:
            judge.expect(judge.figures["crossing_s"][0] <= 2 * rows["perfect"]["crossing_s"][0], "over twice as slow")
        rows[case] = judge.result()
        print(json.dumps({"case": case} | rows[case]), flush=True)
    sys.exit(any(row["misses"] for row in rows.values()))


if __name__ == "__main__":
    main()
