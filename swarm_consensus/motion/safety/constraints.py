r"""What one robot's velocity must satisfy at one tick, and the velocity nearest to a wish that does.

Every limit of this package has one form, a second-order cone in the velocity v,

.. math:: a \cdot v + \kappa |v| \le b, \qquad |a| = 1, \; \kappa \ge 0, \; b \ge 0.

With kappa = 0 it is a half-space: "not faster than b along a". With b = 0 and 0 < kappa < 1 it is a cone of
directions about -a with half-angle acos(kappa): "away from a, and so clearly that what is not known about the
other robot can't make it wrong". With kappa >= 1 only v = 0 is left. Zero always satisfies it.

The filter solves

.. math:: \min_v |v - v^*|^2 \quad\text{subject to}\quad A v \le b

exactly, by an active set that grows. Start at v*. While a row is broken, take the one broken most, h, and solve the
problem of h and the at most three active rows alone: of the sets of rows that hold h, those whose multipliers are all
positive are each the answer to a part of that problem, and the one farthest from v* is its answer. The distance grows
with every round, so no set comes twice and the rounds end (the problem is of LP type: M. Sharir, E. Welzl, "A
combinatorial bound for linear programming and related problems", STACS 1992); a handful is usual. The vertex of two
rows at a small angle is found by orthogonalising them, so every row is met to rounding whatever the angle.

The speed limit needs no row: every bound is at least zero, so that the feasible set is convex and holds zero, and the
projection of v* on such a set is never longer than v*. A robot in the plane has third components of 0.
"""

from __future__ import annotations

import math
from typing import Any, Final

from mypy_extensions import mypyc_attr

TOLERANCE: Final = 1e-9  # m/s, by which a row may be missed: rows are unit vectors, so this is a speed
_BROKEN: Final = 1e-11  # m/s, from which a row counts as broken: above rounding, below TOLERANCE
_PARALLEL2: Final = 1e-24  # squared sine of the angle below which two rows are one
_ROUNDS: Final = 200  # after which a robot is stopped; a handful is usual
_SQUARE: Final = 0.7071067811865476  # a pyramid of four faces in a cone: tan of its half-angle shrinks by this


class HalfSpace:
    """One half-space n.v <= b, n of length 1."""

    __slots__ = ("bound", "limit", "number", "x", "y", "z")

    def __init__(self, x: float, y: float, z: float, bound: float, limit: Any, number: int = 0) -> None:
        self.x = x
        self.y = y
        self.z = z
        self.bound = bound  # m/s
        self.limit = limit  # what it is there for
        self.number = number  # in the order in which they were added


@mypyc_attr(free_list_len=1)
class FilterResult:
    """What the filter lets through."""

    __slots__ = ("feasible", "rows", "x", "y", "z")

    def __init__(self, x: float, y: float, z: float, rows: list[HalfSpace], feasible: bool) -> None:
        self.x = x  # m/s
        self.y = y
        self.z = z
        self.rows = rows  # that hold the velocity back
        self.feasible = feasible  # False: no velocity satisfies the rows, or the wish is not finite; it is then zero

    @property
    def limits(self) -> tuple[Any, ...]:
        """What holds the velocity back, each once, in the order in which it was added."""
        if not self.rows:
            return ()
        if len(self.rows) == 1:
            return (self.rows[0].limit,)
        return tuple(dict.fromkeys([row.limit for row in sorted(self.rows, key=_number)]))


def _number(row: HalfSpace) -> int:
    return row.number


@mypyc_attr(free_list_len=1)
class Constraints:
    """The limits on one robot's velocity, one after the other as they are found.

    Parameters
    ----------
    dims
        2 for a robot that moves in the plane, 3 for one that flies.
    speed
        Greatest speed of the robot, m/s: a half-space with a bound above it can't bind and is left out.
    """

    def __init__(self, dims: int, speed: float) -> None:
        self.flies = dims == 3
        self._speed = speed
        self.rows: list[HalfSpace] = []
        self.blocked: Any = None  # the limit that leaves only v = 0; None: there is none
        self._steepest = 1.0

    def add(self, x: float, y: float, z: float, slope: float, bound: float, limit: Any) -> None:
        """Add a limit: the unit vector a, in the plane too, kappa, b in m/s, and what it is there for, never None.

        A cone becomes the pyramid inscribed in it (exact in the plane, four faces in space), so that every v that
        satisfies the rows satisfies the limit.
        """
        if bound >= self._speed:
            return
        if slope == 0.0:
            self.rows.append(HalfSpace(x, y, z, bound, limit, len(self.rows)))
        elif slope < 1.0:
            self._add_cone(x, y, z, slope, limit)
        elif self.blocked is None or slope > self._steepest:  # also what is no number
            self.blocked, self._steepest = limit, slope

    def add_wedge(self, x: float, y: float, rho: float, limit: Any) -> None:
        """Allow only horizontal velocities that lead away from every point within rho of one at (-x, -y), m."""
        size = math.sqrt(x * x + y * y)
        if rho < size:
            slope = rho / size
            x, y = -x / size, -y / size
            self._add_faces(x, y, 0.0, -y, x, 0.0, slope, math.sqrt(1.0 - slope * slope), limit)
            return
        for u, v in ((1.0, 0.0), (-1.0, 0.0), (0.0, 1.0), (0.0, -1.0)):
            self.rows.append(HalfSpace(u, v, 0.0, 0.0, limit, len(self.rows)))

    def _add_cone(self, x: float, y: float, z: float, slope: float, limit: Any) -> None:
        height = math.sqrt(1.0 - slope * slope)
        if not self.flies:
            self._add_faces(x, y, z, -y, x, 0.0, slope, height, limit)
            return
        # two vectors at right angles to the axis, and to each other
        if abs(x) <= abs(y) and abs(x) <= abs(z):
            p, q, r = 0.0, z, -y
        elif abs(y) <= abs(z):
            p, q, r = -z, 0.0, x
        else:
            p, q, r = y, -x, 0.0
        size = math.sqrt(p * p + q * q + r * r)
        p, q, r = p / size, q / size, r / size
        self._add_faces(x, y, z, p, q, r, slope, _SQUARE * height, limit)
        self._add_faces(x, y, z, y * r - z * q, z * p - x * r, x * q - y * p, slope, _SQUARE * height, limit)

    def _add_faces(
        self, x: float, y: float, z: float, p: float, q: float, r: float, slope: float, height: float, limit: Any
    ) -> None:
        """Add two faces: the axis (x, y, z) turned to either side along (p, q, r), at right angles to it."""
        size = math.sqrt(slope * slope + height * height)
        aside, along = slope / size, height / size
        x, y, z = along * x, along * y, along * z
        p, q, r = aside * p, aside * q, aside * r
        self.rows.append(HalfSpace(x + p, y + q, z + r, 0.0, limit, len(self.rows)))
        self.rows.append(HalfSpace(x - p, y - q, z - r, 0.0, limit, len(self.rows)))

    def along(self, x: float, y: float, z: float) -> FilterResult:
        """Return the largest share of a velocity, m/s, that satisfies every row."""
        share = 1.0
        rows: list[HalfSpace] = []
        for row in self.rows:
            used = row.x * x + row.y * y + row.z * z
            if used * share > row.bound + _BROKEN:
                share, rows = row.bound / used, [row]
        return FilterResult(share * x, share * y, share * z, rows, True)

    def nearest(self, x: float, y: float, z: float) -> FilterResult:
        """Return the velocity nearest to a wish, m/s, that satisfies every row to `TOLERANCE`."""
        rows = self.rows
        total = x + y + z
        if total - total != 0.0:  # the wish is not finite
            return FilterResult(0.0, 0.0, 0.0, [], False)
        passed = FilterResult(x, y, z, [], True)
        for _ in range(_ROUNDS):
            u, v, w = passed.x, passed.y, passed.z
            most = _BROKEN
            worst: HalfSpace | None = None
            for row in rows:
                excess = row.x * u + row.y * v + row.z * w - row.bound
                if not excess <= most:  # NaN counts as the largest, and stays so
                    most, worst = excess, row
                    if math.isnan(excess):
                        break
            if worst is None:
                return passed
            if math.isnan(most):
                break
            _obey(passed, x, y, z, worst)
        return FilterResult(0.0, 0.0, 0.0, [], False)


def _obey(passed: FilterResult, x: float, y: float, z: float, row: HalfSpace) -> None:
    """Move on to the answer to the problem of one row that is broken, and of the active rows alone."""
    active = passed.rows
    n1, n2, n3 = row.x, row.y, row.z
    excess = n1 * x + n2 * y + n3 * z - row.bound
    a1, a2, a3 = x - excess * n1, y - excess * n2, z - excess * n3  # on the row alone
    b1, b2, b3 = a1, a2, a3  # the best so far
    farthest = excess * excess
    rows = [row]
    for i in range(len(active)):
        first = active[i]
        along, c1, c2, c3 = _across(first.x, first.y, first.z, n1, n2, n3)
        sine2 = c1 * c1 + c2 * c2 + c3 * c3
        if not sine2 > _PARALLEL2:
            continue
        share = (first.x * a1 + first.y * a2 + first.z * a3 - first.bound) / sine2
        away = excess * excess + share * share * sine2
        s1, s2, s3 = a1 - share * c1, a2 - share * c2, a3 - share * c3  # on both
        if share >= 0.0 and excess - share * along >= 0.0 and away > farthest:
            farthest = away
            b1, b2, b3, rows = s1, s2, s3, [row, first]
        if i + 1 == len(active):
            break
        sine = math.sqrt(sine2)
        u1, u2, u3 = c1 / sine, c2 / sine, c3 / sine
        for j in range(i + 1, len(active)):
            second = active[j]
            beside, d1, d2, d3 = _across(second.x, second.y, second.z, n1, n2, n3)
            shared, r1, r2, r3 = _across(d1, d2, d3, u1, u2, u3)
            rest2 = r1 * r1 + r2 * r2 + r3 * r3
            if not (d1 * d1 + d2 * d2 + d3 * d3 > _PARALLEL2 and rest2 > _PARALLEL2):
                continue
            last = (second.x * s1 + second.y * s2 + second.z * s3 - second.bound) / rest2
            middle = share - last * shared / sine
            total = away + last * last * rest2
            if last >= 0.0 and middle >= 0.0 and excess - middle * along - last * beside >= 0.0 and total > farthest:
                farthest = total
                b1, b2, b3, rows = s1 - last * r1, s2 - last * r2, s3 - last * r3, [row, first, second]
    passed.x, passed.y, passed.z, passed.rows = b1, b2, b3, rows


def _across(x: float, y: float, z: float, n1: float, n2: float, n3: float) -> tuple[float, float, float, float]:
    """Return how long a vector is along a unit vector, and the rest of it, taken out twice for rounding."""
    along = x * n1 + y * n2 + z * n3
    x, y, z = x - along * n1, y - along * n2, z - along * n3
    rest = x * n1 + y * n2 + z * n3
    return along, x - rest * n1, y - rest * n2, z - rest * n3
