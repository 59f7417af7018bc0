"""Collision avoidance: the constraint that keeps two robots at least S apart under any delay or packet loss.

Robot i is at r, and the last known position of robot j is q. Until the end of the tick, j is within the uncertainty
radius rho of q: its speed limit times the sum of the data age and one period. With w = r - q, D = ``|w|`` and n = w /
D, robot i applies one of two constraints:

- *Certificate*, if D >= S + rho: i stays in the half-space n.(r + v t - q) >= S + rho, so the distance is at least S
  for the whole period, whatever j does. This is a discrete-time control barrier function (CBF) constraint with the
  barrier h = D - rho - S.
- *Fallback*, otherwise: i must not approach *any* possible position of j, v.w >= ``|v|`` rho. If j may be in any
  direction, i stops.

A plane that j has announced gives a certificate too (`planes`).

*Invariance.* Whenever the distance is below S, neither robot has a certificate, so both apply the fallback and the
distance does not shrink. A distance that starts at least S therefore never falls below S. The proof assumes only that j
respects its speed limit and applies the same rule.

*Vehicles with inertia* lag behind their setpoints, so the constraint applies to the segment K from the tail to the
setpoint (`trail`). The *commitment time*, the period plus the command timeout, replaces the period. Let x and y be the
nearest points of the two segments, and w = x - y.

- If ``|w|`` >= S + rho, K_i is in the half-space n.(. - y) >= S + rho, and stays there if r_i does. The true K_j stays
  at least S behind its boundary, since it lies in K_j inflated by rho, which is convex.
- Otherwise i stops, or v.(a - b) >= ``|v|`` rho for both ends a of K_i and both ends b of K_j. Each point of K_i then
  moves by a fraction of v dt, away from all of K_j, or back into K_i.
"""

from __future__ import annotations

import math
from typing import Any, Final

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.span import Span

_EPSILON: Final = 1e-9  # m, avoids division by zero
_MIN_SLOPE: Final = 1e-6  # minimum kappa, so that the constraint is a cone even without uncertainty


def keep_apart(into: Constraints, span: Span, apart: float, rho: float, gain: float, limit: Any) -> None:
    r"""Add the separation constraint for one other robot. Distances are 3D, also for a ground robot.

    .. math:: -n \cdot v \le \gamma (D - \rho - S) \quad\text{or}\quad -n \cdot v + (\rho / |w|) |v| \le 0

    Parameters
    ----------
    span
        Geometry of the pair, after `Span.measure`.
    apart
        S, the minimum distance, m.
    rho
        Uncertainty radius of the other robot's position until the end of the commitment time, m.
    gain
        gamma, the CBF gain: the fraction of the slack that may be used per second, 1/s; at most 1 / commitment time.
    limit
        Label of the constraint.
    """
    if span.gap - rho - apart >= 0.0:
        span.find_nearest_points()
        size = max(span.gap, _EPSILON)
        x, y, z = span.wx / size, span.wy / size, span.wz / size
        own = span.own
        ahead = x * (own.x - span.fx) + y * (own.y - span.fy) + z * (own.z - span.fz) - rho - apart
        z = z if into.flies else 0.0
        # directly above or below the other robot (across = 0), horizontal motion is unconstrained
        across = max(math.sqrt(x * x + y * y + z * z), _EPSILON)
        into.add(-x / across, -y / across, -z / across, 0.0, gain * max(ahead, 0.0) / across, limit)
        return
    own, other = span.own, span.other
    _add_fallback(into, own.x - other.x, own.y - other.y, own.z - other.z, rho, limit)
    if other.trails:
        _add_fallback(into, own.x - other.u, own.y - other.v, own.z - other.w, rho, limit)
    if own.trails:
        _add_fallback(into, own.u - other.x, own.v - other.y, own.w - other.z, rho, limit)
    if own.trails and other.trails:
        _add_fallback(into, own.u - other.u, own.v - other.v, own.w - other.w, rho, limit)


def _add_fallback(into: Constraints, x: float, y: float, z: float, rho: float, limit: Any) -> None:
    """Add the fallback: do not approach any point within `rho` of the offset (-x, -y, -z)."""
    z = z if into.flies else 0.0
    size = max(math.sqrt(x * x + y * y + z * z), _EPSILON)
    into.add(-x / size, -y / size, -z / size, max(rho / size, _MIN_SLOPE), 0.0, limit)
