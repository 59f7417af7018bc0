"""The interface of a physics backend: ground truth, stepping, power switching and contacts."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Protocol, runtime_checkable

from swarm_consensus.scenario import Obstacle
from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True)
class Truth:
    """The true states of the robots. No controller has access to them."""

    position: Array  # (n, 3) m, world frame (ENU), centre of the body
    orientation: Array  # (n, 4) quaternion x, y, z, w, body to world
    velocity: Array  # (n, 3) m/s, world frame
    angular_velocity: Array  # (n, 3) rad/s, world frame

    @classmethod
    def of(cls, states: Array) -> Truth:
        """Split an array of states, (n, 13), whose columns are in field order."""
        return cls(states[:, :3], states[:, 3:7], states[:, 7:10], states[:, 10:])


@dataclass(frozen=True, slots=True)
class Contact:
    """The start of a contact between two bodies, of which at least one is a powered robot."""

    time: float  # s since the start
    first: str  # name of a robot
    second: str  # name of a robot, "obstacle_<index>" or "ground" (for powered multirotors only)


@runtime_checkable
class Airfield(Protocol):
    """A `World` in which multirotors can park, take off and land."""

    def park(self, robot: int, east: float, north: float) -> None:
        """Put a multirotor on the ground, at rest, m."""
        ...

    def set_motors(self, robot: int, on: bool) -> None:
        """Start or stop the motors of a multirotor. Its contacts count in both cases."""
        ...

    def permit_touchdown(self, robots: frozenset[int]) -> None:
        """Set the multirotors for which only a hard impact counts as a ground contact."""
        ...


class World(Protocol):
    """A physics world in which a scenario's robots move, advanced one control period at a time.

    Two methods are optional. ``run_dry(robot)`` cuts the power of a vehicle and its computer when the battery is empty.
    ``away() -> Sequence[str]`` returns, for each vehicle, its driver's reason why it is not following commands, or ''
    if it is.
    """

    substeps: int  # physics steps in one control period
    contacts: list[Contact]  # all contacts so far, in order of time

    def truth(self) -> Truth:
        """Return the current ground truth."""
        ...

    def step(self, commands: Array) -> Array:
        """Advance one control period, and return the true positions after each of its s physics steps, (s, n, 3) m.

        Parameters
        ----------
        commands
            Shape (n, 4): forward, left, up in m/s in each robot's heading frame (yaw only),
            then the yaw rate in rad/s. A row of a robot that is switched off is ignored.
        """
        ...

    def set_power(self, robot: int, on: bool) -> None:
        """Switch a robot off or on again.

        A vehicle with neither inertia nor a command timeout loses power: rotors stop and wheels coast. Any other
        vehicle has its own autopilot, and only the commanding node dies. It executes the last command for
        `VehicleModel.silence`, then stops and holds its position, also in the air. Its contacts still count.
        """
        ...

    def carry(self, robot: int, east: float, north: float, heading: float) -> None:
        """Put a robot on the ground, m and rad. Its vehicle is at rest and has no power until `set_power`."""
        ...

    def set_obstacles(self, obstacles: Sequence[Obstacle]) -> None:
        """Replace the scenario's obstacles. The list may have grown, and earlier entries may have another `until_s`."""
        ...

    def close(self) -> None:
        """Release the physics engine."""
        ...
