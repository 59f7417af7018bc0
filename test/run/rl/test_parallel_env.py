"""The PettingZoo environment, and its policies as behaviours."""

from __future__ import annotations

import os
import runpy
import subprocess
import sys
import warnings
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import yaml
from python_path import python_path

import swarm_consensus as sc
from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.run.rl.policy import split

pettingzoo_tests = pytest.importorskip("pettingzoo.test")

EAST, WEST, NORTH, STILL = [1, 0, 0], [-1, 0, 0], [0, 1, 0], [0, 0, 0]
WALL = {"polygon_m": [[3, -1], [4, -1], [4, 1], [3, 1]], "height_m": 3}
FAULTS = [{"robot": "a", "crash_s": 1, "restart_s": 2}, {"robot": "b", "crash_s": 3}]


def world(**changes: Any) -> dict[str, Any]:
    """Two drones side by side at 10 Hz, and a rover north of them."""
    return {
        "file_version": 1,
        "name": "three",
        "bounds_m": [[-20, -4], [20, 8]],
        "radio": {"range_m": 6, "loss": 0.2, "delay_s": 0.1},
        "control": {"rate_hz": 10},
        "robots": [
            {"name": "a", "vehicle": "multirotor", "position_m": [-1, 0, 1]},
            {"name": "b", "vehicle": "multirotor", "position_m": [1, 0, 1]},
            {"name": "c", "vehicle": "rover", "position_m": [0, 3]},
        ],
        "mission": {"behaviour": "go_to", "goals_m": {"a": [-3, 2], "b": [1, 4], "c": [-2, 3]}},
        "duration_s": 5,
    } | changes


def steps(env: Any, act: Callable[[str, Any], Any], seed: int = 0) -> Iterator[tuple[dict[str, Any], ...]]:
    observations, _ = env.reset(seed=seed)
    while env.agents:
        result = env.step({name: act(name, observations[name]) for name in env.agents})
        observations = result[0]
        yield result


def constant(**actions: Any) -> Callable[[str, Any], Any]:
    return lambda name, _: actions.get(name, STILL)


def total(results: list[Any], name: str, key: str) -> float:
    return sum(infos[name][key] for *_, infos in results)


@pytest.mark.slow
@pytest.mark.parametrize("changes", [{}, {"faults": FAULTS}], ids=["plain", "faults"])
def test_it_passes_pettingzoos_api_and_seed_tests(changes: dict[str, Any]) -> None:
    with warnings.catch_warnings():
        warnings.simplefilter("error")  # the API test reports most violations as warnings
        pettingzoo_tests.parallel_api_test(sc.parallel_env(world(**changes)))
        pettingzoo_tests.parallel_seed_test(lambda: sc.parallel_env(world(**changes)))


@pytest.mark.slow
def test_a_seed_determines_the_episodes_after_it_and_they_differ() -> None:
    env, ends = sc.parallel_env(world(duration_s=2)), []
    for seed in (1, None, 1, None):
        list(steps(env, constant(a=NORTH), seed))
        ends.append(env.state().tolist())
    assert ends[0] == ends[2] != ends[1] == ends[3]


@pytest.mark.slow
def test_the_observation_holds_goal_neighbours_and_walls() -> None:
    low = {"polygon_m": [[-3, -1], [-2.5, -1], [-2.5, 1], [-3, 1]], "height_m": 0.2}  # the drones fly above it
    env = sc.parallel_env(world(obstacles=[WALL, low]), neighbours=3, rays=4)
    observations = list(steps(env, constant()))[-1][0]
    assert env.observation_space("b").contains(observations["b"])
    seen = split(observations["b"], neighbours=3)
    near = {"abs": 0.15}  # odometry noise at the start, and the rover's setpoint 0.1 m ahead of its centre
    assert seen.position == pytest.approx([1, 0, 1], **near)
    assert (seen.goal, seen.has_goal) == (pytest.approx([0, 4, 0], **near), 1)
    assert seen.offsets == pytest.approx(np.array([[-2, 0, 0], [-1, 3, -0.94], [0, 0, 0]]), **near)
    assert (seen.known.tolist(), seen.linked[0]) == ([1, 1, 0], 1)
    assert seen.walls == pytest.approx([2, 5, 5, 4], **near)  # the wall, nothing in range twice, the geofence


def test_only_the_nearest_neighbours_are_observed() -> None:
    observations = list(steps(sc.parallel_env(world(duration_s=1), neighbours=1), constant()))[-1][0]
    offsets = split(np.array([observations["a"], observations["b"]]), neighbours=1).offsets
    assert offsets[:, 0, 0] == pytest.approx([2, -2], abs=0.1)


@pytest.mark.parametrize("cut", [True, False])
def test_a_robot_whose_radio_is_cut_does_not_see_the_others_move(cut: bool) -> None:
    partitions = [{"from_s": 1, "until_s": 9, "groups": [["a"]]}] * cut
    env = sc.parallel_env(world(radio={"range_m": 6, "loss": 0.2, "partitions": partitions}), shield=False)
    seen, ends = [], []
    for later in (EAST, NORTH):
        env.reset(seed=0)
        seen.append(np.array([env.step({"b": STILL if step < 10 else later})[0]["a"] for step in range(40)]))
        ends.append(env.state()[6:9])
    assert np.linalg.norm(ends[0] - ends[1]) > 3.0  # 3 s at 1 m/s in two directions at a right angle
    assert np.array_equal(*seen) == cut  # no number of the observation depends on where b really is
    assert (split(seen[0][-1]).ages[0] > 2.9) == cut


def test_a_robot_observes_where_it_believes_to_be() -> None:
    drifting = world()
    drifting["robots"][0]["sensors"] = {"drift_std_m": 0.025, "drift_s": 1}
    env = sc.parallel_env(drifting)
    errors = [split(each[0]["a"]).position - env.state()[:3] for each in steps(env, constant())]
    assert np.abs(errors).max() > 0.03


@pytest.mark.slow
@pytest.mark.parametrize(
    ("actions", "changes", "incident"),
    [
        ({"a": EAST, "b": WEST}, {}, "contacts"),
        ({"b": EAST}, {"obstacles": [WALL]}, "contacts"),
        ({"b": EAST}, {"duration_s": 8}, "lost_links"),
    ],
    ids=["head_on", "wall", "away"],
)
def test_the_shield_prevents_what_happens_without_it(actions: Any, changes: Any, incident: str) -> None:
    on, off = (list(steps(sc.parallel_env(world(**changes), shield=s), constant(**actions))) for s in (True, False))
    assert total(on, "b", "contacts") == total(on, "b", "lost_links") == total(off, "b", "intervention") == 0
    assert total(off, "b", incident) > 0
    assert max(infos["b"]["intervention"] for *_, infos in on[10:]) > 0.5  # it removes most of 1 m/s
    assert sum(each[1]["b"] for each in on) > sum(each[1]["b"] for each in off)


@pytest.mark.slow
def test_a_link_behind_a_wall_that_blocks_the_radio_is_lost() -> None:
    wall = {"polygon_m": [[-0.1, -3], [0.1, -3], [0.1, -1], [-0.1, -1]], "height_m": 3}
    behind = world(obstacles=[wall], radio={"range_m": 12, "walls": "block"}, duration_s=3)
    results = list(steps(sc.parallel_env(behind, shield=False), constant(a=[0, -1, 0], b=[0, -1, 0])))
    assert total(results[:8], "a", "lost_links") == 0 < total(results, "a", "lost_links")


def test_a_free_action_is_unchanged_and_earns_its_progress() -> None:
    env = sc.parallel_env(world(duration_s=4, radio={"range_m": 12}))
    results = list(steps(env, constant(b=[0, 0.5, 0])))
    assert total(results[10:], "b", "intervention") == 0
    assert split(results[-1][0]["b"]).velocity == pytest.approx([0, 0.5, 0])
    assert sum(each[1]["b"] for each in results[20:]) == pytest.approx(2 * 0.5, abs=0.05)  # 2 s at 0.5 m/s


def test_a_user_gives_the_reward_per_robot_or_for_all() -> None:
    for reward, expected in ((lambda step: step.positions[:, 0], [-1, 1, 0]), (lambda _: 2, [2, 2, 2])):
        rewards = next(steps(sc.parallel_env(world(), reward=reward), constant()))[1]
        assert list(rewards.values()) == pytest.approx(expected, abs=0.05)


def test_a_robot_that_restarts_stays_an_agent_and_one_that_does_not_terminates() -> None:
    results = list(steps(sc.parallel_env(world(faults=FAULTS)), constant()))
    assert [step for step, each in enumerate(results, 1) if not each[4]["a"]["powered"]] == list(range(10, 20))
    assert not results[15][0]["a"].any()
    assert results[25][0]["a"].any()
    ends = [(step, name) for step, each in enumerate(results, 1) for name, ended in each[2].items() if ended]
    assert (ends, results[-1][3]) == ([(30, "b")], {"a": True, "c": True})


def test_a_non_finite_action_stops_the_robot() -> None:
    results = list(steps(sc.parallel_env(world(duration_s=2)), constant(a=[np.nan, 1, 0], b=[np.inf, 1, 0])))
    observations, _, _, _, infos = results[-1]
    assert infos["a"]["held"] == infos["b"]["held"] == "fault"
    assert split(observations["a"]).position == pytest.approx([-1, 0, 1], abs=0.05)


@pytest.mark.parametrize(
    ("options", "actions", "message"),
    [
        ({"shield": "off"}, {}, "shield is 'off', must be True or False"),
        ({"neighbours": -1}, {}, "neighbours is -1, must be a whole number"),
        ({"physics": "bullet"}, {}, "physics is 'bullet'"),
        ({"reward": 1}, {}, "reward is 1, must be a function"),
        ({"reward": lambda step: step.positions}, {}, r"shape \(3, 3\), must be \(3,\)"),
        ({"reward": lambda _: None}, {}, "must be finite"),
        ({}, {"a": [1, 0]}, r"a: the action is \[1, 0\], must be 3 numbers"),
        ({}, {"aa": STILL}, "no such agent; did you mean 'a'"),
        ({}, [STILL] * 3, "must be a dict"),
    ],
)
def test_bad_input_is_refused(options: dict[str, Any], actions: Any, message: str) -> None:
    def use() -> None:
        env = sc.parallel_env(world(), **options)
        env.reset()
        env.step(actions)

    with pytest.raises(InputError, match=message):
        use()


def test_a_step_outside_an_episode_asks_for_a_reset() -> None:
    env = sc.parallel_env(world(duration_s=1))
    with pytest.raises(SwarmError, match="call reset"):
        env.step({})
    list(steps(env, constant()))
    with pytest.raises(SwarmError, match="call reset"):
        env.step({})


def test_without_the_extra_the_error_says_how_to_install_it(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delitem(sys.modules, "swarm_consensus.run.rl.environment", raising=False)
    monkeypatch.setitem(sys.modules, "pettingzoo", None)
    with pytest.raises(SwarmError, match=r"needs pettingzoo: pip install '.\[rl\]'"):
        sc.parallel_env("swap")


POLICY = """
import numpy as np
import swarm_consensus as sc

WEIGHTS = np.random.default_rng(0).normal(size=(3, 54))  # every number of the observation affects the action

def policy(observation):
    return observation[6:9] + np.sin(0.2 * WEIGHTS @ observation)

Learned = sc.as_behaviour(policy)
"""
RUN_WITHOUT_THE_EXTRA = """
import sys
sys.modules.update(pettingzoo=None, gymnasium=None)
from swarm_consensus.cli import main
sys.exit(main("run world.yaml --seed 3 --transport memory --physics kinematic --out run".split()))
"""


@pytest.mark.release
def test_swarm_run_without_pettingzoo_gives_the_trajectory_of_the_environment(tmp_path: Path) -> None:
    trained_in = world(obstacles=[WALL], faults=[{"robot": "c", "crash_s": 2, "restart_s": 3}], duration_s=10)
    mission = trained_in["mission"] | {"behaviour": "mine:Learned"}
    (tmp_path / "world.yaml").write_text(yaml.safe_dump(trained_in | {"mission": mission}))
    (tmp_path / "mine.py").write_text(POLICY)
    variables = os.environ | python_path(Path(sc.__file__).parents[1])
    command = [sys.executable, "-c", RUN_WITHOUT_THE_EXTRA]
    run = subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True, check=False)
    assert run.returncode == 0, run.stdout + run.stderr
    policy, path = runpy.run_path(str(tmp_path / "mine.py"))["policy"], []
    env = sc.parallel_env(trained_in, reward=lambda step: path.append(step.previous) or 0.0)
    results = list(steps(env, lambda _, observation: policy(observation), seed=3))
    with np.load(tmp_path / "run" / "series.npz") as series:
        assert np.array_equal(series["path"], np.array(path, dtype=series["path"].dtype))
    assert np.linalg.norm(np.diff(path, axis=0), axis=2).sum(axis=0).min() > 1.0  # m travelled
    assert sum(total(results, name, "intervention") for name in "abc") > 0
