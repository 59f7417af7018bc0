"""Teams that explore random floors while their planner and another robot fail, judged by the ground truth."""

from __future__ import annotations

from itertools import pairwise
from typing import Any, NamedTuple

import numpy as np
import shapely
from shapely import affinity

from swarm_consensus import Simulation
from swarm_consensus.evaluation.exploration import MOST
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.maps.outlines import without_holes

ROOM = 3.5  # m, least width of a room
TEAM = 5  # robots, so that three are left for a quorum
LONGEST_S = 240
STAGNANT_S, RECENT_S = 40.0, 10.0  # without new floor, after which a reason that is this recent ends a run
RADIOS = {
    "walls of 7 dB": {"range_m": 30.0, "wall_loss_db": 7.0},
    "walls of 4 dB": {"range_m": 14.0, "wall_loss_db": 4.0},
    "line of sight": {"range_m": 8.0, "walls": "block"},
    "parting": {"range_m": 8.0, "walls": "block"},
    "drones, walls of 7 dB": {"range_m": 30.0, "wall_loss_db": 7.0},
}
SCANNER = {"range_m": 5.0, "beams": 180, "rate_hz": 5.0, "thinnest_m": 0.18}
ROVER = {"kind": "rover", "like": "rover", "speed_m_s": 1.0, "tracking_m": 0.17, "scanner": SCANNER}
DRONE = {"kind": "multirotor", "like": "multirotor", "speed_m_s": 0.7, "scanner": SCANNER}
_AT_WORK = (Reason.NONE, Reason.WAITING)


def rooms(rng: np.random.Generator, size: tuple[float, float], wall: float, door: float) -> shapely.Polygon:
    """Return the free area of a floor that is divided recursively, with a door in each wall and two in a long one."""
    parts, walls, doors = [np.array([[0.0, 0.0], size])], [], []
    for room in parts:
        sides = room[1] - room[0]
        across = int(sides.argmax())
        if sides[across] < 2.4 * ROOM:
            continue
        first, second = room.copy(), room.copy()
        first[1, across] = second[0, across] = round(rng.uniform(room[0, across] + ROOM, room[1, across] - ROOM), 1)
        parts += [first, second]
        line = shapely.LineString([second[0], first[1]])
        walls.append(line.buffer(wall / 2.0, cap_style="flat"))
        for start, end in pairwise(np.linspace(0.0, line.length, 3 if line.length > 10.0 else 2)):
            middle = line.interpolate(round(rng.uniform(start + door, end - door), 1))
            doors.append(middle.buffer(door / 2.0, cap_style="square"))
    return shapely.box(0.0, 0.0, *size).difference(shapely.union_all(walls).difference(shapely.union_all(doors)))


def kind_of(seed: int) -> str:
    return list(RADIOS)[seed % len(RADIOS)]


def drawn(seed: int) -> dict[str, Any]:
    """Return a world: a floor at any angle to the map's cells, with a radio by `kind_of`."""
    rng, kind = np.random.default_rng(seed), kind_of(seed)
    size, angle = (rng.uniform(14.0, 18.0), rng.uniform(9.0, 12.0)), rng.uniform(0.0, 90.0)
    free = rooms(rng, size, rng.uniform(0.18, 0.35), rng.uniform(1.3, 1.7))
    team = np.array([(0.0, 0.0), (1.1, 0.0), (0.0, 1.1), (1.1, 1.1), (2.2, 0.5)])
    places = rng.uniform((0.0, 0.0), size, (2000, 1, 2)) + team
    inner = free.buffer(-0.6)
    starts = shapely.MultiPoint(next(each for each in places if inner.covers(shapely.MultiPoint(each).convex_hull)))
    fence = shapely.box(-0.3, -0.3, size[0] + 0.3, size[1] + 0.3)

    def corners(shape: shapely.Geometry) -> list[list[float]]:
        return shapely.get_coordinates(affinity.rotate(shape, angle, (0.0, 0.0))).round(3).tolist()

    up = [1.0] if "drones" in kind else []
    parts = {"separation": "scanner", "unheard_s": 360.0} if kind == "parting" else {}
    return {
        "file_version": 1,
        "name": f"floor_{seed}",
        "bounds_m": corners(fence)[:-1],
        "vehicles": {"scout": DRONE if "drones" in kind else ROVER},
        "obstacles": [{"polygon_m": corners(each)[:-1], "known": False} for each in without_holes(fence - free)],
        "radio": RADIOS[kind] | {"loss": round(rng.uniform(0.05, 0.3), 2)},
        "robots": [
            {"name": f"r{i}", "vehicle": "scout", "position_m": at + up} for i, at in enumerate(corners(starts))
        ],
        "mission": {"behaviour": "explore"},
        "control": {"rate_hz": 10} | parts,
        **({"agreement": {}} if parts else {}),
        "faults": [
            {"robot": "r0", "crash_s": round(rng.uniform(2.0, 12.0), 1)},  # it plans
            {"robot": f"r{rng.integers(1, TEAM)}", "crash_s": round(rng.uniform(2.0, 20.0), 1)},
        ],
        "expect": {"contacts": 0, "connected": None, "links_kept": None if parts else True},
        "duration_s": LONGEST_S,
    }


class Outcome(NamedTuple):
    seed: int
    seconds: float
    share: float  # of the floor that was seen
    reasons: tuple[str, ...]  # of the robots that run, at the end
    problems: tuple[str, ...]


def explored(seed: int) -> Outcome:
    """Run until both robots have failed and `MOST` is seen, or the team has stood or seen nothing new for long."""
    world, share = drawn(seed), 0.0
    at_work = grown = explained = 0.0  # s: when a robot was last at work, the share grew, and a robot gave a reason
    last_failure = max(each["crash_s"] for each in world["faults"])
    with Simulation(world, seed=seed) as simulation:
        while not simulation.done:
            state = simulation.step()
            reasons = [each.reason for each in state.status if each is not None]
            at_work = state.time if any(reason in _AT_WORK for reason in reasons) else at_work
            explained = (
                state.time if any(reason not in (*_AT_WORK, Reason.ARRIVED) for reason in reasons) else explained
            )
            if round(10.0 * state.time) % 20 == 0 and state.time > last_failure:
                before, share = share, simulation.verdict().metrics["explored_share"]
                grown = state.time if share > before + 0.005 else grown
                is_explained = state.time < explained + RECENT_S and state.time > grown + STAGNANT_S
                if share >= MOST or state.time > at_work + RECENT_S or is_explained:
                    break
        problems = [f"{each.name}: {each.detail}" for each in simulation.verdict().expectations if not each.held]
    if share < MOST and state.time >= explained + RECENT_S:
        problems.append("the team stays below 95 %, and does not say why")
    return Outcome(seed, state.time, share, tuple(reason.value or "moving" for reason in reasons), tuple(problems))
