"""One seed: an operator interferes until the calm, most often during an action, and then does what the alarms ask."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from random import Random

from campaign.cases import Case
from campaign.deliveries.depots import CALM_S, draw_depot
from campaign.deliveries.executors import Executors
from campaign.judge import JAM, Finding
from swarm_consensus import InputError
from swarm_consensus.robot.messages import Status
from swarm_consensus.run.api.tasks import TaskRequests
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop, infrequent_collection
from swarm_consensus.run.options import Options
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.tasks.model.status import TaskStatus

FINISHED = 4  # every so many seeds run until all work is done; the others end soon after the calm
_AFTER_S = 15.0
_ENDED = ("done", "failed", "cancelled")
_ROUND_S = 2.0  # between two looks of the operator
_PATIENCE_S = 10.0  # before the operator repeats an order


class Operator:
    def __init__(self, engine: Engine, desk: TaskRequests, executors: Executors, seed: int) -> None:
        self._engine, self._desk, self._executors, self._rng = engine, desk, executors, Random(f"{seed} operator")
        self._names = [robot.name for robot in engine.robots]
        self._rates = {kind: self._rng.choice([0.0, 0.01, 0.03]) for kind in ("cancel", "redirect", "suspend")}  # 1/s
        self._helped: dict[str, float] = {}  # by robot: when, s
        executors.failing = self._rng.choice([0.0, 0.15, 0.4])
        executors.broken = set(self._rng.sample(self._names, self._rng.choice([0, 0, 1])))

    def interfere(self) -> None:
        scenario, rng, running = self._engine.scenario, self._rng, list(self._executors.running.values())
        share = (10.0 if running else 1.0) / scenario.control.rate_hz
        for kind in [kind for kind, rate in self._rates.items() if rng.random() < rate * share]:
            request = rng.choice(running).request if running else None
            task = request.task if request else rng.choice(scenario.tasks).name
            with suppress(InputError):  # the task is not open, or the robot is off
                if kind == "cancel":
                    self._desk.cancel(task)
                elif kind == "redirect":
                    self._desk.redirect(task, rng.choice([each.name for each in scenario.places if not each.parking]))
                else:
                    self._desk.order(kind, self._names.index(request.robot if request else rng.choice(self._names)))

    def help(self, statuses: Sequence[Status]) -> bool:
        """Repair the lifts, and answer each robot's status. Return whether nothing is left to do."""
        executors, now, reports = self._executors, self._engine.time, [e.report_of(TaskStatus) for e in statuses]
        executors.failing, executors.broken = 0.0, set()
        for index, (robot, report) in enumerate(zip(self._names, reports, strict=True)):
            if now < self._helped.get(robot, 0.0) + _PATIENCE_S:
                continue
            if report.out_of_service:
                self._helped[robot] = now
                self._desk.order("reinstate", index)
            elif "order empty" in report.alarm:
                self._helped[robot] = now
                self._take_off(robot)
        is_busy = executors.running or any(each.alarm or each.out_of_service or each.load for each in reports)
        return not is_busy and all(row.state in _ENDED for row in self._desk.rows())

    def _take_off(self, robot: str) -> None:
        """Have the robot put its load down, or take it off by hand."""
        load = self._executors.decks.get(robot)
        earlier = [row.state for row in self._desk.rows() if row.name == f"return_{load}"]
        if load and not earlier and self._rng.random() < 0.5:
            stops = [{"place": "shelf_1", "action": "unload"}]
            self._desk.submit({"name": f"return_{load}", "robots": [robot], "stops": stops, "data": {"load": load}})
        elif all(state in _ENDED for state in earlier):
            self._executors.decks.pop(robot, None)
            self._desk.order("empty", self._names.index(robot))


def run(seed: int) -> list[Finding]:
    """Return the first violation, or else a jam if work remains at the end."""
    scenario = Case(draw_depot(seed), seed).scenario
    engine = make_engine(Options(scenario, seed=seed), scenario)
    loop, executors = TickLoop(engine), Executors(engine, seed)
    desk = TaskRequests(loop, executors.answer)
    operator, next_round = Operator(engine, desk, executors, seed), CALM_S
    with infrequent_collection():
        while not engine.done:
            desk.hand_over()
            statuses = [output and output.status for output in loop.step()]
            executors.step(statuses)
            if findings := [Finding("contact", str(each)) for each in engine.world.contacts] or executors.findings:
                return findings[:1]
            if engine.time < CALM_S:
                operator.interfere()
            elif engine.time >= next_round:
                next_round += _ROUND_S
                if operator.help(statuses) or (seed % FINISHED and engine.time >= CALM_S + _AFTER_S):
                    return _undelivered(desk, executors)
    waiting = [f"{row.name} is {row.state}" for row in desk.rows() if row.state not in _ENDED]
    return _undelivered(desk, executors) or [Finding(JAM, "; ".join([*waiting, *[each.text for each in statuses]]))]


def _undelivered(desk: TaskRequests, executors: Executors) -> list[Finding]:
    done = [row.name for row in desk.rows() if row.state == "done" and row.name.startswith("order")]
    return [Finding("empty_delivery", f"{name} is done") for name in done if name not in executors.delivered]
