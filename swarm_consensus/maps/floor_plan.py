"""Turn the free cells of a Nav2 map into a site: one connected area, with everything else solid."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import numpy as np
import shapely

from swarm_consensus.errors import InputError
from swarm_consensus.maps.limits import SHAPES, at_most
from swarm_consensus.maps.occupancy import Cells
from swarm_consensus.maps.outlines import GRID, Barrier, Outline, Place, chosen, cut_off, grown, polygons_of, shrunk

AROUND = 0.5  # m, solid border around the map, so that its outer walls become obstacles too
_ROOM = 10.0  # m², least area around [0, 0] that is taken for the inside of a building
_BORDER = 0.9  # share of the image's border along which the outside of a building runs


def floor_plan(free: Cells, masks: Sequence[Cells], path: Path, tolerance: float, inside: Place | None) -> Outline:
    """Return the free area at `inside`, by default the largest one, with the masks as keep-out zones.

    Raises `InputError` if there is no such area.
    """
    notes = [note for cells in (free, *masks) for note in cells.notes]
    if not free.areas:
        raise InputError([f"{path}: its image has no free space; check negate and free_thresh"])
    if inside is None and _is_outside(free.areas[0], free.frame):
        words = "the largest free area reaches the image's border all around, so it includes any building's outside"
        if any(area.area >= _ROOM and shapely.contains_xy(area, 0.0, 0.0) for area in free.areas):
            inside = (0.0, 0.0)
            words += "; the rovers start near [0, 0], where mapping starts"
        notes.append(f"{words}; to start elsewhere, pass --inside X Y")
    area, others = chosen(free.areas, inside)
    if inside is not None and not shapely.intersects_xy(area, *inside):
        x, y = shapely.shortest_line(area, shapely.Point(inside)).coords[0]
        where = f"the nearest is at [{x:.2f}, {y:.2f}], in metres in the map's frame"
        raise InputError([f"--inside {inside[0]:g} {inside[1]:g}: is not in the free space of {path}; {where}"])
    shell, *holes = shapely.polygons(shapely.get_rings(area))
    at_most(len(holes), SHAPES, "separate obstacles", path, "remove speckles from the image, or crop it")
    parts = polygons_of(shrunk(shell, tolerance).difference(grown(shapely.GeometryCollection(holes), tolerance)))
    if not parts:
        raise InputError([f"{path}: its image has no free space wider than --tolerance, {tolerance:g} m"])
    interior, behind_gaps = chosen(parts, inside)
    notes += cut_off([*others, *behind_gaps], "are solid")
    fence = shapely.box(*np.add(interior.bounds, (-AROUND, -AROUND, AROUND, AROUND)).tolist())
    barriers = [Barrier(fence.difference(interior))]
    for number, mask in enumerate(masks, 1):
        at_most(len(mask.areas), SHAPES, f"zones in keep-out mask {number}", path)
        zones = polygons_of(shapely.MultiPolygon(mask.areas).intersection(interior))  # masks often repeat the walls
        if zones:
            barriers.append(Barrier(grown(shapely.GeometryCollection(zones), tolerance), keep_out=True))
        else:
            notes.append(f"keep-out mask {number} marks no free space of the site; check its origin and negate")
    return Outline(fence, barriers, notes, inside)


def _is_outside(area: shapely.Polygon, frame: shapely.Polygon) -> bool:
    """Return whether a free area runs along nearly the whole border of the image."""
    return bool(area.exterior.intersection(frame.exterior.buffer(GRID)).length >= _BORDER * frame.length)
