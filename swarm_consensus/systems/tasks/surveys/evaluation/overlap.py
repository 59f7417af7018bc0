"""The overlap that a survey's pictures achieve, on a grid. It knows nothing of the lanes."""

from __future__ import annotations

import math
from collections.abc import Iterable

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.tasks.model.task import SurveyArea
from swarm_consensus.systems.tasks.surveys.evaluation.coverage import OUTSIDE
from swarm_consensus.systems.tasks.surveys.planning.footprints import Footprints

_POINTS = 250_000  # most points of the grid
_ACROSS = 8  # points across the shorter side of a cell, if that limit allows


class OverlapGrid:
    """The pictures of an `area` that has triggers. Footprints are those at the requested height."""

    def __init__(self, area: SurveyArea, scenario: Scenario) -> None:
        self._footprints = Footprints(area)
        shorter = min(area.trigger_cm, area.swath_cm) / 100.0
        west, south, east, north = area.shape.bounds
        width, height = east - west, north - south
        step = max(shorter / _ACROSS, math.sqrt(width * height / _POINTS), (width + height) / _POINTS)
        self._xs = np.arange(west + 0.5 * step, east + 0.5 * step, step)
        self._ys = np.arange(south + 0.5 * step, north + 0.5 * step, step)
        self.bounds = (west, south, west + step * len(self._xs), south + step * len(self._ys))  # m
        closed = [shapely.Polygon(each.polygon_m) for each in scenario.obstacles if each.until_s is None]
        self._wanted = shapely.contains_xy(
            area.shape.difference(shapely.union_all(closed)), self._xs, self._ys[:, None]
        )
        self._in_cell = np.zeros(self._wanted.shape, dtype=bool)
        self._counts = np.zeros(self._wanted.shape, dtype=np.uint8)

    def add(self, x: float, y: float, heading: float) -> None:
        """Add a picture from a position, m, with a heading, rad."""
        reach = self._footprints.reach
        columns = slice(*self._xs.searchsorted((x - reach, x + reach)))
        rows = slice(*self._ys.searchsorted((y - reach, y + reach)))
        in_cell, in_picture = self._footprints.locate(self._xs[columns] - x, self._ys[rows, None] - y, heading)
        self._in_cell[rows, columns] |= in_cell
        counts = self._counts[rows, columns]
        counts += in_picture & (counts < OUTSIDE - 1)

    def replace(self, pictures: Iterable[tuple[float, float, float]]) -> None:
        """Keep only these pictures, each with the arguments of `add`."""
        self._in_cell[:], self._counts[:] = False, 0
        for x, y, heading in pictures:
            self.add(x, y, heading)

    @property
    def _has_overlap(self) -> NDArray[np.bool_]:
        return np.asarray(self._in_cell | (self._counts >= self._footprints.enough))

    @property
    def share(self) -> float:
        """The share of the area, outside obstacles and no-fly zones, that has the requested overlap."""
        return float(self._has_overlap[self._wanted].sum() / max(self._wanted.sum(), 1))

    @property
    def median(self) -> int:
        """The number of pictures that show the median point."""
        return int(np.median(self._counts[self._wanted])) if self._wanted.any() else 0

    def image(self) -> NDArray[np.uint8]:
        """Return the pictures that show each point, southern row first; 0 where the overlap is less than requested."""
        return np.asarray(np.where(self._wanted, np.maximum(self._counts, 1) * self._has_overlap, OUTSIDE), np.uint8)
