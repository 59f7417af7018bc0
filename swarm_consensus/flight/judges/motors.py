"""Evaluates the motor starts of simulated autopilots on the ground truth."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from swarm_consensus.evaluation.judge import Expectation, Judge, Tell
from swarm_consensus.robot.messages import Obeyed
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord

IN_TRANSIT_S = 1.0  # a more recent `disarm` may not have reached the autopilot yet


class MotorJudge(Judge):
    """Matches each start of an autopilot's motors with a separate order.

    An order is ``armed: true`` in the world file, or an `arm` that an operator has sent and the robot has accepted. One
    start consumes it, and a `disarm` withdraws it.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> None:
        self._scenario, self._tell = scenario, tell
        self._names = [robot.name for robot in robots]
        self._sent = [command.at_s for command in scenario.commands if command.order == "arm"]
        self._running = [False] * len(robots)
        self._obeyed: list[tuple[Obeyed, ...]] = [()] * len(robots)
        self._used: list[set[int | None]] = [set() for _ in robots]  # log indices of orders; None: the world file's
        self._starts = 0
        self._unordered: list[str] = []

    def look(self, record: TickRecord) -> None:
        for row, autopilot in enumerate(record.autopilots):
            if autopilot is None:
                continue
            status = record.status[row]
            if status is not None and status.orders is not None:
                self._obeyed[row] = status.orders.obeyed
            if autopilot.armed and not self._running[row]:
                self._starts += 1
                if not self._use_order(row, record):
                    self._unordered.append(f"{self._names[row]} at {record.time:.2f} s")
                    self._tell(record.time, f"{self._names[row]} starts its motors without an order")
            self._running[row] = autopilot.armed

    def _use_order(self, row: int, record: TickRecord) -> bool:
        """Consume the order that allows a robot to start its motors; return False if there is none."""
        scenario, used = self._scenario, self._used[row]
        arrived = record.tick - IN_TRANSIT_S * scenario.control.rate_hz
        orders = [o for o in self._obeyed[row] if o.action == "arm" or (o.action == "disarm" and o.tick <= arrived)]
        last = max(orders, key=lambda order: order.index, default=None)
        index = None if last is None else last.index
        at_start = scenario.armed is not False
        valid = at_start if last is None else last.action == "arm"
        if not valid or index in used or len(used) >= at_start + sum(t <= record.time for t in self._sent):
            return False
        used.add(index)
        return True

    def findings(self) -> Iterator[Expectation]:
        most, found = self._scenario.expect.unordered_arming, self._unordered
        if most is not None:
            detail = "; ".join(found[:3])
            yield Expectation("unordered_arming", f"at most {most}", str(len(found)), len(found) <= most, detail)

    def metrics(self) -> dict[str, Any]:
        """Return how often motors were started, and how often without an order."""
        return {"arming": {"starts": self._starts, "unordered": len(self._unordered)}}
