"""The tail that follows a setpoint, and distances between segments."""

from __future__ import annotations

import math

import numpy as np
import pytest
import shapely
from filtered import measured, place, pursued
from hypothesis import example, given, settings
from hypothesis import strategies as st

from swarm_consensus.safety.trail import distance_to_segment

SEEDS = st.integers(0, 2**32)


@pytest.mark.slow
@example(52, 1e-5, math.inf, 0.05)  # the last step is shorter than a micrometre
@given(SEEDS, st.floats(0.0, 0.8), st.one_of(st.floats(1.0, 8.0), st.just(math.inf)), st.sampled_from([0.05, 0.1]))
def test_tail_moves_straight_to_the_setpoint_without_overshoot(
    seed: int, lag: float, braking: float, period: float
) -> None:
    rng = np.random.default_rng(seed)
    tail, reference = rng.normal(size=(2, 3)) * rng.choice([1e-4, 0.1, 10.0])
    for _ in range(20):
        moved = pursued(tail, reference, lag, braking, period)
        assert distance_to_segment(moved, tail, reference) <= 1e-9
        tail = moved
    assert np.linalg.norm(pursued(reference, reference, lag, braking, period) - reference) == 0.0


@pytest.mark.parametrize(("lag", "braking", "speed"), [(0.5, 3.0, 3.0), (0.2, math.inf, 1.0), (0.8, 1.0, 2.0)])
def test_tail_lags_by_the_stopping_distance_at_constant_speed(lag: float, braking: float, speed: float) -> None:
    tail = reference = np.zeros(3)
    for _ in range(4000):
        reference = reference + np.array([speed * 0.05, 0.0, 0.0])
        tail = pursued(tail, reference, lag, braking, 0.05)
    # it follows by the speed that suits the end of the period
    assert (reference - tail)[0] == pytest.approx(lag * speed + speed**2 / (2.0 * braking), abs=0.05 * speed)


@pytest.mark.release
@settings(max_examples=200)
@given(SEEDS)
def test_span_distance_matches_shapely(seed: int) -> None:
    rng = np.random.default_rng(seed)
    start, end = rng.normal(size=(2, 2)) * rng.choice([0.01, 1.0, 10.0])
    starts = rng.normal(size=(8, 2)) * 3.0
    ends = starts + rng.normal(size=(8, 2)) * rng.choice([0.0, 0.01, 1.0, 10.0], (8, 1))
    ends[:3] = starts[:3] + (end - start) * rng.normal(size=(3, 1))  # parallel
    line = shapely.LineString([start, end])
    for first, last in zip(starts, ends, strict=True):
        span, other = measured(place(end, start), place(last, first)), shapely.LineString([first, last])
        assert span.gap == pytest.approx(line.distance(other), abs=1e-5)
        foot = np.array([span.fx, span.fy])
        assert other.distance(shapely.Point(foot)) < 1e-9
        assert line.distance(shapely.Point(foot[0] + span.wx, foot[1] + span.wy)) < 1e-9


@settings(max_examples=100)
@given(SEEDS)
def test_span_distance_is_minimal_in_3d(seed: int) -> None:
    rng = np.random.default_rng(seed)
    ends = rng.normal(size=(4, 3)) * rng.choice([0.0, 0.1, 1.0, 5.0], (4, 1))
    share = np.linspace(0.0, 1.0, 60)[:, None]
    one, other = ends[0] + share * (ends[1] - ends[0]), ends[2] + share * (ends[3] - ends[2])
    tried = np.linalg.norm(one[:, None] - other[None], axis=2).min()
    assert measured(place(ends[1], ends[0]), place(ends[3], ends[2])).gap <= tried + 1e-5
