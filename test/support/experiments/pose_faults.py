"""Faults of motion capture in the two worlds of examples/lab, judged by ground truth.

See ``bench/campaigns/pose_faults.py``.
"""

from __future__ import annotations

import math
from contextlib import closing
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import numpy as np
from msgspec.structs import replace as with_fields

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.world import Sensors, Sortie
from swarm_consensus.utilities.plugins import look_in
from swarm_consensus.vehicles.mocap import PoseDifferences

LAB = Path(__file__).parents[3] / "examples" / "lab"
WITH_AUTOPILOTS = "five_crazyflies, with autopilots"  # they take off and land, as with their driver
WORLDS = ("turtlebots", "five_crazyflies", WITH_AUTOPILOTS)
KINDS = ("frozen", "flipped", "swapped", "origin")
MOCAP = Sensors(position_std_m=0.0005, heading_std_rad=0.002)
LATEST_S = 16.0  # for the start of a fault; the robots are nearly at rest by then
WATCHED_S = 14.0  # after the start of a fault; the monitor has come to its last stage by then
_TAKE_OFF_S = 10.0  # that the simulated autopilots need in addition
_WIDER = 1.4  # the simulated autopilots report a position error, so they take off farther apart
Pose = tuple[np.ndarray, np.ndarray]  # position, m, and quaternion


@dataclass(frozen=True)
class PoseFault:
    world: str
    kind: str
    robot: int
    other: int  # with which it is swapped
    begin: float  # s
    end: float
    turn: float  # rad, of a flipped heading

    @property
    def is_gross(self) -> bool:
        """Whether the robot must stop. It steers a heading error of up to 45 degrees out, and goes on."""
        return self.kind != "flipped" or abs(self.turn) >= 0.5 * math.pi

    def falsified(self, poses: list[Pose], frozen: Pose) -> list[Pose]:
        """Return what motion capture reports during the fault. `frozen` is the robot's last pose before it."""
        poses = list(poses)
        position, (x, y, z, w) = poses[self.robot]
        cosine, sine = math.cos(0.5 * self.turn), math.sin(0.5 * self.turn)
        if self.kind == "frozen":
            poses[self.robot] = frozen
        elif self.kind == "origin":
            poses[self.robot] = np.zeros(3), np.array([0.0, 0.0, 0.0, 1.0])
        elif self.kind == "flipped":
            turned = [cosine * x - sine * y, cosine * y + sine * x, cosine * z + sine * w, cosine * w - sine * z]
            poses[self.robot] = position, np.array(turned)
        else:
            poses[self.robot], poses[self.other] = poses[self.other], poses[self.robot]
        return poses


@dataclass(frozen=True)
class Outcome:
    contacts: list[str]
    has_left_fence: bool
    travel: float  # m, the farthest that the robot came from where the fault began, while it lasted; horizontal
    altitude: float  # m, the robot's last
    status: str  # likewise


@cache
def lab_world(name: str) -> Scenario:
    look_in(LAB)
    scenario = load(LAB / f"{name.partition(',')[0]}.yaml")
    robots = [with_fields(each, sensors=MOCAP) for each in scenario.robots]
    if name != WITH_AUTOPILOTS:
        return with_fields(scenario, robots=robots)
    robots = [with_fields(each, position_m=[*_WIDER * np.array(each.position_m[:2]), 1.0]) for each in robots]
    radio = with_fields(scenario.radio, range_m=_WIDER * scenario.radio.range_m)
    bounds = (_WIDER * np.array(scenario.bounds_m)).tolist()
    return with_fields(scenario, robots=robots, radio=radio, bounds_m=bounds, sortie=Sortie())


def fault_of(seed: int) -> PoseFault:
    """Return a seed's fault. Any twelve consecutive seeds have each kind in each world, and half of all never end."""
    rng = np.random.default_rng(seed)
    world = WORLDS[seed % len(WORLDS)]
    robot, other = rng.choice(len(lab_world(world).robots), 2, replace=False).tolist()
    begin = rng.uniform(0.5, LATEST_S + (_TAKE_OFF_S if world == WITH_AUTOPILOTS else 0.0))
    end = math.inf if rng.random() < 0.5 else begin + rng.choice([0.1, 0.5, 2.0, 6.0])
    turn = rng.choice([math.pi, math.pi, 0.5 * math.pi, -0.5 * math.pi, rng.uniform(-math.pi, math.pi)])
    return PoseFault(world, KINDS[seed // len(WORLDS) % len(KINDS)], robot, other, begin, end, turn)


def run(fault: PoseFault, seed: int, physics: str = "kinematic") -> Outcome:
    """Run a world whose robots get their odometry as from the node ``mocap``."""
    scenario = lab_world(fault.world)
    engine = make_engine(Options(world=scenario, seed=seed, physics=physics), scenario)
    judge = Monitor(scenario, engine.robots, engine.world.substeps)
    engine.observers.append(judge)
    loop = TickLoop(engine)
    differences = [PoseDifferences() for _ in loop.agents]
    frozen = None
    travel = 0.0
    with closing(engine.world):
        while engine.time < fault.begin + WATCHED_S:
            inputs = loop.begin()
            poses = [_pose_of(each) for each in inputs]
            place = engine.world.truth().position[fault.robot, :2].copy()
            if engine.time < fault.begin or frozen is None:
                frozen = poses[fault.robot]
                start = place
            elif engine.time < fault.end and all(poses):
                poses = fault.falsified(poses, frozen)
                travel = max(travel, math.dist(place, start))
            for given, pose, each in zip(inputs, poses, differences, strict=True):
                _capture(given, pose, pose and each.twist(engine.time, *pose))
            outputs = [agent.tick(given) for agent, given in zip(loop.agents, inputs, strict=True)]
            loop.finish(outputs)
        altitude = engine.world.truth().position[fault.robot, 2]
    contacts = [f"{each.first} and {each.second} at {each.time:.1f} s" for each in engine.world.contacts]
    return Outcome(contacts, judge.outside is not None, travel, altitude, outputs[fault.robot].status.text)


def _pose_of(given: TickInput) -> Pose | None:
    """Return None while an autopilot boots."""
    return given.odometry and (given.odometry.position, given.odometry.orientation)


def _capture(given: TickInput, pose: Pose | None, twist: tuple[float, ...] | None) -> None:
    given.odometry = None if twist is None else Odometry(given.tick, *pose, np.array(twist[:3]), np.array(twist[3:]))
