"""The roadmap is connected exactly where the free space is, and its paths are nearly the shortest."""

from __future__ import annotations

import math

import numpy as np
import pytest
import shapely
from hypothesis import given, settings
from hypothesis import strategies as st
from shapely.affinity import rotate

from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.systems.right_of_way.roadmap import DistanceField, Roadmap, RoadmapTiles, Vertex

CLEARANCE, CELL = 0.38, 0.435  # m, those of a rover
FENCE = np.array([[-4.0, -4.0], [4.0, -4.0], [4.0, 4.0], [-4.0, 4.0]])


def _roadmap(free: shapely.Geometry) -> Roadmap:
    return Roadmap(RoadmapTiles(free, CELL), Budget())


def _length(roadmap: Roadmap, start: tuple[float, float], goal: tuple[float, float]) -> float:
    vertex = roadmap.attach(*start)
    field = DistanceField(roadmap, roadmap.attach(*goal), vertex)
    return min(vertex.distance(other) + field.distance(other) for other in roadmap.neighbours(vertex))


def _through_a_door(spare: float, middle: float, turned: float) -> tuple[float, float]:
    """Return the roadmap's and the exact path length through a door that is `spare` m wider than a rover needs."""
    half = CLEARANCE + spare / 2.0
    wall = shapely.union(shapely.box(-0.05, -9.0, 0.05, middle - half), shapely.box(-0.05, middle + half, 0.05, 9.0))
    paths = ShortestPaths(rotate(wall, turned, origin=(0, 0), use_radians=True), FENCE, CLEARANCE)
    x, y = 3.0 * math.cos(turned), 3.0 * math.sin(turned)
    exact = paths.distance(np.array([-x, -y]), np.array([x, y]))
    return _length(_roadmap(paths.free), (-x, -y), (x, y)), exact


@pytest.mark.slow
@settings(max_examples=15, deadline=None)
@given(st.floats(0.005, 0.5), st.floats(-1.0, 1.0), st.floats(0.0, math.pi))
def test_door_of_any_width_and_direction_is_found(spare: float, middle: float, turned: float) -> None:
    found, exact = _through_a_door(spare, middle, turned)
    # Sixteen directions cost at most 1 / cos(13.3 degrees), and each end is joined to the lattice within a cell.
    assert exact - 0.1 <= found <= 1.03 * exact + CELL


@pytest.mark.slow
@settings(max_examples=10, deadline=None)
@given(st.floats(-0.3, -0.02), st.floats(-1.0, 1.0), st.floats(0.0, math.pi))
def test_door_that_is_too_narrow_is_closed(spare: float, middle: float, turned: float) -> None:
    assert _through_a_door(spare, middle, turned) == (math.inf, math.inf)


def test_only_the_part_of_a_site_that_a_search_visits_is_built() -> None:
    """A site of 100 by 100 km has 5e10 cells."""
    roadmap = _roadmap(shapely.box(-5e4, -5e4, 5e4, 5e4))
    assert 10.0 <= _length(roadmap, (0.0, 0.0), (10.0, 0.0)) <= 10.0 + CELL


@pytest.mark.source
def test_vertex_without_a_path_does_not_flood_a_large_site(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("swarm_consensus.systems.right_of_way.roadmap._MOST", 500)
    roadmap = _roadmap(shapely.box(0.0, -5e4, 5e4, 5e4) | shapely.box(-3.0, 0.0, -2.0, 1.0))
    assert _length(roadmap, (-2.5, 0.5), (10.0, 0.0)) == math.inf


def test_following_leads_to_the_goal() -> None:
    roadmap = _roadmap(shapely.box(0.0, 0.0, 5.0, 5.0))
    field = DistanceField(roadmap, roadmap.attach(4.0, 4.0), Vertex(1.0, 1.0))
    vertex = first = roadmap.neighbours(roadmap.attach(1.0, 1.0))[0]
    length = 0.0
    while (following := field.following(vertex)) is not None:
        vertex, length = following, length + vertex.distance(following)
    assert vertex is field.goal
    assert math.isclose(length, field.distance(first))
