"""Right of way at a lane: a priority order that every robot derives identically from the received intents.

A robot inside a lane has priority over those outside, which are ordered by their announced arrival. Among stuck robots
the one whose task began first has priority. A robot close behind others in the same direction joins their platoon,
since
a lane reverses only when all are through. A platoon enters one by one, nearest first, because robots side by side in
front of a door block each other.
"""

from __future__ import annotations

from collections.abc import Sequence

from swarm_consensus.systems.right_of_way.intents import Intent, Other, follows, opposed

LATE = 2.0  # s by which a robot may arrive later than announced
CLOSE = 2.0  # s after a robot has passed the lane within which a follower still joins its platoon
PATIENCE = 30.0  # s after the platoon's leader; a later robot waits for oncoming traffic


def platoon_since(mine: Intent, others: Sequence[Other], length: float, tick: int, rate: int) -> int:
    """Return the announced arrival tick of the robot, or of its platoon's leader; arguments as for `rivals`."""
    latest = tick + mine.eta - PATIENCE * rate
    turns = [
        other.says.rank[1]
        for other in others
        if not (other.says.home or (other.says.inside and other.says.waits >= 0))  # not a robot that backs out
        and follows(mine, other.says)
        and other.says.eta <= mine.eta <= other.says.eta + length + CLOSE * rate
        and other.says.rank[1] >= latest
    ]
    return min([mine.rank[1], *turns])


def rivals(mine: Intent, others: Sequence[Other], length: float, rate: int) -> list[Other]:
    """Return the robots to which the robot with intent `mine` must yield.

    `others` are in the same lane or want to enter it. `length` is the time to pass the lane, ticks, and `rate` is in
    ticks per second.
    """
    if mine.home:  # a robot at its goal yields to all that need to pass, until they have
        return [other for other in others if (mine.inside or mine.waits >= 0) and not other.says.home]
    place = _priority(mine, mine.rank[2])

    def is_before(other: Other) -> bool:
        return _priority(other.says, other.robot) < place

    def goes_first(other: Other) -> bool:
        says = other.says
        if says.home:
            return says.inside and (says.pinned or not mine.inside)  # it must leave the lane
        if not opposed(mine, says):
            return False
        if says.pinned and not (mine.pinned and mine.rank < says.rank):
            return True
        if mine.inside or says.inside:
            return says.inside and (not mine.inside or is_before(other))
        return is_before(other) and says.eta < mine.eta + length + LATE * rate

    return [other for other in others if goes_first(other)]


def queues(mine: Intent, others: Sequence[Other], beside: float) -> bool:
    """Return whether a robot must wait at its queue position behind nearer robots going the same direction.

    `beside` is the travel time between two queue positions, ticks; the other arguments are as for `rivals`.
    """
    nearer = [
        other
        for other in others
        if not (other.says.inside or other.says.home or other.says.waits >= 0 or opposed(mine, other.says))
        and (other.says.eta, other.robot) < (mine.eta, mine.rank[2])
    ]
    return not (mine.inside or mine.home) and mine.eta < len(nearer) * beside


def _priority(says: Intent, robot: int) -> tuple[int, ...]:
    """Return a robot's sort key in the shared order; lower goes first."""
    if says.stuck:  # a robot that only unblocks another comes right after it
        return 0, *says.order, says.order[1] != robot
    return 1, *says.rank
