"""Runs with rigid-body physics satisfy assumption A1 and the expectations of their worlds.

A1: each vehicle stays within its tracking error bound (`reach`) of its setpoint.
"""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pytest
from engines import BULLET, MUJOCO, build

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import judge
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.options import Physics
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.reading.refit import with_duration
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array, length

WORLDS = Path(__file__).parents[2] / "worlds"


class Gap:
    """Records each vehicle's largest tracking error as a fraction of its bound."""

    def __init__(self, reach: Array) -> None:
        self.worst = np.zeros(len(reach))
        self._reach = reach
        self._reference: Array | None = None

    def record(self, record: TickRecord) -> None:
        if self._reference is not None:
            strayed = length(record.truth.position - self._reference) / self._reach
            self.worst = np.maximum(self.worst, np.where(record.alive, strayed, 0.0))
        # the status holds the setpoint for the end of the period, which is the time of the next record
        self._reference = np.array([np.full(3, np.nan) if s is None else s.reference for s in record.status])
        self._reference = np.nan_to_num(self._reference, nan=np.inf) if not np.isnan(self._reference).any() else None

    def observe(self, path: Array) -> None:
        pass


@pytest.mark.release
@pytest.mark.parametrize(
    ("physics", "name", "seconds", "missed"),
    [
        pytest.param("pybullet", "rendezvous", 60.0, [], marks=BULLET.marks),
        pytest.param("pybullet", "swap", 30.0, [], marks=BULLET.marks),
        pytest.param("pybullet", "outage", 22.0, ["arrived_within_m"], marks=BULLET.marks),  # both outages are over
        pytest.param("mujoco", "swap", 30.0, [], marks=MUJOCO.marks),
    ],
)
def test_tracking_error_stays_within_its_bound(physics: Physics, name: str, seconds: float, missed: list[str]) -> None:
    scenario = with_duration(load(WORLDS / f"{name}.yaml"), seconds)
    place_rng, run_rng = np.random.default_rng(1).spawn(2)
    robots = place(scenario, place_rng)
    world = build(physics, scenario, robots)
    gap = Gap(np.array([VEHICLES[robot.vehicle].reach for robot in robots]))
    monitor = Monitor(scenario, robots, world.substeps)
    simulation = Engine(scenario, robots, world, run_rng)
    simulation.observers += [gap, monitor]
    run_in_memory(simulation)
    verdict = judge(monitor, world.contacts, 1, {})
    world.close()
    assert gap.worst.max() <= 1.0, dict(zip([robot.name for robot in robots], gap.worst.round(2), strict=True))
    assert [each.name for each in verdict.expectations if not each.held] == missed
