r"""Line of sight past walls that are not on the map, given cells that may contain them.

The invariant is that of `sight` and `trails`: the hull of both robots' segments stays at least c from every point w of
every wall. Each end knows only some discs of radius h that cover the walls, and the two ends know different ones. The
argument is therefore made for each point w, on which they agree.

Robot i is at r and moves to r + v t. Let Y be the other robot's known segment, inflated by rho. Tails move into the
hull, so it suffices that for every y in Y and at every t, the link [r + v t, y] is either farther than c from w, or i
does not move to the side of it that w is on. For the left side, take two rays from r:

- The *outer* ray is the left tangent to Y. If all discs are at least c + g to its left, robot i may cross it by g.
- Otherwise i stays to the right of it, and of the *inner* ray: the leftmost one that has the nearer discs c to its
  left, or the right tangent to Y if that lies farther left. A link to a y between the rays has v on its right, also
  during a straight move. A link to a y beyond the inner ray stays behind that ray, which is c from the discs.

Discs that no link can touch on its left are left out: those that are too far, to the right of every link, or beyond its
ends. Walls are at least S from a robot, so they touch no link within :math:`\sqrt{S^2 - c^2}` of an end.

If the other robot has announced a stop, a move towards it shrinks the hull. A follower thus catches up with any map.

Points of the plane are complex numbers, x + iy.
"""

from __future__ import annotations

import cmath
import math
from dataclasses import dataclass
from typing import TypeAlias

import numpy as np
from numpy.typing import NDArray

Points: TypeAlias = NDArray[np.complex128]
Row: TypeAlias = tuple[complex, float]  # a unit vector, and how far the setpoint may move along it, m


@dataclass(slots=True)
class SightLine:
    """What one end knows of a link. All in m."""

    own: complex  # r
    other: complex  # the other robot's last known setpoint
    tail: complex  # and its tail
    rho: float
    step: float  # how far r may move on one command
    margin: float  # c
    rooms: tuple[float, float]  # S, of this robot and of the other
    radius: float  # h

    @property
    def reach(self) -> float:
        """Distance from [own, other] beyond which the centre of a disc does not matter."""
        return self.margin + self.radius + max(self.step, self.rho + abs(self.tail - self.other))


def beside(cells: Points, start: complex, end: complex, radius: float) -> Points:
    """Return the cells within `radius` of a segment."""
    along, offsets = end - start, cells - start
    share = (offsets * (along.conjugate() / max(abs(along) ** 2, 1e-12))).real
    return cells[np.abs(offsets - np.minimum(np.maximum(share, 0.0), 1.0) * along) <= radius]


def rows_of(link: SightLine, cells: Points) -> list[Row]:
    """Return the constraints on this end's displacement during one command. `cells` are the centres of the discs."""
    cells = beside(cells, link.own, link.other, link.reach)
    if not len(cells):
        return []
    length = abs(link.other - link.own)
    axis = (link.other - link.own) / length if length else 1.0 + 0.0j
    tail = (link.tail - link.own) / axis
    rows: list[Row] = [(1j, 0.0), (-1j, 0.0), (-1.0, 0.0)]  # only straight towards the other robot
    if min(length, tail.real) > link.rho + link.step:
        cells = (cells - link.own) / axis
        first, last = touchable(link, length, tail, link.step)
        cells = cells[(cells.real >= first) & (cells.real <= last)]
        left, leftmost = _left(link, cells, length, tail)
        right, rightmost = _left(link, cells.conj(), length, tail.conjugate())
        if link.rho or leftmost >= -rightmost:
            rows = [*left, *[(normal.conjugate(), gap) for normal, gap in right]]
    elif link.rho or length <= link.step:  # the link may point anywhere
        rows.append((1.0, 0.0))
    return [(normal * axis, gap) for normal, gap in rows]


def is_clear(link: SightLine, cells: Points) -> bool:
    """Return whether the link is certainly c from all discs, wherever within `step` of r this end is."""
    return all(gap > link.step for _, gap in rows_of(link, cells))


def touchable(link: SightLine, length: float, tail: complex, moved: float) -> tuple[float, float]:
    """Return from where to where, m, the centre of a disc may lie whose wall touches a link from 0 to `length`.

    `tail` is the other robot's in that frame, and this end may have `moved` that far from 0, m.
    """
    spread = link.rho + moved
    if min(length, tail.real) <= spread:  # the link may point anywhere
        around = link.margin + link.radius + spread + abs(tail - length)
        return -around, length + around
    tilt = max(math.asin(spread / length), abs(cmath.phase(tail)) + math.asin(spread / abs(tail)))
    first, last = [
        math.sqrt(max(clearance * clearance - link.margin**2, 0.0)) * math.cos(tilt)
        - link.margin * math.sin(tilt)
        - link.radius
        for clearance in link.rooms
    ]
    return first - moved, max(length, tail.real) + link.rho - last


def _left(link: SightLine, cells: Points, length: float, tail: complex) -> tuple[list[Row], float]:
    """Return the rows for the left of a link from 0 to `length`, and the angle of the inner ray; inf without one."""
    half, bearing, tail_half = math.asin(link.rho / length), cmath.phase(tail), math.asin(link.rho / abs(tail))
    lowest, outer = min(-half, bearing - tail_half), max(half, bearing + tail_half)
    apart, normal = link.margin + link.radius, cmath.rect(1.0, outer) * 1j
    offsets = _left_of(cells, outer)
    on_left = np.maximum(offsets, _left_of(cells, lowest)) >= -link.radius
    gap = float(offsets.min(where=on_left, initial=math.inf)) - apart
    if gap >= 0.0:
        return [(normal, gap)], math.inf
    near = cells[on_left & (offsets < apart)]
    inner = float((np.angle(near) - np.arcsin(apart / np.maximum(np.abs(near), apart))).min())
    if not lowest < inner < outer or _left_of(near, inner).min() < apart - 1e-9:
        inner = lowest
    return [(normal, 0.0), (cmath.rect(1.0, inner) * 1j, 0.0)], inner


def _left_of(cells: Points, angle: float) -> NDArray[np.float64]:
    return (cells * cmath.rect(1.0, -angle)).imag
