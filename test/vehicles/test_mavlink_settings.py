"""The autopilot's own settings: its fence, the rate of its link, and the parameters that the driver changes."""

from __future__ import annotations

import math
import re
from collections import Counter
from dataclasses import replace
from itertools import count
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import shapely
from mavlink_crew import HERE, STEP, Crew

from swarm_consensus.robot.messages import LifeState
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.firmware import Firmware
from swarm_consensus.simulation.autopilots.px4 import SimulatedPx4
from swarm_consensus.vehicles.mavlink.backup import add_to_backup, read_backup
from swarm_consensus.vehicles.mavlink.pilot import RESTORED, Pilot
from swarm_consensus.vehicles.mavlink.px4 import event_id, failed_check
from swarm_consensus.vehicles.mavlink.requests import SET_INTERVAL, FlightOrder, Write

BOTH = pytest.mark.parametrize("kind", [SimulatedArduPilot, SimulatedPx4])
Kind = type[Firmware]
Item = tuple[int, float, int, int]
NORTH, EAST = 111_267.0, 68_678.0  # m per degree at 52 degrees north


def item(command: int, value: float, x: float, y: float) -> Item:
    return command, value, round(1e7 * (HERE.latitude + y / NORTH)), round(1e7 * (HERE.longitude + x / EAST))


def box(command: int, west: float, east: float) -> list[Item]:
    return [item(command, 4, x, y) for x, y in ((west, -30), (east, -30), (east, 30), (west, 30))]


def fenced(kind: Kind, fence: list[Item], order: str = "armed") -> Crew:
    """Return a drone whose world reaches 20 m from the origin in each direction."""
    crew = Crew(kind, order, area=shapely.box(-20, -20, 20, 20))
    crew.firmware.fence = fence
    if kind is SimulatedArduPilot:
        crew.firmware.parameters |= {"FENCE_ENABLE": 1, "AVOID_ENABLE": 0}
    return crew


def lose(crew: Crew, share: float, seed: int) -> None:
    """Lose a share of the parameter and fence messages, in both directions."""
    rng = np.random.default_rng(seed)
    names = ("PARAM", "MISSION", "ParameterRead", "FenceRead")
    crew.vehicle.passes = lambda each: (
        not getattr(each, "mavpackettype", type(each).__name__).startswith(names) or rng.random() >= share
    )


@BOTH
@pytest.mark.parametrize(
    "fence",
    [
        box(5001, -30, 19.5),
        [*box(5001, -30, 30), *box(5002, 19.5, 25)],
        [item(5003, 28.0, 0, 0)],  # the world's corners are 28.3 m away
        [item(5000, 0, 0, 0), item(5004, 1.0, 10, 10)],
        box(5001, -30, 30)[:3],
        [item(5004, math.nan, 50, 50)],
    ],
    ids=["inclusion", "exclusion", "inclusion circle", "exclusion circle", "incomplete", "nan"],
)
def test_fence_that_cuts_the_world_keeps_the_drone_on_the_ground(kind: Kind, fence: list[Item]) -> None:
    crew = fenced(kind, fence)
    crew.wait(10.0)
    assert (crew.state, crew.vehicle.commands) == (LifeState.PREFLIGHT, [])
    assert crew.report.why.startswith("the autopilot's fence")


@BOTH
@pytest.mark.parametrize(
    "fence", [[], [*box(5001, -20.5, 20.5), *box(5002, 20.5, 25), item(5003, 28.5, 0, 0), item(5004, 3.0, 0, 24)]]
)
def test_fence_around_the_world_is_flown_over_a_lossy_link(kind: Kind, fence: list[Item]) -> None:
    crew = fenced(kind, fence)
    lose(crew, 0.2, seed=0)
    crew.until(LifeState.IN_SWARM, 40.0)


@pytest.mark.parametrize(
    ("kind", "off"),
    [
        (SimulatedArduPilot, {"FENCE_ENABLE": 0}),
        (SimulatedArduPilot, {"FENCE_TYPE": 3}),
        (SimulatedPx4, {"GF_ACTION": 0}),
    ],
)
def test_fence_that_the_autopilot_ignores_is_ignored(kind: Kind, off: dict[str, float]) -> None:
    crew = fenced(kind, box(5001, -30, 10))
    crew.firmware.parameters |= off
    crew.until(LifeState.ARMED)


@pytest.mark.slow
@BOTH
def test_fence_that_is_moved_just_before_the_order_counts(kind: Kind) -> None:
    crew = fenced(kind, box(5001, -30, 30), order="disarmed")
    crew.until(LifeState.READY)
    crew.firmware.fence, crew.order = box(5001, -30, 10), "armed"
    crew.wait(5.0)
    assert "the autopilot's fence forbids [15.0, " in crew.report.why
    crew.firmware.fence = []
    crew.wait(15.0)
    assert (crew.state, crew.vehicle.commands) == (LifeState.READY, [])


@pytest.mark.slow
@BOTH
def test_driver_that_restarts_in_the_air_holds_for_a_fence(kind: Kind) -> None:
    crew = fenced(kind, [])
    crew.until(LifeState.IN_SWARM)
    crew.firmware.fence = box(5001, -30, 10)
    crew.restart_driver(after=0.0)
    crew.wait(3.0)
    assert crew.state is LifeState.FAILSAFE
    assert "fence forbids" in crew.report.why


def longest_gap(crew: Crew, seconds: float, each_step: Any = lambda _: None) -> float:
    """Return the longest time without new odometry, s; the drone must stay in the swarm."""
    longest = 0.0
    for step in range(round(seconds / STEP)):
        each_step(step)
        crew.step()
        seen = crew.pilot.see()
        assert crew.state is LifeState.IN_SWARM, crew.report.why
        assert seen is not None
        longest = max(longest, crew.vehicle.time - seen.time)
    return longest


@pytest.mark.slow
def test_px4_flies_at_57600_baud() -> None:
    crew = Crew(SimulatedPx4)
    crew.vehicle.endpoint.limit(57600 / 20)  # its default rate is half of the line's
    crew.until(LifeState.IN_SWARM)
    assert longest_gap(crew, 12.0) < 0.2


@pytest.mark.slow
def test_ardupilot_flies_at_57600_baud_beside_a_ground_station() -> None:
    crew = Crew(SimulatedArduPilot)
    endpoint = crew.vehicle.endpoint
    endpoint.limit(57600 / 10)
    crew.until(LifeState.IN_SWARM)

    def station(step: int) -> None:
        if step % 150 == 0:
            endpoint.serve_station(4.0, download=12.0 * (step == 0))

    assert longest_gap(crew, 25.0, station) < 0.5  # the robot's node discards older odometry


def test_queue_on_the_link_slows_other_streams_and_is_named_once_it_stops_the_drone() -> None:
    """ArduCopter 4.5.7 sends every message and lets them queue, for 3.4 s in its simulator."""
    crew = Crew(SimulatedArduPilot)
    crew.until(LifeState.IN_SWARM)
    crew.vehicle.endpoint.serve_station(4.0)
    poll, queue = crew.vehicle.poll, list[list[Any]]()

    def late(now: float) -> list[Any]:
        queue.append(poll(now))
        return queue.pop(0) if len(queue) > 30 or round(now / STEP) % 5 else []  # grows to 1.5 s

    crew.vehicle.poll = late  # type: ignore[method-assign,assignment]
    crew.wait(2.0)
    assert FlightOrder(SET_INTERVAL, (30.0, 1e6)) in crew.vehicle.requests
    crew.until(LifeState.FAILSAFE, 6.0)
    assert crew.report.why.startswith("stopped: the link to the autopilot is too slow: positions are delayed")


def test_flood_of_other_messages_is_not_blamed_on_gnss() -> None:
    crew = Crew(SimulatedArduPilot)
    crew.until(LifeState.IN_SWARM)
    crew.vehicle.passes = lambda each: getattr(each, "mavpackettype", "HEARTBEAT") == "HEARTBEAT"
    crew.wait(1.2)
    assert crew.report.why.startswith("stopped: the link to the autopilot is too slow")


@pytest.mark.slow
def test_streams_of_a_ground_station_on_a_fast_link_are_left_alone() -> None:
    crew = Crew(SimulatedArduPilot)
    crew.until(LifeState.IN_SWARM)
    crew.vehicle.endpoint.serve_station(4.0)
    assert longest_gap(crew, 5.0) < 0.3
    assert FlightOrder(SET_INTERVAL, (30.0, 1e6)) not in crew.vehicle.requests  # ATTITUDE at 1 Hz


@pytest.mark.parametrize(("kind", "parameter"), [(SimulatedArduPilot, "SERIALn_BAUD"), (SimulatedPx4, "MAV_n_RATE")])
def test_link_that_is_too_slow_is_named_with_its_parameter(kind: Kind, parameter: str) -> None:
    crew = Crew(kind)
    crew.vehicle.endpoint.limit(4800 / 10)
    crew.wait(20.0)
    for _ in range(100):
        crew.step()
        assert crew.report.why.startswith("the link to the autopilot is too slow")
    assert parameter in crew.report.why
    assert crew.vehicle.commands == []


@pytest.mark.slow
def test_px4_that_thins_its_streams_flies_through_lost_packets() -> None:
    """At 57,600 baud PX4 1.15.2 sends a third of each stream, so two lost fixes in a row must not be a GNSS gap."""
    crew = Crew(SimulatedPx4)
    crew.vehicle.endpoint.limit(2400)
    counts = Counter[str]()

    def passes(item: Any) -> bool:
        counts[name := getattr(item, "mavpackettype", "")] += 1
        return name not in ("GPS_RAW_INT", "EXTENDED_SYS_STATE") or counts[name] % 10 > 1

    crew.vehicle.passes = passes
    crew.until(LifeState.IN_SWARM, 40.0)
    for _ in range(round(15.0 / STEP)):
        crew.step()
        assert crew.report.why == ""


@pytest.mark.parametrize("name", ["GPS_RAW_INT", "EXTENDED_SYS_STATE"])
def test_missing_stream_is_blamed_on_the_link_with_a_time_above_the_limit(name: str) -> None:
    crew = Crew(SimulatedPx4, order="disarmed")
    crew.until(LifeState.READY)
    crew.vehicle.passes = lambda each: getattr(each, "mavpackettype", "") != name
    crew.until(LifeState.PREFLIGHT, 1.2)
    found = re.search(rf"{name} is missing for (\S+) s, must be (\S+) s or less; .*MAV_n_RATE", crew.report.why)
    assert found
    assert float(found[1]) > float(found[2])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(5))
def test_lost_replies_do_not_hide_an_optional_parameter(seed: int) -> None:
    crew = Crew(SimulatedArduPilot, order="disarmed")
    crew.firmware.parameters["PLND_ENABLED"] = 1
    lose(crew, 0.45, seed)  # 70 % of the requests get no reply, and six in a row 12 % of the time
    for _ in range(round(30.0 / STEP)):
        crew.step()
        assert crew.state is not LifeState.READY


@pytest.mark.slow
def test_outage_does_not_hide_an_optional_parameter() -> None:
    crew = Crew(SimulatedArduPilot)
    crew.firmware.parameters["PLND_ENABLED"] = 1
    del crew.firmware.parameters["FENCE_TYPE"]

    def passes(each: Any) -> bool:  # the required parameters arrive, and then nothing for some seconds
        name = getattr(each, "param_id", None)
        return name is None or crew.vehicle.time > 12.0 or (crew.vehicle.time < 2.0 and name != "PLND_ENABLED")

    crew.vehicle.passes = passes
    crew.wait(18.0)
    assert crew.vehicle.commands == []
    assert crew.report.why.startswith("parameter PLND_ENABLED is 1")


@pytest.mark.slow
def test_parameter_that_was_taken_for_absent_is_still_requested() -> None:
    crew, replies = Crew(SimulatedArduPilot, order="disarmed"), count()
    crew.firmware.parameters["PLND_ENABLED"] = 1
    crew.vehicle.passes = lambda each: getattr(each, "param_id", "") != "PLND_ENABLED" or next(replies) >= 8
    crew.wait(15.0)
    assert crew.report.why.startswith("parameter PLND_ENABLED is 1")


@pytest.mark.slow
@BOTH
def test_restore_undoes_two_runs_of_configure_with_their_side_effects(kind: Kind, tmp_path: Path) -> None:
    crew, path = Crew(kind, order="disarmed"), tmp_path / "new" / "drone.param"
    parameters, stock = crew.firmware.parameters, dict(crew.firmware.parameters)
    for speed in (1.0, 0.8):
        crew.pilot = Pilot(replace(crew.task, speed=speed))
        crew.until(LifeState.READY)
    for request in crew.vehicle.requests:
        if isinstance(request, Write):
            add_to_backup(path, request.replaces)
    assert kind is SimulatedArduPilot or parameters["MPC_VEL_MANUAL"] == parameters["MPC_XY_VEL_MAX"] < 2.0
    own = "FS_EKF_THRESH" if kind is SimulatedArduPilot else "GF_MAX_VER_DIST"
    parameters[own] = stock[own] = 0.6  # the user's later change is kept
    crew.pilot, crew.order = Pilot(replace(crew.task, restore=read_backup(path))), "armed"
    crew.wait(10.0)
    assert (crew.report.why, crew.vehicle.commands) == (RESTORED, [])
    assert parameters == pytest.approx(stock)


@pytest.mark.parametrize(
    ("name", "severity", "text"),
    [
        ("check_system_safety_button", 6, "the safety switch is engaged"),
        ("check_estimator_mag_interference", 4, "estimator mag interference"),
        ("check_baro_missing", 3, "baro missing"),
        ("check_modes_home_position", 6, ""),
        ("commander_health_summary", 3, ""),
    ],
)
def test_px4_check_is_named_if_it_prevents_arming(name: str, severity: int, text: str) -> None:
    """The severities are those in the source of PX4 1.15."""
    assert failed_check(event_id(name), severity) == text
