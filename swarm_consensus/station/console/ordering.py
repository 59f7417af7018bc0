"""The console's queue of operator orders, and each order's outcome on each robot."""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from swarm_consensus.robot.messages import Status
from swarm_consensus.station.console.alarms import Concern
from swarm_consensus.systems.operators.commands import ABOUT, RESTRAINTS
from swarm_consensus.systems.operators.order_syntax import order as make_order
from swarm_consensus.systems.operators.roles import ALL, ALWAYS, ONCE, Body, Order, Ruling, addressed, concerns

KEPT = 20  # number of orders shown
UNANSWERED_S = 5.0  # s without a ruling, after which an order raises an alarm
WAITING = 8  # maximum queue length; further orders are refused, except a halt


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
    obeyed: set[int] = field(default_factory=set)  # robots that have executed it at any time
    replaced: set[int] = field(default_factory=set)  # robots that have reported a newer order on the same subject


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
    - An unanswered ``disarm`` or ``fence`` follows it unchanged.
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

    def give(self, words: str, body: Body, now: float) -> str:
        """Queue an order; return the reason for refusing it, or ''."""
        halts = _is_halt(body)
        if len(self._waiting) >= WAITING and not halts:
            return f"{WAITING} orders are already pending"
        order = GivenOrder(self._next, words, body, now)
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
            if not isinstance(body, Order) or body.action not in RESTRAINTS:
                continue
            if body.action == ALWAYS:
                first.body = merged = self._for(ALWAYS, addressed(merged) | addressed(body))
                first.orders = [*request.orders, *first.orders][-KEPT:]
                continue
            if ABOUT[body.action] == ABOUT[ALWAYS]:  # sent after the halt, it would lift the halt of the same robots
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
        """Record which robots report that they have executed each order."""
        for robot, report in status.items():
            obeyed = () if report.orders is None else report.orders.obeyed
            newest = {ABOUT.get(each.action): each.index for each in obeyed}
            for order in self._given:
                if order.ruling is not None and order.ruling.index:
                    index = newest.get(ABOUT.get(order.ruling.action), 0)
                    if index >= order.ruling.index:
                        (order.obeyed if index == order.ruling.index else order.replaced).add(robot)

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
        """Return the orders, newest first, each with the robots that executed it, refused it or have not answered.

        Robots that are `apart`, out of range by agreement, are listed separately unless the order has ended.
        """
        return [self._line(order, names, status, now, apart) for order in reversed(self._given)]

    def _line(
        self, order: GivenOrder, names: Sequence[str], status: Mapping[int, Status], now: float, apart: Collection[int]
    ) -> dict[str, Any]:
        ruling, body = order.ruling, order.body
        obeyable = body if isinstance(body, Order) and body.action not in ONCE else None
        recipients = [robot for robot in range(self.count) if obeyable is not None and concerns(obeyable, robot)]
        denied = f"{self._operator}: {body.action if isinstance(body, Order) else ''}: "
        refused = {
            robot
            for robot, report in status.items()
            if report.orders is not None and report.orders.denied.startswith(denied) and robot not in order.obeyed
        }
        allowed = ruling is not None and ruling.index > 0 and ruling.allowed
        answered = order.obeyed | order.replaced | refused
        state, missing = self._state(order), [robot for robot in recipients if robot not in answered]
        return {
            "number": order.number,
            "words": order.words,
            "age": round(now - order.time),
            "state": state,
            "why": "" if ruling is None else ruling.why,
            "obeyed": [names[robot] for robot in recipients if robot in order.obeyed],
            "refused": [names[robot] for robot in recipients if robot in refused],
            "silent": [names[robot] for robot in missing if allowed and robot not in apart],
            "apart": [names[robot] for robot in missing if robot in apart and state not in ("denied", "given up")],
        }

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
