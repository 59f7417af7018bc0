"""The drive controllers of the rovers in a rigid-body world, which turn commands into wheel speeds."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from swarm_consensus.simulation.physics.inertia import RoverResponse
from swarm_consensus.simulation.physics.multirotor import within

if TYPE_CHECKING:
    from swarm_consensus.safety.vehicle import VehicleModel
    from swarm_consensus.scenario.placement import PlacedRobot
    from swarm_consensus.simulation.physics.rover import Build

_STANDING: Final = 1e-5  # m/s and rad/s, below which a response has died away


class Drive:
    """A differential drive controller with the acceleration limits of its build. `step` is the physics step, s."""

    def __init__(self, build: Build, step: float) -> None:
        self.torque: float = build.torque  # N m, maximum per motor
        self.friction: float = build.gear_friction  # N m
        self._radius: float = build.wheel_radius
        self._half: float = 0.5 * build.track
        self._fastest: float = build.wheel_speed
        self._step = step
        self._most_forward: float = step * build.acceleration[0]  # m/s, change in one step
        self._most_turn: float = step * build.acceleration[1]  # rad/s
        self._forward = 0.0  # m/s
        self._turn = 0.0  # rad/s

    def wheels(self, forward: float, turn: float) -> tuple[float, float]:
        """Advance one step with a command, m/s and rad/s, and return the left and right wheel speed, rad/s.

        If a wheel exceeds its limit, both are scaled equally to preserve the curvature.
        """
        forward, turn = self._limited(forward, turn)
        left, right = (forward - self._half * turn) / self._radius, (forward + self._half * turn) / self._radius
        share = min(1.0, self._fastest / max(abs(left), abs(right), 1e-9))
        return share * left, share * right

    def _limited(self, forward: float, turn: float) -> tuple[float, float]:
        self._forward += within(forward - self._forward, self._most_forward)
        self._turn += within(turn - self._turn, self._most_turn)
        return self._forward, self._turn


class StatedDrive(Drive):
    """A drive that has the lag and the braking of a vehicle model, for a rover of which nothing else is known."""

    def __init__(self, build: Build, step: float, model: VehicleModel) -> None:
        super().__init__(build, step)
        self._response = RoverResponse(model, step)

    def _limited(self, forward: float, turn: float) -> tuple[float, float]:
        way, angle = self._response.advance(forward, turn)
        forward, turn = way / self._step, angle / self._step
        return (0.0, 0.0) if abs(forward) + abs(turn) < _STANDING else (forward, turn)


class Drives:
    """The drives of all rovers. `builds` are by robot index, and `step` is the physics step, s."""

    def __init__(self, robots: Sequence[PlacedRobot], builds: dict[int, Build], step: float) -> None:
        self.rows = list(builds)  # robot indices of the rovers
        self._robots = robots
        self._builds = builds
        self._step = step
        self._drives = [self._drive(row) for row in self.rows]
        self._motors = [(0.0, 0.0, 0.0) for _ in self.rows]  # as last returned

    def _drive(self, robot: int) -> Drive:
        build, model = self._builds[robot], self._robots[robot].model
        if model.trails and not build.is_described:
            return StatedDrive(build, self._step, model)
        return Drive(build, self._step)

    def renew(self, robot: int) -> None:
        """Replace a robot's controller with one that is at rest."""
        self._drives[self.rows.index(robot)] = self._drive(robot)

    def changes(self, commands: list[list[float]], power: list[bool]) -> list[tuple[int, float, float, float]]:
        """Advance one step, and return the motors that change; see `BodyEngine.drive`.

        `commands` (see `World.step`) and `power` cover all robots. Only gear friction brakes wheels without power.
        """
        found: list[tuple[int, float, float, float]] = []
        for index, row in enumerate(self.rows):
            drive, command = self._drives[index], commands[row]
            left, right, torque = 0.0, 0.0, drive.friction
            if power[row]:
                left, right = drive.wheels(command[0], command[3])
                torque = drive.torque
            old = self._motors[index]
            if left != old[0] or right != old[1] or torque != old[2]:
                self._motors[index] = (left, right, torque)
                found.append((row, left, right, torque))
        return found
