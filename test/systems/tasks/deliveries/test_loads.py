"""Loads, aborts, faults and service, judged by what the executor is asked and by the robots' bodies."""

from __future__ import annotations

from unittest.mock import patch

import numpy as np
import pytest

from swarm_consensus import InputError, Simulation
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.tasks.board.client import TaskClient
from swarm_consensus.systems.tasks.model.deck import Deck
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.worker.reports import Reporter

SIGNED = {"security": {"seal": "group"}, "operators": [{"name": "ada", "role": "administrator"}]}
RESTART = {"robot": "bot_0", "crash_s": 20, "restart_s": 21}
DECK_1 = bytes.fromhex(  # as version 0.5.0 writes it
    "8aa776657273696f6e01a869735f626c616e6bc2a46c6f6164a161a96c6f616465645f617439a6616374696f6ec0a6736572766564930101"
    "01a7737472696b657300a977697468647261776ea0ac77697468647261776e5f6174ffa4686f6d6593cb3ff0000000000000cb3ff0000000"
    "000000cb0000000000000000"
)
BOTH_WAYS = pytest.mark.parametrize("keys", [{}, SIGNED], ids=["unsigned", "signed"])


def order(name, load="load", unload="unload", **keys):
    return {"name": name, "stops": [{"at_m": [2, 1], "action": load}, {"at_m": [4, 1], "action": unload}], **keys}


def depot(tasks, executor, robots=1, **keys):
    world = {
        "file_version": 1,
        "name": "depot",
        "bounds_m": [[0, 0], [6, 6]],
        "vehicles": {"cart": {"kind": "rover", "radius_m": 0.2, "speed_m_s": 0.8}},
        "robots": [{"name": f"bot_{i}", "vehicle": "cart", "position_m": [1, 1 + 2 * i]} for i in range(robots)],
        "places": [{"name": "returns", "at_m": [3, 2.5]}],
        "radio": {"range_m": 30},
        "control": {"rate_hz": 10, "starts": "anywhere"},
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": tasks,
        "duration_s": 200,
    }
    return Simulation(world | keys, physics="kinematic", executor=executor)


class Executor:
    """Notes each request, and gives the `answers` of its action in turn; the last one remains."""

    def __init__(self, **answers):
        self.answers, self.requests = answers, []

    def __call__(self, request):
        self.requests.append(request)
        answers = self.answers.get(request.action, [True])
        return answers.pop(0) if len(answers) > 1 else answers[0]

    @property
    def asked(self):
        return list(dict.fromkeys((each.task, each.action) for each in self.requests))


def until(sim, holds):
    while not holds():
        assert not sim.done, (sim.tasks(), [each and each.text for each in sim.state.status])
        sim.step()


def wait(sim, seconds):
    end = sim.state.time + seconds
    until(sim, lambda: sim.state.time >= end)


def row(sim, name):
    return next((each for each in sim.tasks() if each.name == name), None)


def becomes(sim, name, state):
    until(sim, lambda: row(sim, name) and row(sim, name).state == state)


def report(sim, robot=0):
    status = sim.state.status[robot]
    return (status and status.report_of(TaskStatus)) or TaskStatus("idle")


def test_an_action_begins_at_rest_and_gets_the_data_and_the_name_of_the_place():
    executor, data = Executor(scan=[None]), {"pallet": "<b>P-42</b>", "kg": 12}
    with depot([{"name": "a", "data": data, "stops": [{"place": "returns", "action": "scan"}]}], executor) as sim:
        until(sim, lambda: executor.requests)
        assert np.linalg.norm(sim.state.velocities[0]) < 0.02
        assert (executor.requests[0].data, executor.requests[0].place_name, row(sim, "a").data) == (
            data,
            "returns",
            data,
        )


@BOTH_WAYS
@pytest.mark.parametrize("actions", [("load", "unload"), ("Pick", "DROP")])
def test_the_load_of_a_cancelled_task_bars_the_next_until_the_deck_is_empty(keys, actions):
    executor = Executor()
    with depot([order("a", *actions, priority=1), order("b", *actions)], executor, **keys) as sim:
        until(sim, lambda: report(sim).load)
        sim.cancel("a")
        for _ in range(15):
            wait(sim, 1)
            assert row(sim, "b").state == "waiting"
        assert executor.asked == [("a", actions[0])]
        assert "order empty" in report(sim).alarm
        sim.empty("bot_0")
        becomes(sim, "b", "done")  # the order does not concern the next load


def visit(name, *actions):
    return {"name": name, "stops": [{"at_m": [1.5 + 0.5 * at, 1], "action": each} for at, each in enumerate(actions)]}


@pytest.mark.parametrize("actions", [("pick",), ("load", "deliver")])
def test_tasks_without_an_unloading_stop_leave_no_load(actions):
    """Version 0.4.0 gave these names no meaning."""
    with depot([visit(name, *actions) for name in "abc"], Executor()) as sim:
        until(sim, lambda: [each.state for each in sim.tasks()] == ["done"] * 3)
        assert (report(sim).load, report(sim).alarm) == ("", "")


@pytest.mark.parametrize(
    ("actions", "answers", "load"),
    [
        (("pick",), {"pick": [{"loaded": True}]}, "a"),
        (("pick", "scan"), {"pick": [{"loaded": True}]}, "a"),
        (("pick", "scan"), {"scan": [{"loaded": True}]}, "a"),
        (("pick", "deliver"), {"pick": [{"loaded": True}], "deliver": [{"loaded": False}]}, ""),
        (("pick", "scan"), {"scan": [False]}, "a"),  # it does not end as written
        (("pick", "drop", "pick"), {}, "a"),
    ],
)
def test_what_a_task_leaves_on_board_follows_from_the_executor_and_outlasts_a_restart(actions, answers, load):
    with depot([visit("a", *actions)], Executor(**answers), faults=[RESTART]) as sim:
        until(sim, lambda: row(sim, "a") and row(sim, "a").state in ("done", "failed"))
        assert report(sim).load == load
        until(sim, lambda: sim.state.time > RESTART["restart_s"] + 1)
        assert report(sim).load == load


def test_a_deck_of_version_1_keeps_its_load():
    disk = MemoryDisk()
    disk.files["deck"] = DECK_1
    deck = Deck(disk, 10)
    deck.begin(0, ActiveOrders(None))
    deck.drop_assumed_load("a")
    assert (deck.state.load, deck.state.loaded_at, deck.state.served) == ("a", 57, (1, 1, 1))


@pytest.mark.parametrize("new_computer", [False, True])
def test_a_load_outlasts_its_task_and_a_restart_and_a_task_can_unload_it(new_computer):
    executor, fault = Executor(unload=[False, True]), {"robot": "bot_0", "crash_s": 25, "restart_s": 27}
    tasks = [order("a", robots=["bot_0"]), order("b", robots=["bot_0"], at_s=24)]
    with depot(tasks, executor, 3, faults=[fault | {"new_computer": new_computer}]) as sim:
        becomes(sim, "a", "failed")
        until(sim, lambda: sim.state.time > 45)
        assert (report(sim).load, row(sim, "b").state) == ("a", "waiting")
        sim.submit({"name": "back", "robots": ["bot_0"], "stops": [{"place": "returns", "action": "unload"}]})
        becomes(sim, "b", "done")
    assert executor.asked[2:4] == [("back", "unload"), ("b", "load")]


@pytest.mark.parametrize(("answer", "load"), [(True, "a"), (False, ""), ({"error": "stopped", "loaded": True}, "a")])
def test_a_cancel_aborts_the_action_and_the_robot_stands_until_the_answer(answer, load):
    executor = Executor(load=[None])
    with depot([order("a")], executor) as sim:
        until(sim, lambda: executor.requests)
        place = sim.state.positions[0].copy()
        sim.cancel("a")
        wait(sim, 12)
        assert np.linalg.norm(sim.state.positions[0] - place) < 0.01
        assert (executor.requests[0].abort, executor.requests[-1].abort) == (False, True)
        assert sim.state.status[0].reason is Reason.ACTING
        executor.answers["load"] = [answer]
        until(sim, lambda: np.linalg.norm(sim.state.positions[0] - place) > 0.3)
        assert report(sim).load == load


def test_a_delivery_goes_on_from_a_log_without_loads_and_a_disk_without_a_deck():
    """Version 0.4.0 has stored neither."""
    executor, task = Executor(), order("a", robots=["bot_0"])
    task["stops"].insert(1, {"at_m": [2.5, 2], "stay_s": 8})
    fault = {"robot": "bot_0", "crash_s": 18, "restart_s": 20, "new_computer": True}
    with depot([task], executor, 3, faults=[fault]) as sim:
        with patch.object(Reporter, "_possible_load", return_value=None):
            until(sim, lambda: sim.state.time > 19)
        assert executor.asked == [("a", "load")]
        until(sim, lambda: report(sim).load == "a")
        becomes(sim, "a", "done")
    assert [each.action for each in executor.requests] == ["load", "unload"]


def test_no_load_is_requested_while_the_log_cannot_record_it():
    executor, task = Executor(), order("a", robots=["bot_0"])
    task["stops"][0]["stay_s"] = 3
    with depot([task], executor, 3) as sim:
        until(sim, lambda: report(sim).activity == "staying")
        with patch.object(TaskClient, "update", return_value=False):
            wait(sim, 5)
        assert (report(sim).activity, executor.requests) == ("waiting", [])
        until(sim, lambda: executor.requests)


def test_a_robot_that_a_stop_has_taken_over_comes_to_rest_again_before_its_action():
    executor, task = Executor(), order("a", robots=["bot_0"])
    task["stops"][0]["stay_s"] = 2
    with depot([task], executor, 3) as sim:
        until(sim, lambda: report(sim).activity == "staying")
        with patch.object(TaskClient, "update", return_value=False):
            wait(sim, 3)
            sim._loop.engine.switch_off(2)
            until(sim, lambda: sim.state.status[0].is_stopped)
        until(sim, lambda: executor.requests or not sim.state.status[0].is_stopped)
        assert not executor.requests
        until(sim, lambda: executor.requests)


def test_no_alarm_asks_for_the_load_to_be_taken_off_while_an_action_runs():
    executor = Executor(unload=[None])
    with depot([order("a")], executor) as sim:
        until(sim, lambda: len(executor.asked) == 2)
        sim.cancel("a")
        wait(sim, 3)
        assert (report(sim).load, report(sim).alarm) == ("a", "")
        with pytest.raises(InputError, match="an action is running"):
            sim.empty("bot_0")


@BOTH_WAYS
def test_reinstate_overrides_only_an_overdue_abort_and_the_robot_then_counts_as_loaded(keys):
    executor = Executor(load=[None])
    with depot([order("a")], executor, **keys) as sim:
        until(sim, lambda: executor.requests)
        sim.reinstate("bot_0")
        wait(sim, 3)
        sim.cancel("a")
        until(sim, lambda: executor.requests[-1].abort)
        sim.reinstate("bot_0")
        until(sim, lambda: "order reinstate" in report(sim).alarm)
        sim.reinstate("bot_0")
        until(sim, lambda: sim.state.status[0].reason is not Reason.ACTING)
        assert report(sim).load == "a"


@pytest.mark.parametrize(
    ("answer", "state", "loads"),
    [({"error": "?", "loaded": True}, "done", 1), ({"error": "?", "loaded": False}, "done", 2), (False, "failed", 1)],
)
@pytest.mark.parametrize("new_computer", [False, True])
def test_after_a_restart_in_mid_action_the_executor_tells_what_has_happened(answer, state, loads, new_computer):
    requests, fault = [], {"robot": "bot_0", "crash_s": 14, "restart_s": 16, "new_computer": new_computer}

    def executor(request):
        requests.append(request)
        return answer if request.abort else None if sim.state.time < 15 else True

    with depot([order("a", robots=["bot_0"])], executor, 3, faults=[fault]) as sim:
        becomes(sim, "a", state)
        assert bool(report(sim).load) == (state == "failed")
    assert len({each.key for each in requests if each.action == "load"}) == loads


def test_the_verdict_counts_an_action_whose_result_arrives_before_the_log_is_back():
    faults = [{"robot": f"bot_{i}", "crash_s": 14, "restart_s": 16 + 4 * i} for i in range(2)]

    def executor(request):
        return True if request.abort or sim.state.time > 15 else None

    with depot([order("a", robots=["bot_0"])], executor, 2, faults=faults) as sim:
        becomes(sim, "a", "done")
        assert sim.verdict().metrics["tasks_done"] == 1


@pytest.mark.parametrize(("error", "tried"), [(False, 3), ({"fault": "robot"}, 1)])
def test_a_broken_robot_leaves_service_and_no_order_fails(error, tried):
    failed = set()

    def executor(request):
        failed.update([request.task] * (request.robot == "bot_0"))
        return error if request.robot == "bot_0" else True

    with depot([order(f"o{i}") for i in range(4)], executor, 2) as sim:
        until(sim, lambda: report(sim).done == 4)
        assert len(failed) == tried
        assert "out of service" in report(sim).alarm
        sim.reinstate("bot_0")
        until(sim, lambda: not report(sim).out_of_service)


@pytest.mark.parametrize(
    ("action", "error", "robots"), [("load", False, 2), ("load", {"fault": "task"}, 1), ("paint", False, 1)]
)
def test_another_robot_tries_only_where_that_is_safe(action, error, robots):
    executor = Executor(**{action: [error]})
    with depot([order("a", action)], executor, 2) as sim:
        becomes(sim, "a", "failed")
        assert "may still have the load" not in row(sim, "a").reason
    assert len({each.robot for each in executor.requests}) == len({each.key for each in executor.requests}) == robots


@BOTH_WAYS
def test_a_load_that_a_station_refuses_is_stranded_and_can_be_redirected(keys):
    executor = Executor(unload=[{"error": "the conveyor is full", "fault": "station"}, True])
    with depot([order("a")], executor, **keys) as sim:
        becomes(sim, "a", "stranded")
        assert "the conveyor is full" in row(sim, "a").reason
        with pytest.raises(InputError, match="the nearest names are returns"):
            sim.redirect("a", "retruns")
        sim.redirect("a", "returns")
        becomes(sim, "a", "done")
        assert executor.requests[-1].place_name == "returns"
        assert sim.verdict().metrics["tasks_done"] == 1


def test_a_task_whose_load_was_taken_off_fails_instead_of_delivering_nothing():
    executor = Executor()
    with depot([order("a")], executor) as sim:
        until(sim, lambda: report(sim).load)
        sim.empty("bot_0")
        becomes(sim, "a", "failed")
    assert executor.asked == [("a", "load")]


@BOTH_WAYS
def test_a_suspended_robot_delivers_its_load_and_takes_no_more_even_after_a_restart(keys):
    fault = {"robot": "bot_0", "crash_s": 25, "restart_s": 26}
    with depot([order("a", priority=1), order("b")], Executor(), faults=[fault], **keys) as sim:
        until(sim, lambda: report(sim).load)
        sim.suspend("bot_0")
        until(sim, lambda: sim.state.time > 40)
        assert (row(sim, "a").state, row(sim, "b").state) == ("done", "waiting")
        assert report(sim).out_of_service.startswith("suspended")
        sim.reinstate("bot_0")
        becomes(sim, "b", "done")


@pytest.mark.parametrize("back", [{"order": "reinstate"}, {"order": "behaviour", "behaviour": "tasks"}])
def test_one_order_ends_a_goto_for_good(back):
    orders = {1: {"order": "goto", "place": "returns"}, 12: back, 30: {"order": "suspend"}}
    commands = [{"at_s": at, "operator": "ada", "heard_by": ["bot_0"], "to": ["bot_0"]} | e for at, e in orders.items()]
    with depot([order("a", at_s=6)], Executor(), commands=commands, **SIGNED) as sim:
        until(sim, lambda: sim.state.time > 11)
        assert (report(sim).out_of_service, row(sim, "a").state) == ("it follows an order", "waiting")
        becomes(sim, "a", "done")
        until(sim, lambda: sim.state.time > 32 and np.linalg.norm(sim.state.positions[0, :2] - (1, 1)) < 0.4)
        assert report(sim).out_of_service == "suspended by ada"


def test_a_robot_that_restarts_on_its_way_parks_where_it_first_stood():
    with depot([order("a")], Executor(), faults=[{"robot": "bot_0", "crash_s": 9, "restart_s": 10}]) as sim:
        until(sim, lambda: sim.state.time > 9.5)
        assert sim.state.positions[0, 0] > 1.7
        until(sim, lambda: sim.state.time > 35)
        assert np.linalg.norm(sim.state.positions[0, :2] - (1, 1)) < 0.4


def test_idle_robots_share_out_the_parking_places():
    bays = [[4, 0.8], [5, 2], [5, 5]]
    with depot([], Executor(), 3, places=[{"name": str(at[1]), "at_m": at, "parking": True} for at in bays]) as sim:
        wait(sim, 25)
        assert np.linalg.norm(sim.state.positions[:, None, :2] - np.array(bays), axis=2).min(axis=0).max() < 0.35


@pytest.mark.parametrize(
    ("task", "problem"),
    [
        ({"stops": [{"at_m": [2, 1, 1.57]}]}, "a rover has no altitude; .* heading_rad"),
        ({"stops": [{"place": "return"}]}, r"task.stops\[0\].place is 'return', .* nearest names are returns"),
        ({"stops": [{"place": "returns", "at_m": [1, 1]}]}, "has both place and at_m"),
        ({"stops": [{"action": "load"}]}, "at_m is missing; give it, or the name of a place"),
        (
            {"stops": [{"at_m": [2, 1]}], "data": {"a": "x" * 200}},
            "data takes 208 bytes as JSON, must take at most 200",
        ),
        ({"stops": [{"at_m": [2, 1]}], "data": [1]}, "task.data is"),
    ],
)
def test_bad_tasks_are_refused_with_the_repair(task, problem):
    with depot([], Executor()) as sim, pytest.raises(InputError, match=problem):
        sim.submit({"name": "a"} | task)
