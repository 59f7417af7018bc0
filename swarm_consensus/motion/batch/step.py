"""One step of a whole swarm with perfect information: neighbour search, flocking and the safety filter.

The controller is that of the `flocking` behaviour and the constraints are those of `separation` and `links`. The only
uncertainty is the other robot's motion within the period, rho = V T. Guarantees S1 and S2 of the specification
therefore hold for the setpoints: pairs that start at least S apart stay so, and links that start within R are kept.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property

import numpy as np
from librt.vecs import vec
from mypy_extensions import i64
from numpy.typing import NDArray
from scipy.spatial import cKDTree

from swarm_consensus.errors import InputError
from swarm_consensus.motion.batch.filtering import filter_all, flocking, squared_lengths
from swarm_consensus.motion.behaviours.common.flock import FOLLOW, SIGHT, pair_weights
from swarm_consensus.utilities.arrays import Array

_RADIX = np.iinfo(np.uint16).max  # numpy sorts 16-bit integers by radix, ten times faster than wider ones


@dataclass(frozen=True)
class Near:
    """The neighbours of n robots, padded to the largest neighbour count k (at least 1)."""

    index: NDArray[np.intp]  # (n, k) robot indices, left-aligned and padded with the robot's own index
    count: NDArray[np.intp]  # (n,) number of neighbours

    @property
    def mask(self) -> NDArray[np.bool_]:
        """Which entries of `index` are neighbours, shape (n, k)."""
        return np.asarray(np.arange(self.index.shape[1]) < self.count[:, None])

    @cached_property
    def ends(self) -> NDArray[np.intp]:
        """Both robots of each pair, each pair once, shape (2, p)."""
        robots, others = np.repeat(np.arange(len(self.index)), self.count), self.index[self.mask]
        return np.unique(np.sort(np.stack((robots, others)), axis=0), axis=1)


def pairs_within(position: Array, radius: float) -> NDArray[np.intp]:
    """Return all pairs i < j at most `radius`, m, apart, shape (p, 2).

    The number of neighbours is not capped, since an omitted neighbour could cause an undetected collision.

    `position` has shape (n, d), m. Raises ValueError if a position is not finite.
    """
    # midpoint splits halve the build time, and queries stay fast because swarms are evenly spread
    tree = cKDTree(position, balanced_tree=False, compact_nodes=False)
    return np.asarray(tree.query_pairs(radius, output_type="ndarray"))


def padded(pairs: NDArray[np.intp], robots: int) -> Near:
    """Convert unique pairs, shape (p, 2), to neighbour rows for `robots` robots.

    Each row lists the pairs in which the robot is first, then those in which it is second, in input order.
    """
    source, other = np.concatenate((pairs[:, 0], pairs[:, 1])), np.concatenate((pairs[:, 1], pairs[:, 0]))
    order = np.argsort(source.astype(np.uint16) if robots <= _RADIX else source, kind="stable")
    source, other = source[order], other[order]
    count = np.bincount(source, minlength=robots)
    index = np.repeat(np.arange(robots)[:, None], count.max(initial=1), axis=1)
    index[source, rank_in_group(count)] = other
    return Near(index, count)


def rank_in_group(count: NDArray[np.intp]) -> NDArray[np.intp]:
    """Return 0, 1, ... within each of consecutive groups of sizes `count`, shape (sum,)."""
    start = np.cumsum(count) - count
    return np.asarray(np.arange(count.sum()) - np.repeat(start, count))


@dataclass(frozen=True, slots=True)
class Flock:
    """The parameters that all robots share.

    Raises
    ------
    InputError
        If the sensing range is too short for the separation or the spacing, or the gain exceeds 1 / period.
    """

    cruise: Array  # (d,) m/s, desired velocity of the flock
    spacing: float  # m, lattice spacing; below `separation`, only the constraints keep robots apart
    separation: float  # S, m, minimum distance between setpoints
    reach: float  # R, m, maximum link length
    sight: float  # m, sensing range
    speed: float  # V, m/s, speed limit
    period: float  # T, s
    gain: float  # gamma, 1/s, CBF gain: fraction of a constraint's slack that may be used per second

    def __post_init__(self) -> None:
        problems = []
        if self.gain * self.period > 1.0:
            problems.append(f"gain is {self.gain:g} 1/s: more than 1 / period = {1.0 / self.period:g} overshoots")
        needed = self.separation + self.speed * self.period + self.speed / self.gain
        if self.sight < needed:
            problems.append(
                f"sight is {self.sight:g} m: below separation + speed * period + speed / gain = {needed:g} m,"
                " robots would see each other too late"
            )
        if self.sight < SIGHT * self.spacing:
            problems.append(
                f"sight is {self.sight:g} m: below {SIGHT:g} spacing = {SIGHT * self.spacing:g} m,"
                " the range of attraction between robots in a flock"
            )
        if problems:
            raise InputError(problems)


@dataclass(frozen=True, slots=True)
class Step:
    """The result of one period for n robots."""

    velocity: Array  # (n, d) m/s
    held: NDArray[np.bool_]  # (n,) True if a constraint allows no direction, so the robot stops
    feasible: NDArray[np.bool_]  # (n,) False if the QP failed, so the robot stops


def swarm_step(flock: Flock, position: Array, velocity: Array, links: Near) -> Step:
    """Return the velocities for one period. They satisfy the speed limit and all constraints.

    Parameters
    ----------
    flock
        Parameters of the swarm.
    position, velocity
        Positions, m, and the previous period's velocities, m/s; shape (n, d), d = 2 or 3.
    links
        Links that both ends maintain, from `padded`.

    Raises
    ------
    ValueError
        If a position is not finite.

    Examples
    --------
    A thousand robots for ten seconds:

    >>> from swarm_consensus.motion.batch.step import padded, pairs_within
    >>> place = np.random.default_rng(0).uniform(0.0, 60.0, (1000, 2))
    >>> speeds, cruise = np.zeros_like(place), np.array([0.5, 0.0])
    >>> swarm = Flock(cruise, spacing=1.6, separation=0.5, reach=2.0, sight=2.0, speed=1.0, period=0.05, gain=3.0)
    >>> kept = padded(pairs_within(place, swarm.reach), len(place))  # the links to maintain
    >>> for _ in range(200):
    ...     speeds = swarm_step(swarm, place, speeds, kept).velocity
    ...     place = place + swarm.period * speeds
    >>> len(pairs_within(place, 0.49)) < len(pairs_within(place, 1.0))
    True
    """
    position, velocity = np.asarray(position), np.asarray(velocity)
    robots, dims = position.shape
    pairs = vec[i64](pairs_within(position, flock.sight).ravel())
    place, before = _numbers(position, robots, dims), _numbers(velocity, robots, dims)
    lengths2, step = squared_lengths(place, pairs), flock.speed * flock.period
    weights, cruise = pair_weights(np.asarray(lengths2), flock.spacing), _numbers(flock.cruise[None], 1, dims)
    preferred = flocking(place, before, pairs, weights, cruise, FOLLOW, flock.period, flock.speed)
    held_links = vec[i64](links.ends.T.ravel())
    held, feasible = filter_all(
        place, preferred, pairs, lengths2, held_links, flock.separation, flock.reach, dims, step, flock.gain
    )
    filtered = np.array(preferred).reshape(-1, 3)[:, :dims]
    return Step(filtered, np.array(held, dtype=bool), np.array(feasible, dtype=bool))


def _numbers(vectors: Array, count: int, dims: int) -> vec[float]:
    """Flatten vectors of shape (count, dims) to three numbers each."""
    columns = np.zeros((3, count))
    columns[:dims] = vectors.reshape(count, dims).T
    return vec[float](columns.T.ravel())
