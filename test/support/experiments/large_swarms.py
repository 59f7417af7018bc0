"""The shipped consensus law with its defaults: one informed robot leads a swarm to a goal 14 m away, at 20 % loss.

See ``bench/campaigns/large_swarms.py``.
"""

from __future__ import annotations

import math
from typing import NamedTuple

import numpy as np

import swarm_consensus as sc
from swarm_consensus.robot.presets import presets
from swarm_consensus.safety.reasons import Reason

WAY_M = 14.0  # at least, from the informed robot and from the centroid
PITCH_M = 2.0  # of the grid on which the robots start; the radio range is twice that
# Walls as west, south, east and north, for twelve robots that start west of x = -4 in a hall that is 12 m wide.
COURSES = {
    "open": [],
    "wall": [(0, -6, 0.4, 2.5)],
    "slalom": [(-2, -6, -1.6, 2.0), (2.5, -2.0, 2.9, 6)],
}


class Outcome(NamedTuple):
    arrived_s: float  # when all robots report their arrival; infinite if they do not
    speed: float  # share of the speed limit with which the centroid has moved until then, from the start of the run
    broken: list[str]  # expectations and assumptions


def world(count, seed, course="open", vehicle="multirotor", rate=20):
    """Return a world with a random informed robot, on a grid whose points are moved by up to 0.3 m."""
    rng, rows, model = np.random.default_rng(seed), math.ceil(math.sqrt(count)), presets()[vehicle]
    grid = np.array([(-4.5 - PITCH_M * (k // rows), PITCH_M * (k % rows - 0.5 * (rows - 1))) for k in range(count)])
    starts = grid + rng.uniform(-0.3, 0.3, grid.shape)
    informed = int(rng.integers(count))
    goal = np.array((max(starts[informed, 0], starts[:, 0].mean()) + WAY_M, starts[informed, 1]))
    side = 40 if course == "open" else 6
    if course != "open":
        goal = np.array((max(goal[0], 7.0), 0.0))
    altitude = [1.0] if model.dims == 3 else []
    return {
        "file_version": 1,
        "name": "led",
        "bounds_m": [[-40, -side], [40, side]],
        "obstacles": [{"polygon_m": [[a, b], [c, b], [c, d], [a, d]]} for a, b, c, d in COURSES[course]],
        "radio": {"range_m": 2 * PITCH_M, "loss": 0.2},
        "control": {"rate_hz": rate},
        "robots": [
            {"name": f"r{k}", "vehicle": vehicle, "position_m": at + altitude} for k, at in enumerate(starts.tolist())
        ],
        "mission": {"behaviour": "consensus", "goal_m": goal.tolist(), "informed": [f"r{informed}"]},
        "expect": {"connected": True, "contacts": 0},
        "duration_s": round((90 if course == "open" else 150) / model.speed),
    }


def outcome(values, seed, physics="kinematic"):
    """Run a world until all robots report their arrival, which must be at the goal by the ground truth."""
    with sc.Simulation(values, physics=physics, seed=seed) as simulation:
        start, arrived = simulation.state.positions.mean(axis=0), math.inf
        while not simulation.done and arrived == math.inf:
            state = simulation.step()
            if all(status.reason is Reason.ARRIVED for status in state.status):
                arrived = state.time
        verdict = simulation.verdict()
    broken = [each.name for each in verdict.expectations if not each.held]
    broken += [breach.assumption for breach in verdict.breaches]
    left = np.linalg.norm(state.positions[:, :2] - values["mission"]["goal_m"], axis=1)
    if arrived < math.inf and (left.min() > 0.6 or left.max() > 1.0 + 1.5 * math.sqrt(len(left))):
        broken.append("arrival away from the goal")
    speed = math.dist(state.positions.mean(axis=0), start) / arrived
    return Outcome(arrived, speed / presets()[values["robots"][0]["vehicle"]].speed, broken)
