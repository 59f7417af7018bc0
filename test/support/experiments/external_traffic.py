"""Robots that users' programs drive through random doors, aisles and open spaces, for ``traffic.py --external``.

Each robot has its own grid planner and pure-pursuit follower, which ignore the other robots, and drives at 60 to 100 %
of its speed limit. With odd seeds it plans again every second, as Nav2 does. With every third seed, one robot runs
``go_to`` instead. The radio loses 20 % of the packets.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass

import numpy as np
from follower import GridPlanner, PurePursuit

from experiments.buildings import box
from swarm_consensus.robot.messages import ExternalInput, Odometry, Status, VelocityCommand
from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.safety.clearances import CLEARANCE
from swarm_consensus.scenario import External, Mission, Radio, Robot, Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.utilities.arrays import Array

LAYOUTS = ("door", "aisle", "open")
VEHICLES = ("rover", "turtlebot", "jackal", "multirotor")
NEAR = 0.35  # m from its goal, within which a robot has arrived
LIMIT = 90.0  # m; a run ends after the time in which a robot could drive this far
_ROOM = 6.0, 8.0  # m, depth and width of the room on each side


class Program:
    """A user's program: a follower, with a `planner` if it plans again every second."""

    def __init__(self, follower: PurePursuit, planner: GridPlanner | None = None, sends_plan: bool = True) -> None:
        self.follower, self._planner, self._sends_plan = follower, planner, sends_plan

    def __call__(self, odometry: Odometry, rate: int) -> ExternalInput:
        """Return this tick's input to the robot; `rate` is in ticks per second."""
        (x, y, _), follower, path = odometry.position, self.follower, None
        if odometry.tick == 0:
            path = follower.path
        elif self._planner is not None and odometry.tick % rate == 0 and not follower.arrived:
            path = follower.path = self._planner.plan((x, y))
        forward, left, yaw_rate = follower.command(x, y, heading_of(odometry.orientation))
        command = VelocityCommand(np.array((forward, left, 0.0)), yaw_rate)
        return ExternalInput(command, path if self._sends_plan else None)


class DrivenWorld:
    """A kinematic simulation in which `programs` drive the robots of these names."""

    def __init__(
        self, scenario: Scenario, programs: Mapping[str, Callable[[Odometry, int], ExternalInput]], seed: int
    ) -> None:
        place_rng, run_rng = np.random.default_rng(seed).spawn(2)
        robots = place(scenario, place_rng)
        self.names, self.programs = [robot.name for robot in robots], dict(programs)
        self.physics = KinematicWorld(scenario, robots)
        self.loop = TickLoop(Engine(scenario, robots, self.physics, run_rng))

    @property
    def positions(self) -> Array:
        """The ground truth, (n, 2) m."""
        return self.physics.truth().position[:, :2].copy()

    def ticks(self) -> Iterator[list[Status]]:
        """Run until the scenario ends, and yield all robots' status after each tick."""
        loop = self.loop
        while not loop.engine.done:
            inputs = loop.begin()
            for name, each in zip(self.names, inputs, strict=True):
                if name in self.programs and each.odometry is not None:
                    each.external = self.programs[name](each.odometry, loop.engine.scenario.control.rate_hz)
            outputs = [agent.tick(each) for agent, each in zip(loop.agents, inputs, strict=True)]
            loop.finish(outputs)
            yield [output.status for output in outputs]


def scene(
    layout: str, vehicle: str, count: int, seed: int, sends_plans: bool = True
) -> tuple[Scenario, dict[str, Program], Array]:
    """Draw a scenario in which pairs of robots trade places; return it with the programs and the goals, (n, 2) m."""
    rng = np.random.default_rng([*f"{layout} {vehicle}".encode(), count, seed])
    model, (depth, width) = presets()[vehicle], _ROOM
    half = model.radius + model.reach + CLEARANCE + float(rng.uniform(0.08, 0.22))  # m; two robots do not fit
    thick, middle = float(rng.uniform(2.0, 5.0)) if layout == "aisle" else 0.2, float(rng.uniform(3.0, 5.0))
    walls = [box(0.0, 0.0, thick, middle - half), box(0.0, middle + half, thick, width)] if layout != "open" else []
    bounds = [[-depth, 0.0], [thick + depth, width]]
    # Each robot has a row of its own. One that has arrived never moves again, so no goal is in front of the passage.
    rows = [rng.choice([1.2, 3.0, 5.0, 6.8], count // 2, replace=False) for _ in range(2)]
    west = [[-rng.uniform(3.0, 4.5), y] for y in rows[0]]
    east = [[thick + rng.uniform(3.0, 4.5), y] for y in rows[1]]
    starts, goals = np.round(west + east, 2), np.round(east + west, 2)
    names, programs, robots = [f"r{number}" for number in range(count)], {}, []
    for name, start, goal in zip(names, starts, goals, strict=True):
        position = [*start.tolist(), 1.0][: model.dims]
        robots.append(Robot(name=name, vehicle=vehicle, position_m=position, heading_rad=float(rng.uniform(-3.1, 3.1))))
        planner = GridPlanner([wall.polygon_m for wall in walls], bounds, model.radius, goal)
        follower = PurePursuit(planner.plan(start), model.speed * rng.uniform(0.6, 1.0), holonomic=model.dims == 3)
        programs[name] = Program(follower, planner if seed % 2 else None, sends_plans)
    mission, external = Mission(behaviour="external"), External()
    if seed % 3 == 2:
        del programs["r0"]
        mission = Mission(behaviour="go_to", goals_m={"r0": [*goals[0].tolist(), 1.0][: model.dims]})
        external = External(robots=list(programs))
    scenario = Scenario(
        file_version=1,
        name=layout,
        bounds_m=bounds,
        obstacles=walls,
        radio=Radio(range_m=60.0, loss=0.2, delay_s=0.05),
        robots=robots,
        mission=mission,
        external=external,
        duration_s=LIMIT / model.speed,
    )
    return scenario, programs, goals


@dataclass(frozen=True)
class TradeResult:
    case: tuple[str, str, int]  # layout, vehicle and number of robots
    seed: int
    time: float  # s, until all robots are at their goals; infinite if they never are
    contacts: int


def traded(
    layout: str, vehicle: str, count: int, seed: int, sends_plans: bool = True, until: float = math.inf
) -> TradeResult:
    """Run one scenario, at most until a time, s."""
    scenario, programs, goals = scene(layout, vehicle, count, seed, sends_plans)
    world, time = DrivenWorld(scenario, programs, seed), math.inf
    for _ in world.ticks():
        if np.linalg.norm(world.positions - goals, axis=1).max() < NEAR:
            time = world.loop.engine.time
        if min(time, until) <= world.loop.engine.time:
            break
    return TradeResult((layout, vehicle, count), seed, time, len(world.physics.contacts))
