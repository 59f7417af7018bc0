"""Accounts for every second of each robot that serves stops, from its statuses. It shows a user the largest loss."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Container, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import Any

from swarm_consensus.evaluation.judge import Sheet
from swarm_consensus.robot.messages import Status
from swarm_consensus.safety.limits import SpeedRule, kind_of_label
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.model.texts import printable

USES = ("driving", "waiting", "acting", "charging", "idle", "off")  # of a robot's time
_USE_OF = {"travelling": "driving", "surveying": "driving", "staying": "acting", "paused": "waiting"}
_IN_TRAFFIC = (Reason.WAITING, Reason.BLOCKED, Reason.GIVING_WAY)
DRIVING, DOCKING = "driving at full speed", "docking"
_NEEDED = (DRIVING, DOCKING, "acting")  # also by a robot that never waits
_WITHOUT_WORK = ("charging", "idle", "off")
_QUEUE = 5.0  # m from its stop, within which a robot that waits for another is in the queue there
_COLUMNS = 8  # most robots that the table shows one by one


class TimeAccount:
    """A second at 40 % of the speed limit counts as 0.4 s at full speed, and as 0.6 s that were lost to its cause.

    A sample lasts `period`, s. `speeds` are the robots' limits, m/s; a robot without one never counts as slowed.
    """

    def __init__(self, scenario: Scenario, period: float, speeds: Sequence[float]) -> None:
        self._period = period
        self._speeds = speeds
        self._zones = {f"zone {zone.name}" for zone in scenario.zones}  # as a status names them
        self._seconds = defaultdict[int, defaultdict[tuple[str, str], float]](lambda: defaultdict(float))
        self._workers: set[int] = set()  # the robots that have held a task with stops

    def add_off(self, robot: int) -> None:
        self._seconds[robot]["off", "off"] += self._period

    def add(self, robot: int, status: Status, report: TaskStatus, names: Container[str]) -> tuple[str, str]:
        """Book a sample by its use and by its row in the account, and return its `use_of`. `names` is the roster."""
        seconds, (use, cause) = self._seconds[robot], use_of(status, report)
        if report.task is not None and report.task.stops:
            self._workers.add(robot)
        if use == "driving" and status.speed_rule is not SpeedRule.CORRIDOR:
            share = min((status.speed or 0.0) / self._speeds[robot], 1.0) if robot < len(self._speeds) else 1.0
            seconds[use, DRIVING] += share * self._period
            seconds[use, f"slowed by {_slowing(status)}"] += (1.0 - share) * self._period
        elif use == "waiting":
            seconds[use, self._wait(status, report, cause, names)] += self._period
        else:
            seconds[use, DOCKING if use == "driving" else use] += self._period
        return use, cause

    def _wait(self, status: Status, report: TaskStatus, cause: str, names: Container[str]) -> str:
        if cause in self._zones:
            return f"queued at {cause}"
        if cause not in names:
            return f"held up by {cause}"
        for stop in report.task.stops[report.progress :][:1] if report.task else ():
            if math.dist(stop.place()[:2], status.reference[:2]) < _QUEUE:
                return f"queued at {stop.name or 'a stop'}"
        return "giving way"

    def shares(self) -> Iterator[dict[str, float]]:
        """Yield the share of each of `USES` in each robot's time."""
        for seconds in self._seconds.values():
            whole = sum(seconds.values())
            yield {use: round(sum([t for key, t in seconds.items() if key[0] == use]) / whole, 3) for use in USES}

    def metrics(self, names: Sequence[str]) -> dict[str, Any]:
        account = {
            names[robot]: {row: round(time, 1) for (_, row), time in self._seconds[robot].items() if time >= 0.05}
            for robot in sorted(self._workers)
        }
        totals = totals_of(account)
        at_work = sum([time for use, time in totals.items() if use not in _WITHOUT_WORK])
        if not at_work:
            return {}
        needed = sum([totals.get(use, 0.0) for use in _NEEDED])
        return {"time_account_s": account, "needed_share": round(needed / at_work, 3)}


def use_of(status: Status, report: TaskStatus) -> tuple[str, str]:
    """Return one of `USES`, and what the robot waits for."""
    use = _USE_OF.get(report.activity, report.activity)
    if use not in ("driving", "waiting"):
        return use, ""
    if status.reason in _IN_TRAFFIC:
        silent = ", which was silent" if status.detail in status.lost else ""
        return "waiting", f"{status.detail or 'traffic'}{silent}"
    if status.is_stopped:
        return "waiting", f"a stop: {status.reason.value}"
    if report.activity == "paused":
        return "waiting", "an order"
    if use == "waiting":
        return use, "the log"
    return use, ""


def _slowing(status: Status) -> str:
    if status.speed_rule is not SpeedRule.NONE:
        return str(status.speed_rule.value)
    return _slowing_limits(status.active)


@lru_cache(maxsize=256)
def _slowing_limits(labels: tuple[str, ...]) -> str:
    kinds = set(map(kind_of_label, labels))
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
    yield Sheet(title, ("use", "share", "total", *shown), tuple(rows))
