"""How fast robots move together in the room of a lab, and how large their frames are meanwhile.

``python bench/campaigns/room.py [SEEDS]`` runs each scene with that many seeds (default 3), with the presets as they
ship. Crazyflies lose 20 % of their frames, and table-top robots none. The time is that until all robots are within
0.1 m of their goals. Frames are signed. Exit status 1 after a contact, or if a robot does not arrive.
"""

from __future__ import annotations

import argparse
import math
import sys
from dataclasses import dataclass
from typing import Any

import numpy as np
from _support import store
from numpy.typing import NDArray
from rich.console import Console
from rich.table import Table
from scipy.spatial.distance import pdist

import swarm_consensus as sc

ARRIVED = 0.1  # m
Points = NDArray[np.float64]


@dataclass(frozen=True)
class Scene:
    vehicle: str
    starts: Points
    goals: Points
    half_size: tuple[float, float] = (6.0, 6.0)  # m, of the arena

    def world(self) -> dict[str, Any]:
        names = [f"r{index}" for index in range(len(self.starts))]
        robots = zip(names, self.starts, strict=True)
        return {
            "file_version": 1,
            "name": "room",
            "bounds_m": [-np.array(self.half_size), np.array(self.half_size)],
            "radio": {"range_m": 30, "loss": 0.2 if self.vehicle == "crazyflie" else 0.0},
            "security": {"seal": "identity"},
            "robots": [{"name": name, "vehicle": self.vehicle, "position_m": start} for name, start in robots],
            "mission": {"behaviour": "go_to", "goals_m": dict(zip(names, self.goals, strict=True))},
            "duration_s": 90,
        }


def grid(pitch: float, shift: list[float]) -> Scene:
    starts = np.array([[pitch * column, pitch * row, 0.8] for column in range(3) for row in range(3)])
    return Scene("crazyflie", starts, starts + shift)


def ellipse(count: int, long: float, short: float) -> Points:
    angles = np.arange(count) * math.tau / count
    return np.c_[long * np.cos(angles), short * np.sin(angles)]


def circle_swap(count: int) -> Scene:
    starts = np.c_[ellipse(count, 1.5, 1.5), np.ones(count)]
    return Scene("crazyflie", starts, starts * [-1, -1, 1], (2.5, 2.5))


def table_swap(count: int) -> Scene:
    starts = ellipse(count, 1.2, 0.8)
    return Scene("table_top", starts, -starts, (1.6, 1.0))


SCENES = {
    "9 Crazyflies, 0.6 m apart, climb 1 m": grid(0.6, [0, 0, 1]),
    "9 Crazyflies, 1 m apart, move 2 m": grid(1.0, [2, 0, 0]),
    "6 Crazyflies cross a circle of 3 m": circle_swap(6),
    "10 table-top robots cross 3.2 by 2 m": table_swap(10),
    "20 table-top robots cross 3.2 by 2 m": table_swap(20),
}


@dataclass(frozen=True)
class Outcome:
    seconds: float  # infinite if a robot has not arrived
    least_distance: float  # m
    frame_bytes: float  # mean
    contacts: int


def run(scene: Scene, seed: int) -> Outcome:
    least, sizes, seconds = math.inf, [], math.inf
    with sc.Simulation(scene.world(), physics="kinematic", seed=seed) as sim:
        loop, engine = sim._loop, sim._engine
        while not sim.done and seconds == math.inf:
            sizes += [len(output.frame) for output in loop.step()]
            positions = engine.world.truth().position[:, : scene.goals.shape[1]]
            least = min(least, pdist(positions).min())
            if np.linalg.norm(positions - scene.goals, axis=1).max() < ARRIVED:
                seconds = engine.time
        return Outcome(seconds, least, float(np.mean(sizes)), sim.verdict().metrics["contacts"])


def main() -> int:
    """Print one row per scene."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seeds", nargs="?", type=int, default=3, help="number of seeds (3)")
    seeds = range(parser.parse_args().seeds)
    rows, failed = [], False
    for name, scene in SCENES.items():
        outcomes = [run(scene, seed) for seed in seeds]
        times = sorted(outcome.seconds for outcome in outcomes)
        contacts = sum(outcome.contacts for outcome in outcomes)
        failed |= contacts > 0 or times[-1] == math.inf
        rows.append(
            {
                "Scene": name,
                "Time, s": f"{times[0]:.1f} to {times[-1]:.1f}",
                "Least distance, m": f"{min(outcome.least_distance for outcome in outcomes):.2f}",
                "Bytes per frame": f"{max(outcome.frame_bytes for outcome in outcomes):.0f}",
                "Contacts": contacts,
            }
        )
    table = Table(*rows[0], box=None)
    for row in rows:
        table.add_row(*map(str, row.values()))
    Console(width=120).print(table)
    store(*rows)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
