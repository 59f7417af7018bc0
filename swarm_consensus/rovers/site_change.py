"""Decides when a robot can obey another site: once its segment has the clearance from all that the site adds.

The constraints preserve a clearance, but cannot establish it. See docs/specification/site-updates.md.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import Final

import shapely

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.rules.rovers.corridor import CorridorRule
from swarm_consensus.safety.rules.rovers.teammates.floor import own_floor
from swarm_consensus.safety.rules.rovers.zones import zone_clearance
from swarm_consensus.safety.shield import Shield

_SAME: Final = 0.001  # m, within which two outlines are the same
_OUTSIDE: Final = 1.0  # m beyond both geofences, up to which their outsides are compared


class SiteChange:
    """The change from the site in one robot's `config` to that in the configuration `following`."""

    def __init__(self, config: SafetyConfig, following: SafetyConfig) -> None:
        self.following = following
        self._config = config
        self._added = [(shape, height) for shape, height in _added(config, following) if not shape.is_empty]
        doors = {zone.corners for zone in following.zones if zone.door} - {e.corners for e in config.zones if e.door}
        self._doors = shapely.union_all([shapely.Polygon(corners) for corners in sorted(doors)])
        self._floor = None if following.teammates is None else own_floor(following, following.teammates)

    def is_met(self, shield: Shield) -> bool:
        """Return whether all constraints of the following site hold at the present segment."""
        ends = [shield.setpoint[:2], (shield.tail or shield.setpoint)[:2]]
        corridor = shield.filter.find(CorridorRule)
        if corridor is not None and corridor.active is not None and corridor.active not in self.following.corridors:
            return False
        segment = shapely.MultiPoint(ends).convex_hull
        if shield.walls.is_gated and self._floor is not None and not self._floor.covers(segment):
            return False
        return not self.closed_to(shield).intersects(segment)

    def closed_to(self, shield: Shield) -> shapely.Geometry:
        """Return where the segment lacks its clearance from the additions, at its present altitude."""
        rule, vehicle = shield.walls, self._config.vehicle
        clearance = rule.clearance + (0.0 if rule.margin is None else rule.margin.widest)
        lowest = min(shield.setpoint[2], (shield.tail or shield.setpoint)[2]) - clearance
        walls = [shape for shape, height in self._added if vehicle.dims == 2 or height > lowest]
        grown = shapely.union_all(walls).buffer(clearance + _SAME, join_style="mitre", mitre_limit=2.0)
        return grown.union(self._doors.buffer(zone_clearance(vehicle) + shield.filter.excess.total, join_style="mitre"))


def _added(before: SafetyConfig, after: SafetyConfig) -> Iterator[tuple[shapely.Geometry, float]]:
    """Yield what is closed only `after` the change, each part with its height, m."""
    fences = [shapely.Polygon(each.fence) for each in (before, after)]
    around = shapely.union_all(fences).envelope.buffer(_OUTSIDE, join_style="mitre")
    old, new = [
        [(around.difference(fence), math.inf), *map(_shape, each.obstacles)]
        for fence, each in zip(fences, (before, after), strict=True)
    ]
    for height in sorted({height for _, height in new}):
        was = shapely.union_all([shape for shape, top in old if top >= height]).buffer(_SAME, join_style="mitre")
        yield shapely.union_all([shape for shape, top in new if top == height]).difference(was), height


def _shape(prism: Prism) -> tuple[shapely.Geometry, float]:
    return shapely.Polygon(prism.polygon), prism.height
