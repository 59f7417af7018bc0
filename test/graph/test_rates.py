"""Schedules of graphs, and the rates that their Laplacians predict."""

import math

import graph_families as families
import numpy as np
import pytest

from swarm_consensus.graph.rates import influence, predicted_rate, sampled_rate
from swarm_consensus.graph.schedule import GraphSchedule, adjacency_of, family_edges, sources_of


def graph(edges, count, directed=False):
    edges = family_edges(edges, count) if isinstance(edges, str) else edges
    return adjacency_of(sources_of(edges, count, directed))


@pytest.mark.parametrize("count", [1, 2, 3, 9, 70])
@pytest.mark.parametrize(
    ("name", "reference"),
    [("ring", families.cycle), ("line", families.path), ("star", families.star), ("complete", families.complete)],
)
def test_a_standard_graph_is_that_of_the_same_family(name, reference, count):
    assert np.array_equal(graph(name, count), reference(count))


def test_a_directed_edge_carries_the_state_of_its_first_node_to_its_second():
    assert graph([(0, 1)], 2, directed=True).tolist() == [[0, 0], [1, 0]]


def test_graphs_take_turns_by_the_tick():
    schedule = GraphSchedule((sources_of([(0, 1)], 3, False), sources_of([(0, 2)], 3, False)), dwell=2)
    assert [schedule.sources(0, tick) for tick in range(5)] == [0b010, 0b010, 0b100, 0b100, 0b010]


@pytest.mark.parametrize(
    ("adjacency", "eigenvalue"),
    [
        (graph("ring", 7), 2 - 2 * math.cos(math.tau / 7)),
        (graph("ring", 7, directed=True), 1 - math.cos(math.tau / 7)),
        (graph("line", 7), 2 - 2 * math.cos(math.pi / 7)),
        (graph("star", 7), 1.0),
        (graph("star", 7, directed=True), 1.0),
        (graph("complete", 7), 7.0),
        (graph([(0, 1), (2, 1)], 3, directed=True), 0.0),  # two leaders
        (graph([], 1), 0.0),
    ],
)
def test_the_rate_of_a_fixed_graph_is_its_known_eigenvalue_times_the_gain(adjacency, eigenvalue):
    assert predicted_rate(adjacency[None], 0.5) == pytest.approx(0.5 * eigenvalue)
    assert predicted_rate(np.array([adjacency] * 2), 0.5, dwell=0.3) == pytest.approx(0.5 * eigenvalue)


def test_two_disconnected_graphs_that_switch_fast_converge_like_their_mean():
    halves = np.array([graph([(0, 1)], 3), graph([(1, 2)], 3)])
    assert not influence(halves[:1]).all(axis=0).any()
    assert predicted_rate(halves, 1.0, dwell=0.001) == pytest.approx(0.5, rel=1e-3)  # half a path's lambda_2
    # in a long turn the pair agrees, and two such averagings leave a quarter of the slowest mode
    assert predicted_rate(halves, 1.0, dwell=10.0) == pytest.approx(math.log(4) / 20, rel=1e-3)


@pytest.mark.parametrize("gain", [2.0, 25.0])
def test_the_sampled_rate_of_a_pair_is_that_of_its_euler_step(gain):
    expected = -math.log(abs(1 - 2 * gain * 0.05)) / 0.05  # negative for the higher gain
    assert sampled_rate(graph("line", 2)[None], gain, 0.05, 1, 0) == pytest.approx(expected)


def test_delay_slows_the_sampled_law_as_its_characteristic_polynomial_says():
    step, delay = 0.25, 6
    roots = [np.roots([1, step - 1, *[0] * (delay - 1), sign * step]) for sign in (1, -1)]
    slowest = sorted(np.abs(np.concatenate(roots)))[-2]  # the largest is 1, of the agreed value
    assert sampled_rate(graph("line", 2)[None], 5.0, 0.05, 1, delay) == pytest.approx(
        -math.log(slowest) / 0.05, rel=0.02
    )
