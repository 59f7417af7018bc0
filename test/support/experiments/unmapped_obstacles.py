"""Random runs among unmapped obstacles, with faulty scanners and mutants.

See ``bench/campaigns/unmapped_obstacles.py``.
"""

from __future__ import annotations

import math
from dataclasses import replace
from functools import partial

import numpy as np
import shapely
from msgspec import structs

from experiments.hostile_commands import Hostile
from experiments.random_scenario import Hardship, random_scenario
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import TickInput, TickOutput
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.safety.scan import Scan
from swarm_consensus.scenario import Mission, Obstacle, Scanner, Scenario, Vehicle
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.world import ScanOutage

VEHICLES = (("multirotor", "rover"), ("crazyflie", "jackal"), ("crazyflie", "turtlebot"), ("multirotor", "jackal"))
MUTANTS = {
    "nan": "NaN counts as free",
    "stale": "the last scan stays current",
    "blind": "no scanner",
}
MALFORMED = (
    lambda scan: replace(scan, ranges=np.zeros(0)),
    lambda scan: replace(scan, ranges=np.full(len(scan.ranges), np.nan)),
    lambda scan: replace(scan, ranges=np.zeros(len(scan.ranges)), range_min=0.0),
    lambda scan: replace(scan, angle_min=-scan.angle_min, angle_increment=-scan.angle_increment),
    lambda scan: replace(scan, time=scan.time - 30.0, ranges=np.full(len(scan.ranges), np.inf)),
    lambda scan: replace(scan, heading=math.nan),
)


def _scanner(rng: np.random.Generator, radius: float) -> Scanner:
    view = float(rng.choice([0.5, 1.0, 1.5, 1.5, 2.0, 2.0])) * math.pi
    return Scanner(
        range_m=float(rng.choice([3.5, 12.0])),
        field_of_view_rad=view,
        beams=round(view / math.radians(rng.choice([1.0, 1.0, 2.0, 4.0]))),
        rate_hz=float(rng.choice([5.0, 10.0])),
        position_m=(float(rng.uniform(0.0, 0.7) * radius), 0.0),
        dropout=float(rng.choice([0.0, 0.05])),
        loss=float(rng.choice([0.0, 0.1, 0.3])),
        delay_s=float(rng.uniform(0.0, 0.15)),
    )


def _shape(rng: np.random.Generator, near: list[float]) -> shapely.Polygon:
    angle = rng.uniform(0.0, math.tau)
    middle = shapely.Point(near[:2] + rng.uniform(0.6, 2.5) * np.array([math.cos(angle), math.sin(angle)]))
    if rng.random() < 0.7:
        return middle.buffer(0.04, quad_segs=2)  # an octagon, 7.4 cm between its sides
    (x, y), (wide, long) = middle.coords[0], rng.uniform(0.04, 0.6, 2)
    return shapely.affinity.rotate(shapely.box(x - wide, y - long, x + wide, y + long), rng.uniform(0.0, 90.0))


def _draw(rng: np.random.Generator, seed: int) -> Scenario:
    multirotor, rover = VEHICLES[seed // 8 % len(VEHICLES)]
    walls = "block" if seed % 8 < 2 else "pass"
    hard = Hardship(robots=(3, 4), range=(4.0, 7.0), obstacles=2, walls=walls, multirotor=multirotor, rover=rover)
    world = random_scenario(rng, hard)
    vehicles = {
        kind: Vehicle(kind=kind, like=like, scanner=_scanner(rng, radius))
        for kind, like, radius in (("multirotor", multirotor, 0.07), ("rover", rover, 0.18))
    }
    places = [robot.position_m[:2] for robot in world.robots]
    kept = shapely.MultiPoint(places).buffer(0.7)
    if walls == "block":
        kept = kept.union(shapely.MultiPoint(places).convex_hull.buffer(0.45))
    shapes = [_shape(rng, places[number % len(places)]) for number in range(24)]
    unknown = [
        Obstacle(np.round(shape.exterior.coords[:-1], 4).tolist(), height_m=8.0, known=False)
        for shape in shapes
        if not shape.intersects(kept)
    ]
    robots = []
    for robot in world.robots:
        start = float(rng.uniform(1.0, 12.0))
        sensors = structs.replace(robot.sensors, scan_outages=[ScanOutage(start, start + float(rng.uniform(0.3, 4.0)))])
        robots.append(structs.replace(robot, sensors=sensors, heading_rad=float(rng.uniform(-3.0, 3.0))))
    # The scan plane is level, so no obstacle ends within the altitude band.
    known = [structs.replace(obstacle, height_m=8.0) for obstacle in world.obstacles]
    mission = Mission(behaviour="external") if seed % 2 else world.mission
    return structs.replace(world, vehicles=vehicles, robots=robots, obstacles=known + unknown, mission=mission)


def unmapped_world(seed: int) -> Scenario:
    """Draw a valid world."""
    rng = np.random.default_rng(seed)
    return next(world for world in (_draw(rng, seed) for _ in range(1000)) if not check(world))


class Scanned(Hostile):
    """A robot whose scans are spoilt before it gets them. In an external mission it rams the unknown obstacles."""

    def __init__(self, config: AgentConfig, world: Scenario, seed: int, mutant: str = "") -> None:
        vehicle = replace(config.vehicle, scanners=()) if mutant == "blind" else config.vehicle
        if vehicle.on_axle != config.vehicle.on_axle:
            vehicle = replace(vehicle, creep_tracking=vehicle.tracking)
        super().__init__(replace(config, vehicle=vehicle), seed)
        shapes = [shapely.Polygon(obstacle.polygon_m) for obstacle in world.obstacles if not obstacle.known]
        self._dark = shapely.union_all(shapes[::3]).buffer(0.06)
        shapely.prepare(self._dark)
        self._outlines = shapely.union_all(shapes) if shapes else self._outlines
        self._mutant, self._is_hostile, self._last = mutant, world.mission.behaviour == "external", None

    def tick(self, tick_input: TickInput, *, report: bool = True) -> TickOutput:
        scans = [self._spoilt(scan) for scan in tick_input.scans]
        if self._mutant == "stale" and tick_input.odometry is not None:
            self._last = tick_input.scans[-1] if scans else self._last
            if not scans and self._last is not None:
                position, heading = tuple(tick_input.odometry.position), heading_of(tick_input.odometry.orientation)
                now = tick_input.tick / self.config.rate
                scans = [replace(self._last, time=now, position=position, heading=heading)]
        tick_input.scans = () if self._mutant == "blind" else tuple(scans)
        if not self._is_hostile:
            return Agent.tick(self, tick_input, report=report)
        if self._tactic not in ("wall", "shake") and self._rng.random() < 0.1:
            self._tactic = "wall"
        return super().tick(tick_input, report=report)

    def _spoilt(self, scan: Scan) -> Scan:
        ranges = np.where(shapely.contains_xy(self._dark, *scan.points().T), np.nan, scan.ranges)
        scan = replace(scan, ranges=np.where(np.isnan(ranges), np.inf, ranges) if self._mutant == "nan" else ranges)
        return MALFORMED[self._rng.integers(len(MALFORMED))](scan) if self._rng.random() < 0.03 else scan


def unmapped_run(seed: int, mutant: str = "", physics: str = "kinematic") -> Verdict:
    world = unmapped_world(seed)
    return judged_run(world, seed, physics, partial(Scanned, world=world, seed=seed, mutant=mutant))
