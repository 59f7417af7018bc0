"""Random worlds that mix features and faults keep every guarantee, and resume their work."""

from __future__ import annotations

import os
from dataclasses import replace
from typing import NamedTuple

import pytest
from campaign.cases import Case, case_of, drawn, first_valid
from campaign.findings import JAM, failures
from campaign.runs import run
from campaign.selection import ROWS

IN_CI = ROWS // 2  # seeds; all that cover the pairs of features would take CI past 30 minutes at 2 GHz
# `make release-test` runs the others, and goes on from there. Set the variable to try others.
FIRST_NEW = int(os.environ.get("SWARM_FIRST_SEED", ROWS))
MOST_JAMS = 0.25  # of the runs
# Rounding, which differs between processors, can decide whether one run shows a fault.
RUNS_PER_KNOWN_FAULT = 8


class KnownFault(NamedTuple):
    symptom: str  # part of each finding; any other finding fails the test
    cause: str


class KnownFaultError(Exception):
    """A run has failed as its entry in `KNOWN_FAULTS` says."""


# Faults of the product, by seed. The test of such a seed fails once the fault is repaired, until its entry is removed.
KNOWN_FAULTS: dict[int, KnownFault] = {
    94: KnownFault(
        "not done: delivery",
        "Walls block the radio, and a robot beyond a door needs two linked ones to follow it through. They follow only "
        "while their links block it, turn back in between, and block each other at the door.",
    ),
}
UNHEARD_RETIREMENT = KnownFault(
    "retired without a quorum",
    "A robot that is retired while no other hears it still counts for the quorum. The others stand, although they "
    "know that it is retired, until an operator gives a second, forced order.",
)


def expected_failure(fault: KnownFault):
    return pytest.mark.xfail(reason=fault.cause, raises=KnownFaultError, strict=True)


def marked(seed: int):
    marks = [] if seed < IN_CI else [pytest.mark.release]
    if seed in KNOWN_FAULTS:
        marks.append(expected_failure(KNOWN_FAULTS[seed]))
    return pytest.param(seed, marks=marks)


def report(seed: int, findings: list) -> str:
    repair = f"Shrink it to a world file: python bench/campaigns/mixed.py --shrink {seed}"
    return "\n".join([f"seed {seed}:", *map(str, findings), repair])


def judge(seed: int, case: Case, known: KnownFault | None) -> None:
    """Run the case. The world of a known fault runs again with other noise and interventions until it fails."""
    for offset in range(1 if known is None else RUNS_PER_KNOWN_FAULT):
        found = failures(run(replace(case, seed=case.seed + offset)))
        if found and known is not None and all(known.symptom in each.text for each in found):
            raise KnownFaultError(report(seed, found))
        assert not found, f"run {offset + 1} of {report(seed, found)}"


@pytest.mark.slow
@pytest.mark.parametrize("seed", [marked(seed) for seed in sorted({*range(ROWS), *KNOWN_FAULTS})])
def test_mixed_world_keeps_every_guarantee_and_resumes_its_work(seed: int) -> None:
    judge(seed, case_of(seed), KNOWN_FAULTS.get(seed))


@pytest.mark.slow
@expected_failure(UNHEARD_RETIREMENT)
def test_robots_go_on_without_one_that_is_retired_while_none_hears_it() -> None:
    """The features are listed, since those of a seed change with the table of features."""
    features = (
        "added_robot airtime anywhere blank_disk blocking_walls deaf estimates flocking hostile_commands late_start "
        "latency obstacles one_way_lanes packet_loss parking ramming rectangles redundant_links retirement "
        "short_timeouts shutdown speed_zone"
    )
    judge(27, first_valid(27, frozenset(features.split()), drawn), UNHEARD_RETIREMENT)


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("batch", range(2))
def test_new_mixed_worlds_pass_and_few_end_in_a_jam(batch: int) -> None:
    first = FIRST_NEW + batch * ROWS
    results = {seed: run(case_of(seed)) for seed in range(first, first + ROWS) if seed not in KNOWN_FAULTS}
    failed = [report(seed, failures(found)) for seed, found in results.items() if failures(found)]
    assert not failed, "\n".join(failed)
    jammed = [seed for seed, found in results.items() if any(each.kind == JAM for each in found)]
    assert len(jammed) <= MOST_JAMS * ROWS, jammed
