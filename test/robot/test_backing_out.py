"""The search for a lay-by goes on over several ticks."""

import math

import numpy as np

from swarm_consensus.rovers.backing_out import BackingOut
from swarm_consensus.safety.rules.rovers.teammates.hiding_places import HidingPlace


class Aisle:
    """Has no room beside it up to x = 22 m."""

    def __init__(self):
        self.queries = 0

    def nearest_free_point(self, place):
        self.queries += 1
        return place if place[0] > 22.0 else np.array((place[0], 0.0))

    def sees(self, *_):
        return True


def test_a_distant_lay_by_is_found_with_few_queries_in_each_tick():
    backing, aisle, queries = BackingOut(1.0, 0.1), Aisle(), []
    backing.course = math.pi
    for x in np.arange(30.0, 0.0, -0.6):
        backing.update(complex(x), False, None, aisle)
    for _ in range(20):
        aisle.queries = 0
        backing.update(0.6 + 0j, True, HidingPlace(0.1, math.pi), aisle)
        queries.append(aisle.queries)
    assert 22.0 < backing.goal.real < 22.7
    assert sum(queries) > 60  # both sides of each point on 21 m
    assert max(queries) <= 24
