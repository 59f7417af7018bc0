"""Ground-truth positions at every physics step of a run."""

from __future__ import annotations

import numpy as np

from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld


class _Path:
    def __init__(self) -> None:
        self.places: list[np.ndarray] = []

    def observe(self, path: np.ndarray) -> None:
        self.places.append(path)

    def record(self, _: object) -> None:
        pass


def true_path(scenario: Scenario, seed: int) -> np.ndarray:
    """Run a scenario in the kinematic world; return positions, (ticks, physics steps per tick, robots, 3) m."""
    robots = place(scenario, np.random.default_rng(seed))
    simulation = Engine(scenario, robots, KinematicWorld(scenario, robots), np.random.default_rng(seed))
    path = _Path()
    simulation.observers.append(path)
    run_in_memory(simulation)
    return np.array(path.places)
