"""Random worlds that mix features and faults keep every guarantee, and resume their work."""

from __future__ import annotations

import os

import pytest
from campaign.cases import Case, case_of
from campaign.judge import JAM
from campaign.runs import failures, run
from campaign.selection import ROWS

# `make release-test` goes on from CI's seeds. Set the variable to try others.
FIRST_NEW = int(os.environ.get("SWARM_FIRST_SEED", ROWS))
MOST_JAMS = 0.25  # of the runs


def report(seed: int, findings: list) -> str:
    repair = f"Shrink it to a world file: python bench/campaigns/mixed.py --shrink {seed}"
    return "\n".join([f"seed {seed}:", *map(str, findings), repair])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(ROWS))
def test_mixed_world_keeps_every_guarantee_and_resumes_its_work(seed: int) -> None:
    found = failures(run(case_of(seed)))
    assert not found, report(seed, found)


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("batch", range(2))
def test_new_mixed_worlds_pass_and_few_end_in_a_jam(batch: int) -> None:
    first = FIRST_NEW + batch * ROWS
    results = {seed: run(case_of(seed)) for seed in range(first, first + ROWS)}
    failed = [report(seed, failures(found)) for seed, found in results.items() if failures(found)]
    assert not failed, "\n".join(failed)
    jammed = [seed for seed, found in results.items() if any(each.kind == JAM for each in found)]
    assert len(jammed) <= MOST_JAMS * ROWS, jammed


@pytest.mark.slow
@pytest.mark.xfail(strict=True, raises=AssertionError, reason="it begins a second log, although r1 has the first")
def test_only_voter_with_a_blank_disk_does_not_contradict_the_log() -> None:
    world = {
        "file_version": 1,
        "name": "blank_voter",
        "bounds_m": [[-3, -3], [3, 3]],
        "radio": {"range_m": 10},
        "control": {"rate_hz": 20, "starts": "anywhere"},
        "robots": [{"name": f"r{x}", "vehicle": "rover", "position_m": [x, 0]} for x in range(2)],
        "mission": {"behaviour": "wait"},
        "agreement": {"report_s": 1},
        "faults": [{"robot": "r0", "crash_s": 6, "restart_s": 7, "new_computer": True}],
        "expect": {"one_log": True},
        "duration_s": 14,
    }
    assert "one_log" not in {each.kind for each in run(Case(world))}
