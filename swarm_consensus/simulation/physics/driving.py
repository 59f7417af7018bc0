"""Wheel speed control for rovers in a rigid-body world, and a tyre model for engines without wheel joints.

In each physics step a wheel applies the longitudinal and lateral force that rolling without slip requires, limited by
motor torque and tyre grip. This is much faster than having the engine solve wheel joints and tyre contacts.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from swarm_consensus.simulation.physics.airframe import GRAVITY
from swarm_consensus.simulation.physics.inertia import RoverResponse
from swarm_consensus.simulation.physics.multirotor import Wrench
from swarm_consensus.simulation.physics.rover import build_of

if TYPE_CHECKING:
    from swarm_consensus.scenario.placement import PlacedRobot

GRIP: Final = 1.0  # tyre-ground friction coefficient
_UPRIGHT: Final = 0.9  # cosine of the largest tilt at which a rover is still on its wheels
_OFF: Final = 2.0  # the wheels leave the ground at this multiple of the caster clearance above the resting height


class TrailingRovers:
    """Motor controllers that give the rovers in `rows` the stopping distances of their vehicle models.

    `robots` is the whole roster, and `step` the physics step, s.
    """

    def __init__(self, rows: list[int], robots: Sequence[PlacedRobot], step: float) -> None:
        builds = [build_of(robots[row].model) for row in rows]
        self.rows = rows
        self.torques: list[float] = [build.torque for build in builds]  # N m, maximum per motor
        self._step = step
        self._robots = robots
        self._responses = [RoverResponse(robots[row].model, step) for row in rows]
        self._wheels: list[float] = [build.wheel_radius for build in builds]
        self._halves: list[float] = [0.5 * build.track for build in builds]

    def renew(self, robot: int) -> None:
        """Replace a robot's controller with one that is at rest."""
        self._responses[self.rows.index(robot)] = RoverResponse(self._robots[robot].model, self._step)

    def wheels(self, commands: list[list[float]]) -> list[tuple[float, float]]:
        """Advance one physics step, and return each rover's left and right wheel speed, rad/s.

        `commands` are those of all robots, as for `World.step`.
        """
        found: list[tuple[float, float]] = []
        for index, row in enumerate(self.rows):
            command = commands[row]
            forward, turn = self._responses[index].advance(command[0], command[3])
            aside, radius = self._halves[index] * turn, self._step * self._wheels[index]
            found.append(((forward - aside) / radius, (forward + aside) / radius))
        return found


class Tyre:
    """The pair of driven wheels of one rover. `step` is the physics step, s."""

    def __init__(self, robot: PlacedRobot, step: float) -> None:
        build = build_of(robot.model)
        self.left = self.right = 0.0  # rad/s, commanded wheel speeds
        self.torque = 0.0  # N m, maximum per motor
        self._step = step
        self._mass: float = build.mass
        self._inertia: float = build.inertia[2]
        self._radius: float = build.wheel_radius
        self._track: float = build.track
        self._rest: float = robot.model.height
        self._off: float = self._rest + _OFF * build.caster_lift  # m
        self._grip = 0.5 * GRIP * build.mass * GRAVITY  # N per wheel: the two wheels carry the whole weight
        self._eased = GRIP * self._rest / build.caster_ahead  # grip lost to a caster per newton of traction

    def wrench(self, state: list[float]) -> Wrench:
        """Return the ground's force and torque on the rover for one physics step; see `BodyEngine.states`."""
        x, y, z, w = state[3], state[4], state[5], state[6]
        tipped = 1.0 - 2.0 * (x * x + y * y) < _UPRIGHT
        if state[2] > (self._track if tipped else self._off):
            return (0.0, 0.0, 0.0), (0.0, 0.0, 0.0)
        c, s = 1.0 - 2.0 * (y * y + z * z), 2.0 * (x * y + z * w)  # heading; undefined if the nose is vertical
        size = math.sqrt(c * c + s * s)
        c, s = (c / size, s / size) if size > 0.0 else (1.0, 0.0)
        left, right, most = self._radius * self.left, self._radius * self.right, self.torque / self._radius
        if tipped:  # tipped over: sliding friction only
            left, right, most = 0.0, 0.0, self._grip
        speed, turn = 0.5 * (left + right), (right - left) / self._track
        heavy = self._mass / self._step
        ahead = heavy * (speed - c * state[7] - s * state[8])
        aside = heavy * (0.5 * self._step * turn * speed + s * state[7] - c * state[8])  # on an arc, not its tangent
        twist = self._inertia / self._step * (turn - state[12]) / self._track
        one = self._limited(0.5 * ahead - twist, 0.5 * aside, most)
        other = self._limited(0.5 * ahead + twist, 0.5 * aside, most)
        ahead, aside = one[0] + other[0], one[1] + other[1]
        east, north = c * ahead - s * aside, s * ahead + c * aside
        return (east, north, 0.0), (self._rest * north, -self._rest * east, 0.5 * self._track * (other[0] - one[0]))

    def _limited(self, ahead: float, aside: float, most: float) -> tuple[float, float]:
        """Limit a wheel's longitudinal and lateral force to its motor torque and grip, N."""
        ahead = min(max(ahead, -most), most)
        asked = math.sqrt(ahead * ahead + aside * aside) + self._eased * abs(ahead)
        share = self._grip / max(asked, self._grip)
        return share * ahead, share * aside


class Tyres:
    """The tyre models of all rovers in the roster. `step` is the physics step, s."""

    def __init__(self, robots: Sequence[PlacedRobot], step: float) -> None:
        self.rows = [row for row, robot in enumerate(robots) if robot.model.dims == 2]  # robot indices of the rovers
        self._of = {row: Tyre(robots[row], step) for row in self.rows}

    def drive(self, rows: Sequence[int], speeds: Sequence[tuple[float, float]], torques: Sequence[float]) -> None:
        """Set the motors of some rovers; see `BodyEngine.drive`."""
        for index, row in enumerate(rows):
            tyre = self._of[row]
            tyre.left, tyre.right = speeds[index]
            tyre.torque = torques[index]

    def wrenches(self, states: list[list[float]]) -> list[Wrench]:
        """Return the ground's wrench on each rover for one physics step, given the states of all robots."""
        return [self._of[row].wrench(states[row]) for row in self.rows]
