"""Runs a survey, and keeps what its program prints."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace

from experiments.records import Tally

from campaign.cases import Case
from campaign.findings import failures
from campaign.runs import run
from campaign.script import Script
from campaign.surveys.search import WindyDay
from swarm_consensus.simulation.engine import Engine

SPARE = 0.1  # of the charge, that a drone should have at most beyond its reserve after a return for its battery


def tallied(case_of: Callable[[int], Case], code: str, seeds: range) -> Tally:
    """Run one seed. In wind, the counts have the returns for a battery, and the per cent that they have left unused."""
    (seed,), began, scripts = seeds, time.process_time(), list[Script]()
    case = case_of(seed)

    def script(engine: Engine, _: Case) -> Script:
        scripts.append(case.script(engine, case))
        return scripts[0]

    findings = run(replace(case, script=script))
    failed = failures(findings)
    spare = [share for each in scripts if isinstance(each, WindyDay) for share in each.surpluses]
    counts = {"failed": int(bool(failed)), "jammed": int(bool(findings) and not failed), "returns": len(spare)}
    counts |= {"unused": round(100.0 * sum(spare)), "early": sum(each > SPARE + 1e-6 for each in spare)}
    lines = [[f"seed {seed}: {each}" for each in findings if (each in failed) == fails] for fails in (True, False)]
    return Tally(code, seed, seed + 1, time.process_time() - began, counts, *lines)
