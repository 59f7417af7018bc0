"""Flocking: the lattice is an equilibrium, momentum is conserved, and the preferred velocity is always valid."""

from __future__ import annotations

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from situations import brief, seen

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.motion.behaviours.common.flock import (
    bump,
    flock_acceleration,
    navigation_acceleration,
    pair_weights,
    sigma_length,
)
from swarm_consensus.motion.behaviours.flocking import Flocking

ANGLES = np.arange(6) * np.pi / 3.0
HEXAGON = 7.0 * np.concatenate((np.zeros((1, 2)), np.stack((np.cos(ANGLES), np.sin(ANGLES)), axis=-1)))


def pushes(places: np.ndarray, spacing: float) -> np.ndarray:
    """Gradient term of each robot of a swarm."""
    return np.array([flock_acceleration(place - places, np.zeros_like(places), spacing) for place in places])


def test_a_hexagon_with_centre_is_an_equilibrium_and_one_of_another_size_is_not() -> None:
    # d = 7: neighbours at 7 m, phi(0) = 0; all others beyond r = 8.4, at 7 sqrt(3) = 12.1 or 14 m
    np.testing.assert_allclose(pushes(HEXAGON, 7.0), 0.0, atol=1e-12)
    outwards = (pushes(0.9 * HEXAGON, 7.0)[1:] * HEXAGON[1:]).sum(axis=-1)
    inwards = (pushes(1.1 * HEXAGON, 7.0)[1:] * HEXAGON[1:]).sum(axis=-1)
    assert (outwards > 0).all()
    assert (inwards < 0).all()


def test_the_sigma_norm_of_a_known_vector() -> None:
    # |z|^2 = 80, eps = 0.1: (sqrt(1 + 8) - 1) / 0.1 = 20
    assert sigma_length(np.hypot(4.0, 8.0)) == pytest.approx(20.0)


def test_bump_function_values() -> None:
    # h = 0.2: the cosine is 0 at the middle of [0.2, 1]
    np.testing.assert_allclose([*map(bump, [0.0, 0.2, 0.6, 1.0, 3.0])], [1.0, 1.0, 0.5, 0.0, 0.0], atol=1e-15)


def test_no_pull_at_the_spacing_nor_beyond_the_range() -> None:
    pull, _ = pair_weights(np.array([7.0, 8.4, 20.0]) ** 2, 7.0)
    np.testing.assert_allclose(pull, 0.0, atol=1e-12)


def test_no_force_without_neighbours_or_between_coincident_robots() -> None:
    for count in (0, 4):
        assert not flock_acceleration(np.zeros((count, 2)), np.zeros((count, 2)), 1.0).any()


@given(st.integers(0, 2**32 - 1), st.integers(2, 9), st.sampled_from([2, 3]))
@settings(max_examples=50, deadline=None)
def test_forces_between_robots_cancel(seed: int, count: int, dims: int) -> None:
    rng = np.random.default_rng(seed)
    places, velocities = rng.normal(size=(2, count, dims))
    each = [flock_acceleration(places[k] - places, velocities[k] - velocities, 1.0) for k in range(count)]
    np.testing.assert_allclose(np.sum(each, axis=0), 0.0, atol=1e-9)


def test_velocities_are_evened_out() -> None:
    # at one place the weight is rho_h(0) = 1: the push is minus the difference of the velocities
    push = flock_acceleration(np.zeros((1, 2)), np.array([[0.5, -0.2]]), 1.0)
    np.testing.assert_allclose(push, [-0.5, 0.2])


def test_feedback_vanishes_at_cruise_speed_far_from_the_goal() -> None:
    push = navigation_acceleration(1e6 + 0j, 0.8 + 0j, speed=0.8, gain=1.0)
    np.testing.assert_allclose(push, 0.0, atol=1e-9)


@pytest.mark.parametrize("dims", [2, 3])
@pytest.mark.parametrize("places", [np.zeros((0, 3)), np.zeros((4, 3)), 0.3 * np.eye(3), 1e5 * np.ones((2, 3))])
@pytest.mark.parametrize("goal", [None, np.zeros(3), np.array([9.0, 0.0, 2.0])])
def test_preferred_velocity_is_finite_and_within_the_speed_limit(
    dims: int, places: np.ndarray, goal: np.ndarray | None
) -> None:
    law = Flocking(brief(Task("flocking", goal=goal, spacing=1.0), dims=dims))
    situation = seen(np.zeros(dims), places[:, :dims], goal=None if goal is None else goal[:dims])
    preferred = law(situation)
    assert preferred.velocity.shape == (dims,)
    assert np.linalg.norm(preferred.velocity) <= situation.speed + 1e-9


def test_one_robot_alone_without_a_goal_stays() -> None:
    assert not Flocking(brief(Task("flocking")))(seen(np.zeros(2), np.zeros((0, 2)))).velocity.any()
