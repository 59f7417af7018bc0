"""The cache of nearby wall pieces never omits one that matters."""

from __future__ import annotations

from copy import copy

import numpy as np
import pytest
from filtered import place as at
from hypothesis import given, settings
from hypothesis import strategies as st

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.obstacles import FreeSpace, Prism

CLEARANCE, HORIZON, GAIN = 0.38, 0.3, 2.0
FENCE = np.array([[-6.0, -6.0], [6.0, -6.0], [6.0, 6.0], [-6.0, 6.0]])


def square(x: float, y: float, size: float, height: float) -> Prism:
    corners = [[x, y], [x + size, y], [x + size, y + size], [x, y + size]]
    return Prism(polygon=np.array(corners), height=height)


def course(rng: np.random.Generator, dims: int) -> list[np.ndarray]:
    """A walk through the whole map, in steps short and long."""
    places, place = [], np.array([rng.uniform(-5, 5), rng.uniform(-5, 5), 1.0 if dims == 3 else 0.0])
    for _ in range(25):
        target = np.array([*rng.uniform(-5.9, 5.9, 2), rng.uniform(0.3, 3.0) if dims == 3 else 0.0])
        steps = max(2, int(np.linalg.norm(target - place) / rng.choice([0.03, 0.2])))
        places += list(np.linspace(place, target, steps)[1:])
        place = target
    return places


@pytest.mark.release
@settings(max_examples=15, deadline=None)
@given(st.integers(0, 2**32), st.sampled_from([2, 3]), st.booleans())
@pytest.mark.source  # compiled objects cannot be copied
def test_cached_free_space_matches_a_fresh_one(seed: int, dims: int, fenced: bool) -> None:
    rng = np.random.default_rng(seed)
    count = rng.integers(1, 8)
    walls = [square(*rng.uniform(-5, 4, 2), rng.uniform(0.1, 2.0), rng.uniform(0.5, 3.0)) for _ in range(count)]
    fence = FENCE if fenced else np.zeros((0, 2))
    used, unused = FreeSpace(walls, fence), FreeSpace(walls, fence)
    for place in course(rng, dims):
        told = bounds(used, place, dims)
        fresh = bounds(copy(unused), place, dims)
        assert {name: told.get(name) for name in fresh} == pytest.approx(fresh, abs=1e-12)


def bounds(space: FreeSpace, place: np.ndarray, dims: int) -> dict[str, float]:
    """Return the smallest bound of each wall whose constraint can be active."""
    limits = Constraints(dims, GAIN * HORIZON)  # at this speed no slack beyond the horizon binds
    space.keep_clear(limits, at(place), CLEARANCE, HORIZON, GAIN)
    least: dict[str, float] = {}
    for row in limits.rows:
        least[row.limit.name] = min(row.bound, least.get(row.limit.name, row.bound))
    return least


def test_a_robot_in_the_air_comes_down_on_a_wall() -> None:
    """Regression: the cache ignored descent."""
    space = FreeSpace([square(-1.0, -1.0, 2.0, 1.0)], np.zeros((0, 2)))
    for z in np.arange(3.0, 1.5, -0.01):
        told = bounds(space, np.array([0.0, 0.0, z]), 3)
    assert told


def test_a_wall_comes_into_reach_while_another_is_still_far() -> None:
    """Regression: only one wall was cached, and it was farther away than the wall that came into range."""
    space = FreeSpace([square(-1.7, -0.5, 1.0, 3.5), square(-2.6, 1.4, 0.5, 3.5)], np.zeros((0, 2)))
    for x in np.arange(-3.4, -2.2, 0.01):
        told = bounds(space, np.array([x, 0.0, 0.0]), 2)
    assert "obstacle 1" in told


@pytest.mark.parametrize(("dims", "z", "stands"), [(2, 2.0, True), (3, 0.5, True), (3, 1.2, False)])
def test_robot_inside_a_wall_stops(dims: int, z: float, stands: bool) -> None:
    limits = Constraints(dims, 1.0)
    space = FreeSpace([square(-1.0, -1.0, 2.0, 1.0)], np.zeros((0, 2)))
    space.keep_clear(limits, at(np.array([0.2, 0.1, z])), CLEARANCE, HORIZON, GAIN)
    assert (limits.blocked is not None) is stands
