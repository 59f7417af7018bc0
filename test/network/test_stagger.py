"""The delay of a robot's frame within its tick."""

import numpy as np
import pytest

from swarm_consensus.network.stagger import SPREAD, phase

TODAY = 36_000_000_000  # a tick of the wall clock at 20 Hz


@pytest.mark.parametrize("first", [0, TODAY])
def test_frames_are_spread_evenly_and_leave_before_the_next_tick(first):
    phases = [phase(robot, tick) for robot in range(100) for tick in range(first, first + 100)]
    assert 0.0 <= min(phases) <= max(phases) < SPREAD < 1.0
    counts, _ = np.histogram(phases, bins=10, range=(0.0, SPREAD))
    assert np.abs(counts - 1000).max() < 120  # 4 standard deviations of Binomial(10000, 0.1)


def test_no_two_robots_overlap_in_many_ticks():
    phases = np.array([[phase(robot, tick) for tick in range(TODAY, TODAY + 200)] for robot in range(40)])
    overlaps = (np.abs(phases[:, None] - phases) < 0.01).sum(axis=2)  # a frame of 0.5 ms at 20 Hz
    np.fill_diagonal(overlaps, 0)
    assert overlaps.max() <= 16  # Binomial(200, 0.022) exceeds 16 with a probability of 3e-6; there are 780 pairs
