"""The kind of task that has an area. Its progress is the position along the lanes, which robots divide among them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

import shapely

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fields import point_problems
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.interface.kind import TaskKind
from swarm_consensus.systems.tasks.interface.pricing import Pricing
from swarm_consensus.systems.tasks.interface.site import TaskSite
from swarm_consensus.systems.tasks.model.commands import Bid, Update
from swarm_consensus.systems.tasks.model.parts import PARTS, Ending, OpenTask, Part
from swarm_consensus.systems.tasks.model.schema import TaskSpec
from swarm_consensus.systems.tasks.model.task import EXTENT, StoredTask
from swarm_consensus.systems.tasks.surveys.checks import SurveyChecks, area_in, key_of
from swarm_consensus.systems.tasks.surveys.execution import SurveyExecution
from swarm_consensus.systems.tasks.surveys.form_checks import survey_problems
from swarm_consensus.systems.tasks.surveys.planning.retakes import (
    has_large_gaps,
    named_gaps,
    note_loss,
    note_progress,
    note_return,
)
from swarm_consensus.systems.tasks.surveys.pricing import SurveyPricing

if TYPE_CHECKING:
    from swarm_consensus.systems.tasks.interface.judge import KindJudge


class SurveyKind(TaskKind[SurveyChecks]):
    """A search is a survey that ends with a find."""

    keys = ("survey", "search")
    is_loss_sensitive = True

    def recognises(self, task: StoredTask) -> bool:
        return task.area is not None

    def form_problems(self, spec: TaskSpec, path: str) -> Iterator[str]:
        for key in self.keys_in(spec):
            yield from survey_problems(getattr(spec, key), f"{path}.{key}")
        if spec.search is not None and spec.search.target_m is not None:
            yield from point_problems(f"{path}.search.target_m", spec.search.target_m)

    def simulation_key(self, spec: TaskSpec) -> str:
        return "" if spec.search is None or spec.search.target_m is None else "search.target_m"

    def checks(self, site: TaskSite) -> SurveyChecks:
        return SurveyChecks(site)

    def pricing(self, worker: WorkerContext, checks: SurveyChecks) -> Pricing:
        return SurveyPricing(worker, checks)

    def execution(self, entry: OpenTask, part: Part, worker: WorkerContext, checks: SurveyChecks) -> Execution:
        return SurveyExecution(entry, part, worker, checks)

    def judge(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> KindJudge:
        from swarm_consensus.systems.tasks.surveys.evaluation.judge import SurveyJudge  # noqa: PLC0415

        return SurveyJudge(scenario)

    def objection(self, task: StoredTask) -> str:
        return f"task {task.name!r} must have either stops or an area" if task.stops else ""

    def extent(self, task: StoredTask) -> int:
        return EXTENT

    def stage(self, progress: int) -> int:
        """The position along the lanes changes in every tick, so only renewals report it."""
        return 0

    def won_by(self, bid: Bid, entry: OpenTask, part: Part) -> tuple[int, int] | None:
        """A bid divides a part, unless there are too many. Its holder always keeps the beginning."""
        start, end = part.start, part.end
        if len(entry.parts) + 2 <= PARTS and bid.start < bid.end:
            start, end = bid.start, min(bid.end, end)
        return None if start == part.start and part.robot else (start, end)

    def note_update(self, entry: OpenTask, part: Part, update: Update) -> None:
        if update.progress > part.start:
            note_progress(entry, part, update)

    def outlasts_lease(self, part: Part) -> bool:
        """At worst, another robot covers the same lanes again."""
        return False

    def note_losses(self, entry: OpenTask, update: Update) -> None:
        """Reopen what a lost drone has photographed, and close it again if that drone is back before another has."""
        for robot in update.lost:
            note_loss(entry, robot)
        if update.robot and update.robot in entry.lost:
            note_return(entry, update.robot)

    def ends_with_find(self, task: StoredTask) -> bool:
        return area_in(task).is_search

    def conclusion(self, entry: OpenTask) -> tuple[Ending, str]:
        causes = [entry.why or ("nothing was found" if self.ends_with_find(entry.task) else ""), named_gaps(entry.gaps)]
        return "failed" if entry.why or has_large_gaps(entry) else "done", "; ".join(filter(None, causes))

    def label(self, task: StoredTask) -> str:
        return key_of(area_in(task))

    def outline(self, task: StoredTask) -> list[list[list[float]]]:
        area = area_in(task)
        rings = [ring.tolist() for ring in area.corners]
        if area.width_cm:
            largest = max(shapely.get_parts(area.shape), key=shapely.area)  # a wide corridor may fall into pieces
            rings[0] = shapely.get_coordinates(largest.exterior)[:-1].round(2).tolist()
        return rings


SURVEYS = SurveyKind()
