"""Runs a site or a shift, and keeps what its program prints."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace

from experiments.records import Tally

from campaign.cases import Case
from campaign.findings import CUT_OFF, JAM, failures
from campaign.runs import run
from campaign.script import Script
from campaign.sites.folders import FolderScript
from campaign.sites.script import SiteScript
from campaign.sites.updates import UpdateScript
from swarm_consensus.simulation.engine import Engine

QUARTERS = ("first", "second", "third", "last")


def tallied(case_of: Callable[[int], Case], code: str, seeds: range) -> Tally:
    """Run one seed. The counts have the deliveries, also by quarter, and whether the run has each kind of finding."""
    (seed,), began, scripts = seeds, time.process_time(), list[Script]()
    case = case_of(seed)

    def script(engine: Engine, _: Case) -> Script:
        scripts.append(case.script(engine, case))
        return scripts[0]

    findings = run(replace(case, script=script))
    failed = failures(findings)
    counts = {"failed": int(bool(failed))} | {e: int(any(each.kind == e for each in findings)) for e in (JAM, CUT_OFF)}
    for each in scripts:
        counts |= {"simulated": round(each.engine.time)}
        if isinstance(each, SiteScript | UpdateScript):
            counts |= {"delivered": len(each.executors.delivered), "charged": round(100.0 * each.judge.gained)}
        if isinstance(each, UpdateScript | FolderScript):
            counts |= {"updates": len(each.updates)}
        if isinstance(each, SiteScript):
            counts |= dict(zip(QUARTERS, each.quarters(), strict=True))
    lines = [[f"seed {seed}: {each}" for each in findings if (each in failed) == fails] for fails in (True, False)]
    return Tally(code, seed, seed + 1, time.process_time() - began, counts, *lines)
