"""The console's queue of operator orders, and each order's outcome on each robot."""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from swarm_consensus.ground_station.client.concerns import Concern
from swarm_consensus.ground_station.console.outcomes import OBEYED, is_halted, outcome
from swarm_consensus.ground_station.console.robot_list import activity_of
from swarm_consensus.robot.messages import LifeState, Obeyed, OrdersStatus, Status
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.operators.public import (
    ABOUT,
    ALL,
    ALWAYS,
    CLOSE,
    ONCE,
    RELEASING,
    RESTRAINTS,
    Body,
    Order,
    Ruling,
    addressed,
    applying,
    concerns,
)
from swarm_consensus.systems.operators.public import order as make_order
from swarm_consensus.systems.shared_log.public import LogStatus

KEPT = 20  # number of orders shown
UNANSWERED_S = 5.0  # s without a ruling, after which an order raises an alarm
WAITING = 8  # maximum queue length; further orders are refused, except a halt
# ended: obeyed, and superseded since. lost: accepted, and not heard since. silent and apart: not accepted so far.
_OUTCOMES = ("obeyed", "under_way", "ended", "superseded", "lost", "silent", "apart")


def _is_halt(body: Body) -> bool:
    return isinstance(body, Order) and body.action == ALWAYS


@dataclass(slots=True)
class GivenOrder:
    """An order and its progress."""

    number: int
    words: str
    body: Body
    time: float  # s, when it was given
    ruling: Ruling | None = None  # the latest ruling; final if it has a log index
    exempt: Collection[int] = ()  # robots that it addresses but does not apply to, such as the base
    accepted: set[int] = field(default_factory=set)  # robots that have reported it in force
    obeyed: set[int] = field(default_factory=set)  # robots on which it has had its effect
    ended: set[int] = field(default_factory=set)  # robots on which it is no longer in force

    def record_in(self, status: Status, operator: str) -> Obeyed | None:
        """Return this order as a robot reports it in force. A robot obeys a halt before its log has it."""
        index, orders = 0 if self.ruling is None else self.ruling.index, status.orders or OrdersStatus("", (), 0)
        for each in [*applying(orders), *(each for each in orders.obeyed if each.action in RELEASING)]:
            is_ahead = _is_halt(self.body) and (each.action, each.author) == (ALWAYS, operator)
            if each.index == index != 0 or (is_ahead and 0 in (index, each.index)):
                return each
        return None


@dataclass(slots=True)
class _QueuedRequest:
    """What the station signs and sends; merged halts share one request and its ruling."""

    body: Body
    orders: list[GivenOrder]


class OrderBook:
    """Queues orders for a ground station that sends one at a time, and tracks the robots' responses.

    A halt is sent at once, ahead of all unanswered orders, and never cancels a stop of other robots:

    - Unanswered halts are merged into it, so that one request halts all of their robots.
    - An unanswered ``land`` follows it, for the robots that the new halt does not address.
    - An unanswered ``disarm``, ``fence`` or ``close`` follows it unchanged.
    - Every other unanswered order is abandoned.

    `operator` names the key that signs the orders, and `count` is the number of robots.
    """

    def __init__(self, operator: str, count: int) -> None:
        self._operator, self.count = operator, count
        self._given: deque[GivenOrder] = deque(maxlen=KEPT)
        self._waiting: deque[_QueuedRequest] = deque()
        self._sent: _QueuedRequest | None = None
        self._next = 1

    def forget(self) -> None:
        """Drop all orders, because the replicated log has restarted."""
        self._given.clear()
        self._waiting.clear()
        self._sent = None

    def give(self, words: str, body: Body, now: float, exempt: Collection[int] = ()) -> str:
        """Queue an order; return the reason for refusing it, or ''."""
        halts = _is_halt(body)
        if len(self._waiting) >= WAITING and not halts:
            return f"{WAITING} orders are already pending"
        order = GivenOrder(self._next, words, body, now, exempt=exempt)
        self._next += 1
        self._given.append(order)
        if halts:
            assert isinstance(body, Order)
            self._preempt(order, body)
        else:
            self._waiting.append(_QueuedRequest(body, [order]))
        return ""

    def _preempt(self, given: GivenOrder, halt: Order) -> None:
        """Put a halt first in the queue, and keep the unanswered stops that it does not supersede."""
        unanswered = [*filter(None, [self._sent]), *self._waiting]
        first, merged = _QueuedRequest(halt, [given]), halt
        self._sent, self._waiting = None, deque([first])
        for request in unanswered:
            body = request.body
            if not isinstance(body, Order) or body.action not in (*RESTRAINTS, CLOSE):
                continue
            if body.action == ALWAYS:
                first.body = merged = self._for(ALWAYS, addressed(merged) | addressed(body))
                first.orders = [*request.orders, *first.orders][-KEPT:]
                continue
            if ABOUT.get(body.action) == ABOUT[ALWAYS]:  # sent after the halt, it would lift that of the same robots
                remaining = addressed(body) & ~addressed(halt) & ((1 << self.count) - 1)
                if not remaining:
                    continue
                request.body = request.orders[0].body = self._for(body.action, remaining)
            self._waiting.append(request)

    def _for(self, action: str, robots: int) -> Order:
        """Return an order without arguments for the robots of a bitmap."""
        chosen = None if robots == ALL else [robot for robot in range(self.count) if robots >> robot & 1]
        return make_order(action, robots=chosen)

    def due(self) -> Body | None:
        """Return the next order to send; None if the queue is empty or the previous order is not yet committed."""
        if self._sent is not None or not self._waiting:
            return None
        self._sent = self._waiting.popleft()
        return self._sent.body

    def answer(self, ruling: Ruling) -> None:
        """Record a robot's ruling on the order that was sent last."""
        if self._sent is not None:
            for order in self._sent.orders:
                order.ruling = ruling
            if ruling.index:
                self._sent = None

    def update(self, status: Mapping[int, Status]) -> None:
        """Record on which robots each order has had its effect, and on which it has ended."""
        for robot, report in status.items():
            newest = max((each.index for each in (report.orders.obeyed if report.orders else ())), default=0)
            if report.state is LifeState.LANDED and (log := report.report_of(LogStatus)):
                newest = log.index  # the landing may have ended an order before any status has listed it
            for order in self._given:
                if order.ruling is None or not (order.ruling.index and order.ruling.allowed):
                    continue
                if (record := order.record_in(report, self._operator)) is not None and record.index:
                    order.accepted.add(robot)
                    order.ended.discard(robot)
                    order.obeyed |= {robot} if outcome(record, report) == OBEYED else set()
                elif robot in order.accepted or newest >= order.ruling.index:
                    order.ended.add(robot)

    def concerns(self, now: float, delay: float = 0.0, halted: int = 0) -> Iterator[Concern]:
        """Yield an alarm if the order that was sent last has had no ruling for long.

        The log may need `delay` s longer. A halt gets that time only if all of its robots are in the bitmap `halted`.
        """
        if self._sent is None:
            return
        order, body = self._sent.orders[-1], self._sent.body
        is_urgent = isinstance(body, Order) and _is_halt(body) and addressed(body) & ~halted & ((1 << self.count) - 1)
        if now - order.time >= UNANSWERED_S + (0.0 if is_urgent else delay):
            text = f"'{order.words}' is not confirmed by the log after {now - order.time:.0f} s; the station repeats it"
            yield Concern("", "unanswered", "error" if _is_halt(order.body) else "warning", text)

    def lines(
        self, names: Sequence[str], status: Mapping[int, Status], now: float, apart: Collection[int] = ()
    ) -> list[dict[str, Any]]:
        """Return the orders, newest first, each with its robots by outcome. `status` has only recent statuses.

        ``hindered`` lists the robots that do not carry an order out, by cause. Robots that are `apart` are out of range
        by agreement.
        """
        return [self._line(order, names, status, now, apart) for order in reversed(self._given)]

    def _line(
        self, order: GivenOrder, names: Sequence[str], status: Mapping[int, Status], now: float, apart: Collection[int]
    ) -> dict[str, Any]:
        body, state, why = order.body, self._state(order), "" if order.ruling is None else order.ruling.why
        line = {"number": order.number, "words": order.words, "age": round(now - order.time), "state": state}
        robots: dict[str, list[str]] = {kind: [] for kind in _OUTCOMES}
        hindered: dict[str, list[str]] = {}
        if isinstance(body, Order) and body.action not in ONCE and state not in ("denied", "given up"):
            for robot in [each for each in range(self.count) if concerns(body, each) and each not in order.exempt]:
                kind, cause = self._outcome(order, body.action, robot, status.get(robot))
                if kind == "silent" and (robot in apart or state != "allowed"):
                    kind = "apart" if robot in apart else ""
                if kind or cause:
                    (robots[kind] if kind else hindered.setdefault(cause, [])).append(names[robot])
        return line | robots | {"why": why, "hindered": hindered}

    def _outcome(self, order: GivenOrder, action: str, robot: int, status: Status | None) -> tuple[str, str]:
        """Return one of `_OUTCOMES`, or else '' and why the robot does not carry out the order."""
        denied = status.orders.denied if status and status.orders else ""
        _, is_ours, why = denied.partition(f"{self._operator}: {action}: ")
        is_earlier = any(each.ruling is not None and each.ruling.why == why for each in self._given)
        if is_ours and not is_earlier and robot not in order.accepted:
            return "", f"refused: {why}"
        if robot in order.ended:
            return "ended" if robot in order.obeyed else "superseded", ""
        if robot in order.obeyed and action not in (ALWAYS, "fence"):  # those two must go on holding
            return OBEYED, ""
        if status is None or status.orders is None:
            return "lost" if robot in order.accepted else "silent", ""
        if (record := order.record_in(status, self._operator)) is not None:
            kind = outcome(record, status)
            cause = "halted" if status.reason is Reason.VEHICLE and is_halted(status) else activity_of(status, 0.0)
            return kind, "" if kind else cause
        return "silent", ""

    def _state(self, order: GivenOrder) -> str:
        """Return the progress of an order as the page labels it."""
        ruling = order.ruling
        if ruling is not None and ruling.index:
            return "allowed" if ruling.allowed else "denied"
        if any(order in request.orders for request in self._waiting):
            return "waits"
        if self._sent is None or order not in self._sent.orders:
            return "given up"
        return "sent" if ruling is None else "held up"
