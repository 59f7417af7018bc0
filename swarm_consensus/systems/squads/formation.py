"""Partition the robots into squads of nearby robots, equal in size and each connected by its own links.

The method is balanced k-means: an assignment problem minimises the sum of squared distances to the k centroids, and the
centroids are then updated. Robots that are not connected to the bulk of their group join a group that they are linked
to.
"""

from __future__ import annotations

from collections.abc import Collection
from functools import lru_cache

import numpy as np
from numpy.typing import NDArray
from scipy.optimize import linear_sum_assignment
from scipy.sparse.csgraph import shortest_path

from swarm_consensus.arrays import Array
from swarm_consensus.systems.squads.orders import LEAST

Links = NDArray[np.bool_]  # (n, n), symmetric
ROUNDS = 20  # maximum k-means iterations


def form_squads(places: Array, links: Links, size: int) -> tuple[tuple[int, ...], ...]:
    """Return the squads, each sorted, ordered by their first robot.

    `places` are the positions, (n, 2) m, and `links` is the adjacency matrix. `size` is the minimum squad size as far
    as the links allow; no squad is smaller than `LEAST` if there are that many robots.
    """
    return _form(np.asarray(places, dtype=float).tobytes(), links.tobytes(), len(links), size)


@lru_cache(maxsize=4)  # all robots of a world make the same call
def _form(places: bytes, links: bytes, count: int, size: int) -> tuple[tuple[int, ...], ...]:
    joined = np.frombuffer(links, dtype=bool).reshape(count, count)
    squads = _group(np.frombuffer(places).reshape(count, 2), max(count // size, 1))
    squads = [part for squad in squads for part in _parts(joined, squad)]
    wanted = max(count // size, 1)
    while len(squads) > 1 and (len(squads) > wanted or len(min(squads, key=len)) < LEAST):
        small = min(squads, key=len)
        squads.remove(small)
        near = [squad for squad in squads if joined[np.ix_(sorted(small), sorted(squad))].any()]
        min(near or squads, key=len).update(small)
    return tuple(sorted(tuple(sorted(squad)) for squad in squads))


def _group(places: Array, wanted: int) -> list[set[int]]:
    """Return k-means groups whose sizes differ by at most one."""
    middles = [places[np.square(places - places.mean(axis=0)).sum(axis=1).argmax()]]
    while len(middles) < wanted:  # farthest-point initialisation
        away = np.square(places[:, None] - np.array(middles)).sum(axis=2).min(axis=1)
        middles.append(places[away.argmax()])
    middle, most = np.array(middles), -(-len(places) // wanted)
    chosen = np.zeros(len(places), dtype=int)
    for _ in range(ROUNDS):
        away = np.square(places[:, None] - middle).sum(axis=2)
        _, columns = linear_sum_assignment(np.tile(away, most))
        before, chosen = chosen, columns % wanted
        if (chosen == before).all():
            break
        middle = np.array([places[chosen == group].mean(axis=0) for group in range(wanted)])
    return [set(np.flatnonzero(chosen == group).tolist()) for group in range(wanted)]


def _parts(links: Links, robots: Collection[int]) -> list[set[int]]:
    """Return the connected components of the subgraph of `robots`."""
    left, found = set(robots), []
    while left:
        edge = [min(left)]
        part = {*edge}
        left -= part
        while edge:
            near = {other for other in left if links[edge[-1], other]}
            edge.pop()
            left -= near
            part |= near
            edge += near
        found.append(part)
    return found


def is_whole(links: Links, robots: Collection[int]) -> bool:
    """Return whether the subgraph of `robots` is connected."""
    return len(_parts(links, robots)) == 1


def farther(links: Links, squads: tuple[tuple[int, ...], ...]) -> int:
    """Return the rounded ratio of the network's diameter to the largest diameter of a squad, at least 1."""
    return _farther(links.tobytes(), len(links), squads)


@lru_cache(maxsize=4)
def _farther(links: bytes, count: int, squads: tuple[tuple[int, ...], ...]) -> int:
    joined = np.frombuffer(links, dtype=bool).reshape(count, count)
    inside = max([_hops(joined[np.ix_(squad, squad)]) for squad in squads])
    return max(round(_hops(joined) / inside), 1)


def _hops(links: Links) -> int:
    """Return the diameter in hops, ignoring disconnected pairs; at least 1."""
    away = shortest_path(links, unweighted=True)
    return max(int(away[np.isfinite(away)].max()), 1)
