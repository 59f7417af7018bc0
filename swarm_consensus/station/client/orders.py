"""Sends one operator's orders to the log, one at a time. Other stations may sign with the same key."""

from __future__ import annotations

import math
import re
from collections.abc import Callable

from swarm_consensus.network.frame import Frame
from swarm_consensus.station.client.errors import ForbiddenError
from swarm_consensus.station.client.questions import Outgoing, Questions, Steps
from swarm_consensus.station.client.requester import Requester
from swarm_consensus.systems.operators.roles import Order, Ruling
from swarm_consensus.systems.operators.station import OperatorStation
from swarm_consensus.systems.tasks.board import STALE

AGAIN_S = 0.25  # between two transmissions
PATIENCE_S = 8.0  # without a ruling; an election takes up to half of that
# A ruling has only a text, which stored journals keep from changing.
_OVERTAKEN = re.compile(rf"a later number was used.*|request number \d+ was used already.*|{STALE}")
_UNAUTHORISED = re.compile(
    r"key \S+( \(dismissed\))? (has no role|is not known)|\S+ is \w+, '\w+' takes \w+|the key of .*"
)


class OrderSender:
    """`send` takes each packet, and `clock` returns the time, s. `on_ruling` gets each ruling of the log."""

    def __init__(
        self, side: OperatorStation, questions: Questions, send: Callable[[Outgoing], None], clock: Callable[[], float]
    ) -> None:
        self.on_ruling: Callable[[Ruling], None] = lambda _: None
        self.patience = PATIENCE_S
        self._requester = Requester(side.key, side.swarm)
        self._questions = questions
        self._send = send
        self._clock = clock
        self._rulings: list[Ruling] | None = None  # on the order that is being sent; None if there is none
        self._ruled = -math.inf  # s, the time of the last ruling

    def take_frame(self, frame: Frame) -> None:
        if self._rulings is not None:
            self._rulings += self._requester.rulings(frame)

    def order(self, order: Order, title: str) -> Steps[Ruling]:
        """Return the log's ruling on an order, which its rulings call `title`.

        Raises `UnconfirmedError` if there is none in time, and `ForbiddenError` if the operator lacks the role.
        """
        began = self._clock()
        while self._rulings is not None:
            self._require(max(began, self._ruled))
            yield
        began = max(began, self._ruled)
        try:
            while (ruling := (yield from self._attempt(order, title, began))) is None:
                pass
        finally:
            self._rulings = None
        self._ruled = self._clock()
        self.on_ruling(ruling)
        if _UNAUTHORISED.fullmatch(ruling.why):
            raise ForbiddenError(f"{ruling.why}; an administrator can grant another role")
        return ruling

    def _attempt(self, order: Order, title: str, began: float) -> Steps[Ruling | None]:
        """Sign the order, and repeat it until it has a ruling; None if it must be signed again."""
        self._requester.ask(order)
        self._rulings = rulings = list[Ruling]()
        sent = -math.inf
        while True:
            self._require(began)
            if self._clock() - sent >= AGAIN_S:
                sent = self._clock()
                self._send(Outgoing(self._requester.packet))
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
