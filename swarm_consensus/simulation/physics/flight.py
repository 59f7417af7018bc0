"""The flight controllers and the forces of the air on all multirotors in a rigid-body world."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from swarm_consensus.simulation.physics.airflow import Airflow
from swarm_consensus.simulation.physics.airframe import GRAVITY, airframe_of
from swarm_consensus.simulation.physics.crazyflie import CrazyflieControl
from swarm_consensus.simulation.physics.hardware import hardware_of
from swarm_consensus.simulation.physics.inertia import Response
from swarm_consensus.simulation.physics.multirotor import MultirotorControl, tilted
from swarm_consensus.simulation.physics.rotors import Wrench
from swarm_consensus.simulation.physics.wind import position_gain, velocity_gain

if TYPE_CHECKING:
    from swarm_consensus.safety.vehicle import VehicleModel
    from swarm_consensus.scenario.placement import PlacedRobot
    from swarm_consensus.simulation.physics.airframe import Airframe
    from swarm_consensus.simulation.physics.wind import Wind
    from swarm_consensus.utilities.arrays import Vector

_TILT: Final = GRAVITY  # m/s^2, maximum horizontal acceleration: a tilt of 45 degrees
_CLIMB: Final = 6.0  # m/s^2, maximum vertical acceleration
_APART: Final = 3.0  # minimum bandwidth ratio of the attitude loop to the velocity loop


class TrailingControl(MultirotorControl):
    """A `MultirotorControl` with a reference model in front of the cascade.

    The reference model is a `Response`. The body tracks its velocity v_r, its acceleration a_r, and its position, which
    is ahead by g:

        a = a_r + k (v_r - v + h g) + drag of v_r

    Tilting takes time, so the body starts to tilt for a_r during the command's dead time. Its stopping distance then
    matches the vehicle model, and it responds to a gust like a body of the kinematic world (`GustDisplacement`).
    """

    def __init__(self, heading: float, step: float, frame: Airframe, model: VehicleModel) -> None:
        super().__init__(heading, step, frame)
        self._response = Response(model.lag, model.braking, step)
        self._ahead = Response(model.lag, model.braking, step, 1.0 / self._attitude_gain)
        self._gain = min(velocity_gain(model), self._attitude_gain / _APART)
        self._hold = position_gain(self._gain)
        self._gap: Vector = (0.0, 0.0, 0.0)
        self._most_gap: float = model.speed  # m, one second of travel: anti-windup if a wall blocks the body
        hover = 4.0 * math.sqrt(self._mass * GRAVITY / 4.0 / frame.thrust)  # rad/s, of all rotors together
        dx, dy, dz = frame.drag
        self._lost: Vector = (hover / self._mass * dx, hover / self._mass * dy, hover / self._mass * dz)  # 1/s, by drag

    def _acceleration(self, x: float, y: float, z: float) -> Vector:
        """Return the desired acceleration at the given velocity, m/s^2."""
        gx, gy, gz = self._gap
        gx, gy, gz = gx - self._step * x, gy - self._step * y, gz - self._step * z  # displacement since the last call
        share = min(1.0, self._most_gap / max(math.sqrt(gx * gx + gy * gy + gz * gz), 1e-9))
        gx, gy, gz = share * gx, share * gy, share * gz
        wx, wy, wz = self._response.advance(self._commanded)
        self._gap = (gx + wx, gy + wy, gz + wz)
        self._ahead.advance(self._commanded)
        rx, ry, rz = self._response.velocity
        lx, ly, lz = self._lost
        ax, ay, _ = self._ahead.acceleration
        az = self._response.acceleration[2]
        return tilted(
            self._gain * (rx - x + self._hold * gx) + lx * rx + ax,
            self._gain * (ry - y + self._hold * gy) + ly * ry + ay,
            self._gain * (rz - z + self._hold * gz) + lz * rz + az,
            _TILT,
            _CLIMB,
        )


class Autopilots:
    """One flight controller per multirotor. The wind acts only on models with inertia; `step` is in s."""

    def __init__(self, robots: Sequence[PlacedRobot], wind: Wind, step: float) -> None:
        # robot indices of the multirotors
        self.rows = [row for row, robot in enumerate(robots) if robot.model.dims == 3]
        self._controls: list[MultirotorControl] = []
        self._blown: list[float] = []  # kg, mass on which the wind acts
        self._wind = wind
        self._robots = robots
        self._step = step
        self.air = Airflow(self.rows, [airframe_of(robots[row].model) for row in self.rows])
        for row in self.rows:
            model = robots[row].model
            self._controls.append(self._control(row, robots[row].heading))
            self._blown.append(airframe_of(model).mass if model.trails and wind.blows else 0.0)

    def _control(self, robot: int, heading: float) -> MultirotorControl:
        model = self._robots[robot].model
        if hardware_of(model):
            return CrazyflieControl(heading, self._step)
        if model.trails:
            return TrailingControl(heading, self._step, airframe_of(model), model)
        return MultirotorControl(heading, self._step, airframe_of(model))

    def renew(self, robot: int, heading: float) -> None:
        """Replace a robot's controller with one that has no pending commands."""
        self._controls[self.rows.index(robot)] = self._control(robot, heading)

    def command(self, commands: list[list[float]]) -> None:
        """Set the commands of all robots; see `World.step`."""
        for index, row in enumerate(self.rows):
            forward, left, up, turn = commands[row]
            self._controls[index].command(forward, left, up, turn)

    def wrenches(self, states: list[list[float]], power: list[bool], time: float) -> list[Wrench]:
        """Return the wrench on each multirotor for the physics step at `time`, s.

        `states` (see `BodyEngine.states`) and `power` cover all robots. Rotors without power produce no force.
        """
        found: list[Wrench] = []
        px, py, pz = self._wind.push(time)
        for index, row in enumerate(self.rows):
            force, torque = (0.0, 0.0, 0.0), (0.0, 0.0, 0.0)
            if power[row]:
                control = self._controls[index]
                self.air.act_on(index, control.rotors, states, power)
                force, torque = control.wrench(states[row])
            mass = self._blown[index]
            if mass:
                x, y, z = force
                force = (x + mass * px, y + mass * py, z + mass * pz)
            found.append((force, torque))
        return found
