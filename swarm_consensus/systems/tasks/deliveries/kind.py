"""The kind of task that has stops. Its progress is the number of stops that have been served."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.tasks.deliveries.checks import DeliveryChecks, stop_problems
from swarm_consensus.systems.tasks.deliveries.execution import DeliveryExecution
from swarm_consensus.systems.tasks.deliveries.pricing import DeliveryPricing
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.interface.kind import TaskKind
from swarm_consensus.systems.tasks.interface.pricing import Pricing
from swarm_consensus.systems.tasks.interface.site import TaskSite
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.schema import TaskSpec
from swarm_consensus.systems.tasks.model.task import StoredTask

if TYPE_CHECKING:
    from swarm_consensus.systems.tasks.interface.judge import KindJudge


class DeliveryKind(TaskKind[DeliveryChecks]):
    keys = ("stops",)

    def recognises(self, task: StoredTask) -> bool:
        return task.area is None and bool(task.stops)

    def form_problems(self, spec: TaskSpec, path: str) -> Iterable[str]:
        return stop_problems(spec.stops, path)

    def checks(self, site: TaskSite) -> DeliveryChecks:
        return DeliveryChecks(site)

    def pricing(self, worker: WorkerContext, checks: DeliveryChecks) -> Pricing:
        return DeliveryPricing(worker, checks)

    def execution(self, entry: OpenTask, part: Part, worker: WorkerContext, checks: DeliveryChecks) -> Execution:
        return DeliveryExecution(entry, part, worker, checks)

    def judge(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> KindJudge:
        from swarm_consensus.systems.tasks.deliveries.judge import DeliveryJudge  # noqa: PLC0415

        return DeliveryJudge(scenario, robots)

    def objection(self, task: StoredTask) -> str:
        return "" if task.stops else f"task {task.name!r} must have either stops or an area"

    def extent(self, task: StoredTask) -> int:
        return len(task.stops)


DELIVERIES = DeliveryKind()
