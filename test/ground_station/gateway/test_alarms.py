"""Which stops are alarms, and after how long."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pytest
from experiments.gateway import delivery, depot
from msgspec import structs
from support.zoned_world import zone

from swarm_consensus import Simulation
from swarm_consensus.ground_station.client.alarms import AlarmWatch
from swarm_consensus.ground_station.client.concerns import BLOCKED_S, JOIN_S, RAISE_S, SETTLE_S, STOP_CLASSES
from swarm_consensus.ground_station.client.standstill import SLOW_S, STARVED_S, WAIT_S
from swarm_consensus.robot.messages import Status
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.territory import ClaimStage
from swarm_consensus.systems.charging.status import Docked
from swarm_consensus.systems.shared_log.status import LogStatus
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.model.task import StoredTask, TaskStop
from swarm_consensus.systems.zones.status import ZoneStatus

WORLD = resolve(Options(depot(zones=[zone("gate", 4.5, 0, 6, 2, capacity=1)])))
TASK = StoredTask("crate", (TaskStop(0, 0, stay_ms=400_000),))
ZERO = np.zeros(3)


def status(activity="idle", x=0.0, zones=None, work=None, **fields):
    task = TASK if activity not in ("idle", "charging") else None
    reports = (TaskStatus(activity, task, **work or {}), ZoneStatus(**zones or {}))
    return replace(Status("moving", np.array([x, 0.0, 0.0]), ZERO, ZERO, (), (), (), 0, reports=reports), **fields)


def waits_for(detail, reason=Reason.WAITING):
    return status("travelling", reason=reason, detail=detail)


def first_alarms(fleet, seconds, **control):
    """Return when each cause and robot first has an alarm. `fleet` returns the statuses at a time."""
    world = WORLD if not control else replace_control(control)
    watch, found = AlarmWatch(world), {}
    for now in range(0, round(seconds) + 1, 1 if seconds < 200 else 5):
        for alarm in watch.update(dict(zip("abc", fleet(now), strict=False)), now):
            found.setdefault(" ".join([alarm.cause, *alarm.robots]), now)
    return found


def replace_control(control):
    return structs.replace(WORLD, control=structs.replace(WORLD.control, **control))


def test_every_reason_has_a_class():
    assert set(STOP_CLASSES) == set(Reason)


@pytest.mark.parametrize("reason", Reason)
def test_a_robot_that_stands_with_a_task_is_an_alarm_whatever_its_reason(reason):
    stopped = status("travelling", mode="some text", reason=reason)
    assert first_alarms(lambda _: [stopped], SLOW_S)


@pytest.mark.parametrize(
    ("robot", "alarms"),
    [
        (status(reason=Reason.ARRIVED), {}),
        (status(mode="halted by ada", reason=Reason.HALTED), {}),
        (status(mode="no scan", reason=Reason.NO_SCAN), {"stopped a": RAISE_S}),
        (status(mode="joining", reason=Reason.NO_QUORUM), {"stopped a": JOIN_S}),
        (status(mode="empty", reason=Reason.LOW_BATTERY), {"fault a": 0}),
        (waits_for("a wall", Reason.BLOCKED), {"stopped a": BLOCKED_S, "standstill a": WAIT_S}),
        (status("staying"), {"standstill a": 400 + SLOW_S}),
        (status("charging", charge=0.5), {"standstill a": WAIT_S}),
        (status(charge=0.5, reports=(TaskStatus("charging"), Docked("dock"))), {"standstill a": SLOW_S}),
        (status("charging", charge=1.0), {}),
        (status(zones={"shut": ("gate",)}), {"door_shut a": RAISE_S}),
        (status(work={"open": 2}), {"tasks_not_taken a": WAIT_S}),
        (status(work={"stranded": ("why",), "stranded_on": ("c",)}), {"stranded c": 0}),
        (status(reports=(LogStatus("", 1, 0, 0, ""),)), {"no_leader a": JOIN_S}),
    ],
)
def test_the_time_until_an_alarm(robot, alarms):
    assert first_alarms(lambda _: [robot], 800) == alarms


@pytest.mark.parametrize("reason", [Reason.WAITING, Reason.BLOCKED, Reason.GIVING_WAY])
def test_robots_that_wait_for_each_other_are_an_alarm(reason):
    found = first_alarms(lambda _: [waits_for("b", reason), waits_for("a", reason)], 100)
    assert found == {"standstill a": WAIT_S, "standstill b": WAIT_S}


def test_a_queue_is_no_alarm_while_its_head_gets_on_unless_it_starves():
    def fleet(now):
        at_gate = status("travelling", zones={"awaited": "gate"}, reason=Reason.WAITING)
        return [waits_for("b"), at_gate, status("travelling", now / 10, {"held": ("gate",)})]

    assert first_alarms(fleet, 700) == {"standstill a": STARVED_S, "standstill b": STARVED_S}


@pytest.mark.parametrize("names", [{"detail": "c"}, {"detail": "b", "awaited": ("b", "c")}])
def test_a_robot_that_waits_for_one_that_was_taken_out_asks_for_the_order_again(names):
    waits = status(mode="waiting", reason=Reason.WAITING_FOR_ROBOT, **names)
    assert "awaited c a" not in first_alarms(lambda _: [waits, status(), None], 10)
    assert first_alarms(lambda _: [waits, status(taken_out=("c",)), None], 10) == {"awaited c a": RAISE_S}


def test_a_queue_behind_a_planned_stay_is_no_alarm_but_one_behind_a_parked_robot_is():
    assert first_alarms(lambda _: [waits_for("b"), status("staying")], 400) == {}
    assert first_alarms(lambda _: [waits_for("b"), status()], 400) == {"standstill a": WAIT_S}


@pytest.mark.parametrize(
    ("later", "lasts"), [({}, True), ({"opened": ("gate",)}, False), ({"closed": ("gate",)}, False)]
)
def test_a_shut_door_is_an_alarm_until_it_opens_or_its_zone_is_closed(later, lasts):
    watch = AlarmWatch(WORLD)
    for now in range(40):  # the first robot forgets the door after 10 s, as in a restart
        statuses = {"b": status(zones=later if now == 20 else {}), "a": status(zones={"shut": ("gate",) * (now < 10)})}
        causes = [alarm.cause for alarm in watch.update(statuses, now)]
        assert causes == ["door_shut"] * (now >= RAISE_S and (lasts or now < 21))


def test_shuffling_and_changing_reasons_hide_no_standstill():
    def fleet(now):
        return [
            status("idle" if now % 10 == 9 else "travelling", now % 2 / 2, reason=[Reason.NONE, Reason.ALONE][now % 2])
        ]

    assert list(first_alarms(fleet, 100)) == ["standstill a"]


def test_driving_back_and_forth_is_a_standstill():
    assert list(first_alarms(lambda now: [status("travelling", 1.3 * (now // 10 % 2))], 100)) == ["standstill a"]


def test_moving_about_in_front_of_a_zone_is_a_standstill():
    assert first_alarms(lambda now: [status("travelling", now / 20, {"awaited": "gate"})], 70) == {
        "standstill a": WAIT_S
    }


def test_the_way_to_a_waiting_place_is_no_progress_when_the_robot_briefly_tries_another_route():
    def fleet(now):
        return [status("travelling", min(now / 5, 4), {} if 30 <= now < 35 else {"awaited": "gate"})]

    assert first_alarms(fleet, 70) == {"standstill a": WAIT_S}


def test_waiting_for_a_dock_is_no_alarm_while_another_robot_charges():
    def fleet(now):
        return [status("charging", charge=0.3), status("charging", charge=0.2 + min(now, 900) / 5000)]

    assert min(first_alarms(fleet, 1300).values()) > 900


def test_a_low_battery_is_an_alarm_until_it_charges():
    watch = AlarmWatch(WORLD)
    causes = [watch.update({"a": status(charge=0.1 + 0.01 * (now > 10))}, now) for now in range(20)]
    assert ([each.cause for each in causes[10]], causes[-1]) == (["battery"], [])


@pytest.mark.parametrize(
    ("last", "control", "after"),
    [
        (status("travelling"), {}, RAISE_S),
        (status("travelling"), {"separation": "scanner", "unheard_s": 200}, 200),
        (status(), {"separation": "scanner", "unheard_s": 200}, WAIT_S),  # a parked robot enters no dead spot
        (status(claims=((0, 1, ClaimStage.HELD),)), {"apart_s": 100}, 100 + WAIT_S),
        (status(reason=Reason.LEFT), {}, None),
    ],
)
def test_silence_is_an_alarm_once_no_dead_spot_explains_it(last, control, after):
    found = first_alarms(lambda now: [None if now else last, status()], 300, **control)
    assert found == ({} if after is None else {"silent a": after})


@pytest.mark.parametrize(("position", "after"), [((2.7, 5.0), WAIT_S), ((3.0, 15.0), 450)], ids=["station", "edge"])
def test_a_robot_that_falls_silent_far_from_any_dead_spot_is_reported_before_it_is_overdue(position, after):
    """These are 8.4 and 13.6 m from an access point with a range of 14 m. The first robot blocks a station."""
    watch = AlarmWatch(resolve(Options("pilot")))
    last = status("travelling", reference=np.array([*position, 0.0]))
    alarms = {now: watch.update({"amr_1": None if now else last, "amr_2": status()}, now) for now in range(0, 460, 5)}
    assert min(now for now, raised in alarms.items() if raised) == after


def test_the_alarm_of_a_robot_outlasts_its_silence_and_that_of_a_lost_holder_ends_with_its_cause():
    watch = AlarmWatch(replace_control({"separation": "scanner"}))

    def alarms(now, *fleet):
        return {(e.cause, *e.robots, e.zone) for e in watch.update(dict(zip("ab", fleet, strict=True)), now)}

    failed, witness = status("paused", faulty=True), status(zones={"lost_holders": (("gate", "a"),)})
    assert alarms(0, failed, status()) == {("fault", "a", "")}
    assert alarms(10, None, witness) == {("fault", "a", ""), ("lost_holder", "a", "gate")}
    assert alarms(10 + SETTLE_S, None, status()) == {("fault", "a", "")}
    assert alarms(20, None, status(members=(("a", "away"),))) == set()


@pytest.mark.slow
def test_a_simulation_has_no_alarm_at_work_and_one_for_a_dead_lidar():
    world = depot(tasks=[delivery("one", 1), delivery("two", 2)])
    world["vehicles"]["seeing"] = world["vehicles"]["cart"] | {"scanner": {"beams": 180, "range_m": 4}}
    world["robots"][0] |= {"vehicle": "seeing", "sensors": {"scan_outages": [{"from_s": 12, "until_s": 599}]}}
    with Simulation(world, physics="kinematic") as simulation:
        watch, alarms = AlarmWatch(simulation.scenario), []
        while not alarms and (state := simulation.step()).time < 30:
            alarms = watch.update(dict(zip(state.names, state.status, strict=True)), state.time)
        assert [row.state for row in simulation.tasks()] == ["done", "done"]
    assert [(each.cause, each.robots, each.since_s > 12 + RAISE_S) for each in alarms] == [
        ("stopped", ("bot_0",), True)
    ]


def test_the_last_task_of_a_retired_robot_hides_no_idle_fleet():
    idle = status(work={"open": 1}, members=(("a", "retired"),))
    assert list(first_alarms(lambda now: [None if now else status("travelling"), idle], 70)) == ["tasks_not_taken b"]
