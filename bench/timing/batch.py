"""One batched step of a whole swarm (neighbours, behaviour, constraints, filter): median CPU time in ms.

Compared, on the same positions and sensing radius, with ORCA in C++ (pyrvo, if installed) and with a plain all-pairs
numpy flock without safety. A robot has about nine neighbours. Every pair in range is a maintained link, so each
neighbour contributes two constraints.
"""

from __future__ import annotations

import importlib.util
import statistics
import time
from collections.abc import Callable

import numpy as np
from rich.console import Console
from rich.table import Table

from swarm_consensus.compiled import RUNS
from swarm_consensus.motion.batch import step
from swarm_consensus.motion.batch.step import Near, padded, pairs_within
from swarm_consensus.utilities.arrays import Array

SIGHT, NEIGHBOURS, SETTLING = 2.0, 9, 20
OURS = "compiled" if RUNS else "source"
TARGETS = {("compiled", 1000): "2", ("compiled", 10_000): "20"}
ORCA_NEIGHBOURS, ORCA_HORIZON = 10, 2.0
LONGEST = 20_000.0  # ms of total time after which a call is not repeated
ROWS = 1000  # batch size of the all-pairs flock; all pairs of 10,000 robots would need 5 GB


def flock(dims: int) -> step.Flock:
    """Return the flock parameters that all runs share."""
    return step.Flock(
        cruise=0.5 * np.eye(dims)[0],
        spacing=SIGHT / 1.2,
        separation=0.5,
        reach=SIGHT,
        sight=SIGHT,
        speed=1.0,
        period=0.05,
        gain=3.0,
    )


def scene(robots: int, dims: int) -> tuple[Array, Array, Near]:
    """Scatter robots and run 1 s so that constraints become active. Return positions, velocities and initial links."""
    ball = np.pi * SIGHT**2 if dims == 2 else 4.0 / 3.0 * np.pi * SIGHT**3
    side = (robots * ball / NEIGHBOURS) ** (1.0 / dims)
    position = np.random.default_rng(robots).uniform(0.0, side, (robots, dims))
    swarm, links = flock(dims), padded(pairs_within(position, SIGHT), robots)
    velocity = np.zeros((robots, dims))
    for _ in range(SETTLING):
        velocity = step.swarm_step(swarm, position, velocity, links).velocity
        position = position + swarm.period * velocity
    return position, velocity, links


def by_hand(position: Array) -> Array:
    """Return the velocities of an all-pairs flock: cohesion and repulsion without constraints."""
    return np.concatenate([_part(position[k : k + ROWS], position) for k in range(0, len(position), ROWS)])


def _part(some: Array, position: Array) -> Array:
    offset = some[:, None] - position[None]
    distance = np.linalg.norm(offset, axis=2)
    near = (distance < SIGHT) & (distance > 0.0)
    count = near.sum(axis=1)[:, None] + 1
    pull = -(offset * near[..., None]).sum(axis=1) / count
    share = np.clip((1.0 - distance) / 0.5, 0.0, 1.0) * near / np.maximum(distance, 1e-9)
    velocity = 0.5 * pull + (share[..., None] * offset).sum(axis=1) + 0.5 * np.eye(position.shape[1])[0]
    return np.asarray(velocity / np.maximum(np.linalg.norm(velocity, axis=1, keepdims=True), 1.0))


def orca(position: Array) -> Callable[[], object]:
    """Return a function that runs one ORCA step from these positions. Each call moves the agents slightly."""
    import pyrvo  # noqa: PLC0415  not a part of the package: only for this comparison

    simulator = pyrvo.RVOSimulator(1e-6, SIGHT, ORCA_NEIGHBOURS, ORCA_HORIZON, ORCA_HORIZON, 0.25, 1.0)
    for spot in position:
        agent = simulator.add_agent(tuple(spot.tolist()))
        simulator.set_agent_pref_velocity(agent, (0.5, 0.0))
    return simulator.do_step  # type: ignore[no-any-return]


def medians(calls: dict[str, Callable[[], object]], repeat: int) -> dict[str, float]:
    """Return median times in ms. The calls are interleaved, so that background load affects them equally."""
    times: dict[str, list[float]] = {name: [] for name in calls}
    for call in calls.values():
        call()
    for _ in range(repeat):
        for name, call in calls.items():
            if sum(times[name]) > LONGEST:
                continue
            begin = time.process_time_ns()
            call()
            times[name].append((time.process_time_ns() - begin) / 1e6)
    return {name: statistics.median(taken) for name, taken in times.items()}


def measured(robots: int, dims: int, *, with_orca: bool) -> dict[str, float]:
    """Return the median step time of each implementation for one scene, ms."""
    position, velocity, links = scene(robots, dims)
    swarm = flock(dims)
    calls: dict[str, Callable[[], object]] = {OURS: lambda: step.swarm_step(swarm, position, velocity, links)}
    if with_orca and dims == 2:
        calls["pyrvo"] = orca(position)
    calls["by hand"] = lambda: by_hand(position)
    return medians(calls, {50: 300, 1000: 30}.get(robots, 12))


def main() -> None:
    """Run the benchmark and print its results."""
    with_orca = importlib.util.find_spec("pyrvo") is not None
    table = Table("robots", "space", "path", "ms", "target ms", "times pyrvo", title="One step of a swarm")
    for robots in (50, 1000, 10_000):
        for dims in (2, 3):
            found = measured(robots, dims, with_orca=with_orca)
            for path, taken in found.items():
                ratio = f"{taken / found['pyrvo']:.2f}" if "pyrvo" in found else ""
                table.add_row(f"{robots:,}", f"{dims}-D", path, f"{taken:.2f}", TARGETS.get((path, robots), ""), ratio)
    console = Console()
    console.print(table)
    if not with_orca:
        console.print("pyrvo is not installed, so there is no ORCA to compare with: pip install pyrvo")
    if not RUNS:
        console.print("the source was measured: python setup.py build_ext --inplace compiles it")


if __name__ == "__main__":
    main()
