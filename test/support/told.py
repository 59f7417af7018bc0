"""Prints the form of the package, and a digest of every robot's frames and commands in one run.

Robots with inertia gather behind walls that block the radio, under packet loss, so every kind of constraint is active.
"""

from __future__ import annotations

from hashlib import blake2b
from typing import Any

import numpy as np

from swarm_consensus.compiled import RUNS
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import TickInput, TickOutput
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.scenario import Mission, Obstacle, Radio, Robot, Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.vehicles import Vehicle
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

SPOTS = [(-3.0, 0.9), (-3.2, -1.0), (-4.2, 0.1), (-4.6, 1.6), (-2.2, 0.0), (-4.9, -1.2)]
WORLD = Scenario(
    file_version=1,
    name="told",
    bounds_m=[[-6, -3], [6, 3]],
    altitude_m=(0.3, 2.5),
    obstacles=[
        Obstacle(polygon_m=[[-0.2, -3.0], [0.2, -3.0], [0.2, -0.9], [-0.2, -0.9]], height_m=1.5),
        Obstacle(polygon_m=[[-0.2, 1.3], [0.2, 1.1], [0.6, 2.8]], height_m=4.0),
    ],
    radio=Radio(range_m=3.4, walls="block", loss=0.3, delay_s=0.1),
    vehicles={"heavy": Vehicle(kind="multirotor", lag_s=0.3, braking_m_s2=2.0, silence_s=0.1)},
    robots=[
        Robot(vehicle="rover", name=f"robot_{i}", position_m=[x, y])
        if i % 2
        else Robot(vehicle="heavy", name=f"robot_{i}", position_m=[x, y, 1.0 + 0.1 * i])
        for i, (x, y) in enumerate(SPOTS)
    ],
    mission=Mission(goal_m=[3.0, -2.0]),
    duration_s=15.0,
)


class Noted(Agent):
    """A robot that adds each of its outputs to a shared digest."""

    notes = blake2b(digest_size=16)

    def tick(self, tick_input: TickInput, **options: Any) -> TickOutput:
        output = super().tick(tick_input, **options)
        self.notes.update(output.frame + output.command.linear.tobytes() + repr(output).encode())
        return output


if __name__ == "__main__":
    rng = np.random.default_rng(28)
    robots = place(WORLD, rng)
    run_in_memory(Engine(WORLD, robots, KinematicWorld(WORLD, robots), rng), make_agent=Noted)
    print("compiled" if RUNS else "source", Noted.notes.hexdigest())
