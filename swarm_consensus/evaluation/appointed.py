"""Selects the evaluators that a scenario needs, and reports behaviours that failed."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from swarm_consensus.evaluation.airtime import AirtimeJudge
from swarm_consensus.evaluation.assumptions import AssumptionJudge
from swarm_consensus.evaluation.body_series import BodyJudge
from swarm_consensus.evaluation.extensions import evaluation_extensions
from swarm_consensus.evaluation.fleet import HandlingJudge, SidesJudge
from swarm_consensus.evaluation.judge import Expectation, Judge, Tell
from swarm_consensus.evaluation.landings import SortieJudge
from swarm_consensus.evaluation.law import LawJudge
from swarm_consensus.evaluation.law_causes import CauseJudge
from swarm_consensus.evaluation.law_logs import LoggedValueJudge
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.systems import systems_of
from swarm_consensus.simulation.record import TickRecord

MOST = 3  # maximum number of failures reported


class FaultJudge(Judge):
    """Records each distinct behaviour failure, with the first robot and time. An internal error fails the run."""

    def __init__(self, robots: Sequence[PlacedRobot]) -> None:
        self._names = [robot.name for robot in robots]
        self._found: dict[str, tuple[str, float]] = {}
        self._internal_error = ""  # the first

    def look(self, record: TickRecord) -> None:
        for name, status in zip(self._names, record.status, strict=True):
            if status is not None and status.faulty:
                self._found.setdefault(status.mode, (name, record.time))
            if status is not None and status.internal_error and not self._internal_error:
                self._internal_error = f"{name} at {record.time:.2f} s: {status.internal_error}"

    def findings(self) -> Iterator[Expectation]:
        if self._internal_error:
            yield Expectation("internal_errors", "none", "at least one", False, self._internal_error)

    def notes(self) -> Iterator[str]:
        for fault, (name, time) in list(self._found.items())[:MOST]:
            yield f"{name} stopped at {time:.2f} s: {fault}"


def motion_judges(scenario: Scenario, robots: Sequence[PlacedRobot]) -> tuple[Judge, ...]:
    """Return the evaluators that record the bodies and a motion law, in a simulation and in a real sortie."""
    return (
        BodyJudge(len(robots)),
        LawJudge(scenario, robots),
        CauseJudge(scenario, robots),
        LoggedValueJudge(len(robots)),
    )


def judges_of(scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> tuple[Judge, ...]:
    """Return the evaluators of a validated scenario in verdict order; they report events to `tell`."""
    expect = scenario.expect
    judges: list[Judge] = [FaultJudge(robots), *motion_judges(scenario, robots)]
    if scenario.power_faults or scenario.control.starts == "anywhere":
        judges.append(HandlingJudge(robots, tell))
    if scenario.radio.rate_mbit_s is not None:
        judges.append(AirtimeJudge([robot.name for robot in robots], scenario.control.rate_hz))
    if expect.one_side_moves is not None:
        judges.append(SidesJudge(scenario, robots))
    if expect.covered_within_m or expect.coverage_rms_m:
        from swarm_consensus.evaluation.coverage import CoverageJudge  # noqa: PLC0415 - scipy takes long to load

        judges.append(CoverageJudge(scenario))
    is_exploring = expect.explored_share is not None or scenario.mission.behaviour == "explore"
    if is_exploring and any(robot.model.scanners for robot in robots):
        from swarm_consensus.evaluation.exploration import ScannedArea  # noqa: PLC0415 - as above
        from swarm_consensus.evaluation.explorer_account import ExplorerAccount  # noqa: PLC0415 - as above

        area = ScannedArea(scenario, robots)
        judges += [area, ExplorerAccount(scenario, robots, area)]
    elif expect.explored_share is not None:
        from swarm_consensus.evaluation.exploration import Exploration  # noqa: PLC0415 - as above

        judges.append(Exploration(scenario))
    if scenario.pedestrians:
        from swarm_consensus.evaluation.pedestrians import PedestrianJudge  # noqa: PLC0415 - most worlds have none

        judges.append(PedestrianJudge(scenario, robots, tell))
    judges.append(AssumptionJudge(scenario, robots, tell))
    if any(robot.model.dims == 3 for robot in robots):
        judges.append(SortieJudge(scenario, robots, tell))
    for extension in evaluation_extensions(scenario):
        judges += extension.judges(scenario, robots, tell)
    for system in systems_of(scenario):
        judges += system.judges(scenario, robots, tell)
    return tuple(judges)
