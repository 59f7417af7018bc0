"""Line of sight for vehicles with inertia: all lines between the two segments stay clear of walls.

The setup is that of `test_sight`, with random vehicles, walls and delays.
"""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np
import pytest
import shapely
from filtered import let_through, place, pursued
from hypothesis import given, settings
from hypothesis import strategies as st
from test_sight import CLEARANCE, GAIN, MARGIN, PERIOD, cut, keep_in_sight, push, random_start, random_walls

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.obstacles import FreeSpace, Prism
from swarm_consensus.safety.sight import Sight

SUNK = 1e-5  # m: at 300 ticks the filter may miss a row by 1e-9 m/s each time, and angles are rounded


@dataclass(frozen=True)
class Kind:
    """One vehicle."""

    speed: float
    lag: float
    braking: float
    silence: float


class Blind(Sight):
    """A mutant that ignores the tails."""

    def limits(self, *given):  # type: ignore[no-untyped-def]
        return super().limits(*given[:-1], None)


def room(pieces: list[shapely.Polygon], heights: list[float], ends: np.ndarray) -> float:
    """Return the clearance, beside or above the walls, of all lines between two segments with ends (4, 3) m."""
    hull = shapely.MultiPoint(ends[:, :2]).convex_hull
    return min(float(max(hull.distance(p), ends[:, 2].min() - h)) for p, h in zip(pieces, heights, strict=True))


def run(seed: int, loss: float, delay: int, *, squeeze: bool, silent: bool) -> float:
    """Run two random robots among random walls, and return the smallest clearance of the lines between them."""
    rng = np.random.default_rng(seed)
    dims = [(2, 2), (2, 3), (3, 3)][int(rng.integers(3))]
    walls = random_walls(rng)
    heads = random_start(rng, walls, dims)
    kinds = [
        Kind(*rng.uniform((0.3, 0.0, 1.0), (2.0, 0.8, 8.0)).tolist(), silence=silent * float(rng.uniform(0.0, 0.6)))
        for _ in (0, 1)
    ]
    pieces, wishes = cut(walls)[0], rng.normal(size=(2, 3))

    def preference(robot: int, heads: np.ndarray, tails: np.ndarray) -> np.ndarray:
        if rng.random() < 0.05:
            wishes[robot] = rng.normal(size=3)
        wall = push(pieces, rng.choice([0.0, 1.0]) * (tails - heads) + heads)
        return wall + (0.0 if squeeze else 0.5) * wishes[robot]

    return drive(Sight, walls, heads, dims, kinds, preference, rng, loss=loss, delay=delay)


def drive(kind, walls, heads, dims, kinds, preference, rng, *, loss=0.0, delay=0, ticks=150) -> float:
    """Move two robots in the directions of `preference`; return the smallest clearance of the lines between them."""
    sight, space = kind(walls), FreeSpace(walls, np.zeros((0, 2)))
    pieces, heights = cut(walls)
    tails, past, news, least = heads.copy(), [(heads.copy(), heads.copy())], [0, 0], np.inf
    for tick in range(ticks):
        velocity = np.zeros((2, 3))
        for i in (0, 1):
            me, other = kinds[i], kinds[1 - i]
            if rng.random() > loss:
                news[i] = max(news[i], tick - int(rng.integers(0, delay + 1)))
            known = past[news[i]]
            rho = np.array([other.speed * PERIOD * (tick + 1 - news[i])])
            gain = min(GAIN, 1.0 / (PERIOD + me.silence))
            preferred = preference(i, heads, tails)[: dims[i]]
            preferred *= me.speed / max(float(np.linalg.norm(preferred)), 1e-9)
            both = tails[i], known[0][1 - i][None]
            limits, margin = Constraints(dims[i], me.speed), np.array([MARGIN])
            space.keep_clear(limits, place(heads[i], tails[i]), CLEARANCE, me.speed / gain, gain)
            there = known[1][1 - i][None]
            seen = sight.limits(heads[i], there, rho, margin, me.speed, PERIOD, gain, dims[i], both)
            keep_in_sight(limits, seen)
            share = rng.choice([1.0, rng.random()])
            velocity[i, : dims[i]] = share * let_through(limits, preferred)
        after = heads + PERIOD * velocity
        moved = np.array([pursued(tails[i], after[i], kinds[i].lag, kinds[i].braking, PERIOD) for i in (0, 1)])
        for part in (0.5, 1.0):
            ends = np.concatenate((tails + part * (moved - tails), heads + part * (after - heads)))
            least = min(least, room(pieces, heights, ends))
        tails, heads = moved, after
        past.append((tails.copy(), heads.copy()))
    return float(least)


@pytest.mark.release
@settings(max_examples=15, deadline=None)
@given(st.integers(0, 2**32), st.floats(0.0, 1.0), st.integers(0, 12), st.booleans(), st.booleans())
def test_lines_between_bodies_stay_clear_of_walls(
    seed: int, loss: float, delay: int, squeeze: bool, silent: bool
) -> None:
    assert run(seed, loss, delay, squeeze=squeeze, silent=silent) >= MARGIN - SUNK


@pytest.mark.parametrize("kind", [Sight, Blind])
def test_only_ignoring_the_tails_loses_line_of_sight(kind: type[Sight]) -> None:
    """The link turns about the end of a wall, and the body of the robot that makes room lags behind its setpoint."""
    wall = Prism(np.array([[-0.1, 0.0], [0.1, 0.0], [0.1, 5.0], [-0.1, 5.0]]), 2.0)
    heads = np.array([[-2.0, -MARGIN - 0.1, 0.06], [2.0, -MARGIN - 0.1, 0.06]])
    kinds = [Kind(speed=2.0, lag=0.8, braking=1.0, silence=0.0), Kind(speed=2.0, lag=0.0, braking=8.0, silence=0.0)]

    def preference(robot: int, *_: np.ndarray) -> np.ndarray:
        return np.array([0.0, (-1.0, 1.0)[robot], 0.0])

    least = drive(kind, [wall], heads, (2, 2), kinds, preference, np.random.default_rng(0), ticks=40)
    assert least < MARGIN - 0.03 if kind is Blind else least >= MARGIN - SUNK
