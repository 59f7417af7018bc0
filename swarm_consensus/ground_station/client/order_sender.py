"""Sends one operator's orders to the log, one at a time. Other stations may sign with the same key."""

from __future__ import annotations

import math
import re
from collections.abc import Callable

from swarm_consensus.ground_station.client.errors import ForbiddenError
from swarm_consensus.ground_station.client.questions import Questions, Steps
from swarm_consensus.ground_station.client.requester import Requester
from swarm_consensus.network.frame import Frame
from swarm_consensus.systems.operators.public import Body, OperatorStation, Order, Ruling
from swarm_consensus.systems.tasks.public import STALE

AGAIN_S = 0.25  # between two transmissions
PATIENCE_S = 8.0  # without a ruling; an election takes up to half of that
# A ruling has only a text, which stored journals keep from changing.
_OVERTAKEN = re.compile(rf"a later number was used.*|request number \d+ was used already.*|{STALE}")
_UNAUTHORISED = re.compile(
    r"key \S+( \(dismissed\))? (has no role|is not known)|\S+ is \w+, '\w+' takes \w+|the key of .*"
)


class OrderSender:
    """`clock` returns the time, s. Either `order` or `send` is used: the caller of `send` keeps its own queue.

    Attributes
    ----------
    on_reply
        Gets each robot's reply to a request.
    on_ruling
        Gets each result of `order`.
    again, patience
        The time between two transmissions, and that for which `order` waits for a ruling, s.
    """

    def __init__(self, side: OperatorStation, questions: Questions, clock: Callable[[], float]) -> None:
        self.on_reply: Callable[[Ruling], None] = lambda _: None
        self.on_ruling: Callable[[Ruling], None] = lambda _: None
        self.again = AGAIN_S
        self.patience = PATIENCE_S
        self._requester = Requester(side.key, side.swarm)
        self._questions = questions
        self._clock = clock
        self._sent = (b"", -math.inf)  # the last packet, and its time, s
        self._rulings: list[Ruling] | None = None  # on the order that is being sent; None if there is none
        self._ruled = -math.inf  # s, the time of the last ruling

    def send(self, body: Body) -> None:
        """Sign a request in place of the pending one, and repeat it until the log has ruled."""
        self._requester.ask(body)

    def due(self) -> bytes:
        """Return the packet to transmit now, or b''."""
        packet, now = self._requester.packet, self._clock()
        if packet == self._sent[0] and now - self._sent[1] < self.again:
            return b""
        self._sent = packet, now
        return packet

    def take_frame(self, frame: Frame) -> None:
        for ruling in self._requester.rulings(frame):
            self.on_reply(ruling)
            if self._rulings is not None:
                self._rulings.append(ruling)

    def wait_for_turn(self, is_needless: Callable[[], bool] = lambda: False) -> Steps[None]:
        """Wait until no order is being sent. Raises `UnconfirmedError` if the log has ruled on none for long."""
        began = self._clock()
        while self._rulings is not None and not is_needless():
            self._require(max(began, self._ruled))
            yield

    def order(self, order: Order, title: str) -> Steps[Ruling]:
        """Return the log's ruling on an order, which its rulings call `title`.

        Raises `UnconfirmedError` if there is none in time, and `ForbiddenError` if the operator lacks the role.
        """
        began = self._clock()
        yield from self.wait_for_turn()
        began = max(began, self._ruled)
        try:
            while (ruling := (yield from self._attempt(order, title, began))) is None:
                pass
        finally:
            self._rulings = None
            self._requester.withdraw()
        self._ruled = self._clock()
        self.on_ruling(ruling)
        if _UNAUTHORISED.fullmatch(ruling.why):
            raise ForbiddenError(f"{ruling.why}; an administrator can grant another role")
        return ruling

    def _attempt(self, order: Order, title: str, began: float) -> Steps[Ruling | None]:
        """Sign the order, and repeat it until it has a ruling; None if it must be signed again."""
        self.send(order)
        self._rulings = rulings = list[Ruling]()
        while True:
            self._require(began)
            yield
            for ruling in sorted(rulings, key=lambda each: not each.index):
                # Two stations with one key may sign in the same millisecond, and then share the ruling.
                if _OVERTAKEN.fullmatch(ruling.why) or (ruling.index and ruling.action != title):
                    return None
                if ruling.index or ruling.why.endswith("is not known"):  # the log rarely rules on an unknown key
                    return ruling
            rulings.clear()

    def _require(self, since: float) -> None:
        if self._clock() - since > self.patience:
            raise self._questions.unconfirmed()
