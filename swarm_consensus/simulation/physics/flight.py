"""The flight controllers and wind forces of all multirotors in a rigid-body world."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from swarm_consensus.simulation.physics.airframe import airframe_of
from swarm_consensus.simulation.physics.autopilot import TrailingControl
from swarm_consensus.simulation.physics.multirotor import MultirotorControl, Wrench

if TYPE_CHECKING:
    from swarm_consensus.scenario.placement import PlacedRobot
    from swarm_consensus.simulation.physics.wind import Wind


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
        for row in self.rows:
            model = robots[row].model
            self._controls.append(self._control(row, robots[row].heading))
            self._blown.append(airframe_of(model).mass if model.trails and wind.blows else 0.0)

    def _control(self, robot: int, heading: float) -> MultirotorControl:
        model = self._robots[robot].model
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

    def reset(self, robot: int, heading: float) -> None:
        """Reset a robot's controller after a crash."""
        self._controls[self.rows.index(robot)].reset(heading)

    def wrenches(self, states: list[list[float]], power: list[bool], time: float) -> list[Wrench]:
        """Return the wrench on each multirotor for the physics step at `time`, s.

        `states` (see `BodyEngine.states`) and `power` cover all robots. Rotors without power produce no force.
        """
        found: list[Wrench] = []
        px, py, pz = self._wind.push(time)
        for index, row in enumerate(self.rows):
            force, torque = (0.0, 0.0, 0.0), (0.0, 0.0, 0.0)
            if power[row]:
                force, torque = self._controls[index].wrench(states[row])
            mass = self._blown[index]
            if mass:
                x, y, z = force
                force = (x + mass * px, y + mass * py, z + mass * pz)
            found.append((force, torque))
        return found
