"""One tick of a run, as the evaluators, the recording and the report see it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, TypeVar

from msgspec import Struct
from numpy import append, bool_, intp
from numpy.typing import NDArray

from swarm_consensus.robot.messages import Odometry, Status
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.simulation.autopilots.firmware import AutopilotTruth

_Observation = TypeVar("_Observation")


class TickRecord(Struct, frozen=True):
    """The state before the physics advances by this tick. Systems' devices fill the optional fields."""

    tick: int
    time: float  # s, at the start of the tick
    truth: Truth  # at the start of the tick
    odometry: tuple[Odometry | None, ...]  # each robot's odometry; None during a dropout
    command: Array  # (n, 4) forward, left, up in m/s, yaw rate in rad/s
    alive: NDArray[bool_]  # (n,)
    held: tuple[frozenset[int] | None, ...]  # maintained links in each robot's frame; None if it sent none
    status: tuple[Status | None, ...]  # None if a robot reported none in this tick
    radio: Mapping[str, int]  # frames so far, by outcome
    values: tuple[tuple[tuple[float, ...], ...] | None, ...] = ()  # estimates in each robot's frame, by quantity
    drawn: Array | None = None  # (n,) W, drawn from the charger; None without one
    readings: tuple[tuple[float, ...], ...] = ()  # of each robot's sensors
    choices: tuple[tuple[tuple[float, ...], ...] | None, ...] = ()  # values in each robot's frame, by choice
    observations: tuple[object, ...] = ()  # of all devices, in classes that their systems define
    charge: Array | None = None  # (n,) state of charge, 0 to 1; None without batteries
    measured: Array | None = None  # (n, 13) `odometry` as one array; NaN during a dropout
    passed: NDArray[intp] | None = None  # (2, k) senders and receivers of the frames delivered in this tick
    may_land: frozenset[int] = frozenset()  # multirotors that are parked, take off or land in this period
    autopilots: tuple[AutopilotTruth | None, ...] = ()  # of each robot, in a world with the section `sortie`
    leaving: frozenset[int] = frozenset()  # robots that are shutting down cleanly, or have done so and are off
    off_site: frozenset[int] = frozenset()  # robots whose `truth` is that of the depot
    carried: frozenset[int] = frozenset()  # robots that were carried since the last tick
    airtime: Array | None = None  # (n,) share of this period that frames need at each robot; None if airtime is free
    computers: tuple[Status | None, ...] = ()  # status of each of ``agreement.computers``; None while it is off

    @property
    def roster_alive(self) -> NDArray[bool_]:
        """Whether each robot is on, followed by each computer."""
        return append(self.alive, [each is not None for each in self.computers]) if self.computers else self.alive

    def observed(self, kind: type[_Observation]) -> list[_Observation]:
        """Return the devices' observations of one class."""
        return [each for each in self.observations if isinstance(each, kind)]
