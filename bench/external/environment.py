"""Agent steps per CPU second of the PettingZoo environment, beside gym-pybullet-drones and mpe2's simple_spread.

An agent step is one agent's share of one call of ``step``, with its observation and reward:

- Ours: one control period of a multirotor: its whole tick (frames, links, safety filter), a radio with 10 % packet
  loss, noisy odometry, physics and contacts. Rigid bodies take 240 physics steps per simulated second.
- gym-pybullet-drones' ``VelocityAviary``: one step of its PID controller and 5 PyBullet steps, as in its example
  ``pid_velocity.py``. That is 48 Hz, so ours runs at 48 Hz too, and also at its default of 20 Hz with 12 physics steps.
- ``simple_spread``: one Euler step of a point in the plane, with contact forces, as many landmarks as agents, and
  continuous actions. Its observation lists the 4 nearest agents and landmarks, or by default all of them.

All get uniformly random actions that change every 20 steps. The runs are interleaved, resets and warm-up are not
counted, and each number is the median of the turns. The other environments are optional; put them on PYTHONPATH::

    pip install --target DIR --no-deps mpe2 pygame-ce transforms3d "setuptools<81"
    git clone https://github.com/utiasDSL/gym-pybullet-drones && cp -r gym-pybullet-drones/gym_pybullet_drones DIR
"""

from __future__ import annotations

import contextlib
import io
import math
import statistics
import time
import warnings
from collections.abc import Callable
from functools import partial
from importlib.util import find_spec
from typing import Any

import numpy as np
from _support import store
from rich.console import Console
from rich.table import Table

from swarm_consensus import compiled, parallel_env

COUNTS = (10, 50)
TURNS = 5
HOLD = 20  # steps for which an action is repeated
SPACING = 2.0  # m, between drones at the start


def grid(count: int) -> list[list[float]]:
    """Return the start positions of the drones, m."""
    side = math.ceil(math.sqrt(count))
    return [[SPACING * (k % side), SPACING * (k // side), 1.5] for k in range(count)]


def timed(env: Any, count: int, draw: Callable[[], Any], warm_up: int, steps: int) -> float:
    """Return the agent steps per CPU second, and close the environment."""
    env.reset(seed=0)
    actions = [action for _ in range((warm_up + steps) // HOLD) for action in [draw()] * HOLD]
    for action in actions[:warm_up]:
        env.step(action)
    begin = time.process_time()
    for action in actions[warm_up:]:
        env.step(action)
    taken = time.process_time() - begin
    env.close()
    return count * steps / taken


def sampler(env: Any) -> Callable[[], dict[str, Any]]:
    """Return a seeded source of actions for a PettingZoo environment."""
    for seed, name in enumerate(env.possible_agents):
        env.action_space(name).seed(seed)
    return lambda: {name: env.action_space(name).sample() for name in env.possible_agents}


def world(count: int, rate: int) -> dict[str, Any]:
    """Return a world in which each drone of the grid has another one's start as its goal."""
    starts, far = grid(count), SPACING * (math.ceil(math.sqrt(count)) + 1)
    return {
        "file_version": 1,
        "name": "environment",
        "bounds_m": [[-2 * SPACING, -2 * SPACING], [far, far]],
        "radio": {"range_m": 8.0, "loss": 0.1, "delay_s": 0.05},
        "control": {"rate_hz": rate},
        "robots": [{"name": f"r{k}", "vehicle": "multirotor", "position_m": at} for k, at in enumerate(starts)],
        "mission": {"behaviour": "go_to", "goals_m": {f"r{k}": at for k, at in enumerate(reversed(starts))}},
        "duration_s": 60,
    }


def ours(physics: Any, rate: int, count: int) -> float:
    """Warm up until the robots have found each other and move."""
    env = parallel_env(world(count, rate), physics)
    return timed(env, count, sampler(env), warm_up=100, steps=240)


def drones(count: int) -> float:
    from gym_pybullet_drones.envs import VelocityAviary  # noqa: PLC0415 - only for this comparison

    with contextlib.redirect_stdout(io.StringIO()), warnings.catch_warnings():
        warnings.simplefilter("ignore")
        env = VelocityAviary(num_drones=count, initial_xyzs=np.array(grid(count)), pyb_freq=240, ctrl_freq=48)
    env.action_space.seed(0)
    return timed(env, count, env.action_space.sample, warm_up=HOLD, steps=HOLD * math.ceil(50 / count))


def spread(nearest: int | None, count: int) -> float:
    from mpe2.simple_spread import simple_spread  # noqa: PLC0415 - only for this comparison

    seen = {"num_agent_neighbors": nearest, "num_landmark_neighbors": nearest}
    env = simple_spread.parallel_env(N=count, continuous_actions=True, max_cycles=1000, **seen)
    return timed(env, count, sampler(env), warm_up=HOLD, steps=HOLD * math.ceil(50 / count))


GROUPS: dict[str, list[tuple[str, tuple[str, ...], Callable[[int], float]]]] = {  # by the name of the reference
    "gym-pybullet-drones, 48 Hz": [  # name, the modules that it needs, and its measurement
        ("gym-pybullet-drones, 48 Hz", ("gym_pybullet_drones", "pybullet", "transforms3d"), drones),
        ("ours, PyBullet, 48 Hz", ("pybullet",), partial(ours, "pybullet", 48)),
        ("ours, PyBullet, 20 Hz", ("pybullet",), partial(ours, "pybullet", 20)),
        ("ours, MuJoCo, 48 Hz", ("mujoco",), partial(ours, "mujoco", 48)),
    ],
    "simple_spread": [
        ("simple_spread", ("mpe2",), partial(spread, None)),
        ("simple_spread, 4 nearest", ("mpe2",), partial(spread, 4)),
        ("ours, kinematic, 20 Hz", (), partial(ours, "kinematic", 20)),
    ],
}


def main() -> None:
    """Run the benchmark and print its results."""
    console = Console()
    if not (find_spec("pettingzoo") and find_spec("gymnasium")):
        console.print("This benchmark needs the extra rl: pip install '.[rl]'", markup=False)
        return
    title = f"Agent steps per CPU second, {'compiled' if compiled.RUNS else 'NOT compiled'}"
    table = Table("agents", "environment", "median", "range", "ratio to first", title=title)
    missing = {name for rows in GROUPS.values() for _, needs, _ in rows for name in needs if not find_spec(name)}
    stored: dict[str, dict[str, str]] = {}
    for count in COUNTS:
        for reference, rows in GROUPS.items():
            ways = {name: way for name, needs, way in rows if missing.isdisjoint(needs)}
            turns = [{name: way(count) for name, way in ways.items()} for _ in range(TURNS)]
            for name in ways:
                rates = [turn[name] for turn in turns]
                ratios = [turn[name] / turn[reference] for turn in turns if reference in turn]
                extent, ratio = f"{min(rates):,.0f} to {max(rates):,.0f}", statistics.median(ratios or [math.nan])
                table.add_row(
                    str(count), name, f"{statistics.median(rates):,.0f}", extent, f"{ratio:.1f}" * bool(ratios)
                )
                if name.startswith("ours"):
                    row = stored.setdefault(name, {"Ours": name.removeprefix("ours, "), "Compared with": reference})
                    row[f"{count} agents"] = f"{ratio:.1f}"
            table.add_section()
    console.print(table)
    if missing:
        console.print(f"Not installed, so skipped: {', '.join(sorted(missing))}. The top of {__file__} says how.")
    else:
        store(*stored.values())


if __name__ == "__main__":
    main()
