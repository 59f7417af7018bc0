r"""The quadratic program (QP) of the safety filter: the feasible velocity nearest to the preferred velocity.

Every constraint of this package is a second-order cone constraint on the velocity v,

.. math:: a \cdot v + \kappa |v| \le b, \qquad |a| = 1, \; \kappa \ge 0, \; b \ge 0.

With kappa = 0 it is a half-space: the speed along a is at most b. With b = 0 and 0 < kappa < 1 it is a cone about -a
with half-angle acos(kappa), whose directions are safe despite the uncertain position of the other robot. With kappa >=
1 only v = 0 is allowed. Zero is always feasible. Cones are replaced by inscribed pyramids, which gives the QP

.. math:: \min_v |v - v^*|^2 \quad\text{subject to}\quad A v \le b.

An active-set method solves it exactly, starting at the preferred velocity v*. Each iteration takes the most violated
row h and solves the subproblem of h and the (at most three) active rows. Every subset that contains h and has only
positive multipliers gives the optimum of a relaxation; the one farthest from v* solves the subproblem. That distance
grows with each iteration, so no active set repeats and the method terminates, usually within a few iterations. (The
problem is LP-type: M. Sharir, E. Welzl, "A combinatorial bound for linear programming and related problems", STACS
1992.) Rows are orthogonalised before they are intersected, so even nearly parallel ones hold to rounding error.

The speed limit needs no row: v* is first shortened to it, and its projection onto a convex set that contains zero is
never longer. For a ground robot all z components are 0.
"""

from __future__ import annotations

import math
from typing import Any, Final

from mypy_extensions import mypyc_attr

TOLERANCE: Final = 1e-9  # m/s, allowed violation of a row (rows are unit vectors)
_VIOLATED: Final = 1e-11  # m/s, threshold at which a row is violated: above rounding error, below TOLERANCE
_PARALLEL2: Final = 1e-24  # squared sine of the angle below which two rows are parallel
_ROUNDS: Final = 200  # iteration limit, after which the robot is stopped
_SQUARE: Final = 0.7071067811865476  # scales tan(half-angle) of a cone to that of its inscribed square pyramid


class HalfSpace:
    """One row of the QP: n.v <= b, with a unit normal n."""

    __slots__ = ("bound", "limit", "number", "x", "y", "z")

    def __init__(self, x: float, y: float, z: float, bound: float, limit: Any, number: int = 0) -> None:
        self.x = x
        self.y = y
        self.z = z
        self.bound = bound  # m/s
        self.limit = limit  # label of the constraint that the row belongs to
        self.number = number  # insertion order


@mypyc_attr(free_list_len=1)
class FilterResult:
    """The filtered velocity and the active constraints."""

    __slots__ = ("feasible", "rows", "x", "y", "z")

    def __init__(self, x: float, y: float, z: float, rows: list[HalfSpace], feasible: bool) -> None:
        self.x = x  # m/s
        self.y = y
        self.z = z
        self.rows = rows  # the active set
        self.feasible = feasible  # False if the QP failed or its input is not finite; the velocity is then zero

    @property
    def limits(self) -> tuple[Any, ...]:
        """The labels of the active constraints, without duplicates, in insertion order."""
        if not self.rows:
            return ()
        if len(self.rows) == 1:
            return (self.rows[0].limit,)
        return tuple(dict.fromkeys([row.limit for row in sorted(self.rows, key=_number)]))


def _number(row: HalfSpace) -> int:
    return row.number


@mypyc_attr(free_list_len=1)
class Constraints:
    """The constraints on one robot's velocity at one tick.

    `dims` is 2 for a ground robot and 3 for an aerial one. A half-space whose bound is at least the speed limit
    `speed`, m/s, cannot become active and is omitted.
    """

    def __init__(self, dims: int, speed: float) -> None:
        self.flies = dims == 3
        self._speed = speed
        self.rows: list[HalfSpace] = []
        self.blocked: Any = None  # label of the constraint that allows only v = 0, if any
        self._steepest = 1.0

    def add(self, x: float, y: float, z: float, slope: float, bound: float, limit: Any) -> None:
        """Add a constraint: unit vector a = (x, y, z), kappa = `slope`, b = `bound` in m/s, and a label (not None).

        A cone is replaced by its inscribed pyramid (exact in 2D, four faces in 3D), so the rows imply the constraint.
        """
        if bound >= self._speed:
            return
        if slope == 0.0:
            self.rows.append(HalfSpace(x, y, z, bound, limit, len(self.rows)))
        elif slope < 1.0:
            self._add_cone(x, y, z, slope, limit)
        elif self.blocked is None or slope > self._steepest:  # NaN also ends up here
            self.blocked = limit
            self._steepest = slope

    def add_wedge(self, x: float, y: float, rho: float, limit: Any) -> None:
        """Allow only horizontal velocities that lead away from every point within `rho` of the offset (-x, -y), m."""
        size = math.sqrt(x * x + y * y)
        if rho < size:
            slope = rho / size
            x, y = -x / size, -y / size
            self._add_faces(x, y, 0.0, -y, x, 0.0, slope, math.sqrt(1.0 - slope * slope), limit)
            return
        self.add_stop(limit)

    def add_stop(self, limit: Any) -> None:
        """Allow no horizontal motion."""
        for u, v in ((1.0, 0.0), (-1.0, 0.0), (0.0, 1.0), (0.0, -1.0)):
            self.rows.append(HalfSpace(u, v, 0.0, 0.0, limit, len(self.rows)))

    def _add_cone(self, x: float, y: float, z: float, slope: float, limit: Any) -> None:
        height = math.sqrt(1.0 - slope * slope)
        if not self.flies:
            self._add_faces(x, y, z, -y, x, 0.0, slope, height, limit)
            return
        # an orthonormal basis of the plane normal to the axis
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
        """Add two faces, whose normals are the axis (x, y, z) tilted both ways along the orthogonal (p, q, r)."""
        size = math.sqrt(slope * slope + height * height)
        aside, along = slope / size, height / size
        x, y, z = along * x, along * y, along * z
        p, q, r = aside * p, aside * q, aside * r
        self.rows.append(HalfSpace(x + p, y + q, z + r, 0.0, limit, len(self.rows)))
        self.rows.append(HalfSpace(x - p, y - q, z - r, 0.0, limit, len(self.rows)))

    def along(self, x: float, y: float, z: float) -> FilterResult:
        """Scale a velocity, m/s, by the largest factor up to 1 that satisfies every row."""
        share = 1.0
        rows: list[HalfSpace] = []
        for row in self.rows:
            used = row.x * x + row.y * y + row.z * z
            if used * share > row.bound + _VIOLATED:
                share, rows = row.bound / used, [row]
        return FilterResult(share * x, share * y, share * z, rows, True)

    def nearest(self, x: float, y: float, z: float) -> FilterResult:
        """Solve the QP: return the velocity nearest to (x, y, z), m/s, within the speed limit and every row."""
        rows = self.rows
        total = x + y + z
        if total - total != 0.0:  # infinite or NaN
            return FilterResult(0.0, 0.0, 0.0, [], False)
        size = math.sqrt(x * x + y * y + z * z)
        if size > self._speed + _VIOLATED:
            x, y, z = x * self._speed / size, y * self._speed / size, z * self._speed / size
        result = FilterResult(x, y, z, [], True)
        for _ in range(_ROUNDS):
            u, v, w = result.x, result.y, result.z
            most = _VIOLATED
            worst: HalfSpace | None = None
            for row in rows:
                excess = row.x * u + row.y * v + row.z * w - row.bound
                if not excess <= most:  # NaN counts as the largest violation
                    most, worst = excess, row
                    if math.isnan(excess):
                        break
            if worst is None:
                return result
            if math.isnan(most):
                break
            _activate(result, x, y, z, worst)
        return FilterResult(0.0, 0.0, 0.0, [], False)


def _activate(result: FilterResult, x: float, y: float, z: float, row: HalfSpace) -> None:
    """Update `result` to the optimum of the subproblem of a violated row and the active rows."""
    active = result.rows
    n1, n2, n3 = row.x, row.y, row.z
    excess = n1 * x + n2 * y + n3 * z - row.bound
    a1, a2, a3 = x - excess * n1, y - excess * n2, z - excess * n3  # projection onto the violated row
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
        s1, s2, s3 = a1 - share * c1, a2 - share * c2, a3 - share * c3  # projection onto both rows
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
    result.x, result.y, result.z, result.rows = b1, b2, b3, rows


def _across(x: float, y: float, z: float, n1: float, n2: float, n3: float) -> tuple[float, float, float, float]:
    """Split a vector into its component along a unit vector and the remainder, orthogonalised twice for accuracy."""
    along = x * n1 + y * n2 + z * n3
    x, y, z = x - along * n1, y - along * n2, z - along * n3
    rest = x * n1 + y * n2 + z * n3
    return along, x - rest * n1, y - rest * n2, z - rest * n3
