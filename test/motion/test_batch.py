"""The batch step matches the per-robot computation, and preserves separation and links."""

from __future__ import annotations

import doctest

import numpy as np
import pytest
from filtered import let_through, measured, place
from hypothesis import given, settings
from hypothesis import strategies as st

from swarm_consensus.errors import InputError
from swarm_consensus.motion.batch import step
from swarm_consensus.motion.batch.step import padded, pairs_within
from swarm_consensus.motion.behaviours.common.flock import FOLLOW, flock_acceleration
from swarm_consensus.motion.potential import saturate
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.links import keep_linked
from swarm_consensus.safety.separation import keep_apart


def test_no_neighbours_and_crowds_of_any_size() -> None:
    assert padded(pairs_within(np.array([[0.0, 0.0], [9.0, 0.0]]), 1.0), 2).mask.sum() == 0
    nobody = padded(pairs_within(np.zeros((0, 2)), 1.0), 0)
    assert nobody.index.shape == (0, 1)
    assert nobody.ends.shape == (2, 0)
    crowd = padded(pairs_within(np.zeros((200, 3)), 1.0), 200)  # all 199 others are near: none is dropped
    assert (crowd.count == 199).all()
    assert all(set(row) == set(range(200)) - {robot} for robot, row in enumerate(crowd.index))
    assert crowd.ends.shape == (2, 199 * 100)


@pytest.mark.slow
@settings(max_examples=50, deadline=None)
@given(st.integers(0, 2**32), st.integers(1, 60), st.sampled_from([2, 3]))
def test_neighbours_are_all_those_within_the_radius(seed: int, robots: int, dims: int) -> None:
    rng = np.random.default_rng(seed)
    position = rng.uniform(0.0, 4.0, (robots, dims))
    pairs = pairs_within(position, 1.0)
    near = padded(pairs, robots)
    distance = np.linalg.norm(position[:, None] - position, axis=2)
    for robot in range(robots):
        expected = set(np.flatnonzero(distance[robot] <= 1.0)) - {robot}
        assert set(near.index[robot, : near.count[robot]]) == expected
    assert {tuple(pair) for pair in near.ends.T.tolist()} == {tuple(sorted(pair)) for pair in pairs.tolist()}
    assert near.ends.shape == (2, len(pairs))


def flock(dims: int, **changed: float) -> step.Flock:
    numbers = {"separation": 0.5, "reach": 1.6, "sight": 1.6, "speed": 1.0, "period": 0.05}
    numbers |= {"gain": 3.0, "spacing": 1.2}
    return step.Flock(cruise=0.5 * np.eye(dims)[0], **(numbers | changed))


def scattered(rng: np.random.Generator, robots: int, dims: int) -> np.ndarray:
    """Positions on a shaken grid: apart by 0.7 to 1.5 m."""
    side = int(np.ceil(robots ** (1 / dims)))
    grid = np.stack(np.meshgrid(*[np.arange(side)] * dims), axis=-1).reshape(-1, dims)[:robots]
    return 1.1 * grid + rng.uniform(-0.2, 0.2, (robots, dims))


def alone(
    swarm: step.Flock, position: np.ndarray, velocity: np.ndarray, robot: int, linked: np.ndarray
) -> tuple[np.ndarray, bool]:
    """Compute one robot's velocity with constraints for all others, and whether it is blocked."""
    others = np.flatnonzero(np.arange(len(position)) != robot)
    offset = position[robot] - position[others]
    near = others[np.linalg.norm(offset, axis=1) <= swarm.sight]
    push = flock_acceleration(position[robot] - position[near], velocity[robot] - velocity[near], swarm.spacing)
    push += FOLLOW * (swarm.cruise - velocity[robot])
    preferred = saturate(velocity[robot] + swarm.period * push, swarm.speed)
    limits, moved = Constraints(position.shape[1], swarm.speed), swarm.speed * swarm.period
    for other in others:
        span = measured(place(position[robot]), place(position[other]))
        keep_apart(limits, span, swarm.separation, moved, swarm.gain, "near")
        if other in linked:
            keep_linked(limits, span, swarm.reach, moved, moved, swarm.gain, "link")
    return let_through(limits, preferred), limits.blocked is not None


@pytest.mark.slow
@settings(max_examples=40, deadline=None)
@given(st.integers(0, 2**32), st.integers(1, 30), st.sampled_from([2, 3]), st.sampled_from([0.4, 0.9, 2.0]))
def test_each_robot_does_what_it_would_on_board(seed: int, robots: int, dims: int, crowding: float) -> None:
    # crowding 0.4: many are too near (cones, hold still); 2.0: links are stretched too far (cones the other way)
    rng = np.random.default_rng(seed)
    position = crowding * scattered(rng, robots, dims)
    position[0] = position[-1]  # two in one place, or one robot alone
    velocity = rng.uniform(-0.6, 0.6, position.shape)
    links = padded(pairs_within(position, 2.0), robots)
    out = step.swarm_step(flock(dims), position, velocity, links)
    assert out.feasible.all()
    assert (np.linalg.norm(out.velocity, axis=1) <= 1.0 + 1e-9).all()
    for robot in range(robots):
        linked = links.index[robot, : links.count[robot]]
        expected, held = alone(flock(dims), position, velocity, robot, linked)
        assert out.held[robot] == held
        # vertices of rows at small angles move by more than what rounding does to the rows
        np.testing.assert_allclose(out.velocity[robot], expected, atol=1e-8)


def test_robot_with_nan_velocity_stops_and_distant_robots_continue() -> None:
    position = np.array([[0.0, 0.0], [5.0, 0.0], [6.0, 0.0]])
    velocity = np.array([[np.nan, 0.0], [0.2, 0.0], [0.2, 0.0]])
    out = step.swarm_step(flock(2), position, velocity, padded(pairs_within(position, 1.6), 3))
    np.testing.assert_array_equal(out.feasible, [False, True, True])
    assert not out.velocity[0].any()
    assert out.velocity[1:].any(axis=1).all()


def test_integer_velocities_are_not_truncated() -> None:
    position, velocity = np.array([[0, 0], [40, 0]]), np.array([[0, 0], [1, 0]])
    out = step.swarm_step(flock(2), position, velocity, padded(pairs_within(position, 1.6), 2))
    # towards the cruising speed of 0.5 m/s by 1 / s in a period of 0.05 s
    np.testing.assert_allclose(out.velocity, [[0.025, 0.0], [0.975, 0.0]])


def walked(dims: int) -> tuple[float, float]:
    """Smallest distance of any two, and greatest length of a link, on a walk of 150 steps."""
    position = scattered(np.random.default_rng(5), 40, dims)
    # all fly to the centre, with a spacing below the separation, so that only the filter keeps them apart
    swarm, velocity = flock(dims, spacing=0.3), 0.55 * np.sign(position.mean(axis=0) - position)
    pairs = pairs_within(position, swarm.reach - swarm.speed * swarm.period)
    links, least, most = padded(pairs, len(position)), np.inf, 0.0
    for _ in range(150):
        velocity = step.swarm_step(swarm, position, velocity, links).velocity
        position = position + swarm.period * velocity
        close = pairs_within(position, 1.0)
        least = min(least, np.linalg.norm(position[close[:, 0]] - position[close[:, 1]], axis=1).min(initial=1.0))
        most = max(most, np.linalg.norm(position[pairs[:, 0]] - position[pairs[:, 1]], axis=1).max())
    return float(least), float(most)


@pytest.mark.slow
@pytest.mark.parametrize("dims", [2, 3])
def test_a_swarm_keeps_apart_and_together_and_without_the_filter_does_not(
    dims: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    least, most = walked(dims)
    assert least >= 0.5 - 1e-6
    assert most <= 1.6 + 1e-6
    monkeypatch.setattr(step, "filter_all", lambda *_: ([False] * 40, [True] * 40))
    assert walked(dims)[0] < 0.45


def test_sight_too_short_and_a_gain_too_large_are_refused_together() -> None:
    # needed: 0.5 + 1 * 0.05 + 1 / 30 = 0.583
    with pytest.raises(InputError, match=r"below separation .* = 0\.583333 m") as caught:
        flock(2, sight=0.5, gain=30.0, spacing=0.4)
    assert len(caught.value.problems) == 2


def test_non_finite_position_is_refused() -> None:
    position = np.array([[0.0, np.nan], [1.0, 0.0]])
    with pytest.raises(ValueError, match="finite"):
        step.swarm_step(flock(2), position, np.zeros((2, 2)), padded(np.zeros((0, 2), dtype=np.intp), 2))


@pytest.mark.release
def test_the_example_runs() -> None:
    assert doctest.testmod(step).failed == 0
