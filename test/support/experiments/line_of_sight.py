"""Worlds with unmapped walls, and a judge of the true line of sight.

See ``bench/campaigns/line_of_sight.py``.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Any

import numpy as np
import shapely

from swarm_consensus.run.api.simulation import Simulation
from swarm_consensus.utilities.arrays import Array

Box = tuple[float, float, float, float]  # m: west, south, east, north
START = [[0.0, 0.0], [-1.4, 0.1], [-0.1, -1.4], [-1.5, -1.3]]
ROUTE = np.array([[1.0, 0.0], [3.0, 0.0], [3.0, 3.0], [1.0, 3.0], [-1.0, 3.0], [-1.0, 5.0], [3.0, 5.0]])


@dataclass
class Outcome:
    spare: float  # m, least distance of a maintained link between two setpoints from a wall, beyond its margin
    held: bool  # the verdict: always connected, no link lost, no contact
    time: float  # s
    travelled: float  # m, per robot
    arrived: bool = False


def world(
    walls: list[shapely.Polygon], vehicle: dict[str, Any], radio: dict[str, Any], seconds: float
) -> dict[str, Any]:
    return {
        "file_version": 1,
        "name": "sight",
        "bounds_m": [[-6, -6], [6, 6]],
        "vehicles": {"seeing": {"kind": "rover", **vehicle}},
        "obstacles": [
            {"polygon_m": shapely.get_coordinates(wall)[:-1].tolist(), "height_m": 2.0, "known": False}
            for wall in walls
        ],
        "radio": {"range_m": 9.0, "walls": "block", **radio},
        "robots": [{"name": f"r{i}", "vehicle": "seeing", "position_m": at} for i, at in enumerate(START)],
        "mission": {"behaviour": "rendezvous"},
        "expect": {"connected": True, "links_kept": True, "contacts": 0},
        "duration_s": seconds,
    }


def office(door: float = 1.0, vehicle: str = "rover", view: float = math.tau, loss: float = 0.3) -> dict[str, Any]:
    """Return a world in which `ROUTE` leads through three doors, `door` m wide, and round four corners."""
    half = 0.5 * door
    boxes: list[Box] = [(1.9, -2.0, 2.1, -half), (1.9, half, 2.1, 3.0 - half), (1.9, 3.0 + half, 2.1, 3.9)]
    boxes += [(-3.0, 1.9, 1.9, 2.1), (-3.0, 3.9, -1.0 - half, 4.1), (-1.0 + half, 3.9, 4.1, 4.1), (3.9, -2.0, 4.1, 3.9)]
    scanner = {"field_of_view_rad": view, "beams": round(math.degrees(view))}
    radio = {"loss": loss, "delay_s": 0.05}
    return world([shapely.box(*box) for box in boxes], {"like": vehicle, "scanner": scanner}, radio, 300.0)


def corridor(walls: str, known: bool, count: int = 2, loss: float = 0.0) -> dict[str, Any]:
    """Return a world in which stock Jackals with lidars of 270 degrees drive 8 m along a corridor of 1.7 m."""
    vehicle = {"like": "jackal", "localisation_m": [0.05, 0], "scanner": {"range_m": 8, "field_of_view_rad": 4.71}}
    sides = [shapely.box(0.0, y, 20.0, y + 0.2) for y in (-0.2, 1.7)]
    found = world(sides, vehicle, {"range_m": 20.0, "walls": walls, "loss": loss}, 25.0)
    starts = {f"r{i}": 3.0 + 2.0 * i for i in range(count)}
    return found | {
        "bounds_m": [[0.0, -0.2], [20.0, 1.9]],
        "obstacles": [wall | {"known": known} for wall in found["obstacles"]],
        "robots": [{"name": name, "vehicle": "seeing", "position_m": [x, 0.85]} for name, x in starts.items()],
        "mission": {"behaviour": "go_to", "goals_m": {name: [x + 8.0, 0.85] for name, x in starts.items()}},
    }


def crossing_time(content: dict[str, Any], seed: int = 0) -> float:
    """Return the time until all robots are within 0.3 m of their goals, s; inf if they fail to, or lose a link."""
    simulation, goals = Simulation(content, seed=seed), [*content["mission"]["goals_m"].values()]
    while not simulation.done:
        simulation.step()
        if np.linalg.norm(simulation.state.positions[:, :2] - goals, axis=1).max() <= 0.3:
            return simulation.state.time if all(each.held for each in simulation.verdict().expectations) else math.inf
    return math.inf


class Judge:
    """Steps a simulation, and measures its maintained links against the true walls."""

    def __init__(self, content: dict[str, Any], seed: int) -> None:
        self.simulation = Simulation(content, seed=seed)
        self.agents = self.simulation._loop.agents
        self._walls = shapely.union_all([shapely.Polygon(wall["polygon_m"]) for wall in content["obstacles"]])
        self._spare, self._travelled = math.inf, 0.0

    @property
    def positions(self) -> Array:
        return self.simulation.state.positions[:, :2]

    def step(self, velocities: Array) -> None:
        before = self.positions
        self.simulation.step(velocities)
        self._travelled += float(np.linalg.norm(self.positions - before, axis=1).mean())
        tables = [agent.neighbours if agent else None for agent in self.agents]
        for i, one in enumerate(tables):
            for j in one.links.maintained if one else ():
                if one and i < j and (other := tables[j]) and other.links.holds[i]:
                    hull = shapely.MultiPoint([*one.here.points, *other.here.points]).convex_hull
                    self._spare = min(self._spare, hull.distance(self._walls) - float(one.margins.sight[j]))

    def outcome(self, arrived: bool = False) -> Outcome:
        held = all(each.held for each in self.simulation.verdict().expectations)
        return Outcome(self._spare, held, self.simulation.state.time, self._travelled, arrived)


def chain(content: dict[str, Any], seed: int = 0, route: Array = ROUTE, spacing: float = 1.5) -> Outcome:
    """Lead the first robot along a route. The others follow on it, each `spacing` m behind the one before."""
    judge, line = Judge(content, seed), shapely.LineString([START[0], *route])
    while not judge.simulation.done:
        done = shapely.line_locate_point(line, shapely.points(judge.positions))
        if done[0] > line.length - 0.1:
            return judge.outcome(arrived=True)
        aims = shapely.get_coordinates(shapely.line_interpolate_point(line, done + 0.5))
        goes = np.append(True, np.linalg.norm(np.diff(judge.positions, axis=0), axis=1) > spacing)
        for robot, agent in enumerate(judge.agents[:-1]):  # a robot that a link holds calls those behind it
            if agent and agent.decision and any(limit.kind in ("sight", "link") for limit in agent.decision.active):
                goes[robot + 1 :] = True
        judge.step(2.0 * goes[:, None] * (aims - judge.positions))
    return judge.outcome()
