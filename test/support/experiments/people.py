"""Fleets with the speed limit among people, and people who hide at teammates.

See ``bench/campaigns/people.py``.
"""

from __future__ import annotations

import cmath
import math
from contextlib import nullcontext
from typing import Any, NamedTuple
from unittest.mock import patch

import numpy as np
import shapely
from msgspec import structs

import swarm_consensus as sc
from swarm_consensus.safety.rules.scans.shared_views import SharedViews, ViewNote
from swarm_consensus.safety.rules.scans.view import FAR, SEEN, ScanView
from swarm_consensus.scenario import Pedestrian

WALK, TOUCH = 1.6, 0.3  # m/s
RADIUS, BRAKING, PERIOD = 0.333, 2.0, 0.05  # of the Jackal: m, m/s^2, s
PEOPLE = {"walking_speed_m_s": WALK, "contact_speed_m_s": TOUCH}
SCANNERS = {"360": {}, "270": {"field_of_view_rad": 4.71}, "rplidar_a1": {"like": "rplidar_a1"}}
# west, south, east, north: two shelves and a wall with two doors of 1.6 m
SHELVES = [(4, 2.8, 14, 3.8), (4, 6.6, 14, 7.6), (17, 0, 17.2, 1.6), (17, 3.2, 17.2, 7.2), (17, 8.8, 17.2, 10.4)]


class Fleet(NamedTuple):
    """One row of the table of speeds."""

    site: str  # "open" or "shelves"
    robots: int
    scanner: str
    silence: float = 0.5  # s, command timeout


def carts(routes: list[list[complex]], scanner: str, silence: float, drift: float = 0.015) -> dict[str, Any]:
    """Return a world in which each robot starts at the last point of its route, m."""
    vehicle = {"kind": "rover", "like": "jackal", "silence_s": silence, "localisation_m": [0.05, 0]}
    points = {f"cart_{n}": [[each.real, each.imag] for each in route] for n, route in enumerate(routes)}
    return {
        "file_version": 1,
        "name": "people",
        "bounds_m": [[-8, -8], [30, 30]],
        "radio": {"range_m": 60, "loss": 0.1, "delay_s": 0.05},
        "vehicles": {"cart": vehicle | {"scanner": SCANNERS[scanner]}},
        "robots": [
            {
                "name": name,
                "vehicle": "cart",
                "position_m": points[name][-1],
                "heading_rad": cmath.phase(route[0] - route[-1]),
                "sensors": {"drift_std_m": drift},
            }
            for name, route in zip(points, routes, strict=True)
        ],
        "mission": {"behaviour": "go_to", "routes_m": points, "repeat": True, "stay_s": 1},
    }


def mean_speed(fleet: Fleet, seed: int, people: bool, seconds: float = 40.0) -> float:
    """Return the mean true speed of robots that shuttle across a hall of 22 m, m/s."""
    rng, lanes = np.random.default_rng(seed), 1.2 + 2.0 * np.arange(fleet.robots)
    ends = [[complex(20.5, far), complex(1.5, near)] for far, near in zip(rng.permutation(lanes), lanes, strict=True)]
    world = carts([each[:: rng.choice((-1, 1))] for each in ends], fleet.scanner, fleet.silence)
    walls = [(-7, -7, 29, -6.8)] * (fleet.scanner == "rplidar_a1")  # a scan without any return stops the robot
    if fleet.site == "shelves":
        walls, world["bounds_m"] = SHELVES, [[0, 0], [22, 10.4]]
    world["obstacles"] = [{"polygon_m": [[w, s], [e, s], [e, n], [w, n]]} for w, s, e, n in walls]
    world |= {"duration_s": seconds} | ({"people": PEOPLE} if people else {})
    simulation, speeds = sc.Simulation(world, physics="kinematic", seed=seed), []
    while not simulation.done:
        speeds.append(np.linalg.norm(simulation.step(None).velocities, axis=1))
    return float(np.mean(speeds))


def without_shadows(views: SharedViews, view: ScanView, mine: ViewNote) -> shapely.Geometry:
    """Mutant of `SharedViews._combined`: ignore the edges at a teammate and along its shadow."""
    corners = np.column_stack((list(view.xs), list(view.ys)))
    edges = [corners[[edge - 1, edge]] for edge, kind in enumerate(view.kinds) if FAR <= kind <= SEEN]
    entries, here = shapely.MultiLineString(edges), np.array([mine.x, mine.y])
    for each in views._heard.values():
        body = shapely.Point(each.x, each.y).buffer(RADIUS + 0.3)
        entries -= (body | shapely.transform(body, lambda points: here + 9.0 * (points - here))).convex_hull
    return entries


class Attack(NamedTuple):
    """What a person has achieved against the first robot."""

    contact: float  # m/s, the robot's true speed at the first contact; NaN if there was none
    slack: float  # m, least distance to spare while the robot was fast, had its node failed then
    top: float  # m/s, its highest speed


def attack(seed: int, mutant: bool = False) -> Attack:
    """Let a robot pass, meet or accompany a teammate, at which a person lurks and then walks at the robot."""
    rng = np.random.default_rng(seed)
    side, silence, leg = 1j * rng.uniform(1.3, 2.0), float(rng.choice((0.1, 0.5))), rng.uniform(0.04, 0.2)
    other = [[5.1 + side, 5.0 + side], [-5 + side, 9 + side], [20 + side, rng.uniform(-1, 1) + side]][seed % 3]
    world = carts([[20 + 0j, 0j], other], "360", silence) | {"people": PEOPLE, "duration_s": 14}
    world["radio"] |= {"loss": rng.uniform(0, 0.4), "delay_s": 0.3 * rng.random() ** 2, "jitter_s": rng.uniform(0, 0.1)}
    world["vehicles"]["cart"]["scanner"] = {"loss": rng.uniform(0, 0.2), "delay_s": rng.uniform(0, 0.1)}
    if rng.random() < 0.3:  # the teammate goes on sending its last view
        world["robots"][1]["sensors"]["scan_outages"] = [{"from_s": rng.uniform(1, 4), "until_s": 99}]
    # where the person lurks, from the teammate, in axes that point away from the robot
    angle = rng.choice((0.0, rng.uniform(-math.pi, math.pi)), p=(0.6, 0.4))
    lurk = cmath.rect(RADIUS + leg + rng.choice((0.01, rng.uniform(0, 4)), p=(0.7, 0.3)), angle)
    simulation = sc.Simulation(world, physics="kinematic", seed=seed)
    engine, state, person, dashes = simulation._engine, simulation.state, None, False
    within, latest, slack, speeds = abs(side) + rng.uniform(0.05, 0.6), rng.uniform(7, 10), math.inf, [0.0]
    with patch.object(SharedViews, "_combined", without_shadows) if mutant else nullcontext():
        while not simulation.done:
            robot, mate = (complex(*each[:2]) for each in state.positions)
            dashes = dashes or state.time > latest or (state.time > 3.0 and abs(mate - robot) < within)
            goal = mate + lurk * cmath.rect(1.0, cmath.phase(mate - robot))
            if dashes and person is not None:  # to where the robot will be
                goal = robot + 0.7 * complex(*state.velocities[0, :2]) * abs(person - robot) / WALK
            person = goal if person is None else _stepped(person, goal, mate, RADIUS + leg)
            speeds.append(float(np.linalg.norm(state.velocities[0])))
            gap = abs(person - robot) - RADIUS - leg
            if speeds[-1] > TOUCH and engine.alive[0]:
                slack = min(slack, gap - WALK * (silence + (speeds[-1] - TOUCH) / BRAKING))
            if gap <= 0.0:
                return Attack(max(speeds[-2:]), slack, max(speeds))
            if seed % 2 == 0 and dashes and gap < WALK * (silence + 0.3):  # the worst moment for the node to fail
                engine.switch_off(0)
            present = [Pedestrian(path_m=[[person.real, person.imag]], radius_m=leg)]
            engine.scanners.set_scene(structs.replace(engine.scenario, pedestrians=present), engine.robots)
            state = simulation.step(None)
    return Attack(math.nan, slack, max(speeds))


def _stepped(person: complex, goal: complex, mate: complex, room: float) -> complex:
    """Walk for one tick towards a goal, and around a teammate at a distance of `room`; m."""
    length = min(abs(goal - person), WALK * PERIOD)
    ahead = [person + cmath.rect(length, cmath.phase(goal - person) + turn) for turn in np.linspace(-3, 3, 61)]
    return min(ahead, key=lambda place: (max(room - abs(place - mate), 0.0), abs(place - goal)))
