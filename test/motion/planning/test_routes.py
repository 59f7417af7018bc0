"""On a large map a robot finds nearly the shortest path, within its budget in every tick."""

from __future__ import annotations

import math

import numpy as np
import pytest
import shapely
from shapely.affinity import rotate

from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.kept_corner import WaypointCache
from swarm_consensus.motion.planning.path_planner import COMPLETE, ShortestPaths
from swarm_consensus.utilities.arrays import Array

FENCE = np.array([[-3.0, -3.0], [66.0, -3.0], [66.0, 66.0], [-3.0, 66.0]])
LIMIT = 500  # units per tick; small, so that searches take many ticks
STEP = 102  # units of the most expensive step of a search


@pytest.fixture(scope="module", params=[0.0, 0.6], ids=["collinear", "scattered"])
def site(request: pytest.FixtureRequest) -> ShortestPaths:
    """Posts with 20 corners each, a trap that is open to the west, and a closed room."""
    rng, jitter = np.random.default_rng(0), request.param
    places = [(3.0 * i, 3.0 * j) + jitter * rng.uniform(-1, 1, 2) for i in range(22) for j in range(22)]
    posts = [rotate(shapely.box(x - 0.3, y - 0.3, x + 0.3, y + 0.3), jitter * 99 * rng.random()) for x, y in places]
    trap = shapely.LineString([(20, 20), (33, 20), (33, 33), (20, 33)]).buffer(0.1)
    paths = ShortestPaths(
        shapely.union_all([*posts, trap, shapely.box(45, 6, 51, 12).boundary.buffer(0.1)]), FENCE, 0.3
    )
    assert len(paths._graph.corners.at) > COMPLETE
    return paths


def _walk(site: ShortestPaths, start: Array, goal: Array, push: float = 0.0) -> tuple[shapely.LineString, int]:
    """Return the track of a robot that is pushed north every 10 m, and the number of ticks for which it stands."""
    budget = Budget(LIMIT)
    paths, track, stands = site.for_robot(budget), [start], 0
    cache = WaypointCache(paths)
    while math.dist(track[-1], goal) > 1e-6:
        assert len(track) < 2000
        assert stands < 5000
        budget.spent = 0
        paths.work()
        ahead = cache.waypoint(track[-1], goal) - track[-1]
        assert budget.spent < LIMIT + STEP
        if not ahead.any():
            stands += 1
            continue
        step = ahead * min(1.0, 0.25 / np.linalg.norm(ahead)) + (0.0, push * (len(track) % 40 == 0))
        track.append(paths.nearest_free_point(track[-1] + step))
    return shapely.LineString(track), stands


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(("start", "goal"), [((1.5, 1.5), (61.5, 58.5)), ((28.5, 25.5), (40.5, 28.5))])
def test_robot_stands_until_its_search_ends_and_takes_nearly_the_shortest_path(
    site: ShortestPaths, start: tuple, goal: tuple
) -> None:
    track, stands = _walk(site, np.array(start), np.array(goal))
    assert stands > 1
    assert site.free.buffer(1e-3).covers(track)
    assert track.length <= 1.02 * site.distance(np.array(start), np.array(goal))  # the weight of the heuristic


def test_robot_that_is_pushed_off_its_route_rejoins_it_without_standing(site: ShortestPaths) -> None:
    start, goal = np.array([1.5, 1.5]), np.array([61.5, 40.5])
    assert _walk(site, start, goal, push=1.5)[1] == _walk(site, start, goal)[1]


def test_enclosed_goal_needs_no_search(site: ShortestPaths) -> None:
    budget, start, goal = Budget(LIMIT), np.array([1.5, 1.5]), np.array([46.5, 7.5])
    paths = site.for_robot(budget)
    assert (paths.leads(start, goal), paths.distance(start, goal), budget.spent) == (False, math.inf, 0)
