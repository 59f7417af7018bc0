"""Random runs in which radios fail in one direction.

See ``bench/campaigns/one_way.py``.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import numpy as np
from scipy.sparse.csgraph import minimum_spanning_tree

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.network.channel import Outage
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.presets import presets
from swarm_consensus.run.experiment import make_engine, parse_values
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import distances
from swarm_consensus.utilities.arrays import Array

# The vehicles that a fleet's pairs have in turn. The fleet `sortie` starts on the ground, with autopilots.
FLEETS = {
    "rover": ("rover",),
    "jackal": ("jackal",),
    "turtlebot": ("turtlebot",),
    "multirotor": ("multirotor",),
    "copter_450": ("copter_450",),
    "mixed": ("jackal", "multirotor"),
    "sortie": ("copter_450",),
}
LEAST_TRAVEL = 1.0  # m per robot
_RATE = 10  # Hz
_ALTITUDE = 3.0  # m, of all drones, so that they meet
_TAKE_OFF = 12.6  # s, until the drones of a sortie set out
_TRIES = 1000


@dataclass(frozen=True, slots=True)
class Trip:
    """One robot's vehicle and task."""

    vehicle: str
    start: Array  # (2,) m
    goal: Array  # (2,) m


def fleet_of(seed: int) -> str:
    """Return the key of `FLEETS` that a seed uses."""
    return list(FLEETS)[seed % len(FLEETS)]


def random_world(seed: int) -> tuple[Scenario, list[Outage]]:
    """Draw a valid world with its radio faults, and the one-way outages that a world file cannot express."""
    rng, fleet = np.random.default_rng(seed), fleet_of(seed)
    is_sortie = fleet == "sortie"
    lost_after = float(rng.uniform(1.2, 2.5))
    trips = _trips(rng, FLEETS[fleet], int(rng.integers(3, 5 if is_sortie else 8)), lost_after)
    names = [f"r_{index + 1}" for index in range(len(trips))]
    longest = max(math.dist(each.start, each.goal) / presets()[each.vehicle].speed for each in trips)
    begin = _TAKE_OFF if is_sortie else 0.0
    duration = round(begin + longest + 2.0 * lost_after + (4.0 if is_sortie else 2.0), 1)
    side = max(float(np.abs([each.start, each.goal]).max()) for each in trips) + 4.0
    faults, outages = _radio_faults(rng, names, begin, duration, lost_after)
    # a drone without an autopilot falls when it crashes, which no guarantee covers
    steady = [name for name, each in zip(names, trips, strict=True) if is_sortie or presets()[each.vehicle].dims == 2]
    if steady and rng.random() < 0.25:
        crash = float(rng.uniform(begin, duration - 1.0))
        restart = {"restart_s": crash + float(rng.uniform(0.2, 2.0 * lost_after))} if rng.random() < 0.5 else {}
        faults.append({"robot": str(rng.choice(steady)), "crash_s": crash, **restart})
    world: dict[str, Any] = {
        "file_version": 1,
        "name": f"one_way_{fleet}",
        "bounds_m": [[-side, -side], [side, side]],
        "altitude_m": [1.5, 8.0] if rng.random() < 0.3 else [2.3, 3.7],  # mostly too narrow to pass overhead
        "radio": {
            "range_m": _connecting_range(trips) if rng.random() < 0.35 else 3.0 * side,
            "loss": float(rng.choice([0.0, 0.0, 0.1, 0.2])),
            "delay_s": float(rng.choice([0.0, 0.0, 0.15])),
            "jitter_s": float(rng.choice([0.0, 0.0, 0.1])),
        },
        "control": {
            "rate_hz": _RATE,
            "max_age_s": 0.5,
            "lost_after_s": lost_after,
            "absent_after_s": 3.0,
            "land_after_s": float(rng.choice([2.0 * lost_after, 60.0])),
            "margin_m": 0.4,
            "redundancy": int(rng.random() < 0.6),
        },
        "robots": [_robot(name, each) for name, each in zip(names, trips, strict=True)],
        "mission": {
            "behaviour": "go_to",
            "goals_m": {name: _point(each.vehicle, each.goal) for name, each in zip(names, trips, strict=True)},
        },
        "faults": faults,
        "expect": {"contacts": 0},
        "duration_s": duration,
    }
    if is_sortie:
        world["sortie"] = {"autopilot": "ardupilot", "boot_s": 1.0}
    return parse_values(world), outages


def _trips(rng: np.random.Generator, vehicles: tuple[str, ...], count: int, lost_after: float) -> list[Trip]:
    """Draw trips with starts that are clear of each other. Robot 2k + 1 crosses where robot 2k goes."""
    trips: list[Trip] = []
    for attempt in range(_TRIES):
        vehicle = vehicles[len(trips) // 2 % len(vehicles)]
        pair = _encounter(rng, vehicle, lost_after, spread=1.0 + 0.1 * attempt)
        more = [*trips, *pair][:count]
        room = np.array([_room(each.vehicle) for each in more])
        apart = distances(np.array([each.start for each in more])) + np.diag(np.full(len(more), np.inf))
        if (apart > room[:, None] + room).all():
            trips = more
        if len(trips) == count:
            return trips
    raise RuntimeError(f"no room for {count} robots after {_TRIES} attempts")


def _encounter(rng: np.random.Generator, vehicle: str, lost_after: float, spread: float) -> tuple[Trip, Trip]:
    """Draw a robot that goes farther than the others assume of a lost one, and a robot that crosses there later."""
    model, width = presets()[vehicle], 2.0 * _room(vehicle)
    meeting = spread * width * rng.uniform(-1.0, 1.0, 2)
    first = rng.uniform(0.0, 2.0 * math.pi)
    second = first + rng.choice([-1.0, 1.0]) * rng.uniform(0.4 * math.pi, math.pi)
    along, across = (np.array([math.cos(angle), math.sin(angle)]) for angle in (first, second))
    far = model.speed * (lost_after + model.silence + rng.uniform(0.5, 2.0)) + model.stopping(model.speed) + width
    farther = far + model.speed * rng.uniform(0.0, 2.0)
    beyond = 1.5 * width * (rng.random(2) < [0.2, 0.6])  # each drives through the meeting point or stops there
    return (
        Trip(vehicle, meeting - far * along, meeting + beyond[0] * along),
        Trip(vehicle, meeting - farther * across, meeting + beyond[1] * across),
    )


def _room(vehicle: str) -> float:
    """Return a vehicle's half of the distance between two starts, m."""
    model = presets()[vehicle]
    return model.radius + model.reach + model.lookahead + 0.1


def _connecting_range(trips: list[Trip]) -> float:
    """Return a radio range that just connects the starts, so that states need several hops, m."""
    starts = np.array([[*_point(each.vehicle, each.start), 0.0][:3] for each in trips])
    return (
        float(minimum_spanning_tree(distances(starts)).max()) + 2.0 * max(_room(each.vehicle) for each in trips) + 0.5
    )


def _point(vehicle: str, place: Array) -> list[float]:
    return [*place.tolist(), _ALTITUDE][: presets()[vehicle].dims]


def _robot(name: str, trip: Trip) -> dict[str, Any]:
    east, north = (trip.goal - trip.start).tolist()
    position = _point(trip.vehicle, trip.start)
    return {"name": name, "vehicle": trip.vehicle, "position_m": position, "heading_rad": math.atan2(north, east)}


def _radio_faults(
    rng: np.random.Generator, names: list[str], begin: float, duration: float, lost_after: float
) -> tuple[list[dict[str, Any]], list[Outage]]:
    """Draw a fault for the first robot of some pairs as it sets out at `begin`, s, and up to three at any time."""
    count = len(names)
    aimed = [robot for robot in range(0, count - 1, 2) if robot == 0 or rng.random() < 0.4]
    timed = [(robot, begin + rng.uniform(0.3, 1.5), [0.05, 0.1, 0.3, 0.55]) for robot in aimed]
    for _ in range(rng.integers(4)):
        timed.append((int(rng.integers(count)), rng.uniform(0.0, duration - 1.0), [0.3, 0.35, 0.2, 0.15]))
    faults, outages = [], []
    for robot, start, odds in timed:
        short, critical = rng.uniform(0.1, 0.7 * lost_after), lost_after + rng.uniform(-0.4, 0.6)
        end = float(start + rng.choice([short, critical, rng.uniform(lost_after, duration), math.inf], p=odds))
        kind = str(rng.choice(["mute_s", "deaf_s", "group", "pairs"], p=[0.45, 0.1, 0.2, 0.25]))
        if kind in ("mute_s", "deaf_s"):
            faults.append({"robot": names[robot], kind: float(start), **({"until_s": end} if end < duration else {})})
            continue
        if kind == "group":  # its members receive everybody, and only they receive each other
            inside = (rng.random(count) < 0.3) | (np.arange(count) == robot)
            cut = np.outer(inside, ~inside)
        else:  # most do not receive this robot, and other ordered pairs fail too
            cut = rng.random((count, count)) < 0.2
            cut[robot] = rng.random(count) < 0.8
        loss = 1.0 if rng.random() < 0.75 else rng.uniform(0.7, 0.98)
        outages.append(Outage(float(start), end, np.zeros(count, dtype=int), loss * cut))
    return faults, outages


def random_run(seed: int, make_agent: Callable[..., Agent] = Agent) -> Verdict:
    """Run one seed with our agent or a mutant. The verdict holds if there was no contact."""
    scenario, outages = random_world(seed)
    engine = make_engine(Options(world=scenario, seed=seed), scenario)
    monitor = Monitor(scenario, engine.robots, engine.world.substeps)
    engine.outages += outages
    engine.observers.append(monitor)
    run_in_memory(engine, make_agent=make_agent)
    return judge(monitor, engine.world.contacts, seed, {})


def travel(verdict: Verdict) -> float:
    """Return the mean distance that the robots of a run travelled, m."""
    return float(np.mean(list(verdict.metrics["path_length_m"].values())))
