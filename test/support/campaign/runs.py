"""Simulates a case until its outcome is settled."""

from __future__ import annotations

import traceback
from collections.abc import Callable
from pathlib import Path

from campaign import interventions
from campaign.cases import Case
from campaign.deliveries.executors import Executors
from campaign.draft import CALM_S
from campaign.judge import JAM, SETTLE_S, Finding, GroundTruthJudge
from swarm_consensus.robot.agent import Agent
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop, infrequent_collection
from swarm_consensus.run.options import Options
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.tasks.evaluation.device import TaskExecutor

_CHECK_S = 3.0  # between two evaluations
_JAMMED_S = CALM_S + SETTLE_S + 15.0  # robots that have stood in traffic until then count as jammed


def run(case: Case, make_agent: Callable[..., Agent] = Agent) -> list[Finding]:
    """Return the first violations, or else the work that has not resumed by the end. An exception is a finding too."""
    scenario = case.scenario
    try:
        engine = make_engine(Options(scenario, seed=case.seed), scenario)
        with infrequent_collection():
            return _until_settled(case, engine, make_agent)
    except Exception as error:
        where = traceback.extract_tb(error.__traceback__)[-1]
        return [Finding("exception", f"{error!r} in {Path(where.filename).name}:{where.lineno}")]


def failures(findings: list[Finding]) -> list[Finding]:
    return [each for each in findings if each.kind != JAM]


def _slow_executors(engine: Engine, seed: int) -> Executors | None:
    """Let actions take time and move physical loads. No operator helps here, so they fail only with the power."""
    for device in [each for each in engine.devices if isinstance(each, TaskExecutor)]:
        executors = Executors(engine, seed, longest=2.0, sensors=1.0)
        device.callback = executors.answer
        return executors
    return None


def _until_settled(case: Case, engine: Engine, make_agent: Callable[..., Agent]) -> list[Finding]:
    judge = GroundTruthJudge(engine)
    if "one_way_links" in case.interventions:
        engine.outages += interventions.one_way_links(engine, case.seed)
    overruns = interventions.late_ticks(engine, case.seed) if "late_ticks" in case.interventions else None
    commands = interventions.HostileCommands(engine, case.seed) if "hostile_commands" in case.interventions else None
    loop = TickLoop(engine, make_agent=make_agent, overruns=overruns)
    executors = _slow_executors(engine, case.seed)
    next_check = CALM_S + SETTLE_S + 1.0
    while True:
        outputs = loop.step(commands and commands.inputs())
        if executors is not None:
            executors.step([output and output.status for output in outputs])
            if executors.findings:
                return executors.findings[:1]
        if engine.time >= next_check or engine.done or engine.world.contacts:
            next_check += _CHECK_S
            violations, pending = judge.findings()
            is_jammed = engine.time >= _JAMMED_S and not failures(pending)
            if violations or not pending or is_jammed or engine.done:
                return violations or pending
