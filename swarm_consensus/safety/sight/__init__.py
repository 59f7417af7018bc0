r"""Line-of-sight maintenance: constraints that keep links clear of radio-blocking walls under delay and packet loss.

For a link between the setpoints r and s, and a convex wall piece P of height H, the barrier G is the larger of

- F, the horizontal distance from the segment [r, s] to P, and
- ``min(r_z, s_z) - H``, the height of the lower end above the wall.

The invariant is G >= c. Tracking errors are smaller than c, so the line between the vehicles passes beside or above P.
Robot i is at r. Robot j was last known at q, and is within rho of q until the end of the period. A node that has
failed has no link to keep, so neither rho nor the period includes the command timeout.

*Certificate.* A line with normal n separates P, inflated by c, from r and from every possible position of j:

.. math:: n \cdot (r - p) \ge c, \quad n \cdot (q - p) \ge c + \rho \quad \text{for all } p \in P.

The half-plane is convex, so it contains the whole segment, whatever j does. Robot i stays in it with the control
barrier function constraint -n.v <= gain (min_p n.(r - p) - c), using the line with the most slack. Alternatively, both
ends are certainly above H + c, and i does not descend below that height.

*Fallback.* Without a certificate, F = c only if the segment is a tangent from r to P inflated by c and touches it at a
corner between the ends (obstacle constraints keep the ends more than c from walls). There are two such tangents, with P
on the right or on the left. Their normals n depend only on r, not on the position of j. Robot i therefore moves only to
the outer side, n.v >= 0, of each tangent on which j could lie. If i is above H + c, it does not descend below that
height and does not move in over P.

*Invariance.* At an instant with G < c neither end has a certificate, since one implies G >= c for its whole period.
Both ends thus move to the outer side of the tangent. A straight move to the outer side of the initial tangent is also
to the outer side of all later ones, because they only rotate outwards. So neither end brings the segment nearer to P
while F = c. For slightly smaller F the normal differs by at most K (c - F) with a constant K, so c - F is bounded by
exp(K t) times its initial value, which is 0. The same argument applies to the height. Each piece has its own
constraints, and zero velocity satisfies all of them.
"""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.limits import Limits
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.sight.pairs import Pairs
from swarm_consensus.safety.sight.trails import TrailPairs
from swarm_consensus.safety.tangents import nearest, pieces_of
from swarm_consensus.utilities.arrays import Array, length

_NUDGE = 1e-6  # m, by which one end of a link is moved, since GEOS finds no distance to a line without length


class Sight:
    """The line-of-sight constraints of one robot, for the given radio-blocking walls."""

    def __init__(self, walls: Sequence[Prism]) -> None:
        self._pieces = pieces_of(walls)
        self._index = shapely.STRtree(shapely.box(*self._pieces.low.T, *self._pieces.high.T))

    def limits(
        self,
        own: Array,
        others: Array,
        uncertainty: Array,
        margin: Array,
        speed: float,
        period: float,
        gain: float,
        dims: int,
        tails: tuple[Array, Array] | None = None,
    ) -> tuple[Limits, NDArray[np.intp]] | None:
        """Return the constraints, and the row of `others` that each belongs to; None if no wall is near.

        Parameters
        ----------
        own
            Setpoint r, shape (3,), m. Obstacle constraints must keep it more than c from walls.
        others
            q, the last known positions of the linked robots, shape (k, 3), m.
        uncertainty, margin
            rho and c, shape (k,), m.
        speed, period, gain
            Speed limit, m/s; tick period T, s; CBF gain, 1/s, at most 1 / T.
        dims
            2 for a ground robot, 3 for an aerial one.
        tails
            This robot's tail, shape (3,), and the others', shape (k, 3), m. None if no vehicle has inertia.
        """
        radius = margin + np.maximum(uncertainty, speed / gain)
        if tails is not None:  # each segment lies in a ball about its setpoint
            radius = radius + length(own - tails[0]) + length(others - tails[1])
        link, piece = self._near(own[None], others, radius)
        if not len(link):
            return None
        pairs = self._pairs(own, others[link], uncertainty[link], margin[link], piece, _of(tails, link))
        return pairs.limits(link, speed * period, gain, dims)

    def _pairs(
        self,
        own: Array,
        others: Array,
        rho: Array,
        margin: Array,
        piece: NDArray[np.intp],
        tails: tuple[Array, Array] | None,
    ) -> Pairs:
        if tails is None:
            return Pairs(self._pieces, own, others, rho, margin, piece)
        return TrailPairs(self._pieces, own, others, rho, margin, piece, tails)

    def in_way(
        self,
        own: Array,
        others: Array,
        uncertainty: Array,
        margin: Array,
        tails: tuple[Array, Array] | None = None,
    ) -> NDArray[np.intp]:
        """Return, for each of the other robots, the number of pieces for which G >= c is not certain, shape (k,).

        `own` has shape (3,) or (k, 3), m. The other parameters are as in `limits`.
        """
        start = np.broadcast_to(own, others.shape)
        radius = margin + uncertainty
        if tails is not None:
            radius = radius + length(own - tails[0]) + length(others - tails[1])
        link, piece = self._near(start, others, radius)
        if len(link):
            pairs = self._pairs(start[link], others[link], uncertainty[link], margin[link], piece, _of(tails, link))
            link = link[(pairs.slack < 0.0) & (pairs.drop < 0.0)]
        return np.bincount(link, minlength=len(others))

    def wall_offsets(self, own: Array, least: float) -> Array:
        """Return the horizontal offsets to `own`, (3,) m, from the pieces that it is not `least` m above; (p, 2) m."""
        corners = self._pieces.corners[self._pieces.heights + least > own[2]]
        return nearest(np.broadcast_to(own[:2], (len(corners), 2)), corners)

    def _near(self, own: Array, others: Array, radius: Array) -> tuple[NDArray[np.intp], NDArray[np.intp]]:
        """Return the pairs of a link and a piece whose bounding box is within `radius` of it in the plane."""
        ends = np.empty((len(others), 2, 2))
        ends[:, 0], ends[:, 1] = own[:, :2], others[:, :2]
        ends[(ends[:, 0] == ends[:, 1]).all(axis=1), 1, 0] += _NUDGE
        link, piece = self._index.query(shapely.linestrings(ends), "dwithin", radius + 2.0 * _NUDGE)
        order = np.lexsort((piece, link))
        return link[order], piece[order]


def _of(tails: tuple[Array, Array] | None, link: NDArray[np.intp]) -> tuple[Array, Array] | None:
    return None if tails is None else (tails[0], tails[1][link])
