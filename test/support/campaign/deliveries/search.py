"""One seed: an operator interferes until the calm, most often during an action, and then does what the alarms ask."""

from __future__ import annotations

import math
from collections.abc import Sequence
from contextlib import suppress
from random import Random

from campaign.cases import Case
from campaign.deliveries.depots import CALM_S, draw_depot
from campaign.findings import JAM, Finding
from campaign.judge import with_guarantees
from campaign.loads import LoadHandling
from campaign.script import SILENT_S
from swarm_consensus import InputError
from swarm_consensus.robot.messages import ExternalInput, Status
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.tasks.model.status import TaskStatus

FINISHED = 4  # every so many seeds run until all work is done; the others end soon after the calm
_AFTER_S = 16.0
_ENDED = ("done", "failed", "cancelled")
_ROUND_S = 2.0  # between two looks of the operator
_PATIENCE_S = 10.0  # before the operator repeats an order


def delivery_case(seed: int) -> Case:
    return Case(with_guarantees(draw_depot(seed)), seed, script=Operator)


class Operator(LoadHandling):
    calm_s = CALM_S
    jammed_s = math.inf
    longest_action_s = 4.0
    load_sensors = 0.6

    def __init__(self, engine: Engine, case: Case) -> None:
        super().__init__(engine, case)
        self._rng = Random(f"{case.seed} operator")
        self._names = [robot.name for robot in engine.robots]
        self._rates = {kind: self._rng.choice([0.0, 0.01, 0.03]) for kind in ("cancel", "redirect", "suspend")}  # 1/s
        self._helped: dict[str, float] = {}  # by robot: when, s
        self._next_round = CALM_S
        self._open: list[str] = []  # what was left to do at the operator's last look
        self.executors.failing = self._rng.choice([0.0, 0.15, 0.4])
        self.executors.broken = set(self._rng.sample(self._names, self._rng.choice([0, 0, 1])))

    def before_tick(self) -> dict[int, ExternalInput]:
        self.desk.hand_over()
        return {}

    def after_tick(self, statuses: Sequence[Status | None]) -> None:
        super().after_tick(statuses)
        if self.engine.time < CALM_S:
            self._interfere()
        elif self.engine.time >= self._next_round:
            self._next_round += _ROUND_S
            self._help([status.report_of(TaskStatus) for status in statuses])
            self._open = self._open_work(statuses)

    def is_busy(self) -> bool:
        return bool(self._open)

    def is_over(self) -> bool:
        """A robot that has only just set off is watched until it must have moved."""
        now = self.engine.time
        sets_off = not self._open and any(0.0 < now - each < SILENT_S for each in self.explained_s)
        return self.seed % FINISHED != 0 and now >= CALM_S + _AFTER_S and not sets_off

    def remaining(self, pending: list[Finding]) -> list[Finding]:
        if not self._open:
            return pending
        return [] if self.is_over() else [Finding(JAM, "; ".join(self._open)), *pending]

    def _open_work(self, statuses: Sequence[Status]) -> list[str]:
        found = [f"{row.name} is {row.state}" for row in self.desk.rows() if row.state not in _ENDED]
        for robot, status in zip(self._names, statuses, strict=True):
            report = status.report_of(TaskStatus)
            if robot in self.executors.running or report.alarm or report.out_of_service or report.load:
                found.append(f"{robot}: {status.text}")
        return found

    def _interfere(self) -> None:
        scenario, rng, running = self.engine.scenario, self._rng, list(self.executors.running.values())
        share = (10.0 if running else 1.0) / scenario.control.rate_hz
        for kind in [kind for kind, rate in self._rates.items() if rng.random() < rate * share]:
            request = rng.choice(running).request if running else None
            task = request.task if request else rng.choice(scenario.tasks).name
            with suppress(InputError):  # the task is not open, or the robot is off
                if kind == "cancel":
                    self.desk.cancel(task)
                elif kind == "redirect":
                    self.desk.redirect(task, rng.choice([each.name for each in scenario.places if not each.parking]))
                else:
                    self.desk.order(kind, self._names.index(request.robot if request else rng.choice(self._names)))

    def _help(self, reports: Sequence[TaskStatus]) -> None:
        """Repair the lifts, and answer each robot's status."""
        now = self.engine.time
        self.executors.failing = 0.0
        self.executors.broken = set()
        for index, (robot, report) in enumerate(zip(self._names, reports, strict=True)):
            if now < self._helped.get(robot, 0.0) + _PATIENCE_S:
                continue
            if report.out_of_service:
                self._helped[robot] = now
                self.desk.order("reinstate", index)
            elif "order empty" in report.alarm:
                self._helped[robot] = now
                self._take_off(robot)

    def _take_off(self, robot: str) -> None:
        """Have the robot put its load down, or take it off by hand."""
        load = self.executors.decks.get(robot)
        earlier = [row.state for row in self.desk.rows() if row.name == f"return_{load}"]
        if load and not earlier and self._rng.random() < 0.5:
            stops = [{"place": "shelf_1", "action": "unload"}]
            self.desk.submit({"name": f"return_{load}", "robots": [robot], "stops": stops, "data": {"load": load}})
        elif all(state in _ENDED for state in earlier):
            self.executors.decks.pop(robot, None)
            self.desk.order("empty", self._names.index(robot))
