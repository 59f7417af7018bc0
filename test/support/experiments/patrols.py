"""Rovers patrol a loop with 10 % packet loss, and one of them leaves. Waits are measured by ground truth."""

from __future__ import annotations

from typing import Any, NamedTuple

import numpy as np
import shapely

import swarm_consensus as sc
from swarm_consensus.systems.charging.judge import VISIT

SPEED = 0.6  # m/s
COVERED = 2.0  # m around a failed robot, within which a point may be out of reach
SETTLES = 1.5  # laps after the start, and after a robot has left


class Waits(NamedTuple):
    """The longest wait of any point, in lap times over the number of robots that patrol."""

    spread: float  # in the lap after the robots have spread out
    leaving: float  # while they close the gap that one has left
    after: float  # in the lap after that


def patrol(count: int, leaves: str, seed: int, width: float = 9.0, height: float = 6.0) -> Waits:
    """Start `count` rovers in a row on a rectangle, m, with a point every 3 m. One `leaves`: "crash" or "charging"."""
    ring = shapely.box(0.0, 0.0, width, height).exterior
    points = shapely.get_coordinates(ring.interpolate(np.arange(0.0, ring.length, 3.0)))
    first = np.random.default_rng(seed).uniform(0.0, ring.length)
    starts = shapely.get_coordinates(ring.interpolate((first + 1.4 * np.arange(count)) % ring.length))
    lap, gone = ring.length / SPEED, seed % count
    ends = lap * np.cumsum([SETTLES, 1.0, SETTLES, 1.0])  # s, of the phases
    world: dict[str, Any] = {
        "file_version": 1,
        "name": "patrol",
        "bounds_m": [[-3, -3], [width + 3, height + 3]],
        "radio": {"range_m": 30, "loss": 0.1},
        "control": {"rate_hz": 10},
        "vehicles": {"guard": {"kind": "rover", "like": "rover", "speed_m_s": SPEED, "tracking_m": 0.1}},
        "obstacles": [{"polygon_m": [[4, 2.8], [4.4, 2.8], [4.4, 3.2], [4, 3.2]]}] if leaves == "crash" else [],
        "robots": [{"name": f"r{k}", "vehicle": "guard", "position_m": at} for k, at in enumerate(starts.tolist())],
        "mission": {"behaviour": "patrol", "points_m": points.tolist()},
        "duration_s": float(ends[3]),
    }
    if leaves == "crash":
        world["faults"] = [{"robot": f"r{gone}", "crash_s": float(ends[1])}]
    else:  # charging outlasts the run
        world["battery"] = {"capacity_j": 1e5, "idle_w": 1, "motion_j_m": 1}
        world |= {"claims": {}, "docks": [{"name": "dock", "position_m": [0.5 * width, 0.5 * height]}]}
    visited, longest = np.zeros(len(points)), np.zeros(4)
    with sc.Simulation(world, seed=seed, physics="kinematic") as sim:
        while not sim.done:
            state = sim.step()
            phase = min(int(np.searchsorted(ends, state.time)), 3)
            if phase == 2 and leaves == "charging":
                sim._engine.batteries.energy[gone] = min(sim._engine.batteries.energy[gone], 5e3)
            away = np.linalg.norm(points[:, None] - state.positions[:, :2], axis=2)
            visited[(away <= np.where(state.alive, VISIT, COVERED)).any(axis=1)] = state.time
            longest[phase] = max(longest[phase], state.time - visited.min())
        assert not sim.verdict().metrics["contacts"]
    return Waits(*(longest[1:] / lap * [count, count - 1, count - 1]).tolist())
