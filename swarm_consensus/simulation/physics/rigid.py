"""The engine-independent part of a rigid-body world: vehicle control and contact counting."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import Protocol

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.scenario import Obstacle, Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.access import PhysicsEngine
from swarm_consensus.simulation.physics.body_states import farthest, highest, lowest
from swarm_consensus.simulation.physics.clearance import Clearance
from swarm_consensus.simulation.physics.command_timeout import Silence
from swarm_consensus.simulation.physics.driving import Drives
from swarm_consensus.simulation.physics.flight import Autopilots
from swarm_consensus.simulation.physics.ground import TakeOff, Touchdowns, resting_height
from swarm_consensus.simulation.physics.rotation import upright
from swarm_consensus.simulation.physics.rotors import Wrench
from swarm_consensus.simulation.physics.rover import Build, builds_of
from swarm_consensus.simulation.physics.scenery import Scenery
from swarm_consensus.simulation.physics.wheel_motors import WheelGoals
from swarm_consensus.simulation.physics.wind import Wind
from swarm_consensus.simulation.physics.world import Contact, Truth
from swarm_consensus.utilities.arrays import Array

PHYSICS_HZ = 240
_LISTED = 0.05  # m, distance beyond which no engine lists a near contact


class BodyEngine(Protocol):
    """A physics engine that advances the bodies of a scenario one step at a time.

    The n robots are numbered by robot index, the ground is n, and the obstacles start at n + 1. The interface uses
    plain lists instead of arrays, because calls are frequent and carry little data.
    """

    states: list[list[float]]
    """13 numbers per robot, world frame: position, m; quaternion (x, y, z, w), body to world; velocity, m/s;
    angular velocity, rad/s. Each step and each `put` replaces the list."""

    bodies: list[int]
    """The engine's own number of each robot's body."""

    @property
    def client(self) -> object:
        """What a program needs to call the engine; see `PhysicsEngine`."""
        ...

    def push(self, rows: Sequence[int], wrenches: Sequence[Wrench]) -> None:
        """Apply forces and torques at the centres of mass of the robots in `rows` during the next step."""
        ...

    def drive(self, motors: Iterable[tuple[int, float, float, float]]) -> None:
        """Set the motors of rovers until changed: robot index, left and right speed, rad/s, and torque limit, N m."""
        ...

    def advance(self) -> None:
        """Advance one physics step."""
        ...

    def near(self) -> Iterable[tuple[int, int, float]]:
        """Yield (lower body number, higher body number, distance in m) for pairs that touch or are about to.

        At least one body is a robot. Contacts between rovers and the ground are omitted.
        """
        ...

    def put(self, robot: int, place: Sequence[float], orientation: Sequence[float]) -> None:
        """Reset a robot to a position, m, and a quaternion (x, y, z, w), at rest."""
        ...

    def add_obstacle(self, obstacle: Obstacle) -> None:
        """Put down a solid obstacle, which gets the next index."""
        ...

    def set_present(self, obstacle: int, present: bool) -> None:
        """Put down or take away an obstacle, by its index in the scenario. At first all are present."""
        ...

    def close(self) -> None:
        """Release the engine's resources."""
        ...


class RigidWorld:
    """A `World` of rigid bodies on any `BodyEngine`. `control_hz` overrides the scenario's control rate."""

    def __init__(
        self, scenario: Scenario, robots: Sequence[PlacedRobot], engine: BodyEngine, control_hz: int | None = None
    ) -> None:
        rate = control_hz or scenario.control.rate_hz
        self.substeps = PHYSICS_HZ // rate
        self.contacts: list[Contact] = []
        self.scenery = Scenery(scenario, robots)
        self._engine = engine
        self._steps = 0
        self._power = [True] * len(robots)
        self._robots = robots
        self._stopped: set[int] = set()  # multirotors with power whose motors are off
        self._touchdowns = Touchdowns(robots, 1.0 / PHYSICS_HZ)
        self._take_off = TakeOff(len(robots), scenario.altitude_m[0])
        builds = builds_of(scenario, robots)
        self._drives = Drives(robots, builds, 1.0 / PHYSICS_HZ)
        self._motors = WheelGoals([robot.model for robot in robots])
        self._silence = Silence([robot.model for robot in robots], 1.0 / rate)
        self._ground = len(robots)
        obstacles = (f"obstacle_{index}" for index in range(len(scenario.obstacles)))
        self._names = [*(robot.name for robot in robots), "ground", *obstacles]
        self._touching: set[tuple[str, str]] = set()
        self._autopilots = Autopilots(robots, Wind(scenario.gusts), 1.0 / PHYSICS_HZ)
        self._clearance = Clearance(robots, scenario.obstacles)
        self._listed = _LISTED + 2.0 * max([0.0, *(_overhang(each, robots[row]) for row, each in builds.items())])  # m
        self._overhead = (scenario.included_map and scenario.included_map.clear_height_m) or math.inf  # m
        bodies = {robot.name: body for robot, body in zip(robots, engine.bodies, strict=True)}
        self.access = PhysicsEngine(engine.client, bodies, 1.0 / PHYSICS_HZ)
        self._widest = max((robots[row].model.radius for row in self._autopilots.rows), default=0.0)

    def truth(self) -> Truth:
        """Return the current ground truth."""
        return Truth.of(np.array(self._engine.states))

    def step(self, commands: Array) -> Array:
        """Advance one control period; see `World.step`."""
        for obstacle, present in self._clearance.switched(self._steps / PHYSICS_HZ):
            self._engine.set_present(obstacle, present)
        executed = self._silence.heed(self._motors.accepted(commands)).tolist()
        self._autopilots.command(executed)
        self._autopilots.air.look_ahead(self._engine.states, self.substeps / PHYSICS_HZ)
        if min(self._clearance.apart, self._clearance.from_walls) <= self._listed:
            position = np.array([state[:3] for state in self._engine.states])
            self._clearance.between(position)
            self._clearance.to_walls(position, np.array(self._power))
        path: list[float] = []
        start = self._engine.states
        turning = [on and row not in self._stopped for row, on in enumerate(self._power)]
        for _ in range(self.substeps):
            before = self._engine.states
            if self._autopilots.rows:
                acting = self._autopilots.wrenches(before, turning, self._steps / PHYSICS_HZ)
                self._engine.push(self._autopilots.rows, acting)
            if self._drives.rows:
                self._engine.drive(self._drives.changes(executed, self._power))
            for hook in self.access.before_step:
                hook()
            self._engine.advance()
            self._steps += 1
            self._clearance.go(farthest(before, self._engine.states))
            self._count_contacts()
            for state in self._engine.states:
                path += state[:3]
        places = np.array(path).reshape(self.substeps, -1, 3)
        if self._touchdowns.permitted:
            for robot in self._touchdowns.hard([state[2] for state in start], places):
                self.contacts.append(Contact(self._steps / PHYSICS_HZ, self._names[robot], "ground"))
        return places

    def set_power(self, robot: int, on: bool) -> None:
        """Switch a robot off or on again; see `World.set_power`. Only gear friction brakes unpowered wheels."""
        if self._silence.switch(robot, on) and self._power[robot]:
            return
        returns = on and not self._power[robot]
        if returns and robot in self._autopilots.rows:
            self._take_off.begin(robot)
            self._set_upright(robot)
            self._autopilots.renew(robot, self._heading(robot))
        elif returns:
            self._drives.renew(robot)
        self._power[robot] = on
        self._clearance.from_walls = 0.0
        if returns:  # contacts made while it had no power do not count as new
            self._touching |= {self._pair(first, second) for first, second, _ in self._near(robot)}

    def run_dry(self, robot: int) -> None:
        """Permanently cut the power of a robot and its vehicle."""
        self._silence.run_dry(robot)
        self.set_power(robot, False)

    def park(self, robot: int, east: float, north: float) -> None:
        """Put a multirotor on the ground; see `Airfield.park`."""
        place = (east, north, resting_height(self._robots[robot].model))
        self._engine.put(robot, place, upright(self._heading(robot)))
        self._clearance.apart = self._clearance.from_walls = 0.0

    def carry(self, robot: int, east: float, north: float, heading: float) -> None:
        """Put a robot down somewhere else; see `World.carry`."""
        model = self._robots[robot].model
        self._engine.put(
            robot, (east, north, resting_height(model) if model.dims == 3 else model.height), upright(heading)
        )
        if model.dims == 3:
            self._autopilots.renew(robot, heading)
        self._silence.forget(robot)
        self._power[robot] = False
        self._clearance.apart = self._clearance.from_walls = 0.0

    def set_motors(self, robot: int, on: bool) -> None:
        """Start or stop the motors of a multirotor; see `Airfield.set_motors`."""
        if on:
            self._stopped.discard(robot)
            self._autopilots.renew(robot, self._heading(robot))
        else:
            self._stopped.add(robot)

    def permit_touchdown(self, robots: frozenset[int]) -> None:
        """Set the multirotors that may touch the ground; see `Airfield.permit_touchdown`."""
        self._touchdowns.permitted = robots

    def set_obstacles(self, obstacles: Sequence[Obstacle]) -> None:
        """Replace the obstacles; see `World.set_obstacles`."""
        for index in range(len(self._names) - self._ground - 1, len(obstacles)):
            self._engine.add_obstacle(obstacles[index])
            self._names.append(f"obstacle_{index}")
        self._clearance.set_obstacles(obstacles)
        self.scenery.obstacles = obstacles

    def render(self, width: int, height: int) -> NDArray[np.uint8]:
        """Return an oblique overhead image of the whole world, shape (height, width, 3)."""
        return self.scenery.render(self.truth(), width, height, self._steps / PHYSICS_HZ)

    def close(self) -> None:
        """Release the physics engine."""
        self._engine.close()

    def _set_upright(self, robot: int) -> None:
        """Turn an inverted multirotor upright, since its rotors would only press it to the ground."""
        x, y = self._engine.states[robot][3:5]
        if x * x + y * y > 0.5 and self._near(robot):
            self._engine.put(robot, self._engine.states[robot][:3], upright(self._heading(robot)))

    def _heading(self, robot: int) -> float:
        return heading_of(np.array(self._engine.states[robot][3:7]))

    def _near(self, robot: int) -> list[tuple[int, int, float]]:
        """Return a robot's contacts and near contacts."""
        return [pair for pair in self._engine.near() if robot in pair[:2]]

    def _count_contacts(self) -> None:
        """Record the contacts that began in this step.

        The engine also lists near contacts, with a positive distance. A contact lasts until the engine stops listing
        the pair, because bodies that push each other separate by tiny amounts repeatedly.
        """
        if not self._can_touch():
            self._touching = set()
            return
        touching = set()
        rising = self._take_off.rising(np.array([[state[2] for state in self._engine.states]]))[0]
        for first, second, distance in self._engine.near():
            if not (self._has_power(first) or self._has_power(second)):
                continue
            if second == self._ground and (rising[first] or first in self._touchdowns.permitted):
                continue
            pair = self._pair(first, second)
            if distance <= 0.0 or pair in self._touching:
                touching.add(pair)
        if touching - self._touching:
            time = self._steps / PHYSICS_HZ
            self.contacts += [Contact(time, *pair) for pair in sorted(touching - self._touching)]
        self._touching = touching

    def _can_touch(self) -> bool:
        """Return whether the engine can list a contact that counts."""
        if self._take_off.under_way or min(self._clearance.apart, self._clearance.from_walls) <= self._listed:
            return True
        states, drones, margin = self._engine.states, self._autopilots.rows, self._widest + _LISTED
        return lowest(states, drones) <= margin or highest(states, drones) >= self._overhead - margin

    def _has_power(self, body: int) -> bool:
        """Return whether a body is a robot with power."""
        return body < self._ground and self._power[body]

    def _pair(self, first: int, second: int) -> tuple[str, str]:
        return self._names[first], self._names[second]


def _overhang(build: Build, robot: PlacedRobot) -> float:
    """Return how far the chassis of a tall rover stands out of the sphere of its radius, m."""
    return max([0.0, *(math.hypot(*corner) - robot.model.radius for hull in build.hulls for corner in hull)])
