"""Accounts for every second of each robot that serves stops, from its statuses. It shows a user the largest loss."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from swarm_consensus.evaluation.judge import Judge, Sheet
from swarm_consensus.robot.messages import SpeedRule, Status
from swarm_consensus.safety.limits import kind_of_label
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.tasks.deliveries.shift import use_of
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.model.texts import printable

DRIVING, DOCKING = "driving at full speed", "docking"
_NEEDED = (DRIVING, DOCKING, "acting")  # also by a robot that never waits
_WITHOUT_WORK = ("charging", "idle", "off")
_QUEUE = 5.0  # m from its stop, within which a robot that waits for another is in the queue there
_COLUMNS = 8  # most robots that the table shows one by one


class TimeAccountJudge(Judge):
    """A second at 40 % of the speed limit counts as 0.4 s at full speed, and as 0.6 s that were lost to its cause."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._robots = robots
        self._period = 1.0 / scenario.control.rate_hz
        self._zones = {f"zone {zone.name}" for zone in scenario.zones}  # as a status names them
        self._names = {robot.name for robot in robots}
        self._seconds = [defaultdict[str, float](float) for _ in robots]  # by use
        self._workers: set[int] = set()  # the robots that have held a task with stops

    def look(self, record: TickRecord) -> None:
        for robot, status in enumerate(record.status):
            report, seconds = None if status is None else status.report_of(TaskStatus), self._seconds[robot]
            if status is None or report is None:
                seconds["off"] += self._period
                continue
            if report.task is not None and report.task.stops:
                self._workers.add(robot)
            use, cause = use_of(status, report)
            if use == "driving" and status.speed_rule is not SpeedRule.CORRIDOR:
                share = min((status.speed or 0.0) / self._robots[robot].speed, 1.0)
                seconds[DRIVING] += share * self._period
                seconds[f"slowed by {_slowing(status)}"] += (1.0 - share) * self._period
            elif use == "waiting":
                seconds[self._wait(status, report, cause)] += self._period
            else:
                seconds[DOCKING if use == "driving" else use] += self._period

    def _wait(self, status: Status, report: TaskStatus, cause: str) -> str:
        if cause in self._zones:
            return f"queued at {cause}"
        if cause not in self._names:
            return f"held up by {cause}"
        for stop in report.task.stops[report.progress :][:1] if report.task else ():
            if math.dist(stop.place()[:2], status.reference[:2]) < _QUEUE:
                return f"queued at {stop.name or 'a stop'}"
        return "giving way"

    def metrics(self) -> dict[str, Any]:
        account = {
            self._robots[robot].name: {
                use: round(time, 1) for use, time in self._seconds[robot].items() if time >= 0.05
            }
            for robot in sorted(self._workers)
        }
        totals = totals_of(account)
        at_work = sum([time for use, time in totals.items() if use not in _WITHOUT_WORK])
        if not at_work:
            return {}
        needed = sum([totals.get(use, 0.0) for use in _NEEDED])
        return {"time_account_s": account, "needed_share": round(needed / at_work, 3)}


def _rounded(seconds: Mapping[str, float]) -> dict[str, float]:
    return {use: round(time, 1) for use, time in seconds.items() if round(time, 1)}


def _slowing(status: Status) -> str:
    if status.speed_rule is not SpeedRule.NONE:
        return str(status.speed_rule.value)
    kinds = set(map(kind_of_label, status.active))
    if not kinds:
        return "turning and accelerating"
    return "other robots" if kinds & {"near", "link", "sight"} else "obstacles"


def totals_of(account: Mapping[str, Mapping[str, float]]) -> dict[str, float]:
    """Return the seconds of all robots by use, the largest first."""
    totals = defaultdict[str, float](float)
    for seconds in account.values():
        for use, time in seconds.items():
            totals[use] += time
    return dict(sorted(totals.items(), key=lambda each: -each[1]))


def account_sheets(metrics: Mapping[str, Any]) -> Iterator[Sheet]:
    if "time_account_s" not in metrics:
        return
    account = metrics["time_account_s"]
    totals, shown = totals_of(account), list(account) if len(account) <= _COLUMNS else []
    whole = sum(totals.values())
    rows = [
        (
            printable(use),
            f"{time / whole:.0%}",
            f"{time:.0f}",
            *[f"{account[name].get(use, 0.0):.0f}" for name in shown],
        )
        for use, time in totals.items()
        if time >= 0.5
    ]
    title = f"Time account, s: robots that never wait would do this work in {metrics['needed_share']:.0%} of the time"
    yield Sheet(title, ("use", "share", "all robots", *shown), tuple(rows))
