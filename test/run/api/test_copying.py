"""A copy of a simulation continues like the original, to the bit, and is independent of it."""

from __future__ import annotations

import copy
import os
import pickle
import random
import subprocess
import sys
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import yaml
from python_path import python_path

import swarm_consensus as sc
from swarm_consensus.errors import SwarmError
from swarm_consensus.run.run_record import Run

WORLD: dict[str, Any] = {
    "file_version": 1,
    "name": "trio",
    "bounds_m": [[-5, -5], [5, 5]],
    "radio": {"range_m": 20, "loss": 0.2},
    "control": {"rate_hz": 10},
    "robots": [
        {"name": name, "vehicle": "rover", "position_m": [0, y]} for name, y in zip("abc", (-2, 0, 2), strict=True)
    ],
    "duration_s": 3,
}
TASKS = WORLD | {
    "mission": {"behaviour": "tasks"},
    "agreement": {"election_s": 1.0, "heartbeat_s": 0.2, "delay_s": 0.2},
    "control": {"rate_hz": 10, "lost_after_s": 2},
    "duration_s": 20,
}


def result(sim: sc.Simulation) -> tuple[Any, ...]:
    """Run to the end, and return all that does not depend on the clock."""
    verdict = sim.run()
    metrics = {key: value for key, value in verdict.metrics.items() if key not in ("wall_s", "real_time_factor")}
    return metrics, verdict.expectations, {name: each.tobytes() for name, each in sim.series().items()}


class Dice:
    """A random policy that counts its calls, and returns the same array each time."""

    def __init__(self) -> None:
        self.rng, self.calls, self.velocity = np.random.default_rng(), 0, np.zeros(2)

    def __call__(self, _: sc.Situation) -> sc.PreferredVelocity:
        self.calls += 1
        if self.calls == 20:
            raise KeyError("once")
        self.velocity[:] = self.rng.normal(0.2, 0.1, 2)
        return sc.PreferredVelocity(self.velocity, arrived=False)


def unseeded(_: sc.Situation) -> sc.PreferredVelocity:
    return sc.PreferredVelocity(np.array([random.random(), 0.0]), arrived=False)


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("physics", ["kinematic", "pybullet", "mujoco"])
def test_a_copy_continues_like_the_original_and_apart_from_it(physics: Any) -> None:
    if physics != "kinematic":
        pytest.importorskip(physics)
    sim, velocities = sc.Simulation(WORLD, physics=physics), np.zeros((3, 2))
    sim.reset(seed=5)
    for step in range(15):
        velocities += 0.02  # the caller's array changes after each step
        sim.step(velocities)
        if step % 4 == 0:
            sim.verdict()
    twin, other = copy.deepcopy(sim), pickle.loads(pickle.dumps(sim))
    assert twin.state.positions.tolist() == sim.state.positions.tolist()
    other.step(-velocities)
    expected = result(sim)
    sim.close()
    assert result(copy.deepcopy(twin)) == result(twin) == expected != result(other)


@pytest.mark.release
def test_a_pickle_continues_in_another_process_without_the_world_file(tmp_path: Path) -> None:
    (tmp_path / "world.yaml").write_text(yaml.safe_dump(WORLD | {"mission": {"behaviour": "external"}}))
    sim = sc.Simulation(tmp_path / "world.yaml")
    sim.step(goals={"a": (3, -2)}, plans={"b": [[0, 0], [2, 0]]})
    for _ in range(10):
        sim.step(commands={"b": [0.3, 0, 0, 0.1]})
    (tmp_path / "world.yaml").unlink()
    code = "import pickle, sys; print(pickle.load(sys.stdin.buffer).run().metrics['trajectory_sha256'])"
    variables = os.environ | python_path(Path(sc.__file__).parents[1]) | {"SWARM_COMPILED": "0"}
    found = subprocess.check_output([sys.executable, "-c", code], input=pickle.dumps(sim), env=variables)
    assert found.decode().strip() == sim.run().metrics["trajectory_sha256"]
    assert sim.state.positions[0, 0] > 0.3


@pytest.mark.slow
def test_a_random_policy_is_copied_and_not_asked_again() -> None:
    policy = Dice()
    sim = sc.Simulation(WORLD, policy=policy)
    with pytest.raises(KeyError):
        sim.run()
    sim.step()
    calls = policy.calls
    twin, its_policy = copy.deepcopy((sim, policy))
    assert its_policy.calls == policy.calls == calls
    found = result(twin)
    assert policy.calls == calls < its_policy.calls
    assert result(sim) == found


@pytest.mark.release
def test_tasks_are_copied_and_no_action_is_executed_again() -> None:
    asked = []
    sim = sc.Simulation(TASKS, executor=lambda request: asked.append(request.task) or len(asked) > 1 or None)
    task = {"name": "first", "stops": [{"at_m": np.array([0.5, 0.0]), "action": "ring"}]}
    sim.submit(task)
    task["name"] = "dropped"
    sim.submit(task)
    sim.cancel("dropped")
    while len(asked) < 2:
        sim.step()
    sim.submit({"name": "second", "stops": [{"at_m": [0.5, 2]}]})
    twin = copy.deepcopy(sim)
    assert twin.tasks() == sim.tasks()
    assert result(twin) == result(sim)
    assert (asked, twin.verdict().metrics["tasks_done"]) == (["first", "first"], 2)


def test_a_refused_first_step_and_a_close_are_copied() -> None:
    sim = sc.Simulation(WORLD | {"mission": {"behaviour": "external"}})
    with pytest.raises(sc.InputError, match="refused"):
        sim.step(goals={"a": (50, 0)})
    sim.step()
    sim.close()
    twin = copy.deepcopy(sim)
    assert twin.state.time == 0.1
    with pytest.raises(SwarmError, match="is closed"):
        twin.step()


@pytest.mark.slow
def test_a_copy_that_differs_is_refused() -> None:
    sim = sc.Simulation(WORLD | {"mission": {"behaviour": f"{__name__}:unseeded"}})
    sim.run()
    with pytest.raises(SwarmError, match="not deterministic"):
        copy.deepcopy(sim)


@pytest.mark.slow
def test_the_stored_inputs_are_about_as_large_as_their_numbers() -> None:
    sim, rng = sc.Simulation(WORLD | {"duration_s": 10}), np.random.default_rng(0)
    empty = len(pickle.dumps(sim))
    while not sim.done:
        sim.step(rng.normal(size=(3, 3)))
    assert len(pickle.dumps(sim)) - empty < 2 * 100 * 9 * 8  # twice 100 steps of 9 doubles


@pytest.mark.slow
def test_results_are_as_true_as_held(tmp_path: Path) -> None:
    failing, passing = (sc.Simulation(WORLD | {"expect": {"min_separation_m": least}}) for least in (1.9, 0.5))
    assert not passing.verdict()  # it is not complete
    while not failing.done:
        failing.step({"a": [0, 1]})
    verdicts = [failing.verdict(), passing.run()]
    assert [bool(each) for each in verdicts] == [bool(each.expectations[0]) for each in verdicts] == [False, True]
    assert [bool(Run(each, tmp_path)) for each in verdicts] == [False, True]


@pytest.mark.slow
def test_an_added_robot_has_a_name_and_can_be_steered_by_it() -> None:
    added = {"name": "new", "vehicle": "rover", "position_m": [-4, 0], "added": True, "joins_s": 1}
    world = WORLD | {"robots": [*WORLD["robots"], added], "mission": {"behaviour": "external"}}
    parking = [[[-5, -5], [-3, -5], [-3, 5], [-5, 5]]]
    sim = sc.Simulation(
        world | {"control": {"starts": "anywhere", "rate_hz": 10}, "parking_m": parking, "duration_s": 8}
    )
    assert sim.state.names == ("a", "b", "c", "new")
    sim.step(np.zeros((4, 3)))
    sim.step(commands=np.zeros((4, 4)))
    while not sim.done:
        sim.step({"new": [0.3, 0]})
    assert sim.state.positions[3, 0] > -3.8
