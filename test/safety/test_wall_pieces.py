"""Distances from a point or a segment to a convex wall piece, checked against Shapely."""

from __future__ import annotations

import numpy as np
import pytest
import shapely
from filtered import place
from hypothesis import given, settings
from hypothesis import strategies as st

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.walls import WallPiece

HEIGHT = 1.0


def piece(rng: np.random.Generator) -> tuple[WallPiece, shapely.Polygon]:
    """Draw a convex polygon, thin ones among them, in either direction."""
    shape = shapely.MultiPoint(rng.normal(size=(6, 2)) * rng.choice([0.02, 1.0, 3.0], 2)).convex_hull
    corners = [(x, y) for x, y in shapely.get_coordinates(shape)[:-1].tolist()]
    return WallPiece(corners[:: rng.choice([1, -1])], HEIGHT, "wall"), shape


def segment(rng: np.random.Generator) -> np.ndarray:
    """Draw two ends (2, 3), m: anywhere, level, upright, or in one place."""
    ends = rng.normal(size=(2, 3)) * 2.0 + (0.0, 0.0, HEIGHT)
    same = [(), (2,), (0, 1), (0, 1, 2)][int(rng.integers(4))]
    ends[1, same] = ends[0, same]
    return ends


@pytest.mark.slow
@settings(max_examples=300, deadline=None)
@given(st.integers(0, 2**32))
def test_distance_in_2d_matches_shapely(seed: int) -> None:
    rng = np.random.default_rng(seed)
    wall, shape = piece(rng)
    ends = segment(rng)
    assert wall.measure(place(ends[0]), False) == pytest.approx(shape.distance(shapely.Point(ends[0])), abs=1e-9)
    line = shapely.LineString(ends[:, :2])
    assert wall.measure(place(ends[0], ends[1]), False) == pytest.approx(line.distance(shape), abs=1e-6)


def test_robot_stops_if_its_segment_crosses_a_wall() -> None:
    wall = WallPiece([(-0.1, -1.0), (0.1, -1.0), (0.1, 1.0), (-0.1, 1.0)], HEIGHT, "wall")
    for flies in (False, True):
        own = place(np.array([-1.0, 0.3, 0.5]), np.array([1.0, 0.2, 0.5]))
        limits = Constraints(3 if flies else 2, 1.0)
        wall.measure(own, flies)
        wall.keep_clear(limits, own, 0.3, 1.0)
        assert limits.blocked == "wall"


@pytest.mark.release
@settings(max_examples=300, deadline=None)
@given(st.integers(0, 2**32))
def test_in_space_no_point_of_the_segment_is_nearer(seed: int) -> None:
    rng = np.random.default_rng(seed)
    wall, shape = piece(rng)
    ends = segment(rng)
    points = ends[0] + np.linspace(0.0, 1.0, 2000)[:, None] * (ends[1] - ends[0])
    above = np.maximum(points[:, 2] - HEIGHT, 0.0)
    tried = np.hypot(shapely.distance(shape, shapely.points(points[:, :2])), above)
    assert wall.measure(place(points[0]), True) == pytest.approx(tried[0], abs=1e-9)
    step = np.linalg.norm(points[1] - points[0])
    assert tried.min() - step - 1e-6 <= wall.measure(place(ends[0], ends[1]), True) <= tried.min() + 1e-6


@pytest.mark.release
@settings(max_examples=300, deadline=None)
@given(st.integers(0, 2**32), st.sampled_from([2, 3]))
def test_constraint_separates_the_segment_from_the_whole_piece(seed: int, dims: int) -> None:
    """Both ends are beyond a plane that has the piece behind it by the clearance, if they are that far off."""
    rng = np.random.default_rng(seed)
    wall, shape = piece(rng)
    ends = segment(rng)
    clearance = 0.5 * wall.measure(place(ends[0], ends[1]), dims == 3)
    if clearance < 1e-3:
        return
    limits = Constraints(dims, np.inf)
    wall.keep_clear(limits, place(ends[0], ends[1]), clearance, 1.0)
    (row,) = limits.rows
    away = -np.array([row.x, row.y, row.z])
    corners = shapely.get_coordinates(shape)
    tops = np.column_stack((corners, np.full(len(corners), HEIGHT if dims == 3 else 0.0)))
    behind = (tops @ away).max()  # no normal points down, so that no point of the piece is farther than its top
    assert away[2] >= 0.0
    assert min(ends @ away) >= behind + 2.0 * clearance - 1e-6
    # the robot may use up what is left to that plane, and nothing beyond
    assert row.bound == pytest.approx(float(ends[0] @ away) - behind - clearance, abs=1e-6)
