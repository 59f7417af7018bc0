"""What the ground station tells the operator: rows, alarms, refused frames and the orders in force."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import msgspec
import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import structs

from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.client.concerns import BLOCKED_S, RAISE_S, SETTLE_S
from swarm_consensus.ground_station.console.actions import Action, ActionField, ActionRequest
from swarm_consensus.ground_station.console.ordering import UNANSWERED_S
from swarm_consensus.ground_station.console.picture import SILENT_S
from swarm_consensus.ground_station.console.station import ConsoleStation
from swarm_consensus.network import seal
from swarm_consensus.network.frame import Frame, encode, pack_ids
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.kinds import ORDER
from swarm_consensus.network.replay import MemoryMarks
from swarm_consensus.robot.identity import Trust
from swarm_consensus.robot.messages import Fix, LifeState, Obeyed, OrdersStatus, Status, VehicleState
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.territory import ClaimStage, Territory
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import find_world, load
from swarm_consensus.systems.operators.order_syntax import order
from swarm_consensus.systems.operators.station import OperatorStation
from swarm_consensus.systems.shared_log.status import LogStatus
from swarm_consensus.systems.squads.schema import Squads

WORLD = load(find_world("commanded"))
ROBOTS = place(WORLD, np.random.default_rng(0))[:3]
NAMES = [robot.name for robot in ROBOTS]
KEYS = [PrivateKey(bytes([number]) * 32) for number in range(5)]
MOVING = Status("moving", *np.zeros((3, 3)), (), (), (), 0)
RATE = WORLD.control.rate_hz


class Airwaves:
    """Three robots that send to a station, on a clock that the test advances."""

    def __init__(self, *, sealed: bool = True, expires: int = 0, world: Scenario = WORLD) -> None:
        trust = Trust(b"swarm", "identity", tuple(seal.Identity(key.public, expires) for key in KEYS[:3]))
        ears = FrameVerifier(trust if sealed else None, b"", MemoryMarks())
        side = OperatorStation(KEYS[4], b"swarm", ears, None, lambda words, _: order(words[0]))
        self.tick, self.speed, self.linked = 0, 0.5, {0, 1, 2}
        self.station = ConsoleStation(world, ROBOTS, side, "alice", lambda: self.tick / RATE)
        self.seals = {robot: self.sealer(robot, KEYS[robot]) for robot in range(3)}
        self.status = dict.fromkeys(range(3), MOVING)
        self.sent: list[tuple[float, bytes]] = []

    @staticmethod
    def sealer(robot: int, key: PrivateKey, swarm: bytes = b"swarm", epoch: int = 1) -> Any:
        return seal.Sealer(robot, epoch, "identity", seal.by_identity(key, swarm)).seal

    def run(self, seconds: float, every: int = 2) -> Any:
        """Deliver every so many frames for some time, and return the lists."""
        for _ in range(round(seconds * RATE)):
            self.tick += 1
            if self.tick % every == 0:
                for robot, sealed in self.seals.items():
                    held = pack_ids(self.linked - {robot})
                    frame = Frame(robot, self.tick, self.tick, (robot, 0.0, 2.5), (self.speed, 0.0, 0.0), held, False)
                    self.station.take_packet(sealed(encode(frame)))
                for robot, status in self.status.items():
                    self.station.take_status(NAMES[robot], status)
            self.sent += [(self.tick / RATE, each.packet) for each in self.station.outgoing()]
        return json.loads(json.dumps(self.station.lists(), allow_nan=False))


def test_a_row_has_altitude_speed_battery_gnss_and_link_quality() -> None:
    air = Airwaves()
    gnss = VehicleState(LifeState.IN_SWARM, Fix.GOOD, 1.25, float("nan"))
    air.status[1] = replace(MOVING, charge=0.5, vehicle=gnss, reception=0.8, held=("a", "b"), lambda2=float("inf"))
    lists = air.run(6.0, every=4)
    row = lists["robots"][1]
    assert (row["activity"], row["altitude"], row["speed"], row["charge"]) == ("moving", 2.5, 0.5, 0.5)
    assert row["gnss"] == {"fix": "good", "horizontal": 1.25, "vertical": None}
    assert row["link"] == {"station": 0.25, "neighbours": 0.8, "count": 2}
    assert lists["alarms"] == []
    air.status[1] = replace(MOVING, altitude=0.0, speed=0.1)  # on the ground, below the setpoint of its take-off
    row = air.run(0.5)["robots"][1]
    assert (row["altitude"], row["speed"], air.station.moment()["robots"][1][2]) == (0.0, 0.1, 0.0)


@pytest.mark.parametrize(
    ("changes", "activity", "level"),
    [
        ({}, "standing", "idle"),
        ({"speed": 0.1}, "standing", "idle"),
        ({"speed": 0.8}, "moving", "ok"),  # the body still follows a setpoint that has stopped
        ({"reason": Reason.ARRIVED}, "arrived", "idle"),
        ({"state": LifeState.LANDED}, "landed", "idle"),
        ({"mode": "halted by bob", "reason": Reason.HALTED}, "halted by bob", "idle"),
        ({"mode": "takes off", "state": LifeState.TAKING_OFF, "reason": Reason.VEHICLE}, "takes off", "ok"),
        ({"reason": Reason.BLOCKED, "detail": "a wall"}, "blocked by a wall", "warning"),
        ({"mode": "alone"}, "alone", "warning"),  # a stop without a reason
        ({"charge": 0.1}, "standing", "warning"),
        ({"mode": "no fix", "state": LifeState.PREFLIGHT}, "no fix", "warning"),
        ({"mode": "retired", "state": LifeState.PREFLIGHT, "reason": Reason.LEFT}, "retired", "idle"),
        ({"mode": "lands by itself", "state": LifeState.FAILSAFE}, "lands by itself", "error"),
        ({"mode": "glitch", "reason": Reason.GNSS}, "glitch", "error"),
    ],
)
def test_the_activity_and_level_of_a_robot_whose_setpoint_stands(
    changes: dict[str, Any], activity: str, level: str
) -> None:
    air = Airwaves()
    air.speed, air.status[0] = 0.0, replace(MOVING, **changes)
    lists = air.run(SILENT_S + (BLOCKED_S if air.status[0].reason is Reason.BLOCKED else RAISE_S) + 0.5, every=10)
    assert (lists["robots"][0]["activity"], lists["robots"][0]["level"]) == (activity, level)
    assert [alarm["level"] for alarm in lists["alarms"]] == ([level] if level in ("warning", "error") else [])


def test_passed_measurements_do_not_hide_a_check_that_fails_on_the_robot() -> None:
    air = Airwaves()
    air.status[0] = replace(MOVING, mode="no clearance", state=LifeState.PREFLIGHT)
    air.station.take_preflight(NAMES[0], [(True, "clock")])
    checks = air.run(0.1)["robots"][0]["preflight"]
    assert checks == [{"passed": False, "text": "no clearance"}, {"passed": True, "text": "clock"}]


def test_an_alarm_stays_until_it_has_ended_and_is_acknowledged() -> None:
    air, failsafe = Airwaves(), replace(MOVING, mode="lands", state=LifeState.FAILSAFE)

    def alarms(status: Status, seconds: float) -> list[tuple[int, bool, bool]]:
        air.status[2] = status
        return [(each["id"], each["active"], each["acknowledged"]) for each in air.run(seconds)["alarms"]]

    assert alarms(MOVING, SILENT_S) == []
    assert alarms(replace(MOVING, reason=Reason.ALONE), RAISE_S - 1.0) == []  # too short for a warning
    ((first, *_),) = alarms(failsafe, 0.5)
    assert alarms(MOVING, 2 * SETTLE_S) == [(first, False, False)]
    air.station.acknowledge([first])
    assert alarms(MOVING, 0.5) == []
    ((second, *state),) = alarms(failsafe, 0.5)
    assert (second > first, state) == (True, [True, False])
    air.station.acknowledge([second])
    assert alarms(failsafe, 2 * SETTLE_S) == [(second, True, True)]


def test_a_normal_start_leaves_no_alarm_to_acknowledge() -> None:
    air = Airwaves()
    air.status[0] = replace(MOVING, mode="no position", state=LifeState.BOOTING, reason=Reason.GNSS)
    assert [alarm["level"] for alarm in air.run(SILENT_S + RAISE_S + 0.5, every=10)["alarms"]] == ["warning"]
    air.status[0] = replace(MOVING, state=LifeState.READY)
    assert air.run(SETTLE_S + 1.0, every=10)["alarms"] == []


def test_silence_is_an_alarm_unless_the_robot_has_left() -> None:
    air = Airwaves()
    air.run(1.0)
    del air.seals[2], air.status[2]
    lists = air.run(SILENT_S + 1.0)
    assert [(each["robot"], each["text"]) for each in lists["alarms"]] == [(NAMES[2], "not heard for 4 s")]
    assert lists["robots"][2]["speed"] is None
    air.status = dict.fromkeys((0, 1), replace(MOVING, members=((NAMES[2], "left"),)))
    lists = air.run(SETTLE_S + 0.5)
    assert (lists["robots"][2]["activity"], lists["alarms"][0]["active"]) == ("shut down", False)


@pytest.mark.parametrize(
    ("station", "sender", "sealer", "repair"),
    [
        ({}, 1, lambda: Airwaves.sealer(1, KEYS[3]), f"of {NAMES[1]} are refused: the signature does not match"),
        ({}, 1, lambda: Airwaves.sealer(1, KEYS[1], b"other"), "--swarm"),
        ({}, 1, lambda: lambda frame: frame, "--seal"),
        ({}, 1, lambda: seal.Sealer(1, 1, "group", seal.by_group(b"s" * 16, b"swarm")).seal, "--seal"),
        ({}, 3, lambda: Airwaves.sealer(3, KEYS[3]), "world file"),
        ({"sealed": False}, 1, lambda: Airwaves.sealer(1, KEYS[1]), "--seal"),
        ({"expires": 1}, 1, lambda: Airwaves.sealer(1, KEYS[1]), "expired"),
    ],
)
def test_refused_frames_are_explained(station: dict[str, Any], sender: int, sealer: Any, repair: str) -> None:
    air = Airwaves(**station)
    air.seals[sender] = sealer()
    lists = air.run(SILENT_S + 1.0, every=10)
    assert any(repair in alarm["text"] for alarm in lists["alarms"])
    assert sender == 3 or lists["robots"][sender]["activity"] == "its frames are refused"


def test_the_end_of_the_day_raises_no_alarm() -> None:
    air = Airwaves()
    air.status = dict.fromkeys(range(3), replace(MOVING, mode="shuts down", reason=Reason.LEFT))
    air.run(1.0, every=10)
    air.seals, air.status = {}, {}
    lists = air.run(SILENT_S + 1.0)
    assert ([row["activity"] for row in lists["robots"]], lists["alarms"]) == (["shut down"] * 3, [])


def test_statuses_without_frames_are_explained() -> None:
    air = Airwaves()
    air.seals = {}
    assert any("--seal simulated" in alarm["text"] for alarm in air.run(SILENT_S + 0.5)["alarms"])


@pytest.mark.parametrize(("reason", "alarms"), [(Reason.NONE, 1), (Reason.LEFT, 0)])
def test_a_partition_is_an_alarm_unless_the_lone_robot_is_leaving(reason: Reason, alarms: int) -> None:
    air = Airwaves()
    air.linked, air.status[2] = {0, 1}, replace(MOVING, reason=reason)
    assert len(air.run(SILENT_S + RAISE_S + 0.5, every=10)["alarms"]) == alarms


def test_duplicates_and_requests_on_the_radio_raise_no_alarm_but_a_lost_epoch_does() -> None:
    air = Airwaves()
    old = Airwaves.sealer(0, KEYS[0], epoch=0)
    for _ in range(8):
        lists = air.run(1.0, every=10)
        air.station.take_packet(old(b"frame"))
        air.station.take_packet(ORDER + b"request")
    assert lists["alarms"] == []
    air.seals[0] = old
    assert any("older than frames already" in each["text"] for each in air.run(SILENT_S + 1.0, every=10)["alarms"])


@pytest.mark.slow
@settings(deadline=None, max_examples=50)
@given(st.lists(st.tuples(st.sampled_from([b"", seal.MAGIC, seal.MAGIC + b"\1\1"]), st.binary(max_size=120))))
def test_no_packet_puts_a_robot_on_the_map_or_raises(packets: list[tuple[bytes, bytes]]) -> None:
    air = Airwaves()
    air.seals, air.tick = {}, round(SILENT_S * RATE)
    for prefix, rest in packets:
        air.station.take_packet(prefix + rest)
    air.run(0.1)
    assert air.station.moment()["robots"] == [None] * 3


def test_a_new_station_shows_the_orders_of_all_operators_and_who_obeys_them() -> None:
    air = Airwaves()
    fence = Obeyed(3, "carol", "fence", 0, points=((0.0, 0.0), (5.0, 0.0), (0.0, 5.0)))
    halt, resume = Obeyed(4, "bob", "halt", 0), Obeyed(5, "bob", "resume", 0)
    for robot, last in enumerate((resume, resume, halt)):  # the third robot has not received the last order
        air.status[robot] = replace(MOVING, orders=OrdersStatus("", (fence, last), 3))
    found = air.run(0.5)["in_force"]
    assert [(each["author"], each["action"], each["all"], each["robots"]) for each in found] == [
        ("carol", "fence", True, [0, 1, 2]),
        ("bob", "halt", False, [2]),
    ]
    assert found[0]["points"] == [[0.0, 0.0], [5.0, 0.0], [0.0, 5.0]]


def test_a_halt_leaves_at_once_is_repeated_and_raises_an_alarm_without_a_ruling() -> None:
    air = Airwaves()
    air.station.give(["land"], [])
    air.run(0.1)
    air.station.give(["halt"], [])
    alarms = air.run(UNANSWERED_S + 1.0, every=10)["alarms"]
    times, packets = zip(*air.sent[1:], strict=True)
    assert times[0] == pytest.approx(0.1 + 1 / RATE)
    assert (len(set(packets)), len(packets), packets[0] == air.sent[0][1]) == (1, 12, False)
    assert [(each["level"], each["text"][:22]) for each in alarms] == [("error", "'halt for all robots' ")]


@pytest.mark.parametrize(
    ("action", "halted", "is_early"), [("land", 0, False), ("halt", 3, False), ("halt", 2, True), ("halt", 0, True)]
)
def test_with_squads_the_alarm_waits_for_the_barrier_unless_a_robot_has_not_halted(
    action: str, halted: int, is_early: bool
) -> None:
    air = Airwaves(world=structs.replace(WORLD, squads=Squads(size=4, barrier_s=12.0)))
    air.station.give([action], [])
    air.status |= dict.fromkeys(range(halted), replace(MOVING, mode="halted by alice", reason=Reason.HALTED))
    assert bool(air.run(UNANSWERED_S + 1.0, every=10)["alarms"]) == is_early
    assert len(air.run(12.0 + RAISE_S, every=10)["alarms"]) == 1


@pytest.mark.parametrize(
    ("fields", "texts"),
    [
        ({"recorder_fault": "", "reports": (LogStatus("rover_1", 1, 0, 0, ""),)}, []),
        ({"recorder_fault": "No space left"}, ["the flight recorder cannot write: No space left"]),
        ({"reports": (LogStatus("", 1, 0, 0, "", stopped="the log is damaged"),)}, ["the log is damaged"]),
    ],
)
def test_a_recorder_or_a_log_that_fails_raises_an_alarm(fields: dict[str, Any], texts: list[str]) -> None:
    air = Airwaves()
    air.status[1] = replace(MOVING, **fields)
    alarms = air.run(SILENT_S + RAISE_S + 1.0, every=10)["alarms"]
    assert [(each["robot"], each["text"]) for each in alarms] == [(NAMES[1], text) for text in texts]


@pytest.mark.parametrize(
    ("request_", "problem"),
    [
        (ActionRequest("fly"), "no action 'fly'"),
        (ActionRequest("paint", values={"colour": "red"}), "exactly one robot"),
        (ActionRequest("paint", ("rover_9",), values={"colour": "red"}), "no robot 'rover_9'"),
        (ActionRequest("paint", (NAMES[0],), values={"colour": "mauve"}), "must be one of red"),
    ],
)
def test_an_incomplete_action_is_not_run(request_: ActionRequest, problem: str) -> None:
    station, colour = Airwaves().station, ActionField("colour", "Colour", ("red",))
    station.actions.append(Action("paint", "Paint", "", lambda asked: asked.values["colour"], "robot", (colour,)))
    with pytest.raises(InputError, match=problem):
        station.act(request_)
    assert station.act(ActionRequest("paint", (NAMES[0],), values={"colour": "red"})) == "red"


def beyond_range(air: Airwaves, seconds: int, status: Status, via: int | None = 0) -> Any:
    """Run with the third robot out of range, whose status is relayed once a second and takes 0.5 s."""
    air.seals.pop(2, None)
    air.status.pop(2, None)
    for _ in range(seconds):
        air.station.take_report(2, status, 0.5, via)
        lists = air.run(1.0)
    return lists


def test_a_relayed_robot_is_shown_with_its_age_and_raises_an_alarm_once_its_reports_end() -> None:
    air = Airwaves()
    air.run(4.0)
    assert air.station.indirect() == []
    far = replace(MOVING, reference=np.array([40.0, 1.0, 2.5]), velocity=np.ones(3), held=(NAMES[1], "stranger"))
    lists = beyond_range(air, 8, far)
    row, moment = lists["robots"][2], air.station.moment()
    assert (row["activity"], row["age"], row["via"], row["stale"]) == ("moving", 1.5, NAMES[0], False)
    assert (moment["robots"][2], moment["links"]) == ([40.0, 1.0, 2.5, None, 1.5, 0], [(0, 1), (1, 2)])
    assert (lists["alarms"], air.station.indirect(), list(air.station.running())) == ([], [2], NAMES)
    lists = air.run(3.0)
    assert lists["robots"][2]["stale"]
    assert [alarm["text"] for alarm in lists["alarms"]] == ["not heard for 4 s"]


def test_a_robot_in_a_dead_spot_is_listed_with_a_halt_and_raises_an_alarm_only_once_it_must_have_stopped() -> None:
    control = msgspec.structs.replace(WORLD.control, separation="scanner", unheard_s=10.0)
    air = Airwaves(world=msgspec.structs.replace(WORLD, control=control))
    air.linked = set()
    air.run(4.0)
    del air.seals[2], air.status[2]
    lists = air.run(6.0)
    assert (lists["alarms"], lists["robots"][2]["activity"]) == ([], "not heard for 6 s; it may be moving")
    assert air.station.give(["halt"], []) == ""
    assert air.run(0.5)["orders"][0]["apart"] == [NAMES[2]]
    assert [each["robot"] for each in air.run(6.0)["alarms"] if each["robot"]] == [NAMES[2]]


def test_frames_take_precedence_over_reports() -> None:
    air = Airwaves()
    air.run(1.0)
    air.station.take_report(2, replace(MOVING, charge=0.5), 0.0, 0)
    assert air.station.moment()["robots"][2][:2] == [2.0, 0.0]
    row = air.station.lists()["robots"][2]
    assert (row["charge"], row["via"]) == (0.5, None)


@pytest.mark.parametrize(("x", "via"), [(0.0, None), (float("nan"), 0)])
def test_a_report_without_a_position_puts_no_robot_on_the_map(x: float, via: int | None) -> None:
    air = Airwaves()
    booting = replace(MOVING, mode="no odometry", state=LifeState.BOOTING, reference=np.full(3, x))
    assert beyond_range(air, 1, booting, via)["robots"][2]["activity"] == "no odometry"
    assert air.station.moment()["robots"][2] is None


def test_one_robots_status_tells_who_is_out_of_range_and_only_a_missed_deadline_is_an_alarm() -> None:
    air, rings = Airwaves(), ((0, 0, 900, 0, 900, 200, 0, 200),)
    held = Territory(1, 4, ClaimStage.HELD, 0, (1000, 500, 0), (1000, 500, 0), rings, 20 * RATE, pack_ids([0, 2]))
    del air.seals[1], air.status[1]  # it has left before the station started, and the others were linked through it
    air.linked, air.status[0] = set(), replace(MOVING, claims=((1, 4, ClaimStage.HELD),))
    assert air.run(1.0)["territories"][0]["area"] == "an area that is not received yet"
    air.status[0] = replace(air.status[0], territories=(held,))
    air.status[2] = replace(MOVING, claims=((1, 3, ClaimStage.RELEASED),))  # outdated
    lists = air.run(9.0)
    [entry] = lists["territories"]
    assert (entry["text"], entry["place"], entry["rings"][0][2]) == ("out of range; due in 10 s", [1, 0.5], [9, 2])
    assert (lists["alarms"], lists["robots"][1]["level"]) == ([], "idle")
    assert air.station.give(["halt"], []) == ""
    assert air.run(0.5)["orders"][0]["apart"] == [NAMES[1]]
    [overdue] = [each for each in air.run(10.5)["alarms"] if each["robot"]]
    area = "18 m^2 within x 0.0 to 9.0 m, y 0.0 to 2.0 m (claim 4)"
    assert (overdue["level"], overdue["text"]) == (
        "error",
        f"out of range; overdue by 1 s: search its territory of {area}",
    )
    air.status[2] = replace(MOVING, claims=((1, 4, ClaimStage.RELEASED),))  # silence is a fault again
    lists = air.run(0.5)
    assert (lists["territories"], lists["robots"][1]["activity"]) == ([], "never heard")
