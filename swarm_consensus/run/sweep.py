"""Seed sweeps: run one world with many seeds in parallel, and evaluate each run."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

from joblib import Parallel, delayed

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.recorder import TrajectoryDigest
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.run.cluster import on_cluster
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.options import Options, Physics
from swarm_consensus.run.tally import table, worst
from swarm_consensus.scenario import Scenario

__all__ = ["judged_run", "judged_runs", "sweep", "table", "worst"]


def sweep(
    world: str | Path,
    seeds: Sequence[int],
    *,
    robots: int | None = None,
    vehicle: str | None = None,
    physics: Physics = "kinematic",
    jobs: int = 2,
    tell: Callable[[str], None] | None = None,
    cluster: str | None = None,
) -> list[Verdict]:
    """Run a world in memory once for each seed.

    Parameters
    ----------
    world
        A world file, or the name of a shipped world.
    seeds
        One run is made for each.
    robots
        Overrides the world's number of robots.
    vehicle
        Replaces the vehicle of all robots of its kind.
    physics
        The physics engine.
    jobs
        Number of parallel processes.
    tell
        Receives the message about how the world was scaled for `vehicle`.
    cluster
        Address of a dask scheduler to run on, instead of this machine.

    Returns
    -------
    list of Verdict
        In the order of `seeds`. A seed gives the same run as ``swarm run --seed``.

    Raises
    ------
    InputError
        If the world is invalid, or the scheduler is unreachable.
    """
    scenario = resolve(Options(world=world, robots=robots, physics=physics, vehicle=vehicle), tell)
    found = {verdict.seed: verdict for verdict in judged_runs(scenario, seeds, physics, jobs, cluster)}
    return [found[seed] for seed in seeds]


def judged_runs(
    scenario: Scenario, seeds: Sequence[int], physics: Physics = "kinematic", jobs: int = 2, cluster: str | None = None
) -> Iterator[Verdict]:
    """Yield the verdict of each seed in order of completion, without keeping any.

    `scenario` must be validated. The other arguments are those of `sweep`. On a cluster, errors are those of
    `on_cluster`.
    """
    if cluster is None:
        parallel = Parallel(n_jobs=jobs, return_as="generator_unordered")
        return iter(parallel(delayed(judged_run)(scenario, seed, physics) for seed in seeds))
    return on_cluster(cluster, partial(judged_run, scenario, physics=physics), seeds)


def judged_run(
    scenario: Scenario,
    seed: int,
    physics: Physics = "kinematic",
    make_agent: Callable[[AgentConfig], Agent] = Agent,
) -> Verdict:
    """Run and evaluate one seed in memory, without a run folder.

    Parameters
    ----------
    scenario
        A validated scenario.
    seed
        Seed of start poses, radio and noise.
    physics
        The physics engine.
    make_agent
        Creates an agent from its configuration. Pass a baseline here.
    """
    simulation = make_engine(Options(world=scenario, seed=seed, physics=physics), scenario)
    robots, world = simulation.robots, simulation.world
    try:
        monitor, recorder = Monitor(scenario, robots, world.substeps), TrajectoryDigest()
        simulation.observers += [monitor, recorder]
        run_in_memory(simulation, make_agent=make_agent)
        return judge(monitor, world.contacts, seed, {"trajectory_sha256": recorder.digest})
    finally:
        world.close()
