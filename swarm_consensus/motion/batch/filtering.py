"""What each robot of a swarm wishes, and what its limits and its filter leave of that: a loop over those on board.

Places and velocities are three numbers for each robot, robot by robot; in the plane the third is 0. Pairs are two
robots each, pair by pair.
"""

from __future__ import annotations

from typing import Final

from librt.vecs import append, vec
from mypy_extensions import i64

from swarm_consensus.arrays import Array, norm
from swarm_consensus.motion.safety.constraints import Constraints
from swarm_consensus.motion.safety.links import keep_linked
from swarm_consensus.motion.safety.separation import keep_apart
from swarm_consensus.motion.safety.span import RobotPlace, Span

_SLOWEST: Final = 1e-9  # m/s: who wishes to stand is held all the same where no direction is left
_NOBODY: Final = -1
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
    """Return wishes, m/s: the velocities to which the law's accelerations lead within a period.

    The goal is far ahead, so that the feedback of eq. (24) is towards the velocity at which the flock cruises.

    Parameters
    ----------
    place, before
        Of the robots, m, and their velocities, m/s.
    pairs, weights
        Who see each other, each pair once, and what `motion.flock.pair_weights` returns for them.
    cruise, follow
        Velocity at which the flock wants to go, m/s, and how fast it is taken up, 1/s.
    period, speed
        T, s, and the speed limit V, m/s.
    """
    pull, weight = vec[float](weights[0]), vec[float](weights[1])
    first, second = vec[float]([0.0] * len(place)), vec[float]([0.0] * len(place))  # forces on either end of pairs
    for k in range(len(pull)):
        a, b = 3 * pairs[2 * k], 3 * pairs[2 * k + 1]
        p, w = pull[k], weight[k]
        x = p * (place[a] - place[b]) + w * (before[a] - before[b])
        y = p * (place[a + 1] - place[b + 1]) + w * (before[a + 1] - before[b + 1])
        z = p * (place[a + 2] - place[b + 2]) + w * (before[a + 2] - before[b + 2])
        first[a], first[a + 1], first[a + 2] = first[a] + x, first[a + 1] + y, first[a + 2] + z
        second[b], second[b + 1], second[b + 2] = second[b] + x, second[b + 1] + y, second[b + 2] + z
    wish = vec[float]([0.0] * len(place))
    for i in range(len(place)):
        wish[i] = before[i] + (follow * (cruise[i % 3] - before[i]) + (second[i] - first[i])) * period
    for i in range(0, len(place), 3):
        size = norm(wish[i], wish[i + 1], wish[i + 2])
        share = 1.0 if size <= speed else speed / size
        wish[i], wish[i + 1], wish[i + 2] = wish[i] * share, wish[i + 1] * share, wish[i + 2] * share
    return wish


def filter_all(
    place: vec[float],
    wish: vec[float],
    near: vec[i64],
    lengths2: vec[float],
    linked: vec[i64],
    apart: float,
    reach: float,
    dims: int,
    step: float,
    gain: float,
) -> tuple[vec[bool], vec[bool]]:
    """Let each robot's wish through its limits.

    Parameters
    ----------
    place
        Of the robots, m.
    wish
        Of the robots, m/s; what is let through takes its place.
    near, lengths2
        Pairs that may come too near to each other, and their squared distances, m^2.
    linked
        Pairs that hold a link.
    apart, reach
        S and R, m, the smallest distance allowed, and the greatest of a link.
    dims
        2 in the plane, 3 in space.
    step, gain
        How far a robot comes in a period, m; share of the slack used up per second, 1/s.

    Returns
    -------
    tuple of vec
        Who is held, since no direction is left; and whose filter did not fail.
    """
    robots = len(place) // 3
    least2, most2 = vec[float]([0.0] * robots), vec[float]([0.0] * robots)
    for i in range(robots):
        # a wish never grows on its way through the filter, so that no limit binds with more slack than this
        slack = norm(wish[3 * i], wish[3 * i + 1], wish[3 * i + 2]) / gain
        least, most = apart + step + slack, max(reach - 2.0 * step - slack, 0.0)
        least2[i], most2[i] = least * least, most * most
    near_first, near_others, near_next = _minded(near, lengths2, least2, True)
    link_first, link_others, link_next = _minded(linked, squared_lengths(place, linked), most2, False)
    own, other = RobotPlace(0.0, 0.0, 0.0), RobotPlace(0.0, 0.0, 0.0)
    span = Span(own, other)
    held, feasible = vec[bool]([False] * robots), vec[bool]([True] * robots)
    for i in range(robots):
        x, y, z = wish[3 * i], wish[3 * i + 1], wish[3 * i + 2]
        into = Constraints(dims, max(norm(x, y, z), _SLOWEST))  # no limit with a greater bound binds either
        _put(own, place, i)
        at = near_first[i]
        while at != _NOBODY:
            _put(other, place, near_others[at])
            span.measure()
            keep_apart(into, span, apart, step, gain, False, _NEAR)
            at = near_next[at]
        at = link_first[i]
        while at != _NOBODY:
            _put(other, place, link_others[at])
            span.measure()
            keep_linked(into, span, reach, step, step, gain, _LINK)
            at = link_next[at]
        passed = into.nearest(x, y, z)
        feasible[i] = passed.feasible
        if into.blocked is not None:
            held[i] = True
            wish[3 * i] = wish[3 * i + 1] = wish[3 * i + 2] = 0.0
        else:
            wish[3 * i], wish[3 * i + 1], wish[3 * i + 2] = passed.x, passed.y, passed.z
    return held, feasible


def _put(robot: RobotPlace, place: vec[float], number: i64) -> None:
    robot.move(place[3 * number], place[3 * number + 1], place[3 * number + 2])


def _minded(
    pairs: vec[i64], lengths2: vec[float], bounds2: vec[float], nearer: bool
) -> tuple[vec[i64], vec[i64], vec[i64]]:
    """Find out whom each robot minds: who is nearer than its bound, or else who is not.

    Returns
    -------
    tuple of vec
        Where each robot's chain begins in the other two: whom it minds, and where the chain goes on. Those come first
        whose pair names the robot first.
    """
    first, others, following = vec[i64]([_NOBODY] * len(bounds2)), vec[i64](), vec[i64]()
    for last in (len(pairs) - 1, len(pairs) - 2):
        end: i64 = last
        while end >= 0:
            robot = pairs[end]
            if (lengths2[end >> 1] < bounds2[robot]) == nearer:
                others, following = append(others, pairs[end ^ 1]), append(following, first[robot])
                first[robot] = len(others) - 1
            end -= 2
    return first, others, following
