"""Agent steps per CPU second of `vector_env` with 10 agents, beside VMAS and JaxMARL.

An agent step is one agent's share of one call of ``step``, with its observation and reward. All get uniformly random
actions that change every 20 steps. The runs are interleaved, and each number is the median of the turns.

- Ours: one control period with the safety filter, the links, and a radio with 10 % loss, in the world of the benchmark
  `environment`. A turn is a whole episode of 30 s in 64 worlds, with its reset. Contacts are counted.
- VMAS: ``simple_spread``, points with contact forces, and ``navigation``, which adds goals and a lidar of 12 rays.
- JaxMARL: ``MPE_simple_spread_v3``, with the loop over steps compiled too. Compilation is not counted.

Neither has a safety filter or a radio, and their resets are not counted. They gain from more worlds, and ours does not.
Both are optional: ``pip install vmas jaxmarl``.
"""

from __future__ import annotations

import statistics
import time
from collections.abc import Callable
from functools import cache, partial
from importlib.util import find_spec
from typing import Any

import numpy as np
from _support import store
from environment import HOLD, world
from rich.console import Console
from rich.table import Table

import swarm_consensus as sc

AGENTS, TURNS, OUR_WORLDS = 10, 3, 64
THEIR_WORLDS = (256, 1024, 4096)
incidents = {"contacts": 0, "lost_links": 0, "steps": 0}


@cache
def our_env(vehicle: str) -> Any:
    envs = sc.vector_env(world(AGENTS, 20), OUR_WORLDS, duration=30, vehicle=vehicle)
    envs.reset(seed=0)
    envs.action_space.seed(0)
    return envs


def ours(vehicle: str) -> float:
    envs = our_env(vehicle)
    draws = [envs.action_space.sample() for _ in range(envs.episode_steps // HOLD)]
    begin = time.process_time()
    infos = [envs.step(actions)[-1] for actions in draws for _ in range(HOLD)]
    taken, steps = time.process_time() - begin, len(infos) * OUR_WORLDS * AGENTS
    for key in ("contacts", "lost_links"):
        incidents[key] += int(sum(info[key].sum() for info in infos))
    incidents["steps"] += steps
    return steps / taken


def vmas(scenario: str, worlds: int) -> float:
    import torch  # noqa: PLC0415 - only for this comparison
    import vmas  # noqa: PLC0415

    torch.set_num_threads(1)  # more threads take more CPU time per step
    env = vmas.make_env(scenario, num_envs=worlds, n_agents=AGENTS, seed=0)
    actions = list(2 * torch.rand(AGENTS, worlds, 2) - 1)
    env.step(actions)
    begin = time.process_time()
    for _ in range(HOLD):
        env.step(actions)
    return HOLD * worlds * AGENTS / (time.process_time() - begin)


@cache
def jaxmarl_rollout(worlds: int) -> Callable[[], Any]:
    import jax  # noqa: PLC0415 - only for this comparison
    import jaxmarl  # noqa: PLC0415

    env = jaxmarl.make("MPE_simple_spread_v3", num_agents=AGENTS, num_landmarks=AGENTS, action_type="Continuous")
    keys, rng = jax.random.split(jax.random.PRNGKey(0), worlds), np.random.default_rng(0)
    actions = {name: rng.random((worlds, 5), dtype=np.float32) for name in env.agents}

    def step(state: Any, _: None) -> Any:
        observations, state, rewards, *_ = jax.vmap(env.step_env)(keys, state, actions)
        return state, (observations, rewards)

    run, start = jax.jit(lambda state: jax.lax.scan(step, state, length=HOLD)), jax.vmap(env.reset)(keys)[1]
    jax.block_until_ready(run(start))
    return lambda: jax.block_until_ready(run(start))


def jaxmarl(worlds: int) -> float:
    rollout = jaxmarl_rollout(worlds)
    begin = time.process_time()
    rollout()
    return HOLD * worlds * AGENTS / (time.process_time() - begin)


def main() -> None:
    """Run the benchmark and print its results."""
    console = Console()
    rows = [(f"ours, {name}", OUR_WORLDS, "gymnasium", partial(ours, name)) for name in ("multirotor", "crazyflie")]
    for scenario in ("simple_spread", "navigation"):
        rows += [(f"VMAS {scenario}", count, "vmas", partial(vmas, scenario, count)) for count in THEIR_WORLDS]
    rows += [("JaxMARL simple_spread", count, "jaxmarl", partial(jaxmarl, count)) for count in THEIR_WORLDS]
    if missing := sorted({needs for _, _, needs, _ in rows if not find_spec(needs)}):
        console.print(f"Not installed, so skipped: {', '.join(missing)}")
    rows = [row for row in rows if row[2] not in missing]
    turns = np.array([[measure() for *_, measure in rows] for _ in range(TURNS)])
    title = f"Agent steps per CPU second, {'compiled' if sc.compiled.RUNS else 'NOT compiled'}"
    table = Table("environment", "worlds", "median", "range", "first / this", title=title)
    for (name, worlds, *_), rates in zip(rows, turns.T, strict=True):
        extent, ratio = f"{min(rates):,.0f} to {max(rates):,.0f}", statistics.median(turns[:, 0] / rates)
        table.add_row(name, str(worlds), f"{statistics.median(rates):,.0f}", extent, f"{ratio:.2f}")
    console.print(table, "Ours: {contacts} contacts and {lost_links} lost links in {steps:,} steps".format(**incidents))
    if not missing:
        medians: dict[str, dict[int, str]] = {}
        for (name, worlds, *_), rates in zip(rows, turns.T, strict=True):
            medians.setdefault(name, {})[worlds] = f"{round(statistics.median(rates), -3):,.0f}"
        store(
            *(
                {"Environment": name, "Worlds": "; ".join(map(str, each)), "Steps per second": "; ".join(each.values())}
                | (
                    {"Contacts of ours": "{contacts} in {steps:,} steps of both".format(**incidents)}
                    if name.startswith("ours")
                    else {}
                )
                for name, each in medians.items()
            )
        )


if __name__ == "__main__":
    main()
