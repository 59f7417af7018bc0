"""Preflight measurements, checks and the report for all robots."""

from __future__ import annotations

import math
from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec
import numpy as np
import pytest
from rich.console import Console

from swarm_consensus.ground_station.preflight.checks import (
    BLOCKING,
    allowed_offset,
    problems,
    reason_to_wait,
    settings_digest,
)
from swarm_consensus.ground_station.preflight.computer import free_bytes, store_time
from swarm_consensus.ground_station.preflight.live import AGAIN_S, WAIT_S, LivePreflight, LocalWorld
from swarm_consensus.ground_station.preflight.meter import WINDOW_S, OdometryMeter, RadioMeter
from swarm_consensus.ground_station.preflight.readiness import LinkStats, OdometryStats, Readiness, decode, gnss_time_of
from swarm_consensus.ground_station.preflight.readiness import encode as told
from swarm_consensus.ground_station.preflight.report import check_list, clock_offsets, page, swarm_problems
from swarm_consensus.network.frame import Frame, encode
from swarm_consensus.network.stagger import phase
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import LifeState, Odometry, Status, TickInput
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario import Battery, Mission, Radio, Robot, Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load

NAMES = ("a", "b", "c")
LEVEL = (0.0, 0.0, 0.0, 1.0)
TWIST = "geometry_msgs/msg/Twist"


def orders(**more: Any) -> tuple[AgentConfig, ...]:
    """Three rovers in a row, 1.5 m apart and all in radio range, with default limits."""
    scenario = Scenario(
        file_version=1,
        name="three",
        bounds_m=[[-9.0, -9.0], [9.0, 9.0]],
        duration_s=1.0,
        mission=Mission(behaviour="rendezvous"),
        radio=Radio(range_m=6.0),
        robots=[Robot(vehicle="rover", name=name, position_m=[1.5 * i, 0.0]) for i, name in enumerate(NAMES)],
        **more,
    )
    return agent_configs(scenario, place(scenario, np.random.default_rng(0)))


def healthy(index: int = 0, **changes: Any) -> Readiness:
    ears = {
        name: LinkStats(frames=60, lost=1, late=0.004, oldest=0.1, believed=True)
        for name in NAMES
        if name != NAMES[index]
    }
    good = Readiness(
        robot=NAMES[index],
        version="1",
        text="t",
        world=orders()[index].fingerprint.digest.hex(),
        odometer=OdometryStats(rate=20.0, age=0.01),
        place=(1.5 * index, 0.0, 0.0),
        commands=TWIST,
        takers=(TWIST,),
        air=ears,
        free=1e10,
        store=0.001,
        synchronised=True,
    )
    return msgspec.structs.replace(good, **changes)


def odometer(**changes: Any) -> OdometryStats:
    told = healthy().odometer
    assert told is not None
    return msgspec.structs.replace(told, **changes)


def ear(**changes: Any) -> dict[str, LinkStats]:
    return healthy().air | {"b": msgspec.structs.replace(healthy().air["b"], **changes)}


def test_healthy_robot_passes() -> None:
    for index, config in enumerate(orders()):
        assert problems(healthy(index), config) == []
        assert reason_to_wait(healthy(index), config) == ""


@pytest.mark.parametrize(
    ("changes", "check", "words"),
    [
        ({"odometer": None, "place": None}, "odometry", "start the vehicle's driver"),
        ({"place": None, "blind": "odometry not used: it has no orientation"}, "odometry", "it has no orientation"),
        (
            {"place": None, "blind": "odometry stale", "stale": True},
            "odometry",
            "odometry is frozen",
        ),
        ({"odometer": odometer(rate=2.0)}, "odometry", "2.0 Hz, must be at least 4"),
        ({"odometer": odometer(jump=0.4)}, "odometry", "jumps by 0.40 m, must stay below 0.18"),
        ({"place": (0.0, 0.9, 0.0)}, "odometry", "odometry reports 0.0, 0.9, but the world file has 0.0, 0.0"),
        ({"takers": ()}, "commands", "cmd_vel has no subscriber"),
        ({"takers": (TWIST + "Stamped",)}, "commands", "cmd_vel is a Twist, but the driver expects a TwistStamped"),
        ({"rivals": ("/joystick",)}, "commands", "/joystick also commands the vehicle"),
        ({"charge": 0.1}, "battery", "at 10%"),
        ({"parameters": ("parameter GUID_TIMEOUT is 3, must be at most 0.2",)}, "vehicle", "GUID_TIMEOUT"),
        ({"air": ear(believed=False), "refused": {"forged": 60}}, "keys", "copy b.pub from b again"),
        ({"air": ear(believed=False), "refused": {"replayed": 60}}, "keys", "b.epoch is an old copy"),
        ({"air": ear(late=-0.3)}, "clock", "at least 0.30 s behind b, limit 0.05 s"),
        ({"air": {"c": healthy().air["c"]}}, "radio", "no frames from b"),
        ({"air": ear(oldest=1.4, lost=60)}, "radio", "1.40 s, must stay below control.max_age_s, 1; packet loss 50%"),
        ({"store": None}, "disk", "not writable"),
        ({"longest_tick": 0.6}, "tick", "a tick took 600 ms, must stay below the period, 50 ms"),
        ({"free": 1e6}, "disk", "1 MB are free"),
    ],
)
def test_each_fault_fails_exactly_its_own_check(changes: dict[str, Any], check: str, words: str) -> None:
    (problem,) = problems(healthy(**changes), orders()[0])
    assert problem.red
    assert problem.check == check
    assert words in problem.text
    assert bool(reason_to_wait(healthy(**changes), orders()[0])) == (check in BLOCKING)


@pytest.mark.parametrize(
    "changes",
    [
        {"takers": (TWIST, TWIST + "Stamped")},
        {"synchronised": False},
        {"store": 0.3},
        {"charge": 0.2},
        {"driver": True, "vehicle": "on the ground, disarmed: waiting for an order"},
        {"odometer": odometer(rate=5.0, age=0.2)},  # 0.4 s at 0.6 m/s exceeds the tracking error bound of 0.18 m
    ],
)
def test_warnings_do_not_block_the_start(changes: dict[str, Any]) -> None:
    (problem,) = problems(healthy(**changes), orders()[0])
    assert not problem.red
    assert reason_to_wait(healthy(**changes), orders()[0]) == ""


def test_started_robot_may_be_anywhere_and_a_modelled_battery_must_report() -> None:
    elsewhere = healthy(place=(3.0, 2.0, 0.0), set_out=True)
    assert problems(elsewhere, orders()[0]) == []
    config = orders(battery=Battery(capacity_j=1e4))[0]
    assert [each.check for each in problems(healthy(), config)] == ["battery"]
    assert problems(healthy(charge=0.9), config) == []


def test_measurements_survive_serialisation() -> None:
    assert decode(told(healthy())) == healthy()
    assert decode("{}") is None
    assert decode("[" * 10000) is None


def test_odometry_is_measured_by_rate_age_and_jumps() -> None:
    meter = OdometryMeter(speed=0.6)
    assert meter.measured(0.0) is None
    for k in range(100):  # 10 a second, 0.03 s old, at 0.5 m/s, and one jump by 0.7 m
        east = 0.05 * k + (0.7 if k >= 90 else 0.0)
        meter.take(0.1 * k + 0.03, 0.1 * k, (east, 0.0, 0.0))
    found = meter.measured(9.95)
    assert found is not None
    assert found.rate == pytest.approx(10.0)
    assert found.age == pytest.approx(0.03)
    assert found.jump == pytest.approx(0.7 + 0.05 - 0.06)
    assert meter.measured(9.95 + WINDOW_S + 0.1) is None
    meter.take(20.0, 0.0, (0.0, 0.0, 0.0))  # drivers that never stamp
    meter.take(20.1, 0.0, (0.0, 0.0, 0.0))
    bare = meter.measured(20.1)
    assert bare is not None
    assert (bare.age, bare.jump) == (None, 0.0)


def frame(sender: int, number: int, tick: int) -> bytes:
    still = (0.0, 0.0, 0.0)
    return encode(
        Frame(sender=sender, sequence=number, tick=tick, position=still, velocity=still, held=b"", pushing=False)
    )


def test_radio_is_measured_from_sequence_numbers_and_ticks() -> None:
    meter = RadioMeter(own=0, names=NAMES, rate=20)
    for k in range(200, 260):
        if k % 10:  # every tenth is lost
            meter.take(frame(1, k, k + 1), k / 20 + 0.02)
        meter.take(frame(0, k, k + 1), k / 20)  # its own
    meter.take(b"anything", 12.9)
    found = meter.measured(12.97, {1})
    assert list(found) == ["b"]
    assert found["b"].believed
    assert found["b"].frames == 54
    assert found["b"].lost == 5  # the sixth lost frame precedes the first one received
    assert found["b"].late == pytest.approx(0.02)
    assert found["b"].oldest == pytest.approx(0.12)  # two periods plus the latency


def test_staggering_adds_to_the_age_but_not_to_the_latency() -> None:
    meter = RadioMeter(own=0, names=NAMES, rate=20, staggered=True)
    arrived = (200 + phase(1, 200)) / 20 + 0.002
    meter.take(frame(1, 200, 201), arrived)
    found = meter.measured(arrived, {1})["b"]
    assert found.late == pytest.approx(0.002)
    assert found.oldest == pytest.approx(arrived - 10.0, abs=1e-3)
    assert found.oldest > 0.005


@pytest.mark.parametrize("ahead", [-0.2, 0.0, 0.06])
def test_clocks_are_compared_over_both_directions(ahead: float) -> None:
    """Frames take 10 ms; the clock of b is ahead."""
    clocks = {"a": 0.0, "b": ahead, "c": 0.0}
    measured = {
        name: healthy(
            index,
            air={
                other: LinkStats(frames=60, lost=0, late=0.01 + clocks[name] - clocks[other], oldest=0.1, believed=True)
                for other in NAMES
                if other != name
            },
        )
        for index, name in enumerate(NAMES)
    }
    assert clock_offsets(measured)["b"] == pytest.approx(ahead)
    found = swarm_problems(measured, orders(), "t", "silent")
    assert ("clock" in {each.check for each in found["b"]}) == (abs(ahead) > allowed_offset(orders()[0]))


def test_report_names_silent_robots_and_differing_worlds() -> None:
    measured = {"a": healthy(), "b": healthy(1, text="other", world="other", version="2")}
    found = swarm_problems(measured, orders(), "t", "sent no report")
    assert [each.text for each in found["c"]] == ["sent no report"]
    assert "world file differs from the local one" in " ".join(each.text for each in found["b"] if each.red)
    assert not found["a"] or not found["a"][0].red
    table, sentences = page(measured, found, {"a": "moving", "b": "moving"})
    console = Console(width=80, record=True, quiet=False, file=open("/dev/null", "w"))  # noqa: SIM115
    console.print(table)
    shown = console.export_text()
    assert all(name in shown for name in NAMES)
    assert "✗ c: sent no report" in [str(each) for each in sentences]
    assert "a, b report: moving" in [str(each) for each in sentences]


def test_an_emulated_radio_and_other_code_are_warnings() -> None:
    measured = {"a": healthy(emulation="range 2 m", settings="s law"), "b": healthy(1, settings="s edited")}
    found = swarm_problems(measured, orders()[:2], "t", "", "s law")
    assert [(each.check, each.red) for name in "ab" for each in found[name]] == [("radio", False), ("world", False)]
    assert "radio.emulate is true" in found["a"][0].text
    assert "(range 2 m)" in found["a"][0].text
    assert "runs other code" in found["b"][0].text


def test_report_names_the_worst_link() -> None:
    """With a's clock 20 ms ahead, b -> a takes 60 ms and a -> b 20 ms: the latency is 40 ms."""
    measured = {"a": healthy(air=ear(oldest=0.4, lost=20, late=0.06)), "b": healthy(1)}
    measured["b"].air["a"] = msgspec.structs.replace(measured["b"].air["a"], late=0.02)
    _, sentences = page(measured, swarm_problems(measured, orders()[:2], "t", ""), {})
    assert "Worst: b -> a, data age 0.40 s, loss 25%, latency 40 ms" in str(sentences[-1])


def test_a_differing_world_is_named_and_an_added_robot_is_no_difference() -> None:
    other = orders(altitude_m=(0.4, 3.0))[0].fingerprint
    assert other is not None
    measured = {
        "a": healthy(text="other", world=other.digest.hex(), sections=dict(other.sections)),
        "b": healthy(1, text="other", settings="same"),
        "c": healthy(2, text="other", settings="other"),
    }
    received = {name: decode(told(each)) for name, each in measured.items()}
    found = swarm_problems(received, orders(), "t", "", "same")
    assert "differs from the local one in altitude_m:" in found["a"][0].text
    assert [[each.red for each in found[name]] for name in NAMES] == [[True], [], [False]]
    world = load(Path(__file__).parents[3] / "worlds" / "swap.yaml")
    grown = msgspec.structs.replace(world, robots=[*world.robots, Robot(vehicle="rover", name="new", added=True)])
    elsewhere = msgspec.structs.replace(world, mission=Mission(behaviour="rendezvous"))
    assert settings_digest(grown) == settings_digest(world) != settings_digest(elsewhere)


@pytest.mark.parametrize(
    ("stage", "mode", "red", "words"),
    [
        ("away", "moving", False, "is away"),
        ("left", "moving", False, "is shut down"),
        ("left", "waiting for b, c: position unknown", True, "run 'swarm fleet away c'"),
        ("joining", "moving", True, "silent"),
    ],
)
def test_a_robot_that_has_left_fails_only_if_others_wait(stage: str, mode: str, red: bool, words: str) -> None:
    still, reason = np.zeros(3), Reason.NONE if mode == "moving" else Reason.WAITING_FOR_ROBOT
    status = Status(mode, still, still, still, (), (), (), 0, reason=reason, members=(("c", stage),))
    status.awaited = () if reason is Reason.NONE else ("b", "c")
    (problem,) = swarm_problems({"a": healthy()}, orders(), "t", "silent", statuses=[status])["c"]
    assert problem.red == red
    assert words in problem.text


def test_unready_robot_stops_and_reports_why() -> None:
    agent = Agent(orders()[0])
    agent.unready = "cmd_vel has no subscriber"
    sensed = Odometry(1, np.zeros(3), np.array(LEVEL), np.zeros(3), np.zeros(3))
    for tick in (1, 2):
        response = agent.tick(TickInput(tick, sensed, ()))
        assert response.status is not None
        assert response.status.mode == "cmd_vel has no subscriber"
        assert math.hypot(*response.status.velocity) == 0.0
        assert response.frame  # it still sends frames
    agent.unready = ""
    response = agent.tick(TickInput(3, sensed, ()))
    assert response.status is not None
    assert response.status.mode == "waiting for b"


def test_disk_probe_leaves_no_file(tmp_path: Path) -> None:
    folder = tmp_path / "facts" / "rover_1"
    assert store_time(folder) is not None
    assert free_bytes(folder) > 0.0
    assert list(tmp_path.iterdir()) == []
    (tmp_path / "file").touch()
    assert store_time(tmp_path / "file") is None


MOVING = Status("moving", np.zeros(3), np.zeros(3), np.zeros(3), NAMES, (), (), 0)
PARKED = replace(MOVING, mode="not armed yet", state=LifeState.READY)


def results(live: LivePreflight) -> dict[str, list[tuple[bool, str]]]:
    return dict(iter(live.evaluate, None))


def test_console_asks_a_rover_again_only_while_it_is_stopped_or_fails() -> None:
    live, running = LivePreflight(LocalWorld(orders(), "t", "")), {"a": MOVING, "b": MOVING, "c": PARKED}
    assert live.ask(running, 0.0) == {"a", "b", "c"}
    for report in (healthy(0), healthy(1, charge=0.1, synchronised=False), healthy(2)):
        live.take(report, 4.0)
    found = results(live)
    assert found["b"][:2] == [
        (False, "battery: battery is at 10%: charge it"),
        (True, "clock (warning): clock is not synchronised: check 'timedatectl'"),
    ]
    assert all(passed for passed, _ in found["a"])
    assert {(True, "odometry: 20 Hz"), (True, "clock: +0 ms")} < set(found["a"])
    assert live.ask(running, 4.0) == set()
    assert live.ask(running, 4.0 + AGAIN_S) == {"b", "c"}
    assert live.ask({"b": MOVING}, 5.0 + AGAIN_S) == {"b"}
    assert results(live) == {"a": [], "c": []}  # the results of a robot that has fallen silent are withdrawn


def test_console_asks_no_drone_in_the_air() -> None:
    drones = [replace(config, vehicle=VEHICLES["multirotor"]) for config in orders()]
    live = LivePreflight(LocalWorld(drones, "t", ""))
    assert live.ask({"a": replace(MOVING, mode="halted"), "b": PARKED}, 0.0) == {"b"}
    assert live.ask({"b": replace(PARKED, state=LifeState.TAKING_OFF)}, 1.0) == set()


def test_console_asks_robots_in_turn_also_if_they_do_not_report(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("swarm_consensus.ground_station.preflight.live.AT_ONCE", 1)
    live, running = LivePreflight(LocalWorld(orders(), "t", "")), dict.fromkeys(NAMES, PARKED)
    assert [live.ask(running, turn * WAIT_S) for turn in range(4)] == [{"a"}, {"b"}, {"c"}, {"a"}]


@pytest.mark.parametrize(("status", "passes"), [(PARKED, False), (replace(MOVING, held=("c",)), True)])
def test_console_expects_no_frames_from_a_first_neighbour_that_was_left_behind(status: Status, passes: bool) -> None:
    live = LivePreflight(LocalWorld(orders(), "t", ""))
    live.ask({"a": status}, 0.0)
    live.take(healthy(air={"c": healthy().air["c"]}), 4.0)
    assert all(passed for passed, _ in results(live)["a"]) == passes


def test_error_against_gnss_time_is_shown_with_the_reason_why_it_is_not_corrected() -> None:
    measured = healthy(gnss_time=gnss_time_of("-3.500", "time_socket x takes no GNSS time"))
    assert [each.text for each in problems(measured, orders()[0])] == ["time_socket x takes no GNSS time"]
    assert (True, "clock: +2 ms (GNSS -3.500 s)") in check_list(measured, 0.002, [])
    assert [gnss_time_of(each, "") for each in ("", "nan", "soon")] == [None] * 3


def test_autopilot_without_gnss_time_is_named_although_no_error_is_known() -> None:
    measured = healthy(gnss_time=gnss_time_of("", "time_socket gets no GNSS time"))
    assert [each.text for each in problems(measured, orders()[0])] == ["time_socket gets no GNSS time"]
    assert (True, "clock: +2 ms") in check_list(measured, 0.002, [])
