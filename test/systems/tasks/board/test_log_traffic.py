"""What tasks ask of the log."""

import math

import pytest
from experiments.large_fleets import depot, run_shift
from experiments.task_runs import boards, delivery, unrecorded, world

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.tasks.component import TasksComponent

LEASE_S = 12.0  # six of this world's election timeouts


def long_hall(task, **more):
    return unrecorded(world([task], 4, bounds_m=[[0, 0], [40, 6]], radio={"range_m": 60}, duration_s=120, **more))


def log_of(sim, robot=0):
    return sim._loop.agents[robot].part(LogComponent).log_node


def step_until(sim, condition):
    while not condition(boards(sim)[0]):
        assert not sim.done
        sim.step()


def test_the_entries_of_a_delivery_do_not_grow_with_its_length():
    def entries(leg):
        sim = long_hall(delivery("order", [5 + leg, 1], [5 + 2 * leg, 1], robots=["bot_4"]))
        step_until(sim, lambda board: board.counts["done"])
        return log_of(sim).state.log.commit

    assert entries(15.0) == entries(3.0)  # 15 m take two leases


def test_a_load_is_stranded_where_its_robot_was_last_heard():
    sim = long_hall(delivery("order", [6, 1], [38, 1], robots=["bot_4"]), faults=[{"robot": "bot_4", "crash_s": 30}])
    step_until(sim, lambda board: any(part.stranded for _, part in board.held.values()))
    _, part = boards(sim)[0].held["bot_4"]
    assert math.dist(part.place, 100.0 * sim.state.positions[3, :2]) < 50.0 < part.place[0] - 600.0  # cm
    assert sim.state.time < 30.0 + LEASE_S + 2.0  # and the commit


def test_a_robot_whose_log_has_stopped_loses_its_task_although_its_radio_works():
    sim = long_hall(delivery("order", [38, 1], [30, 1]))
    step_until(sim, lambda board: sim.state.time > 15.0 and "bot_4" in board.held)
    log_of(sim, 3)._replica.stopped = StorageError("the disk is full")
    step_until(sim, lambda board: "bot_4" not in board.held)
    assert sim.state.time < 15.0 + LEASE_S + 2.0


def test_a_robot_keeps_its_task_while_its_update_waits_for_a_congested_log():
    sim = long_hall(delivery("order", [10, 1], [12, 1], robots=["bot_4"]))
    step_until(sim, lambda board: board.held)
    token = boards(sim)[0].held["bot_4"][1].token
    log_of(sim, 3)._requests.due = lambda tick: None
    step_until(sim, lambda _: sim.state.time > 3.0 * LEASE_S)
    assert [part.token for _, part in boards(sim)[0].held.values()] == [token]


def test_a_leader_without_a_position_takes_keep_alives():
    sim = long_hall(delivery("order", [38, 1], [30, 1], robots=["bot_4"]))
    step_until(sim, lambda board: board.held)
    token, leader = boards(sim)[0].held["bot_4"][1].token, log_of(sim).recent_leader
    assert leader != 3
    sim._loop.agents[leader].part(TasksComponent).observe = lambda context: None  # as before its first position
    step_until(sim, lambda _: sim.state.time > 2.0 * LEASE_S)
    assert [part.token for _, part in boards(sim)[0].held.values()] == [token]


def test_the_verdict_counts_all_tasks_that_end_in_one_batch_of_the_log():
    stops = [{"at_m": [1 + 1.2 * k, 1.5], "stay_s": 3} for k in range(6)]
    tasks = [{"name": str(k), "robots": [f"bot_{k + 1}"], "stops": [stop]} for k, stop in enumerate(stops)]
    sim = unrecorded(world(tasks, 6, duration_s=40))
    step_until(sim, lambda board: sum(not part.cost for _, part in board.held.values()) == 6)
    queues, resumes = [log_of(sim, robot)._requests for robot in range(6)], sim.state.time + 8.0
    for queue in queues:
        queue.due = lambda tick, due=queue.due: due(tick) if sim.state.time > resumes else None
    step_until(sim, lambda board: board.ended == 6 and sim.state.time > resumes + 4.0)
    assert sim.verdict().metrics["tasks_done"] == 6


@pytest.mark.slow
@pytest.mark.parametrize(
    ("robots", "loss", "duration"), [(50, 0.1, 18.0), pytest.param(128, 0.3, 50.0, marks=pytest.mark.release)]
)
def test_nearly_all_robots_of_a_large_fleet_have_work(robots, loss, duration):
    shift = run_shift(depot(robots, loss, duration))
    assert shift.busy > 0.85
    assert not shift.problems
