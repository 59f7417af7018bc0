"""A rectangular rover docks at a conveyor: nose first, backwards or alongside. See ``bench/campaigns/docking.py``."""

from __future__ import annotations

import math
from random import Random
from typing import Any, NamedTuple

import shapely

from experiments.rectangles import BLIND, DRIFT, LENGTH, WIDTH
from swarm_consensus import Simulation
from swarm_consensus.safety.rules.rovers.body.shape import outline_at

LIDARS = [  # of 270 degrees, on opposite corners
    {"like": "sick_tim", "position_m": [0.4, 0.25], "heading_rad": 0.785},
    {"like": "sick_tim", "position_m": [-0.4, -0.25], "heading_rad": -2.356},
]
CARRIER = BLIND | {"scanner": LIDARS}
WAYS = ("nose first", "backwards", "alongside")
CONVEYOR = shapely.box(0.0, -0.5, 3.0, 0.5)  # m; the rover docks at its western end
_ROOM = shapely.box([-6.2, 3, -6, -6], [-5, -5, -5.2, 5], [-6, 3.2, 3, 3], [5, 5, -5, 5.2])  # each lidar needs an echo


class Handover(NamedTuple):
    """The ground truth at the request for the action. All is infinite if there was none."""

    gap: float = math.inf  # m between the body and the conveyor
    distance: float = math.inf  # m from the pose
    angle: float = math.inf  # degrees
    time: float = math.inf  # s


def conveyor_place(way: str, gap: float) -> dict[str, Any]:
    pose = {"at_m": [-0.5 * LENGTH - gap, 0.0], "heading_rad": 0.0, "approach_m": 0.8}
    if way == "backwards":
        pose |= {"heading_rad": math.pi, "backwards": True}
    elif way == "alongside":
        pose = {"at_m": [-0.5 * WIDTH - gap, 0.0], "heading_rad": 0.5 * math.pi, "approach_m": 1.8}
    return {"name": "conveyor", "within_m": 0.03, "within_rad": 0.03} | pose


def conveyor_world(
    way: str, seed: int = 0, gap: float = 0.04, vehicle: dict[str, Any] = CARRIER, drifts: bool = False
) -> dict[str, Any]:
    """Return a world whose one task is an action at the conveyor, and then a stop in the open."""
    rng = Random(f"{seed} conveyor")
    start = {"position_m": [rng.uniform(-3.0, -1.8), rng.uniform(-2.5, 1.0)], "heading_rad": rng.uniform(-3.1, 3.1)}
    return {
        "file_version": 1,
        "name": "conveyor",
        "bounds_m": [[-6, -5], [3, 5]],
        "obstacles": [{"polygon_m": shapely.get_coordinates(each)[:-1].tolist()} for each in (CONVEYOR, *_ROOM)],
        "places": [conveyor_place(way, gap)],
        "vehicles": {"amr": vehicle},
        "robots": [{"name": "a", "vehicle": "amr", "sensors": DRIFT if drifts else {}} | start],
        "radio": {"range_m": 30},
        "control": {"rate_hz": 10},
        "mission": {"behaviour": "tasks"},
        "agreement": {"voters": ["a"]},
        "tasks": [
            {"name": "tote", "robots": ["a"], "stops": [{"place": "conveyor", "action": "scan"}, {"at_m": [-2, -2]}]}
        ],
        "expect": {"contacts": 0},
        "duration_s": 120,
    }


def with_unheard_teammate(world: dict[str, Any]) -> dict[str, Any]:
    """Let scanners keep the robots apart, and add one whose radio never works."""
    teammate = {"name": "b", "vehicle": "amr", "position_m": [-5, 4]}
    return world | {
        "control": world["control"] | {"separation": "scanner", "absent_after_s": 1},
        "robots": [*world["robots"], teammate],
        "faults": [{"robot": "b", "crash_s": 0}],
    }


def handed_over(world: dict[str, Any], seed: int = 0, physics: Any = "kinematic") -> tuple[Handover, bool]:
    """Return the arrival, and whether the rover has left again with the verdict held."""
    found, place = [], world["places"][0]

    def executor(_: object) -> bool:
        here, heading = complex(*simulation.state.positions[0, :2]), simulation.state.headings[0]
        angle = math.degrees(abs(math.remainder(heading - place["heading_rad"], math.tau)))
        gap = CONVEYOR.distance(outline_at((LENGTH, WIDTH), here, heading))
        found.append(Handover(gap, abs(here - complex(*place["at_m"])), angle, simulation.state.time))
        return True

    with Simulation(world, seed=seed, physics=physics, executor=executor) as simulation:
        while not (simulation.done or (found and simulation.tasks()[0].state == "done")):
            simulation.step()
        return next(iter(found), Handover()), all(simulation.verdict().expectations) and not simulation.done
