"""Link and separation constraints for two robots: the distance stays within its bounds at every instant.

The only assumptions are the speed limit and the same rule on both sides. Delay and loss are random, and the preferred
velocities are adversarial.
"""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
import pytest
from filtered import let_through, measured, place
from hypothesis import given, settings
from hypothesis import strategies as st

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.links import keep_linked
from swarm_consensus.safety.separation import keep_apart
from swarm_consensus.safety.span import Span

PERIOD, GAIN, RANGE, APART = 0.05, 3.0, 5.0, 0.7
# arguments: constraints, both robots, rho and this robot's speed
Law = Callable[[Constraints, Span, float, float], None]


def kept(into: Constraints, span: Span, rho: float, speed: float) -> None:
    keep_linked(into, span, RANGE, rho, speed * PERIOD, GAIN, "link")


def apart(into: Constraints, span: Span, rho: float, _: float) -> None:
    keep_apart(into, span, APART, rho, GAIN, "near")


def plain_link(into: Constraints, span: Span, _: float, __: float) -> None:
    """The baseline: the plain CBF constraint, which treats the last received position as current."""
    into.add(*towards(span, -1.0), 0.0, max(0.0, GAIN * (RANGE - span.distance)), "link")


def plain_separation(into: Constraints, span: Span, _: float, __: float) -> None:
    into.add(*towards(span, 1.0), 0.0, max(0.0, GAIN * (span.distance - APART)), "near")


def towards(span: Span, sign: float) -> np.ndarray:
    (own, _), (other, _) = span.own.points, span.other.points
    return np.asarray(sign * (other - own) / span.distance)


def distances(
    law: Law,
    rng: np.random.Generator,
    start: float,
    preferred: Callable[[np.ndarray, np.ndarray], np.ndarray],
    *,
    ticks: int = 400,
    loss: float = 0.5,
    delay: int = 8,
    dims: int = 2,
    tilted: bool = False,
    speeds: tuple[float, float] = (1.0, 1.0),
) -> np.ndarray:
    """Run two robots and return their distance at ten instants of every tick."""
    here = np.zeros((2, 3))
    here[1, :2] = start * unit(rng, 2)
    if tilted:  # one above the other, so that moves in the plane see only a part of the distance
        here[1] = start * unit(rng, 3)
    past = [here.copy()]
    news = [0, 0]  # tick of robot i's latest data about the other
    seen = []
    for tick in range(ticks):
        moved = np.zeros((2, 3))
        for i in (0, 1):
            if rng.random() > loss:
                news[i] = max(news[i], tick - int(rng.integers(0, delay + 1)))
            other = past[news[i]][1 - i]
            uncertainty = speeds[1 - i] * PERIOD * (tick + 1 - news[i])
            limits = Constraints(dims, speeds[i])
            law(limits, measured(place(here[i]), place(other)), uncertainty, speeds[i])
            moved[i, :dims] = let_through(limits, speeds[i] * preferred(here[i], here[1 - i])[:dims])
        for part in np.arange(1, 11) / 10:
            at = here + moved * PERIOD * part
            seen.append(np.linalg.norm(at[0] - at[1]))
        here = here + moved * PERIOD
        past.append(here.copy())
    return np.array(seen)


def unit(rng: np.random.Generator, dims: int) -> np.ndarray:
    vector = rng.normal(size=dims)
    return vector / np.linalg.norm(vector)


def circling(me: np.ndarray, other: np.ndarray) -> np.ndarray:
    """Circle the midpoint and drift outwards, which delay turns into a spiral."""
    out = (me - other) / np.linalg.norm(me - other)
    preferred = np.array([-out[1], out[0], out[2]]) + 0.3 * out
    return preferred / np.linalg.norm(preferred)


def fleeing(me: np.ndarray, other: np.ndarray) -> np.ndarray:
    return (me - other) / np.linalg.norm(me - other)


def chasing(me: np.ndarray, other: np.ndarray) -> np.ndarray:
    return (other - me) / max(float(np.linalg.norm(me - other)), 1e-9)


class Wandering:
    """Return a preferred velocity that changes direction at random."""

    def __init__(self, rng: np.random.Generator) -> None:
        self._rng = rng
        self._now = unit(rng, 3)

    def __call__(self, *_: np.ndarray) -> np.ndarray:
        if self._rng.random() < 0.05:
            self._now = unit(self._rng, 3)
        return self._now


@pytest.mark.release
@settings(max_examples=60, deadline=None)
@given(
    st.integers(0, 2**32),
    st.sampled_from([2, 3]),
    st.floats(0.0, 1.0),
    st.integers(0, 12),
    st.sampled_from(["circling", "fleeing", "wandering"]),
)
def test_a_link_never_exceeds_its_range(seed: int, dims: int, loss: float, delay: int, kind: str) -> None:
    rng = np.random.default_rng(seed)
    preferred = {"circling": circling, "fleeing": fleeing, "wandering": Wandering(rng)}[kind]
    start = rng.uniform(0.5, RANGE)
    speeds = (1.0, float(rng.uniform(0.2, 1.0)))
    seen = distances(kept, rng, start, preferred, loss=loss, delay=delay, dims=dims, tilted=True, speeds=speeds)
    assert seen.max() <= RANGE + 1e-9


@pytest.mark.release
@settings(max_examples=60, deadline=None)
@given(
    st.integers(0, 2**32),
    st.sampled_from([2, 3]),
    st.floats(0.0, 1.0),
    st.integers(0, 12),
    st.sampled_from(["chasing", "circling", "wandering"]),
)
def test_bodies_never_come_nearer_than_their_separation(
    seed: int, dims: int, loss: float, delay: int, kind: str
) -> None:
    rng = np.random.default_rng(seed)
    preferred = {"chasing": chasing, "circling": circling, "wandering": Wandering(rng)}[kind]
    start = rng.uniform(APART, 3.0)
    speeds = (1.0, float(rng.uniform(0.2, 1.0)))
    seen = distances(apart, rng, start, preferred, loss=loss, delay=delay, dims=dims, tilted=True, speeds=speeds)
    assert seen.min() >= APART - 1e-9


def test_total_packet_loss_stops_the_robots() -> None:
    seen = distances(kept, np.random.default_rng(0), 3.0, fleeing, loss=1.0)
    assert seen[-1] == seen[-10 * 20]
    assert seen[-1] <= RANGE


def test_plain_cbf_loses_the_link_under_delay() -> None:
    seen = distances(plain_link, np.random.default_rng(1), 4.9, circling, loss=0.0, delay=8)
    assert seen.max() > RANGE + 0.1


def test_plain_cbf_collides_under_delay() -> None:
    seen = distances(plain_separation, np.random.default_rng(1), 3.0, chasing, loss=0.5, delay=8)
    assert seen.min() < APART - 0.1


def test_link_reaches_its_full_range_with_fresh_data() -> None:
    seen = distances(kept, np.random.default_rng(2), 3.0, fleeing, loss=0.0, delay=0)
    assert seen[-1] >= 0.95 * RANGE  # one period's motion of both, and the exponential approach


def test_robots_reach_their_separation_with_fresh_data() -> None:
    seen = distances(apart, np.random.default_rng(2), 3.0, chasing, loss=0.0, delay=0)
    assert seen[-1] <= APART + 3 * PERIOD
