"""What every simulated world offers: ground truth, a step, power switches and counted contacts."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Protocol, runtime_checkable

from swarm_consensus.arrays import Array


@dataclass(frozen=True, slots=True)
class Truth:
    """Where the robots really are; no controller ever sees this."""

    position: Array  # (n, 3) m, world frame (ENU), centre of the body
    orientation: Array  # (n, 4) quaternion x, y, z, w, body to world
    velocity: Array  # (n, 3) m/s, world frame
    angular_velocity: Array  # (n, 3) rad/s, world frame

    @classmethod
    def of(cls, states: Array) -> Truth:
        """Return what these say, (n, 13), columns in the order of the fields."""
        return cls(states[:, :3], states[:, 3:7], states[:, 7:10], states[:, 10:])


@dataclass(frozen=True, slots=True)
class Contact:
    """Two bodies began to touch; counted when at least one of them is a living robot."""

    time: float  # s since the start
    first: str  # name of a robot
    second: str  # name of a robot, "obstacle_<index>" or "ground" (the latter for living multirotors only)


@runtime_checkable
class Airfield(Protocol):
    """A `World` in which multirotors can park, take off and land."""

    def park(self, robot: int, east: float, north: float) -> None:
        """Put a multirotor on the ground, at rest, m."""
        ...

    def set_motors(self, robot: int, on: bool) -> None:
        """Start or stop the motors of a multirotor; for contacts it is alive either way."""
        ...

    def permit_touchdown(self, robots: frozenset[int]) -> None:
        """Name the multirotors for which only a hard impact counts as a contact with the ground."""
        ...


class World(Protocol):
    """A physical world in which a scenario's robots move, advanced one control period at a time.

    Where batteries end a world may have ``run_dry(robot)``, which takes the power from a vehicle and its computer.
    One whose vehicles may go by themselves has a further method, ``away() -> Sequence[str]``: why each vehicle does not
    do what it is told, as its driver says it, '' where it does.
    """

    substeps: int  # physics steps in one control period
    contacts: list[Contact]  # all contacts so far, in order of time

    def truth(self) -> Truth:
        """Return the present ground truth."""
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

        A vehicle without inertia and silence loses its power: rotors stop, wheels roll free. Any other has an autopilot
        of its own, and what dies is the node that commands it. It goes on as told last for `VehicleModel.silence`, is
        then told to stop, and stays where it comes to rest, in the air too; for contacts it is alive.
        """
        ...

    def close(self) -> None:
        """Release the physics engine."""
        ...
