"""The robot's side of dock permits that the replicated log grants.

Each queue is a semaphore of `swarm_consensus.agreement.semaphore`, and each of its permits maps to one dock slot. This
module does not know the robot's position; the planner in `charging_task` decides which permits are wanted.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Protocol

from swarm_consensus.agreement.lease import Grantor, Holder
from swarm_consensus.agreement.machines import pack as addressed
from swarm_consensus.agreement.semaphore import (
    Ask,
    ExchangePermit,
    GiveBack,
    PermitGrant,
    Place,
    Reclaim,
    Renew,
    Request,
    deadlocked,
    pack,
    who_yields,
)
from swarm_consensus.systems.charging.docks import Berth, DockConfig

PERMITS = "permit"  # name of the state machine


class PermitBook(Protocol):
    """The outstanding permits in one robot's copy of the log, such as `Semaphores`."""

    @property
    def places(self) -> Mapping[str, Place]:
        """Queues by name."""
        ...


class DockPermits:
    """The permits that robot `own` wants and holds, according to its copy of the log.

    In each tick call `begin`, let the planner set `wanted`, then call `due`.
    """

    keeps_turn = True  # queues are first come, first served

    def __init__(self, own: int, orders: DockConfig, semaphores: PermitBook) -> None:
        self.orders = orders
        # queues in which to wait or hold a permit; None while unknown after a start
        self.wanted: frozenset[str] | None = None
        self.charge = 1.0  # unused: the charge gives no priority
        self.elsewhere = False
        self.semaphores = semaphores
        self._own = own
        self._berths = dict(orders.queues)
        self._tick = 0
        self._grantor = Grantor(orders.lease)
        self._holders: dict[str, Holder] = {}
        self._asked: dict[tuple[str, ...], bytes] = {}  # unanswered requests

    def begin(self, tick: int) -> None:
        """Advance to a tick; the first call marks the robot's start."""
        if not self._holders:
            self._holders = {name: Holder(self.orders.lease, since=tick) for name in self._berths}
        self._tick = tick

    def grant(self, queue: str) -> PermitGrant | None:
        """Return this robot's permit in a queue, if it has one."""
        grants = self.semaphores.places[queue].grants
        return next((grant for grant in grants if grant.robot == self._own), None)

    def berth(self, queue: str, grant: PermitGrant) -> Berth:
        """Return the slot of a permit."""
        return self._berths[queue][grant.slot]

    def load(self, queue: str) -> float:
        """Return the number of holders and waiters per permit of a queue."""
        place = self.semaphores.places[queue]
        return (len(place.waiting) + len(place.grants)) / place.permits

    def left(self, queue: str) -> int:
        """Return how many more ticks this robot may use its permit, by its own clock."""
        grant = self.grant(queue)
        if grant is None or not self._holders or not self._holders[queue].may_use(self._tick, grant.renewed):
            return 0
        asked = ("exchange", queue) in self._asked or ("give", queue) in self._asked
        if asked or self._own in self.semaphores.places[queue].waiting:
            return 0  # another robot may already hold it
        return grant.renewed + self.orders.lease.hold_ticks - self._tick

    @property
    def _docks(self) -> Mapping[str, Place]:
        """The dock queues."""
        return self.semaphores.places

    def holders(self, dock: int) -> Iterator[PermitGrant]:
        """Yield the outstanding permits for a dock."""
        for name, place in self._docks.items():
            yield from (grant for grant in place.grants if self._berths[name][grant.slot][0] == dock)

    def out(self) -> tuple[int, ...]:
        """Return the tokens of all outstanding permits."""
        return tuple(sorted(grant.token for place in self._docks.values() for grant in place.grants))

    @property
    def must_yield(self) -> bool:
        """Whether this robot is the one that must release its permits to break a deadlock.

        Every robot derives the same victim from the log, so the deadlocked robots need no further agreement.
        """
        return who_yields(self._docks) == self._own

    @property
    def stuck(self) -> frozenset[int]:
        """The deadlocked robots, which wait for each other until one releases its permits."""
        return deadlocked(self._docks)

    def due(self, leads: bool) -> Iterator[bytes]:
        """Yield the commands to propose in this tick."""
        for name, place in self.semaphores.places.items():
            wants = self._wants(name)
            if wants is None:
                continue
            mine, waits = self.grant(name), self._own in place.waiting
            if wants:
                moves = self._moves(name)
                if waits == (mine is not None) and not moves:  # join the queue, or cancel an exchange
                    yield from self._ask(Ask(name, self._own), "ask", name)
                elif mine is not None and not waits and moves:
                    yield from self._ask(ExchangePermit(name, mine.token, self._tick), "exchange", name)
                elif mine is not None and self._holders[name].renewal_due(self._tick):
                    yield from self._ask(Renew(name, mine.token, self._tick), "renew", name)
            elif mine is not None or waits:
                yield from self._ask(GiveBack(name, self._own, self._tick), "give", name)
        for over in self._grantor.overdue(self.semaphores.places, self._tick, leads):
            yield from self._ask(over, "reclaim", over.place, str(over.token))

    def _wants(self, queue: str) -> bool | None:
        """Return whether the robot wants a permit of a queue; None if that is not known yet."""
        return None if self.wanted is None else queue in self.wanted

    def _moves(self, queue: str) -> bool:
        """Return whether the robot wants to exchange its slot for another of the same queue."""
        return self.elsewhere

    def _ask(self, request: Request | Reclaim, *key: str) -> Iterator[bytes]:
        if key not in self._asked:
            self._asked[key] = addressed(PERMITS, pack(request))
            yield self._asked[key]

    def answered(self, command: bytes) -> None:
        """Record that a command was applied or rejected, so that it may be proposed again."""
        self._asked = {key: asked for key, asked in self._asked.items() if asked != command}
