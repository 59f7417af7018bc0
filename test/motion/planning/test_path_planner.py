"""Path planning around walls, through narrow doors, and to unreachable goals."""

from __future__ import annotations

import math
from copy import copy
from itertools import pairwise
from unittest.mock import patch

import numpy as np
import pytest
import shapely
import shapely.affinity
from hypothesis import assume, given, settings
from hypothesis import strategies as st
from scipy.sparse import csr_array
from scipy.sparse.csgraph import dijkstra
from shapely import LineString, box

from swarm_consensus.motion.planning import visibility, visibility_graph
from swarm_consensus.motion.planning.free_space import ROUND, free_space, walls_of
from swarm_consensus.motion.planning.path_planner import ShortestPaths, planner_for
from swarm_consensus.utilities.work import at_once

FENCE = np.array([[-5.0, -5.0], [5.0, -5.0], [5.0, 5.0], [-5.0, 5.0]])
U = shapely.union_all([box(1, -2, 1.5, 2), box(-1, 1.5, 1.5, 2), box(-1, -2, 1.5, -1.5)])  # open to the west


def walk(guidance: ShortestPaths, start: np.ndarray, goal: np.ndarray, step: float = 0.05) -> np.ndarray:
    path = [start]
    for _ in range(2000):
        offset = guidance.waypoint(path[-1], goal) - path[-1]
        length = float(np.linalg.norm(offset))
        if length < step:
            if np.linalg.norm(goal - path[-1]) < 2 * step:
                break
            length = max(length, 1e-9)
        path.append(path[-1] + offset * min(1.0, step / length))
    return np.array(path)


def test_waypoint_is_the_goal_without_walls() -> None:
    goal = np.array([3.0, 4.0])
    assert ShortestPaths(shapely.Polygon(), FENCE, 0.3).waypoint(np.zeros(2), goal) is goal


def test_the_third_coordinate_is_the_goals() -> None:
    ahead = ShortestPaths(U, FENCE, 0.3).waypoint(np.array([0.0, 0.0, 1.0]), np.array([3.0, 0.0, 2.0]))
    assert ahead[2] == 2.0


def test_path_out_of_a_u_shaped_wall_is_nearly_shortest() -> None:
    start, goal = np.array([0.5, 0.0]), np.array([3.0, 0.0])
    path = walk(ShortestPaths(U, FENCE, 0.3), start, goal)
    assert np.linalg.norm(path[-1] - goal) < 0.15
    assert LineString(path).distance(U) > 0.3 - 0.15  # half a cell's diagonal
    # round the tip of an arm: the corners of the buffered U at (-1.3, 2.3) and (1.8, 2.3), straight in between
    shortest = math.hypot(1.8, 2.3) + 3.1 + math.hypot(1.2, 2.3)
    assert LineString(path).length < 1.15 * shortest


def test_waypoint_is_the_goal_when_enclosed() -> None:
    ring = box(-2, -2, 2, 2).difference(box(-1.5, -1.5, 1.5, 1.5))
    goal = np.array([4.0, 0.0])
    np.testing.assert_array_equal(ShortestPaths(ring, FENCE, 0.3).waypoint(np.zeros(2), goal), goal)


def test_a_goal_nearer_to_a_wall_than_the_clearance_is_reached_without_turning_back() -> None:
    guidance, goal = ShortestPaths(U, FENCE, 0.3), np.array([1.6, 0.0])  # 10 cm from the wall
    path = walk(guidance, np.array([0.5, 0.0]), goal)
    assert np.linalg.norm(path[-1] - goal) < 0.1
    distance = np.linalg.norm(path - goal, axis=1)
    near = distance[np.argmax(distance < 0.6) :]
    assert np.all(np.diff(near[near > 0.1]) < 0.0)


def test_evicted_goals_are_recomputed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("swarm_consensus.motion.planning.path_planner.KEPT", 2)
    guidance = ShortestPaths(U, FENCE, 0.3)
    goals = [np.array([x, 4.0]) for x in (-4.0, 0.0, 4.0, -4.0)]
    here = np.array([0.5, 0.0])
    first, _, _, again = [guidance.waypoint(here, goal) for goal in goals]
    np.testing.assert_array_equal(first, again)
    assert len(guidance._fields) == 2


def test_robots_that_know_the_same_walls_share_a_map() -> None:
    wall = np.array([[1.0, -2.0], [1.5, -2.0], [1.5, 2.0], [1.0, 2.0]])
    one = planner_for([wall], FENCE, 0.3)
    assert planner_for([wall.copy()], FENCE.copy(), 0.3) is one
    assert planner_for([wall + 0.1], FENCE, 0.3) is not one
    assert planner_for([wall], FENCE, 0.31) is not one
    assert planner_for([wall], 0.9 * FENCE, 0.3) is not one


def test_path_avoids_a_concave_corner_of_the_geofence() -> None:
    angle = np.array([[-5.0, -5.0], [5.0, -5.0], [5.0, 0.0], [0.0, 0.0], [0.0, 5.0], [-5.0, 5.0]])
    path = walk(planner_for([], angle, 0.3), np.array([-1.0, 4.0]), np.array([4.0, -1.0]))
    assert np.linalg.norm(path[-1] - [4.0, -1.0]) < 0.1
    assert shapely.Polygon(angle).buffer(-0.15).covers(LineString(path))


def turned(shape: shapely.Geometry, angle: float) -> shapely.Geometry:
    return shapely.affinity.rotate(shape, angle, origin=(0.0, 0.0), use_radians=True)


@pytest.mark.slow
@settings(max_examples=60, deadline=None)
@given(
    size=st.sampled_from([4.0, 40.0, 400.0, 4000.0]),  # m, of the site
    clearance=st.floats(0.1, 0.8),
    spare=st.sampled_from([-0.01, 0.01]),  # m, by which a door is wider than a robot needs
    across=st.floats(-0.3, 0.3),  # of the site, where the door is
    angle=st.floats(0.0, 6.2),
    thick=st.floats(0.02, 0.5),
)
def test_door_is_passable_only_if_wider_than_the_robot(
    size: float, clearance: float, spare: float, across: float, angle: float, thick: float
) -> None:
    wide, middle = clearance + 0.5 * spare, across * size
    halves = [box(middle + wide, 0.0, size, thick), box(-size, 0.0, middle - wide, thick)]
    walls = turned(shapely.union_all(halves), angle)
    fence = shapely.get_coordinates(turned(box(-size, -size, size, size), angle))[:-1]
    ways = ShortestPaths(walls, fence, clearance)
    ends = turned(shapely.MultiPoint([(middle + 0.1 * size, -0.8 * size), (middle, 0.8 * size)]), angle)
    start, goal = shapely.get_coordinates(ends)
    assert math.isfinite(ways.distance(start, goal)) == (spare > 0.0)
    if spare > 0.0:
        line = LineString(ways.way(start, goal))
        assert line.distance(walls) > 0.98 * clearance  # round a corner by four straight pieces
        assert math.hypot(*(start - goal)) <= line.length < 1.2 * math.hypot(*(start - goal)) + 2.0


def bare(walls: shapely.Geometry, start: np.ndarray, goal: np.ndarray, clearance: float) -> float:
    """Return the shortest path length by brute force over all pairs of corners."""
    ring = [-5.0, -5.0, 5.0, 5.0]
    free = box(*ring).buffer(-clearance, quad_segs=ROUND).difference(walls.buffer(clearance, quad_segs=ROUND))
    places = np.concatenate((shapely.get_coordinates(free), start[None], goal[None]))
    first, second = np.triu_indices(len(places), 1)
    lines = shapely.linestrings(np.stack((places[first], places[second]), axis=1))
    seen = shapely.covers(free.buffer(1e-6), lines)
    far = np.hypot(*(places[first] - places[second]).T)
    graph = csr_array((np.maximum(far[seen], 1e-12), (first[seen], second[seen])), (len(places),) * 2)
    return float(dijkstra(graph, directed=False, indices=len(places) - 2)[-1])


Walls = list[tuple[float, ...]]
WALLS = st.lists(
    st.tuples(*[st.floats(-4.5, 4.5)] * 2, *[st.floats(0.1, 2.5)] * 2, st.floats(0, 3)), min_size=1, max_size=5
)
PLACE = st.tuples(*[st.floats(-4.6, 4.6)] * 2).map(np.array)
FEW = [visibility_graph.WHOLE, 0]  # `WHOLE`: expand all corners at once, or each on demand


def solid_of(walls: Walls) -> shapely.Geometry:
    boxes = [shapely.affinity.translate(turned(box(0, 0, w, h), a), x, y) for x, y, w, h, a in walls]
    return shapely.union_all(boxes)


def assume_room(solid: shapely.Geometry, *places: np.ndarray) -> None:
    free = box(-5, -5, 5, 5).buffer(-0.3).difference(solid.buffer(0.301))
    assume(shapely.contains_xy(free, *np.array(places).T).all())


@pytest.mark.release
@settings(max_examples=80, deadline=None)
@given(WALLS, PLACE, PLACE, st.sampled_from(FEW))
def test_path_is_the_shortest(walls: Walls, start: np.ndarray, goal: np.ndarray, whole: int) -> None:
    solid = solid_of(walls)
    assume_room(solid, start, goal)
    with patch.object(visibility_graph, "WHOLE", whole):
        ways = ShortestPaths(solid, FENCE, 0.3)
    assert ways.distance(start, goal) == pytest.approx(bare(solid, start, goal, 0.3), abs=1e-4)


@pytest.mark.slow
@settings(max_examples=80, deadline=None)
@pytest.mark.source  # copies an instance of a compiled class
@given(WALLS, WALLS, st.lists(PLACE, min_size=2, max_size=6), st.sampled_from(FEW))
def test_added_walls_give_the_paths_of_a_new_map(
    walls: Walls, more: Walls, places: list[np.ndarray], whole: int
) -> None:
    before, added = solid_of(walls), shapely.affinity.translate(solid_of(more), 0.0137, 0.0071)
    assume_room(before.union(added), *places)
    with patch.object(visibility_graph, "WHOLE", whole):
        old = ShortestPaths(before, FENCE, 0.3)
    old.distance(places[0], places[1])  # the changed map reuses the edges of the old one
    changed = at_once(old.adding(added))
    # not of all walls together: corners of two that nearly meet are rounded there by a millimetre less
    new = copy(changed)
    new._graph = at_once(visibility_graph.VisibilityGraph(changed.free).connecting())
    new._reset()
    for start, goal in pairwise(places):
        assert changed.distance(start, goal) == pytest.approx(new.distance(start, goal), abs=1e-9)
        assert changed.leads(start, goal) == math.isfinite(new.distance(start, goal))


def test_walls_can_be_added_to_an_open_map() -> None:
    start, goal = np.array([0.5, 0.0]), np.array([3.0, 0.0])
    past = at_once(ShortestPaths(shapely.Polygon(), FENCE, 0.3).adding(U))
    assert past.distance(start, goal) == ShortestPaths(U, FENCE, 0.3).distance(start, goal) > 5.0


def test_no_path_without_free_space() -> None:
    start, goal = np.array([0.5, 0.0]), np.array([3.0, 0.0])
    everything = box(-6, -6, 6, 6)
    for ways in (ShortestPaths(everything, FENCE, 0.3), at_once(ShortestPaths(U, FENCE, 0.3).adding(everything))):
        assert not ways.leads(start, goal)
        assert ways.distance(start, goal) == math.inf
        assert ways.waypoint(start, goal) is goal


def test_paths_avoid_a_closed_region() -> None:
    ways, closed = ShortestPaths(box(-4, -4, -3, -3), FENCE, 0.3), box(-1, -1, 1, 1)
    start, goal = np.array([-2.0, 0.0]), np.array([2.0, 0.0])
    # by sqrt 2 to the corner, 2 along the side, and on by sqrt 2; a millimetre is kept from it
    assert ways.without(closed).distance(start, goal) == pytest.approx(2.0 + 2.0 * math.sqrt(2.0), abs=0.01)


@pytest.mark.slow
def test_few_corners_are_expanded_in_a_sparse_map() -> None:
    rng = np.random.default_rng(0)
    spots = rng.uniform(0.0, 2000.0, (300, 2))
    fence = np.array([[0.0, 0.0], [2000.0, 0.0], [2000.0, 2000.0], [0.0, 2000.0]])
    ways = ShortestPaths(shapely.union_all(shapely.box(*spots.T, *(spots + 2.0).T)), fence, 0.4)
    assert not ways._graph.looked.any()  # 6,000 of them, which would take seconds
    blocked = 0
    for start, goal in rng.uniform(0.0, 2000.0, (10, 2, 2)):
        straight = math.dist(start, goal)
        assert straight <= ways.distance(start, goal) < straight + 0.1  # half a box round at most, and far away
        blocked += len(ways.way(start, goal)) > 2
    assert blocked > 0
    assert ways._graph.looked.sum() < 100


def maze(side: int) -> tuple[shapely.Geometry, np.ndarray]:
    """Return a lattice of rooms, 2 m wide, with a random half of the walls between them, and its geofence."""
    rng = np.random.default_rng(0)
    cells = 2.0 * np.indices((side, side)).reshape(2, -1).T
    sizes = np.where(rng.random((len(cells), 1)) < 0.5, [2.1, 0.1], [0.1, 2.1])
    walls = shapely.union_all(shapely.box(*cells.T, *(cells + sizes).T))
    return walls, shapely.get_coordinates(box(-1.0, -1.0, 2.0 * side + 1.0, 2.0 * side + 1.0))[:-1]


@pytest.mark.slow
@pytest.mark.parametrize("whole", FEW)
def test_path_does_not_depend_on_earlier_queries(whole: int) -> None:
    walls, fence = maze(8)
    with patch.object(visibility_graph, "WHOLE", whole):
        used = ShortestPaths(walls, fence, 0.3)
    fresh, rng, goal = ShortestPaths(walls, fence, 0.3), np.random.default_rng(1), np.array([15.0, 15.0])
    here = np.array([1.0, 1.0])
    for _ in range(300):  # a random walk, also through walls
        here = np.clip(here + rng.normal(0.0, 0.4, 2), 0.0, 16.0)
        fresh._latest.clear()
        np.testing.assert_array_equal(used.way(here, goal), fresh.way(here, goal))


@pytest.mark.slow
def test_long_path_in_a_cluttered_map_takes_few_batches() -> None:
    walls, fence = maze(24)
    with patch.object(visibility_graph, "WHOLE", 0):
        ways = ShortestPaths(walls, fence, 0.3)
    with patch.object(ways._graph, "expand_corners", wraps=ways._graph.expand_corners) as expand:
        path = ways.way(np.array([7.0, 41.0]), np.array([41.0, 7.0]))
    assert expand.call_count <= 5 < len(path) / 3  # one batch per bend would be too slow
    assert shapely.distance(LineString(path), walls) > 0.98 * 0.3


@pytest.mark.slow
@pytest.mark.parametrize("jitter", [0.0, 0.4])
def test_map_with_many_holes_has_the_same_graph_when_triangulated_in_pieces(jitter: float) -> None:
    spots = 2.0 * np.indices((7, 7)).reshape(2, -1).T + np.random.default_rng(0).uniform(-jitter, jitter, (49, 2))
    posts = shapely.union_all(shapely.box(*spots.T, *(spots + 0.5).T)).union(box(1.1, -1.0, 1.3, 9.0))
    free = free_space(posts, box(-2, -2, 15, 15), 0.2)
    whole = at_once(visibility_graph.VisibilityGraph(free).connecting())
    with patch.object(visibility, "_HOLES", 4):
        assert len(visibility._faces(free)) > 9
        pieces = at_once(visibility_graph.VisibilityGraph(free).connecting())
    np.testing.assert_array_equal(pieces.links, whole.links)


def test_checks_and_planner_share_the_free_space() -> None:
    wall = np.array([[1.0, -2.0], [1.5, -2.0], [1.5, 2.0], [1.0, 2.0]])
    checked = free_space(walls_of([wall], FENCE), shapely.Polygon(FENCE), 0.1 + 0.2 + 0.017)
    assert planner_for([wall.copy()], FENCE, 0.317).free is checked


def test_point_sees_itself_unless_near_a_wall() -> None:
    ways, free, near = ShortestPaths(U, FENCE, 0.3), np.array([0.0, 0.0]), np.array([0.9, 0.0])
    assert ways.sees(free, free)
    assert not ways.sees(near, near)
    assert ways.sees(np.array([0.72, -1.0]), np.array([0.72, 1.0]))  # GRAZE of the clearance is 0.27 m
    assert not ways.sees(np.array([0.74, -1.0]), np.array([0.74, 1.0]))
