"""Where the newest scans leave room for a teammate, and how far that is. Nothing is tracked or recognised."""

from __future__ import annotations

import cmath
import math
from collections.abc import Iterable, Sequence
from typing import NamedTuple

import numpy as np
import shapely

from swarm_consensus.safety.rules.rovers.teammates.sweep import passing_smear, seam_of, sweep_times
from swarm_consensus.safety.rules.scans.view import ScanView
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.settings.teammates import TeammateShape
from swarm_consensus.safety.vehicle import RESERVE, VehicleModel
from swarm_consensus.utilities.arrays import Array

TOLERANCE = 0.02  # m, by which polygons are simplified
_MOST_CORNERS = 200  # of one view
_FEW_CORNERS = 60  # up to which inflating a polygon costs less than clipping it
_CUTS = 8
_WORTHWHILE = 0.2  # share of the solid radius that the order of the beams must gain to be worth a second pass
_INSIDE = 0.97  # share of the radius that lies within a disc of 16 corners
_CHORDS = 1.03  # shapely's buffer replaces arcs by chords, and simplifies its input


class HidingPlace(NamedTuple):
    gap: float  # m, G: the least distance that this robot and a teammate must travel together in order to touch
    direction: float = 0.0  # rad, counter-clockwise from east
    is_in_sight: bool = False  # the scans end there, as opposed to a place around a corner


class HidingPlaces:
    """The space outside the newest view of each scanner. Teammates have a speed limit of at most `speed`, m/s.

    All space beyond `reach`, m, counts as unseen. That distance shrinks if the views have too many corners. `scan` is
    the source of the view, if there is only one.
    """

    def __init__(
        self, views: Sequence[ScanView], vehicle: VehicleModel, speed: float, reach: float, scan: Scan | None = None
    ) -> None:
        self._vehicle = vehicle
        self._speed = speed
        self._reach = reach
        self._scan = scan
        self._radius = vehicle.radius
        start, end = sweep_times(views, vehicle)
        self._smear = 0.5 * RESERVE * speed * (end - start)  # m, of a teammate about the middle of that time
        centres = [centre_of(view, vehicle) for view in views]
        self.centre = centres[0]
        *bodies, disc = shapely.buffer([*centres, self.centre], [*[vehicle.radius] * len(views), reach], quad_segs=4)
        seen = [_within(simplified(np.array(view.xs), np.array(view.ys)), self.centre, reach, disc) for view in views]
        if len(seen) == 1 and seen[0].covers(bodies[0]):
            self._free = seen[0]
            self._edge = self.centre.distance(shapely.linearrings(list(views[0].xs), list(views[0].ys)))  # m
        else:
            self._free = shapely.union_all(seen + bodies)
            self._edge = self.centre.distance(self._free.boundary) - TOLERANCE

    def cleared(self, shape: TeammateShape, discs: Iterable[tuple[complex, float]]) -> shapely.Geometry:
        """Return where no centre was in the middle of the sweeps, because a beam would have met that teammate.

        The result is complete only within the `discs`, m: inflating all that was seen can take several milliseconds.
        """
        sides = [(centre, radius + shape.solid + self._smear) for centre, radius in discs if radius < math.inf]
        near = shapely.union_all([shapely.box(z.real - r, z.imag - r, z.real + r, z.imag + r) for z, r in sides])
        return self._cleared(self._free.intersection(near), shape)

    def _cleared(self, free: shapely.Geometry, shape: TeammateShape) -> shapely.Geometry:
        core = shape.solid - self._smear - TOLERANCE
        return free.buffer(core, quad_segs=3)

    def _swept(self, free: shapely.Geometry, shape: TeammateShape) -> shapely.Geometry:
        """Return a region that each centre was outside of at some time during the sweeps.

        Away from the seam, the beams that could meet a teammate follow each other so closely that it hardly moves.
        """
        cleared, scan = self._cleared(free, shape), self._scan
        if scan is None:
            return cleared
        smear = passing_smear(scan, self._vehicle, shape.radius, self._speed)
        if not smear + _WORTHWHILE * shape.solid < self._smear < shape.solid:
            return cleared
        seam = seam_of(scan, self._reach + self._radius).buffer(shape.solid + 2.0 * self._smear, quad_segs=2)
        return cleared.union(free.buffer(shape.solid - smear - TOLERANCE, quad_segs=3).difference(seam))

    def nearest(
        self,
        shape: TeammateShape,
        floor: shapely.Geometry | None,
        outline: shapely.Geometry,
        covered: shapely.Geometry | None = None,
    ) -> HidingPlace:
        """Return the nearest place from which a teammate can come.

        The teammate's centre stays on the `floor`, and this robot's body within the `outline`. Without a floor, walls
        count as teammates. `covered` contains every solid disc whose centre is on the floor. It only saves work: what
        the scans show beyond it clears none of the floor, and has most of the corners.
        """
        free, centre, core = self._free, self.centre, shape.solid - self._smear
        is_large = shapely.get_num_coordinates(free) > _FEW_CORNERS
        if is_large and core > TOLERANCE and floor is not None and covered is not None and covered.contains(centre):
            free = free.intersection(covered)
        cleared = self._swept(free, shape)
        depth = math.sqrt(shape.solid**2 - self._smear**2) if core > 0.0 else core  # m, of a centre behind a return
        behind_edge = self._edge + depth
        if not cleared.contains(centre):  # a teammate can cross its own width during a sweep
            return HidingPlace(behind_edge - self._radius - shape.radius)
        entries = [cleared.boundary]
        if floor is not None:
            touching = outline.buffer(_CHORDS * shape.radius + TOLERANCE, quad_segs=4).difference(cleared)
            entries = [each.intersection(floor) for each in (*entries, touching)]
        lines = [line for line in shapely.shortest_line(centre, entries) if line is not None]
        if not lines:
            return HidingPlace(math.inf)
        start, end = shapely.get_coordinates(min(lines, key=shapely.length)) @ (1.0, 1.0j)
        distance, direction = cmath.polar(end - start)
        front = start + cmath.rect(max(distance - shape.radius, 0.0), direction)
        is_in_sight = bool(shapely.contains_xy(self._free, front.real, front.imag))
        return HidingPlace(max(distance, behind_edge) - self._radius - shape.radius, direction, is_in_sight)


def _within(free: shapely.Geometry, centre: shapely.Point, reach: float, disc: shapely.Geometry) -> shapely.Geometry:
    """Cut a polygon off at the `disc` of this `reach`, m, or nearer, to bound the work."""
    for _ in range(_CUTS):
        free = free.intersection(disc)
        if shapely.get_num_coordinates(free) <= _MOST_CORNERS:
            return free
        reach *= 0.75
        disc = centre.buffer(reach, quad_segs=4)
    return shapely.Polygon()


def simplified(xs: list[float] | Array, ys: list[float] | Array) -> shapely.Geometry:
    """Return a valid polygon within `TOLERANCE` of one that may touch or cross itself."""
    points = np.array((xs, ys)).T
    ring = shapely.linestrings(np.concatenate((points, points[:1])))
    corners = shapely.get_coordinates(shapely.simplify(ring, TOLERANCE, preserve_topology=False))
    polygon = shapely.polygons(corners) if len(corners) > 3 else shapely.Polygon()
    return polygon if polygon.is_valid else shapely.make_valid(polygon, method="structure", keep_collapsed=False)


def may_be_cleared(
    views: Sequence[ScanView], vehicle: VehicleModel, shape: TeammateShape, discs: Iterable[tuple[complex, float]]
) -> bool:
    """Return whether `HidingPlaces.cleared` may contain one of the discs, m. This is much faster than building it.

    It cannot if the far side of the disc is further than the solid radius from all that was seen.
    """
    centres = [centre_of(view, vehicle) for view in views]
    here, sides = complex(centres[0].x, centres[0].y), []
    for centre, radius in discs:
        side = centre + cmath.rect(_INSIDE * radius, cmath.phase(centre - here))
        if not cmath.isfinite(side):
            return True
        sides.append((side.real, side.imag))
    if not sides:
        return False
    outlines = [np.array((view.xs, view.ys)).T for view in views]
    seen = [shapely.polygons(corners) for corners in outlines if len(corners) > 2]
    limits = [shape.solid + TOLERANCE] * len(seen) + [shape.solid + vehicle.radius] * len(centres)
    return bool((shapely.distance(shapely.points(sides)[:, None], seen + centres) <= limits).any())


def centre_of(view: ScanView | Scan, vehicle: VehicleModel) -> shapely.Point:
    """Return where the vehicle was at the first beam, m."""
    scanner = vehicle.scanners[view.scanner]
    mount = complex(*scanner.position) * cmath.rect(1.0, view.heading - scanner.heading)
    return shapely.points((view.position[0] - mount.real, view.position[1] - mount.imag))
