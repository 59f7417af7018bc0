"""Flights with faults, slow links and people's actions, which are the same for both autopilots."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from functools import partial
from itertools import groupby
from typing import Any

import numpy as np

from sitl.lockstep import Field
from sitl.programs import CONTACT, Sitl, site
from sitl.steps import Start, airborne, arrive, boot, land, take_off
from swarm_consensus.robot.messages import Fix, LifeState

Kind = type[Sitl]
Spots = Sequence[Sequence[float]]
PLAIN = {"localisation_m": [2.5, 1.3]}  # as in docs/flying.md
RTK = {"localisation_m": [0.05, 0.1]}
ROW = [(-14, 0, 5), (0, 0, 5), (14, 0, 5)]
ON_PAD = 2.5  # m
SERIAL = 57_600  # baud


def world(kind: Kind, starts: Spots, goals: Spots = (), **vehicle: Any) -> dict[str, Any]:
    """Return a wide site for the autopilot's airframe."""
    wide = {"bounds_m": [[-60, -60], [60, 60]], "altitude_m": [1.5, 15], "radio": {"range_m": 120}}
    return site(starts, goals, like=kind.preset, **vehicle) | wide


def one(kind: Kind, goal: Sequence[float], altitude: float = 5) -> dict[str, Any]:
    """Return a site with one drone at the origin."""
    return world(kind, [(0, 0, altitude)], [goal], **PLAIN)


def stacked(kind: Kind) -> dict[str, Any]:
    """Return a site on which two drones with RTK hover one above the other, 3 m apart plus their wander."""
    top = 9 + 4 * kind.wander
    described = world(kind, [(-14, 0, 6), (14, 0, top)], [(0, 0, 6), (0, 0, top)], **RTK)
    return described | {"altitude_m": [4.5, 15], "control": described.get("control", {}) | {"stacked_flight": True}}


def state(field: Field, drone: int = 0) -> LifeState | None:
    """Return the state in a robot's status."""
    return (status := field.status[drone]) and status.state


def text(field: Field, drone: int = 0) -> str:
    """Return the text of a robot's status, and put it in the result."""
    words = ": ".join(filter(None, (status.text, status.errand))) if (status := field.status[drone]) else ""
    field.judge.figures.setdefault("status", []).append(words)
    return words


def home(field: Field) -> Field:
    """Order all drones home, and expect them on their pads."""
    land(field, "home")
    field.judge.expect(field.judge.farthest(field.pads) < ON_PAD, "not all are on their pads")
    return field


def flies(field: Field, *names: str) -> bool:
    """Order a take-off once the checks have had time. Drones that stay down must give one of `names` as the reason."""
    field.run(60, lambda: field.all_in(LifeState.READY))
    field.run(4)
    if field.all_in(LifeState.READY):
        take_off(field)
        return True
    reasons = " ".join(text(field, i) for i in range(len(field.names)))
    field.judge.expect(any(name in reasons for name in names), f"the status does not name {' or '.join(names)}")
    return False


def switch(start: Start, kind: Kind, before_s: float = 3.0) -> Field:
    """The safety or kill switch is engaged some seconds before `arm`, and released 4 s after it. Then `arm` again."""
    field = start(kind, one(kind, (0, 0)), [kind.with_switch])
    program = field.programs[0]
    boot(field)
    program.hold_switch(True)
    field.run(before_s)
    field.judge.expect(before_s < 2 or state(field) is not LifeState.READY, "ready although the switch is engaged")
    field.order("arm")
    field.run(4)
    field.judge.expect("switch" in text(field).lower(), "the status does not name the switch")
    program.hold_switch(False)
    field.judge.ordered = False
    if not field.run(15, lambda: program.armed):
        take_off(field)
    land(field, "disarm")
    return field


def battery_after_arm(start: Start, kind: Kind) -> Field:
    """`arm` comes while the autopilot has no power, and the battery is plugged in 3 s later. Then `arm` again."""
    field = start(kind, one(kind, (0, 0)))
    boot(field)
    field.programs[0].power_off()
    field.run(0.5)
    field.order("arm")
    field.judge.ordered = False
    field.run(3)
    field.start_autopilot(0)
    boot(field)
    if not field.run(10, lambda: field.programs[0].armed):
        take_off(field)
    land(field, "disarm")
    return field


def slope(start: Start, kind: Kind, grounds: Sequence[float] = (3.0, -1.5)) -> Field:
    """With RTK and ``level:=false``, the pads lie above and below the origin. One drone hovers above the other."""
    field = airborne(start(kind, stacked(kind), [kind.with_rtk] * 2, grounds=grounds))
    arrive(field, 40)
    field.run(4)
    field.judge.note("above_m", field.programs[1].position[2] - field.programs[0].position[2])
    return home(field)


def rtk_late(start: Start, kind: Kind) -> Field:
    """As `slope` on level ground. The first fixes of drone_2 are 3 m too high, and RTK converges after 45 s."""
    early = [{**kind.with_plain_gnss, **kind.gnss_error(0.0, 0.0, up)} for up in (0.0, 3.0)]
    field = start(kind, stacked(kind), early, grounds=(0.0, 0.0))
    field.run(45)
    for program in field.programs:
        program.set(**kind.with_rtk, **kind.gnss_error(0.0, 0.0))
    field.run(10)
    if flies(field, "EK3_", "EKF2_", "altitude", "height"):
        field.run(20)
        field.judge.note("above_m", field.programs[1].position[2] - field.programs[0].position[2])
        home(field)
    return field


def gnss_height(start: Start, kind: Kind) -> Field:
    """The autopilot takes its height from plain GNSS, which wanders 2.5 m upwards within 40 s of the take-off."""
    field = start(kind, one(kind, (6, 0)), [{**kind.with_plain_gnss, **kind.with_gnss_height}])
    if flies(field, *kind.with_gnss_height):
        began = field.now
        field.each_second = lambda now: field.programs[0].shift_gnss(0.0, 0.0, 2.5 * min((now - began) / 40, 1.0))
        field.run(50)
        home(field)
    return field


def glitch_flag(start: Start, kind: Kind) -> Field:
    """The GNSS position jumps by 8 m while the drone cruises, and back after 5 s."""
    field = airborne(start(kind, one(kind, (45, 0))))
    field.run(3)
    field.programs[0].shift_gnss(0.0, 8.0)
    began = field.now
    field.run(5, lambda: (status := field.status[0]) and status.vehicle and status.vehicle.fix is Fix.GLITCH)
    field.judge.note("glitch_s", field.now - began)
    field.judge.expect(field.now - began <= 1.0, "no glitch within 1 s")
    field.run(began + 5 - field.now)
    field.programs[0].shift_gnss(0.0, 0.0)
    field.run(10)
    return home(field)


def gap(start: Start, kind: Kind, seconds: float = 12.0) -> Field:
    """In 6 m/s of wind GNSS is lost for some seconds, and returns without an error."""
    field = airborne(start(kind, one(kind, (0, -10), 12), [kind.with_wind(6.0)]))
    program = field.programs[0]
    arrive(field, 20)
    program.lose_gnss(True)
    field.run(seconds)
    program.lose_gnss(False)
    returned = program.position[:2].copy()
    field.run(15)
    seen = field.seen[0]
    field.judge.note("error_m", error := math.dist(program.position[:2], seen.position[:2]) if seen else math.inf)
    field.judge.expect(error < ON_PAD, "the estimator's correction is not used")
    if state(field) is LifeState.IN_SWARM:
        return home(field)
    text(field)  # the autopilot's failsafe is landing it
    stopped = program.position[:2].copy()
    land(field, "home")
    field.judge.note("drifted_m", drifted := math.dist(program.position[:2], returned))
    # 2 s until the failsafe ends and 1 s to react, at the speed of the wind, and then 2.5 m/s^2 of braking
    field.judge.expect(drifted < 3 * 6.0 + 6.0**2 / 5, "it drifts on after GNSS has returned")
    field.judge.expect(field.judge.farthest([stopped]) < 1.0, "it does not land vertically")
    return field


def hand_back(start: Start, kind: Kind) -> Field:
    """The pilot flies 5 m out of the fence, and gives control back there."""
    field = airborne(start(kind, one(kind, (0, 4)) | {"bounds_m": [[-15, -15], [15, 15]]}))
    program = field.programs[0]
    field.run(3)
    program.take_over(0.6)
    field.judge.expect(field.run(30, lambda: max(abs(program.position[:2])) > 20), "the pilot did not leave the fence")
    program.take_over(0.0)
    field.run(4)
    field.judge.note("outside_m", max(abs(program.position[:2])) - 15)
    program.hand_back()
    field.run(2)
    field.judge.expect("fence" in text(field), "the status does not name the fence")
    field.judge.expect(field.run(30, lambda: max(abs(program.position[:2])) < 15), "it did not come back inside")
    return home(field)


def pair_swap(start: Start, kind: Kind) -> Field:
    """drone_1 returns and is unplugged for 70 s while drone_2 patrols. It then takes off again."""
    patrol = {"behaviour": "patrol", "points_m": [[-20, 25], [20, 25], [20, 45], [-20, 45]]}
    field = airborne(start(kind, world(kind, ROW[:2], **PLAIN) | {"mission": patrol}))
    swapped, other = field.programs
    field.run(5)
    field.order("home", to=["drone_1"])
    field.judge.expect(field.run(60, lambda: not swapped.armed), "drone_1 did not land")
    field.run(3)
    field.stop_computer(0)
    swapped.power_off()
    field.run(70)
    field.judge.note("patrolled_m", patrolled := field.flown(1, 20))
    field.judge.expect(other.armed and patrolled > 20, "drone_2 did not go on")
    field.start_autopilot(0)
    field.start_computer(0)
    field.judge.expect(field.run(70, lambda: state(field) in (LifeState.READY, LifeState.LANDED)), "not ready again")
    field.run(4)
    take_off(field)
    return home(field)


def restarts(start: Start, kind: Kind) -> Field:
    """During the return drone_1's computer reboots for 25 s. drone_2's node and drone_3's driver restart in LAND."""
    field = airborne(start(kind, world(kind, ROW, [(x, 30) for x, _, _ in ROW])))
    arrive(field)
    field.order("home")
    field.run(3)
    field.stop_computer(0)
    began = field.now
    field.run(22, lambda: (driver := field.drivers[1]) and driver.pilot.report(field.now).why == "landing")
    field.stop_node(1)
    field.stop_driver(2)
    field.run(2)
    field.start_node(1)
    field.start_driver(2)
    field.run(began + 25 - field.now)
    field.start_computer(0)
    field.judge.expect(field.run(120, field.judge.landed), "not all landed")
    field.judge.note("from_pad_m", farthest := field.judge.farthest(field.pads))
    field.judge.expect(farthest < ON_PAD, "not all are on their pads")
    return field


def partition(start: Start, kind: Kind) -> Field:
    """All radios fail for good while two of three drones pass each other."""
    spots = [(-16, 0, 5), (16, 0, 5), (0, -20, 5)]
    field = airborne(start(kind, world(kind, spots, [(16, 0), (-16, 0), (0, -30)], **PLAIN)))
    field.run(30, lambda: field.programs[1].position[0] - field.programs[0].position[0] < 5.5)
    field.cut(0, 1, 2)
    field.run(8)
    stopped = len(field.track)
    field.judge.expect(field.run(170, field.judge.landed), "not all landed")
    moves = np.array(field.track[stopped:]) - field.track[stopped - 1]
    field.judge.note("moved_m", moved := np.hypot(moves[..., 0], moves[..., 1]).max())
    field.judge.note("climbed_m", climbed := moves[..., 2].max())
    field.judge.expect(
        moved < 1.5 + kind.wander and climbed < 1.0 + kind.wander, "a drone left the place where the others assume it"
    )
    return field


def outage(start: Start, kind: Kind, after_s: float) -> Field:
    """All radios fail for good, some time after three drones at different altitudes and a rover begin to cross."""
    spots, goals = [(-16, 0, 4), (8, 14, 8), (8, -14, 12)], [(16, 0), (-8, -14), (-8, 14)]
    described = world(kind, spots, goals, **PLAIN)
    described["robots"].append({"name": "rover", "vehicle": "jackal", "position_m": [0, 7]})
    described["mission"]["goals_m"]["rover"] = [0, -7]
    field = airborne(start(kind, described))
    gaps: list[float] = []
    field.each_tick = lambda: gaps.append(np.linalg.norm((at := field.truth().position)[:3] - at[3], axis=1).min())
    field.run(after_s)
    field.cut(0, 1, 2, 3)
    field.judge.expect(field.run(170, field.judge.landed), "not all landed")
    field.judge.note("from_rover_m", min(gaps))
    field.judge.expect(min(gaps) >= CONTACT, "contact with the rover")
    return field


def polygon_fence(start: Start, kind: Kind, east: float = 10.0) -> Field:
    """The autopilot holds a polygon fence that ends at x = `east`. The goal lies at x = 25 m, inside ``bounds_m``."""
    field = start(kind, one(kind, (25, 0)), [kind.with_fence])
    field.run(30, lambda: field.programs[0].alive)
    field.run(10)
    field.programs[0].upload_fence([(-70, -70), (east, -70), (east, 70), (-70, 70)])
    if flies(field, "fence"):
        field.run(20)
        field.judge.note("eastmost_m", eastmost := np.array(field.track)[:, 0, 0].max())
        field.judge.expect(eastmost < east, "it was flown through its autopilot's fence")
        return home(field)
    field.judge.expect(east < 60, "a fence around the whole site keeps it down")
    return field


def serial(start: Start, kind: Kind, station: bool = False) -> Field:
    """A flight of 45 m on a link of 57,600 baud with a ground station, or else with 25 ms of delay and 3 % loss.

    The station asks for all streams at 4 Hz every 15 s, and once for all parameters. The drone may stop for it,
    if its status names the link's parameter.
    """
    field = start(kind, one(kind, (45, 0)), baud=SERIAL)
    assert field.drivers[0]
    wire, states = field.drivers[0].wire, []
    if not station:
        wire.delay, wire.loss = 0.025, 0.03
    if not flies(field, "SERIAL", "MAV_"):
        return field
    began, received = field.now, wire.received

    def ask(now: float) -> None:
        wire.station(lambda mav: mav.heartbeat_encode(6, 8, 0, 0, 4))
        if round(now - began) % 15 == 1:
            wire.station(lambda mav: mav.request_data_stream_encode(0, 1, 0, 4, 1))
        if round(now - began) == 2:
            wire.station(lambda mav: mav.param_request_list_encode(0, 1))

    if station:
        field.each_second = ask
    field.each_tick = lambda: states.append(status.text if (status := field.status[0]) and status.is_stopped else "")
    field.run(1)
    states.clear()
    arrive(field, 60)
    field.judge.note("bytes_s", (wire.received - received) / (field.now - began))
    stops = [" ".join(texts) for is_stopped, texts in groupby(states, bool) if is_stopped]
    field.judge.note("stops", len(stops))
    is_named = all("SERIALn_BAUD" in stop or "MAV_n_RATE" in stop for stop in stops)
    field.judge.expect(not stops or (station and is_named), "it stopped on the way")
    return home(field)


def second_take_off(start: Start, kind: Kind) -> Field:
    """After `goto`, `home` and the landing, `arm` must begin the mission again."""
    field = airborne(start(kind, one(kind, (0, 6))))
    field.order("goto", goal_m=[15, 0])
    field.run(8)
    take_off(home(field))
    field.run(12)
    field.judge.note("from_goal_m", off := field.judge.farthest([(0, 6)]))
    field.judge.expect(off < ON_PAD, "it did not fly to the mission's goal")
    land(field, "disarm")
    return field


def gathered(start: Start, kind: Kind) -> Field:
    """Three drones in a row gather, and must then hover."""
    row = [(0, y, 5) for y in (-10, 0, 10)]
    field = airborne(
        start(kind, world(kind, row, localisation_m=[1.0, 0.7]) | {"mission": {"behaviour": "rendezvous"}})
    )
    field.run(45)
    field.judge.note("last_15_s_m", flown := max(field.flown(i, 15) for i in range(3)))
    field.judge.expect(flown < 3.0 + 3.0 * kind.wander, "they do not come to rest")
    return home(field)


CASES: dict[str, Callable[..., Field]] = {
    "switch": switch,
    "switch_late": partial(switch, before_s=0.0),
    "battery_after_arm": battery_after_arm,
    "slope": slope,
    "rtk_late": rtk_late,
    "gnss_height": gnss_height,
    "glitch_flag": glitch_flag,
    "gap": gap,
    "short_gap": partial(gap, seconds=5.0),
    "hand_back": hand_back,
    "pair_swap": pair_swap,
    "restarts": restarts,
    "partition": partition,
    **{f"outage_{after}": partial(outage, after_s=after) for after in (4, 7, 10)},
    "polygon_fence": polygon_fence,
    "wide_fence": partial(polygon_fence, east=70.0),
    "slow_link": serial,
    "station": partial(serial, station=True),
    "second_take_off": second_take_off,
    "gathered": gathered,
}
