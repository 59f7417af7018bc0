"""An exception in a shipped system ends no robot: an input is dropped, and a fault in the tick stops the robot."""

from __future__ import annotations

import json
from contextlib import closing
from unittest.mock import patch

import numpy as np
import pytest
from experiments.gateway import Depot, delivery, depot

from swarm_consensus import Simulation
from swarm_consensus.robot.messages import LifeState
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.shield import Shield
from swarm_consensus.systems.operators.commands import Commands
from swarm_consensus.systems.operators.component import OperatorsComponent
from swarm_consensus.systems.operators.feasibility import Feasibility
from swarm_consensus.systems.operators.order_syntax import Fence, Goto, OrderValidator, order
from swarm_consensus.systems.operators.orders import OrderDesk
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.client import TaskClient
from swarm_consensus.systems.tasks.board.history import TaskHistory
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.component import TasksComponent

pytestmark = [pytest.mark.usefixtures("survived_errors"), pytest.mark.slow]
FAILURE = OverflowError("no \ud800 good\0")
FAR = {"name": "far", "stops": [{"at_m": [5.5, 1], "stay_s": 600}], "robots": ["bot_0"]}


def failing(kind, name):
    return patch.object(kind, name, side_effect=FAILURE)


def unsigned(**keys):
    world = {key: each for key, each in depot(1).items() if key not in ("operators", "security")}
    return Simulation(world | {"tasks": [FAR], "duration_s": 60} | keys, physics="kinematic")


def until(sim, holds):
    while not holds():
        assert not sim.done
        sim.step()


def speed(sim):
    return np.linalg.norm(sim.state.velocities[0])


def errors_of(swarm):
    return [agent.parts.systems.errors for agent in swarm.loop.agents]


@pytest.fixture
def swarm():
    with closing(Depot(depot())) as made:
        yield made


@pytest.mark.parametrize(
    ("kind", "name", "what"),
    [
        (TaskHistory, "look_up", "a query"),
        (OrderDesk, "take_request", "a packet"),
        (OperatorsComponent, "hear", "a mes"),
    ],
)
def test_an_input_whose_handler_fails_is_dropped_and_reported_and_the_work_goes_on(kind, name, what):
    with failing(kind, name), closing(Depot(depot(tasks=[delivery("a")]))) as swarm:
        client = swarm.connect("wms")
        client.submit(client.validator.parse_live(delivery("b", 1)))
        swarm.until(lambda: swarm.actions["a", "unload"] and any(each.dropped for each in errors_of(swarm)))
        swarm.step()
        reports = [status for status in client.statuses().values() if status.internal_error]
    assert reports
    for status in reports:
        assert status.internal_error.startswith(f"dropped {what}")
        assert status.internal_error.endswith("OverflowError: no ? good")
        assert dict(status.refused)["internal error"] > 0
        assert not status.faulty


def test_a_request_on_a_topic_whose_handler_fails_is_refused():
    with unsigned() as sim:
        until(sim, lambda: speed(sim) > 0.3)
        agent = sim._loop.agents[0]
        with failing(TaskClient, "queue"):
            agent.subscriptions()["task/cancel"]('{"id": "7", "name": "far"}')
        sim.step()
        (reply,) = map(json.loads, agent.publications()["task/reply"])
        assert (reply["id"], reply["accepted"], "internal error" in reply["reason"]) == ("7", False, True)
        until(sim, lambda: sim.state.positions[0, 0] > 5.0)
        assert [each.name for each in sim.verdict().expectations if not each] == ["internal_errors"]


@pytest.mark.parametrize("hook", ["begin", "act", "observe", "intent", "say"])
def test_a_system_that_fails_once_in_the_tick_stops_the_robot_until_its_restart(hook):
    with unsigned(faults=[{"robot": "bot_0", "crash_s": 12, "restart_s": 13}]) as sim:
        until(sim, lambda: speed(sim) > 0.3)
        with failing(TasksComponent, hook):
            sim.step()
        sim.step()
        stopped_at = sim.state.status[0].reference
        while sim.state.time < 11.5:
            status = sim.step().status[0]
            assert (status.reason, status.faulty) == (Reason.FAULT, True)
            assert status.mode.startswith("stopped until its node is restarted: internal error in ")
            assert np.array_equal(status.reference, stopped_at)
        until(sim, lambda: sim.state.positions[0, 0] > 5.0)


def test_a_drone_that_an_internal_error_has_stopped_lands():
    drone = {"robots": [{"name": "bot_0", "vehicle": "crazyflie", "position_m": [1, 1, 1.5]}], "altitude_m": [0.5, 3]}
    with unsigned(**drone, places=[], sortie={}, control={"rate_hz": 10, "land_after_s": 5}) as sim:
        until(sim, lambda: sim.state.positions[0, 0] > 2.0)
        with failing(TasksComponent, "observe"):
            sim.step()
        until(sim, lambda: sim.state.status[0].state is LifeState.LANDED)
        assert sim.state.positions[0, 0] < 3.0
        sim.run()
        assert sim.state.positions[0, 2] < 0.2


def logs_of(swarm):
    return [agent.part(LogComponent).log_node for agent in swarm.loop.agents]


def restart(swarm, robots=range(3)):
    for switch in (swarm.engine.switch_off, swarm.engine.switch_on):
        for robot in robots:
            switch(robot)
        swarm.step()


def assert_replicas_are_equal(swarm):
    swarm.until(lambda: len({log._machines.index for log in logs_of(swarm)}) == 1)
    assert len({log._machines.snapshot() for log in logs_of(swarm)}) == 1


def breaking(name, is_affected=lambda board: True):
    """Make the board raise when it has half added a task."""
    add = TaskBoard._list

    def broken(board, entry):
        add(board, entry)
        if entry.task.name == name and is_affected(board):
            raise FAILURE

    return patch.object(TaskBoard, "_list", broken)


def test_an_entry_that_most_voters_cannot_apply_is_skipped_by_all_and_stays_so_with_a_repaired_program(swarm):
    client = swarm.connect("wms")
    swarm.submit(client, FAR)
    capable = swarm.loop.agents[2].part(TasksComponent).board
    with breaking("bad", lambda board: board is not capable):
        client.submit(client.validator.parse_live(delivery("bad", 1)))
        swarm.until(lambda: any(log.failed for log in logs_of(swarm)))
        stuck = next(agent for agent in swarm.loop.agents if agent.part(LogComponent).log_node.failed)
        assert stuck.decision.cause.reason is Reason.FAULT
        swarm.clients.remove(client)  # which would repeat it
        swarm.until(lambda: all(log.last_skipped("commands") and not log.failed for log in logs_of(swarm)))
        swarm.wait(3.0)
    for _ in range(2):  # also after a restart
        assert_replicas_are_equal(swarm)
        assert [list(agent.part(TasksComponent).board.named) for agent in swarm.loop.agents] == [["far"]] * 3
        restart(swarm)
        swarm.wait(4.0)


def test_a_skipped_order_halts_the_robots_until_an_operator_resumes_them(swarm):
    """It may have been a restraint."""
    client = swarm.connect("ada")
    swarm.submit(client, FAR)
    with failing(Commands, "_give"):
        client.orders.send(order("fence", Fence([(0, 0), (4, 0), (4, 6), (0, 6)])))
        swarm.until(lambda: all(log.last_skipped("commands") for log in logs_of(swarm)))
        swarm.clients.remove(client)
        restart(swarm)
        swarm.wait(8.0)
    assert all("skipped the order" in agent.decision.cause.text for agent in swarm.loop.agents)
    swarm.connect("ada").orders.send(order("resume"))
    swarm.until(lambda: swarm.engine.truth.position[0, 0] > 5.0)


def test_a_leader_that_alone_cannot_apply_an_entry_gives_way(swarm):
    client = swarm.connect("wms")
    swarm.submit(client, FAR)
    leader = swarm.leader
    board = swarm.loop.agents[leader].part(TasksComponent).board
    with breaking("a", lambda each: each is board):
        client.submit(client.validator.parse_live(delivery("a", 1, robots=[f"bot_{1 + (leader == 1)}"])))
        swarm.until(lambda: logs_of(swarm)[leader].stopped and swarm.leader != leader)
    restart(swarm, [leader])
    swarm.until(lambda: swarm.actions["a", "unload"])
    assert_replicas_are_equal(swarm)
    assert not any(log.last_skipped("commands") for log in logs_of(swarm))


def test_an_entry_that_cannot_be_applied_stops_the_robots_and_is_kept_for_a_repaired_program(swarm):
    """It has taken effect under an earlier program, so it must not be skipped."""
    swarm.submit(swarm.connect("wms"), delivery("a", 1))
    assert_replicas_are_equal(swarm)
    with breaking("a"):
        restart(swarm)
        swarm.until(lambda: any("OverflowError" in log.stopped for log in logs_of(swarm)), 30.0)
        assert all(log.failed for log in logs_of(swarm))
        assert all(agent.decision.cause for agent in swarm.loop.agents)
        assert not any(log.last_skipped("commands") for log in logs_of(swarm))
    restart(swarm)
    swarm.until(lambda: swarm.actions["a", "unload"])
    assert not any(each.text for each in errors_of(swarm))


@pytest.mark.parametrize("check", [Feasibility, OrderValidator], ids=["by the proposer", "by the log"])
def test_an_order_whose_check_raises_is_denied_and_the_next_is_obeyed(swarm, check):
    client, rulings = swarm.connect("ada"), []
    client.orders.on_reply = rulings.append
    swarm.submit(client, delivery("a"))
    with failing(check, "__call__"):
        client.orders.send(order("goto", Goto([3.0, 3.0]), [2]))
        swarm.until(lambda: any(each.index and each.action == "goto" for each in rulings))
        swarm.wait(2.0)
    assert (rulings[-1].allowed, rulings[-1].why) == (False, "it cannot be checked: internal error, OverflowError")
    swarm.submit(client, delivery("b", 1))
    swarm.until(lambda: swarm.actions["b", "unload"])
    assert not any(each.hold for each in errors_of(swarm))


def test_a_task_in_the_log_whose_check_raises_fails_and_the_next_is_done():
    check = TaskValidator.problems

    def problems(validator, task, path="task"):
        if task.name == "far":
            raise FAILURE
        return check(validator, task, path)

    with unsigned(tasks=[FAR, delivery("a")]) as sim, patch.object(TaskValidator, "problems", problems):
        until(sim, lambda: {each.name: each.state for each in sim.tasks()} == {"far": "failed", "a": "done"})
        assert "OverflowError" in next(each.reason for each in sim.tasks() if each.name == "far")


@pytest.mark.source
def test_an_exception_in_the_shield_is_not_survived():
    with unsigned() as sim:
        until(sim, lambda: speed(sim) > 0.3)
        with failing(Shield, "step"), pytest.raises(OverflowError):
            sim.step()
