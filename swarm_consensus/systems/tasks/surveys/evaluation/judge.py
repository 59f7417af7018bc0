"""Judges surveys and searches by what the robots' bodies have covered, and their cameras have photographed."""

from __future__ import annotations

from collections.abc import Container, Iterator, Mapping
from dataclasses import dataclass, field
from itertools import islice
from typing import Any

import numpy as np

from swarm_consensus.evaluation.judge import Expectation
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.scenario import Scenario
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.systems.tasks.interface.judge import KindJudge
from swarm_consensus.systems.tasks.model.parts import TaskOutcome
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.model.task import StoredTask, SurveyArea
from swarm_consensus.systems.tasks.surveys.evaluation.coverage import SurveyCoverage
from swarm_consensus.systems.tasks.surveys.evaluation.overlap import OverlapGrid
from swarm_consensus.systems.tasks.surveys.evaluation.simulated_cameras import TruePicture

COVERED = 0.85  # least covered share of a survey that counts as done; ``expect.covered_share`` asks for more
SHOWN_SURVEYS = 8  # whose coverage is in the series


@dataclass(slots=True)
class _SurveyTruth:
    """What has really happened to a survey."""

    name: str
    area: SurveyArea
    coverage: SurveyCoverage
    pictures: list[tuple[int, float, float, float]] = field(default_factory=list)  # robot, x, y and heading
    must_be_complete: bool = True  # it has not been cancelled, and no find has ended it


class SurveyJudge(KindJudge):
    def __init__(self, scenario: Scenario) -> None:
        self._scenario = scenario
        self._truths: dict[int, _SurveyTruth] = {}  # by number
        self._photographed: list[float] = []  # share of each done survey that has the requested overlap

    def watch(self, robot: int, task: StoredTask, report: TaskStatus, record: TickRecord) -> Mapping[int, str]:
        if report.number not in self._truths:
            assert task.area is not None
            self._truths[report.number] = _SurveyTruth(task.name, task.area, SurveyCoverage(task.area, self._scenario))
        truth, position = self._truths[report.number], record.truth.position[robot]
        truth.coverage.add(robot, position, report.activity == "surveying")
        if any(each.robot == robot for each in record.observed(TruePicture)):
            x, y = position[:2].tolist()
            truth.pictures.append((robot, x, y, heading_of(record.truth.orientation[robot])))
        return {}

    def is_done(self, number: int, lost: Container[int]) -> bool:
        """A survey with triggers needs its pictures, and those on a lost drone do not count."""
        truth = self._truths[number]
        if not truth.area.trigger_cm:
            return truth.coverage.covered_share >= COVERED
        grid = OverlapGrid(truth.area, self._scenario)
        grid.replace([(x, y, heading) for robot, x, y, heading in truth.pictures if robot not in lost])
        self._photographed.append(grid.share)
        return grid.share >= COVERED

    def end(self, outcome: TaskOutcome) -> None:
        truth = self._truths[outcome.number]
        truth.must_be_complete = outcome.ending != "cancelled" and outcome.place is None
        truth.pictures.clear()

    def _counted(self) -> list[_SurveyTruth]:
        return [each for each in self._truths.values() if each.must_be_complete]

    def findings(self) -> Iterator[Expectation]:
        least = self._scenario.expect.covered_share
        if least is not None:
            share, name = min([(each.coverage.covered_share, each.name) for each in self._counted()], default=(0.0, ""))
            yield Expectation("covered_share", f"at least {least:.1%}", f"{share:.1%}", share >= least, name)

    def metrics(self) -> dict[str, Any]:
        coverages, found = [each.coverage for each in self._counted()], dict[str, Any]()
        if coverages:
            found["covered_share"] = min(each.covered_share for each in coverages)
            found["repeated_share"] = max(each.repeated_share for each in coverages)
            found["survey_altitude_error_m"] = max(each.altitude_error for each in coverages)
        if self._photographed:
            found["photographed_share"] = min(self._photographed)
        return found

    def series(self) -> dict[str, Any]:
        found: dict[str, Any] = {}
        for index, truth in enumerate(islice(self._truths.values(), SHOWN_SURVEYS)):
            counts, bounds = truth.coverage.picture()
            key = f"coverage_{index}"
            found |= {key: counts, f"{key}_bounds": np.array(bounds), f"{key}_name": np.array(truth.name)}
        return found
