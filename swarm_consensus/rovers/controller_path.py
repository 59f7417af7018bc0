"""Shapes a path for an external controller, which steers for a point ahead and therefore cuts corners."""

from __future__ import annotations

import math
from typing import Final

import numpy as np
import shapely

from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.utilities.arrays import Array, length

HORIZON: Final = 6.0  # m of a path that a controller gets at once
_MOST_CORNERS: Final = 24
_OFFSETS: Final = (0.3, 0.2, 0.1, 0.05)  # m by which a corner moves outwards, in the order in which they are tried
_STRAIGHT: Final = 0.02  # rad, below which a corner is none
_SAME: Final = 0.1  # m, within which two paths are one
_RENEWED: Final = 1.5  # m by which the horizon advances before the controller needs more of the path


def way_to(planner: PathPlanner, position: Array, target: Array) -> Array:
    """Return the corners of the shortest path between two points, (k, 2) m. It leads around lost robots too."""
    if not planner.dead:
        return planner.guidance.way(position, target)
    points = [position]
    while len(points) < _MOST_CORNERS and math.dist(points[-1], target) > _SAME and _length(points) < HORIZON:
        points.append(planner.past_known(points[-1], target))
    return np.array(points)


def _length(points: Array | list[Array]) -> float:
    return float(length(np.diff(points, axis=0)).sum()) if len(points) > 1 else 0.0


class ControllerPath:
    """The first `HORIZON` of some `corners`, (k, 2) m, with each corner moved outwards as far as the walls allow.

    Attributes
    ----------
    points
        Its corners, (k, 2) m. Consecutive ones differ.
    length
        That of the whole path, m.
    """

    def __init__(self, corners: Array, guide: PathGuide) -> None:
        self.length = _length(corners)
        self.points = _widened(_beginning(corners), guide)

    def differs(self, sent: ControllerPath) -> bool:
        """Return whether a controller that follows an earlier path needs this one."""
        is_cut = self.length > HORIZON
        if math.dist(self.points[-1], sent.points[-1]) > (_RENEWED if is_cut else 2.0 * _SAME):
            return True
        line = shapely.linestrings(self.points)
        probes = shapely.line_interpolate_point(line, np.arange(1.0, min(self.length, 0.5 * HORIZON), 0.5))
        return bool((shapely.distance(probes, shapely.linestrings(sent.points)) > _SAME).any())


def _beginning(corners: Array) -> Array:
    points, left = [corners[0]], HORIZON
    for corner in corners[1:_MOST_CORNERS]:
        step = math.dist(points[-1], corner)
        if step >= left:
            return np.array((*points, points[-1] + (corner - points[-1]) * (left / step)))
        if step > 0.1 * _SAME:
            points.append(corner)
            left -= step
    return np.array(points)


def _widened(corners: Array, guide: PathGuide) -> Array:
    """Move each corner outwards along its bisector, at most to the middle of a gap."""
    steps = np.diff(corners, axis=0)
    directions, points = steps / length(steps)[:, None], corners.copy()
    for index, bend in enumerate(directions[:-1] - directions[1:], 1):
        if (angle := math.hypot(*bend)) < _STRAIGHT:
            continue
        corner, outwards = corners[index], bend / angle
        for offset in _OFFSETS:
            moved = corner + offset * outwards
            if guide.sees(corner, corner + 2.0 * offset * outwards) and guide.sees(moved, corners[index + 1]):
                points[index] = moved
                break
    return points
