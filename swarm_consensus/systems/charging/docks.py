"""The robots' model of docks, and the interface for obtaining access to one.

Access is granted either by the replicated log, first come first served (`permits`), or by the dock itself, with a
compare-and-set (`dock_claims`). The planner in `charging_task` uses only the interface defined here.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Protocol

from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.semaphore import PermitGrant
from swarm_consensus.utilities.arrays import Array

Berth = tuple[int, int]  # a charging slot: dock number and slot number


@dataclass(frozen=True, slots=True)
class DockModel:
    """A charging dock as the robots know it."""

    name: str
    position: Array  # (2,) m, centre
    reach: float  # m, radius: a robot whose centre is within it is on the dock
    power: float  # W per robot
    spots: Array  # (places, 2) m, slot positions
    corridor: float = 0.0  # m that lie beyond the reach of any chain of links from the base
    place: str = ""  # the name of the place whose pose a robot takes there


@dataclass(frozen=True, slots=True)
class DockConfig:
    """Docks, queues and lease settings; identical on all robots."""

    docks: tuple[DockModel, ...]
    queues: tuple[tuple[str, tuple[Berth, ...]], ...]  # each queue's name and the slot of each of its permits
    lease: LeaseSettings = LeaseSettings()
    tours: tuple[tuple[int, tuple[str, ...]], ...] = ()  # by robot: queues to visit in order

    @property
    def counts(self) -> dict[str, int]:
        """The number of permits in each queue."""
        return {name: len(berths) for name, berths in self.queues}

    def tour_of(self, robot: int) -> tuple[str, ...]:
        """Return the queues that a robot visits in order; empty for most robots."""
        return dict(self.tours).get(robot, ())


class Rights(Protocol):
    """One robot's leases on dock slots.

    Safety rests on two properties. If two leases overlap in time, the later holder knows of the earlier one
    (`holders`).
    A lease ends by its holder's own clock (`left`) before another robot is granted it.
    """

    config: DockConfig
    wanted: frozenset[str] | None  # queues in which to wait or hold a lease; None while unknown after a start
    charge: float  # state of charge; without a waiting list, emptier robots claim sooner
    elsewhere: bool  # the assigned slot is unusable, and the robot wants another of the same queue

    @property
    def keeps_turn(self) -> bool:
        """Whether a waiting robot has a queue position, which it loses by switching queues."""
        ...

    @property
    def must_yield(self) -> bool:
        """Whether this robot is the one that must release its lease to break a deadlock."""
        ...

    def grant(self, queue: str) -> PermitGrant | None:
        """Return this robot's lease in a queue, if it has one."""
        ...

    def berth(self, queue: str, grant: PermitGrant) -> Berth:
        """Return the slot of a lease."""
        ...

    def left(self, queue: str) -> int:
        """Return how many more ticks this robot may use its lease, by its own clock."""
        ...

    def holders(self, dock: int) -> Iterable[PermitGrant]:
        """Return the known leases on a dock."""
        ...

    def load(self, queue: str) -> float:
        """Return the known number of holders and waiters per slot of a queue."""
        ...

    def waiting(self, queue: str) -> Sequence[int]:
        """Return the robots that are known to wait for a slot; in order, if `keeps_turn`."""
        ...

    def out(self) -> tuple[int, ...]:
        """Return the tokens of all outstanding permits in the log; empty without a log."""
        ...
