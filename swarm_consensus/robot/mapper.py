"""Feeds a robot's scans into its map, without the returns from its teammates."""

from __future__ import annotations

from typing import Final

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.motion.mapping.observations import RANGE
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tick_context import TickContext

_MOST_UNCERTAIN: Final = 1.0  # m; a silent teammate may be farther off, but would then hide the walls around it


def map_scans(site: SiteMap, config: AgentConfig, context: TickContext) -> None:
    """Add the scans of one tick. While a teammate's position is unknown, it would be mapped as a wall, so none is."""
    now = context.tick / config.rate
    for scan in context.scans:
        if site.own.is_due(scan) and not context.neighbours.unknown:
            site.own.add(scan, config.vehicle.scanners[scan.scanner], _teammates(config, context, now - scan.time))


def _teammates(config: AgentConfig, context: TickContext, age: float) -> Array:
    """Return where the other robots may have been `age` seconds ago, as `Observations.add` takes it."""
    neighbours, places, rows = context.neighbours, context.neighbours.places, []
    for robot in neighbours.placed:
        peer = config.roster[robot]
        body = peer.radius + peer.reach + neighbours.extra_errors[robot] + neighbours.wide[robot]
        radius = body + min(places.rho[robot] + peer.speed * max(age, 0.0), _MOST_UNCERTAIN)
        height = min(abs(places.z[robot] - neighbours.here.z), abs(places.w[robot] - neighbours.here.z))
        if places.distance[robot] < RANGE + radius and height < radius + neighbours.high[robot]:
            rows.append((places.x[robot], places.y[robot], places.u[robot], places.v[robot], radius))
    return np.array(rows)
