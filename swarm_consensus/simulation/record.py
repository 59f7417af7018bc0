"""Everything about one tick of a run, as the verdict, the recording and the report see it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from msgspec import Struct
from numpy import bool_, intp
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.robot.state import Odometry, Status
from swarm_consensus.simulation.physics.world import Truth

if TYPE_CHECKING:
    from swarm_consensus.simulation.autopilots.firmware import AutopilotTruth


class TickRecord(Struct, frozen=True):
    """One tick, before the physics advances by it."""

    tick: int
    time: float  # s, at the start of the tick
    truth: Truth  # at the start of the tick
    odometry: tuple[Odometry | None, ...]  # what each robot was told of itself; None: its sensor was silent
    command: Array  # (n, 4) forward, left, up in m/s, yaw rate in rad/s
    alive: NDArray[bool_]  # (n,)
    held: tuple[frozenset[int] | None, ...]  # links each robot says it holds, in its frame; None if it sent none
    status: tuple[Status | None, ...]  # None where a robot did not tell
    radio: Mapping[str, int]  # frames so far, by what became of them
    values: tuple[tuple[tuple[float, ...], ...] | None, ...] = ()  # of each robot and quantity, as its frame tells it
    drawn: Array | None = None  # (n,) W, power from the charger to each robot in this period; None: there is none
    readings: tuple[tuple[float, ...], ...] = ()  # of each robot's sensors
    choices: tuple[tuple[tuple[float, ...], ...] | None, ...] = ()  # of each robot and choice, likewise as told
    effects: tuple[Any, ...] = ()  # attempts at jobs, as their executor saw them in this tick
    told: tuple[Any, ...] = ()  # answers that ground stations heard in this tick
    charge: Array | None = None  # (n,) share of its battery's capacity that each robot has left; None: no batteries
    docks: tuple[Any, ...] = ()  # what each dock saw in this tick
    measured: Array | None = None  # (n, 13) what `odometry` says, in one piece; NaN where a sensor was silent
    passed: NDArray[intp] | None = None  # (2, k) senders and hearers of the frames that came in this tick
    may_land: frozenset[int] = frozenset()  # multirotors that are parked, take off or land in this period
    autopilots: tuple[AutopilotTruth | None, ...] = ()  # of each robot, in a world with the section `sortie`
