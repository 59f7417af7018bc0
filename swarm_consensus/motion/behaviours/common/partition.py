r"""An area shared out among robots: each has the places that are nearer to it than to any other.

The area is sampled on a grid once, without what stands in it, and each sample carries the mass of its density. A cell
of the partition is what the bisectors with the others leave of the samples: a half-plane test for all at once, which
needs no polygons and takes any obstacles.

References
----------
J. Cortes, S. Martinez, T. Karatas, F. Bullo, "Coverage control for mobile sensing networks", IEEE Transactions on
Robotics and Automation 20, 2004.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import lru_cache

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, inner
from swarm_consensus.motion.behaviour import Peak
from swarm_consensus.motion.safety.obstacles import Prism

SAMPLES = 2000  # of the fence's box, at most
ROUNDS = 200  # of Lloyd's law, at most
STILL = 0.005  # m in a round: who moves less has settled


def free_samples(fence: Array, obstacles: Sequence[Prism], clearance: float, most: int = SAMPLES) -> Array:
    """Sample the inside of the fence on a square grid, without what is nearer to a wall than the clearance.

    Parameters
    ----------
    fence
        Corners, shape (m, 2), m.
    obstacles
        What stands in the area.
    clearance
        m.
    most
        Samples of the fence's bounding box.

    Returns
    -------
    Array
        Centres of the squares, shape (s, 2), m.
    """
    low, high = fence.min(axis=0), fence.max(axis=0)
    step = math.sqrt(float(np.prod(high - low)) / most)
    along = [np.arange(start + step / 2.0, end, step) for start, end in zip(low.tolist(), high.tolist(), strict=True)]
    samples = np.stack(np.meshgrid(*along, indexing="ij"), axis=-1).reshape(-1, 2)
    walls = shapely.union_all([shapely.Polygon(prism.polygon) for prism in obstacles])
    free = shapely.Polygon(fence).difference(walls).buffer(-clearance)
    return np.asarray(samples[shapely.contains_xy(free, samples[:, 0], samples[:, 1])])


def density(places: Array, peaks: Sequence[Peak]) -> Array:
    r"""Density 1 + sum_p w_p exp(-``|q - c_p|``^2 / (2 s_p^2)) at places q, shape (..., 2); shape (...)."""
    total = np.ones(places.shape[:-1])
    for peak in peaks:
        away = places - peak.at
        total += peak.weight * np.exp(-inner(away, away) / (2.0 * peak.width**2))
    return np.asarray(total)


def own_cell(samples: Array, position: Array, others: Array) -> NDArray[np.bool_]:
    r"""Tell which samples lie on this robot's side of the bisector with each other robot.

    .. math:: 2 (p_j - p) \cdot q \le |p_j|^2 - |p|^2 \quad \text{for all } j

    Parameters
    ----------
    samples
        q, shape (s, 2), m.
    position
        p, shape (2,), m.
    others
        p_j, shape (k, 2), m; one at the same place takes nothing.

    Returns
    -------
    Array
        Shape (s,).
    """
    between = others - position
    bound = 0.5 * (inner(others, others) - float(position @ position))
    return np.asarray((samples @ between.T <= bound).all(axis=-1))


def middles(samples: Array, mass: Array, count: int, sight: float = math.inf) -> Array:
    """Return where so many robots would come to stand that follow Lloyd's law from a fair start, (count, 2) m.

    The samples are halved by mass across their longer side until there is a part for each robot. From the middles of
    these parts, each moves to the middle of the samples nearest to it until none moves any more. All who know the same
    samples find the same places.

    Parameters
    ----------
    samples
        Shape (s, 2), m.
    mass
        Of each, shape (s,), above 0.
    count
        At least 1.
    sight
        What is farther away counts for no robot, m.
    """
    if not len(samples):
        return np.zeros((count, 2))
    return _settled(samples.tobytes(), mass.tobytes(), count, sight).copy()


@lru_cache(maxsize=32)
def _settled(samples: bytes, masses: bytes, count: int, sight: float) -> Array:
    """Find the places once for all robots of one process."""
    from scipy.spatial import cKDTree  # noqa: PLC0415 - it takes long to load, and few worlds need it

    places, mass = np.frombuffer(samples).reshape(-1, 2), np.frombuffer(masses)
    middle = np.array([mass[part] @ places[part] / mass[part].sum() for part in _parts(places, mass, count)])
    for _ in range(ROUNDS):
        distance, nearest = cKDTree(middle).query(places)
        seen = np.where(distance <= sight, mass, 0.0)
        total = np.bincount(nearest, seen, count)
        sums = np.stack([np.bincount(nearest, seen * places[:, axis], count) for axis in (0, 1)], axis=1)
        moved = np.where(total[:, None] > 0.0, sums / np.maximum(total, 1e-300)[:, None], middle)
        still = bool(np.abs(moved - middle).max() < STILL)
        middle = moved
        if still:
            break
    return middle


def _parts(places: Array, mass: Array, count: int) -> list[NDArray[np.intp]]:
    """Cut samples into so many parts of like mass; return which samples each has, at least one."""
    found, waiting = [], [(np.arange(len(places)), count)]
    while waiting:
        part, many = waiting.pop()
        if many == 1 or len(part) == 1:
            found += [part] * many
            continue
        along = part[np.argsort(places[part, int(np.ptp(places[part], axis=0).argmax())], kind="stable")]
        share = np.cumsum(mass[along]) / mass[along].sum()
        cut = min(max(int(np.searchsorted(share, (many // 2) / many)), 1), len(along) - 1)
        waiting += [(along[:cut], many // 2), (along[cut:], many - many // 2)]
    return found
