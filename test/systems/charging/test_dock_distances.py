"""The path lengths on which the battery reserve depends."""

import math
from unittest.mock import Mock

import numpy as np
from hypothesis import given
from hypothesis import strategies as st

from swarm_consensus.systems.charging.dock_distances import PER_TICK, DockDistances, DockWay

points = st.lists(st.tuples(st.floats(-50, 50), st.floats(-50, 50)), min_size=1, max_size=12).map(np.array)


@given(points, points)
def test_a_few_paths_per_tick_never_underestimate_and_are_exact_at_rest(docks, route):
    measure = Mock(side_effect=lambda start, end: DockWay(math.dist(start, end)))
    distances = DockDistances(measure, docks)
    for tick, place in enumerate([*route, *[route[-1]] * len(docks)]):
        distances.update(place)
        excess = distances.longest() - max(math.dist(place, dock) for dock in docks)
        assert excess > -1e-9
        assert measure.call_count <= len(docks) + PER_TICK * tick
    assert excess < 1e-9


def test_a_dock_without_a_path_does_not_count():
    distances = DockDistances(lambda *_: DockWay(math.inf), np.ones((1, 2)))
    distances.update(np.zeros(2))
    assert distances.longest() == 0.0
