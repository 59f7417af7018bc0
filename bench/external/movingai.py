"""Rovers on the MovingAI benchmark maps for multi-agent path finding (Stern et al., 2019), beside PIBT.

``python bench/external/movingai.py FOLDER`` runs the first 5, 10, 20 and 40 agents of each ``MAP-random-1.scen`` in a
folder. A cell is 1.2 m wide, so a passage of one cell fits one `rover` and not two. The cost is the sum of the arrival
times divided by the sum of the times that each robot needs alone, on its exact shortest path at full speed. The grid
cost uses the benchmark's path lengths in eight directions instead. If pypibt can be imported, it solves the same
instances, and its cost is relative to its own shortest paths in four directions.

The grid cost can be below 1, because rovers drive at any angle.
"""

from __future__ import annotations

import argparse
import importlib.util
import math
import sys
import time
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path

import numpy as np
from _support import store
from experiments.buildings import box
from experiments.standstill import Watch
from joblib import Parallel, delayed
from rich.console import Console
from rich.table import Table

from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.safety.clearances import CLEARANCE
from swarm_consensus.scenario import Mission, Obstacle, Radio, Robot, Scenario
from swarm_consensus.scenario.configuration import goal_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

CELL = 1.2  # m
NEAR = 0.3  # m, within which a rover has arrived
ROVER = VEHICLES["rover"]


@dataclass(frozen=True)
class Result:
    arrived: int
    contacts: int
    cost: float  # a robot that does not arrive counts with the whole duration
    grid_cost: float  # the same, relative to the benchmark's own path lengths
    processor: float  # s of CPU time per simulated second


def _instance(path: Path) -> Path:
    return path.with_name(f"{path.stem}-random-1.scen")


def _agents(path: Path, count: int) -> list[list[str]]:
    """Return the columns of the first agents: 4 to 7 are start and goal, and 8 is the path length in cells."""
    return [line.split() for line in _instance(path).read_text().splitlines()[1 : count + 1]]


def _walls(rows: list[str]) -> list[Obstacle]:
    """Return the blocked cells, joined within each row. The first row is the northernmost."""
    found = []
    for y, row in enumerate(reversed(rows)):
        for is_free, cells in groupby(range(len(row)), lambda x, row=row: row[x] in ".GS"):
            xs = list(cells)
            found += [] if is_free else [box(CELL * xs[0], CELL * y, CELL * (xs[-1] + 1), CELL * (y + 1))]
    return found


def scene(path: Path, count: int) -> Scenario:
    """Return the world for the first `count` agents of a map."""
    rows = path.read_text().partition("map\n")[2].split()
    agents = _agents(path, count)
    size = [CELL * len(rows[0]), CELL * len(rows)]

    def middle(column: str, row: str) -> list[float]:
        return [round(CELL * (int(column) + 0.5), 3), round(size[1] - CELL * (int(row) + 0.5), 3)]

    return Scenario(
        file_version=1,
        name=path.stem,
        bounds_m=[[0.0, 0.0], size],
        obstacles=_walls(rows),
        radio=Radio(range_m=2.0 * math.hypot(*size)),
        robots=[Robot(name=f"r{n}", vehicle="rover", position_m=middle(*a[4:6])) for n, a in enumerate(agents)],
        mission=Mission(behaviour="go_to", goals_m={f"r{n}": middle(*a[6:8]) for n, a in enumerate(agents)}),
        duration_s=math.ceil(2.0 * CELL * max(float(agent[8]) for agent in agents) / ROVER.speed),
    )


def driven(path: Path, count: int) -> Result:
    """Run an instance until all rovers have arrived."""
    scenario, began = scene(path, count), time.process_time()
    place_rng, run_rng = np.random.default_rng(0).spawn(2)
    robots = place(scenario, place_rng)
    world = KinematicWorld(scenario, robots)
    simulation = Engine(scenario, robots, world, run_rng)
    goals = [goal_of(scenario.mission, robot) for robot in robots]
    watch = Watch(simulation, goals, NEAR)
    simulation.observers.append(watch)
    run_in_memory(simulation)
    used, away = time.process_time() - began, np.array(watch.away)
    arrivals = (len(away) - away[::-1].argmax(axis=0)) * away.any(axis=0) / scenario.control.rate_hz
    fence = np.array(box(*scenario.bounds_m[0], *scenario.bounds_m[1]).polygon_m)
    walls = [np.array(wall.polygon_m) for wall in scenario.obstacles]
    paths = planner_for(walls, fence, ROVER.radius + ROVER.reach + CLEARANCE)
    alone = sum(paths.distance(robot.position, goal) for robot, goal in zip(robots, goals, strict=True)) / ROVER.speed
    on_grid = sum(float(agent[8]) for agent in _agents(path, count)) * CELL / ROVER.speed
    total = float(arrivals.sum())
    return Result(int((~away[-1]).sum()), len(world.contacts), total / alone, total / on_grid, used / simulation.time)


def pibt_cost(path: Path, count: int) -> str:
    """Return pypibt's cost on an instance, marked with ">" if it leaves an agent short of its goal."""
    from pypibt import PIBT, get_grid, get_scenario  # noqa: PLC0415 - optional

    starts, goals = get_scenario(str(_instance(path)), count)
    solver = PIBT(get_grid(str(path)), starts, goals, seed=0)
    steps = solver.run(max_timestep=1000)
    away = np.array([[step[agent] != goals[agent] for agent in range(count)] for step in steps])
    arrivals = (len(away) - away[::-1].argmax(axis=0)) * away.any(axis=0)
    alone = sum(solver.dist_tables[agent].get(starts[agent]) for agent in range(count))
    return f"{'>' if away[-1].any() else ''}{arrivals.sum() / alone:.2f}"


def main() -> int:
    """Run the benchmark and print its results. Return 1 if there was a contact."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path, nargs="?", help="with the .map and .scen files from movingai.com")
    parser.add_argument("--only", default="", help="maps whose names start like this (all)")
    parser.add_argument("--robots", type=int, nargs="+", default=[5, 10, 20, 40])
    parser.add_argument("--jobs", type=int, default=2, help="processes (2)")
    chosen = parser.parse_args()
    if chosen.folder is None:
        print("skipped: give the folder with the MovingAI maps")
        return 0
    cases = [(path, count) for path in sorted(chosen.folder.glob(f"{chosen.only}*.map")) for count in chosen.robots]
    results = Parallel(n_jobs=chosen.jobs)(delayed(driven)(*case) for case in cases)
    table = Table("map", "arrived", "contacts", "cost", "grid cost", "pypibt", "CPU s per s")
    rows: dict[Path, dict[str, str]] = {}
    for (path, count), run in zip(cases, results, strict=True):
        theirs = pibt_cost(path, count) if importlib.util.find_spec("pypibt") else ""
        costs, processor = (f"{run.cost:.3f}", f"{run.grid_cost:.3f}", theirs), f"{run.processor:.2f}"
        table.add_row(path.stem, f"{run.arrived} of {count}", str(run.contacts), *costs, processor)
        cell = f"{run.cost:.2f}" + (f" ({theirs})" if theirs else "")
        if run.contacts or run.arrived < count:
            cell += f", {run.arrived} arrived, {run.contacts} contacts"
        rows.setdefault(path, {"Map": path.stem})[f"{count} rovers"] = cell
    Console().print(table)
    store(*rows.values())
    return int(any(run.contacts for run in results))


if __name__ == "__main__":
    sys.exit(main())
