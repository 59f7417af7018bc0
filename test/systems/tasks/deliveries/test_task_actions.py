"""A robot requests an action only while the log keeps the task for it, and never gives a load back."""

import json
from types import SimpleNamespace
from unittest.mock import patch

import pytest
from experiments.task_runs import boards, delivery, unrecorded, world

from swarm_consensus import Simulation
from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.rovers.trip import Trip
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.client import TaskClient
from swarm_consensus.systems.tasks.board.history import TaskHistory
from swarm_consensus.systems.tasks.component import TasksComponent
from swarm_consensus.systems.tasks.model.parts import Part

SILENT = SimpleNamespace(is_alive=lambda *_: False, place_of=lambda _: None)  # no holder sends a keep-alive


def test_the_lease_of_a_task_ends_by_the_holders_own_clock():
    lease, part = LeaseSettings(), Part(0, 1, "bot_1", token=1, renewed=10)
    client, held = (
        TaskClient(board := TaskBoard(), TaskHistory(board, MemoryDisk()), lease, [], 1000, lambda _: "", SILENT),
        [],
    )
    for tick in range(1, 100):
        client.begin(tick)
        held += [tick] * client.has_lease(part)
    assert held == list(range(10, 10 + lease.hold_ticks))


@pytest.mark.parametrize(
    ("area", "due", "renewed", "counts_from"),
    [(None, 100, 10, 100), (None, 100, 103, 103), (None, 0, 10, 105), ("field", 100, 10, 105)],
    ids=["overdue", "heard since", "not apart", "survey"],
)
def test_election_restarts_a_lease_but_not_the_time_for_which_a_delivery_is_overdue(area, due, renewed, counts_from):
    lease, board, proposed, tick = LeaseSettings(), TaskBoard(), [], 104
    entry = SimpleNamespace(task=SimpleNamespace(area=area, stops=()))
    board.held["bot_1"] = entry, Part(0, 1, "bot_1", token=1, renewed=renewed, due=due)
    client = TaskClient(board, TaskHistory(board, MemoryDisk()), lease, [], 1000, lambda _: "", SILENT)
    client.submit = proposed.append
    while not proposed and tick < 1000:
        tick += 1
        client.begin(tick)
        client.act(leads=True)
    assert tick == counts_from + lease.lease_ticks


def step_until(sim, condition):
    while not condition():
        assert not sim.done
        sim.step()


def loading():
    """Return a run at the tick in which its robot first requests ``load``, and that robot's worker."""
    sim = unrecorded(world([delivery("order", [1, 1.2], [3, 1.2], robots=["bot_1"])], duration_s=40))
    worker = sim._loop.agents[0].part(TasksComponent)._worker
    step_until(sim, lambda: worker._deck.request)
    return sim, worker


@pytest.mark.slow
def test_a_load_is_requested_only_after_the_log_has_recorded_it():
    sim, worker = loading()
    assert boards(sim)[0].held["bot_1"][1].is_loaded
    step_until(sim, lambda: boards(sim)[0].counts["done"])
    sim.step()
    assert worker.execution is None


@pytest.mark.slow
@pytest.mark.source
def test_a_robot_that_is_blocked_with_a_load_keeps_its_task():
    sim, worker = loading()
    step_until(sim, lambda: worker.execution.progress == 1)
    entry, part = boards(sim)[0].held["bot_1"]
    with patch.object(Trip, "obstacle", "a pallet"):
        step_until(sim, lambda: entry.state != "active")
    assert (entry.state, entry.parts, part.is_loaded) == ("stranded", [part], True)


@pytest.mark.slow
def test_the_timeline_of_a_run_covers_each_robot_from_start_to_end():
    sim = Simulation(world([delivery("order", [1, 1.2], [3, 1.2])], duration_s=2))
    sim.run()
    spans = sim.series()["task_spans"]  # robot, task, activity, from and until
    for robot in range(3):
        own = spans[spans[:, 0] == robot]
        assert (own[:, 4] - own[:, 3]).sum() == pytest.approx(2.0, abs=0.25)  # one tick is 0.2 s


@pytest.mark.slow
def test_a_replay_takes_the_task_from_a_robot_that_is_off_without_a_load():
    tasks = [delivery("order", [6, 1.2], [3, 1.2]) | {"robots": ["bot_1"]}]
    sim = Simulation(world(tasks, faults=[{"robot": "bot_1", "crash_s": 7}], duration_s=8))
    sim.run()
    taken, lost = map(json.loads, sim.series()["task_changes"].tobytes().splitlines())
    assert (taken["task"]["owners"], lost["task"], lost["time"]) == (["bot_1"], None, pytest.approx(7, abs=0.25))
