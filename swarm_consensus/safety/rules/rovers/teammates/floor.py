"""Where the centre of a moving teammate can be: clear of mapped walls, and of the walls that the scans show.

A robot may come nearer to mapped walls only in passages and approach corridors, and its gate keeps it on that floor.
It stands unless it has `GAP` from everything else. A run of returns without such a gap, which is too long for one
robot, therefore contains no moving one. Among people only mapped walls count, since a person can close that gap.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from functools import reduce

import numpy as np
import shapely

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.rules.rovers.body.shape import NOISE as ODOMETRY_NOISE
from swarm_consensus.safety.rules.rovers.body.shape import SLIP
from swarm_consensus.safety.rules.rovers.teammates.hiding_places import TOLERANCE, centre_of
from swarm_consensus.safety.rules.rovers.teammates.sweep import passing_smear
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.settings.corridor import HALF_WIDTH, MOUTH, overrun
from swarm_consensus.safety.settings.teammates import TeammateModel, TeammateShape
from swarm_consensus.utilities.arrays import Array, length

GAP = 0.12  # m
NOISE = 0.02  # m, bound on the error of a range relative to its neighbours
_PLAY = 0.2  # m beside a passage's band, or behind a corridor, in which a rover may manoeuvre
_MOST_WALLS = 24  # of one scan, the longest first
_AXES = np.array([(math.cos(angle), math.sin(angle)) for angle in np.arange(4) * math.pi / 4]).T


def own_floor(config: SafetyConfig, model: TeammateModel) -> shapely.Geometry:
    """Return where this robot's measured centre must be, so that the true one is on every teammate's floor."""
    vehicle, sites = config.vehicle, _sites_of(config, model)
    inset = vehicle.radius + vehicle.uncertainty + ODOMETRY_NOISE + SLIP
    wide = reduce(shapely.intersection, [_mapped_space(site).buffer(-inset) for site, _ in sites])
    floor = wide.union(reduce(shapely.intersection, [_narrow_places(*e, vehicle.footprint is None) for e in sites]))
    shapely.prepare(floor)
    return floor


def _sites_of(config: SafetyConfig, model: TeammateModel) -> list[tuple[SafetyConfig, TeammateModel]]:
    """During an update, a robot keeps to what both sites allow, and expects teammates wherever either allows them."""
    return [(site, site.teammates or model) for site in config.joint] or [(config, model)]


def _mapped_space(config: SafetyConfig) -> shapely.Geometry:
    walls = shapely.union_all([shapely.Polygon(each.polygon) for each in config.obstacles])
    return shapely.Polygon(config.fence).difference(walls)


def _narrow_places(config: SafetyConfig, model: TeammateModel, is_round: bool) -> shapely.Geometry:
    """Return where a measured centre may be although the bounding circle is not free."""
    lines = [[each.point(-each.length - MOUTH), each.point(0.0)] for each in config.corridors]
    corridors = shapely.MultiLineString(lines).buffer(HALF_WIDTH + 0.5 * _PLAY, cap_style="square")
    return shapely.union_all([corridors, *[band.buffer(_PLAY, quad_segs=2) for band in model.passages if not is_round]])


class TeammateFloor:
    """`covered` has for each shape a region that contains its solid disc anywhere on the mapped floor."""

    def __init__(self, config: SafetyConfig, model: TeammateModel) -> None:
        vehicle, largest = config.vehicle, max(shape.radius for shape in model.shapes)
        sites, own = _sites_of(config, model), vehicle.uncertainty
        spaces = [_mapped_space(site) for site, _ in sites]
        inside = reduce(shapely.union, spaces)
        theirs = max(peer.localisation[0] for peer in config.roster)
        depth = own + theirs + overrun(vehicle)  # m, by which a body may seem to be inside a station
        self._mapped: dict[TeammateShape, shapely.Geometry] = {}
        for shape in model.shapes:
            narrow = reduce(shapely.union, [_narrow_places(*site, shape.inner == shape.radius) for site in sites])
            narrow = narrow.buffer(own + theirs + ODOMETRY_NOISE + SLIP, join_style="mitre")
            narrow = narrow.intersection(inside.buffer(depth - shape.inner, quad_segs=2))
            self._mapped[shape] = inside.buffer(own - shape.radius, quad_segs=2).union(narrow)
        self.covered = {shape: floor.buffer(shape.solid, join_style="mitre") for shape, floor in self._mapped.items()}
        self._inside = inside.buffer(own, quad_segs=2)
        corridors = reduce(shapely.union, [_narrow_places(*site, True) for site in sites])
        self._stations = corridors.buffer(2.0 * largest)  # where robots keep no gap
        error = max([NOISE, *[each.error for each in vehicle.scanners]])
        self._unmapped = reduce(shapely.intersection, spaces).buffer(-own - error, quad_segs=1)  # others add nothing
        shapely.prepare([self._stations, self._unmapped, *self.covered.values()])
        self._vehicle = vehicle
        self._uses_scans = config.people is None
        self._largest = largest
        self._speed = model.speed

    def around(self, centre: shapely.Point, radius: float) -> shapely.Geometry:
        """Return the space that a body can reach within a `radius` of its centre, m, without crossing a mapped wall."""
        parts = shapely.get_parts(self._inside.intersection(centre.buffer(radius, cap_style="square")))
        return shapely.union_all(parts[shapely.intersects(parts, centre)])

    def by_shape(self, scans: Iterable[Scan], reach: float) -> dict[TeammateShape, shapely.Geometry]:
        """Return the floor for views of a `reach`, m; none if this robot lacks its own gap."""
        if not self._uses_scans:
            return self._mapped
        vehicle, walls = self._vehicle, []
        for scan in scans:
            longest = 2.0 * (self._largest + NOISE + passing_smear(scan, vehicle, self._largest, self._speed))
            beams = (scan.ranges < reach + longest).nonzero()[0]
            points = scan.points()[beams]
            counts = shapely.contains_xy(self._unmapped, *points.T).nonzero()[0]
            if not len(counts):
                continue
            counts = counts[~shapely.contains_xy(self._stations, *points[counts].T)]
            points, moved = points[counts], (beams[counts] * scan.time_increment)[:, None] * scan.velocity
            if (
                length(points - moved - shapely.get_coordinates(centre_of(scan, vehicle))) < vehicle.radius + GAP
            ).any():
                return {}
            walls += self._walls(points, longest)
        if not walls:
            return self._mapped
        lines = shapely.simplify(shapely.MultiLineString(walls), TOLERANCE, preserve_topology=False)
        spare = GAP - TOLERANCE - max(each.error for each in vehicle.scanners)
        return {
            shape: floor.difference(lines.buffer(shape.radius + spare, quad_segs=2))
            for shape, floor in self._mapped.items()
        }

    def _walls(self, points: Array, longest: float) -> list[shapely.LineString]:
        """Return the runs of returns, (k, 2) m, that exceed the `longest` of a moving robot, m."""
        if len(points) < 2 or (GAP - 2.0 * NOISE) * (len(points) - 1) < longest:
            return []
        first = np.flatnonzero(np.append(True, length(np.diff(points, axis=0)) >= GAP - 2.0 * NOISE))
        along, last = points @ _AXES, np.append(first[1:], len(points))
        extent = (np.maximum.reduceat(along, first) - np.minimum.reduceat(along, first)).max(axis=1)
        runs = [run for run in np.argsort(-extent, kind="stable")[:_MOST_WALLS] if extent[run] > longest]
        return [shapely.linestrings(points[first[run] : last[run]]) for run in runs]
