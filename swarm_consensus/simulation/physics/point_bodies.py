"""The point bodies of the kinematic world, one class per vehicle dynamics."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

import numpy as np

from swarm_consensus.simulation.physics.airframe import GRAVITY
from swarm_consensus.simulation.physics.inertia import Response, RoverResponse
from swarm_consensus.simulation.physics.wind import GustDisplacement, Wind
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.safety.settings.terrain import Terrain
    from swarm_consensus.scenario.placement import PlacedRobot
    from swarm_consensus.utilities.arrays import Vector

LAG: Final = 0.15  # s, time constant of a multirotor's velocity, as in the PyBullet world
ACCELERATION: Final = 5.0  # m/s^2, of a multirotor: a tilt of 27 degrees


class PointBody:
    """A robot modelled as a point. Subclasses define its dynamics; `step` is the physics step, s."""

    def __init__(self, robot: PlacedRobot, step: float) -> None:
        x, y, z = robot.rests.tolist()
        self.place: Vector = (x, y, z)  # m
        self.velocity: Vector = (0.0, 0.0, 0.0)  # m/s
        self.heading: float = robot.heading  # rad
        self.yaw_rate = 0.0  # rad/s
        self.power = True
        self.travelled = 0.0  # m, distance travelled in the last control period
        self.low = False  # whether it touched the ground in that period
        self.terrain: Terrain | None = None
        self._height: float = robot.model.height  # m, of its centre when it rests on the ground
        self._rest = self._height  # m, altitude of that below the body
        self._step = step

    def move(self, command: list[float], time: float, steps: int, path: list[float]) -> None:
        """Advance a control period of `steps` physics steps from `time`, s; see `World.step` for `command`.

        The position after each step is appended to `path`, m.
        """
        forward, left, up, turn = command
        self.travelled = 0.0
        self.low = False
        if not self.power:
            self.yaw_rate = 0.0
        for index in range(steps):
            if self.power:
                wx, wy, wz = self._displacement(forward, left, up, turn, time + index * self._step)
            else:
                wx, wy, wz = self._fall()
            self.travelled += math.sqrt(wx * wx + wy * wy + wz * wz)
            x, y, z = self.place
            x, y, z = x + wx, y + wy, z + wz
            if self.terrain is not None:
                self._rest = self.terrain.height(x, y) + self._height
            if z <= self._rest:
                z = self._rest
                self.low = True
                u, v, w = self.velocity
                if w < 0.0 and self.power:
                    self.velocity = (u, v, 0.0)
            self.place = (x, y, z)
            path += (x, y, z)

    def _displacement(self, forward: float, left: float, up: float, turn: float, time: float) -> Vector:
        """Return the displacement of one physics step under a command, m."""
        raise NotImplementedError

    def _fall(self) -> Vector:
        """Return the displacement of one physics step without power, m."""
        self.velocity = (0.0, 0.0, 0.0)
        return 0.0, 0.0, 0.0


class PointMultirotor(PointBody):
    """A multirotor whose velocity follows the command with a first-order lag and bounded acceleration."""

    def __init__(self, robot: PlacedRobot, step: float) -> None:
        super().__init__(robot, step)
        self._share = 1.0 - math.exp(-step / LAG)  # fraction of the velocity error removed per step

    def _displacement(self, forward: float, left: float, up: float, turn: float, time: float) -> Vector:
        tx, ty, tz = self._world_velocity(forward, left, up, turn)
        vx, vy, vz = self.velocity
        x, y, z = self._share * (tx - vx), self._share * (ty - vy), self._share * (tz - vz)
        size = math.sqrt(x * x + y * y + z * z)
        most = ACCELERATION * self._step
        if size > most:
            x, y, z = x * (most / size), y * (most / size), z * (most / size)
        vx, vy, vz = vx + x, vy + y, vz + z
        self.velocity = (vx, vy, vz)
        return self._step * vx, self._step * vy, self._step * vz

    def _world_velocity(self, forward: float, left: float, up: float, turn: float) -> Vector:
        """Advance the heading by one physics step, and return the commanded velocity in the world frame, m/s."""
        middle = self.heading + 0.5 * self._step * turn
        self.heading += self._step * turn
        self.yaw_rate = turn
        cosine, sine = math.cos(middle), math.sin(middle)
        return cosine * forward - sine * left, sine * forward + cosine * left, up

    def _fall(self) -> Vector:
        down = min(self.velocity[2], 0.0) - GRAVITY * self._step if self.place[2] > self._rest else 0.0
        self.velocity = (0.0, 0.0, down)
        return 0.0, 0.0, self._step * down


class TrailingMultirotor(PointMultirotor):
    """A multirotor with the stopping distance of its vehicle model, which gusts displace."""

    def __init__(self, robot: PlacedRobot, step: float, wind: Wind) -> None:
        super().__init__(robot, step)
        self._response = Response(robot.model.lag, robot.model.braking, step)
        self._gust = GustDisplacement(robot.model, step)
        self._wind = wind

    def _displacement(self, forward: float, left: float, up: float, turn: float, time: float) -> Vector:
        x, y, z = self._response.advance(self._world_velocity(forward, left, up, turn))
        if not self._wind.blows:
            self.velocity = self._response.velocity
            return x, y, z
        sx, sy, sz = self._gust.advance(self._wind.push(time))
        vx, vy, vz = self._response.velocity
        ux, uy, uz = self._gust.velocity
        self.velocity = (vx + ux, vy + uy, vz + uz)
        return x + sx, y + sy, z + sz


class PointRover(PointBody):
    """A rover that drives exact arcs."""

    def _displacement(self, forward: float, left: float, up: float, turn: float, time: float) -> Vector:
        self.yaw_rate = turn
        x, y, _ = self._arc(self._step * forward, self._step * turn)
        self.velocity = (x / self._step, y / self._step, 0.0)
        return x, y, 0.0

    def _arc(self, travelled: float, turn: float) -> Vector:
        """Turn by an angle, rad, over an arc length, m, and return the chord of the arc, m."""
        half = 0.5 * turn
        middle = self.heading + half
        self.heading += turn
        chord = travelled * math.sin(half) / half if half else travelled
        return chord * math.cos(middle), chord * math.sin(middle), 0.0


class TrailingRover(PointRover):
    """A rover with the stopping distance of its vehicle model. Each step is an arc."""

    def __init__(self, robot: PlacedRobot, step: float) -> None:
        super().__init__(robot, step)
        self._response = RoverResponse(robot.model, step)

    def _displacement(self, forward: float, left: float, up: float, turn: float, time: float) -> Vector:
        travelled, turned = self._response.advance(forward, turn)
        chord = self._arc(travelled, turned)
        speed, self.yaw_rate = self._response.velocity
        self.velocity = (speed * math.cos(self.heading), speed * math.sin(self.heading), 0.0)
        return chord


def point_body(robot: PlacedRobot, step: float, wind: Wind, terrain: Terrain | None = None) -> PointBody:
    """Return the body that matches a robot's vehicle model."""
    if robot.model.dims == 3:
        body = TrailingMultirotor(robot, step, wind) if robot.model.trails else PointMultirotor(robot, step)
        body.terrain = terrain
        return body
    return TrailingRover(robot, step) if robot.model.trails else PointRover(robot, step)


def move_all(bodies: list[PointBody], commands: list[list[float]], time: float, steps: int) -> Array:
    """Advance n bodies by a control period, and return their positions after each step, (n, s, 3) m."""
    path: list[float] = []
    for index in range(len(bodies)):
        bodies[index].move(commands[index], time, steps, path)
    return np.array(path).reshape(-1, steps, 3)


def state_all(bodies: list[PointBody]) -> Array:
    """Return the states of n bodies, (n, 13), in the order of `Truth`."""
    found: list[float] = []
    for body in bodies:
        x, y, z = body.place
        u, v, w = body.velocity
        half = 0.5 * body.heading
        found += (x, y, z, 0.0, 0.0, math.sin(half), math.cos(half), u, v, w, 0.0, 0.0, body.yaw_rate)
    return np.array(found).reshape(-1, 13)
