"""A simulation raises the thresholds of the garbage collector only while it is open."""

import gc

import pytest

from swarm_consensus import Simulation
from swarm_consensus.run import garbage


@pytest.fixture(autouse=True)
def _without_the_simulations_of_other_tests(monkeypatch):
    before = gc.get_threshold()
    monkeypatch.setattr(garbage, "_holders", {})
    yield
    gc.set_threshold(*before)


def test_the_last_simulation_that_ends_restores_the_thresholds():
    gc.set_threshold(700, 10, 10)
    first, second = Simulation("swap"), Simulation("swap")
    first.close()
    assert gc.get_threshold()[0] > 700
    del second
    assert gc.get_threshold() == (700, 10, 10)


@pytest.mark.parametrize("own", [0, 100_000])
def test_a_user_who_collects_less_often_keeps_those_thresholds(own):
    gc.set_threshold(own, 10, 10)
    with garbage.infrequent_collection():
        assert gc.get_threshold() == (own, 10, 10)
