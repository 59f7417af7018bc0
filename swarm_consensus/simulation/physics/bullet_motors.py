"""Torque-limited wheel speed control in PyBullet."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence

import pybullet

from swarm_consensus.simulation.physics.bullet_rover import WHEELS

_AT_REST = 0.02  # m/s and rad/s


class BulletMotors:
    """The wheel motors of all rovers. `bodies` are those of all robots.

    The engine's iterative solver leaves a speed error of some millimetres per second, at which a rover would creep
    away. So a rover that has come to rest holds the angles of its wheels, as a drive with an integral term does.
    """

    def __init__(self, client: int, bodies: Sequence[int]) -> None:
        self._client = client
        self._bodies = bodies
        self._stopping: dict[int, float] = {}  # torque limit, N m, by robot index

    def drive(self, motors: Iterable[tuple[int, float, float, float]]) -> None:
        """Set the speeds and the torque limits of some rovers; see `BodyEngine.drive`."""
        for row, left, right, torque in motors:
            pybullet.setJointMotorControlArray(
                self._bodies[row],
                WHEELS,
                pybullet.VELOCITY_CONTROL,
                targetVelocities=(left, right),
                forces=(torque, torque),
                physicsClientId=self._client,
            )
            if left or right:
                self._stopping.pop(row, None)
            else:
                self._stopping[row] = torque

    def hold_stopped(self, states: list[list[float]]) -> None:
        """Hold the wheels of the rovers that have just come to rest; see `BodyEngine.states`."""
        for row in [row for row in self._stopping if math.hypot(*states[row][7:]) < _AT_REST]:
            torque, body = self._stopping.pop(row), self._bodies[row]
            pybullet.setJointMotorControlArray(
                body,
                WHEELS,
                pybullet.POSITION_CONTROL,
                targetPositions=[joint[0] for joint in pybullet.getJointStates(body, WHEELS, self._client)],
                forces=(torque, torque),
                physicsClientId=self._client,
            )
