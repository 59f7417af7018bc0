"""Where the newest scans leave room for a teammate, and how far that is. Nothing is tracked or recognised."""

from __future__ import annotations

import cmath
import math
from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
import shapely

from swarm_consensus.safety.sensing.scan import Scan
from swarm_consensus.safety.sensing.view import ScanView
from swarm_consensus.safety.teammate_model import TeammateShape
from swarm_consensus.safety.teammates.sweep import passing_smear, seam_of, sweep_times
from swarm_consensus.safety.vehicle import RESERVE, VehicleModel

TOLERANCE = 0.02  # m, by which polygons are simplified
_MOST_CORNERS = 200  # of one view
_CUTS = 8
_WORTHWHILE = 0.2  # share of the solid radius that the order of the beams must gain to be worth a second pass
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
        bodies = [each.buffer(vehicle.radius, quad_segs=4) for each in centres]
        seen = [_within(simplified(list(view.xs), list(view.ys)), self.centre, reach) for view in views]
        if len(seen) == 1 and seen[0].covers(bodies[0]):
            self._free = seen[0]
            self._edge = self.centre.distance(shapely.linearrings(list(views[0].xs), list(views[0].ys)))  # m
        else:
            self._free = shapely.union_all(seen + bodies)
            self._edge = self.centre.distance(self._free.boundary) - TOLERANCE

    def cleared(self, shape: TeammateShape) -> shapely.Geometry:
        """Return where no centre was in the middle of the sweeps, because a beam would have met that teammate."""
        core = shape.solid - self._smear - TOLERANCE
        return self._free.buffer(core, quad_segs=3)

    def _swept(self, shape: TeammateShape) -> shapely.Geometry:
        """Return a region that each centre was outside of at some time during the sweeps.

        Away from the seam, the beams that could meet a teammate follow each other so closely that it hardly moves.
        """
        cleared, scan = self.cleared(shape), self._scan
        if scan is None:
            return cleared
        smear = passing_smear(scan, self._vehicle, shape.radius, self._speed)
        if not smear + _WORTHWHILE * shape.solid < self._smear < shape.solid:
            return cleared
        seam = seam_of(scan, self._reach + self._radius).buffer(shape.solid + 2.0 * self._smear, quad_segs=2)
        return cleared.union(self._free.buffer(shape.solid - smear - TOLERANCE, quad_segs=3).difference(seam))

    def nearest(self, shape: TeammateShape, floor: shapely.Geometry | None, outline: shapely.Geometry) -> HidingPlace:
        """Return the nearest place from which a teammate can come.

        The teammate's centre stays on the `floor`, and this robot's body within the `outline`. Without a floor, walls
        count as teammates.
        """
        cleared, centre = self._swept(shape), self.centre
        core = shape.solid - self._smear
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


def _within(free: shapely.Geometry, centre: shapely.Point, reach: float) -> shapely.Geometry:
    """Cut a polygon off at `reach`, m, or nearer, to bound the work."""
    for _ in range(_CUTS):
        free = free.intersection(centre.buffer(reach, quad_segs=4))
        if shapely.get_num_coordinates(free) <= _MOST_CORNERS:
            return free
        reach *= 0.75
    return shapely.Polygon()


def simplified(xs: list[float], ys: list[float]) -> shapely.Geometry:
    """Return a valid polygon within `TOLERANCE` of one that may touch or cross itself."""
    ring = shapely.linestrings(np.array([[*xs, *xs[:1]], [*ys, *ys[:1]]]).T)
    corners = shapely.get_coordinates(shapely.simplify(ring, TOLERANCE, preserve_topology=False))
    polygon = shapely.polygons(corners) if len(corners) > 3 else shapely.Polygon()
    return polygon if polygon.is_valid else shapely.make_valid(polygon).buffer(0.0)


def centre_of(view: ScanView | Scan, vehicle: VehicleModel) -> shapely.Point:
    """Return where the vehicle was at the first beam, m."""
    scanner = vehicle.scanners[view.scanner]
    mount = complex(*scanner.position) * cmath.rect(1.0, view.heading - scanner.heading)
    return shapely.Point(view.position[0] - mount.real, view.position[1] - mount.imag)
