"""The frontier of a site map: unknown cells next to free space that a robot can reach and that have room for it.

Slivers along walls, the space beyond the fence and everything behind too narrow a gap are therefore no frontier.
Points are complex numbers, x + iy, m.
"""

from __future__ import annotations

import math

import numpy as np
from numpy.typing import NDArray
from scipy.ndimage import label, maximum_filter, minimum_filter

from swarm_consensus.arrays import Array
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.tiles import CELL, FREE, OCCUPIED, UNKNOWN, Points
from swarm_consensus.motion.mapping.travel import travel_costs

SPECK = 3  # cells; unknown space that is narrower is ignored
SPACING = 5  # cells; one target stands for the frontier in a square of this side
_RIM = 4  # cells around the mapped tiles, so that the frontier at their edge is found


class Frontiers:
    """The targets for a robot at `here` in the part of the map that is within `radius`, m, along both axes.

    Attributes
    ----------
    places, costs, areas
        For each target its position, the length of the path to it, m, and the area of its unknown region, m^2.
    is_whole
        Whether the whole map was searched.
    cells
        Number of cells searched.
    """

    def __init__(self, site: SiteMap, here: complex, radius: float) -> None:
        i, j, nx, ny = site.bounds()
        first, last = np.array((i, j)) - _RIM, np.array((i + nx, j + ny)) + _RIM
        centre, half = np.floor(np.array((here.real, here.imag)) / CELL).astype(int), math.ceil(radius / CELL)
        low, high = np.clip(first, centre - half, centre), np.clip(last, centre + 1, centre + half)
        self.is_whole = bool((low <= first).all() and (high >= last).all())
        cells = site.window(*low.tolist(), *(high - low).tolist())
        self.cells, self._corner = cells.size, CELL * complex(*low.tolist())
        self._walls = maximum_filter(cells == OCCUPIED, 3)  # thick enough that no sample of a line skips them
        start = here - self._corner
        # The nearest unknown cell is reached through known space anyway, and the robot's own cells may be unknown.
        costs = travel_costs(cells, start.real, start.imag, site.clearance, True)
        unknown = maximum_filter(minimum_filter(cells == UNKNOWN, SPECK), SPECK) & np.isfinite(costs)
        x, y = np.nonzero(unknown & maximum_filter(cells == FREE, 3))
        order = np.argsort(costs[x, y], kind="stable")
        squares = (x[order] + low[0]) // SPACING + 1j * ((y[order] + low[1]) // SPACING)
        nearest = order[np.unique(squares, return_index=True)[1]]
        x, y = x[nearest], y[nearest]
        self.places: Points = np.asarray(self._corner + CELL * (x + 0.5 + 1j * (y + 0.5)))
        self.costs: Array = costs[x, y]
        regions = label(unknown)[0]
        self.areas: Array = np.asarray(CELL**2 * np.bincount(regions.ravel())[regions[x, y]])

    def visible_from(self, place: complex, reach: float) -> NDArray[np.bool_]:
        """Return which targets are within `reach`, m, of a place, with no mapped wall in between."""
        visible = np.asarray(np.abs(self.places - place) <= reach)
        shares = np.linspace(0.0, 1.0, math.ceil(reach / (2.0 * CELL)) + 1)
        lines = (place - self._corner + (self.places[visible, None] - place) * shares) / CELL
        samples = np.ravel_multi_index((lines.real.astype(int), lines.imag.astype(int)), self._walls.shape, "clip")
        visible[visible] = ~self._walls.take(samples).any(axis=1)
        return visible
