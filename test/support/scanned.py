"""Exact scans of boxes and discs, for the tests of mapping and planning."""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np
import shapely

from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.simulation.rays import Fan

MODEL = ScannerModel(error=0.02)
NO_FENCE = np.zeros((0, 2))


def scan_of(shapes: Sequence[shapely.Polygon], x: float, y: float, time: float, model: ScannerModel = MODEL) -> Scan:
    """Return the scan from (x, y), m, facing east."""
    first, step = -0.5 * model.field_of_view, model.field_of_view / model.beams
    fan = Fan(complex(x, y), first, step, model.beams)
    for shape in shapes:
        corners = shapely.get_coordinates(shapely.orient_polygons(shape)) @ np.array((1.0, 1.0j))
        fan.add_edges(corners[:-1], corners[1:])
    ranges = np.where(fan.ranges < model.range, fan.ranges, math.inf)
    return Scan(0, time, ranges, (x, y, 0.0), 0.0, first, step, 0.05, model.range)


def look(site: SiteMap, shapes: Sequence[shapely.Polygon], x: float, y: float, time: float) -> None:
    """Map one scan."""
    site.own.add(scan_of(shapes, x, y, time), MODEL, np.zeros((0, 5)))


def state_at(site: SiteMap, x: float, y: float) -> int:
    return int(site.window(math.floor(10.0 * x), math.floor(10.0 * y), 1, 1)[0, 0])
