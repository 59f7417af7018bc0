"""Random worlds for each behaviour, with obstacles between the robots and their goals, and crashes on the way.

Every gap is passable, so all robots can arrive. Only safety is expected of `coverage`, since links limit its spread.
Unlike the mixed campaign, these worlds have up to 14 robots and judge arrival. See ``bench/campaigns/behaviours.py``.
"""

from __future__ import annotations

from itertools import pairwise
from typing import Any

import numpy as np
import shapely
import yaml

from swarm_consensus.errors import SwarmError
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.loading import parse

World = dict[str, Any]
Rng = np.random.Generator
SAFE = {"links_kept": True, "contacts": 0, "inside_fence": True}
GAP = 1.8  # m, minimum gap between obstacles and to the geofence
AREA = (-9.0, -7.0, 9.0, 7.0)  # the bounds that `base` sets
START = (-8.0, -5.0, -3.5, 5.0)


def one_of(rng: Rng, low: int, high: int) -> int:
    """Draw an integer in [low, high]."""
    return int(rng.integers(low, high + 1))


def up_to(rng: Rng, high: float, low: float = 0.0) -> float:
    """Draw a uniform number, rounded to two decimals."""
    return round(float(rng.uniform(low, high)), 2)


def base(
    rng: Rng, kind: str, seconds: float, reach: tuple[float, float], bad: tuple[float, float] = (0.4, 0.15)
) -> World:
    """Return a world without robots. `reach` bounds the radio range, m; `bad` is the maximum loss and delay, s."""
    return {
        "file_version": 1,
        "name": kind,
        "description": "Drawn at random.",
        "bounds_m": [[-9, -7], [9, 7]],
        "altitude_m": [0.3, 3],
        "radio": {
            "range_m": up_to(rng, reach[1], reach[0]),
            "loss": up_to(rng, bad[0]),
            "delay_s": up_to(rng, bad[1]),
            "jitter_s": up_to(rng, 0.1),
            "duplicate": up_to(rng, 0.2),
            "reorder": up_to(rng, 0.2),
        },
        "mission": {"behaviour": "rendezvous", "goal_m": [2, 0]},
        "duration_s": seconds,
        "expect": dict(SAFE),
    }


def group(name: str, count: int, area: tuple[float, float, float, float], vehicle: str = "rover") -> World:
    """Return a group that spawns in the rectangle (west, south, east, north), m."""
    west, south, east, north = area
    spawn: World = {"polygon_m": [[west, south], [east, south], [east, north], [west, north]], "spacing_m": 1.0}
    if vehicle == "multirotor":
        spawn["altitude_m"] = 1.4
    return {"group": name, "vehicle": vehicle, "count": count, "spawn": spawn}


def obstacles(rng: Rng, most: int) -> list[World]:
    """Draw blocks, straight walls and L-shaped walls between start and goal."""
    fence = shapely.box(*AREA).exterior
    found: list[World] = []
    taken = []
    for _ in range(one_of(rng, 0, most)):
        corner = np.array([up_to(rng, 2.0, -2.0), up_to(rng, 4.0, -5.0)])
        wide, high = up_to(rng, 1.5, 0.3), up_to(rng, 4.0, 0.3)
        shape = [[0, 0], [wide, 0], [wide, high], [0, high]]
        if rng.random() < 0.3:
            shape = [[0, 0], [2.5, 0], [2.5, 0.3], [0.3, 0.3], [0.3, high + 0.6], [0, high + 0.6]]
        if rng.random() < 0.5:
            shape = [[-x, y] for x, y in shape]
        polygon = shapely.Polygon(corner + np.array(shape))
        if polygon.distance(fence) > GAP and all(polygon.distance(other) > GAP for other in taken):
            taken.append(polygon)
            corners = np.array(polygon.exterior.coords)[:-1].round(2).tolist()
            found.append({"polygon_m": corners, "height_m": up_to(rng, 4.0, 1.0)})
    return found


def moving(rng: Rng, kind: str, mission: World, *, least: int = 3, reach: tuple[float, float] = (5, 9)) -> World:
    """Return a world of rovers and multirotors that start in the west."""
    rovers, drones = one_of(rng, least, 9), one_of(rng, 0, 5)
    world = base(rng, kind, 90, reach, (0.4, 0.2))
    world["obstacles"] = obstacles(rng, 4)
    world["radio"]["walls"] = str(rng.choice(["pass", "block"]))
    world["robots"] = [group("r", rovers, START)] + ([group("d", drones, START, "multirotor")] if drones else [])
    world["mission"] = mission
    world["expect"]["connected"] = True
    return world


def mortal(rng: Rng, world: World, spared: str = "") -> World:
    """Crash a rover in about half of the worlds, which then do not expect connectivity."""
    rovers = world["robots"][0]["count"]
    name = f"r_{one_of(rng, 1, rovers)}"
    if rng.random() < 0.5 and rovers > 3 and name != spared:
        world["faults"] = [{"robot": name, "crash_s": one_of(rng, 5, 40)}]
        del world["expect"]["connected"]
    return world


def gather(rng: Rng) -> World:
    """Rendezvous at a goal."""
    world = moving(rng, "gather", {"behaviour": "rendezvous", "goal_m": [up_to(rng, 6.5, 5), up_to(rng, 4, -4)]})
    world["expect"] |= {"arrived_within_m": 3.5, "by_s": 85}
    return world


def around(rng: Rng) -> World:
    """Rendezvous from a tree of line-of-sight links that forms chains and rings around obstacles."""
    world = base(rng, "around", 150, (4, 6), (0.3, 0.2))
    world["obstacles"] = obstacles(rng, 14)
    world["radio"]["walls"] = "block"
    spots = _tree(rng, [shapely.Polygon(each["polygon_m"]) for each in world["obstacles"]], world["radio"]["range_m"])
    world["robots"] = [{"name": f"r_{i + 1}", "vehicle": "rover", "position_m": spot} for i, spot in enumerate(spots)]
    world["mission"] = {"behaviour": "rendezvous", "goal_m": [up_to(rng, 6.5, 5), up_to(rng, 4, -4)]}
    world["expect"] |= {"connected": True, "arrived_within_m": 3.5, "by_s": 145}
    return world


def _tree(rng: Rng, walls: list[shapely.Polygon], reach: float) -> list[list[float]]:
    """Draw positions, each in line of sight of an earlier one (usually the last) at two thirds of the radio range."""
    solid = shapely.union_all(walls).buffer(0.6)
    inside = shapely.box(*AREA).buffer(-0.8) - solid
    spots, most = [np.array([0.0, 6.0])], one_of(rng, 6, 14)
    for _ in range(one_of(rng, 60, 150)):
        root = spots[-1] if rng.random() < 0.8 else spots[int(rng.integers(len(spots)))]
        angle = rng.uniform(0.0, 2.0 * np.pi)
        spot = root + 0.67 * reach * np.array([np.cos(angle), np.sin(angle)])
        apart = min(float(np.linalg.norm(spot - other)) for other in spots)
        if len(spots) < most and apart > 0.5 * reach and inside.covers(shapely.LineString([root, spot])):
            spots.append(spot)
    return [spot.round(2).tolist() for spot in spots]


def formation(rng: Rng) -> World:
    """A grid formation centred on a goal."""
    world = moving(rng, "formation", {"behaviour": "formation", "goal_m": [up_to(rng, 5.5, 5), up_to(rng, 2, -2)]})
    count = sum(each["count"] for each in world["robots"])
    columns = one_of(rng, 2, 4)
    space = up_to(rng, 1.4, 1.0)
    slots = [[round(space * (i % columns), 2), round(space * (i // columns), 2)] for i in range(count)]
    middle = np.mean(slots, axis=0)
    world["mission"]["slots_m"] = [(np.array(slot) - middle).round(2).tolist() for slot in slots]
    world["expect"] |= {"formation_error_m": 0.35, "by_s": 85}
    return world


def flocking(rng: Rng) -> World:
    """A flock travels to a goal."""
    mission: World = {"behaviour": "flocking", "goal_m": [5, up_to(rng, 2, -2)], "spacing_m": up_to(rng, 1.6, 1.2)}
    return mortal(rng, moving(rng, "flocking", mission, reach=(6, 11)))


def coverage(rng: Rng) -> World:
    return mortal(rng, moving(rng, "coverage", {"behaviour": "coverage"}, reach=(6, 14)))


def follow(rng: Rng) -> World:
    """Only the leader knows the goal."""
    mission: World = {"behaviour": "follow", "leader": "r_1", "goal_m": [6, up_to(rng, 3, -3)]}
    world = mortal(rng, moving(rng, "follow", mission), "r_1")
    world["expect"] |= {"arrived_within_m": 4.5, "by_s": 85}
    return world


def informed(rng: Rng) -> World:
    """Two robots know the goal. In half of the worlds the path leads around a long wall or through a gap in one."""
    mission: World = {"behaviour": "go_to", "goal_m": [6, up_to(rng, 3, -3)], "informed": ["r_1", "r_2"]}
    world = moving(rng, "informed", mission)
    if rng.random() < 0.5:
        middle, half = up_to(rng, 1, -1), up_to(rng, 1.1, 0.7)
        gap = [(-4.0, round(middle - half, 2)), (round(middle + half, 2), 4.0)]
        spans = gap if rng.random() < 0.5 else [(middle - 3, middle + 3)]
        walls = [[[-0.3, low], [0.3, low], [0.3, high], [-0.3, high]] for low, high in spans]
        world["obstacles"] = [{"polygon_m": wall, "height_m": 3.5} for wall in walls]
    world["expect"] |= {"arrived_within_m": 4.5, "by_s": 85}
    return mortal(rng, world)


def explore(rng: Rng) -> World:
    """Explore the whole area while staying connected to a base."""
    world = moving(rng, "explore", {"behaviour": "explore", "base": "r_1"}, least=5, reach=(8, 14))
    world["expect"]["explored_share"] = 0.97
    return mortal(rng, world, "r_1")


def office(rng: Rng) -> World:
    """Explore rooms along a corridor. Walls block the radio, so a relay chain must extend into each room."""
    world = base(rng, "office", 240, (8, 12), (0.3, 0.1))
    west, south, east, north = AREA
    half = up_to(rng, 2.2, 1.5)  # half the corridor's width
    walls = []
    for side, end in ((half, north), (-half, south)):
        rooms = one_of(rng, 2, 4)
        edges = np.linspace(west, east, rooms + 1)
        doors = [up_to(rng, right - 2.2, left + 0.6) for left, right in pairwise(edges.tolist())]
        openings = [west, *(x for door in doors for x in (door, door + up_to(rng, 2.0, 1.5))), east]
        walls += [(left, side, right, side + 0.2) for left, right in zip(openings[::2], openings[1::2], strict=True)]
        low, high = sorted((side + 0.1, end))
        walls += [(x, low, x + 0.2, high) for x in edges[1:-1].tolist()]
    world["obstacles"] = [
        {"polygon_m": shapely.get_coordinates(shapely.box(*wall).exterior)[:-1].round(2).tolist(), "height_m": 3.0}
        for wall in walls
    ]
    world["radio"]["walls"] = "block"
    world["robots"] = [group("r", one_of(rng, 6, 10), (-6, -half + 0.6, 6, half - 0.6))]
    world["mission"] = {"behaviour": "explore", "base": "r_1"}
    world["expect"] |= {"connected": True, "explored_share": 0.97}
    return world


KINDS = {
    each.__name__: each for each in (gather, around, formation, flocking, coverage, follow, informed, explore, office)
}


def world_of(kind: str, seed: int, walls: str | None = None) -> World:
    """Draw a world. `walls` (``pass`` or ``block``) overrides the drawn effect of walls on the radio."""
    world = KINDS[kind](np.random.default_rng([seed, *kind.encode()]))
    if walls is not None:
        world["radio"]["walls"] = walls
    return world


def drawn(kind: str, seed: int, walls: str | None = None) -> Scenario:
    """Draw and parse a world. Raises `SwarmError` if `swarm check` would reject it."""
    text = yaml.safe_dump(world_of(kind, seed, walls), sort_keys=False)
    return parse(text, f"{kind} {seed}")


def failed(kind: str, seed: int, walls: str | None = None) -> tuple[str, ...] | None:
    """Run a world and return its failed expectations, or None if it is invalid."""
    try:
        world = drawn(kind, seed, walls)
    except SwarmError:
        return None
    verdict = judged_run(world, seed)
    return tuple(f"{each.name}: {each.value}" for each in verdict.expectations if not each.held)
