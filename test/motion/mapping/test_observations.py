"""The memory of a robot's own map layer."""

import mmap
from pathlib import Path

import pytest

from swarm_consensus.motion.mapping.observations import Observations

PAGES = Path("/proc/self/statm")
FULL_MAP = 70e6  # bytes


def resident_bytes() -> int:
    return int(PAGES.read_text().split()[1]) * mmap.PAGESIZE


@pytest.mark.skipif(not PAGES.exists(), reason="needs Linux's /proc")
def test_empty_maps_take_no_memory_in_a_process_that_runs_many_worlds() -> None:
    before, results = resident_bytes(), []
    for _ in range(4):
        fleet = [Observations() for _ in range(8)]
        assert resident_bytes() - before < FULL_MAP
        results.append(bytes(4_000_000))  # outlives its run, so that the heap cannot shrink
        fleet.clear()
