"""Robots share out tasks and survive faults, judged by ground truth. Mutants without the lease or the token fail."""

import json
from unittest.mock import patch

import numpy as np
import pytest
from experiments.task_runs import MUTANTS, boards, checked_run, delivery, random_run, world
from robot.recovery_rig import RATE, Rig

from swarm_consensus import Simulation
from swarm_consensus.rovers.trip import BLOCKED_S, Trip
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.tasks.model.status import TaskStatus

pytestmark = pytest.mark.slow


def visit(name, place, **more):
    return {"name": name, "stops": [{"at_m": place}]} | more


def run_until(sim, ended):
    while not sim.done and len(boards(sim)[0].outcomes) < ended:
        sim.step()
    return boards(sim)[0].outcomes


@pytest.mark.release
def test_nearest_eligible_robot_takes_a_task_and_priority_goes_before_distance():
    tasks = [visit("near", [1, 2], robots=["bot_1"]), visit("urgent", [1, 5], robots=["bot_1"], priority=1)]
    sim = Simulation(world([*tasks, visit("east", [8, 3.5], at_s=6)], robots=5, duration_s=40))
    outcomes = run_until(sim, 3)
    assert {each.name: each.robot for each in outcomes} == {"near": "bot_1", "urgent": "bot_1", "east": "bot_5"}
    assert [each.name for each in outcomes if each.robot == "bot_1"] == ["urgent", "near"]


@pytest.mark.release
def test_robots_queue_for_a_stop_for_longer_than_their_patience_and_then_park(monkeypatch):
    monkeypatch.setattr("swarm_consensus.rovers.trip.BLOCKED_S", 5.0)  # 20 s of waiting for right of way
    tasks = [{"name": name, "stops": [{"at_m": [4.5, 5], "stay_s": stay}]} for name, stay in (("a", 50), ("b", 1))]
    tasks[1]["at_s"] = 15
    sim = Simulation(world(tasks, duration_s=100))
    starts, holders = sim.state.positions.copy(), set()
    while not sim.done:
        sim.step()
        holders |= {(part.token, entry.task.name) for entry, part in boards(sim)[0].held.values() if not part.cost}
    assert sim.verdict().metrics["tasks_done"] == 2
    assert sorted(name for _, name in holders) == ["a", "b"]  # no attempt was given up
    assert np.linalg.norm(sim.state.positions - starts, axis=1).max() < 0.3


@pytest.mark.release
def test_load_of_a_failed_robot_is_stranded_at_its_place_and_other_tasks_go_on():
    tasks = [delivery("order", [1, 2], [8, 5]), visit("other", [8, 3.5], at_s=20)]
    sim = Simulation(world(tasks, faults=[{"robot": "bot_1", "crash_s": 14}], duration_s=45))
    verdict, (entry, part) = sim.run(), boards(sim)[0].held["bot_1"]
    assert (entry.state, verdict.metrics["tasks_done"]) == ("stranded", 1)
    # a renewal every 4 s and a second for its commit, at 0.6 m/s
    assert np.linalg.norm(np.array(part.place) / 100 - sim.state.positions[0, :2]) < 3.0
    assert any("order is stranded on bot_1" in note for note in verdict.notes)


@pytest.mark.release
def test_task_under_a_wreck_fails_visibly_and_blocks_no_other():
    tasks = [visit("blocked", [1, 0.7], at_s=15, priority=1), visit("other", [8, 5], at_s=15)]
    sim = Simulation(world(tasks, faults=[{"robot": "bot_1", "crash_s": 2}], duration_s=260))
    outcomes = run_until(sim, 2)
    assert [(each.name, each.ending) for each in outcomes] == [("other", "done"), ("blocked", "failed")]
    assert "bot_1" in outcomes[1].why
    assert "blocked has failed" in sim.step().status[1].report_of(TaskStatus).warnings()[0]


@pytest.mark.release
def test_idle_robot_lets_out_one_that_is_wedged_between_it_and_a_wreck():
    """The task is done after 38 s, and after 48 s if the wedged robot does not ask for room."""
    sim = Simulation(world([visit("order", [8, 5])], faults=[{"robot": "bot_3", "crash_s": 7.8}], duration_s=44))
    assert [each.robot for each in run_until(sim, 1)] == ["bot_2"]


@pytest.mark.release
def test_robot_whose_scanner_fails_gives_its_task_back():
    content = world([visit("far", [8, 5])], duration_s=70)
    content["vehicles"]["seeing"] = content["vehicles"]["cart"] | {"scanner": {"like": "rplidar_a1"}}
    outage = {"scan_outages": [{"from_s": 7, "until_s": 1000}]}
    content["robots"][2] |= {"vehicle": "seeing", "position_m": [7, 1], "sensors": outage}
    sim, holders = Simulation(content), []
    while not sim.done and not boards(sim)[0].outcomes:
        sim.step()
        holders += boards(sim)[0].held
    assert "bot_3" in holders
    assert boards(sim)[0].outcomes[0].robot in ("bot_1", "bot_2")


@pytest.mark.source
def test_verdict_rejects_a_task_that_only_the_log_has_as_done():
    def arrive_at_once(self, *_):
        self.is_there = True

    with patch.object(Trip, "update", arrive_at_once):
        verdict = Simulation(world([visit("far", [8, 5])], duration_s=12)).run()
    assert [each.name for each in verdict.expectations if not each.held] == ["tasks_falsely_done"]
    assert verdict.metrics["tasks_done"] == 0


@pytest.mark.release
@pytest.mark.parametrize("seed", range(6))  # in the last, the whole fleet loses power
def test_random_faults_lose_and_duplicate_no_task(seed):
    assert random_run(seed).problems == []


def cut_off_holder():
    """Return a world in which the holder is cut off during a stay that outlasts its lease, and is not stopped."""
    tasks = [{"name": "order", "stops": [{"at_m": [1, 2], "stay_s": 20, "action": "inspect"}]}]
    radio = {"range_m": 20, "partitions": [{"from_s": 10, "until_s": 38, "groups": [["bot_1"]]}]}
    return world(
        tasks, radio=radio, control={"rate_hz": 5, "max_age_s": 40, "lost_after_s": 60}, faults=[], duration_s=120
    )


def failed_holder():
    tasks = [visit("order", [8, 5], robots=["bot_2", "bot_3"], at_s=6)]
    return world(tasks, faults=[{"robot": "bot_3", "crash_s": 7.6}], duration_s=70)


@pytest.mark.release
@pytest.mark.parametrize(
    ("content", "mutant", "problem"),
    [
        (cut_off_holder, "no lease", "task_duplicates"),
        pytest.param(cut_off_holder, "no token", "task_duplicates", marks=pytest.mark.source),
        (failed_holder, "no expiry", "unfinished"),
    ],
)
def test_takeover_needs_the_lease_and_the_token(content, mutant, problem):
    result = checked_run(content())
    assert (result.problems, result.counts["done"]) == ([], 1)
    assert result.counts["takeovers"]
    with MUTANTS[mutant]():
        assert any(each.startswith(problem) for each in checked_run(content()).problems)


def test_idle_robot_that_is_stuck_on_the_way_to_its_start_stops_trying():
    rig = Rig(parse(json.dumps(world([visit("order", [1, 2.5])], robots=1)), "hall"))
    scale = rig.agents[0].config.rate / RATE  # the rig counts seconds at its own rate
    assert rig.run(30.0 * scale, until=lambda: rig.places[0, 1] > 2.2)
    assert rig.run(30.0 * scale, until=lambda: rig.places[0, 1] < 2.0)
    rig.held = True
    rig.run((BLOCKED_S + 5.0) * scale)
    rig.held = False
    rig.run(10.0 * scale)
    assert rig.places[0, 1] > 1.4  # it started at 0.7 m
