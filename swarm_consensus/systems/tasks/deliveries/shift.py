"""Where the time of robots and deliveries goes. It reads only statuses, so it serves runs, records and the console."""

from __future__ import annotations

import heapq
import math
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

import numpy as np

from swarm_consensus.evaluation.judge import Judge, Sheet
from swarm_consensus.robot.messages import Status
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import LARGEST, Scenario
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.shared_log.schema import Agreement
from swarm_consensus.systems.tasks.deliveries.time_account import USES, TimeAccount
from swarm_consensus.systems.tasks.model.parts import LEASE
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.model.texts import printable

SLOWEST = 5  # deliveries whose time is broken down
_CELLS = 60  # along the longer side of the map of waits


@dataclass(slots=True)
class _Delivery:
    """A task with stops that a robot has held. Times are in ticks."""

    name: str
    submitted: int
    holder: int
    ended: int | None = None
    ending: str = "open"
    spent: Counter[str] = field(default_factory=Counter)  # by use
    causes: Counter[str] = field(default_factory=Counter)  # of its waits


class ShiftJudge(Judge):
    """A tick lasts `period`, s, or else as long as the robots'. `names` is the roster, which may grow.

    `speeds` are as for `TimeAccount`.
    """

    def __init__(
        self, scenario: Scenario, names: Sequence[str], period: float = 0.0, speeds: Sequence[float] = ()
    ) -> None:
        self.names = names
        self._period = period or 1.0 / scenario.control.rate_hz
        self._cell = float(np.ptp(fence_corners(scenario.bounds_m), axis=0).max()) / _CELLS  # m
        self._lease = LEASE * (scenario.agreement or Agreement()).election_s / self._period  # ticks
        self._ticks = 0
        self._account = TimeAccount(scenario, self._period, speeds)
        self._waits = Counter[tuple[int, int]]()  # ticks, by cell
        self._submitted = [(0, 0)]  # the number of tasks so far, and the tick at which it was reached
        self._open: dict[int, _Delivery] = {}  # by number
        self._ended: set[int] = set()
        self._held: dict[int, int] = {}  # by robot: the number of the task in its last status
        self._keeps_until: dict[int, float] = {}  # by robot: the tick up to which it would keep that if it failed
        self._slowest: list[_Delivery] = []  # of those that have ended
        self._leads: list[float] = []  # s, of the deliveries that are done

    def look(self, record: TickRecord) -> None:
        self.sample(record.status)

    def sample(self, statuses: Sequence[Status | None]) -> None:
        """Take each robot's status in one tick."""
        self._ticks += 1
        for robot, status in enumerate(statuses):
            report = None if status is None else status.report_of(TaskStatus)
            if status is None or report is None:
                if self._ticks > self._keeps_until.get(robot, 0):
                    self._held.pop(robot, None)
                self._account.add_off(robot)
                self._spend(robot, "off", f"{self.names[robot]}, which held it and was off")
                continue
            self._follow_board(robot, report)
            use, cause = self._account.add(robot, status, report, self.names)
            self._spend(robot, use, cause)
            if use == "waiting" and report.task is not None and abs(status.reference).max() <= LARGEST:
                self._waits[round(status.reference[0] / self._cell), round(status.reference[1] / self._cell)] += 1

    def _follow_board(self, robot: int, report: TaskStatus) -> None:
        """Tasks are numbered as they are submitted, so the board's counts tell when that was."""
        count, task, number = report.open + report.done + report.failed + report.cancelled, report.task, report.number
        if count > self._submitted[-1][0]:
            self._submitted.append((count, self._ticks))
        if task is not None and task.stops and self._held.get(robot) != number and number not in self._ended:
            at = bisect_left(self._submitted, (number, 0))  # a console's statuses are untrusted, and may have any
            submitted = self._submitted[at][1] if at < len(self._submitted) else self._ticks
            self._open.setdefault(number, _Delivery(task.name, submitted, robot)).holder = robot
        self._held[robot] = 0 if task is None else number
        self._keeps_until[robot] = math.inf if report.is_loaded else self._ticks + self._lease
        for outcome in report.outcomes:
            if outcome.number in self._open:
                self._end(outcome.number, outcome.ending)
        if len(self._open) > report.open and count == self._submitted[-1][0]:  # an ending was in no status that arrived
            for missed in sorted(self._open.keys() - self._held.values())[:1]:
                del self._open[missed]

    def _end(self, number: int, ending: str) -> None:
        delivery = self._open.pop(number)
        delivery.ended = self._ticks
        delivery.ending = ending
        self._ended.add(number)
        if ending == "done":
            self._leads.append(self._lead(delivery))
        self._slowest = heapq.nlargest(SLOWEST, [*self._slowest, delivery], key=self._lead)

    def _spend(self, robot: int, use: str, cause: str) -> None:
        delivery = self._open.get(self._held.get(robot, 0))
        if delivery is not None and delivery.holder == robot:
            delivery.spent["waiting" if use == "off" else use] += 1
            if cause:
                delivery.causes[cause] += 1

    def _lead(self, delivery: _Delivery) -> float:
        return ((delivery.ended or self._ticks) - delivery.submitted) * self._period

    def metrics(self) -> dict[str, Any]:
        deliveries = heapq.nlargest(SLOWEST, [*self._slowest, *self._open.values()], key=self._lead)
        account = self._account.metrics(self.names)
        if not deliveries:
            return account
        median, high = np.percentile(self._leads, [50, 95]).round(1).tolist() if self._leads else (None, None)
        shares = self._account.shares()
        return {
            "orders_per_hour": round(3600.0 * len(self._leads) / (self._ticks * self._period), 1),
            "lead_time_median_s": median,
            "lead_time_p95_s": high,
            "robot_time": [{"robot": name, **each} for name, each in zip(self.names, shares, strict=False)],
            "slowest_orders": [self._breakdown(delivery) for delivery in deliveries],
            **account,
        }

    def _breakdown(self, delivery: _Delivery) -> dict[str, Any]:
        lead, period = self._lead(delivery), self._period
        spent = {f"{use}_s": round(delivery.spent[use] * period, 1) for use in USES[:4]}
        times = {
            "lead_s": round(lead, 1),
            "queued_s": round(max(lead - delivery.spent.total() * period, 0.0), 1),
            **spent,
        }
        causes = {
            cause: round(ticks * period, 1) for cause, ticks in delivery.causes.most_common(2) if ticks * period >= 1
        }
        return {"name": delivery.name, "state": delivery.ending, **times, "held_up_by": causes}

    def series(self) -> dict[str, Any]:
        waits = [[x * self._cell, y * self._cell, ticks * self._period] for (x, y), ticks in self._waits.items()]
        return {
            "task_waits": np.array(waits, dtype=float).reshape(-1, 3),
            "task_leads": np.array(self._leads, dtype=float),
        }


def sheets(metrics: Mapping[str, Any]) -> Iterator[Sheet]:
    if "slowest_orders" not in metrics:
        return
    leads = [metrics[key] for key in ("lead_time_median_s", "lead_time_p95_s")]
    row = (f"{metrics['orders_per_hour']:g}", *["none" if each is None else f"{each:g} s" for each in leads])
    yield Sheet("Deliveries", ("done per hour", "median lead time", "95 % within"), (row,))
    times, rows = ("lead", "queued", *USES[:4]), []
    for each in metrics["slowest_orders"]:
        causes = "; ".join(f"{cause}: {seconds:.0f} s" for cause, seconds in each["held_up_by"].items())
        rows.append((printable(each["name"]), each["state"], *[f"{each[f'{key}_s']:.0f}" for key in times], causes))
    yield Sheet("The slowest deliveries, s", ("delivery", "state", *times, "held up by"), tuple(rows))
    shares = [(each["robot"], *[f"{each[use]:.0%}" for use in USES]) for each in metrics["robot_time"]]
    yield Sheet("Each robot's time", ("robot", *USES), tuple(shares))
