"""The frontier search: its steps are small on a map of any size, and its result does not depend on them."""

from __future__ import annotations

import math

import numpy as np
import pytest
import shapely
from scanned import NO_FENCE, look
from scipy.ndimage import distance_transform_edt, label

from swarm_consensus.motion.mapping import frontiers
from swarm_consensus.motion.mapping.frontiers import Frontiers, travel_costs
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.tiles import CELL
from swarm_consensus.utilities.work import at_once


def cluttered(side: int) -> SiteMap:
    """Return a map that is seen along its diagonal, with a post in every 2 square metres."""
    site, rng = SiteMap((), NO_FENCE, 0.35), np.random.default_rng(0)
    for at in np.arange(0.0, side, 3.0).tolist():
        posts = [shapely.box(x, y, x + 0.3, y + 0.9) for x, y in at + rng.uniform(-4.0, 4.0, (30, 2))]
        look(site, [post for post in posts if post.distance(shapely.Point(at, at)) > 1.0], at, at, at)
    return site


def test_travel_costs_lead_round_obstacles() -> None:
    site = SiteMap((), NO_FENCE, 0.3)
    look(site, [shapely.box(2.05, -0.6, 2.85, 0.6)], 0.0, 0.0, 0.0)
    costs = at_once(travel_costs(site.window(-50, -50, 100, 101), 50 * CELL, 50 * CELL, site.clearance))
    assert costs[20, 50] == pytest.approx(3.0, abs=0.3)
    assert costs[68, 50] == math.inf  # too near the face
    assert costs[80, 50] == pytest.approx(math.hypot(2.05, 1.0) + math.hypot(1.0, 1.0), abs=0.4)


def test_no_cell_is_reached_from_inside_a_wall() -> None:
    cells = np.zeros((60, 61), np.uint8)
    cells[:40] = 2
    assert np.isinf(at_once(travel_costs(cells, 1.0, 3.0, 0.3))).all()


@pytest.mark.parametrize("distance", [0.0, 0.1, 0.25, 0.5, 3.0])
def test_dilation_and_regions_match_scipy(distance: float, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(frontiers, "STRIP", 1)
    mask = np.random.default_rng(0).random((95, 24)) < 0.02
    near = frontiers._near(mask, distance)
    np.testing.assert_array_equal(near, CELL * distance_transform_edt(~mask) < distance)
    regions = label(near)[0]
    np.testing.assert_array_equal(at_once(frontiers._region_sizes(near)), near * np.bincount(regions.ravel())[regions])


@pytest.mark.parametrize("slack", [0.0, CELL])
def test_the_result_does_not_depend_on_the_size_of_the_steps(slack: float, monkeypatch: pytest.MonkeyPatch) -> None:
    site, results = cluttered(9), []
    for strip, front in ((10**6, 10**6), (1, 20)):
        monkeypatch.setattr(frontiers, "STRIP", strip)
        monkeypatch.setattr(frontiers, "_FRONT", front)
        found = Frontiers(site, 0j, 20.0)
        at_once(found.search(slack))
        place = at_once(found.unexplored(np.array([3.0 + 3.0j]), np.array([0.6])))
        results.append((found.places.tolist(), found.costs.tolist(), found.areas.tolist(), place))
    assert results[0] == results[1]
    assert len(results[0][0]) > 50


@pytest.mark.slow
def test_each_step_is_small_on_a_large_map() -> None:
    found = Frontiers(cluttered(60), 0j, 80.0)
    costs = [*found.search(CELL), *found.unexplored(np.zeros(0, complex), np.zeros(0))]
    assert found.is_whole
    # the dearest step is a distance transform, at 12 per cell, of a strip with its margins
    assert max(costs) <= 12 * 2 * frontiers.STRIP < sum(costs) / 50
