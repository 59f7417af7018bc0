"""A world of rigid bodies: what flies and drives them, whatever engine moves them, and which contacts count."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Protocol

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.robot.following import heading_of
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.body_states import farthest, lowest
from swarm_consensus.simulation.physics.clearance import Clearance
from swarm_consensus.simulation.physics.driving import TrailingRovers
from swarm_consensus.simulation.physics.flight import Autopilots
from swarm_consensus.simulation.physics.multirotor import Wrench
from swarm_consensus.simulation.physics.rotation import upright
from swarm_consensus.simulation.physics.rover import GEAR_FRICTION, TORQUE, wheel_speeds
from swarm_consensus.simulation.physics.silence import Silence
from swarm_consensus.simulation.physics.takeoff import TakeOff
from swarm_consensus.simulation.physics.touchdown import Touchdowns, resting_height
from swarm_consensus.simulation.physics.wind import Wind
from swarm_consensus.simulation.physics.world import Contact, Truth

PHYSICS_HZ = 240
_STANDING = (0.0, 0.0)  # rad/s, of a rover's wheels
_LISTED = 0.05  # m, between two bodies, beyond which no engine lists them as about to touch


class BodyEngine(Protocol):
    """An engine that moves the bodies of a scenario, one physics step at a time.

    Bodies have numbers: first the n robots in the order of the roster, then the ground, n, then the obstacles, from
    n + 1 on. Small lists cross this line, since for each body an engine is asked little, and often.
    """

    states: list[list[float]]
    """Of each robot 13 numbers in the world frame: position, m; quaternion (x, y, z, w), body to world; velocity, m/s;
    angular velocity, rad/s. Each step and each `put` brings another list."""

    def push(self, rows: Sequence[int], wrenches: Sequence[Wrench]) -> None:
        """Let forces and torques act on some robots in the next step, at their centres of mass."""
        ...

    def drive(self, rows: Sequence[int], speeds: Sequence[tuple[float, float]], torques: Sequence[float]) -> None:
        """Set the wheel motors of some rovers until told otherwise.

        Parameters
        ----------
        rows
            Which of the robots.
        speeds
            Of their left and right wheels, rad/s.
        torques
            That each motor has at the most, N m.
        """
        ...

    def advance(self) -> None:
        """Go on by one physics step."""
        ...

    def near(self) -> Iterable[tuple[int, int, float]]:
        """Yield pairs of bodies that touch or are about to: the lower number, the higher one, their distance, m.

        At least one is a robot. Rovers with the ground are left out, since that is where they belong.
        """
        ...

    def put(self, robot: int, place: Sequence[float], orientation: Sequence[float]) -> None:
        """Put a robot somewhere, m, with a quaternion (x, y, z, w), at rest."""
        ...

    def close(self) -> None:
        """Release what the engine holds."""
        ...


class RigidWorld:
    """A world of rigid bodies; see `swarm_consensus.simulation.physics.world.World`.

    Parameters
    ----------
    scenario
        Checked.
    robots
        The roster, as `place` returns it.
    engine
        Moves the bodies of both.
    control_hz
        Control periods a second; None: the scenario's.
    """

    def __init__(
        self, scenario: Scenario, robots: Sequence[PlacedRobot], engine: BodyEngine, control_hz: int | None = None
    ) -> None:
        rate = control_hz or scenario.control.rate_hz
        self.substeps = PHYSICS_HZ // rate
        self.contacts: list[Contact] = []
        self._engine = engine
        self._steps = 0
        self._power = [True] * len(robots)
        self._robots = robots
        self._stopped: set[int] = set()  # multirotors with power whose motors are off
        self._touchdowns = Touchdowns(robots, 1.0 / PHYSICS_HZ)
        self._take_off = TakeOff(len(robots), scenario.altitude_m[0])
        rovers = [row for row, robot in enumerate(robots) if robot.model.dims == 2]
        self._rovers = [row for row in rovers if not robots[row].model.trails]
        self._trailing = TrailingRovers([row for row in rovers if robots[row].model.trails], robots, 1.0 / PHYSICS_HZ)
        self._silence = Silence([robot.model for robot in robots], 1.0 / rate)
        self._ground = len(robots)
        obstacles = (f"obstacle_{index}" for index in range(len(scenario.obstacles)))
        self._names = [*(robot.name for robot in robots), "ground", *obstacles]
        self._touching: set[tuple[str, str]] = set()
        self._autopilots = Autopilots(robots, Wind(scenario.gusts), 1.0 / PHYSICS_HZ)
        self._clearance = Clearance(robots, scenario.obstacles)
        self._widest = max((robots[row].model.radius for row in self._autopilots.rows), default=0.0)

    def truth(self) -> Truth:
        """Return the present ground truth."""
        return Truth.of(np.array(self._engine.states))

    def step(self, commands: Array) -> Array:
        """Advance one control period; see `World.step`."""
        told = self._silence.heed(commands).tolist()
        self._autopilots.command(told)
        if self._rovers:
            self._drive_on(told)
        if min(self._clearance.apart, self._clearance.from_walls) <= _LISTED:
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
            if self._trailing.rows:
                self._engine.drive(self._trailing.rows, self._trailing.wheels(told), self._trailing.torques)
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

    def _drive_on(self, told: Sequence[Sequence[float]]) -> None:
        """Tell the motors of rovers without inertia what they are to do for a control period."""
        on = [self._power[row] for row in self._rovers]
        speeds = [wheel_speeds(told[row][0], told[row][3]) if self._power[row] else _STANDING for row in self._rovers]
        self._engine.drive(self._rovers, speeds, [TORQUE if power else GEAR_FRICTION for power in on])

    def set_power(self, robot: int, on: bool) -> None:
        """Switch a robot off or on again; see `World.set_power`. Wheels without power are held by their gears alone."""
        if self._silence.switch(robot, on):
            return
        returns = on and not self._power[robot]
        if returns and robot in self._autopilots.rows:
            self._take_off.begin(robot)
            self._set_upright(robot)
            self._autopilots.reset(robot, self._heading(robot))
        self._power[robot] = on
        self._clearance.from_walls = 0.0
        if returns:  # what it came to lie against without power it does not begin to touch now
            self._touching |= {self._pair(first, second) for first, second, _ in self._near(robot)}

    def run_dry(self, robot: int) -> None:
        """Take the power from a robot and its vehicle for good."""
        self._silence.run_dry(robot)
        self.set_power(robot, False)

    def park(self, robot: int, east: float, north: float) -> None:
        """Put a multirotor on the ground; see `Airfield.park`."""
        place = (east, north, resting_height(self._robots[robot].model))
        self._engine.put(robot, place, upright(self._heading(robot)))
        self._clearance.apart = self._clearance.from_walls = 0.0

    def set_motors(self, robot: int, on: bool) -> None:
        """Start or stop the motors of a multirotor; see `Airfield.set_motors`."""
        if on:
            self._stopped.discard(robot)
            self._autopilots.renew(robot, self._heading(robot))
        else:
            self._stopped.add(robot)

    def permit_touchdown(self, robots: frozenset[int]) -> None:
        """Name the multirotors that may touch the ground; see `Airfield.permit_touchdown`."""
        self._touchdowns.permitted = robots

    def close(self) -> None:
        """Release the physics engine."""
        self._engine.close()

    def _set_upright(self, robot: int) -> None:
        """Turn a multirotor over that lies on its back: its rotors would only press it to the ground."""
        x, y = self._engine.states[robot][3:5]
        if x * x + y * y > 0.5 and self._near(robot):
            self._engine.put(robot, self._engine.states[robot][:3], upright(self._heading(robot)))

    def _heading(self, robot: int) -> float:
        return heading_of(np.array(self._engine.states[robot][3:7]))

    def _near(self, robot: int) -> list[tuple[int, int, float]]:
        """Return what touches a robot or is about to."""
        return [pair for pair in self._engine.near() if robot in pair[:2]]

    def _count_contacts(self) -> None:
        """Note which pairs touch that did not before; the engine says who touches.

        It also lists pairs that are about to touch, at a distance above 0. A pair that has touched does so until the
        engine lists it no more: bodies that push each other come apart by a hair, again and again.
        """
        if not self._can_touch():
            self._touching = set()
            return
        touching = set()
        rising = self._take_off.rising(np.array([[state[2] for state in self._engine.states]]))[0]
        for first, second, distance in self._engine.near():
            if not (self._lives(first) or self._lives(second)):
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
        """Tell whether the engine may list anything that counts."""
        if self._take_off.under_way or min(self._clearance.apart, self._clearance.from_walls) <= _LISTED:
            return True
        return lowest(self._engine.states, self._autopilots.rows) <= self._widest + _LISTED

    def _lives(self, body: int) -> bool:
        """Tell whether a body is a robot with power."""
        return body < self._ground and self._power[body]

    def _pair(self, first: int, second: int) -> tuple[str, str]:
        return self._names[first], self._names[second]
