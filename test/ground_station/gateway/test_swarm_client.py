"""Submissions are idempotent and events have no gaps, whichever robot or gateway fails."""

from __future__ import annotations

from contextlib import closing
from itertools import pairwise, product
from random import Random
from unittest.mock import patch

import pytest
from experiments.gateway import Depot, delivery, depot, run_shift
from msgspec.structs import replace

from swarm_consensus import InputError
from swarm_consensus.ground_station.client.errors import ConflictError, ForbiddenError, NotFoundError, UnconfirmedError
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.tasks.board import history
from swarm_consensus.systems.tasks.board.board import KEPT, OPEN
from swarm_consensus.systems.tasks.board.signed import submission, title_of
from swarm_consensus.systems.tasks.component import TasksComponent
from swarm_consensus.systems.tasks.evaluation.device import TaskExecutor
from swarm_consensus.systems.tasks.model.status import TaskStatus


@pytest.fixture
def swarm():
    with closing(Depot(depot())) as made:
        yield made


def ends(swarm, client, name):
    swarm.until(lambda: swarm.result(client.find(name)).state not in ("waiting", "active"))


def end_many(swarm, client, count):
    for number in range(count):
        swarm.submit(client, {"name": f"other_{number}", "stops": [{"place": "shelf_1"}], "robots": ["bot_1"]})
    ends(swarm, client, f"other_{count - 1}")
    swarm.until(lambda: client.feed.counts["open"] == 0)


@pytest.mark.slow
def test_a_follower_keeps_working_during_a_stream_of_orders(swarm):
    """It proposes each order too, but the leader commits them faster than a follower can."""
    client = swarm.connect("wms")
    swarm.submit(client, delivery("a"))
    ends(swarm, client, "a")
    row = (swarm.leader + 1) % 3
    for number in range(80):
        swarm.submit(client, {"name": f"t{number}", "stops": [{"place": f"shelf_{row}"}], "robots": [f"bot_{row}"]})
    done = [each.time_s for each in swarm.events(client) if each.kind == "done" and each.task != "a"]
    assert max(after - before for before, after in pairwise([*done, swarm.engine.time])) < 6.0


def test_a_repetition_returns_the_state_and_other_content_is_a_conflict(swarm):
    first, second = swarm.connect("wms"), swarm.connect("ada")
    assert swarm.submit(first, delivery("a", data={"x": 1, "y": 2})).is_new
    assert not swarm.submit(second, delivery("a", data={"y": 2, "x": 1})).is_new
    ends(swarm, first, "a")
    assert swarm.submit(second, delivery("a", data={"x": 1, "y": 2})).task.state == "done"
    with pytest.raises(ConflictError, match="other content"):
        swarm.submit(second, delivery("a", data={"x": 1, "y": 3}))
    assert swarm.actions == {("a", "load"): 1, ("a", "unload"): 1}


def test_two_gateways_with_one_key_submit_at_the_same_moment(swarm):
    clients, names = [swarm.connect("wms"), swarm.connect("wms")], [("a", "a"), ("b", "c")]
    for pair in names:
        futures = [each.submit(each.validator.parse_live(delivery(n))) for each, n in zip(clients, pair, strict=True)]
        assert [swarm.result(each).task.name for each in futures] == list(pair)
    assert sorted(each.name for each in swarm.result(clients[0].tasks())) == ["a", "b", "c"]


def test_a_delivery_has_the_same_events_at_every_gateway(swarm):
    first = swarm.connect("wms")
    swarm.submit(first, delivery("a", robots=["bot_0"], data={"pallet": "<7>"}))
    ends(swarm, first, "a")
    events = swarm.events(swarm.connect("guest"))
    assert [(each.number, each.kind, each.stop, each.detail) for each in events] == [
        (1, "submitted", None, ""),
        (2, "assigned", None, ""),
        (3, "arrived", 0, "shelf_0"),
        (4, "action_begun", 0, "load"),
        (5, "action_ended", 0, "load"),
        (6, "arrived", 1, "belt_0"),
        (7, "action_begun", 1, "unload"),
        (8, "action_ended", 1, "unload"),
        (9, "done", None, ""),
    ]
    assert all(one.time_s <= other.time_s for one, other in pairwise(events))
    assert (events[-1].robot, events[-1].data) == ("bot_0", {"pallet": "<7>"})
    assert swarm.events(first, after=4) == events[4:]


def test_an_event_names_the_dead_robot_that_blocks_a_task(swarm):
    client = swarm.connect("wms")
    swarm.submit(client, {"name": "a", "robots": ["bot_0"], "stops": [{"at_m": [1, 3]}], "priority": 1})
    swarm.engine.switch_off(1)
    swarm.wait(25)
    assert "bot_1" in next(each.detail for each in swarm.events(client) if each.kind == "blocked")


def test_without_a_quorum_nothing_is_acknowledged_and_a_retry_runs_once(swarm):
    client = swarm.connect("wms")
    swarm.wait(8)
    swarm.engine.radio_cut = frozenset([1, 2])
    with pytest.raises(UnconfirmedError, match="no quorum"):
        swarm.submit(client, delivery("a"))
    with pytest.raises(UnconfirmedError, match="no quorum"):
        swarm.result(client.find("a"))
    with pytest.raises(UnconfirmedError, match="no quorum"):
        swarm.result(client.tasks())
    swarm.engine.radio_cut = frozenset()
    swarm.wait(10)
    swarm.submit(client, delivery("a"))
    ends(swarm, client, "a")
    assert swarm.actions == {("a", "load"): 1, ("a", "unload"): 1}


@pytest.mark.parametrize("request_name", ["cancel", "find", "tasks"])
def test_a_lagging_robot_does_not_deny_an_accepted_task(swarm, request_name):
    client = swarm.connect("wms")
    swarm.submit(client, delivery("first"))
    lagging, other = (swarm.leader + 1) % 3, swarm.connect("ada")
    swarm.engine.radio_cut = frozenset({lagging})
    swarm.submit(client, {"name": "a", "stops": [{"place": "shelf_0", "stay_s": 600}]})
    with patch.object(LogComponent, "act"):  # no replica advances
        swarm.engine.radio_cut, swarm.lost = frozenset(), lambda robot: robot != lagging
        assert "a" not in swarm.loop.agents[lagging].part(TasksComponent).board.named
        future = other.tasks() if request_name == "tasks" else getattr(other, request_name)("a")
        with pytest.raises(UnconfirmedError):
            swarm.result(future)


def test_a_gateway_that_hears_only_a_follower_learns_that_a_task_is_unknown(swarm):
    client = swarm.connect("guest")
    swarm.submit(swarm.connect("wms"), delivery("a"))
    follower = (swarm.leader + 1) % 3
    swarm.lost = lambda robot: robot != follower
    swarm.wait(2.0)
    futures = [client.find(f"other_{number}") for number in range(20)]
    swarm.until(lambda: all(each.done() for each in futures))
    assert {type(each.exception()) for each in futures} == {NotFoundError}


def test_a_leader_without_a_majority_does_not_deny_a_task(swarm):
    """It has not noticed that yet, and the others could have elected another."""
    client = swarm.connect("wms")
    swarm.submit(client, delivery("a"))
    leader = swarm.leader
    swarm.lost = lambda robot: robot != leader
    swarm.wait(2.0)
    for robot in {0, 1, 2} - {leader}:
        swarm.engine.switch_off(robot)
    lead = swarm.loop.agents[leader].part(LogComponent).log_node._replica.node.lead
    swarm.until(lambda: not lead.has_lease())
    assert not lead.has_lost_quorum()
    with pytest.raises(UnconfirmedError):
        swarm.result(client.find("b"))


def test_cancelling_twice_is_safe_but_a_task_that_is_done_stays_so(swarm):
    client = swarm.connect("wms")
    swarm.submit(client, {"name": "a", "stops": [{"place": "belt_0", "stay_s": 99}]})
    assert [swarm.result(client.cancel("a")).state for _ in range(2)] == ["cancelled"] * 2
    swarm.submit(client, delivery("b"))
    ends(swarm, client, "b")
    with pytest.raises(ConflictError, match="is done"):
        swarm.result(client.cancel("b"))
    with pytest.raises(NotFoundError):
        swarm.result(client.cancel("c"))


def test_submissions_that_wait_share_an_order_and_each_gets_its_own_result(swarm):
    client, titles = swarm.connect("wms"), []
    client.orders.on_ruling = lambda ruling: titles.append(ruling.action) if ruling.allowed else None
    validator = swarm.loop.agents[0].part(TasksComponent).validator  # they share it
    with patch.object(validator, "problems", lambda task, *_: ["no way"] * (task.name == "c")):
        futures = [client.submit(client.validator.parse_live(delivery(name))) for name in "abcdeefg"]
        swarm.until(lambda: all(each.done() for each in futures))
    assert [str(each.exception() or each.result().is_new) for each in futures] == [
        *("True", "True", "no way", "True"),
        *("True", "False", "True", "True"),
    ]
    assert len(titles) < 6
    assert [each.task for each in swarm.events(client) if each.kind == "submitted"] == list("abdefg")


def test_the_log_takes_all_tasks_of_an_order_or_none(swarm):
    client = swarm.connect("wms")
    swarm.wait(8)
    order = submission(*[client.validator.parse_live(delivery(name)) for name in "aba"])
    assert not swarm.result(client.start(client.orders.order(order, title_of(order)))).allowed
    assert swarm.result(client.tasks()) == []


def test_a_late_repetition_of_empty_leaves_the_next_load_on_board(swarm):
    client = swarm.connect("wms")

    def load():
        return swarm.loop.agents[0].part(TasksComponent).status()["reports"][0].load

    for name in "ab":
        stops = [{"place": "shelf_0", "action": "load"}, {"place": "belt_0", "stay_s": 99, "action": "unload"}]
        swarm.submit(client, {"name": name, "robots": ["bot_0"], "stops": stops})
        swarm.until(load)
        swarm.result(client.cancel(name))
        swarm.result(client.command("empty", "bot_0", "a"))
        swarm.wait(3)
        assert load() == {"a": "", "b": "b"}[name]


def test_reinstate_overrides_only_the_action_that_it_names(swarm):
    client, tasks = swarm.connect("wms"), swarm.loop.agents[0].part(TasksComponent)
    next(each for each in swarm.engine.devices if isinstance(each, TaskExecutor)).callback = lambda _: None
    swarm.submit(client, delivery("a", robots=["bot_0"]))
    swarm.until(lambda: tasks.action)
    swarm.result(client.cancel("a"))
    swarm.until(lambda: tasks.status()["reports"][0].alarm)
    for task in ("", "a"):
        swarm.result(client.command("reinstate", "bot_0", task))
        swarm.wait(2)
        assert (tasks.action is None) == bool(task)


@pytest.mark.slow
@pytest.mark.release
def test_the_most_open_tasks_are_listed_over_a_lossy_radio(swarm):
    client, rng = swarm.connect("guest"), Random(0)
    swarm.lost = lambda _: rng.random() < 0.1
    swarm.wait(8)
    task = client.validator.parse_live(delivery("a", robots=["bot_0"]))
    for agent, number in product(swarm.loop.agents, range(OPEN)):
        agent.part(TasksComponent).board.add(0, replace(task, name=f"order_{number}"))
    assert len(swarm.result(client.tasks())) == OPEN


@pytest.mark.slow
@pytest.mark.release
def test_names_that_no_robot_has_are_given_up_with_an_alarm_and_submissions_go_on(swarm):
    client = swarm.connect("wms")
    swarm.submit(client, delivery("a"))
    ends(swarm, client, "a")
    swarm.wait(2)
    for agent in swarm.loop.agents:  # as after a snapshot with endings that no running robot has applied
        board = agent.part(TasksComponent).board
        board.counts["done"], board.events = board.counts["done"] + KEPT, board.events + KEPT
    swarm.wait(20)
    assert all("lost the names" in each.report_of(TaskStatus).alarm for each in client.statuses().values())
    assert swarm.submit(client, delivery("b")).is_new
    assert not swarm.submit(client, delivery("a")).is_new
    swarm.result(client.command("reinstate", "bot_1", ""))
    swarm.wait(2)
    assert [bool(each.report_of(TaskStatus).alarm) for each in client.statuses().values()] == [True, False, True]


def test_a_robot_can_be_declared_off_the_floor_once_it_is_silent(swarm):
    client = swarm.connect("ada")
    with pytest.raises(NotFoundError):
        swarm.result(client.free_robot("bot_9"))
    swarm.wait(3.0)
    swarm.engine.switch_off(2)
    swarm.until(lambda: "bot_2" in client.statuses()["bot_0"].lost)
    swarm.wait(1.0)
    swarm.result(client.free_robot("bot_2"))
    swarm.until(lambda: client.statuses()["bot_0"].taken_out == ("bot_2",), 5.0)


def test_a_viewer_reads_but_changes_nothing(swarm):
    viewer = swarm.connect("guest")
    swarm.submit(swarm.connect("wms"), {"name": "a", "stops": [{"place": "belt_0", "stay_s": 99}]})
    task = viewer.validator.parse_live(delivery("b"))
    for request in (
        lambda: viewer.submit(task),
        lambda: viewer.cancel("a"),
        lambda: viewer.command("suspend", "bot_0"),
    ):
        with pytest.raises(ForbiddenError, match="guest is viewer"):
            swarm.result(request())
    assert [(each.name, each.state) for each in swarm.result(viewer.tasks())] == [("a", "active")]


def test_a_task_that_the_robots_find_impossible_is_refused_with_their_reason(swarm):
    client = swarm.connect("wms")
    validator = swarm.loop.agents[0].part(TasksComponent).validator  # they share it
    with patch.object(validator, "problems", return_value=["no way"]), pytest.raises(InputError, match="no way"):
        swarm.submit(client, delivery("a"))


def test_a_listener_is_told_of_events_that_are_gone_or_of_another_log():
    with patch.object(history, "EVENTS", 12), closing(Depot(depot())) as swarm:
        client = swarm.connect("wms")
        for name in "ab":
            swarm.submit(client, delivery(name))
            ends(swarm, client, name)
        swarm.wait(1)
        gap, *events = swarm.events(client, after=2)
        assert (gap.kind, gap.number, [each.number for each in events]) == ("gap", 6, list(range(7, 19)))
        assert "events 3 to 6 are no longer kept" in gap.detail
        assert "has no event 99" in swarm.events(client, after=99)[0].detail


@pytest.mark.slow
def test_a_robot_with_a_new_disk_learns_old_names_and_events_from_the_others():
    with closing(Depot(depot(control={"rate_hz": 10, "starts": "anywhere"}))) as swarm:
        client = swarm.connect("wms")
        swarm.submit(client, delivery("a"))
        end_many(swarm, client, 130)
        swarm.engine.switch_off(2)
        swarm.wait(1)
        swarm.engine.switch_on(2, new_computer=True)
        swarm.wait(1)
        agent, events = swarm.loop.agents[2], swarm.events(client)
        renewed = agent.part(TasksComponent).history
        swarm.until(lambda: 0 < renewed.events.end == renewed.events.first_hole)
        assert agent.part(LogComponent).log_node.state.log.snapshot.index > 200
        swarm.lost = lambda robot: robot != 2
        alone = swarm.connect("ada")
        assert swarm.submit(alone, delivery("a")).task.state == "done"
        assert swarm.events(alone) == events

        with patch.object(renewed, "look_up", return_value=history.Lookup(None, is_certain=False)):
            alone.submit(alone.validator.parse_live(delivery("a")))  # it now reaches the log
            swarm.wait(10)
        assert swarm.actions["a", "load"] == 1


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("seed", range(10))
def test_each_acknowledged_order_runs_once_despite_faults_and_blind_retries(seed):
    shift = run_shift(12, seed, fault_s=10.0)
    assert not shift.problems(12)
    assert (shift.repeats > 12, shift.faults.total() > 3) == (True, True)


@pytest.mark.slow
def test_a_task_keeps_its_stops_times_and_data_and_a_new_priority_changes_the_order():
    with closing(Depot(depot())) as swarm:
        client = swarm.connect("wms")
        swarm.result(client.command("suspend", "bot_0"))
        for name in ("first", "second"):
            swarm.submit(
                client, delivery(name, robots=["bot_0"], data={"pallet": 7}, due_s=1 if name == "first" else 99)
            )
        swarm.result(client.prioritise(client.validator.prioritisation({"name": "second", "priority": 5})))
        swarm.wait(2)
        assert [(each.state, each.late) for each in swarm.result(client.tasks())] == [
            ("waiting", True),
            ("waiting", False),
        ]
        swarm.result(client.command("reinstate", "bot_0"))
        swarm.until(lambda: client.feed.counts["done"] == 1)
        swarm.wait(1)
        times = {each.kind: each.time_s for each in swarm.events(client) if each.task == "second"}
        task = swarm.result(client.find("second"))
        assert task in swarm.result(client.tasks())
    assert (task.state, task.priority, task.data, task.late, task.stops_served) == ("done", 5, {"pallet": 7}, False, 2)
    assert [(stop.place, stop.action) for stop in task.stops] == [("shelf_0", "load"), ("belt_0", "unload")]
    assert (task.submitted_s, task.assigned_s, task.ended_s) == (times["submitted"], times["assigned"], times["done"])
    assert "prioritised" in times


@pytest.mark.slow
def test_stops_that_do_not_fit_into_an_answer_come_from_the_board():
    stops = [{"at_m": [4, 5], "stay_s": 900, "action": "x" * 14}] * 20
    with closing(Depot(depot(agreement={"message_bytes": 1000}))) as swarm:
        client = swarm.connect("wms")
        swarm.submit(client, {"name": "long", "stops": stops, "data": {"a": "b" * 40}})
        with patch("swarm_consensus.ground_station.client.questions.RADIO_ROOM", 400):
            assert swarm.result(client.start(client._look_up("long"))).lacks_stops
            assert len(swarm.result(client.find("long")).stops) == 20
