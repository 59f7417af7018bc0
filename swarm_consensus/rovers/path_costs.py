"""What makes one robot's paths dearer than their length: zones, and the passages in which it is slow."""

from __future__ import annotations

from functools import lru_cache
from typing import Final

import shapely

from swarm_consensus.motion.planning.passage import passages_of
from swarm_consensus.motion.planning.straight_passages import StraightPassages
from swarm_consensus.motion.planning.zone_costs import SlowArea, ZoneTraffic, layout_of
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.rules import uses_passages
from swarm_consensus.safety.rules.rovers.zones import zone_clearance

_LINING_UP_S: Final = 4.0  # that a rover loses in front of a passage and behind it
_EDGE: Final = 0.03  # m by which a path may lie beside a passage's band
_MOST_CORNERS: Final = 2000  # of a map without zones, up to which passages justify the graph with costs


def zone_traffic(config: SafetyConfig) -> ZoneTraffic | None:
    """Return the state of the zones for a robot's planners; None if it has neither zones nor slow areas."""
    slow = _slow_areas(config)
    if not config.zones and not slow:
        return None
    speed = config.roster[config.index].speed
    return ZoneTraffic(layout_of(config.zones, speed, zone_clearance(config.vehicle), slow))


def _slow_areas(config: SafetyConfig) -> tuple[SlowArea, ...]:
    """Return the passages of a rectangular rover; none if it has no way around any, or if the map is too large."""
    if not uses_passages(config):
        return ()
    speed = config.roster[config.index].speed
    return _passages(passages_of(config), speed, min(config.vehicle.creep_speed, speed), bool(config.zones))


@lru_cache(maxsize=16)
def _passages(passages: StraightPassages, speed: float, creep: float, has_zones: bool) -> tuple[SlowArea, ...]:
    is_too_large = not has_zones and shapely.get_num_coordinates(passages.roomy) > _MOST_CORNERS
    if is_too_large or not passages.has_shortcut:
        return ()
    shapes = [band.buffer(_EDGE, join_style="mitre").simplify(0.5 * _EDGE) for band in passages.bands]
    creeping = speed / creep - 1.0  # cost per metre, beyond 1
    # a band is thin, so its length is half its perimeter
    return tuple([SlowArea(shape, creeping + _LINING_UP_S * speed / (0.5 * shape.length)) for shape in shapes])
