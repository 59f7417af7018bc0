"""The geometry of a site, and its conservative simplification to the polygons that world files accept."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

import numpy as np
import shapely

from swarm_consensus.scenario.vehicles import Origin

GRID = 0.001  # m, precision of the coordinates in a world file
NARROW = 0.8  # m, least width of an area in which a rover can start
AROUND = 0.5  # m, border around a floor plan or a scene, so that its outer walls become obstacles too
_SPECK = 1e-6  # m²
_COMPARED = 100  # points whose room is measured
_SUGGESTED = 3  # areas for which a note gives --inside

Place = tuple[float, float]  # x and y, m


class MapWarning(str):
    """A note on a map that the user must act on before real robots run. Every command that checks a world shows it."""

    __slots__ = ()


class Barrier(NamedTuple):
    """An area that robots must stay out of."""

    shape: shapely.Geometry  # m; may have holes and several parts, and may extend beyond the geofence
    height: float | None = None  # m; None: unknown
    keep_out: bool = False  # a zone, which is not solid


class FieldOutline(NamedTuple):
    """An area to survey."""

    shape: shapely.Polygon  # m
    settings: dict[str, Any]  # keys of a task's ``survey``
    axis: shapely.LineString | None = None  # m, of a corridor
    ground: Sequence[tuple[float, float, float]] = ()  # m, below the waypoints of a survey that follows the terrain


class Outline(NamedTuple):
    """The simplified geometry of a map."""

    fence: shapely.Polygon  # m
    barriers: Sequence[Barrier]
    notes: Sequence[str]  # what was left out or assumed
    inside: Place | None = None  # a point near which the robots start
    origin: Origin | None = None  # geographic position of the world origin
    fields: Sequence[FieldOutline] = ()
    is_image: bool = False  # the map is a floor plan
    band: tuple[float, float] = (-math.inf, math.inf)  # m, lowest and highest altitude that the geofence allows
    unflyable: Sequence[str] = ()  # why the map's mission cannot become tasks
    home: Place | None = None  # of a plan
    surfaces: str = ""  # the true geometry of a scene, as `IncludedMap` stores it
    clear_height: float | None = None  # m, above which a scene has shapes that the barriers leave out


def grown(area: shapely.Geometry, tolerance: float) -> shapely.Geometry:
    """Return a simplified superset of an area that extends at most `tolerance` m beyond it.

    Parts are grown one by one, because the time that GEOS takes to buffer many parts at once is quadratic.
    """
    parts = shapely.get_parts(area)
    wide = shapely.buffer(parts, 0.5 * tolerance + GRID, cap_style="square", join_style="mitre", mitre_limit=1.5)
    simple = shapely.simplify(wide, 0.5 * tolerance)
    return shapely.union_all(np.where(shapely.covers(simple, parts), simple, wide))


def shrunk(area: shapely.Geometry, tolerance: float) -> shapely.Geometry:
    """Return a simplified subset of an area, inset by at most `tolerance` m."""
    inner = area.buffer(-0.5 * tolerance - GRID, join_style="mitre", mitre_limit=1.5)
    simple = inner.simplify(0.5 * tolerance)
    return simple if area.covers(simple) else inner


def polygons_of(area: shapely.Geometry) -> list[shapely.Polygon]:
    """Return the polygons of a geometry, largest first."""
    parts = [part for part in shapely.get_parts(area) if part.geom_type == "Polygon" and part.area >= _SPECK]
    return sorted(parts, key=lambda part: -part.area)


def corners_of(shape: shapely.Polygon) -> list[list[float]]:
    """Return a polygon's outline as a world file has it."""
    return [[round(x, 3), round(y, 3)] for x, y in shapely.get_coordinates(shape.exterior)[:-1].tolist()]


def chosen(parts: Sequence[shapely.Polygon], inside: Place | None) -> tuple[shapely.Polygon, list[shapely.Polygon]]:
    """Return the part at or nearest to a point, or else the first one; and the other parts."""
    index = 0 if inside is None else int(np.argmin(shapely.distance(parts, shapely.Point(inside))))
    return parts[index], [*parts[:index], *parts[index + 1 :]]


def busiest(parts: Sequence[shapely.Polygon], points: Sequence[Place]) -> Place | None:
    """Return the point with the most room in the part that contains the most points; None if no part contains any."""
    spots = shapely.points(np.reshape(points, (-1, 2)))
    owners, members = shapely.STRtree(spots).query(np.array(parts, dtype=object), "contains")
    if not len(owners):
        return None
    owner = int(np.bincount(owners).argmax())
    members = np.sort(members[owners == owner])[:_COMPARED]
    return points[int(members[shapely.distance(parts[owner].boundary, spots[members]).argmax()])]


def widest(area: shapely.Polygon) -> tuple[Place, float]:
    """Return the centre and the radius, m, of about the largest circle in an area."""
    circle = shapely.maximum_inscribed_circle(area, tolerance=max(0.05, 0.002 * area.area**0.5))
    x, y = circle.coords[0]
    return (x, y), circle.length


def cut_off(parts: Sequence[shapely.Polygon], fate: str) -> Iterator[str]:
    """Yield a note on free areas that are not connected to the site, with the option that selects the largest ones."""
    if parts:
        largest = sorted(parts, key=lambda part: -part.area)[:_SUGGESTED]
        circles = [(part.area, *widest(part)) for part in largest]
        options = [f"--inside {x:.2f} {y:.2f} ({area:.0f} m²)" for area, (x, y), r in circles if 2.0 * r >= NARROW]
        repair = f"; to use another area, pass {' or '.join(options)}" if options else ""
        total = np.format_float_positional(sum(part.area for part in parts), 3, fractional=False, trim="-")
        yield f"{total} m² of free space are cut off from the site, and {fate}{repair}"


def without_holes(area: shapely.Geometry) -> Iterator[shapely.Polygon]:
    """Split an area into polygons without holes, as obstacles require. They stay valid when rounded to `GRID`."""
    for part in shapely.get_parts(shapely.set_precision(area, GRID)):
        if part.geom_type != "Polygon" or part.area < _SPECK:
            continue
        holes = shapely.bounds(shapely.get_rings(part)[1:])
        if not len(holes):
            yield part
            continue
        west, south, east, north = np.add(part.bounds, (-1.0, -1.0, 1.0, 1.0))
        middle = np.sort(0.5 * (holes[:, 0] + holes[:, 2]))[len(holes) // 2]  # halves the number of holes
        for side in (shapely.box(west, south, middle, north), shapely.box(middle, south, east, north)):
            yield from without_holes(part.intersection(side))
