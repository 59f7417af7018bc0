"""How zones look, in the same way on the console's map, in plots and in RViz."""

from __future__ import annotations

import math
from collections.abc import Iterator

import numpy as np
import shapely

from swarm_consensus.evaluation.extensions import ZoneMark
from swarm_consensus.scenario import Scenario, ZoneSpec
from swarm_consensus.scenario.partly import sure

# By the first of these that a zone has. The console's legend repeats them.
COLOURS = {"door": "#a0622d", "capacity": "#CC79A7", "one-way": "#56B4E9", "speed limit": "#c9a800", "zone": "#7f7f7f"}
_LETTERS = 24  # of a name on a map


def zone_marks(scenario: Scenario) -> list[ZoneMark]:
    """Return the marks of all zones; of an invalid world, those that can be drawn."""
    return [mark for zone in sure(lambda: scenario.zones) for mark in sure(_mark, zone)]


def _mark(zone: ZoneSpec) -> Iterator[ZoneMark]:
    corners = [list(corner[:2]) for corner in zone.polygon_m if len(corner) >= 2]
    if len(corners) < 3:
        return
    area = shapely.make_valid(shapely.Polygon(corners))
    at = list(area.representative_point().coords[0])
    limits = [zone.speed_m_s and f"{zone.speed_m_s:g} m/s", zone.speed_share and f"{zone.speed_share:.0%} speed"]
    rules = {
        "door": "door" if zone.door else "",
        "capacity": f"capacity {zone.capacity}" if zone.capacity else "",
        "one-way": "" if zone.direction_rad is None else "one-way",
        "speed limit": ", ".join([str(limit) for limit in limits if limit]),
    }
    kind = next((kind for kind, text in rules.items() if text), "zone")
    short = zone.name if len(zone.name) <= _LETTERS else f"{zone.name[: _LETTERS - 9]}…{zone.name[-8:]}"
    arrow = [] if zone.direction_rad is None else _arrow(at, zone.direction_rad, math.sqrt(area.area) / 3.0)
    at = max(arrow, default=at)  # labels extend to the east, and must not cover the arrow
    yield ZoneMark(zone.name, short, ", ".join(filter(None, rules.values())), kind, COLOURS[kind], corners, at, arrow)


def _arrow(centre: list[float], direction: float, half_length: float) -> list[list[float]]:
    line = complex(*centre) + half_length * np.exp(1j * direction) * np.array([-1, 1, 0.5 + 0.3j, 1, 0.5 - 0.3j])
    return [[point.real, point.imag] for point in line.round(3).tolist()]
