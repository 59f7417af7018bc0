"""The system for deliveries, surveys and searches."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.tasks.model.schema import StopSpec, TaskSpec


class TasksSystem(System):
    world_keys = {"tasks": list[TaskSpec]}

    def uses_log(self) -> bool:
        return True

    def __init__(self) -> None:
        self._settings: Any = None  # of the last scenario, which all its robots share

    def check_sizes(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.tasks.checks import count_problems

        return count_problems(scenario)

    def check(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.tasks.checks import problems

        return problems(scenario)

    def check_paths(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.tasks.checks import path_problems

        return path_problems(scenario)

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        from swarm_consensus.systems.tasks.component import TasksComponent, TasksConfig

        if self._settings is None or self._settings.scenario is not scenario:
            self._settings = TasksConfig(scenario)
        return Equipment(TasksComponent, self._settings)

    def devices(self, site: Any) -> Iterator[Any]:
        from swarm_consensus.systems.tasks.evaluation.device import TaskExecutor
        from swarm_consensus.systems.tasks.surveys.evaluation.simulated_cameras import SimulatedCameras

        yield TaskExecutor(site)
        yield SimulatedCameras(site)

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.tasks.evaluation.judge import TasksJudge

        yield TasksJudge(scenario, robots, tell)
        yield from self.status_judges(scenario, robots)

    def status_judges(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> Iterator[Any]:
        """Yield the evaluators that need no ground truth, and so also serve flight records."""
        from swarm_consensus.systems.tasks.deliveries.shift import ShiftJudge
        from swarm_consensus.systems.tasks.evaluation.timeline import TimelineJudge
        from swarm_consensus.systems.tasks.surveys.evaluation.picture_judge import PictureJudge

        yield PictureJudge(scenario, [robot.model.dims == 3 for robot in robots])
        yield ShiftJudge(scenario, [robot.name for robot in robots], speeds=[robot.speed for robot in robots])
        yield TimelineJudge(scenario, robots)

    def sheets(self, metrics: Mapping[str, Any]) -> Iterable[Any]:
        from swarm_consensus.systems.tasks.deliveries.shift import sheets
        from swarm_consensus.systems.tasks.deliveries.time_account import account_sheets
        from swarm_consensus.systems.tasks.surveys.evaluation.picture_judge import picture_sheets

        return [*picture_sheets(metrics), *sheets(metrics), *account_sheets(metrics)]

    def forecasts(self, scenario: Scenario) -> Iterator[str]:
        from swarm_consensus.systems.tasks.board.validation import TaskValidator
        from swarm_consensus.systems.tasks.deliveries.capacity import bottleneck
        from swarm_consensus.systems.tasks.surveys.forecast import forecasts
        from swarm_consensus.systems.tasks.surveys.kind import SURVEYS

        validator = TaskValidator(scenario)
        yield from bottleneck(validator.site)
        yield from forecasts(validator.checks_of(SURVEYS), validator.parse)

    def files(self, scenario: Scenario, series: Mapping[str, Any]) -> Mapping[str, str]:
        from swarm_consensus.systems.tasks.surveys.geotagging.picture_files import picture_files

        return picture_files(scenario, series)

    def summary(self, scenario: Scenario) -> Iterator[str]:
        if count := len(scenario.tasks):
            yield f"{count} tasks" if count > 1 else f"{count} task"

    def pictures(self, scenario: Scenario, series: Mapping[str, Any]) -> tuple[str, Sequence[Any]]:
        from swarm_consensus.systems.tasks.evaluation.plots import pictures

        return pictures(scenario, series)

    def read_status(self, entries: Mapping[str, str]) -> Iterable[Any]:
        from swarm_consensus.systems.tasks.model.status import read

        return read(entries)

    def describe_entry(self, machine: str, data: bytes) -> str:
        from swarm_consensus.systems.tasks.board.listing import describe
        from swarm_consensus.systems.tasks.model.texts import printable

        return printable(describe(machine, data))

    def order_data(self, scenario: Scenario, command: Any) -> bytes:
        from swarm_consensus.systems.tasks.board.signed import cancellation, redirection, submission
        from swarm_consensus.systems.tasks.board.validation import TaskValidator
        from swarm_consensus.systems.tasks.model.task import StoredTask, stop_of

        if command.order == "cancel":
            return cancellation(command.task).data
        if command.order == "redirect":
            return redirection(StoredTask(command.task, (stop_of(StopSpec(command.goal_m, place=command.place)),))).data
        return submission(TaskValidator(scenario).parse(next(e for e in scenario.tasks if e.name == command.task))).data


SYSTEM = TasksSystem()
