"""The segment of a vehicle with inertia stays clear of walls and the geofence for any preferred velocity."""

from __future__ import annotations

import numpy as np
import pytest
import shapely
from filtered import let_through, place, pursued
from hypothesis import given, settings
from hypothesis import strategies as st
from test_sight import random_walls

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.obstacles import FreeSpace, Prism

PERIOD, CLEARANCE = 0.05, 0.3
FENCE = np.array([[-5.0, -4.0], [5.0, -4.0], [5.0, 5.0], [-5.0, 4.0]])


INSIDE = shapely.Polygon(FENCE)


def gap(walls: list[Prism], tail: np.ndarray, head: np.ndarray) -> float:
    """Return the least distance of points of a segment to any wall and the fence, m; 0 outside."""
    points = tail + np.linspace(0.0, 1.0, 12)[:, None] * (head - tail)
    spots = shapely.points(points[:, :2])
    shapes, heights = [shapely.Polygon(wall.polygon) for wall in walls], np.array([wall.height for wall in walls])
    aside, above = shapely.distance(shapes, spots[:, None]), np.maximum(points[:, 2:] - heights, 0.0)
    to_fence = shapely.distance(INSIDE.exterior, spots) * shapely.contains(INSIDE, spots)
    return float(min(np.hypot(aside, above).min(), to_fence.min()))


def run(seed: int, dims: int, *, whole: bool = True) -> float:
    """Let one robot wander and push; return how near a wall or the fence its segment came, m."""
    rng = np.random.default_rng(seed)
    walls = random_walls(rng)
    space = FreeSpace(walls, FENCE)
    speed, lag, braking, silence = rng.uniform((0.5, 0.1, 1.0, 0.0), (4.0, 0.8, 8.0, 1.0)).tolist()
    gain = min(3.0, 1.0 / (PERIOD + silence))
    head = np.zeros(3)
    while gap(walls, head, head) < CLEARANCE:
        head = np.array([*rng.uniform(-4.0, 4.0, 2), rng.uniform(0.3, 3.0) if dims == 3 else 0.06])
    tail, least, preferred = head, np.inf, rng.normal(size=3)
    for _ in range(400):
        if rng.random() < 0.03:
            preferred = rng.normal(size=3)
        asked = speed * preferred[:dims] / np.linalg.norm(preferred[:dims])
        limits = Constraints(dims, speed)
        space.keep_clear(limits, place(head, tail if whole else None), CLEARANCE, speed / gain, gain)
        velocity = np.zeros(3)
        velocity[:dims] = let_through(limits, asked)
        head = head + PERIOD * velocity
        tail = pursued(tail, head, lag, braking, PERIOD)
        least = min(least, gap(walls, tail, head))
    return least


@pytest.mark.release
@settings(max_examples=30, deadline=None)
@given(st.integers(0, 2**32), st.sampled_from([2, 3]))
def test_a_segment_stays_clear_of_walls_and_fence(seed: int, dims: int) -> None:
    assert run(seed, dims) >= CLEARANCE - 1e-6


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("dims", [2, 3])
def test_ignoring_the_tail_cuts_corners(dims: int) -> None:
    assert min(run(seed, dims, whole=False) for seed in range(8)) < CLEARANCE - 0.1
