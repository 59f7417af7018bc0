"""Distributed field estimation, and least squares by averaging statistics."""

from __future__ import annotations

import networkx as nx
import numpy as np
import pytest
from problems import best, relative_error, ring, squares

from swarm_consensus.consensus import chebyshev
from swarm_consensus.consensus.running_sums import RunningSums
from swarm_consensus.graph.weights import fastest
from swarm_consensus.optimization import statistics
from swarm_consensus.optimization.checks import OptimizationError
from swarm_consensus.optimization.exchange import Exchange
from swarm_consensus.optimization.field import Basis, Survey, grid
from swarm_consensus.optimization.negotiator import Negotiator, NegotiatorSettings
from swarm_consensus.optimization.terms import Quadratic

SOURCE = np.array([1.2, -0.7])


def plume(points: np.ndarray) -> np.ndarray:
    return np.asarray(3.0 * np.exp(-0.5 * ((points - SOURCE) ** 2).sum(axis=-1) / 1.5**2))


@pytest.mark.slow
def test_averaged_statistics_reach_1e_9_within_41_rounds() -> None:
    # the target is 41; rho is 0.58, which Chebyshev improves to 0.31 per round
    terms = squares(np.random.default_rng(0), 50, 5, rows=10)
    weights = fastest(nx.to_numpy_array(nx.gnm_random_graph(50, 200, seed=0)))
    rho = float(abs(np.linalg.eigvalsh(weights - 1.0 / 50)).max())
    averaged = chebyshev.run(weights, statistics.pack_term(terms), 21, rho)
    assert relative_error(statistics.solve(averaged), best(terms)) < 1e-9


def test_running_sums_average_the_statistics_over_a_lossy_radio() -> None:
    rng = np.random.default_rng(0)
    terms = squares(rng, 6, 2, rows=5)
    nodes = {i: RunningSums(i, each) for i, each in enumerate(statistics.pack_term(terms))}
    Exchange(nodes, ring(6), 0.3, 3, rng).run(400)
    for node in nodes.values():
        assert relative_error(statistics.solve(node.estimate), best(terms)) < 1e-9


def test_rank_deficient_statistics_raise_a_clear_error() -> None:
    with pytest.raises(OptimizationError, match="are rank-deficient; add a ridge"):
        statistics.solve(statistics.pack([[1.0, 1.0], [2.0, 2.0]], [1.0, 2.0]))
    with pytest.raises(OptimizationError, match=r"statistics have shape \(3,\), must be d \(d \+ 3\) / 2"):
        statistics.solve(np.ones(3))


def test_one_rbf_is_learned_exactly_by_its_own_basis() -> None:
    basis = grid([[0.0, 0.0], [2.0, 2.0]], 1.0)
    wanted = np.arange(9.0)
    places = np.random.default_rng(0).uniform(0.0, 2.0, (60, 2))
    survey = Survey(basis, 1e-12)
    for part in np.array_split(places, 7):  # batching does not matter
        survey.add(part, basis.value(wanted, part))
    found = statistics.solve(statistics.pack_term(survey.term()))
    np.testing.assert_allclose(found, wanted, atol=1e-6)
    assert survey.count == 60


def test_slope_and_peak_belong_to_the_field() -> None:
    basis = Basis(np.array([SOURCE]), 1.5)
    at = np.array([0.3, 0.4])
    step = 1e-6 * np.eye(2)
    slope = (basis.value(np.ones(1), at + step) - basis.value(np.ones(1), at - step)) / 2e-6
    np.testing.assert_allclose(basis.slope(np.ones(1), at), slope, atol=1e-8)
    np.testing.assert_allclose(basis.peak(np.ones(1)), SOURCE, atol=1e-9)


@pytest.mark.release
def test_moving_robots_end_with_one_map_and_find_the_source() -> None:
    """Each robot measures only its own strip while moving, so none could locate the source alone."""
    rng = np.random.default_rng(0)
    basis = grid([[-3.0, -3.0], [3.0, 3.0]], 1.5)
    surveys = [Survey(basis, 0.1) for _ in range(6)]
    settings = NegotiatorSettings(penalty=3.0, robots=6, windows=0)
    nodes = {i: Negotiator(i, survey.term(), np.zeros(25), settings) for i, survey in enumerate(surveys)}
    exchange = Exchange(nodes, ring(6), 0.1, 1, rng)
    for _ in range(60):
        for i, survey in enumerate(surveys):
            places = np.column_stack((rng.uniform(i - 3.0, i - 2.0, 2), rng.uniform(-3.0, 3.0, 2)))
            survey.add(places, plume(places))
            nodes[i].replace(survey.term())
        exchange.run(2)
    exchange.run(900)
    all_terms = Quadratic(
        np.array([survey.term().hessian for survey in surveys]), np.array([survey.term().linear for survey in surveys])
    )
    points = exchange.points()
    assert relative_error(points, best(all_terms)) < 1e-5
    for point in points:
        np.testing.assert_allclose(basis.peak(point), SOURCE, atol=0.05)
    alone = statistics.solve(statistics.pack_term(surveys[0].term()))
    assert np.linalg.norm(basis.peak(alone) - SOURCE) > 1.0


def test_old_measurements_fade() -> None:
    survey = Survey(Basis(np.zeros((1, 2)), 1.0), 1e-9)
    survey.add([[0.0, 0.0]], [5.0])
    survey.add([[0.0, 0.0]], [1.0], memory=0.0)
    assert statistics.solve(statistics.pack_term(survey.term()))[0] == pytest.approx(1.0)


def test_non_finite_measurements_are_skipped() -> None:
    survey = Survey(Basis(np.zeros((1, 2)), 1.0))
    survey.add([[0.0, 0.0], [np.nan, 0.0], [0.0, 0.0]], [5.0, 1.0, np.inf])
    assert survey.count == 1


@pytest.mark.parametrize(
    ("make", "sentence"),
    [
        (lambda: Basis(np.zeros(3), 1.0), r"centres have shape \(3,\), must be \(m, d\)"),
        (lambda: Basis(np.zeros((1, 2)), 0.0), "width is 0, must be above 0"),
        (lambda: Survey(Basis(np.zeros((1, 2)), 1.0), 0.0), "ridge is 0, must be above 0"),
        (lambda: Survey(Basis(np.zeros((1, 2)), 1.0)).add([[0.0]], [1.0]), r"points have shape \(1, 1\)"),
        (lambda: Survey(Basis(np.zeros((1, 2)), 1.0)).add([[0, 0]], [1], 1.5), "memory is 1.5, must be from 0 to 1"),
    ],
)
def test_an_invalid_survey_is_rejected(make, sentence: str) -> None:  # type: ignore[no-untyped-def]
    with pytest.raises(OptimizationError, match=sentence):
        make()
