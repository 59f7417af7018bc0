r"""Links kept: the limit that holds two robots within R of each other, whatever was not heard.

The mirror of `separation`. With w = r - q, D = ``|w|`` and rho as there, T the period and V the robot's speed limit:

- D^2 + (V T)^2 <= (R - rho)^2: i keeps inside the ball of radius R - rho about q; with ``|v| <= V`` this is implied by
  n.v <= ((R - rho)^2 - D^2 - (V T)^2) / (2 |w| T), and certifies a distance of at most R for the whole period.
- else: i moves only in directions that bring it nearer to *every* point where j may be,
  n.v + ((rho + V T) / |w|) |v| <= 0, or holds still.

At any moment in which the distance exceeds R neither robot has the first certificate, so both have the second and
the distance does not grow: R is never exceeded if it holds at the start. Age only enters through rho, so that delay
and loss cost speed and never the link.

The plain control barrier row n.v <= 0 in place of the second case is *not* safe: two robots that circle each other see
each other late, both believe that they close in, and spiral apart at 2 V^2 age / D (`test_pairs.py` shows it).

*Bodies with inertia*: the same with the greatest distance of the ends of both segments, and T + q for T. Either K_i and
all that r_i can reach are within R - rho of both ends of K_j, or r_i only approaches every point within rho of both.
"""

from __future__ import annotations

import math
from typing import Any, Final

from swarm_consensus.motion.safety.constraints import Constraints
from swarm_consensus.motion.safety.span import Span

_NOTHING: Final = 1e-9  # m, keeps quotients finite
_SHALLOW: Final = 1e-6  # a cone all the same where nothing is uncertain


def keep_linked(into: Constraints, span: Span, reach: float, rho: float, step: float, gain: float, limit: Any) -> None:
    """Add the limit that keeps one of this robot's links.

    Parameters
    ----------
    into
        Limits of this robot. In the plane distances stay spatial.
    span
        Of both, measured.
    reach
        R, greatest distance allowed, m.
    rho
        How far the other may be from where it was known, until the end of what this robot surely does, m.
    step
        V (T + q), the farthest that this robot comes meanwhile, m.
    gain
        Share of the slack that may be used up per second, 1/s; at most 1 / (T + q).
    limit
        What it is there for.
    """
    own, other = span.own, span.other
    radius = max(reach - rho, 0.0)
    x, y, z = own.x - other.x, own.y - other.y, own.z - other.z
    slack2 = radius * radius - (x * x + y * y + z * z) - step * step
    if not (own.trails or other.trails):
        _hold(into, x, y, z, slack2, slack2 >= 0.0, rho + step, gain, limit)
        return
    u, v, w = own.x - other.u, own.y - other.v, own.z - other.w
    other2 = radius * radius - (u * u + v * v + w * w) - step * step
    inside = slack2 >= 0.0 and other2 >= 0.0 and _is_tail_within(span, radius)
    _hold(into, x, y, z, slack2, inside, rho + step, gain, limit)
    _hold(into, u, v, w, other2, inside, rho + step, gain, limit)


def _hold(
    into: Constraints,
    x: float,
    y: float,
    z: float,
    slack2: float,
    inside: bool,
    open_by: float,
    gain: float,
    limit: Any,
) -> None:
    """Keep to the ball about a place at (-x, -y, -z) from here, or only approach all that is near it."""
    z = z if into.flies else 0.0
    size = max(math.sqrt(x * x + y * y + z * z), _NOTHING)
    slope = 0.0 if inside else max(open_by / size, _SHALLOW)
    bound = 0.5 * gain * max(slack2, 0.0) / size if inside else 0.0
    into.add(x / size, y / size, z / size, slope, bound, limit)


def _is_tail_within(span: Span, radius: float) -> bool:
    """Tell whether the own tail is within a distance of both ends of the other's segment."""
    own, other = span.own, span.other
    x, y, z = own.u - other.x, own.v - other.y, own.w - other.z
    u, v, w = own.u - other.u, own.v - other.v, own.w - other.w
    return max(x * x + y * y + z * z, u * u + v * v + w * w) <= radius * radius
