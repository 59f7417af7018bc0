"""Random poses and wrong odometry frames for the start checks.

See ``bench/campaigns/start_checks.py``.
"""

from __future__ import annotations

import cmath
import math
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path

import numpy as np
import shapely

from swarm_consensus.motion.planning.free_space import free_space, walls_of
from swarm_consensus.robot.admission.start_check import StartCheck
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.safety.rules.scans.perception import Perception
from swarm_consensus.safety.scan import Scan, cleaned
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.scanners.witness import ScanWitness
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.simulation.rays import Fan, Outlines

ERROR, HEADING_ERROR, DISCS = 0.1, 0.05, 5  # m, rad
SCANNER = ScannerModel()
ROVER = replace(VEHICLES["rover"], localisation=(ERROR, 0.0), scanners=(SCANNER,))
Pose = tuple[complex, float]  # m, rad
# from the pose and a random direction to what the odometry says
FRAMES: dict[str, Callable[[complex, float, complex], Pose]] = {
    "right (false alarms)": lambda at, heading, _: (at, heading),
    "0.5 m off": lambda at, heading, way: (at + 0.5 * way, heading),
    "1 m off": lambda at, heading, way: (at + way, heading),
    "3 m off": lambda at, heading, way: (at + 3.0 * way, heading),
    "turned by 15 degrees": lambda at, heading, way: (at, heading + math.copysign(math.pi / 12, way.real)),
    "turned by 90 degrees": lambda at, heading, way: (at, heading + math.copysign(math.pi / 2, way.real)),
    "starts at 0, 0": lambda *_: (0j, 0.0),
}


def config_of(world: str) -> AgentConfig:
    """Return the configuration of a lone rover with a scanner in a shipped world."""
    scenario = load(Path(__file__).parents[3] / "worlds" / f"{world}.yaml")
    config = agent_configs(scenario, place(scenario, np.random.default_rng(0)), rejoin=True, equipped=False)[0]
    return replace(config, vehicle=ROVER, roster=config.roster[:1])


def poses(config: AgentConfig, count: int, rng: np.random.Generator) -> Iterator[Pose]:
    """Yield true poses. A body at its tracking error bound may be 2 cm from a wall."""
    walls = walls_of([each.polygon for each in config.obstacles], config.fence)
    free = free_space(walls, shapely.Polygon(config.fence), ROVER.radius + 0.02)
    for number in range(count):
        point = free.boundary.interpolate(rng.random(), normalized=True)
        while number % 2 and not free.contains(point := shapely.Point(rng.uniform(free.bounds[:2], free.bounds[2:]))):
            pass
        yield complex(point.x, point.y), rng.uniform(-math.pi, math.pi)


def alarms(config: AgentConfig, frame: str, count: int, seed: int = 0) -> tuple[int, int]:
    """Return for how many of `count` poses the check fails without a scanner, and with one."""
    rng, outlines = np.random.default_rng(seed), Outlines([each.polygon.tolist() for each in config.walls])
    step, blind, seeing = math.tau / SCANNER.beams, 0, 0
    for at, heading in poses(config, count, rng):
        fan = Fan(at, heading - math.pi, step, SCANNER.beams)
        outlines.add_to(fan, SCANNER.range, np.ones(len(config.walls), dtype=bool))
        fan.add_discs(
            at + rng.uniform(0.6, 4.0, DISCS) * np.exp(1j * rng.uniform(0, math.tau, DISCS)), np.full(DISCS, 0.25)
        )
        ranges = np.where(fan.ranges < SCANNER.range, fan.ranges + rng.normal(0.0, 0.01, SCANNER.beams), math.inf)
        noise, way = (cmath.rect(size, rng.uniform(0.0, math.tau)) for size in (ERROR * rng.random() ** 0.25, 1.0))
        said, faces = FRAMES[frame](at + noise, heading + rng.uniform(-HEADING_ERROR, HEADING_ERROR), way)
        position = (said.real, said.imag, ROVER.height)
        turn = np.array([0.0, 0.0, math.sin(faces / 2), math.cos(faces / 2)])
        pose, check = VehiclePose(Odometry(0, np.array(position), turn, np.zeros(3), np.zeros(3))), StartCheck(config)
        scan = cleaned(Scan(0, 0.0, ranges, position, faces, -math.pi, step, SCANNER.min_range, SCANNER.range), SCANNER)
        blind += bool(check.place_fault(pose))
        perception = Perception(config, 0.0)
        perception.newest = (scan,)
        seeing += check.fault(pose, Neighbours(config, 0), ScanWitness(config, perception)) is not None
    return blind, seeing
