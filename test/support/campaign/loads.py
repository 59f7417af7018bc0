"""The script of worlds whose tasks move physical loads."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from campaign.executors import Executors
from campaign.findings import Finding
from campaign.script import Script
from swarm_consensus.robot.messages import Status
from swarm_consensus.run.api.tasks import TaskRequests
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.simulation.engine import Engine

if TYPE_CHECKING:
    from campaign.cases import Case


class LoadHandling(Script):
    """Actions take time and move physical loads. Unless a subclass breaks them, they fail only with the power."""

    longest_action_s = 2.0
    load_sensors = 1.0  # probability that the executors' answers say what is on board

    def __init__(self, engine: Engine, case: Case) -> None:
        super().__init__(engine, case)
        self.executors = Executors(engine, case.seed, self.longest_action_s, self.load_sensors)
        self.findings = self.executors.findings
        self._deliveries = {task.name for task in engine.scenario.tasks if any(stop.action for stop in task.stops)}

    def begin(self, loop: TickLoop) -> None:
        if self.engine.scenario.tasks:
            self.desk = TaskRequests(loop, self.executors.answer)

    def after_tick(self, statuses: Sequence[Status | None]) -> None:
        super().after_tick(statuses)
        if not self.engine.scenario.tasks:
            return
        self.executors.step(statuses)
        undelivered = self._deliveries - self.executors.delivered
        for row in self.desk.rows() if undelivered else ():
            if row.state == "done" and row.name in undelivered:
                self.findings.append(Finding("empty_delivery", f"{row.name} is done, at {self.engine.time:.1f} s"))
