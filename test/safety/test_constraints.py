"""The QP solver against an independent solver, and on infeasible problems."""

from __future__ import annotations

import clarabel
import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from scipy import sparse

from swarm_consensus.safety.constraints import TOLERANCE, Constraints, FilterResult
from swarm_consensus.utilities.arrays import spatial


def filtered(desired: np.ndarray, rows: np.ndarray, bounds: np.ndarray) -> FilterResult:
    """Filter a preferred velocity, (d,), through half-spaces labelled by their index."""
    limits = Constraints(len(desired), np.inf)
    for place, (row, bound) in enumerate(zip(rows, bounds.tolist(), strict=True)):
        limits.add(*spatial(row), 0.0, bound, place)
    return limits.nearest(*spatial(desired))


def velocity(passed: FilterResult, dims: int) -> np.ndarray:
    assert dims == 3 or passed.z == 0.0
    return np.array([passed.x, passed.y, passed.z])[:dims]


def problem(seed: int, count: int, dims: int, *, lowest: float) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    rng = np.random.default_rng(seed)
    rows = rng.normal(size=(count, dims))
    rows /= np.linalg.norm(rows, axis=1, keepdims=True)
    return rng.uniform(-1, 1, dims), rows, rng.uniform(lowest, 0.5, count)


def projection_by_clarabel(desired: np.ndarray, rows: np.ndarray, bounds: np.ndarray) -> np.ndarray | None:
    """Solve with an interior-point method, as an independent reference."""
    dims = len(desired)
    options = clarabel.DefaultSettings()
    options.verbose = False
    options.tol_gap_abs = options.tol_gap_rel = options.tol_feas = 1e-11
    solver = clarabel.DefaultSolver(
        sparse.csc_matrix(np.eye(dims)),
        -desired,
        sparse.csc_matrix(rows),
        bounds,
        [clarabel.NonnegativeConeT(len(bounds))],
        options,
    )
    answer = solver.solve()
    return np.array(answer.x) if "Solved" in str(answer.status) else None


problems = st.tuples(st.integers(0, 2**32), st.integers(1, 40), st.sampled_from([2, 3]))


def test_without_rows_the_desired_velocity_passes() -> None:
    passed = filtered(np.array([0.3, -0.2]), np.zeros((0, 2)), np.zeros(0))
    assert (passed.x, passed.y, passed.z, passed.feasible, passed.limits) == (0.3, -0.2, 0.0, True, ())


def test_a_wall_ahead_leaves_the_part_along_it() -> None:
    # v = (1, 1) against v.x <= 0.25: the projection changes x alone
    passed = filtered(np.array([1.0, 1.0]), np.array([[1.0, 0.0]]), np.array([0.25]))
    np.testing.assert_allclose(velocity(passed, 2), [0.25, 1.0], atol=1e-12)
    assert passed.limits == (0,)


def test_active_constraints_are_listed_once_in_insertion_order() -> None:
    limits = Constraints(2, 2.0)
    limits.add(0.0, 1.0, 0.0, 0.0, 0.1, "first")
    limits.add(1.0, 0.0, 0.0, 0.0, 0.1, "second")
    assert limits.nearest(1.0, 2.0, 0.0).limits == ("first", "second")
    limits = Constraints(2, 2.0)
    limits.add(1.0, 0.0, 0.0, 0.6, 0.0, "near")
    passed = limits.nearest(1.0, 0.0, 0.0)  # straight into both faces of the cone
    assert (passed.x, passed.y) == pytest.approx((0.0, 0.0), abs=1e-12)
    assert (len(passed.rows), passed.limits) == (2, ("near",))


@pytest.mark.release
@settings(max_examples=200, deadline=None)
@given(problems)
def test_every_row_holds_and_no_feasible_point_is_nearer(drawn: tuple[int, int, int]) -> None:
    desired, rows, bounds = problem(*drawn, lowest=0.0)
    passed = filtered(desired, rows, bounds)
    assert passed.feasible
    out = velocity(passed, len(desired))
    assert (rows @ out - bounds).max() <= TOLERANCE
    best = projection_by_clarabel(desired, rows, bounds)
    assert best is not None
    assert np.linalg.norm(out - desired) <= np.linalg.norm(best - desired) + 1e-7


@pytest.mark.slow
@settings(max_examples=200, deadline=None)
@given(problems)
def test_zero_feasible_means_never_faster_than_desired(drawn: tuple[int, int, int]) -> None:
    desired, rows, bounds = problem(*drawn, lowest=0.0)
    out = velocity(filtered(desired, rows, bounds), len(desired))
    assert np.linalg.norm(out) <= np.linalg.norm(desired) + TOLERANCE


@pytest.mark.slow
@settings(max_examples=200, deadline=None)
@given(problems)
def test_infeasible_rows_give_zero_and_a_flag(drawn: tuple[int, int, int]) -> None:
    desired, rows, bounds = problem(*drawn, lowest=-0.5)
    # two opposite rows that exclude each other by more than any tolerance
    rows = np.vstack((rows, rows[0], -rows[0]))
    bounds = np.append(bounds, [-0.1, -0.1])
    passed = filtered(desired, rows, bounds)
    assert not passed.feasible
    assert not velocity(passed, 3).any()


@pytest.mark.slow
@settings(max_examples=100, deadline=None)
@given(problems)
def test_rows_that_exclude_zero_are_met_or_flagged(drawn: tuple[int, int, int]) -> None:
    desired, rows, bounds = problem(*drawn, lowest=-0.3)
    passed = filtered(desired, rows, bounds)
    out = velocity(passed, len(desired))
    if passed.feasible:
        assert (rows @ out - bounds).max() <= TOLERANCE
    else:
        assert not out.any()
        assert projection_by_clarabel(desired, rows, bounds) is None


def test_any_number_of_rows() -> None:
    desired, rows, bounds = problem(1, 300, 3, lowest=0.0)
    passed = filtered(desired, rows, bounds)
    assert passed.feasible
    assert (rows @ velocity(passed, 3) - bounds).max() <= TOLERANCE


def test_a_nan_never_passes() -> None:
    row, bound = np.array([[1.0, 0.0]]), np.array([0.5])
    for desired, rows, bounds in (
        (np.array([np.nan, 0.0]), row, bound),
        (np.array([np.nan, 0.0]), row[:0], bound[:0]),
        (np.array([1.0, 0.0]), row * np.nan, bound),
        (np.array([1.0, 0.0]), row, bound * np.nan),
    ):
        passed = filtered(desired, rows, bounds)
        assert not passed.feasible
        assert not velocity(passed, 2).any()


# what random rows do not hit: duplicates, opposites, vertices of many rows, small angles

drawn_crowds = st.tuples(st.integers(0, 2**32), st.integers(1, 30), st.sampled_from([2, 3]))


def crowded(seed: int, rows: int, dims: int) -> list[tuple[np.ndarray, np.ndarray, np.ndarray]]:
    rng = np.random.default_rng(seed)
    matrix = rng.normal(size=(7, rows, dims))
    matrix /= np.linalg.norm(matrix, axis=2, keepdims=True)
    bounds = rng.uniform(0.0, 0.5, (7, rows))
    matrix[1, rows // 2 :] = matrix[1, 0]  # duplicates with other bounds
    matrix[2, rows // 2 :], bounds[2] = -matrix[2, 0], 0.0  # a slit of no width
    bounds[3] = 0.0  # all rows through the one vertex v = 0
    corner = 0.3 * matrix[4].mean(axis=0)
    bounds[4] = np.maximum(matrix[4] @ corner, 0.0)  # many rows through another vertex
    bounds[5, rng.random(rows) < 0.5] = 0.0
    matrix[6], bounds[6] = np.round(matrix[6]), 0.25  # axes and diagonals
    matrix[6] /= np.maximum(np.linalg.norm(matrix[6], axis=1, keepdims=True), 1.0)
    return list(zip(rng.uniform(-1, 1, (7, dims)), matrix, bounds, strict=True))


@pytest.mark.release
@settings(max_examples=150, deadline=None)
@given(drawn_crowds)
def test_active_set_satisfies_the_kkt_conditions(drawn: tuple[int, int, int]) -> None:
    for desired, rows, bounds in crowded(*drawn):
        passed = filtered(desired, rows, bounds)
        assert passed.feasible
        out = velocity(passed, len(desired))
        assert (rows @ out - bounds).max() <= TOLERANCE
        active = [row.limit for row in passed.rows]
        normals = rows[active]
        # Karush, Kuhn, Tucker: active rows are met with equality, and v* - v is a positive sum of their normals
        np.testing.assert_allclose(normals @ out, bounds[active], atol=1e-9)
        share = np.linalg.lstsq(normals.T, desired - out, rcond=None)[0] if active else np.zeros(0)
        assert (share >= -1e-6).all()
        np.testing.assert_allclose(normals.T @ share, desired - out, atol=1e-9)


@pytest.mark.parametrize("dims", [2, 3])
@pytest.mark.parametrize("angle", [1e-3, 1e-6, 1e-9, 1e-13])
def test_rows_at_a_small_angle_are_met(dims: int, angle: float) -> None:
    # two rows and a wish between and behind them: v* = (1, 0) against x + angle y <= 0.2 and x - angle y <= 0.2
    rows = np.zeros((2, dims))
    rows[:, :2] = [[np.cos(angle), np.sin(angle)], [np.cos(angle), -np.sin(angle)]]
    passed = filtered(np.eye(dims)[0], rows, np.full(2, 0.2))
    assert passed.feasible
    out = velocity(passed, dims)
    assert (rows @ out <= 0.2 + TOLERANCE).all()
    # the vertex is at x = 0.2 / cos(angle), y = 0; along y the rows say little, and the projection on one of them,
    # angle away from the vertex, breaks the other by no more than its rounding when the angle is small
    np.testing.assert_allclose(out[:2], [0.2 / np.cos(angle), 0.0], atol=1e-9 if angle == 1e-3 else 1e-6)
    assert abs(out[0] - 0.2 / np.cos(angle)) <= 1e-9


@pytest.mark.slow
@given(problems, st.floats(0.0, 1e150))
def test_the_result_is_within_the_speed_limit_however_fast_the_request(drawn, factor) -> None:
    desired, rows, bounds = problem(*drawn, lowest=0.0)
    limits = Constraints(len(desired), 0.4)
    for row, bound in zip(rows, bounds.tolist(), strict=True):
        limits.add(*spatial(row), 0.0, bound, "wall")
    passed = velocity(limits.nearest(*spatial(factor * desired)), len(desired))
    assert np.linalg.norm(passed) <= 0.4 + TOLERANCE
    assert (rows @ passed <= bounds + TOLERANCE).all()  # also the rows that were omitted for their large bound
