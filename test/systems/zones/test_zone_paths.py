"""The costs of segments against shapely, and the fastest paths against their closed forms."""

import math

import numpy as np
import pytest
import shapely
from two_halls import box

from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.motion.planning.zone_costs import Regions, ZoneLayout, ZoneTraffic
from swarm_consensus.safety.config import Zone
from swarm_consensus.safety.rules.rovers.speed_limits import CRUISE

WEST, EAST = np.array([-5.0, 0.0]), np.array([5.0, 0.0])


def paths(corners, **rules):
    layout = ZoneLayout((Zone("zone", tuple(map(tuple, corners)), **rules),), 1.0, 0.5)
    return planner_for([], np.array(box(-20.0, -20.0, 20.0, 20.0)), 0.5).among_zones(ZoneTraffic(layout))


@pytest.mark.parametrize("seed", range(10))
def test_shares_of_segments_match_shapely(seed: int) -> None:
    rng = np.random.default_rng(seed)
    shapes = [shapely.linestrings(rng.uniform(-5, 5, (8, 2))).buffer(0.4, quad_segs=1) for _ in range(3)]  # with holes
    ends = rng.uniform(-6, 6, (50, 2, 2))
    lines = shapely.linestrings(ends)[:, None]
    expected = shapely.length(shapely.intersection(lines, shapes)) / shapely.length(lines)
    assert Regions(shapes).shares(ends[:, 0], ends[:, 1] - ends[:, 0]) == pytest.approx(expected, abs=1e-9)


def test_a_path_crosses_a_long_slow_zone_and_passes_a_short_one() -> None:
    assert paths(box(-1, -15, 1, 15), speed=0.2).distance(WEST, EAST) == pytest.approx(7.0 + 3.0 / (CRUISE * 0.2))
    around = 3.0 + 2.0 * math.hypot(3.5, 1.5)
    assert paths(box(-1, -1, 1, 1), speed=0.2).distance(WEST, EAST) == pytest.approx(around, abs=0.1)


def test_a_lane_is_crossed_but_not_taken_backwards() -> None:
    planner = paths(box(-1, -25, 1, 25), direction=math.pi / 2)
    way = planner.way(WEST, np.array([5.0, -8.0]))
    (_, enters), (_, leaves) = shapely.linestrings(way).intersection(shapely.box(-1, -25, 1, 25)).coords
    assert leaves >= enters - 0.05


def test_a_closed_zone_lengthens_a_path_only_by_the_detour() -> None:
    for half, length, is_closed in ((5, 3.0 + 2.0 * math.hypot(3.5, 5.5), False), (25, 10.0, True)):
        planner = paths(box(-1, -half, 1, half))
        planner.zones.avoided = frozenset({0})
        assert planner.distance(WEST, EAST) == pytest.approx(length, abs=0.2)
        assert planner.zones.is_closed(planner.way(WEST, EAST)) == is_closed


def test_a_robot_that_drifts_into_a_slow_zone_keeps_its_path() -> None:
    planner = paths(box(-1, -1, 1, 1), speed=0.05)
    corner = planner.waypoint(np.array([-1.4, 1.6]), EAST)
    assert planner.waypoint(np.array([-1.0, 1.3]), EAST)[0] >= corner[0] > 0.0
