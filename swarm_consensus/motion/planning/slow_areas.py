"""The parts of a floor on which one vehicle is slow, although no zone says so."""

from __future__ import annotations

import math
from functools import lru_cache
from typing import Final

import numpy as np
import shapely

from swarm_consensus.motion.planning.passage import passages_of
from swarm_consensus.motion.planning.straight_passages import StraightPassages
from swarm_consensus.motion.planning.zone_costs import SlowArea
from swarm_consensus.safety.clearances import uses_passages
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.vehicle import RESERVE, VehicleModel
from swarm_consensus.safety.zones import COMMAND, CRUISE, SpeedEnvelope, Zone, zone_clearance

_LINING_UP_S: Final = 4.0  # that a rover loses in front of a passage and behind it
_EDGE: Final = 0.03  # m by which a path may lie beside a passage's band
_MOST_CORNERS: Final = 2000  # of a map without zones, up to which passages justify the graph with costs
_SLOWED: Final = 0.7  # share of its speed limit, below which a robot near a zone counts as slow
_SAMPLE: Final = 0.05  # m
_NARROWEST: Final = 0.5  # m, of a border that is worth further vertices


def slow_areas(config: SafetyConfig) -> tuple[SlowArea, ...]:
    """Return the borders of slow zones, and the passages of a rectangular rover that has a way around any."""
    vehicle, speed = config.vehicle, config.roster[config.index].speed
    borders = _borders(config.zones, vehicle, speed, config.period)
    if not uses_passages(config):
        return borders
    return borders + _passages(passages_of(config), speed, min(vehicle.creep_speed, speed), bool(config.zones))


@lru_cache(maxsize=16)
def _passages(passages: StraightPassages, speed: float, creep: float, has_zones: bool) -> tuple[SlowArea, ...]:
    if not (has_zones or shapely.get_num_coordinates(passages.roomy) <= _MOST_CORNERS) or not passages.has_shortcut:
        return ()
    shapes = [band.buffer(_EDGE, join_style="mitre").simplify(0.5 * _EDGE) for band in passages.bands]
    return tuple([SlowArea(each, speed / creep - 1.0 + _LINING_UP_S * speed / (0.5 * each.length)) for each in shapes])


@lru_cache(maxsize=16)
def _borders(zones: tuple[Zone, ...], vehicle: VehicleModel, speed: float, period: float) -> tuple[SlowArea, ...]:
    """Return where the shield holds the robot ready to slow down for a zone, whichever way it drives."""
    found, clearance = [], zone_clearance(vehicle)
    top = vehicle.fastest_point(RESERVE * speed, vehicle.yaw_rate)
    for limit in sorted({zone.speed for zone in zones} - {math.inf}):
        envelope = SpeedEnvelope(vehicle, limit, top, period + vehicle.silence)
        speeds = np.array([envelope.command(each) for each in np.arange(0.0, envelope.reach, _SAMPLE)])
        slowed = speeds[speeds < _SLOWED * speed] * CRUISE / COMMAND
        if (width := _SAMPLE * len(slowed)) >= _NARROWEST:
            area = shapely.union_all([shapely.Polygon(zone.corners) for zone in zones if zone.speed == limit])
            inner, outer = [area.buffer(clearance + each, join_style="mitre", mitre_limit=1.0) for each in (0.0, width)]
            found.append(SlowArea(outer.difference(inner), float((speed / slowed).mean()) - 1.0))
    return tuple(found)
