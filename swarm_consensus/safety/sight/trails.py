"""Line of sight between vehicles with inertia (`trail`).

The vehicles may be anywhere on their segments K_i and K_j. The invariant is therefore that the convex hull of both
segments is at least c from the wall piece P, or that both are above H + c.

*Certificate.* A line separates P, inflated by c, from K_i and from every possible position of K_j. K_i stays on its
side if r_i does, since the tail only moves towards r_i.

*Fallback.* The hull can touch the inflated P only along a line from an end of K_i to an end of K_j. If that end is a
tail, it moves towards its setpoint, which is in the hull, and so away from P. If it is a setpoint, it moves only to the
outer side of its tangents, as in `sight`. Neither brings the hull nearer to P.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.safety.sight.pairs import Pairs
from swarm_consensus.safety.tangents import Pieces, from_segments, nearest, separating, unit, wrapped
from swarm_consensus.utilities.arrays import Array, inner, length


class TrailPairs(Pairs):
    """`Pairs` for links between two segments."""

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
        self._tail = np.broadcast_to(tails[0], others.shape)
        self._tails = tails[1]
        super().__init__(pieces, own, others, rho, margin, piece)

    def _separate(self) -> None:
        at, corners, apart = self.at, self.corners, self.margin + self.rho
        tail, ends = self._tail[:, :2], (self.to, self._tails[:, :2])
        beside = -from_segments(tail, at, corners)  # from each corner to this robot's segment
        offsets = np.concatenate((nearest(at, corners)[:, None], nearest(tail, corners)[:, None], beside), axis=1)
        rows = np.arange(len(at))
        self.offset_to_segment = offsets[rows, length(offsets).argmin(axis=1)]
        self.away = length(self.offset_to_segment)
        far = [nearest(end, corners) for end in ends]
        arcs = [
            separating(end, corners, offset_to_segment, apart) for end, offset_to_segment in zip(ends, far, strict=True)
        ]
        (lower, upper), (low, high) = arcs
        turn = 0.5 * (lower + upper - low - high)  # bring both arcs onto the same branch of the angle
        turn = turn - wrapped(turn)
        lower, upper = np.maximum(lower, low + turn), np.minimum(upper, high + turn)
        straight = np.arctan2(self.offset_to_segment[:, 1], self.offset_to_segment[:, 0])
        self.plain = np.abs(wrapped(straight - 0.5 * (lower + upper))) <= 0.5 * (upper - lower)
        normals = np.stack((unit(straight), unit(lower), unit(upper)), axis=1)
        behind = inner(normals[:, :, None], corners[:, None]).max(axis=2) + self.margin[:, None]
        slacks = np.stack([inner(normals, point[:, None]) - behind for point in (at, tail)])
        least = slacks.min(axis=0)
        best = np.where(self.plain, 0, 1 + least[:, 1:].argmax(axis=1))
        self.normal = normals[rows, best]
        sure = (upper >= lower) & (length(far[0]) >= apart) & (length(far[1]) >= apart)
        self.slack = np.where(sure, least[rows, best], -np.inf)
        self.slacks = slacks[0][rows, best]
        self.beside = slacks[0][:, 0]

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
