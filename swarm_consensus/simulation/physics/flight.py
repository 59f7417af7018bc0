"""All multirotors of a world of rigid bodies: which autopilot flies which body, and what the wind does to them."""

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
    """The autopilots of all multirotors.

    Parameters
    ----------
    robots
        All robots of the world.
    wind
        Pushes those that have inertia.
    step
        Length of a physics step, s.
    """

    def __init__(self, robots: Sequence[PlacedRobot], wind: Wind, step: float) -> None:
        self.rows = [row for row, robot in enumerate(robots) if robot.model.dims == 3]  # which of the robots they fly
        self._controls: list[MultirotorControl] = []
        self._blown: list[float] = []  # kg that the wind pushes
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
        """Replace a robot's controller with one that has no command under way."""
        self._controls[self.rows.index(robot)] = self._control(robot, heading)

    def command(self, commands: list[list[float]]) -> None:
        """Take the commands of all robots; see `World.step`."""
        for index, row in enumerate(self.rows):
            forward, left, up, turn = commands[row]
            self._controls[index].command(forward, left, up, turn)

    def reset(self, robot: int, heading: float) -> None:
        """Start a robot's autopilot anew, after a crash."""
        self._controls[self.rows.index(robot)].reset(heading)

    def wrenches(self, states: list[list[float]], power: list[bool], time: float) -> list[Wrench]:
        """Return what acts on each multirotor for a physics step.

        Parameters
        ----------
        states
            Of all robots; see `BodyEngine.sense`.
        power
            Who has it: rotors without power stand still.
        time
            Since the start, s.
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
