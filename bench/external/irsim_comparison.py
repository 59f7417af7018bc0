"""The full simulation loop compared with IR-SIM, a simulator of robots with mutual collision avoidance.

In both, rovers cross a circle from the same start positions. Our step covers every robot's tick (frames, links,
constraints, filter), the lossy radio, noise, kinematics and the verdict's monitor. An IR-SIM step covers velocity
obstacles, kinematics and collision checks, without a window; *in C++* it uses pyrvo for the velocity obstacles. The
runs are interleaved, and each number is the median CPU time.
"""

from __future__ import annotations

import importlib.util
import statistics
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import _support  # noqa: F401
import msgspec
import numpy as np
from experiments.standstill import swap
from rich.console import Console
from rich.table import Table

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

COUNTS = (12, 50)
TURNS, STEPS = 3, 200  # repetitions per simulator, and steps per repetition
RATE = 20  # steps per simulated second
ROVER = VEHICLES["rover"]


class Meter:
    """Records the CPU time at each tick."""

    def __init__(self) -> None:
        self.times: list[float] = []

    def observe(self, path: Array) -> None:
        """Ignore the physics steps within a tick."""

    def record(self, record: TickRecord) -> None:
        self.times.append(time.process_time())


def ours(scenario: Scenario) -> float:
    """Return the mean time of one step of our simulation, ms."""
    robots = place(scenario, np.random.default_rng(0))
    world, meter = KinematicWorld(scenario, robots), Meter()
    simulation = Engine(scenario, robots, world, np.random.default_rng(1))
    simulation.observers += [Monitor(scenario, robots, world.substeps), meter]
    run_in_memory(simulation)
    return 1e3 * (meter.times[-1] - meter.times[0]) / (len(meter.times) - 1)


def irsim(scenario: Scenario, in_cpp: bool) -> float:
    """Run the same robots in IR-SIM; return the time of a step, ms."""
    import irsim  # noqa: PLC0415  not a part of the package: only for this comparison

    side = scenario.bounds_m[1][0] - scenario.bounds_m[0][0]
    spots = np.array([robot.position_m for robot in scenario.robots]) + 0.5 * side
    headings = [robot.heading_rad for robot in scenario.robots]
    goals = np.array(list(scenario.mission.goals_m.values())) + 0.5 * side
    group: dict[str, Any] = {
        "number": len(spots),
        "distribution": {"name": "manual"},
        "kinematics": {"name": "diff"},
        "shape": {"name": "circle", "radius": ROVER.radius},
        "state": [[*spot, heading] for spot, heading in zip(spots.tolist(), headings, strict=True)],
        "goal": [[*goal, 0.0] for goal in goals.tolist()],
        "vel_min": [-ROVER.speed, -ROVER.yaw_rate],
        "vel_max": [ROVER.speed, ROVER.yaw_rate],
    }
    if in_cpp:
        group["group_behavior"] = {"name": "orca"}
    else:
        group["behavior"] = {"name": "rvo", "vxmax": ROVER.speed, "vymax": ROVER.speed}
    world = {"height": side, "width": side, "step_time": 1.0 / RATE, "sample_time": 1.0 / RATE}
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "world.yaml")
        file.write_bytes(msgspec.yaml.encode({"world": world, "robot": [group]}))
        env = irsim.make(str(file), headless=True, log_level="ERROR")
    env.step()
    begin = time.process_time()
    for _ in range(STEPS):
        env.step()
    return 1e3 * (time.process_time() - begin) / STEPS


def main() -> None:
    """Run the benchmark and print its results."""
    console = Console()
    table = Table("robots", "simulator", "ms per step", "ratio to ours", title="One step of a whole simulated swarm")
    for count in COUNTS:
        scenario = swap(count, 0, duration=STEPS / RATE)  # seed 0: rovers
        ways: dict[str, Callable[[], float]] = {"ours": lambda s=scenario: ours(s)}
        if importlib.util.find_spec("irsim") is not None:
            ways["IR-SIM"] = lambda s=scenario: irsim(s, False)
            if importlib.util.find_spec("pyrvo") is not None:
                ways["IR-SIM, in C++"] = lambda s=scenario: irsim(s, True)
        turns = [{name: way() for name, way in ways.items()} for _ in range(TURNS)]
        found = {name: statistics.median(turn[name] for turn in turns) for name in ways}
        for name, taken in found.items():
            table.add_row(str(count), name, f"{taken:.2f}", f"{taken / found['ours']:.2f}")
    console.print(table)
    if len(ways) == 1:
        console.print("IR-SIM is not installed, so there is nothing beside ours: pip install ir-sim pyrvo")


if __name__ == "__main__":
    main()
