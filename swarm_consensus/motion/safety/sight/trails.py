r"""Lines of sight between robots whose bodies come after their references (`trail`).

Bodies are anywhere along K_i and K_j, so all lines between the two segments have to pass a wall P: what is kept is that
the hull of both is clear of P by c, or that both are above H + c.

*Certificate.* One line has P beyond it by c, and on this side all of K_i and all places where K_j may be. K_i stays
there if r_i does, since the tail only moves towards r_i.

*No certificate.* Where the hull touches P widened by c it does so with a line from an end of K_i to an end of K_j. A
tail at that end moves towards its reference, which is in the hull, and so away from P. A reference moves only to the
outer side of the tangents from itself, as in `sight`. So neither brings the hull nearer to P.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, inner, length
from swarm_consensus.motion.safety.sight.pairs import Pairs
from swarm_consensus.motion.safety.tangents import Pieces, from_segments, nearest, separating, unit, wrapped


class TrailPairs(Pairs):
    """Pairs of a piece of wall and two segments between which it must not come."""

    def __init__(
        self,
        pieces: Pieces,
        own: Array,
        others: Array,
        rho: Array,
        margin: Array,
        piece: NDArray[np.intp],
        tails: tuple[Array, Array],
    ) -> None:
        self._tail, self._tails = np.broadcast_to(tails[0], others.shape), tails[1]
        super().__init__(pieces, own, others, rho, margin, piece)

    def _part(self) -> None:
        at, corners, apart = self.at, self.corners, self.margin + self.rho
        tail, ends = self._tail[:, :2], (self.to, self._tails[:, :2])
        beside = -from_segments(tail, at, corners)  # from each corner to the own segment
        ways = np.concatenate((nearest(at, corners)[:, None], nearest(tail, corners)[:, None], beside), axis=1)
        rows = np.arange(len(at))
        self.way = ways[rows, length(ways).argmin(axis=1)]
        self.away = length(self.way)
        far = [nearest(end, corners) for end in ends]
        arcs = [separating(end, corners, way, apart) for end, way in zip(ends, far, strict=True)]
        (lower, upper), (low, high) = arcs
        turn = 0.5 * (lower + upper - low - high)  # so that both are about the same angle
        turn = turn - wrapped(turn)
        lower, upper = np.maximum(lower, low + turn), np.minimum(upper, high + turn)
        straight = np.arctan2(self.way[:, 1], self.way[:, 0])
        self.plain = np.abs(wrapped(straight - 0.5 * (lower + upper))) <= 0.5 * (upper - lower)
        normals = np.stack((unit(straight), unit(lower), unit(upper)), axis=1)
        behind = inner(normals[:, :, None], corners[:, None]).max(axis=2) + self.margin[:, None]
        room = np.stack([inner(normals, point[:, None]) - behind for point in (at, tail)])
        least = room.min(axis=0)
        best = np.where(self.plain, 0, 1 + least[:, 1:].argmax(axis=1))
        self.normal = normals[rows, best]
        sure = (upper >= lower) & (length(far[0]) >= apart) & (length(far[1]) >= apart)
        self.slack = np.where(sure, least[rows, best], -np.inf)
        self.room, self.beside = room[0][rows, best], room[0][:, 0]

    def _lift(self) -> None:
        super()._lift()
        lowest = np.minimum(self._tail[:, 2] - self.floor, self.height)
        seen = np.minimum(self._tails[:, 2], self.others[:, 2]) - self.rho >= self.floor
        self.drop = np.where(seen, lowest, -np.inf)
        self.above = lowest

    def _tangents(self, outside: NDArray[np.bool_], step: float) -> list[tuple[Array, Array, NDArray[np.bool_]]]:
        found, to = [], self.to
        for end in (to, self._tails[:, :2]):
            self.to = end
            found += super()._tangents(outside, step)
        self.to = to
        return found
