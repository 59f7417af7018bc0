"""Random two-way traffic through single-lane passages.

See ``bench/campaigns/traffic.py``.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

import numpy as np
from scipy.spatial.distance import pdist

from experiments.buildings import Building, box, office, warehouse
from experiments.standstill import Watch
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.safety.clearances import CLEARANCE
from swarm_consensus.scenario import Expect, Mission, Obstacle, Radio, Robot, Scenario, systems
from swarm_consensus.scenario.configuration import goal_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

LIMIT = 240.0  # s
NEAR = 0.5  # m
ROVER = VEHICLES["rover"]
GRID = 0.95  # m, spacing of start positions
DEPTH = 6.0  # m, depth of the room on each side
BUILDINGS: Mapping[str, Callable[[np.random.Generator, int], Building]] = {"office": office, "warehouse": warehouse}
PLACES = {  # rovers per side; in a building, the total
    "door": (1, 2, 3, 5),
    "aisle": (1, 2, 3, 5),
    "bays": (1, 2, 3),
    "cross": (1, 2),
    "office": (10,),
    "warehouse": (10,),
}


def _spots(rng: np.random.Generator, count: int, west: float, height: float) -> list[list[float]]:
    """Return random positions in a room, at least `GRID` apart."""
    grid = np.stack(np.meshgrid(np.arange(west, west + 4.0, GRID), np.arange(0.7, height - 0.7, GRID)), axis=-1)
    spots = rng.choice(grid.reshape(-1, 2), count, replace=False).round(3)
    return [[float(x), float(y)] for x, y in spots]


def _between_rooms(kind: str, rng: np.random.Generator, side: int) -> tuple[list[Obstacle], Sequence[list[float]], ...]:
    """Return walls between two rooms, starts, goals and bounds."""
    height, width = 7.0, float(rng.uniform(0.85, 1.3))
    middle, deep = float(rng.uniform(2.0, 5.0)), 0.2 if kind == "door" else float(rng.uniform(4.0, 14.0))
    low, high = middle - width / 2.0, middle + width / 2.0
    if kind == "bays":
        deep, low, high, x = 15.0, 2.9, 4.1, DEPTH
        walls = [box(DEPTH, 0.0, DEPTH + deep, low)]
        for number in range(3):
            bay, half = DEPTH + 5.0 * number + 2.5, float(rng.uniform(0.75, 1.1))
            walls.append(box(x, high, bay - half, height))
            x = bay + half
        walls.append(box(x, high, DEPTH + deep, height))
    else:
        walls = [box(DEPTH, 0.0, DEPTH + deep, low), box(DEPTH, high, DEPTH + deep, height)]
    west, east = (_spots(rng, 2 * side, x, height) for x in (0.7, DEPTH + deep + 1.4))
    return walls, west[:side] + east[:side], east[side:] + west[side:], [[0.0, 0.0], [2.0 * DEPTH + deep, height]]


def _cross(rng: np.random.Generator, side: int) -> tuple[list[Obstacle], Sequence[list[float]], ...]:
    """Return four blocks around a crossing, with starts and goals on opposite sides, and the bounds."""
    half, block = float(rng.uniform(0.95, 1.25)) / 2.0, 4.0
    spans = [(-block, -half), (half, block)]
    walls = [box(west, south, east, north) for west, east in spans for south, north in spans]
    starts, goals = [], []
    for row in range(side):
        for x, y in ((-1, 0), (0, -1), (1, 0), (0, 1)):
            away, off = block + 1.2 + GRID * row, float(rng.uniform(-0.2, 0.2))
            starts.append([round(x * away + y * off, 3), round(y * away + x * off, 3)])
            goals.append([round(-x * away + y * off, 3), round(-y * away + x * off, 3)])
    far = block + 1.8 + GRID * side
    return walls, starts, goals, [[-far, -far], [far, far]]


def scene(kind: str, side: int, seed: int) -> Scenario:
    """Draw a scenario with `side` rovers per side."""
    rng = np.random.default_rng([*kind.encode(), side, seed])
    if kind in BUILDINGS:
        walls, starts, goals, bounds = BUILDINGS[kind](rng, side)
    else:
        walls, starts, goals, bounds = _cross(rng, side) if kind == "cross" else _between_rooms(kind, rng, side)
    names = [f"r{number}" for number in rng.permutation(len(starts))]
    return Scenario(
        file_version=1,
        name=kind,
        bounds_m=bounds,
        obstacles=walls,
        radio=Radio(range_m=60.0, loss=0.2, delay_s=0.05),
        robots=[
            Robot(name=name, vehicle="rover", position_m=spot) for name, spot in sorted(zip(names, starts, strict=True))
        ],
        mission=Mission(behaviour="go_to", goals_m=dict(zip(names, goals, strict=True))),
        expect=Expect(contacts=0),
        duration_s=LIMIT,
    )


@dataclass(frozen=True)
class TrafficResult:
    place: str
    side: int
    seed: int
    time: float | None  # s, final arrival of the last rover; None: timed out
    least: float  # s, the time of the slowest rover alone
    nearest: float  # m, minimum distance between two centres

    @property
    def ratio(self) -> float:
        """The time relative to that of the slowest rover alone."""
        return math.inf if self.time is None else self.time / self.least


def passed(kind: str, side: int, seed: int, without: bool = False) -> TrafficResult:
    """Run one scenario, with or without right of way."""
    if without:
        systems.SHIPPED.pop("right_of_way", None)
    scenario = scene(kind, side, seed)
    place_rng, run_rng = np.random.default_rng(seed).spawn(2)
    robots = place(scenario, place_rng)
    simulation = Engine(scenario, robots, KinematicWorld(scenario, robots), run_rng)
    goals = [goal_of(scenario.mission, robot) for robot in robots]
    watch = Watch(simulation, goals, NEAR)
    simulation.observers.append(watch)
    run_in_memory(simulation)
    rate = scenario.control.rate_hz
    late = int(np.flatnonzero(np.any(watch.away, axis=1)).max(initial=-1)) + 1
    fence = np.array(box(*scenario.bounds_m[0], *scenario.bounds_m[1]).polygon_m)
    clearance = ROVER.radius + ROVER.reach + CLEARANCE
    ways = planner_for([np.array(wall.polygon_m) for wall in scenario.obstacles], fence, clearance)
    least = max(ways.distance(robot.position, goal) for robot, goal in zip(robots, goals, strict=True)) / ROVER.speed
    nearest = min(float(pdist(places).min()) for places in watch.places)
    time = late / rate if late < len(watch.away) else None
    return TrafficResult(kind, side, seed, time, least, nearest)
