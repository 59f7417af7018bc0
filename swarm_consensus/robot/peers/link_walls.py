"""Lets one robot's links cross the walls that the swarm has discovered (`safety.sight.wall_count`).

The *band* of a link contains all that may come within c of it during this period. The robot has a certificate if the
link is certainly shorter than the walls in its band allow, and any motion is then safe. To keep that certificate, it
does not move to a side on which a slightly wider band would have too many walls.
"""

from __future__ import annotations

import math
from typing import Any, Final

from swarm_consensus.motion.mapping.link_cells import Layer
from swarm_consensus.motion.mapping.tiles import CELL, assemble
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.sight.cells import SightLine, touchable
from swarm_consensus.safety.sight.links import Attenuation
from swarm_consensus.safety.sight.wall_count import CELL_RADIUS, Band, FreeCells, LinkReach

SPARE: Final = 0.15  # m by which the band must be able to widen on a side to which the robot moves
_LEFT: Final = (SPARE, 0.0, 0.0)  # the arguments of `Band.widened`
_RIGHT: Final = (0.0, SPARE, 0.0)
_BEFORE: Final = (0.0, 0.0, SPARE)
_EVERY: Final = 0.25  # s between two readings of the map for a link
_AROUND: Final = 2.0  # m around a link that are read
_SLACK: Final = 0.4  # m that its ends may move before the map is read again


class CountedWalls:
    """`free` is the layer of cells that any robot's scans have shown to be free. Set `tick` in every tick."""

    def __init__(self, config: AgentConfig, through: Attenuation, free: Layer, margin: float) -> None:
        self.reach = LinkReach(config.radio_range, config.wall_ranges, margin)
        self.tick = 0
        self._through = through
        self._free = free
        self._every = max(round(_EVERY * config.rate), 1)
        self._error = max([peer.localisation[0] for peer in config.roster])  # m, by which any robot misplaces a cell
        self._read: dict[int, tuple[int, complex, complex, FreeCells]] = {}  # by robot: tick, both ends, and the cells

    def keep(self, into: Constraints, robot: int, link: SightLine, own_tail: complex, limit: Any) -> float | None:
        """Add the constraints that keep the certificate, and return None; without one, return the link's range, m."""
        through, cells, band = self._through, self._cells(robot, link), self._band(link, own_tail)
        reach = self.reach.along(cells, band.widened(SPARE, SPARE, SPARE))
        if not through.is_within(robot, reach):
            reach = self.reach.along(cells, band)
            if not through.is_within(robot, reach):
                return reach
            axis = (link.other - link.own) / max(abs(link.other - link.own), CELL)
            for normal, side in ((-axis, _BEFORE), (1j * axis, _LEFT), (-1j * axis, _RIGHT)):
                wider = band.widened(*side)
                if through.is_within(robot, self.reach.along(cells, wider)):
                    band = wider
                else:
                    into.add(normal.real, normal.imag, 0.0, 0.0, 0.0, limit)
        through.keep(into, robot, (reach,), limit)
        return None

    def ranges_from(self, reach: float) -> list[float]:
        """Return the ranges through walls, m, that a link with this `reach` in this robot's map may truly have."""
        return [each for each in (*self.reach.ranges[1:], self.reach.unseen) if each > reach] + [reach]

    def range_of(self, robot: int, link: SightLine, own_tail: complex) -> float:
        """Return the radio's range along a link, m, within which this robot may move to every side."""
        return self.reach.along(self._cells(robot, link), self._band(link, own_tail).widened(SPARE, SPARE, SPARE))

    def _band(self, link: SightLine, own_tail: complex) -> Band:
        length = abs(link.other - link.own)
        axis = (link.other - link.own) / length if length else 1.0 + 0.0j
        tail, behind = (link.tail - link.own) / axis, (own_tail - link.own) / axis
        radius = CELL_RADIUS + self._error
        half = link.margin + radius
        left = half + max(link.step, behind.imag, link.rho + max(tail.imag, 0.0))
        right = half + max(link.step, -behind.imag, link.rho + max(-tail.imag, 0.0))
        first, last = touchable(link, length, tail, max(abs(behind), link.step))
        before = radius - link.radius - first
        beyond = radius - link.radius + last - length
        return Band(link.own.real, link.own.imag, link.other.real, link.other.imag, left, right, before, beyond)

    def _cells(self, robot: int, link: SightLine) -> FreeCells:
        own, other = link.own, link.other
        if robot in self._read:
            tick, start, end, cells = self._read[robot]
            if 0 <= self.tick - tick < self._every and max(abs(start - own), abs(end - other)) < _SLACK:
                return cells
        west = math.floor((min(own.real, other.real) - _AROUND) / CELL)
        south = math.floor((min(own.imag, other.imag) - _AROUND) / CELL)
        wide = math.ceil((abs(own.real - other.real) + 2.0 * _AROUND) / CELL)
        high = math.ceil((abs(own.imag - other.imag) + 2.0 * _AROUND) / CELL)
        cells = FreeCells(assemble(self._free, west, south, wide, high), west, south)
        self._read[robot] = self.tick, own, other, cells
        return cells
