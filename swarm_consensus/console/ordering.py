"""Orders that people give at a map, one after the other, and what became of each on each robot."""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from swarm_consensus.robot.state import Status
from swarm_consensus.systems.operators.commands import ABOUT, RESTRAINTS
from swarm_consensus.systems.operators.order_syntax import Fence, Goto, words_of
from swarm_consensus.systems.operators.order_syntax import order as make_order
from swarm_consensus.systems.operators.roles import ALL, ALWAYS, Body, Order, Ruling, addressed, concerns

KEPT = 20  # orders that are shown
WAITING = 8  # that wait for those before them; more are refused


def _places(body: Body) -> list[Sequence[float]]:
    """Return what an order has for the map, [x, y] m each: the place to which it sends robots, or a fence's corners."""
    words = words_of(body) if isinstance(body, Order) else None
    return [words.goal[:2]] if isinstance(words, Goto) else [*words.corners] if isinstance(words, Fence) else []


@dataclass(slots=True)
class GivenOrder:
    """One of them."""

    number: int
    words: str
    body: Body
    time: float  # s, when it was given
    ruling: Ruling | None = None  # the last word on it; final if it has an index
    obeyed: set[int] = field(default_factory=set)  # robots that carried it out, ever


@dataclass(slots=True)
class _QueuedRequest:
    """What the station signs and sends; merged halts share one request and its ruling."""

    body: Body
    orders: list[GivenOrder]


class OrderBook:
    """Hands orders to a station that sends one at a time, and notes what robots say of them.

    A halt is sent at once, ahead of all unanswered orders, and never cancels a stop of other robots:

    - Unanswered halts are merged into it, so that one request halts all of their robots.
    - An unanswered ``land`` follows it, for the robots that the new halt does not address.
    - An unanswered ``disarm`` or ``fence`` follows it unchanged.
    - Every other unanswered order is given up.

    Parameters
    ----------
    operator
        By whose key they are signed.
    count
        Robots in the swarm.
    """

    def __init__(self, operator: str, count: int) -> None:
        self._operator, self._count = operator, count
        self._given: deque[GivenOrder] = deque(maxlen=KEPT)
        self._waiting: deque[_QueuedRequest] = deque()
        self._sent: _QueuedRequest | None = None
        self._next = 1

    def forget(self) -> None:
        """Begin anew, as the log of the robots has."""
        self._given.clear()
        self._waiting.clear()
        self._sent = None

    def give(self, words: str, body: Body, now: float) -> str:
        """Take an order; return why it is not taken, or ''."""
        halts = isinstance(body, Order) and body.action == ALWAYS
        if len(self._waiting) >= WAITING and not halts:
            return f"{WAITING} orders wait for an answer already"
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
                remaining = addressed(body) & ~addressed(halt) & ((1 << self._count) - 1)
                if not remaining:
                    continue
                request.body = request.orders[0].body = self._for(body.action, remaining)
            self._waiting.append(request)

    def _for(self, action: str, robots: int) -> Order:
        """Return an order without arguments for the robots of a bitmap."""
        chosen = None if robots == ALL else [robot for robot in range(self._count) if robots >> robot & 1]
        return make_order(action, robots=chosen)

    def due(self) -> Body | None:
        """Return what is to be sent now; None while the one before has no answer of the log, or there is nothing."""
        if self._sent is not None or not self._waiting:
            return None
        self._sent = self._waiting.popleft()
        return self._sent.body

    def answer(self, ruling: Ruling) -> None:
        """Take what a robot said of the order that was sent last."""
        if self._sent is not None:
            for order in self._sent.orders:
                order.ruling = ruling
            if ruling.index:
                self._sent = None

    def look(self, status: Mapping[int, Status]) -> None:
        """Note who carried out what, by the robots' own account."""
        for robot, told in status.items():
            entries = set() if told.orders is None else {each.index for each in told.orders.obeyed}
            for order in self._given:
                if order.ruling is not None and order.ruling.index in entries:
                    order.obeyed.add(robot)

    def lines(self, names: Sequence[str], status: Mapping[int, Status], now: float) -> list[dict[str, Any]]:
        """Return the orders for a page, newest first, each with who obeyed it, refused it, or did not say so far."""
        return [self._line(order, names, status, now) for order in reversed(self._given)]

    def _line(
        self, order: GivenOrder, names: Sequence[str], status: Mapping[int, Status], now: float
    ) -> dict[str, Any]:
        ruling, body = order.ruling, order.body
        meant = [robot for robot in range(self._count) if isinstance(body, Order) and concerns(body, robot)]
        denied = f"{self._operator}: {body.action if isinstance(body, Order) else ''}: "
        refused = {
            robot
            for robot, told in status.items()
            if told.orders is not None and told.orders.denied.startswith(denied) and robot not in order.obeyed
        }
        allowed = ruling is not None and ruling.index > 0 and ruling.allowed
        return {
            "number": order.number,
            "words": order.words,
            "places": _places(body),
            "age": round(now - order.time),
            "state": self._state(order),
            "why": "" if ruling is None else ruling.why,
            "obeyed": [names[robot] for robot in meant if robot in order.obeyed],
            "refused": [names[robot] for robot in meant if robot in refused],
            "silent": [names[robot] for robot in meant if robot not in order.obeyed and robot not in refused]
            if allowed
            else [],
        }

    def _state(self, order: GivenOrder) -> str:
        """Say in a word how far an order has come."""
        ruling = order.ruling
        if ruling is not None and ruling.index:
            return "allowed" if ruling.allowed else "denied"
        if any(order in request.orders for request in self._waiting):
            return "waits"
        if self._sent is None or order not in self._sent.orders:
            return "given up"
        return "sent" if ruling is None else "held up"
