"""Shortest paths around walls: the time to prepare a map and to query it.

Each site runs in its own process, so that its memory can be measured. *Question* is a full waypoint query from a
robot's position, and *on the way* the cost per tick while it follows the path. *Death* is the map update for a crashed
robot, and *new map* a full rebuild that gives the same paths.
"""

from __future__ import annotations

import math
import resource
import time
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context

import numpy as np
import shapely
from rich.console import Console
from rich.table import Table
from scipy.sparse import csgraph  # noqa: F401 - the first goal would wait for it
from shapely import affinity

from swarm_consensus.motion.planning.kept_corner import WaypointCache
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import at_once

CLEARANCE = 0.4  # m
WALKS, STEPS = 12, 400
SITES = {  # name: number of walls, side length of the site, maximum wall length, wall thickness (m)
    "cage, 3 walls, 4 m": (3, 4.0, 1.0, 0.2),
    "100 walls, 200 m": (100, 200.0, 20.0, 0.5),
    "1,000 boxes, 5 km": (1000, 5000.0, 2.0, 2.0),
}


def site(walls: int, side: float, long: float, thick: float) -> tuple[shapely.Geometry, Array]:
    """Return random walls and the geofence."""
    rng = np.random.default_rng(0)
    boxes = []
    for _ in range(walls):
        x, y = rng.uniform(0.0, side, 2)
        box = shapely.box(x, y, x + rng.uniform(0.3, 1.0) * long, y + thick)
        boxes.append(affinity.rotate(box, rng.uniform(0.0, 180.0)))
    return shapely.union_all(boxes), np.array([[0.0, 0.0], [side, 0.0], [side, side], [0.0, side]])


def cpu(call: Callable[[], object]) -> float:
    """Return the CPU time of a call, ms."""
    begin = time.process_time()
    call()
    return 1e3 * (time.process_time() - begin)


def walked(ways: ShortestPaths, side: float) -> tuple[list[float], list[float]]:
    """Return the times of full and of cached waypoint queries along paths around walls, us."""
    rng = np.random.default_rng(2)
    full, kept, walks = [], [], 0
    while walks < WALKS:
        here, goal = (ways.nearest_free_point(place) for place in rng.uniform(0.0, side, (2, 2)))
        if len(ways.way(here, goal)) < 3:
            continue
        walks += 1
        corner = WaypointCache(ways)
        for _ in range(STEPS):
            full.append(1e3 * cpu(lambda here=here, goal=goal: ways.waypoint(here, goal)))
            begin = time.process_time()
            ahead = corner.waypoint(here, goal)
            kept.append(1e6 * (time.process_time() - begin))
            if ahead is goal:
                break
            step = max(0.025, side / 4000.0) / max(math.dist(ahead, here), 1e-9)
            here = here + min(step, 1.0) * (ahead - here) + rng.normal(0.0, 0.002, 2)
    return full, kept


def measured(name: str) -> list[str]:
    """Return the measurements of one site."""
    walls, fence = site(*SITES[name])
    side = SITES[name][1]
    made: list[ShortestPaths] = []
    ready = cpu(lambda: made.append(ShortestPaths(walls, fence, CLEARANCE)))
    memory = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024.0
    ways = made[0]
    goals = np.random.default_rng(1).uniform(0.0, side, (5, 2))
    goal = cpu(lambda: [ways.prepare(each) for each in goals]) / len(goals)
    dead = shapely.Point(0.4 * side, 0.5 * side).buffer(0.6, quad_segs=4)
    death = min(cpu(lambda: at_once(ways.adding(dead))) for _ in range(3))
    anew = min(cpu(lambda: ShortestPaths(walls.union(dead), fence, CLEARANCE)) for _ in range(3))
    full, kept = walked(ways, side)
    asked = [f"{np.median(times):.0f}, {np.quantile(times, 0.99):.0f}" for times in (full, kept)]
    return [f"{ready / 1e3:.2f}", f"{memory:.0f}", f"{goal:.1f}", *asked, f"{death:.0f}", f"{anew:.0f}"]


def main() -> None:
    """Run the benchmark and print its results."""
    asked = ("question us, median, 99 %", "on the way us, median, 99 %")
    table = Table("site", "ready s", "MB", "new goal ms", *asked, "death ms", "new map ms")
    for name in SITES:
        with ProcessPoolExecutor(1, mp_context=get_context("spawn")) as apart:
            table.add_row(name, *apart.submit(measured, name).result())
    Console().print(table)


if __name__ == "__main__":
    main()
