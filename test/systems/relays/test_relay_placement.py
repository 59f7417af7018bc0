"""Posts connect the workers to the base: in the open, around walls, and beside a lost robot."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

import numpy as np
import shapely

from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.safety.obstacles import Prism, fence_corners
from swarm_consensus.systems.relays.placement import Placement, RadioWalls
from swarm_consensus.utilities.arrays import Array

HOP, BASE = 10.0, np.zeros((1, 3))
WALL = Prism(np.array([[3.0, -20.0], [4.0, -20.0], [4.0, 5.0], [3.0, 5.0]]), 3.0)


def posts(
    *workers: tuple[float, float],
    walls: Sequence[Prism] = (),
    closed: Sequence[tuple[Array, float]] = (),
    most: int = 9,
) -> Array:
    paths = planner_for([wall.polygon for wall in walls], fence_corners([[-50, -20], [50, 20]]), 0.4)
    placement = Placement(paths, RadioWalls(walls, 0.35), 1.5, 0.0, closed)
    found = placement.posts(BASE, np.array([(*each, 0.0) for each in workers]), HOP, most)
    return np.array([post[:2] for post in found if post is not None]).reshape(-1, 2)


def test_workers_that_reach_the_base_or_each_other_need_no_post() -> None:
    assert not len(posts())
    assert not len(posts((0.0, 0.0), (18.0, 0.0), (9.0, 0.0)))


def test_posts_stay_put_while_the_worker_moves_on() -> None:
    assert np.allclose(posts((25.0, 0.0)), [(10, 0), (20, 0)], atol=0.01)
    assert np.allclose(posts((35.0, 0.0)), [(10, 0), (20, 0), (30, 0)], atol=0.01)


def test_workers_share_the_posts_on_their_common_way() -> None:
    assert len(posts((25.0, 4.0), (25.0, -4.0), (-15.0, 0.0))) == 2 + 1


def test_the_search_ends_one_post_beyond_the_relays() -> None:
    assert len(posts((45.0, 0.0), most=1)) == 2


def test_one_post_sees_around_the_end_of_a_wall() -> None:
    (post,) = posts((7.0, 0.0), walls=[WALL])
    assert shapely.LineString([(0, 0), post, (7, 0)]).distance(shapely.Polygon(WALL.polygon)) >= 0.35


def test_a_link_passes_above_a_wall_only_if_both_ends_do() -> None:
    ends = np.array([[7.0, 0.0, 4.0], [7.0, 0.0, 1.0]])
    assert RadioWalls([WALL], 0.35).reaches(np.array([0.0, 0.0, 4.0]), ends, HOP).tolist() == [True, False]


def test_posts_avoid_the_region_of_a_lost_robot() -> None:
    chain = posts((27.0, 0.0), closed=[(np.array([10.0, 0.0, 0.0]), 3.0)])
    assert len(chain) == 2
    assert np.linalg.norm(chain - (10.0, 0.0), axis=1).min() >= 3.0
    assert max(np.linalg.norm(np.subtract(*pair)) for pair in pairwise([(0, 0), *chain, (27, 0)])) <= HOP
