"""Keeps a robot's map, and the paths on it, up to date with its scans."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

import numpy as np

from swarm_consensus.motion.mapping.observations import RANGE
from swarm_consensus.motion.mapping.scan_selection import ScanSelection
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.static_layer import StaticLayer
from swarm_consensus.motion.mapping.tiles import CELL
from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.motion.planning.sensed_paths import SensedPaths
from swarm_consensus.motion.planning.wall_distances import padding, scan_margin
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.planning.extensions import ObstacleMapping
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.link_obstruction import sight_margin
from swarm_consensus.safety.obstacles import Prism, blocking_walls
from swarm_consensus.safety.sight.wall_count import LinkReach
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.motion.planning.zone_costs import ZoneTraffic

_MOST_UNCERTAIN: Final = 1.0  # m; a silent teammate may be farther off, but would then hide the walls around it


class Mapper(ObstacleMapping):
    """The map of a robot in a swarm with scanners. The base class documents the methods."""

    def __init__(self, config: AgentConfig, clearance: float, budget: Budget) -> None:
        super().__init__(config, clearance, budget)
        self._site = SiteMap((), config.fence, clearance + scan_margin(config))
        self._site.needs_free_space = config.senses_walls
        self._site.link_width = _link_width(config) if config.senses_walls else 0.0
        self._site.links = _link_reach(config) if config.walls_block else None
        self._selections = [ScanSelection(self._site, model) for model in config.vehicle.scanners]
        self._way_back: SensedPaths | None = None
        self._layout: object = None  # what the static layers were made from

    def site_map(self) -> SiteMap:
        return self._site

    def reconfigure(self, known: ShortestPaths, altitude: float, fence: Array, closed: Sequence[Prism]) -> SensedPaths:
        config = self.config
        layout = config.site_revision, altitude, fence.tobytes(), [area.polygon.tobytes() for area in closed]
        if layout != self._layout:  # most calls only follow a new goal
            self._layout = layout
            walls = [wall.polygon for wall in blocking_walls(config.obstacles, altitude, self.clearance)]
            self._site.set_static(walls, fence)
            unmapped = [area.polygon for area in (*closed, *padding(config, self._site.clearance))]
            self._walls = [*walls, *unmapped]
            self._static = StaticLayer(self._walls, fence) if unmapped else self._site.static
        self._paths = SensedPaths(self._site, self._static, known, self.budget)
        return self._paths

    def way_back(self, known: ShortestPaths) -> SensedPaths:
        self._way_back = SensedPaths(self._site, StaticLayer(self._walls, self.config.fence), known, self.budget)
        return self._way_back

    def update(self, context: TickContext, lost: Sequence[Prism], zones: ZoneTraffic | None) -> None:
        now = context.tick / self.config.rate
        for scan in context.scans:
            self._site.scans[scan.scanner] = scan
            selection = self._selections[scan.scanner]
            # a teammate whose position is unknown would be mapped as a wall
            if selection.is_due(scan) and not context.neighbours.awaits_states:
                ignored = _teammates(self.config, context, now - scan.time)
                if zones is not None:
                    ignored = np.array([*ignored, *zones.shut_doors()])
                selection.add(scan, ignored)
        x, y, _ = context.here.numbers
        changed = self._site.advance(now, x, y)
        active = context.active
        is_held = any(limit.kind == "scan" for limit in active) and all(limit.robot is None for limit in active)
        self._paths.advance(complex(x, y), changed, is_held, lost)
        if self._way_back is not None:
            self._way_back.advance(complex(x, y), changed, is_held, lost)

    def around(self, position: Array, goal: Array, waypoint: Array) -> Array:
        return self._paths.around(position, goal, waypoint)


def _link_reach(config: AgentConfig) -> LinkReach:
    """Return the reach of links for planning, with the widest margin of any link."""
    widest = max(peer.reach for peer in config.roster)
    error = max(peer.localisation[0] for peer in config.roster)
    return LinkReach(config.radio_range, config.wall_ranges, sight_margin(widest, widest) + 2.0 * error)


def _link_width(config: AgentConfig) -> float:
    """Return about the narrowest gap between unmapped walls through which two robots can keep a link, m.

    On either side it has the link's margin, a scan's error, and a cell that is not wholly free.
    """
    me = config.roster[config.index]
    error = max(each.error for each in config.vehicle.scanners)
    margin = sight_margin(me.reach, max(peer.reach for peer in config.roster)) + me.localisation[0]
    return 2.0 * (margin + error + math.sqrt(2.0) * CELL)


def _teammates(config: AgentConfig, context: TickContext, age: float) -> Array:
    """Return where the other robots may have been `age` seconds ago, as `Observations.add` takes it."""
    neighbours = context.neighbours
    places = neighbours.places
    rows = []
    for robot in neighbours.placed:
        peer = config.roster[robot]
        body = peer.radius + peer.reach + neighbours.margins.extra_errors[robot] + neighbours.margins.wide[robot]
        radius = body + min(places.rho[robot] + peer.speed * max(age, 0.0), _MOST_UNCERTAIN)
        height = min(abs(places.z[robot] - neighbours.here.z), abs(places.w[robot] - neighbours.here.z))
        if places.distance[robot] < RANGE + radius and height < radius + neighbours.margins.high[robot]:
            rows.append((places.x[robot], places.y[robot], places.u[robot], places.v[robot], radius))
    return np.array(rows)
