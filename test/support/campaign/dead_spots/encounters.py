"""Hostile drivers meet at full speed at a corner, a door or a crossing, while radios, scanners and nodes fail."""

from __future__ import annotations

import cmath
import math
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import combinations, pairwise
from random import Random
from typing import Any

import numpy as np
import shapely
from two_halls import box

from campaign.cases import Case
from campaign.findings import Finding
from campaign.judge import with_guarantees
from campaign.runs import run
from campaign.script import Script
from swarm_consensus import InputError
from swarm_consensus.network.channel import Outage
from swarm_consensus.robot.messages import ExternalInput, Status, VelocityCommand
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.overruns import Overruns
from swarm_consensus.simulation.engine import Engine

DURATION_S = 10.0
_EDGE = 6.0  # m from the meeting point to the walls around the site
_VEHICLES = {
    "jackal": {"like": "jackal"},
    "heavy": {"like": "jackal", "speed_m_s": 1.5, "braking_m_s2": 1.0, "lag_s": 0.2, "tracking_m": 0.26},
    "nimble": {"like": "jackal", "silence_s": 0.1, "radius_m": 0.25},
    "turtlebot": {"like": "turtlebot"},
    "box": {"like": "jackal", "footprint_m": [0.51, 0.43]},
}
_PRESETS = [
    *[{"like": name} for name in ("rplidar_a1", "lds_01", "lds_02", "lds_03")],
    *[
        [
            {"like": name, "position_m": [0.1, 0.1], "heading_rad": 0.79},
            {"like": name, "position_m": [-0.1, -0.1], "heading_rad": -2.36},
        ]
        for name in ("hokuyo_ust", "sick_tim")
    ],
]


def _site(rng: Random) -> tuple[list[list[list[float]]], list[complex]]:
    """Return the walls, and the directions from which robots drive to the origin."""
    half, thick = rng.uniform(0.65, 1.8), rng.choice([0.08, 0.3])
    quadrants = [box(x * half, y * half, x * _EDGE, y * _EDGE) for x in (-1, 1) for y in (-1, 1)]
    door = [box(0.6, side * 0.65, 0.6 + thick, side * _EDGE) for side in (-1, 1)]
    posts = [box(x, y, x + 0.15, y + 0.15) for x in (-2.0, -0.9, 0.8, 1.9) for y in (-0.9, 0.8)]
    aisle = [box(-_EDGE, side * half, _EDGE, side * (half + thick)) for side in (-1, 1)]
    every = [1, 1j, -1, -1j]
    return rng.choice(
        [
            (quadrants[:1], [-1, -1j]),
            (quadrants, every),
            (door, [1, 1j, -1j]),
            (posts, every),
            (aisle, [1, -1]),
            ([], every),
            ([], [1, -1]),
        ]
    )


def _draw(rng: Random, presets: bool) -> dict[str, Any]:
    walls, directions = _site(rng)
    is_mapped, robots = rng.random() < 0.6, []
    twins = rng.choice(["", "jackal", "heavy"])  # with the same run-up, they would arrive together
    run_up = rng.uniform(2.5, 4.5)
    for index, direction in enumerate(rng.sample(directions, min(rng.choice([2, 2, 3]), len(directions)))):
        vehicle, lost = twins or rng.choice([*_VEHICLES]), rng.uniform(2.0, 7.0)
        start = direction * (run_up if twins else rng.uniform(0.9, 2.0))
        outages = [{"from_s": lost, "until_s": lost + rng.uniform(0.2, 2.0)}] * (rng.random() < 0.2)
        robots.append(
            {
                "name": f"r{index}",
                "vehicle": vehicle,
                "position_m": [start.real, start.imag],
                "heading_rad": cmath.phase(-direction),
                "sensors": {"position_std_m": 0.004, "drift_std_m": rng.choice([0.0, 0.007]), "scan_outages": outages},
            }
        )
    scanner = {
        "beams": 360,
        "loss": rng.choice([0.0, 0.2]),
        "delay_s": rng.choice([0.0, 0.1]),
        "dropout": rng.choice([0.0, 0.02]),
    }
    common = {"kind": "rover", "localisation_m": [0.05, 0], "scanner": rng.choice(_PRESETS) if presets else scanner}
    around = [
        box(*corners)
        for side in (-_EDGE, _EDGE)
        for corners in ((-_EDGE, side, _EDGE, 1.1 * side), (side, -_EDGE, 1.1 * side, _EDGE))
    ]
    faults = [{"robot": "r0", "crash_s": rng.uniform(1.5, 5.0)}] * (rng.random() < 0.25)
    restarts = bool(faults) and rng.random() < 0.25
    return {
        "file_version": 1,
        "name": "encounter",
        "bounds_m": [[-_EDGE, -_EDGE], [_EDGE, _EDGE]],
        "obstacles": [{"polygon_m": each, "known": is_mapped} for each in walls + around],
        "vehicles": {each["vehicle"]: common | _VEHICLES[each["vehicle"]] for each in robots},
        "robots": robots,
        "radio": {"range_m": 30, "loss": rng.choice([0.0, 0.3]), "delay_s": rng.choice([0.0, 0.15])},
        "control": {"separation": "scanner", "rate_hz": rng.choice([10, 10, 20]), "absent_after_s": 0.3},
        "mission": {"behaviour": "external"},
        "faults": [fault | {"restart_s": fault["crash_s"] + 0.5} if restarts else fault for fault in faults],
        "duration_s": DURATION_S * (2 if restarts else 1),
    }


def _encounter(seed: int, presets: bool = False) -> Case:
    """Return the first draw that the product accepts."""
    for attempt in range(50):
        case = Case(with_guarantees(_draw(Random(f"{seed} {attempt} encounter"), presets)), seed)
        with suppress(InputError):
            _ = case.scenario
            return case
    raise AssertionError(f"seed {seed} finds no valid world")


def _radio_faults(engine: Engine, rng: Random) -> list[Outage]:
    """The radio is off, fails or returns during the encounter, works in one direction, or flickers."""
    robots, end, moment = len(engine.robots), engine.scenario.duration_s, rng.uniform(1.0, 6.0)
    group, every = np.zeros(robots, dtype=int), np.ones((robots, robots))
    times = np.cumsum([rng.expovariate(1.0) for _ in range(30)])
    flickers = [
        Outage(*span, group, np.reshape(rng.choices([0, 1], k=robots**2), every.shape)) for span in pairwise(times)
    ]
    spans = [
        [Outage(*span, group, loss)]
        for span in ((0.0, end), (0.0, moment), (moment, end))
        for loss in (every, np.triu(every))
    ]
    return rng.choice([*spans, *spans[:1] * 4, flickers, flickers])


class Drivers(Script):
    """Each drives to the origin, and at the true position of the nearest robot once no wall is in the way.

    The least gap of each tick is appended to `gaps`, m.
    """

    calm_s = math.inf

    def __init__(self, engine: Engine, case: Case, gaps: list[float]) -> None:
        super().__init__(engine, case)
        rng = Random(f"{case.seed} drivers")
        engine.outages += _radio_faults(engine, rng)
        self.overruns = _aimed_stalls(engine, rng) if rng.random() < 0.7 else None
        walls = shapely.union_all([shapely.Polygon(each.polygon_m) for each in engine.scenario.obstacles])
        self._walls = walls.buffer(0.3)
        self._lead = rng.choice([0.0, 0.7])  # s, by which they aim ahead
        self._gaps = gaps

    def before_tick(self) -> dict[int, ExternalInput]:
        return {robot: ExternalInput(self._command(robot)) for robot in range(len(self.engine.robots))}

    def after_tick(self, statuses: Sequence[Status | None]) -> None:
        self._gaps.append(_gap(self.engine))

    def _command(self, robot: int) -> VelocityCommand:
        truth = self.engine.truth
        here, others = truth.position[robot, :2], np.delete(truth.position + self._lead * truth.velocity, robot, axis=0)
        target = min(others[:, :2], key=lambda other: math.dist(other, here))
        x, y = -here if self._walls.intersects(shapely.LineString([here, target])) else target - here
        bearing = math.remainder(math.atan2(y, x) - heading_of(truth.orientation[robot]), math.tau)
        speed = self.engine.robots[robot].speed * math.cos(bearing)
        return VelocityCommand(np.array([speed, 0.0, 0.0]), min(max(3.0 * bearing, -1.5), 1.5))


def _gap(engine: Engine) -> float:
    """Return the least distance between two bounding circles, m."""
    bodies = zip(engine.truth.position[:, :2], [robot.model.radius for robot in engine.robots], strict=True)
    return min(math.dist(one, other) - first - second for (one, first), (other, second) in combinations(bodies, 2))


def _aimed_stalls(engine: Engine, rng: Random) -> Overruns:
    """Return computers that hang beyond the command timeout when the robots have closed in, and again closer."""
    gap, now, hangs_at = rng.uniform(1.0, 3.0), 0.0, -1.0

    def clock() -> float:
        nonlocal gap, now, hangs_at
        if engine.time > hangs_at + 2.0 and _gap(engine) < gap:
            gap, hangs_at = 0.4 * gap, engine.time
        now += 0.8 * engine.scenario.control.rate_hz * (engine.time == hangs_at and rng.random() < 0.8)
        return now

    return Overruns(1.0, clock)


def least_gap(seed: int, physics: str = "kinematic", presets: bool = False) -> tuple[float, list[Finding]]:
    """Return the least gap of one run, m, and its findings."""
    gaps: list[float] = []
    findings = run(replace(_encounter(seed, presets), script=partial(Drivers, gaps=gaps), physics=physics))
    return min(gaps, default=math.inf), findings
