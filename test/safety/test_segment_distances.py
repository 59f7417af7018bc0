"""Link and separation constraints for two vehicles with inertia, under delay, loss and node crashes.

As in `test_pairs`, the preferred velocities are adversarial. The distance between the segments is measured several
times per tick. After a crash, a vehicle continues its last command until its command timeout.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass

import numpy as np
import pytest
from filtered import let_through, measured, place, pursued
from hypothesis import given, settings
from hypothesis import strategies as st

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.links import keep_linked
from swarm_consensus.safety.separation import keep_apart
from swarm_consensus.safety.span import Span

PERIOD, GAIN, RANGE, APART = 0.05, 3.0, 9.0, 0.7


@dataclass(frozen=True)
class Kind:
    """One vehicle."""

    speed: float = 1.0
    lag: float = 0.5
    braking: float = 3.0
    silence: float = 0.0

    @property
    def ahead(self) -> float:
        return PERIOD + self.silence

    @property
    def gain(self) -> float:
        return min(GAIN, 1.0 / self.ahead)


# arguments: constraints, both robots, rho and this robot's vehicle
Law = Callable[[Constraints, Span, float, Kind], None]


def apart(into: Constraints, span: Span, rho: float, kind: Kind) -> None:
    keep_apart(into, span, APART, rho, kind.gain, "near")


def kept(into: Constraints, span: Span, rho: float, kind: Kind) -> None:
    keep_linked(into, span, RANGE, rho, kind.speed * kind.ahead, kind.gain, "link")


def trusting(law: Law) -> Law:
    """Return a mutant that treats the last received position as current."""
    return lambda into, span, _, kind: law(into, span, 0.0, kind)


def sudden(law: Law) -> Law:
    """Return a mutant that ignores the tails."""

    def limit(into: Constraints, span: Span, rho: float, kind: Kind) -> None:
        own, other = (place(each.points[0]) for each in (span.own, span.other))
        law(into, measured(own, other), rho, kind)

    return limit


Wish = Callable[[np.ndarray, np.ndarray, int, np.random.Generator], np.ndarray]  # heads, tails, (2, 3) m; which robot


def chasing(heads: np.ndarray, tails: np.ndarray, i: int, _: np.random.Generator) -> np.ndarray:
    """Aim at the other vehicle, not at its setpoint."""
    return np.asarray(tails[1 - i] - heads[i])


def fleeing(heads: np.ndarray, tails: np.ndarray, i: int, _: np.random.Generator) -> np.ndarray:
    return np.asarray(heads[i] - tails[1 - i])


def hunting(heads: np.ndarray, tails: np.ndarray, i: int, rng: np.random.Generator) -> np.ndarray:
    """One robot flies past, and the other aims at its vehicle, which lags far behind its setpoint."""
    return chasing(heads, tails, i, rng) if i else np.array([1.0, 0.0, 0.0])


def travelling(_: np.ndarray, __: np.ndarray, ___: int, ____: np.random.Generator) -> np.ndarray:
    """Move in one direction, so that the first robot's setpoint is farthest from the last robot's vehicle."""
    return np.array([1.0, 0.0, 0.0])


def wandering(heads: np.ndarray, _: np.ndarray, i: int, rng: np.random.Generator) -> np.ndarray:
    out = heads[i] - heads[1 - i]
    return np.asarray(rng.choice([-1.0, 1.0]) * out + rng.normal(size=3) * np.linalg.norm(out))


WISHES: dict[str, Wish] = {
    "chasing": chasing,
    "fleeing": fleeing,
    "hunting": hunting,
    "travelling": travelling,
    "wandering": wandering,
}


def run(
    law: Law,
    rng: np.random.Generator,
    kinds: tuple[Kind, Kind],
    preferred: str,
    *,
    start: float = 4.0,
    ticks: int = 300,
    loss: float = 0.5,
    delay: int = 8,
    dims: int = 2,
    tilt: float = 0.0,
    dies: int | None = None,
) -> tuple[float, float]:
    """Run two robots; return the least distance of their segments, and the greatest of their ends."""
    heads = np.zeros((2, 3))
    way = rng.normal(size=3) * (1.0, 1.0, tilt)
    heads[1] = start * way / np.linalg.norm(way)
    tails, past, news = heads.copy(), [(heads.copy(), heads.copy())], [0, 0]
    velocity, wished = np.zeros((2, 3)), np.zeros((2, 3))
    least, most = math.inf, 0.0
    for tick in range(ticks):
        for i in (0, 1):
            if i == 1 and dies is not None and tick >= dies:
                # the command timeout may end within a tick
                left = kinds[1].silence - (tick - dies) * PERIOD
                velocity[1] *= min(max(left, 0.0) / PERIOD, 1.0)
                continue
            kind, other = kinds[i], kinds[1 - i]
            if rng.random() > loss:
                news[i] = max(news[i], tick - int(rng.integers(0, delay + 1)))
            known = past[news[i]]
            # after a crash, the other vehicle may continue for as long as this one
            rho = other.speed * (PERIOD * (tick + 1 - news[i]) + kind.silence)
            seen = measured(place(heads[i], tails[i]), place(known[1][1 - i], known[0][1 - i]))
            limits = Constraints(dims, kind.speed)
            law(limits, seen, rho, kind)
            if tick % 10 == 0 or preferred != "wandering":
                wished[i] = WISHES[preferred](heads, tails, i, rng)
            asked = wished[i][:dims] * kind.speed / max(float(np.linalg.norm(wished[i][:dims])), 1e-9)
            share = rng.choice([1.0, rng.random()])  # a lagging vehicle slows its setpoint
            velocity[i, :dims] = share * let_through(limits, asked)
        after = heads + PERIOD * velocity
        moved = np.array([pursued(tails[i], after[i], kinds[i].lag, kinds[i].braking, PERIOD) for i in (0, 1)])
        for part in (0.25, 0.5, 0.75, 1.0):
            tail, head = tails + part * (moved - tails), heads + part * (after - heads)
            both = measured(place(head[0], tail[0]), place(head[1], tail[1]))
            least, most = min(least, both.gap), max(most, both.far)
        tails, heads = moved, after
        past.append((tails.copy(), heads.copy()))
    return least, most


def drawn(rng: np.random.Generator, silent: bool) -> Kind:
    lag, silence = rng.uniform(0.0, 0.8), rng.uniform(0.0, 1.0) * silent
    return Kind(float(rng.uniform(0.3, 4.0)), float(lag), float(rng.uniform(1.0, 8.0)), float(silence))


WORST = (
    st.integers(0, 2**32),
    st.sampled_from([2, 3]),
    st.floats(0.0, 1.0),
    st.integers(0, 12),
    st.sampled_from(list(WISHES)),
    st.booleans(),
)


@pytest.mark.release
@settings(max_examples=40, deadline=None)
@given(*WORST)
def test_segments_stay_apart(seed: int, dims: int, loss: float, delay: int, preferred: str, silent: bool) -> None:
    rng = np.random.default_rng(seed)
    kinds, start = (drawn(rng, silent), drawn(rng, silent)), float(rng.uniform(APART, 8.0))
    dies = int(rng.integers(5, 200)) if silent else None
    least, _ = run(apart, rng, kinds, preferred, start=start, loss=loss, delay=delay, dims=dims, tilt=0.3, dies=dies)
    assert least >= APART - 1e-6


@pytest.mark.slow
@settings(max_examples=40, deadline=None)
@given(*WORST)
def test_links_are_kept(seed: int, dims: int, loss: float, delay: int, preferred: str, silent: bool) -> None:
    rng = np.random.default_rng(seed)
    kinds, start = (drawn(rng, silent), drawn(rng, silent)), float(rng.uniform(1.0, RANGE))
    dies = int(rng.integers(5, 200)) if silent else None
    _, most = run(kept, rng, kinds, preferred, start=start, loss=loss, delay=delay, dims=dims, tilt=0.3, dies=dies)
    assert most <= RANGE + 1e-6


SLOW = Kind(speed=3.0, lag=0.5, braking=2.0)


@pytest.mark.slow
@pytest.mark.parametrize(("mutant", "preferred"), [(trusting, "chasing"), (sudden, "hunting")])
def test_mutants_come_too_near(mutant: Callable[[Law], Law], preferred: str) -> None:
    kinds = Kind(3.0, 0.8, 1.0), Kind(4.0, 0.1, 8.0)  # the first one's body is 7 m behind at full speed
    least = min(run(mutant(apart), np.random.default_rng(s), kinds, preferred, start=8.0)[0] for s in range(8))
    assert least < APART - 0.1


@pytest.mark.slow
@pytest.mark.parametrize("mutant", [trusting, sudden])
def test_mutants_lose_the_link(mutant: Callable[[Law], Law]) -> None:
    preferred = "wandering" if mutant is trusting else "travelling"
    kinds = SLOW, Kind(speed=2.0, lag=0.5, braking=1.0)
    most = max(run(mutant(kept), np.random.default_rng(s), kinds, preferred, start=7.0)[1] for s in range(10))
    assert most > RANGE + 0.1


@pytest.mark.release
def test_node_crash_breaks_a_rule_that_ignores_the_command_timeout() -> None:
    def hasty(into: Constraints, span: Span, rho: float, kind: Kind) -> None:
        apart(into, span, rho - 3.0 * kind.silence, Kind(kind.speed, kind.lag, kind.braking))

    long = Kind(3.0, 0.3, 5.0, 1.0)
    runs = [run(hasty, np.random.default_rng(s), (long, long), "chasing", start=8.0, dies=10 + s) for s in range(30)]
    assert min(least for least, _ in runs) < APART - 0.1


def test_fresh_data_allows_minimum_separation_and_full_range() -> None:
    least, _ = run(apart, np.random.default_rng(0), (Kind(), Kind()), "chasing", loss=0.0, delay=0)
    assert least <= APART + 0.15
    _, most = run(kept, np.random.default_rng(0), (Kind(), Kind()), "fleeing", loss=0.0, delay=0)
    assert most >= 0.9 * RANGE
