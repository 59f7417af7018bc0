"""A warehouse system that orders through the gateway, and compares what it is told with the physical loads."""

from __future__ import annotations

from concurrent.futures import Future
from dataclasses import dataclass
from typing import Any

from campaign.executors import Executors
from campaign.findings import JAM, Finding
from swarm_consensus.ground_station.client.errors import BusyError, NotFoundError, UnconfirmedError
from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.simulation.engine import Engine

_ASKS_S = 4.0  # between two questions about an order


@dataclass
class _Order:
    content: dict[str, Any]
    request: Future[Any] | None = None
    asked: float = 0.0  # s
    is_accepted: bool = False


class Warehouse:
    """Repeats each submission until it succeeds, and follows the order until it ends. Call `step` about once a second.

    Attributes
    ----------
    open
        The orders whose end it has not been told, by name.
    excused
        The orders that may end without a delivery: a person has cancelled them, or taken their load off.
    deliveries
        When each load was put down, s.
    """

    def __init__(self, engine: Engine, client: SwarmClient, executors: Executors) -> None:
        self._engine = engine
        self._client = client
        self._executors = executors
        self._count = 0
        self.open: dict[str, _Order] = {}
        self.excused: set[str] = set()
        self.deliveries: dict[str, float] = {}
        self.findings: list[Finding] = []

    def order(self, stops: list[dict[str, Any]], **keys: Any) -> None:
        self._count += 1
        name = f"job_{self._count}"
        self.open[name] = _Order({"name": name, "stops": stops, **keys})

    def step(self) -> None:
        now = self._engine.time
        self.deliveries |= dict.fromkeys(sorted(self._executors.delivered - self.deliveries.keys()), now)
        for name, order in list(self.open.items()):
            if order.request is not None and order.request.done():
                request, order.request = order.request, None
                self._take_answer(name, order, request)
            elif order.request is None and not order.is_accepted:
                order.request = self._client.submit(self._client.validator.parse_live(order.content))
            elif order.request is None and now >= order.asked + _ASKS_S:
                order.request, order.asked = self._client.find(name), now

    def _take_answer(self, name: str, order: _Order, request: Future[Any]) -> None:
        try:
            answer = request.result()
        except (UnconfirmedError, BusyError):
            return
        except NotFoundError:
            self._find("lost_order", f"the swarm has accepted {name}, and does not know it")
            return
        if not order.is_accepted:
            order.is_accepted = True
        elif answer.state in ("done", "failed", "cancelled"):
            del self.open[name]
            self._check_ending(name, order, answer.state, answer.reason)

    def _check_ending(self, name: str, order: _Order, state: str, reason: str) -> None:
        """The gateway reports a failed order, so it is not lost; but no fault of a plan should make one fail."""
        has_load = len(order.content["stops"]) > 1
        is_carried = name in self._executors.decks.values()
        if state == "done" and has_load and name not in self.deliveries:
            self._find("lost_order", f"{name} is done, but its load was not delivered")
        elif state == "cancelled" and name not in self.excused:
            self._find("lost_order", f"{name} is cancelled, but nobody has ordered that")
        elif state == "failed" and name not in self.excused and not is_carried:
            self._find(JAM, f"{name} has failed: {reason}")

    def _find(self, kind: str, text: str) -> None:
        self.findings.append(Finding(kind, f"{text}, at {self._engine.time:.0f} s"))
