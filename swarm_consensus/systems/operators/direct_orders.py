"""Direct orders: the signed orders that stop and start a fleet without a replicated log.

Such a fleet has one operator, so the numbers of the requests put all orders into one sequence. For motion and for
arming, each robot follows the request with the highest number that addresses it. That does not depend on the order in
which requests arrive, so robots that know the same requests obey the same orders, and a replay changes nothing.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Final, Literal

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import ROBOTS, Count
from swarm_consensus.robot.disk import DIRECT_ORDERS_FILE, Disk
from swarm_consensus.systems.operators.commands import ABOUT, LATE, REAL, RESTRAINTS, read_request
from swarm_consensus.systems.operators.roles import DIRECT, Order, Request, addressed, body_of, concerns

FILE: Final = DIRECT_ORDERS_FILE
BEFORE_START: Final = -1  # the tick of an order that the robot knew when it started
_ANY_ROBOT: Final = (1 << ROBOTS) - 1  # bitmap


class _StoredOrders(msgspec.Struct, array_like=True, frozen=True):
    """The content of `FILE`: the fields ``data``, ``heard`` and ``is_own`` of each order in force."""

    version: Literal[1]
    orders: list[tuple[bytes, Count, bool]]


@dataclass(slots=True)
class DirectOrder:
    """A signed request that orders one of the actions in `DIRECT`."""

    data: bytes  # as signed
    request: Request
    order: Order
    heard: int  # tick at which it first reached a robot
    is_own: bool  # it addresses this robot; stored, because a new roster may give the robot another index
    is_restored: bool = False  # it comes from the robot's disk
    sent: int = 0  # frames that have carried it since it was news
    due: int = 0  # number of the frame from which it is repeated

    @property
    def subject(self) -> str:
        return ABOUT[self.order.action]

    @property
    def restrains(self) -> bool:
        return self.order.action in RESTRAINTS

    @property
    def rank(self) -> tuple[int, bool, bytes]:
        """Its place in the sequence. If two stations have used one number, the stop counts as the later order."""
        return self.request.number, self.restrains, self.request.body

    def given_at(self, rate: int) -> int:
        """Return the latest tick at which the order can have been given. A replay does not make it newer."""
        if self.is_restored:
            return BEFORE_START
        if self.request.number <= REAL:  # a simulated station counts its requests
            return self.heard
        return min(self.heard, (self.request.number + LATE) * rate // 1000)


def read_direct(data: bytes, heard: int, robot: int) -> DirectOrder | None:
    """Decode a signed request without verifying it; return None unless it is a direct order."""
    request = read_request(data)
    body = None if request is None else body_of(request)
    if request is None or not isinstance(body, Order) or body.action not in DIRECT or body.data:
        return None
    return DirectOrder(data, request, body, heard, concerns(body, robot))


def _in_force(orders: Sequence[DirectOrder]) -> list[DirectOrder]:
    """Return the orders that are the newest of their subject for some robot, newest first."""
    found = []
    covered = dict.fromkeys(ABOUT.values(), 0)  # by subject: bitmap of the robots that a newer order addresses
    settled: set[str] = set()  # subjects with a newer order for this robot
    for each in sorted(orders, key=lambda each: each.rank, reverse=True):
        robots = addressed(each.order) & _ANY_ROBOT
        if robots & ~covered[each.subject] or (each.is_own and each.subject not in settled):
            found.append(each)
        covered[each.subject] |= robots
        if each.is_own:
            settled.add(each.subject)
    return found


class DirectOrders:
    """The direct orders in force, as one robot knows and stores them: at most one per subject and robot.

    Attributes
    ----------
    known
        Those orders, newest first.
    is_damaged
        The stored orders are unreadable, and no order about this robot's motion has replaced them.
    """

    def __init__(self, disk: Disk, robot: int) -> None:
        self._disk = disk
        self._is_saved = True
        self.known: list[DirectOrder] = []
        self.is_damaged = False
        data = disk.load(FILE)
        try:
            stored = [] if data is None else msgspec.msgpack.decode(data, type=_StoredOrders).orders
        except UNREADABLE:
            stored = []
            self.is_damaged = True
        for request, heard, is_own in stored:
            if (order := read_direct(request, heard, robot)) is not None:
                order.is_own = is_own
                order.is_restored = True
                self.known.append(order)

    @property
    def newest(self) -> int:
        """The highest request number that this robot knows, or 0."""
        return self.known[0].request.number if self.known else 0

    def has(self, data: bytes) -> bool:
        return any(each.data == data for each in self.known)

    def is_news(self, order: DirectOrder) -> bool:
        """Return whether an order that is not known yet would be in force for some robot."""
        return any(each is order for each in _in_force([*self.known, order]))

    def is_overtaken(self, order: DirectOrder) -> bool:
        """Return whether a newer order of the same subject addresses any of its robots."""
        return any(
            each.subject == order.subject and each.rank > order.rank and addressed(each.order) & addressed(order.order)
            for each in self.known
        )

    def add(self, order: DirectOrder) -> None:
        """Keep an order whose signature was verified, and forget those that it replaces."""
        self.known = _in_force([*self.known, order])
        self.is_damaged = self.is_damaged and self.own("motion") is None
        self._is_saved = False

    def own(self, subject: str) -> DirectOrder | None:
        """Return the order of a subject that this robot follows, or None."""
        return next((each for each in self.known if each.is_own and each.subject == subject), None)

    def save(self) -> None:
        """Store the orders if they have changed. A damaged file stays for as long as it stops the robot."""
        if self._is_saved or self.is_damaged:
            return
        stored = _StoredOrders(1, [(each.data, each.heard, each.is_own) for each in self.known])
        with suppress(StorageError):  # they are obeyed anyway, and the next tick tries again
            self._disk.save(FILE, msgspec.msgpack.encode(stored))
            self._is_saved = True
