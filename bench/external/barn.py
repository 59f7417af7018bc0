"""One rover in the 300 worlds of the BARN challenge (Perille et al., 2020), none of whose obstacles it knows.

``python bench/external/barn.py FOLDER`` reads ``worlds.txt``: after comment lines, one line per world with its number,
the length of its reference path in m, and 30 by 64 bits in hexadecimal. Bit (i, j) is a cylinder of radius 0.075 m at x
= -4.425 + 0.15 i, y = 0.075 + 0.15 j.

As in the challenge, the time runs from the first 0.1 m of travel until the robot is within 1 m of the goal, for at most
100 s. The score of an arrival is T / clip(time, 2 T, 8 T), where T is the time of the reference path at 2 m/s, so the
highest score is 0.5. A run has collided if a cylinder enters the circle around the body, by ground truth.

The rover runs in MuJoCo, has the challenge's radius of 0.267 m, and drives at up to 2 m/s. Its scanner has 720 beams
over 270 degrees at 20 Hz. We assume braking at 4 m/s², and 1 mm of noise in ranges and odometry, which allows
``creep_tracking_m: 0.03`` and ``error_m: 0.01``. With the defaults, the narrow worlds are closed. The challenge itself
runs in Gazebo with skidding wheels.
"""

from __future__ import annotations

import argparse
import math
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
from _support import store
from joblib import Parallel, delayed

from swarm_consensus.run.api.simulation import Simulation
from swarm_consensus.run.options import Physics
from swarm_consensus.safety.trail import distance_to_segment
from swarm_consensus.utilities.arrays import Array

START, GOAL = (-2.25, 3.0), (-2.25, 13.0)  # m
CYLINDER = 0.075  # m, radius
LIMIT = 100.0  # s
SCANNER = {"field_of_view_rad": 1.5 * math.pi, "beams": 720, "rate_hz": 20, "noise_std_m": 0.001, "error_m": 0.01}
ODOMETRY = {"position_std_m": 0.001, "velocity_std_m_s": 0.002, "heading_std_rad": 0.0005}
VEHICLE: dict[str, Any] = {
    "kind": "rover",
    "like": "jackal",
    "radius_m": 0.267,  # around the challenge's footprint of 0.42 by 0.33 m
    "speed_m_s": 2.0,  # this and the next two are the limits in Clearpath's jackal_control/config/control.yaml
    "yaw_rate_rad_s": 4.0,
    "silence_s": 0.25,
    "tracking_m": 0.17,
    "creep_tracking_m": 0.03,
}
BRAKING = 4.0  # m/s^2. That file allows 20, and the wheels of the Gazebo model, with a friction of 0.5, 4.9.
_CORNERS = CYLINDER / math.cos(math.pi / 12) * np.exp(1j * math.pi * np.arange(12) / 6)  # of a polygon around one


@dataclass(frozen=True)
class World:
    number: int
    length: float  # m, of the reference path
    cylinders: Array  # (k, 2) m


@dataclass(frozen=True)
class Result:
    end: str  # "arrived", "collided" or "late"
    time: float  # s
    score: float
    gap: float  # m, least distance between the body's circle and a cylinder
    error: float  # largest true tracking error, as a share of the bound in force


def worlds(folder: Path) -> Iterator[World]:
    for line in (folder / "worlds.txt").read_text().splitlines():
        if not line.startswith("#"):
            number, length, bits = line.split()
            cells = np.argwhere(np.unpackbits(np.frombuffer(bytes.fromhex(bits), np.uint8)).reshape(30, 64))
            yield World(int(number), float(length), np.asarray((-4.425, 0.075) + 0.15 * cells, float))


def scene(world: World, braking: float) -> dict[str, Any]:
    corners = np.column_stack((_CORNERS.real, _CORNERS.imag))
    return {
        "file_version": 1,
        "name": f"barn_{world.number}",
        "bounds_m": [[-8, -2], [3.5, 17]],
        "radio": {"range_m": 30},
        "vehicles": {"barn": VEHICLE | {"scanner": SCANNER, "braking_m_s2": braking}},
        "obstacles": [{"polygon_m": (centre + corners).tolist(), "known": False} for centre in world.cylinders],
        "robots": [
            {"name": "rover", "vehicle": "barn", "position_m": START, "heading_rad": 0.5 * math.pi, "sensors": ODOMETRY}
        ],
        "mission": {"behaviour": "go_to", "goals_m": {"rover": GOAL}},
        "duration_s": LIMIT + 10.0,
    }


def driven(world: World, physics: Physics, braking: float) -> Result:
    time, gap, best, bound, error = 0.0, math.inf, world.length / 2.0, 0.0, 0.0
    with Simulation(scene(world, braking), physics=physics, seed=world.number) as simulation:
        agent: Any = simulation._loop.agents[0]
        decay = math.exp(-simulation.period / agent.config.vehicle.settling)
        while time < LIMIT and not simulation.done:
            here = simulation.step().positions[0, :2]
            time += simulation.period if time or math.dist(here, START) >= 0.1 else 0.0
            gap = min(gap, np.linalg.norm(world.cylinders - here, axis=1).min() - CYLINDER - VEHICLE["radius_m"])
            if time:  # the bound B of assumption A1' in docs/specification/collisions.md
                chosen = agent.parts.shield.walls.margin.bound
                bound = max(chosen, chosen + (bound - chosen) * decay)
                ends = np.array([agent.parts.shield.tail, agent.parts.shield.setpoint])[:, :2]
                error = max(error, distance_to_segment(here, *ends) / bound)
            if gap <= 0.0:
                return Result("collided", time, 0.0, gap, error)
            if math.dist(here, GOAL) <= 1.0:
                return Result("arrived", time, best / min(max(time, 2.0 * best), 8.0 * best), gap, error)
    return Result("late", LIMIT, 0.0, gap, error)


def main() -> int:
    """Run the benchmark and print its results. Return 1 if the rover has collided."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, nargs="?", help="with worlds.txt")
    parser.add_argument("--every", type=int, default=1, help="run every n-th world (1)")
    parser.add_argument("--physics", choices=("mujoco", "pybullet"), default="mujoco")
    parser.add_argument("--braking", type=float, default=BRAKING, help="m/s^2 (4); the preset `jackal` has 2")
    parser.add_argument("--jobs", type=int, default=2, help="processes (2)")
    chosen = parser.parse_args()
    if chosen.folder is None:
        print("skipped: give the folder with the BARN worlds")
        return 0
    cases = list(worlds(chosen.folder))[:: chosen.every]
    results = Parallel(n_jobs=chosen.jobs)(delayed(driven)(world, chosen.physics, chosen.braking) for world in cases)
    for world, run in zip(cases, results, strict=True):
        if run.end != "arrived":
            print(f"world {world.number}: {run.end}")
    times, collided = [run.time for run in results if run.end == "arrived"], [run.end == "collided" for run in results]
    print(f"{len(cases)} worlds: {len(times)} arrived, {sum(collided)} collided")
    print(f"score {np.mean([run.score for run in results]):.3f}, mean time {np.mean(times or 0.0):.1f} s")
    print(f"least gap to a cylinder {min(run.gap for run in results):.3f} m")
    print(f"largest tracking error {max(run.error for run in results):.0%} of its bound")
    score = np.mean([run.score for run in results])
    store({"Worlds": len(cases), "Arrived": len(times), "Collided": sum(collided), "Score, of 0.5": f"{score:.3f}"})
    return int(any(collided))


if __name__ == "__main__":
    sys.exit(main())
