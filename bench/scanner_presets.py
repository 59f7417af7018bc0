"""Each scanner preset in seeded rooms with unmapped boxes and posts, with scans as its driver publishes them.

In each world the robot drives to a goal twice: starting forwards, and starting with its back to the goal. In a third
run, velocity commands drive it at the obstacles, forwards and then in reverse. Ground truth decides.
"""

from __future__ import annotations

import argparse
import json
import math
import sys
from pathlib import Path
from typing import Any

import numpy as np
import shapely
from joblib import Parallel, delayed
from rich.console import Console
from rich.table import Table

import swarm_consensus as sc
from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.scanner_presets import SCANNERS
from swarm_consensus.scenario.placement import room

MODES = ("forwards", "reverse", "commands")
ROOM = shapely.box(-1.6, -2.2, 4.2, 2.2)
WALLS = [shapely.LineString(ROOM.exterior.coords[i : i + 2]).buffer(0.1, cap_style="flat") for i in range(4)]
SPARE = 0.25  # m beyond the robot's clearance on each side of some path to the goal
ARRIVED = 0.3  # m


def _shape(rng: np.random.Generator, x: float, y: float) -> shapely.Polygon:
    if rng.random() < 0.4:
        return shapely.Point(x, y).buffer(0.04, quad_segs=2)  # 7.4 cm between its sides
    wide, long = rng.uniform(0.05, 0.35, 2)
    return shapely.affinity.rotate(shapely.box(x - wide, y - long, x + wide, y + long), rng.uniform(0.0, 90.0))


def preset_world(like: str, seed: int, mode: str) -> dict[str, Any]:
    """Draw a world with an obstacle on the straight way to the goal, one behind the start, and three more."""
    rng = np.random.default_rng(seed)
    vehicle = "turtlebot" if like.startswith("lds") or seed % 4 == 3 else "jackal"
    model = presets()[vehicle]
    ahead, width = float(rng.uniform(0.0, 0.5) * model.radius), room(model) + SPARE
    clear = max(width, SCANNERS[like].model.min_range + 2.0 * ahead + 0.15)  # assumption A9
    start, goal = shapely.Point(0.0, 0.0), shapely.Point(3.0, rng.uniform(-0.6, 0.6))
    while True:
        places = [(rng.uniform(1.2, 2.0), rng.uniform(-0.3, 0.3)), (-1.5, rng.uniform(-0.3, 0.3))]
        shapes = [_shape(rng, *place) for place in (*places, *rng.uniform((-1.0, -2.0), (4.0, 2.0), (3, 2)))]
        solid = shapely.union_all(shapes + WALLS)
        parts = shapely.get_parts(ROOM.difference(solid.buffer(width)))
        if solid.distance(start) > clear and any(part.contains(start) and part.contains(goal) for part in parts):
            break
    heading = float(rng.uniform(-0.3, 0.3)) + math.pi * (mode == "reverse")
    return {
        "file_version": 1,
        "name": "presets",
        "bounds_m": [[-2.5, -3], [5, 3]],
        "radio": {"range_m": 20},
        "vehicles": {"mine": {"kind": "rover", "like": vehicle, "scanner": {"like": like, "position_m": [ahead, 0]}}},
        "obstacles": [{"polygon_m": np.round(each.exterior.coords[:-1], 4).tolist(), "known": False} for each in shapes]
        + [{"polygon_m": np.round(each.exterior.coords[:-1], 4).tolist(), "known": seed % 2 == 0} for each in WALLS],
        "robots": [{"name": "r", "vehicle": "mine", "position_m": [0, 0], "heading_rad": heading}],
        "mission": {"behaviour": "external"}
        if mode == "commands"
        else {"behaviour": "go_to", "goals_m": {"r": [goal.x, goal.y]}},
        "duration_s": 20.0 + 10.0 / model.speed,
    }


def preset_run(like: str, seed: int, mode: str) -> dict[str, Any]:
    """Return the least distance from the body to an obstacle, m, the time of arrival or None, s, and the status."""
    world = preset_world(like, seed, mode)
    model, goal = presets()[world["vehicles"]["mine"]["like"]], world["mission"].get("goals_m", {}).get("r")
    sim, path, arrived = sc.Simulation(world, seed=seed), [], None
    if not goal and SCANNERS[like].model.field_of_view < math.pi:  # a camera must see the space beside the robot
        for yaw_rate in [model.yaw_rate] * round(math.tau / model.yaw_rate / sim.period) + [0.0] * 10:
            sim.step(commands=[[0.0, 0.0, 0.0, yaw_rate]])
    began, turn = sim.state.time, 1.5 + 1.2 / model.speed  # s
    while not sim.done and arrived is None and (goal or sim.state.time < began + 2.0 * turn):
        # forwards first in half of the worlds, so that the robot then reverses through what it remembers
        forwards = seed // 2 % 2 == 0 and sim.state.time < began + turn
        state = sim.step(commands=None if goal else [[model.speed if forwards else -model.speed, 0.0, 0.0, 0.0]])
        path.append(state.positions[0, :2].copy())
        arrived = state.time if goal and math.dist(path[-1], goal) < ARRIVED else None
    solid = shapely.union_all([shapely.Polygon(each["polygon_m"]) for each in world["obstacles"]])
    gap = solid.distance(shapely.LineString(path)) - model.radius
    return {"like": like, "seed": seed, "mode": mode, "gap": gap, "arrived": arrived, "status": state.status[0].text}


def main() -> int:
    """Print one row per preset. The exit status is 1 after a contact, or if fewer than 95 % arrive."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("worlds", nargs="?", type=int, default=100, help="number of worlds per preset (100)")
    parser.add_argument("--first", type=int, default=0, help="first seed (0)")
    parser.add_argument("--like", nargs="+", choices=SCANNERS, default=list(SCANNERS), help="presets (all)")
    parser.add_argument("--results", type=Path, help="append each run to this file, and skip the runs in it")
    parser.add_argument("--jobs", type=int, default=1, help="number of processes (1)")
    chosen = parser.parse_args()
    stored = chosen.results.read_text().splitlines() if chosen.results and chosen.results.exists() else []
    runs = {(run["like"], run["seed"], run["mode"]): run for run in map(json.loads, stored)}
    seeds = range(chosen.first, chosen.first + chosen.worlds)
    missing = [
        key for seed in seeds for like in chosen.like for mode in MODES if (key := (like, seed, mode)) not in runs
    ]
    found = Parallel(chosen.jobs, return_as="generator")(delayed(preset_run)(*key) for key in missing)
    for key, run in zip(missing, found, strict=True):
        runs[key] = run
        if chosen.results:
            with chosen.results.open("a") as file:
                print(json.dumps(run), file=file)
    table = Table("preset", "worlds", "contacts", "least gap, m", "arrived forwards", "in reverse", "failed seeds")
    is_wrong = False
    for like in chosen.like:
        own = [runs[like, seed, mode] for seed in seeds for mode in MODES]
        gaps = np.array([run["gap"] for run in own])
        arrived = [sum(run["arrived"] is not None for run in own if run["mode"] == mode) for mode in MODES[:2]]
        failed = {run["seed"] for run in own if run["gap"] <= 0.0 or not (run["arrived"] or run["mode"] == "commands")}
        cells = (len(seeds), np.count_nonzero(gaps <= 0.0), f"{gaps.min():.3f}", *arrived, sorted(failed)[:8])
        table.add_row(like, *map(str, cells))
        is_wrong |= gaps.min() <= 0.0 or min(arrived) < 0.95 * len(seeds)
    Console(width=120).print(table)
    return int(is_wrong)


if __name__ == "__main__":
    sys.exit(main())
