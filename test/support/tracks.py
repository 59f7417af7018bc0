"""Ground-truth tracks of a run, tick by tick, for tests of how robots move."""

from __future__ import annotations

from dataclasses import dataclass, field

import numpy as np

from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.options import Options
from swarm_consensus.runner import make_world
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array


@dataclass
class Tracks:
    places: list[Array] = field(default_factory=list)  # (n, 3) m, at the start of each tick
    wishes: list[Array] = field(default_factory=list)  # (n, 3) m/s, preferred velocities
    modes: list[tuple[str, ...]] = field(default_factory=list)

    def observe(self, path: Array) -> None:
        """Ignore the physics steps within a tick."""

    def record(self, record: TickRecord) -> None:
        self.places.append(record.truth.position.copy())
        self.wishes.append(np.array([np.zeros(3) if s is None else s.desired for s in record.status]))
        self.modes.append(tuple(["" if s is None else s.mode for s in record.status]))


def tracks(scenario: Scenario, seed: int) -> Tracks:
    """Run a scenario in the kinematic world, and return the tracks of its robots."""
    place_rng, run_rng = np.random.default_rng(seed).spawn(2)
    robots = place(scenario, place_rng)
    world = make_world(Options(world=scenario.name, physics="kinematic"), scenario, robots)
    simulation, seen = Engine(scenario, robots, world, run_rng), Tracks()
    simulation.observers.append(seen)
    run_in_memory(simulation)
    world.close()
    return seen
