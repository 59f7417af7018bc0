r"""Bodies apart: the limit that keeps two robots a distance S apart, whatever was not heard.

Robot i at r knows that robot j was at q, and bounds how far j can be from there during the coming period by rho
(its speed times the age of the news, plus one period). With w = r - q and D = ``|w|``:

- D >= S + rho: j is surely outside; i keeps to the half-space n.(r + v t - q) >= S + rho with n = w / D, which
  certifies a distance of at least S for the whole period whatever j does.
- D < S + rho: i moves only in directions that bring it no nearer to *any* point where j may be,
  v.w >= ``|v|`` rho, or holds still if j may be anywhere.

So at any moment in which the distance is below S neither robot has the first certificate, both have the second,
and the distance does not shrink: S is never undercut. This needs nothing of j but its speed bound and the same rule.

*Bodies with inertia* come after their references. What keeps its distance is the segment K from the tail to the
reference (`trail`), and T + q, how long a robot surely goes on as it is told now, takes the place of the period. x and
y are the nearest points of both segments, w = x - y.

- ``|w|`` >= S + rho: K_i is beyond the plane n.(. - y) >= S + rho, and stays there if r_i does; the true K_j stays S
  behind it, since it is in K_j widened by rho, which is convex.
- else: v.(a - b) >= ``|v|`` rho for both ends a of K_i and both ends b of K_j, or hold still. Each point of K_i then
  moves by some share of v dt, or back into K_i, and away from all of K_j.
"""

from __future__ import annotations

import math
from typing import Any, Final

from swarm_consensus.motion.safety.constraints import Constraints
from swarm_consensus.motion.safety.span import Span

_NOTHING: Final = 1e-9  # m, keeps quotients finite
_SHALLOW: Final = 1e-6  # a cone all the same where nothing is uncertain


def keep_apart(into: Constraints, span: Span, apart: float, rho: float, gain: float, still: bool, limit: Any) -> None:
    r"""Add the limit that keeps this robot clear of another.

    .. math:: -n \cdot v \le \gamma (D - \rho - S) \quad\text{or}\quad -n \cdot v + (\rho / |w|) |v| \le 0

    Parameters
    ----------
    into
        Limits of this robot. In the plane distances stay spatial.
    span
        Of both, measured.
    apart
        S, smallest distance allowed, m.
    rho
        How far the other may be from where it was known, until the end of what this robot surely does, m.
    gain
        gamma, share of the slack that may be used up per second, 1/s; at most 1 / (T + q).
    still
        Whether the other surely stands, since it is dead: who is too near to it may pass at the distance it has.
    limit
        What it is there for.
    """
    if span.gap - rho - apart >= 0.0 or still:
        span.point_out()
        size = max(span.gap, _NOTHING)
        x, y, z = span.wx / size, span.wy / size, span.wz / size
        own = span.own
        ahead = x * (own.x - span.fx) + y * (own.y - span.fy) + z * (own.z - span.fz) - rho - apart
        z = z if into.flies else 0.0
        # straight above or below, across = 0, no move in the plane brings a robot nearer: the bound has no end
        across = max(math.sqrt(x * x + y * y + z * z), _NOTHING)
        into.add(-x / across, -y / across, -z / across, 0.0, gain * max(ahead, 0.0) / across, limit)
        return
    own, other = span.own, span.other
    _open(into, own.x - other.x, own.y - other.y, own.z - other.z, rho, limit)
    if other.trails:
        _open(into, own.x - other.u, own.y - other.v, own.z - other.w, rho, limit)
    if own.trails:
        _open(into, own.u - other.x, own.v - other.y, own.w - other.z, rho, limit)
    if own.trails and other.trails:
        _open(into, own.u - other.u, own.v - other.v, own.w - other.w, rho, limit)


def _open(into: Constraints, x: float, y: float, z: float, rho: float, limit: Any) -> None:
    """Let a robot move only so that no point within rho of another one's comes nearer, at (x, y, z) from that."""
    z = z if into.flies else 0.0
    size = max(math.sqrt(x * x + y * y + z * z), _NOTHING)
    into.add(-x / size, -y / size, -z / size, max(rho / size, _SHALLOW), 0.0, limit)
