"""Voronoi partition of a sampled area, and Lloyd's algorithm.

The free area is sampled once on a grid, and each sample is weighted by the density. A Voronoi cell is found by a
vectorised half-plane test against each bisector, which needs no polygons and works with any obstacles.

References
----------
J. Cortes, S. Martinez, T. Karatas, F. Bullo, "Coverage control for mobile sensing networks", IEEE Transactions on
Robotics and Automation 20, 2004.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from functools import lru_cache

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.motion.behaviour import Peak
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.utilities.arrays import Array, inner

SAMPLES = 2000  # maximum number in the bounding box of the geofence
ROUNDS = 200  # maximum number of Lloyd iterations
STILL = 0.005  # m per iteration, convergence threshold


def free_samples(fence: Array, obstacles: Sequence[Prism], clearance: float, most: int = SAMPLES) -> Array:
    """Return the grid points, (s, 2) m, that are inside `fence`, (m, 2) m, and `clearance`, m, from all walls.

    `most` is the number of points in the bounding box of the geofence.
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


def voronoi_cell(samples: Array, position: Array, others: Array) -> NDArray[np.bool_]:
    r"""Return which samples q, (s, 2) m, lie in the Voronoi cell of `position` p, (2,) m.

    .. math:: 2 (p_j - p) \cdot q \le |p_j|^2 - |p|^2 \quad \text{for all } j

    `others` is p_j, (k, 2) m. A robot at the same position excludes no sample.
    """
    between = others - position
    bound = 0.5 * (inner(others, others) - float(position @ position))
    return np.asarray((samples @ between.T <= bound).all(axis=-1))


def lloyd(samples: Array, mass: Array, count: int, sight: float = math.inf) -> Iterator[Array]:
    """Yield `count` >= 1 generators, (count, 2) m, that converge to those of a centroidal Voronoi partition.

    The samples, (s, 2) m, with positive `mass`, (s,), are bisected by mass along their longer side until there is one
    part per robot. Lloyd's algorithm starts from the centroids of the parts and ignores samples farther than `sight`,
    m, from every robot. The result is deterministic, so all robots compute the same positions. The caller must not
    change them.
    """
    if not len(samples):
        yield np.zeros((count, 2))
        return
    middle = np.array([mass[part] @ samples[part] / mass[part].sum() for part in _parts(samples, mass, count)])
    area = samples.tobytes(), mass.tobytes()
    for _ in range(ROUNDS):
        before, middle = middle, _centroids(area, middle.tobytes(), sight)
        yield middle
        if np.abs(middle - before).max() < STILL:
            break


@lru_cache(maxsize=2 * ROUNDS)
def _centroids(area: tuple[bytes, bytes], generators: bytes, sight: float) -> Array:
    """Run one iteration, cached for all robots of a process."""
    from scipy.spatial import cKDTree  # noqa: PLC0415 - slow to import, and `check` does not need it

    places, middle = (np.frombuffer(each).reshape(-1, 2) for each in (area[0], generators))
    distance, nearest = cKDTree(middle).query(places)
    seen = np.where(distance <= sight, np.frombuffer(area[1]), 0.0)
    total = np.bincount(nearest, seen, len(middle))
    sums = np.stack([np.bincount(nearest, seen * places[:, axis], len(middle)) for axis in (0, 1)], axis=1)
    return np.where(total[:, None] > 0.0, sums / np.maximum(total, 1e-300)[:, None], middle)


def _parts(places: Array, mass: Array, count: int) -> list[NDArray[np.intp]]:
    """Split the samples into `count` non-empty parts of similar mass, and return the indices of each."""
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
