"""Two rovers that meet in an aisle both keep to its right side, if it is wide enough for that.

Prioritised planning lets one of them keep its path, usually in the middle, so the other would have to back out. Here
each finds the meeting point from the other's announced trajectory, and the two lanes from the map. They need no
agreement: both derive the same lanes, and one that does not keep right only makes the two fall back on priorities.
"""

from __future__ import annotations

import cmath
from typing import Final, NamedTuple

import numpy as np
import shapely

from swarm_consensus.safety.config import PASSING_MARGIN
from swarm_consensus.systems.right_of_way.messages import FIXED, PARKED
from swarm_consensus.systems.right_of_way.priorities import Other, PrioritisedPlanner
from swarm_consensus.systems.right_of_way.roadmap import GRAZE
from swarm_consensus.systems.right_of_way.targets import SLOW
from swarm_consensus.systems.right_of_way.trajectory import Trajectory, position_at, timed
from swarm_consensus.utilities.work import Work

_OPPOSITE: Final = -0.8  # cosine of the angle between two courses, below which the robots meet head on
_ALONG: Final = 0.9  # cosine of the angle between a course and a wall, above which it follows the wall
_GOES_ON_S: Final = 2.0  # for which the other robot must keep its course after the meeting
_LINE_UP_S: Final = 1.0  # of travel, by which a lane begins before the two come within their separation
_JOIN: Final = 0.6  # separations ahead, at which a robot that is late joins its lane
_RAMP: Final = 1.5  # separations, over which it changes to its lane and back
_SETTLING: Final = 1.0  # separations, by which a lane begins earlier if the rover must lie straight in it
_BISECTIONS: Final = 8
_STEP: Final = 190  # units of the budget, for each of the three steps of geometry


class Meeting(NamedTuple):
    other: Other
    leg: int  # index of the waypoint at which this robot's straight stretch begins
    place: complex  # m, of this robot
    direction: complex  # unit vector of its course


class Aisle(NamedTuple):
    """The free space at a meeting."""

    middle: complex  # m
    axis: complex  # unit vector, in the robot's direction
    width: float  # m

    def along(self, place: complex) -> float:
        """Return how far a place is beyond the meeting, m."""
        return ((place - self.middle) / self.axis).real


class Lane(NamedTuple):
    trajectory: Trajectory  # to the robot's target
    oncoming: list[Other]  # the robots that it passes
    has_begun: bool  # the robot has left its direct path
    is_close: bool  # it is about to come nearer to one than their usual separation
    border: tuple[complex, complex] | None  # that it then needs: a place on the middle line, m, and the way across


def lane_for(
    direct: Trajectory, speed: float, others: list[Other], planner: PrioritisedPlanner, abreast: float
) -> Work[Lane | None]:
    """Return the way past the robots that the `direct` trajectory meets in an aisle; None if there is none.

    `abreast` is the width in which two such rovers pass across a lane border, m; infinite if they use none.
    """
    meetings = _first_meetings(direct, others)
    if not meetings:
        return None
    first = min(meetings, key=lambda each: (each.place / each.direction).real)
    apart, reach = first.other.apart, first.other.apart + first.other.margin
    length = apart + speed * _LINE_UP_S  # of the lane before the meeting
    around = shapely.Point(first.place.real, first.place.imag).buffer(
        length + reach + (_RAMP + _SETTLING) * apart, cap_style="square"
    )
    walls = shapely.difference(around, planner.known.tiles.within(around))
    yield _STEP
    aisle = _aisle_at(first, length, reach, walls)
    yield _STEP
    closest = max([each.other.closest for each in meetings])
    if aisle is None:
        return None
    needs_border = aisle.width < closest + PASSING_MARGIN
    if needs_border and not (aisle.width >= abreast and all(each.other.is_alike for each in meetings)):
        return None
    gap = min(apart + 2.0 * PASSING_MARGIN, 0.5 * ((abreast if needs_border else closest) + aisle.width))
    length += _SETTLING * apart if needs_border else 0.0
    corners = [complex(x, y) for _, x, y in direct]
    start, end = corners[first.leg : first.leg + 2]
    detour = _detour(start, end, aisle, -0.5j * gap * aisle.axis, length, apart)
    yield _STEP
    if not detour or not _is_free([[each.real, each.imag] for each in detour], walls, planner):
        return None
    path = [[each.real, each.imag] for each in (*corners[: first.leg + 1], *detour, *corners[first.leg + 1 :])]
    ahead = -aisle.along(start) if first.leg == 0 else np.inf
    is_close = gap < apart + PASSING_MARGIN and ahead < length + _JOIN * apart
    border = (aisle.middle, 1.0j * aisle.axis) if needs_border and is_close else None
    oncoming = [each.other for each in meetings]
    return Lane(timed(path, direct[0][0], speed, np.inf), oncoming, ahead < length + _RAMP * apart, is_close, border)


def _detour(start: complex, end: complex, aisle: Aisle, aside: complex, length: float, apart: float) -> list[complex]:
    """Return where a robot leaves a straight stretch, begins and ends its lane, and returns; none if it is too short.

    The lane lies `aside` of the aisle's middle, and begins `length` before the meeting; all in m.
    """
    first, last = aisle.along(start), aisle.along(end)
    begins = max(-length, first + _JOIN * apart)
    ends = max(apart, begins + _JOIN * apart)
    if last < ends:
        return []
    leaves, returns = max(begins - _RAMP * apart, first), min(ends + _RAMP * apart, last)
    on_stretch = [start + (end - start) * (each - first) / (last - first) for each in (leaves, returns)]
    in_lane = [aisle.middle + aside + each * aisle.axis for each in (begins, ends)]
    return [on_stretch[0], *in_lane, on_stretch[1]]


def _is_free(path: list[list[float]], walls: shapely.Geometry, planner: PrioritisedPlanner) -> bool:
    return planner.is_clear(path) and not shapely.intersects(shapely.LineString(path), walls.buffer(-GRAZE))


def _first_meetings(direct: Trajectory, others: list[Other]) -> list[Meeting]:
    """Return the head-on meetings on the first straight stretch that has any."""
    for leg in range(len(direct) - 1):
        found = [meeting for other in others if (meeting := _meeting(direct, leg, other)) is not None]
        if found:
            return found
    return []


def _meeting(direct: Trajectory, leg: int, other: Other) -> Meeting | None:
    """Return where this robot passes another on one stretch. It counts as passing until it is well clear."""
    plan, (begin, x, y), (end, u, v) = other.plan, direct[leg], direct[leg + 1]
    start, step = complex(x, y), complex(u - x, v - y)
    if plan is None or plan.rank in (FIXED, PARKED) or plan.escapes or abs(step) < other.apart:
        return None
    direction = step / abs(step)

    def theirs(time: float) -> complex:
        return complex(*position_at(plan.trajectory, time))

    def ours(time: float) -> complex:
        return start + step * (time - begin) / (end - begin)

    def offset(time: float) -> complex:
        """Return the other's position ahead of this robot and to its left, m."""
        return (theirs(time) - ours(time)) / direction

    if offset(begin).real < (0.0 if leg else -other.apart) or offset(end).real > 0.0:
        return None
    early, late = begin, end
    for _ in range(_BISECTIONS):
        middle = 0.5 * (early + late)
        early, late = (middle, late) if offset(middle).real > 0.0 else (early, middle)
    course = (theirs(early + _GOES_ON_S) - theirs(early)) / direction
    is_oncoming = abs(course) > SLOW * _GOES_ON_S and course.real < _OPPOSITE * abs(course)
    if not is_oncoming or abs(offset(early).imag) > other.apart + other.margin:
        return None
    return Meeting(other, leg, ours(early), direction)


def _aisle_at(meeting: Meeting, length: float, reach: float, walls: shapely.Geometry) -> Aisle | None:
    """Return the free space at a meeting; None unless it is an aisle.

    It must be straight for `length` before and after the meeting, and have a wall within `reach` on both sides.
    """
    place, point = meeting.place, shapely.Point(meeting.place.real, meeting.place.imag)
    axis = _wall_direction(walls, point, reach)
    if axis is None:
        return None
    axis = axis if (axis / meeting.direction).real > 0.0 else -axis
    if (axis / meeting.direction).real < _ALONG:
        return None
    rotation = np.array([[axis.real, -axis.imag], [axis.imag, axis.real]])
    aligned = shapely.transform(walls, lambda points: (points - (place.real, place.imag)) @ rotation)
    beside = shapely.get_parts(shapely.intersection(aligned, shapely.box(-length, -reach, length, reach)))
    sides = [(south, north) for _, south, _, north in shapely.bounds(beside).tolist()]
    lefts = [south for south, north in sides if south + north > 0.0]
    rights = [north for south, north in sides if south + north <= 0.0]
    if not (lefts and rights):
        return None
    left, right = min(lefts), max(rights)
    return Aisle(place + 0.5j * (left + right) * axis, axis, left - right)


def _wall_direction(walls: shapely.Geometry, point: shapely.Point, reach: float) -> complex | None:
    """Return the direction of the longest edge within `reach` of a point, as a unit vector; None without one."""
    near = shapely.intersection(shapely.boundary(walls), point.buffer(reach, quad_segs=4))
    edges = [np.diff(shapely.get_coordinates(line) @ (1.0, 1.0j)) for line in shapely.get_parts(near)]
    longest = max([edge for line in edges for edge in line.tolist()], key=abs, default=0.0)
    return cmath.rect(1.0, cmath.phase(longest)) if longest else None
