"""Which ground has a survey's requested overlap.

At that overlap, each picture has a *cell* of its own: a rectangle of ``trigger_m`` by ``swath_m``. A point has the
overlap if it is in a picture's cell, or in as many pictures as a complete set has at least.
"""

from __future__ import annotations

import math

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.systems.tasks.model.task import SurveyArea
from swarm_consensus.utilities.arrays import Array

TOLERANCE = 0.05  # share of a picture's side by which its overlap may be less than requested
_UNKNOWN = 4.0  # cells in a picture's side, for that tolerance, if the camera is not known


class Footprints:
    """The pictures of an `area` that has triggers, as taken from the requested height.

    Attributes
    ----------
    enough
        The least number of pictures that show a point in a complete set; infinite if the camera is not known.
    reach
        The distance from a picture's centre to its corners, m.
    """

    def __init__(self, area: SurveyArea) -> None:
        spacing = np.array((area.trigger_cm, area.swath_cm)) / 100.0
        sides = np.array(area.footprint_cm) / 100.0
        self._cell = 0.5 * (spacing + TOLERANCE * (sides if sides.all() else _UNKNOWN * spacing))  # m, half sides
        self._footprint = 0.5 * sides if sides.all() else self._cell
        self.enough = int(np.prod(np.floor(sides / spacing + 0.01))) or math.inf
        self.reach = math.hypot(*np.maximum(self._footprint, self._cell))

    def locate(self, east: Array, north: Array, heading: Array | float) -> tuple[NDArray[np.bool_], NDArray[np.bool_]]:
        """Return whether offsets from a picture with a heading, m and rad, are in its cell, and in the picture."""
        cosine, sine = np.cos(heading), np.sin(heading)
        along, across = np.abs(east * cosine + north * sine), np.abs(north * cosine - east * sine)
        in_cell = (along <= self._cell[0]) & (across <= self._cell[1])
        return in_cell, (along <= self._footprint[0]) & (across <= self._footprint[1])

    def cover(self, points: Array, pictures: Array) -> bool:
        """Return whether all points, (n, 2) m, have the overlap. `pictures` has x, y and the heading, (k, 3)."""
        x, y, heading = pictures.T
        in_cell, in_picture = self.locate(points[:, :1] - x, points[:, 1:] - y, heading)
        return bool((in_cell.any(axis=1) | (in_picture.sum(axis=1) >= self.enough)).all())
