"""Keeps a robot's map, and the paths on it, up to date with its scans."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

import numpy as np

from swarm_consensus.motion.mapping.observations import RANGE
from swarm_consensus.motion.mapping.scan_selection import ScanSelection
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.static_layer import StaticLayer
from swarm_consensus.motion.mapping.tiles import CELL
from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.passage import padding, scan_margin
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.motion.planning.sensed_paths import SensedPaths
from swarm_consensus.motion.planning.zone_costs import ZoneTraffic
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.link_obstruction import sight_margin
from swarm_consensus.safety.obstacles import Prism, blocking_walls
from swarm_consensus.utilities.arrays import Array

_MOST_UNCERTAIN: Final = 1.0  # m; a silent teammate may be farther off, but would then hide the walls around it


class Mapper:
    """The map of a robot that keeps `clearance`, m, from known walls."""

    def __init__(self, config: AgentConfig, clearance: float, budget: Budget, zones: ZoneTraffic | None) -> None:
        self.zones = zones
        self._config = config
        self._clearance = clearance
        self._budget = budget
        self.site = SiteMap((), config.fence, clearance + scan_margin(config))
        self.site.needs_free_space = config.senses_walls
        self.site.link_width = _link_width(config) if config.senses_walls else 0.0
        self._selections = [ScanSelection(self.site, model) for model in config.vehicle.scanners]
        self._back: list[SensedPaths] = []
        self._layout: object = None  # what the static layers were made from

    def reconfigure(self, known: ShortestPaths, altitude: float, fence: Array, closed: Sequence[Prism]) -> SensedPaths:
        """Return the paths at an altitude, m, inside a fence; `known` are those among the known walls.

        `closed` areas bound the paths, but are not on the map.
        """
        config = self._config
        layout = config.site_revision, altitude, fence.tobytes(), [area.polygon.tobytes() for area in closed]
        if layout != self._layout:  # most calls only follow a new goal
            self._layout = layout
            self._walls = [wall.polygon for wall in blocking_walls(config.obstacles, altitude, self._clearance)]
            self.site.set_static(self._walls, fence)
            closed = (*closed, *padding(config, self.site.clearance))
            self._walls = [*self._walls, *[area.polygon for area in closed]]
            self._static = StaticLayer(self._walls, fence) if closed else self.site.static
        self.paths = SensedPaths(self.site, self._static, known, self._budget)
        return self.paths

    def way_back(self, known: ShortestPaths) -> SensedPaths:
        """Return the paths inside the world's fence, for a robot that is outside an ordered one."""
        self._back = [SensedPaths(self.site, StaticLayer(self._walls, self._config.fence), known, self._budget)]
        return self._back[0]

    def update(self, context: TickContext, dead: Sequence[Prism]) -> None:
        """Map the scans of one tick. `dead` are the lost robots as walls."""
        config, site, now = self._config, self.site, context.tick / self._config.rate
        for scan in context.scans:
            site.scans[scan.scanner] = scan
            # a teammate whose position is unknown would be mapped as a wall
            if self._selections[scan.scanner].is_due(scan) and not context.neighbours.awaits_states:
                robots = _teammates(config, context, now - scan.time)
                if self.zones is not None:
                    robots = np.array([*robots, *self.zones.shut_doors()])
                self._selections[scan.scanner].add(scan, robots)
        x, y, _ = context.here.numbers
        changed, active = site.advance(now, x, y), context.active
        is_held = any(limit.kind == "scan" for limit in active) and all(limit.robot is None for limit in active)
        for paths in (self.paths, *self._back):
            paths.advance(complex(x, y), changed, is_held, dead)


def _link_width(config: AgentConfig) -> float:
    """Return about the narrowest gap between unmapped walls through which two robots can keep a link, m.

    On either side it has the link's margin, a scan's error, and a cell that is not wholly free.
    """
    me, error = config.roster[config.index], max(each.error for each in config.vehicle.scanners)
    margin = sight_margin(me.reach, max(peer.reach for peer in config.roster)) + me.localisation[0]
    return 2.0 * (margin + error + math.sqrt(2.0) * CELL)


def _teammates(config: AgentConfig, context: TickContext, age: float) -> Array:
    """Return where the other robots may have been `age` seconds ago, as `Observations.add` takes it."""
    neighbours, places, rows = context.neighbours, context.neighbours.places, []
    for robot in neighbours.placed:
        peer = config.roster[robot]
        body = peer.radius + peer.reach + neighbours.margins.extra_errors[robot] + neighbours.margins.wide[robot]
        radius = body + min(places.rho[robot] + peer.speed * max(age, 0.0), _MOST_UNCERTAIN)
        height = min(abs(places.z[robot] - neighbours.here.z), abs(places.w[robot] - neighbours.here.z))
        if places.distance[robot] < RANGE + radius and height < radius + neighbours.margins.high[robot]:
            rows.append((places.x[robot], places.y[robot], places.u[robot], places.v[robot], radius))
    return np.array(rows)
