"""Runs that end as soon as their outcome is settled, and arrival as a rate over seeds."""

from __future__ import annotations

from collections.abc import Iterable

import numpy as np

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.garbage import infrequent_collection
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario

REST_S = 3.0  # longer than a robot takes to notice that it must make way
REST_M = 0.1  # that a robot at rest may move in that time


def settled_run(scenario: Scenario, seed: int) -> Verdict:
    """Return the verdict of a kinematic run that ends once all robots are at rest and all expectations hold.

    Use `judged_run` if something happens later whatever the robots do, such as a fault, an order or an empty battery.
    """
    engine = make_engine(Options(world=scenario, seed=seed, physics="kinematic"), scenario)
    monitor = Monitor(scenario, engine.robots, engine.world.substeps)
    engine.observers.append(monitor)
    loop = TickLoop(engine)
    since, places = 0.0, np.array([robot.position for robot in engine.robots])
    with infrequent_collection():
        while not engine.done:
            loop.step()
            if np.linalg.norm(engine.truth.position - places, axis=1).max() > REST_M:
                since, places = engine.time, engine.truth.position.copy()
            elif engine.time - since >= REST_S:
                since = engine.time
                if not missed(judge(monitor, engine.world.contacts, seed, {}, catch_up=False)):
                    break
    return judge(monitor, engine.world.contacts, seed, {})


def missed(verdict: Verdict) -> dict[str, str]:
    """Return the details of the expectations that did not hold, by name."""
    return {each.name: each.detail for each in verdict.expectations if not each.held}


def late_seeds(scenario: Scenario, seeds: Iterable[int]) -> list[int]:
    """Return the seeds with which a robot does not arrive. All other expectations must hold with every seed."""
    late = []
    for seed in seeds:
        found = missed(settled_run(scenario, seed))
        assert found.keys() <= {"arrived_within_m"}, f"seed {seed}: {found}"
        if found:
            late.append(seed)
    return late
