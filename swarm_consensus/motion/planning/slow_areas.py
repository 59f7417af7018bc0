"""The parts of a floor on which one vehicle is slow, although no zone says so."""

from __future__ import annotations

from functools import lru_cache
from typing import Final

import shapely

from swarm_consensus.motion.planning.passage import passages_of
from swarm_consensus.motion.planning.straight_passages import StraightPassages
from swarm_consensus.motion.planning.zone_costs import SlowArea
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.rules.rovers.clearances import uses_passages

_LINING_UP_S: Final = 4.0  # that a rover loses in front of a passage and behind it
_EDGE: Final = 0.03  # m by which a path may lie beside a passage's band
_MOST_CORNERS: Final = 2000  # of a map without zones, up to which passages justify the graph with costs


def slow_areas(config: SafetyConfig) -> tuple[SlowArea, ...]:
    """Return the passages of a rectangular rover; none if it has no way around any, or if the map is too large."""
    if not uses_passages(config):
        return ()
    speed = config.roster[config.index].speed
    return _passages(passages_of(config), speed, min(config.vehicle.creep_speed, speed), bool(config.zones))


@lru_cache(maxsize=16)
def _passages(passages: StraightPassages, speed: float, creep: float, has_zones: bool) -> tuple[SlowArea, ...]:
    if not (has_zones or shapely.get_num_coordinates(passages.roomy) <= _MOST_CORNERS) or not passages.has_shortcut:
        return ()
    shapes = [band.buffer(_EDGE, join_style="mitre").simplify(0.5 * _EDGE) for band in passages.bands]
    return tuple([SlowArea(each, speed / creep - 1.0 + _LINING_UP_S * speed / (0.5 * each.length)) for each in shapes])
