"""One robot's map of the site: known walls, its own observations and those of its teammates.

Collision avoidance does not use this map, so a wrong map costs only time, or a link through walls (`ever_free`).
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable
from itertools import islice
from typing import Final, NamedTuple, Protocol

import numpy as np

from swarm_consensus.motion.mapping.observations import Observations
from swarm_consensus.motion.mapping.static_layer import StaticLayer
from swarm_consensus.motion.mapping.tiles import CELL, FREE, OCCUPIED, SIDE, TILE, Cells, Key, Points, assemble
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.sight.wall_count import LinkReach
from swarm_consensus.utilities.arrays import Array

DOUBT: Final = 30.0  # s after its last observation, at the earliest, from which an obstacle may have gone
_SURE: Final = 300.0  # s, the same at the latest
_PER_TICK: Final = 12  # tiles whose obstacles are updated
_MOVED: Final = 0.015  # m by which the average return in a cell must move to count as a change


class TeamReports(Protocol):
    """The observations of teammates. Their owner calls `SiteMap.touch` for each tile that changes."""

    retractions: int  # rises when observations are withdrawn or outvoted

    def keys(self) -> Iterable[Key]:
        """Return the tiles that teammates have reported."""

    def authors(self) -> Collection[int]:
        """Return the robots that have reported tiles, including this one."""

    def merged(self, key: Key, own: Cells | None, seen: Array | None) -> Cells | None:
        """Return a tile merged with this robot's `own`, whose cells were `seen` at these times, s."""


class Obstacles(NamedTuple):
    """The occupied cells of a tile that no known wall explains."""

    points: Points
    trusted: Array  # s, until when each is assumed to be still there


class SiteMap:
    """The map of a robot that keeps `clearance`, m. `walls` and `fence` are as in `StaticLayer`.

    Attributes
    ----------
    version
        Rises whenever a merged tile may have changed.
    obstacles
        What path planning must avoid besides known walls. An entry is replaced when it changes.
    now
        Time on the swarm's clock, s.
    needs_free_space
        Whether scans that show only known walls must be mapped too. The first call of `tile` or `window` sets it.
    link_width
        The narrowest gap through which the robot's links keep their line of sight, m; 0 if they need none.
    links
        How far links reach among the walls; None if walls do not weaken the radio.
    """

    def __init__(self, walls: Collection[Array], fence: Array, clearance: float) -> None:
        self.clearance = clearance
        self.static = StaticLayer(walls, fence)
        self.own = Observations()
        self.scans: dict[int, Scan] = {}  # the newest usable one of each of this robot's scanners
        self.reports: TeamReports | None = None
        self.obstacles: dict[Key, Obstacles] = {}
        self.now = 0.0
        self.needs_free_space = False
        self.link_width = 0.0
        self.links: LinkReach | None = None
        self._touches = 0
        self._merges = 0
        self._ever_free: dict[Key, Cells] = {}
        self._retractions = 0  # of the reports, when that was last cleared
        self._merged: dict[Key, Cells | None] = {}
        self._stale: dict[Key, None] = {}  # tiles whose obstacles are out of date, oldest first
        self._reported: dict[Key, float] = {}  # s, when teammates last changed each tile

    @property
    def version(self) -> int:
        return self.own.version + self._touches

    @property
    def computed(self) -> int:
        """A count that rises with each tile that is merged or rasterised, and not taken from a cache."""
        return self._merges + self.static.rasterised

    def set_static(self, walls: Collection[Array], fence: Array) -> None:
        """Replace the known walls and the fence."""
        self.static = StaticLayer(walls, fence)
        self._touches += 1
        self._stale.update(dict.fromkeys(sorted(self.keys())))

    def touch(self, key: Key) -> None:
        """Note that teammates have changed a tile."""
        self._touches += 1
        self._merged.pop(key, None)
        self._stale[key], self._reported[key] = None, self.now

    def forget(self) -> None:
        """Drop all own observations."""
        self.own.clear()
        self._ever_free.clear()

    def keys(self) -> set[Key]:
        """Return the tiles that this robot or a teammate has seen."""
        return {*self.own.changes, *(() if self.reports is None else self.reports.keys())}

    def bounds(self) -> tuple[int, int, int, int]:
        """Return the arguments of the `window` that holds all of these tiles."""
        columns, rows = zip(*(self.keys() or [(0, 0)]), strict=True)
        west, south = min(columns), min(rows)
        return TILE * west, TILE * south, TILE * (max(columns) - west + 1), TILE * (max(rows) - south + 1)

    def sensed(self, key: Key) -> Cells | None:
        """Return a tile of the observations of all robots; None if nobody has seen it."""
        if self.reports is None:
            return self.own.states(key)
        self._read_own()
        tile = self._merged.get(key)
        if tile is None:
            tile = self.reports.merged(key, self.own.states(key), self.own.seen(key))
            if tile is not None:
                self._merged[key], self._merges = tile, self._merges + 1
        return tile

    def ever_free(self, key: Key) -> Cells | None:
        """Return 1 for the cells of a tile that any robot has seen empty, even if they are occupied by now.

        A cell stays in it until observations are withdrawn or outvoted.
        """
        sensed, own = self.sensed(key), self.own.ever_free(key)
        if self.reports is not None and self.reports.retractions != self._retractions:
            self._retractions = self.reports.retractions
            self._ever_free.clear()
        if sensed is None:
            return None
        free = self._ever_free.setdefault(key, np.zeros_like(sensed))
        free |= sensed == FREE
        if own is not None:
            free |= own
        return free

    def tile(self, key: Key) -> Cells:
        """Return a tile of all layers. Known walls and all beyond the fence are occupied."""
        self.needs_free_space = True
        sensed, static = self.sensed(key), self.static.tile(key)
        return static if sensed is None else np.maximum(sensed, static)

    def state_at(self, x: float, y: float) -> int:
        """Return the state of the cell at a point, m, in all layers."""
        column, i = divmod(math.floor(x / CELL), TILE)
        row, j = divmod(math.floor(y / CELL), TILE)
        return int(self.tile((column, row))[i, j])

    def window(self, i: int, j: int, nx: int, ny: int) -> Cells:
        """Return the (nx, ny) cells of all layers from cell (i, j) on."""
        return assemble(self.tile, i, j, nx, ny)

    def advance(self, now: float, x: float, y: float) -> list[Key]:
        """Update `obstacles` for a robot at (x, y), m, and return the tiles in which they changed."""
        if math.floor(now) != math.floor(self.now):  # returns that repeat change no state, but their times
            column, row = math.floor(x / SIDE), math.floor(y / SIDE)
            near = [(column + i, row + j) for i in range(-2, 3) for j in range(-2, 3)]
            for key in near:
                if key in self.obstacles:
                    self._merged.pop(key, None)
                    self._stale[key] = None
        self.now = now
        self._read_own()
        return [key for key in list(islice(self._stale, _PER_TICK)) if self._update(key)]

    def _read_own(self) -> None:
        for key in sorted(self.own.touched):
            self._merged.pop(key, None)
            self._stale[key] = None
        self.own.touched.clear()

    def _update(self, key: Key) -> bool:
        del self._stale[key]
        new, old = self._obstacles(key), self.obstacles.get(key)
        if new is None:
            return self.obstacles.pop(key, None) is not None
        if old is not None and len(old.points) == len(new.points):
            renewed = (new.trusted > old.trusted) & (old.trusted < self.now + 0.5 * DOUBT)
            if not renewed.any() and np.abs(new.points - old.points).max() < _MOVED:
                return False
        self.obstacles[key] = new
        return True

    def _obstacles(self, key: Key) -> Obstacles | None:
        tile = self.sensed(key)
        if tile is None or not len(cells := np.flatnonzero(tile == OCCUPIED)):
            return None
        offsets = np.full(len(cells), 0.5 * CELL * (1.0 + 1.0j))
        trusted = np.full(len(cells), self._reported.get(key, self.now) + 2.0 * DOUBT)
        if key in self.own.changes:
            own, hits, first, last = self.own.returns(key, cells)
            # The longer an obstacle has been there, the longer it is trusted, so a wall is checked rarely.
            offsets[own], trusted[own] = hits, last + np.clip(last - first, DOUBT, _SURE)
        points = SIDE * complex(*key) + CELL * (cells // TILE + 1j * (cells % TILE)) + offsets
        unexplained = ~self.static.explains(points)
        return Obstacles(points[unexplained], trusted[unexplained]) if unexplained.any() else None
