"""A building of Open-RMF over the robots' own Nav2 map. The map gives the walls, and the building everything else."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

import numpy as np
import shapely

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import MapFile
from swarm_consensus.scenario.maps.building_doors import MappedFloor
from swarm_consensus.scenario.maps.building_fit import BY_POINTS, BuildingFit, fitted
from swarm_consensus.scenario.maps.building_levels import BuildingLevel
from swarm_consensus.scenario.maps.buildings import LevelShapes, chosen_level, floors_of, level_shapes
from swarm_consensus.scenario.maps.formats import read_building
from swarm_consensus.scenario.maps.occupancy import Cells
from swarm_consensus.scenario.maps.outlines import GRID, Barrier, MapWarning, Outline, Place, busiest, polygons_of
from swarm_consensus.scenario.maps.traffic import MapTraffic
from swarm_consensus.scenario.syntax.form import spell

_CLOSE = 0.3  # m, within which a drawn wall coincides with a mapped one
_LEAST_SHARE = 0.85  # of the walls that must coincide, and of the lanes that must be on free cells
_SAMPLES = 5000  # along all walls, or all lanes
_NOTED_AREA = 1.0  # m²


def overlaid(free: Cells, plan: Callable[[Place | None], Outline], spec: MapFile, traffic: MapTraffic) -> Outline:
    """Return the site of a map under its building, whose places, doors and lanes are added to `traffic`.

    `plan` returns the map's own site around a point. Raises `InputError` if the building does not fit the map.
    """
    building = read_building(Path(spec.building))
    name, notes = chosen_level(building, spec)
    fit = fitted(BuildingLevel(building, name), free.image, spec)
    level = BuildingLevel(building, name, fit.frame)
    floor = MappedFloor(free.areas, max(fit.residuals, default=_CLOSE))
    shapes = level_shapes(building, level, spec.graph, traffic, floor)
    notes += [fit.summary, *_agreement(fit, shapes, traffic, floor, spec)]
    if shut := [name for name in traffic.crossed(shapes.openings) if not floor.has_passage(shapes.openings[name])]:
        repair = "erase the closed leaves from the map's image, or map the site with the doors open"
        notes.append(MapWarning(f"the map has no passage at the doors {spell(shut)}, which lanes cross; {repair}"))
    site = plan(spec.inside_m or busiest(free.areas, traffic.points))
    interior = site.fence.difference(site.barriers[0].shape)
    closed = [shapes.fixed_doors, shapes.leaves, shapes.voids]
    if drawn := floors_of(level):
        gaps = shapely.union_all([shapely.Polygon(ring) for each in drawn for ring in each.interiors])
        closed.append(gaps.difference(shapely.union_all(drawn)).buffer(floor.error, join_style="mitre"))
        outside = interior.difference(shapely.union_all([*drawn, gaps]).buffer(floor.error))
        if outside.area >= _NOTED_AREA:
            repair = "if they must not, pass --keep-out"
            notes.append(f"robots may use {outside.area:,.0f} m² of the map beyond the building's floors; {repair}")
    keep_out = [part for part in polygons_of(shapely.union_all(closed).simplify(GRID)) if part.intersects(interior)]
    barriers = [*site.barriers, Barrier(shapely.MultiPolygon(keep_out), keep_out=True)]
    return site._replace(barriers=barriers, notes=[*site.notes, *notes])


def _agreement(
    fit: BuildingFit, shapes: LevelShapes, traffic: MapTraffic, floor: MappedFloor, spec: MapFile
) -> Iterator[str]:
    """Yield how well the walls and lanes agree with the map's cells.

    A layer may show another map, or may never have been aligned, so it is refused if they disagree. Reference points
    prove themselves by their residual, and also place a map that covers only a part of the building.
    """
    walls = _samples(shapes.wall_lines)
    coincides = shapely.dwithin(floor.edge, walls, _CLOSE)
    is_open = shapely.intersects(floor.shape, walls) & ~coincides
    lanes = _samples([shapely.LineString([lane.start, lane.end]) for lane in traffic.lanes])
    shares = {}
    if len(walls):
        what = f"of the building's walls in the mapped area are within {_CLOSE:g} m of the map's"
        shares[what] = coincides.sum() / max((coincides | is_open).sum(), 1)
    if len(lanes):
        shares["of the lanes are on free cells"] = shapely.intersects(floor.shape, lanes).mean()
    found = ", and ".join(f"{math.floor(100.0 * share)} % {what}" for what, share in shares.items())
    if min(shares.values(), default=1.0) < _LEAST_SHARE:
        if spec.reference_points_m is None:
            rule = f"must be {100.0 * _LEAST_SHARE:g} % or more; align the map in the traffic editor, or {BY_POINTS}"
            raise InputError([f"{spec.building}: with {fit.source}, {found}, {rule}"])
        yield MapWarning(f"only {found}; check the reference points and the level in the picture of `swarm check`")
    elif shares:
        yield found
    elif not fit.residuals:
        yield MapWarning(f"the level has no walls or lanes that confirm {fit.source}; {BY_POINTS}")
    if is_open.any():
        x, y = shapely.get_coordinates(walls[is_open])[is_open.sum() // 2]
        repair = "if that is glass, add it to obstacles"
        yield f"robots may cross the building's walls where the map is free, as at [{x:.1f}, {y:.1f}]; {repair}"


def _samples(lines: Sequence[shapely.LineString]) -> np.ndarray:
    """Return points along some lines, at about equal distances."""
    joined = shapely.MultiLineString([line for line in lines if line.length])
    dense = joined.segmentize(max(joined.length / _SAMPLES, _CLOSE / 3.0))
    return np.asarray(shapely.points(shapely.get_coordinates(dense)))
