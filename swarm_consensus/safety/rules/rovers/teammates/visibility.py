"""Monitors that teammates show in the scan plane (A19), by comparing scans with the positions that they report."""

from __future__ import annotations

from collections.abc import Mapping

import shapely

_MISSES = 3  # comparisons in a row


class VisibilityMonitor:
    """`invisible` are the robots that the scanners have looked through. They stay so until the node restarts."""

    def __init__(self) -> None:
        self._misses: dict[int, int] = {}
        self.invisible: set[int] = set()

    def compare(self, cleared: shapely.Geometry, discs: Mapping[int, tuple[complex, float]]) -> None:
        """No centre is in `cleared` by the scans, and each robot's is in its disc by the radio; m."""
        missed = [
            robot
            for robot, (centre, radius) in discs.items()
            if cleared.contains(shapely.Point(centre.real, centre.imag).buffer(radius, quad_segs=4))
        ]
        self._misses = {robot: self._misses.get(robot, 0) + 1 for robot in missed}
        self.invisible.update(robot for robot in missed if self._misses[robot] >= _MISSES)
