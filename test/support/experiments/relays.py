"""A worker leaves its base with a chain of relays and one spare, and each fails in turn. Judged by ground truth."""

from __future__ import annotations

import math
from collections.abc import Iterator
from itertools import combinations
from typing import Any, NamedTuple

import numpy as np

import swarm_consensus as sc
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.safety.obstacles import fence_corners

LOST_AFTER_S, FAILS_S = 5.0, 3.0


class Site(NamedTuple):
    vehicle: str
    relays: int
    rate: int  # Hz
    speed: float  # m/s
    spacing: float  # m, at the start
    range: float  # m
    bounds: list[list[float]]
    goal: list[float]
    settled_s: float  # by which the chain stands
    walls: tuple[list[list[float]], ...] = ()


def box(west: float, south: float, east: float, north: float) -> list[list[float]]:
    return [[west, south], [east, south], [east, north], [west, north]]


SITES = {
    "drones": Site("copter_450", 3, 20, 3.0, 4.0, 50.0, [[-20, -30], [130, 30]], [110, 0], 50.0),
    "rovers": Site("jackal", 4, 10, 1.0, 2.0, 15.0, [[-8, -10], [50, 10]], [42, 0], 60.0),
    "rovers, two walls": Site(
        "rover", 3, 10, 0.6, 1.0, 20.0, [[-3, -3], [17, 11]], [14, 8], 75.0, (box(3, -3, 4, 6), box(10, 2, 11, 11))
    ),
}


def world(site: Site, **more: Any) -> dict[str, Any]:
    """Return the world: the mast has the index 0, the worker 1, and the relays follow."""
    up = [10.0] * (site.vehicle == "copter_450")
    places = site.spacing * np.array([(1, 0), (0, 1), (0, -1), (-1, 0), (1, 1), (-1, 1)])
    names = ["worker", *[f"relay_{number + 1}" for number in range(site.relays)]]
    robots = [
        {"name": name, "vehicle": site.vehicle, "position_m": [*place, *up]}
        for name, place in zip(names, places.tolist(), strict=False)
    ]
    return {
        "file_version": 1,
        "name": "relays",
        "bounds_m": site.bounds,
        "altitude_m": [2, 20],
        "obstacles": [{"polygon_m": corners} for corners in site.walls],
        "radio": {"range_m": site.range, "loss": 0.2, "walls": "block"},
        "control": {"rate_hz": site.rate, "margin_m": 0.2, "lost_after_s": LOST_AFTER_S},
        "robots": [{"name": "mast", "vehicle": "rover", "position_m": [0, 0]}, *robots],
        "mission": {"behaviour": "go_to", "base": "mast", "relays": ["relay"], "goal_m": site.goal},
        "expect": {"contacts": 0, "arrived_within_m": 0.5},
        "duration_s": site.settled_s,
    } | more


def outbound(site: Site, seed: int) -> tuple[float, np.ndarray]:
    """Return the worker's travel time over that with unlimited range, and all positions at the end, (n, 3) m."""
    times, free = [], {"radio": {"range_m": 1000, "loss": 0.2}}
    for content in (world(site, robots=world(site)["robots"][:3], **free), world(site)):
        with sc.Simulation(content, seed=seed) as sim:
            arrived = np.inf
            while not sim.done and (times or arrived == np.inf):  # only the chain has to settle
                sim.step()
                if np.linalg.norm(sim.state.positions[1, :2] - site.goal) < 0.5:
                    arrived = min(arrived, sim.state.time)
            times.append(arrived)
    return times[1] / times[0], sim.state.positions


class Repair(NamedTuple):
    cut_s: float  # from the failure until the running robots form one network for good; infinite if they never do
    allowed_s: float  # twice the spare's travel time to the failed relay, plus `lost_after_s`
    held: bool  # the verdict: no contact, and the worker is back at its goal


def repairs(site: Site, seed: int, settled: np.ndarray) -> Iterator[Repair]:
    """Let each relay fail in a run of its own, which starts from the positions that `outbound` returned."""
    paths = planner_for([np.array(corners, float) for corners in site.walls], fence_corners(site.bounds), 0.2)
    ordered = sorted(range(2, 2 + site.relays), key=lambda robot: paths.distance(settled[robot], settled[0]))
    robots = world(site)["robots"]
    for robot, place in zip(robots, settled.tolist(), strict=True):
        robot["position_m"] = place[: len(robot["position_m"])]
    twins = min(combinations(ordered, 2), key=lambda pair: math.dist(*settled[[*pair]]))  # either is the spare
    for failed in ordered:
        travel = min(paths.distance(settled[spare], settled[failed]) for spare in {*twins} - {failed}) / site.speed
        allowed = 2.0 * travel + LOST_AFTER_S
        fault = {"robot": f"relay_{failed - 1}", "crash_s": FAILS_S}
        with sc.Simulation(
            world(site, robots=robots, faults=[fault], duration_s=FAILS_S + allowed + 5.0), seed=seed
        ) as sim:
            held, series = sim.run().held, sim.series()
        parted = series["time"][series["parts"] != 1]
        cut = np.inf if series["parts"][-1] != 1 else max([*(parted - FAILS_S), 0.0])
        yield Repair(float(cut), allowed, held)
