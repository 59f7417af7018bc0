"""Gradient methods on whole networks: exactness, the predicted bias, and the step size bounds."""

from __future__ import annotations

import math

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from problems import best, network, relative_error, ring, squares
from rate_bounds import tracking_rate_bound
from scipy.linalg import block_diag

from swarm_consensus.graph.weights import fastest, metropolis
from swarm_consensus.optimization import descent, extra, tracking
from swarm_consensus.optimization.checks import OptimizationError
from swarm_consensus.optimization.terms import Quadratic

NODES, DIMS = 50, 5


def test_one_node_is_plain_gradient_descent() -> None:
    term, alone = Quadratic([[[2.0]]], [[-6.0]]), np.ones((1, 1))
    for method in (descent, extra, tracking):
        assert method.run(alone, term, [[0.0]], 1, 0.25).tolist() == [[1.5]]  # 0 + 6/4
        assert method.run(alone, term, [[0.0]], 60, 0.25)[0, 0] == pytest.approx(3.0)


def contraction(recurrence: np.ndarray, dims: int) -> float:
    """Return the factor by which an error shrinks per round. A conserved sum accounts for `dims` eigenvalues of 1."""
    return float(np.sort(abs(np.linalg.eigvals(recurrence)))[-dims - 1])


def assert_converges(method, weights: np.ndarray, terms: Quadratic, size: float, recurrence: np.ndarray) -> None:
    """The error reaches 1e-9 when the published recurrence says so, and is far from it after half of the rounds."""
    rounds = math.log(1e-9) / math.log(contraction(recurrence, DIMS))

    def error(share: float) -> float:
        points = method.run(weights, terms, np.zeros((NODES, DIMS)), math.ceil(share * rounds), size)
        return relative_error(points, best(terms))

    assert error(1.15) < 1e-9 < error(0.5)


def random_problem(seed: int) -> tuple[np.ndarray, Quadratic]:
    rng = np.random.default_rng(seed)
    return network(rng, NODES, share=0.12), squares(rng, NODES, DIMS)


def stacked(weights: np.ndarray, terms: Quadratic) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """Return the identity, W and the Hessian for the stacked points of all nodes."""
    return np.eye(NODES * DIMS), np.kron(weights, np.eye(DIMS)), block_diag(*terms.hessian)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(2))
def test_extra_converges_at_the_rate_of_its_recurrence(seed: int) -> None:
    links, terms = random_problem(seed)
    weights = 0.8 * fastest(links) + 0.2 * np.eye(NODES)  # lifts the least eigenvalue, on which the step depends
    size = 0.98 * extra.largest_step(weights, terms.curvature()[1])
    one, mix, hessian = stacked(weights, terms)
    recurrence = np.block([[one + mix - size * hessian, size * hessian - (one + mix) / 2], [one, 0 * one]])
    assert_converges(extra, weights, terms, size, recurrence)


@pytest.mark.parametrize("seed", range(2))
def test_tracking_converges_at_the_rate_of_its_recurrence(seed: int) -> None:
    links, terms = random_problem(seed)
    weights = metropolis(links)
    size = 0.6 * tracking.largest_step(weights, terms.curvature()[1])
    one, mix, hessian = stacked(weights, terms)
    recurrence = np.block([[mix, -size * mix], [mix @ hessian @ (mix - one), mix - size * mix @ hessian @ mix]])
    assert_converges(tracking, weights, terms, size, recurrence)


def test_descent_alone_stalls_where_it_is_predicted_to() -> None:
    rng = np.random.default_rng(0)
    terms, weights = squares(rng, 10, 2), metropolis(network(rng, 10))
    biases = []
    for part in (0.5, 0.25):
        size = part * descent.largest_step(weights, terms.curvature()[1])
        points = descent.run(weights, terms, np.zeros((10, 2)), 3000, size)
        np.testing.assert_allclose(points, descent.limit(weights, terms, size), atol=1e-9)
        biases.append(relative_error(points, best(terms)))
    assert 1e-3 < biases[1] < biases[0]  # the unbiased methods reach 1e-9
    assert biases[0] / biases[1] == pytest.approx(2.0, rel=0.5)  # of the order of the step


@pytest.mark.release
@settings(max_examples=15, deadline=None)
@given(st.integers(0, 2**32), st.integers(2, 8))
def test_extra_and_tracking_are_exact_on_any_network(seed: int, nodes: int) -> None:
    rng = np.random.default_rng(seed)
    terms, weights = squares(rng, nodes, 2, rows=5), metropolis(network(rng, nodes))
    for method, bound in ((extra, extra.largest_step), (tracking, tracking.largest_step)):
        size = 0.5 * bound(weights, terms.curvature()[1])
        points = method.run(weights, terms, np.zeros((nodes, 2)), 4000, size)
        assert relative_error(points, best(terms)) < 1e-8


def worst(links: np.ndarray) -> tuple[np.ndarray, Quadratic]:
    """Weights with a negative eigenvalue, and terms of the largest curvature everywhere."""
    return fastest(links), Quadratic(np.ones((len(links), 1, 1)), np.arange(len(links), dtype=float)[:, None])


@pytest.mark.parametrize("method", [descent, extra, tracking])
def test_the_bound_on_the_step_is_sharp(method, monkeypatch: pytest.MonkeyPatch) -> None:  # type: ignore[no-untyped-def]
    weights, terms = worst(ring(5))
    bound = method.largest_step(weights, 1.0)
    below = method.run(weights, terms, np.zeros((5, 1)), 4000, 0.99 * bound)
    assert abs(below).max() < 1e3
    with pytest.raises(OptimizationError, match=rf"step is {1.01 * bound:g}, must be above 0 and below {bound:.6g} = "):
        method.run(weights, terms, np.zeros((5, 1)), 1, 1.01 * bound)
    monkeypatch.setattr(method, "checked_step", lambda size, *_: size)
    assert not abs(method.run(weights, terms, np.zeros((5, 1)), 4000, 1.02 * bound)).max() < 1e6


def test_the_proven_rate_of_tracking_is_kept() -> None:
    rng = np.random.default_rng(3)
    terms, weights = squares(rng, 6, 2, rows=12), metropolis(np.ones((6, 6)) - np.eye(6))
    weights = 0.9 * weights + 0.1 * np.eye(6)
    rho = float(abs(np.linalg.eigvalsh(weights - 1 / 6)).max())
    size = 0.05 / terms.curvature()[1]
    bound = tracking_rate_bound(rho, size, terms.curvature())
    assert bound < 1.0
    errors = [relative_error(tracking.run(weights, terms, np.zeros((6, 2)), k, size), best(terms)) for k in (50, 250)]
    assert (errors[1] / errors[0]) ** (1 / 200) <= bound


def test_invalid_weights_raise_a_clear_error() -> None:
    for weights, sentence in (
        ([[1.0, 0.5], [0.5, 1.0]], "rows that sum to 1"),
        ([[0.0, 1.0], [1.0, 0.0]], "eigenvalue -1, must be above -1"),
        ([[1.0, 0.0]], "must be square"),
    ):
        with pytest.raises(OptimizationError, match=sentence):
            descent.largest_step(weights, 1.0)


def test_a_singular_sum_has_no_unique_fixed_point() -> None:
    with pytest.raises(OptimizationError, match="flat in some direction"):
        descent.limit(metropolis(ring(3)), Quadratic(np.zeros((3, 1, 1)), np.ones((3, 1))), 0.1)
