"""Keeps a shut door far enough from a rectangle whose scanners keep it apart from its teammates.

The leaf of a door is on no map. Where a scanner's seam cuts it in two, each part may be a robot with hidden corners.
At the zone's clearance, the teammate rule would then allow no motion at all, not even a turn.
"""

from __future__ import annotations

import math
from collections.abc import Set
from typing import Final

import shapely

from swarm_consensus.motion.planning.zone_costs import ZoneLayout
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.following import EASE
from swarm_consensus.systems.zones.access import ZoneAccess

_LONGEST_S: Final = 10.0  # for which a robot that stays near a door keeps it open


class DoorBerth:
    """Call `kept` in each tick.

    Attributes
    ----------
    braking
        How much earlier the robot must stop in front of a shut door, at its present speed, m.
    """

    def __init__(self, config: AgentConfig, layout: ZoneLayout) -> None:
        self._config = config
        self._layout = layout
        is_rectangle = config.vehicle.footprint is not None
        self._hidden = config.teammates.hidden if config.teammates is not None and is_rectangle else 0.0  # m
        self._touched: dict[int, int] = {}  # by door: the last tick at which the robot was in it
        self.braking = 0.0

    def kept(self, context: TickContext, access: ZoneAccess, touched: Set[int]) -> set[int]:
        """Return the doors that the robot has passed, and that must not shut yet. Another robot would reopen one."""
        if not self._hidden:
            return set()
        layout, oldest = self._layout, context.tick - _LONGEST_S * self._config.rate
        self.braking = math.hypot(*context.moves) ** 2 / (2.0 * EASE * self._config.vehicle.braking)
        self._touched |= {zone: context.tick for zone in touched if layout.zones[zone].door}
        return {
            door
            for door, tick in self._touched.items()
            if tick > oldest
            and door in access.permitted
            and not access.leases.is_awaited(door)
            and layout.polygons[door].dwithin(shapely.Point(context.reference[:2]), layout.clearance + self._hidden)
        }
