"""Antipodal swaps, and an observer of arrivals and standstills.

See ``bench/campaigns/standstill.py``.
"""

from __future__ import annotations

import math
import statistics
from collections.abc import Sequence

import msgspec
import numpy as np
from numpy.typing import NDArray

from experiments.records import Crossed
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.options import Options
from swarm_consensus.runner import resolve
from swarm_consensus.scenario import ControlSection, Expect, Mission, Radio, Robot, Scenario, Vehicle
from swarm_consensus.scenario.configuration import goal_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

NEAR = 0.5  # m, in the plane
MOVED = 0.1  # m
LATER = 5.0  # s
HIGH = 1.2  # m, altitude of multirotors
STILL_S, RATIO = 30.0, 1.5  # targets
KINDS: Sequence[Sequence[Vehicle]] = (("rover",), ("multirotor",), ("rover", "multirotor"))


def swap(count: int, seed: int, duration: float = 150.0) -> Scenario:
    """Antipodal goals on a circle with 1.2 m of arc per robot.

    The radio range is three quarters of the diameter, so that link constraints become active, and at least the initial
    distance between neighbours.
    """
    rng = np.random.default_rng([count, seed])
    radius = max(2.0, 1.2 * count / (2.0 * math.pi))
    beside = math.hypot(2.0 * radius * math.sin(math.pi / count) + 0.2, HIGH)  # m, maximum distance between neighbours
    robots, goals = [], {}
    for k in range(count):
        vehicle = KINDS[seed % len(KINDS)][k % len(KINDS[seed % len(KINDS)])]
        angle = 2.0 * math.pi * k / count
        spot = radius * np.array([math.cos(angle), math.sin(angle)])
        x, y = (spot + rng.uniform(-0.1, 0.1, 2)).round(3).tolist()
        high = [HIGH] if vehicle == "multirotor" else []
        robots.append(Robot(vehicle=vehicle, name=f"r{k}", position_m=[x, y, *high], heading_rad=angle))
        goals[f"r{k}"] = (-spot).round(3).tolist()
    return Scenario(
        file_version=1,
        name="swap",
        bounds_m=[[-2 * radius, -2 * radius], [2 * radius, 2 * radius]],
        radio=Radio(range_m=round(max(1.5 * radius + 0.1, beside + 0.8), 3), loss=0.1, delay_s=0.05),
        robots=robots,
        mission=Mission(behaviour="go_to", goals_m=goals),
        expect=Expect(connected=True, contacts=0),
        duration_s=duration,
    )


def flown(scenario: Scenario, seed: int) -> tuple[float, float | None]:
    """Return the longest standstill of one run, s, and the final arrival time, s, or None if a robot never arrives."""
    place_rng, run_rng = np.random.default_rng(seed).spawn(2)
    robots = place(scenario, place_rng)
    simulation = Engine(scenario, robots, KinematicWorld(scenario, robots), run_rng)
    near = NEAR if scenario.mission.behaviour == "go_to" else (scenario.expect.arrived_within_m or NEAR)
    watch = Watch(simulation, [goal_of(scenario.mission, robot) for robot in robots], near)
    simulation.observers.append(watch)
    run_in_memory(simulation)
    places, away = np.stack(watch.places), np.stack(watch.away)
    still = max(_standstill(places[:, k], away[:, k]) for k in range(len(robots)))
    late = int(np.flatnonzero(away.any(axis=1)).max(initial=-1)) + 1
    return still / scenario.control.rate_hz, late / scenario.control.rate_hz if late < len(away) else None


class Watch:
    """Records ground-truth positions, and ends the run `LATER` after all robots are near their goals."""

    def __init__(self, simulation: Engine, goals: Sequence[Array | None], near: float) -> None:
        self.places: list[Array] = []  # by tick, (n, 2) m
        self.away: list[NDArray[np.bool_]] = []  # by tick, (n,) whether farther from its goal than `near`
        self._simulation, self._near = simulation, near
        self._goals = np.array([goal[:2] for goal in goals if goal is not None])
        self._later = round(LATER * simulation.scenario.control.rate_hz)

    def observe(self, path: Array) -> None:
        """Ignore the physics steps within a tick."""

    def record(self, record: TickRecord) -> None:
        place = record.truth.position[:, :2].copy()
        self.places.append(place)
        self.away.append(np.linalg.norm(place - self._goals, axis=1) > self._near)
        if not np.any(self.away[-self._later :]) and len(self.away) >= self._later:
            self._simulation.last_tick = record.tick + 1


def _standstill(path: Array, asked: Array) -> int:
    """Return the most consecutive ticks for which a robot away from its goal moved less than `MOVED`."""
    longest = since = 0
    for tick in range(1, len(path)):
        if not asked[tick] or np.linalg.norm(path[tick] - path[since]) > MOVED:
            since = tick
        longest = max(longest, tick - since)
    return longest


def crossed(code: str, world: str, count: int, seed: int) -> Crossed:
    """Run one seed with links and without; a count of 0 means the corridor."""
    scenario = swap(count, seed) if count else resolve(Options(world="corridor"))
    free = msgspec.structs.replace(scenario, control=ControlSection(redundancy=0))
    return Crossed(code, world, seed, *flown(scenario, seed), flown(free, seed)[1])


def row(world: str, found: Sequence[Crossed]) -> tuple[list[str], bool]:
    """Return a table row, and whether both targets were met."""
    slowest = max(found, key=lambda run: run.still)
    ratios = {run.seed: run.ratio for run in found}
    worst = max(ratios, key=ratios.__getitem__)
    cells = [
        world,
        str(len(found)),
        f"{slowest.still:.1f} (seed {slowest.seed})",
        f"{STILL_S:g}; {RATIO:g}",
        f"{statistics.median(math.inf if run.kept is None else run.kept for run in found):.1f}",
        f"{statistics.median(ratios.values()):.2f}, {ratios[worst]:.2f} (seed {worst})",
    ]
    return cells, slowest.still <= STILL_S and ratios[worst] <= RATIO
