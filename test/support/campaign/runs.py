"""Simulates a case until its outcome is settled. The pairwise campaign and all searches use this loop."""

from __future__ import annotations

import traceback
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from campaign.cases import Case
from campaign.findings import Finding, failures
from campaign.judge import GroundTruthJudge
from swarm_consensus.robot.agent import Agent
from swarm_consensus.run.garbage import infrequent_collection
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.simulation.engine import Engine

_CHECK_S = 3.0  # between two evaluations


def run(case: Case, make_agent: Callable[..., Agent] | None = None) -> list[Finding]:
    """Return the first violations, or else the work that has not resumed by the end. An exception is a finding too."""
    _ = case.scenario  # an invalid world is a fault of the caller, not a finding
    try:
        engine = case.make_engine()
        with closing(engine.world), infrequent_collection():
            return _until_settled(case, engine, make_agent or case.make_agent)
    except Exception as error:
        where = traceback.extract_tb(error.__traceback__)[-1]
        return [Finding("exception", f"{error!r} in {Path(where.filename).name}:{where.lineno}")]


def _until_settled(case: Case, engine: Engine, make_agent: Callable[..., Agent]) -> list[Finding]:
    script = case.script(engine, case)
    judge = GroundTruthJudge(engine, script.calm_s, script.settle_s, script.duties, script.history_s)
    loop = TickLoop(engine, make_agent=make_agent, overruns=script.overruns)
    script.begin(loop)
    next_check = script.calm_s + script.settle_s + 1.0
    contacts = 0  # that have been judged; a touch at a station may be intended
    while True:
        outputs = loop.step(script.before_tick())
        script.after_tick([output and output.status for output in outputs])
        is_last = engine.done or script.findings or script.is_over()
        is_due = engine.time >= next_check and not script.is_busy()
        if not (is_last or is_due or len(engine.world.contacts) > contacts):
            continue
        contacts = len(engine.world.contacts)
        violations, pending = judge.findings()
        if violations or script.findings:
            return violations + script.findings[:1]
        if not (is_last or is_due):
            continue
        pending = script.remaining(pending)
        is_jammed = engine.time >= script.jammed_s and not failures(pending)
        if is_last or is_jammed or not pending:
            return pending
        next_check = engine.time + _CHECK_S
