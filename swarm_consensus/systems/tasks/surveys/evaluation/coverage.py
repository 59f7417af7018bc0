"""What a survey has covered, by ground truth and on a grid. It knows nothing of the lanes."""

from __future__ import annotations

import math

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.ground import ground_at
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.ground import terrain_of
from swarm_consensus.systems.tasks.model.task import SurveyArea
from swarm_consensus.utilities.arrays import Array

WITHIN = 1.0  # m from the altitude, beyond which a flight covers nothing, unless the area tolerates more
CELLS = 1_000_000  # most cells of the grid
OUTSIDE = 255  # in a picture, a cell that needs no coverage
_ACROSS = 16  # cells across the swath, if that limit allows
_CORE = 0.4  # share of the swath in which a second pass is a repetition; neighbouring lanes overlap outside it


class SurveyCoverage:
    """A robot covers a disc as wide as the swath. A cell counts by its centre.

    `altitude_error` is the greatest distance from the area's altitude at which a drone has surveyed, m. If the area has
    no altitude, each robot's is that at which it first surveys.
    """

    def __init__(self, area: SurveyArea, scenario: Scenario) -> None:
        self._radius = area.swath_cm / 200.0
        self._altitude = area.altitude_cm / 100.0
        self._terrain = terrain_of(scenario) if area.follows_terrain else None
        self._within = max(WITHIN, area.height_tolerance)
        west, south, east, north = area.shape.bounds
        self._west = west
        self._south = south
        width, height = east - self._west, north - self._south
        self._cell = max(2.0 * self._radius / _ACROSS, math.sqrt(width * height / CELLS), (width + height) / CELLS)
        self._xs = np.arange(self._west + 0.5 * self._cell, east + 0.5 * self._cell, self._cell)
        self._ys = np.arange(self._south + 0.5 * self._cell, north + 0.5 * self._cell, self._cell)
        closed = shapely.union_all(
            [shapely.Polygon(each.polygon_m) for each in scenario.obstacles if each.until_s is None]
        )
        self._wanted = shapely.contains_xy(area.shape.difference(closed), self._xs, self._ys[:, None])
        self._covered = np.zeros(self._wanted.shape, dtype=bool)
        self._passes = np.zeros(self._wanted.shape, dtype=np.uint8)  # of the core of the swath
        self._tracks: dict[int, tuple[float, float, float, float]] = {}  # by robot: last marked x, y; latest x, y
        self._levels: dict[int, float] = {}
        self.altitude_error = 0.0

    def add(self, robot: int, position: Array, is_surveying: bool) -> None:
        """Record a robot's true position in one tick, (3,) m."""
        x, y, z = position.tolist()
        z -= ground_at(self._terrain, x, y)
        error = abs(z - (self._altitude or self._levels.setdefault(robot, z))) if is_surveying else 0.0
        self.altitude_error = max(self.altitude_error, error)
        track = self._tracks.pop(robot, None)
        if track is not None and math.hypot(x - track[2], y - track[3]) > max(2.0 * self._radius, 5.0):
            track = None  # it has been away since the last call
        if not is_surveying or error > self._within:
            if track is not None:
                self._mark(*track, is_first=False)
        elif track is None or math.hypot(x - track[0], y - track[1]) >= 2.0 * self._cell:
            u, v = (x, y) if track is None else track[:2]
            self._mark(u, v, x, y, is_first=track is None)
            self._tracks[robot] = x, y, x, y
        else:
            self._tracks[robot] = track[0], track[1], x, y

    def _mark(self, x: float, y: float, u: float, v: float, is_first: bool) -> None:
        """Mark the cells along a step from (x, y) to (u, v). Those around its start are of the same pass as before."""
        columns = slice(*self._xs.searchsorted((min(x, u) - self._radius, max(x, u) + self._radius)))
        rows = slice(*self._ys.searchsorted((min(y, v) - self._radius, max(y, v) + self._radius)))
        east, north, u, v = self._xs[columns] - x, self._ys[rows, None] - y, u - x, v - y
        share = np.clip((east * u + north * v) / (u * u + v * v or 1.0), 0.0, 1.0)
        away, core, passes = (
            np.hypot(east - share * u, north - share * v),
            _CORE * self._radius,
            self._passes[rows, columns],
        )
        self._covered[rows, columns] |= away <= self._radius
        passes += (away <= core) & (is_first | (np.hypot(east, north) > core)) & (passes < OUTSIDE - 1)

    @property
    def covered_share(self) -> float:
        """The covered share of the area outside obstacles and no-fly zones."""
        return float(self._covered[self._wanted].sum() / max(self._wanted.sum(), 1))

    @property
    def repeated_share(self) -> float:
        """The share of the surveyed track that was passed more than once."""
        passes = self._passes[self._wanted]
        return float((passes > 1).sum() / max((passes > 0).sum(), 1))

    def picture(self) -> tuple[NDArray[np.uint8], tuple[float, float, float, float]]:
        """Return the passes over each cell of the area, southern row first, and its west, south, east and north, m."""
        counts = np.where(self._wanted, np.maximum(self._passes, self._covered), np.uint8(OUTSIDE))
        east, north = self._west + self._cell * len(self._xs), self._south + self._cell * len(self._ys)
        return counts, (self._west, self._south, east, north)
