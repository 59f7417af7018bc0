"""One robot's pass along one lane: the lane's geometry, the pictures that are due, and those that it leaves out."""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.systems.tasks.model.task import SurveyArea
from swarm_consensus.systems.tasks.surveys.flight.gaps import Gaps
from swarm_consensus.systems.tasks.surveys.flight.shutter import Shutter, picture_counts
from swarm_consensus.systems.tasks.surveys.planning.footprints import Footprints
from swarm_consensus.systems.tasks.surveys.planning.lanes import Lanes
from swarm_consensus.utilities.arrays import Array

_SAMPLES = (np.arange(8) + 0.5) / 8 - 0.5  # shares of a side, at which the ground of one picture is tested


class LanePass:
    """A pass that begins at a `progress`. Distances count from the lane's `origin` in the direction `along`, m.

    Attributes
    ----------
    first, last
        The progress at the lane's ends.
    interval
        The distance between two pictures; 0 if the survey has none.
    """

    def __init__(self, area: SurveyArea, lanes: Lanes, lane: int, progress: int, shutter: Shutter, gaps: Gaps) -> None:
        self._area = area
        self._spacing = lanes.spacing
        self._shutter = shutter
        self._gaps = gaps
        self.origin: Array = lanes.ends[lane, 0]
        self.length = float(lanes.lengths[lane])
        self.along: Array = (lanes.ends[lane, 1] - self.origin) / self.length
        self.heading = math.atan2(self.along[1], self.along[0])
        self.first = int(lanes.marks[lane, 0])
        self.last = int(lanes.marks[lane, 1])
        self.interval = area.trigger_cm / 100.0
        self._beside: list[tuple[float, float, float]] = []  # x, y and heading of the pictures of the present detour
        if self.interval:
            counts = picture_counts(lanes.lengths[: lane + 1], self.interval)
            self._numbered = int(counts[:-1].sum())  # pictures on the lanes before this one
            self._count = int(counts[-1])
            self._next = min(math.ceil(self.distance_at(progress) / self.interval), self._count - 1)

    def point(self, distance: float) -> Array:
        return self.origin + distance * self.along

    def distance_to(self, point: Array) -> float:
        """Return the distance of a point's projection onto the lane."""
        return float((point[:2] - self.origin) @ self.along)

    def distance_at(self, progress: int) -> float:
        share = (progress - self.first) / max(self.last - self.first, 1)
        return self.length * min(max(share, 0.0), 1.0)

    def progress_at(self, distance: float) -> int:
        return self.first + int((self.last - self.first) * min(max(distance / self.length, 0.0), 1.0))

    @property
    def next_picture(self) -> float:
        """The distance of the first picture that is neither taken nor left out."""
        return self._next * self.interval

    def is_due(self, distance: float) -> bool:
        """Return whether such a picture lies at or before a distance."""
        return bool(self.interval) and self.picture_at(distance) >= self._next

    def picture_at(self, distance: float) -> int:
        """Return the index in this lane of the last picture up to a distance."""
        return self._count - 1 if distance >= self.length else int(distance // self.interval)

    def _span(self, first: int, last: int) -> tuple[int, int]:
        """Return the progress that these pictures of the lane stand for."""
        end = self.length if last == self._count - 1 else (last + 0.5) * self.interval
        start = min((first - 0.5) * self.interval, end - 0.5 * self.interval)
        return self.progress_at(start), self.progress_at(end)

    def photograph(self, distance: float, body: Array, heading: float) -> None:
        """Take the picture that is due at a distance, if there is one. `body` is the robot's position, (3,) m."""
        if self.is_due(distance):
            due = self.picture_at(distance)
            self._shutter.fire(self._numbered + due, self._span(due, due), body, heading)
            self._next = due + 1

    def is_worth_pictures(self, detour: Array) -> bool:
        """Return whether a detour, (n, 2) m, stays within a picture's diagonal of the lane."""
        aside = (detour - self.origin) @ (-self.along[1], self.along[0])
        return bool(np.abs(aside).max() <= 2.0 * Footprints(self._area).reach)

    def photograph_beside(self, distance: float, body: Array, heading: float) -> None:
        """Take a picture on a detour up to a distance. If the camera misses it, that whole stretch is flown again."""
        last = max(self.picture_at(distance), self._next)
        self._shutter.fire(self._numbered + self._next, self._span(self._next, last), body, heading)
        self._beside.append((float(body[0]), float(body[1]), heading))

    def leave_out(self, start: float, end: float) -> None:
        """Note a detour between two distances. What its pictures do not replace is a gap, unless that is very short."""
        if self.is_due(end):
            for picture in range(self._next, self.picture_at(end) + 1):
                if not self._is_replaced(picture):
                    self._gaps.add(*self._span(picture, picture), True)
            self._next = self.picture_at(end) + 1
        elif not self.interval and end - start > 0.5 * self._area.swath_cm / 100.0:
            self._gaps.add(self.progress_at(start), self.progress_at(end), True)
        self._beside = []

    def _is_replaced(self, picture: int) -> bool:
        """Return whether the detour's pictures alone give the requested overlap to the ground of one on the lane."""
        if not self._beside:
            return False
        start, end = map(self.distance_at, self._span(picture, picture))
        on_lane = self.origin + np.outer(0.5 * (start + end) + (end - start) * _SAMPLES, self.along)
        aside = np.outer(self._spacing * _SAMPLES, (-self.along[1], self.along[0]))
        return Footprints(self._area).cover((on_lane[:, None] + aside).reshape(-1, 2), np.array(self._beside))
