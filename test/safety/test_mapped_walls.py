"""Which returns lie on mapped walls, against Shapely's distances."""

import math
from types import SimpleNamespace

import numpy as np
import pytest
import shapely

from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.rules.scans.mapped_walls import WallReturns
from swarm_consensus.safety.scan import Scan


@pytest.mark.parametrize("longest", [3.0, 1e6])  # m; very long walls make the cells larger
@pytest.mark.parametrize("seed", range(2))
def test_a_return_is_on_a_wall_if_it_is_within_its_tolerance_of_one(seed, longest):
    rng = np.random.default_rng(seed)
    corners = [rng.uniform(-8, 8, 2) + rng.uniform(-1.5, 1.5, (3, 2)) for _ in range(30)]
    corners.append(np.array([(-longest, 2.0), (longest, 2.0), (longest, 2.0), (longest, 2.5)]))  # one side is a point
    vehicle = SimpleNamespace(scanners=[SimpleNamespace(error=0.04)], uncertainty=0.05)
    config = SimpleNamespace(vehicle=vehicle, walls=[Prism(each, 2.0) for each in corners], site_revision=0)
    ranges = rng.uniform(0.1, 10.0, 2000)
    ranges[::50], ranges[1::50] = math.nan, math.inf
    scan = Scan(0, 0.0, ranges, (0.3, -0.2, 0.1), 0.4, -math.pi, math.tau / len(ranges))
    outlines, near = shapely.MultiLineString(list(map(shapely.LinearRing, corners))), ranges < 8.0
    expected = np.zeros(len(ranges), dtype=bool)
    expected[near] = shapely.distance(outlines, shapely.points(scan.points()[near])) <= 0.09 + 0.01 * ranges[near]
    assert 100 < expected.sum() < 1000
    assert WallReturns(config).among(scan, 8.0).tolist() == expected.tolist()
