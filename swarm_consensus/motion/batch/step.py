r"""One step of a whole swarm that knows where everybody is: neighbours, the flocking law, safety limits, filter.

The law is that of the behaviour `flocking` (`motion.flock`), for all robots at once. The limits are those on board
(`separation`, `links`), with what perfect information leaves of the uncertainty: how far another may move within the
period, rho = V T. So S1 and S2 of docs/guarantees.md hold in studies as well, for references: a pair starting at least
S apart stays so, and a link that starts within R is kept.
"""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np
from librt.vecs import vec
from mypy_extensions import i64
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.errors import InputError
from swarm_consensus.motion.batch.filtering import filter_all, flocking, squared_lengths
from swarm_consensus.motion.batch.neighbours import Near, pairs_within
from swarm_consensus.motion.behaviours.common.flock import FOLLOW, SIGHT, pair_weights


@dataclass(frozen=True, slots=True)
class Flock:
    """What all robots of a swarm have in common.

    Raises
    ------
    InputError
        If robots could be out of sight and yet too near, or the gain uses up more than the slack in a period.
    """

    cruise: Array  # (d,) m/s, velocity at which the flock wants to go
    spacing: float  # m, of the lattice; below the separation the limits alone keep robots apart
    separation: float  # S, m, smallest distance allowed between references
    reach: float  # R, m, greatest distance allowed between the ends of a link
    sight: float  # m, up to which robots know of each other
    speed: float  # V, m/s, limit
    period: float  # T, s
    gain: float  # gamma, 1/s, share of the slack of a limit that may be used up per second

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
                " up to which robots of a lattice pull at each other"
            )
        if problems:
            raise InputError(problems)


@dataclass(frozen=True, slots=True)
class Step:
    """What n robots do in a period."""

    velocity: Array  # (n, d) m/s
    held: NDArray[np.bool_]  # (n,) a limit leaves no direction: the robot stands still
    feasible: NDArray[np.bool_]  # (n,) False: the filter failed, the robot stands still


def swarm_step(flock: Flock, position: Array, velocity: Array, links: Near) -> Step:
    """Return the velocities of one period.

    Parameters
    ----------
    flock
        The swarm's numbers.
    position, velocity
        Shape (n, d), d 2 or 3, m and m/s; the velocities are those of the period before.
    links
        Links held, from `padded`; both ends hold each.

    Returns
    -------
    Step
        No velocity is above the speed limit or breaks a limit.

    Raises
    ------
    ValueError
        If a position is not finite.

    Examples
    --------
    A thousand robots for ten seconds:

    >>> from swarm_consensus.motion.batch.neighbours import padded, pairs_within
    >>> place = np.random.default_rng(0).uniform(0.0, 60.0, (1000, 2))
    >>> speeds, cruise = np.zeros_like(place), np.array([0.5, 0.0])
    >>> swarm = Flock(cruise, spacing=1.6, separation=0.5, reach=2.0, sight=2.0, speed=1.0, period=0.05, gain=3.0)
    >>> kept = padded(pairs_within(place, swarm.reach), len(place))  # links that all of them keep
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
    wish = flocking(place, before, pairs, weights, cruise, FOLLOW, flock.period, flock.speed)
    held_links = vec[i64](links.ends.T.ravel())
    held, feasible = filter_all(
        place, wish, pairs, lengths2, held_links, flock.separation, flock.reach, dims, step, flock.gain
    )
    passed = np.array(wish).reshape(-1, 3)[:, :dims]
    return Step(passed, np.array(held, dtype=bool), np.array(feasible, dtype=bool))


def _numbers(vectors: Array, count: int, dims: int) -> vec[float]:
    """Return vectors (count, dims) as three numbers each."""
    columns = np.zeros((3, count))
    columns[:dims] = vectors.reshape(count, dims).T
    return vec[float](columns.T.ravel())
