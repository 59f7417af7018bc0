r"""Line of sight: the limits that keep a held link clear of walls that block the radio, whatever was not heard.

For a link between references r and s and a convex piece P of a wall of height H let G be the larger of

- F, the distance in the plane of the segment from r to s to P, and
- ``min(r_z, s_z) - H``, by how much both ends are above the wall.

What is kept is G >= c. Bodies stray from references by less than c, so the straight line between them then passes clear
of P, or above it. Robot i at r knows that j was at q, and is now and during the coming period within rho of it.

*Certificate.* A line with normal n that has P beyond it by c, r on its side, and all places where j may be on its side,

.. math:: n \cdot (r - p) \ge c, \quad n \cdot (q - p) \ge c + \rho \quad \text{for all } p \in P.

The half-plane is convex, so the whole segment is in it, whatever j does; i keeps to it with
-n.v <= gain (min_p n.(r - p) - c). Of all such lines the one that leaves i most room is taken. Or both ends are surely
above H + c, and i does not descend below that.

*No certificate.* F = c can then come about in one way only: the segment is a tangent from r to P widened by c, which
touches at a corner between the ends (the ends themselves keep away from walls by more than c). There are two such
tangents, P to the right or to the left. Their normals n depend on r alone, not on where j is. So i moves only to the
outer side, n.v >= 0, of each tangent on which j could be. If it is above H + c it does not descend below that, and it
does not come in above P.

*Why this holds.* Take an instant at which G < c. Neither end has a certificate, since that means G >= c for its whole
period. So both move to the outer side of the tangent. A straight move to the outer side of the tangent at its
beginning is one to the outer side of all tangents on its way, as they only turn further outward. So neither end brings
the segment nearer to P while F is c. Where F is a little smaller the normal differs by at most K (c - F), K a
constant, hence c - F grows at most like exp(K t) times what it was, which is 0. The same with the height. All pieces
are kept at once, each by itself; zero velocity satisfies every row.
"""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, length
from swarm_consensus.motion.potential import repulsion
from swarm_consensus.motion.safety.limits import Limits
from swarm_consensus.motion.safety.obstacles import Prism
from swarm_consensus.motion.safety.sight.pairs import Pairs
from swarm_consensus.motion.safety.sight.trails import TrailPairs
from swarm_consensus.motion.safety.tangents import nearest, pieces_of

_OFF = 0.3  # m, beyond what is asked for: so far off a robot is surely seen on news a third of a second old
_HARDLY = 0.1  # share of its speed: a robot that is driven off walls by less has come far enough


class Sight:
    """Walls that block the radio, as one robot keeps its links clear of them.

    Parameters
    ----------
    walls
        Prisms on the ground.
    """

    def __init__(self, walls: Sequence[Prism]) -> None:
        self._pieces = pieces_of(walls)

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
        """Limits that keep links in sight.

        Parameters
        ----------
        own
            Reference r, shape (3,), m; kept clear of walls by more than c by limits of its own.
        others
            q, where the other ends were last known, shape (k, 3), m.
        uncertainty
            rho, how far each may be from there until the end of the period, shape (k,), m.
        margin
            c, shape (k,), m.
        speed, period, gain
            Greatest speed, m/s, duration of a tick, s, and share of slack used up per second, 1/s; at most 1 / T.
        dims
            2 for a robot that moves in the plane, 3 for one that flies.
        tails
            Of the own body, shape (3,), and of the others', shape (k, 3), m; None: nobody has inertia.

        Returns
        -------
        Limits and links, or None
            Axis (m, dims), and the row of `others` behind each, (m,); None if no wall is near.
        """
        reach = margin + np.maximum(uncertainty, speed / gain)
        if tails is not None:  # the whole of both segments is in a ball about their heads
            reach = reach + length(own - tails[0]) + length(others - tails[1])
        link, piece = self._near(own[None], others, reach)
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

    def surely(
        self,
        own: Array,
        others: Array,
        uncertainty: Array,
        margin: Array,
        tails: tuple[Array, Array] | None = None,
    ) -> NDArray[np.bool_]:
        """Tell to which others G >= c is certain.

        Parameters
        ----------
        own
            One point for all, shape (3,), or one for each, shape (k, 3), m.
        others, uncertainty, margin, tails
            As for `limits`.

        Returns
        -------
        Array
            Shape (k,), bool.
        """
        start = np.broadcast_to(own, others.shape)
        reach = margin + uncertainty
        if tails is not None:
            reach = reach + length(own - tails[0]) + length(others - tails[1])
        link, piece = self._near(start, others, reach)
        sure = np.ones(len(others), dtype=bool)
        if len(link):
            pairs = self._pairs(start[link], others[link], uncertainty[link], margin[link], piece, _of(tails, link))
            sure[link[(pairs.slack < 0.0) & (pairs.drop < 0.0)]] = False
        return sure

    def way_out(self, own: Array, least: float) -> Array | None:
        """Return where to a robot leaves the walls beside it, (2,), as a share of its speed; None: it is off them.

        Parameters
        ----------
        own
            Its reference, shape (3,), m.
        least
            Distance from walls at which others may see it, m.
        """
        corners = self._pieces.corners[self._pieces.heights + least > own[2]]
        away = nearest(np.broadcast_to(own[:2], (len(corners), 2)), corners)
        way = repulsion(away, length(away), np.full(len(away), least), _OFF, 1.0)
        return way if length(way) > _HARDLY else None

    def _near(self, own: Array, others: Array, reach: Array) -> tuple[NDArray[np.intp], NDArray[np.intp]]:
        """Return links and the pieces that may be within reach of them: by bounding boxes in the plane."""
        low = np.minimum(own[:, :2], others[:, :2]) - reach[:, None]
        high = np.maximum(own[:, :2], others[:, :2]) + reach[:, None]
        overlap = (low[:, None] <= self._pieces.high) & (high[:, None] >= self._pieces.low)
        link, piece = np.nonzero(overlap.all(axis=-1))
        return link, piece


def _of(tails: tuple[Array, Array] | None, link: NDArray[np.intp]) -> tuple[Array, Array] | None:
    return None if tails is None else (tails[0], tails[1][link])
