"""Random worlds that mix features and faults keep every guarantee, and resume their work."""

from __future__ import annotations

import os

import pytest
from campaign.cases import case_of, drawn, first_valid
from campaign.findings import JAM, failures
from campaign.runs import run
from campaign.selection import ROWS

# `make release-test` goes on from CI's seeds. Set the variable to try others.
FIRST_NEW = int(os.environ.get("SWARM_FIRST_SEED", ROWS))
MOST_JAMS = 0.25  # of the runs


class KnownFaultError(Exception):
    """A run has failed because of a known fault of the product."""


def report(seed: int, findings: list) -> str:
    repair = f"Shrink it to a world file: python bench/campaigns/mixed.py --shrink {seed}"
    return "\n".join([f"seed {seed}:", *map(str, findings), repair])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(ROWS))
def test_mixed_world_keeps_every_guarantee_and_resumes_its_work(seed: int) -> None:
    found = failures(run(case_of(seed)))
    assert not found, report(seed, found)


@pytest.mark.slow
@pytest.mark.xfail(reason="it counts for the quorum until a second, forced order", raises=KnownFaultError, strict=True)
def test_robots_go_on_without_one_that_is_retired_while_none_hears_it() -> None:
    """The features are listed, since those of a seed change with the table of features."""
    features = (
        "added_robot airtime anywhere blank_disk blocking_walls deaf estimates flocking hostile_commands late_start "
        "latency obstacles one_way_lanes packet_loss parking ramming rectangles redundant_links retirement "
        "short_timeouts shutdown speed_zone"
    )
    found = failures(run(first_valid(27, frozenset(features.split()), drawn)))
    if found and all("retired without a quorum" in each.text for each in found):
        raise KnownFaultError(found)
    assert not found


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
