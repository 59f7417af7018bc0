"""Compiled loops that compute the preferred and the filtered velocity of every robot.

Positions and velocities are flat vectors with three numbers per robot (z = 0 in the plane). Pairs are flat vectors with
two robot indices per pair.
"""

from __future__ import annotations

from typing import Final

from librt.vecs import append, vec
from mypy_extensions import i64

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.links import keep_linked
from swarm_consensus.safety.separation import keep_apart
from swarm_consensus.safety.span import RobotPlace, Span
from swarm_consensus.utilities.arrays import Array, norm

_SLOWEST: Final = 1e-9  # m/s, so that a blocking constraint is also reported for a zero preferred velocity
_END: Final = -1
_NEAR: Final = "near"
_LINK: Final = "link"


def squared_lengths(place: vec[float], pairs: vec[i64]) -> vec[float]:
    """Return the squared distance of each pair, m^2."""
    found = vec[float]([0.0] * (len(pairs) // 2))
    for k in range(len(found)):
        a, b = 3 * pairs[2 * k], 3 * pairs[2 * k + 1]
        x, y, z = place[a] - place[b], place[a + 1] - place[b + 1], place[a + 2] - place[b + 2]
        found[k] = x * x + y * y + z * z
    return found


def flocking(
    place: vec[float],
    before: vec[float],
    pairs: vec[i64],
    weights: tuple[Array, Array],
    cruise: vec[float],
    follow: float,
    period: float,
    speed: float,
) -> vec[float]:
    """Return the preferred velocities, m/s: the flocking acceleration integrated over one period.

    The goal is taken to be far ahead, so the feedback of eq. (24) drives each robot to the cruise velocity.

    Parameters
    ----------
    place, before
        Positions, m, and previous velocities, m/s.
    pairs, weights
        Pairs within sensing range, each once, and their `pair_weights`.
    cruise, follow
        Cruise velocity, m/s, and its feedback gain, 1/s.
    period, speed
        T, s, and the speed limit V, m/s.
    """
    pull, weight = vec[float](weights[0]), vec[float](weights[1])
    first, second = vec[float]([0.0] * len(place)), vec[float]([0.0] * len(place))  # forces on each end of a pair
    for k in range(len(pull)):
        a, b = 3 * pairs[2 * k], 3 * pairs[2 * k + 1]
        p, w = pull[k], weight[k]
        x = p * (place[a] - place[b]) + w * (before[a] - before[b])
        y = p * (place[a + 1] - place[b + 1]) + w * (before[a + 1] - before[b + 1])
        z = p * (place[a + 2] - place[b + 2]) + w * (before[a + 2] - before[b + 2])
        first[a], first[a + 1], first[a + 2] = first[a] + x, first[a + 1] + y, first[a + 2] + z
        second[b], second[b + 1], second[b + 2] = second[b] + x, second[b + 1] + y, second[b + 2] + z
    preferred = vec[float]([0.0] * len(place))
    for i in range(len(place)):
        preferred[i] = before[i] + (follow * (cruise[i % 3] - before[i]) + (second[i] - first[i])) * period
    for i in range(0, len(place), 3):
        size = norm(preferred[i], preferred[i + 1], preferred[i + 2])
        share = 1.0 if size <= speed else speed / size
        preferred[i], preferred[i + 1], preferred[i + 2] = (
            preferred[i] * share,
            preferred[i + 1] * share,
            preferred[i + 2] * share,
        )
    return preferred


def filter_all(
    place: vec[float],
    preferred: vec[float],
    near: vec[i64],
    lengths2: vec[float],
    linked: vec[i64],
    apart: float,
    max_length: float,
    dims: int,
    step: float,
    gain: float,
) -> tuple[vec[bool], vec[bool]]:
    """Apply the safety filter in place. Return which robots are blocked, and whose QP succeeded.

    Parameters
    ----------
    place, preferred
        Positions, m, and preferred velocities, m/s, which are overwritten by the filtered ones.
    near, lengths2
        Pairs that may need a separation constraint, and their squared distances, m^2.
    linked
        Pairs that maintain a link.
    apart, max_length
        Minimum separation S and maximum link length R, m.
    dims, step, gain
        2 or 3 dimensions; maximum travel per period, m; CBF gain, 1/s.
    """
    robots = len(place) // 3
    least2, most2 = vec[float]([0.0] * robots), vec[float]([0.0] * robots)
    for i in range(robots):
        # the filter never increases the speed, so a constraint with more slack than this is inactive
        slack = norm(preferred[3 * i], preferred[3 * i + 1], preferred[3 * i + 2]) / gain
        least, most = apart + step + slack, max(max_length - 2.0 * step - slack, 0.0)
        least2[i], most2[i] = least * least, most * most
    near_first, near_others, near_next = _partner_lists(near, lengths2, least2, True)
    link_first, link_others, link_next = _partner_lists(linked, squared_lengths(place, linked), most2, False)
    own, other = RobotPlace(0.0, 0.0, 0.0), RobotPlace(0.0, 0.0, 0.0)
    span = Span(own, other)
    blocked, feasible = vec[bool]([False] * robots), vec[bool]([True] * robots)
    for i in range(robots):
        x, y, z = preferred[3 * i], preferred[3 * i + 1], preferred[3 * i + 2]
        into = Constraints(dims, max(norm(x, y, z), _SLOWEST))  # omits bounds above the preferred speed
        _put(own, place, i)
        at = near_first[i]
        while at != _END:
            _put(other, place, near_others[at])
            span.measure()
            keep_apart(into, span, apart, step, gain, _NEAR)
            at = near_next[at]
        at = link_first[i]
        while at != _END:
            _put(other, place, link_others[at])
            span.measure()
            keep_linked(into, span, max_length, step, step, gain, _LINK)
            at = link_next[at]
        result = into.nearest(x, y, z)
        feasible[i] = result.feasible
        if into.blocked is not None:
            blocked[i] = True
            preferred[3 * i] = preferred[3 * i + 1] = preferred[3 * i + 2] = 0.0
        else:
            preferred[3 * i], preferred[3 * i + 1], preferred[3 * i + 2] = result.x, result.y, result.z
    return blocked, feasible


def _put(robot: RobotPlace, place: vec[float], number: i64) -> None:
    robot.move(place[3 * number], place[3 * number + 1], place[3 * number + 2])


def _partner_lists(
    pairs: vec[i64], lengths2: vec[float], bounds2: vec[float], nearer: bool
) -> tuple[vec[i64], vec[i64], vec[i64]]:
    """Return, for each robot, a linked list of the partners nearer than its bound (or not nearer, unless `nearer`).

    The result is the head index per robot, then the partner and the next index per list node. Pairs in which the robot
    is first come first.
    """
    first, others, following = vec[i64]([_END] * len(bounds2)), vec[i64](), vec[i64]()
    for last in (len(pairs) - 1, len(pairs) - 2):
        end: i64 = last
        while end >= 0:
            robot = pairs[end]
            if (lengths2[end >> 1] < bounds2[robot]) == nearer:
                others, following = append(others, pairs[end ^ 1]), append(following, first[robot])
                first[robot] = len(others) - 1
            end -= 2
    return first, others, following
