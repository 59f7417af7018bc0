"""The shared map on one robot. A robot without a scanner receives and relays it."""

from __future__ import annotations

import math
from collections.abc import Mapping
from itertools import product
from typing import Any

import numpy as np
from msgspec import Raw

from swarm_consensus.motion.mapping.grid import MOST_CELLS, Grid, grid_of
from swarm_consensus.motion.mapping.merge import SharedLayers, grown, pack
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.tiles import FREE, OCCUPIED, SIDE, UNKNOWN, Key
from swarm_consensus.network.frame import Message, Note
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.robot.plugins.component import Priority, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.plugins.site_follower import SiteFollower
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.systems.shared_map.gossip import Gossip
from swarm_consensus.systems.shared_map.messages import TOPIC
from swarm_consensus.systems.shared_map.replica import MapReplica
from swarm_consensus.systems.shared_map.saving import save_map
from swarm_consensus.systems.shared_map.status import MapStatus

_REVIEW_S = 0.5  # period of reviewing the tiles within the scanners' range
JUMP_M, JUMP_RAD = 0.5, 0.15  # smaller corrections are left to newer scans
_SETTLES_S = 1.0  # in which an outlier may return, and scans from before the jump arrive
_SPARE = 1.5  # factor by which a vehicle may exceed its limits
_AGAIN_S = 1.5  # shortest time between two assessments of one tile
_HURRY = 3.0  # factor by which both are shorter if the map is needed: links and explorers wait for free space
ASSESSED = 16  # tiles in one tick
_CHANGED = 20  # worth of a cell that contradicts the shared map; one that is new to it is worth 1
_CONFIRMS = 128  # unpublished cells that are worth sending as a vote, although the shared map has them
_CONFIRMS_WALL = 10  # the same for occupied cells, which the vote counts, and which are mapped later if they are far


class SharedMapComponent(SystemComponent, SiteFollower):
    """Connects the robot's `SiteMap` to the gossip, with a budget in bytes/s, and saves the map at shutdown."""

    priority = Priority.REST

    def __init__(self, budget: int, robot: RobotContext) -> None:
        config, site = robot.config, robot.planner.map
        assert site is not None
        self._config, self._site, self._disk, self._budget = config, site, robot.disk, budget
        self._layers = site.reports = SharedLayers(config.rate)
        self._replica = MapReplica(self._layers, len(config.roster), config.fence)
        self._jumps = JumpDetector(config)
        self._range = max([scanner.range for scanner in config.vehicle.scanners], default=0.0)
        self._withdrawals = self._review_due = 0

    def follow_site(self, settings: int, robot: RobotContext, is_new_map: bool) -> None:
        self._replica.keep_to(robot.config.fence)

    def grow(self) -> None:
        self._replica.grow(len(self._config.roster))

    def begin(self, tick: int) -> None:
        if self._layers.own is None:
            self._gossip = Gossip(self._replica, (self._config.index, tick), self._budget, self._config.rate)
            self._publisher = Publisher(self._site, self._gossip, self._config.rate)
        self._gossip.begin(tick)

    def hear(self, sender: int, tick: int, message: Message) -> None:
        if isinstance(message, Note) and message.topic == TOPIC:
            self._gossip.hear(message, tick)

    def observe(self, context: TickContext) -> None:
        tick, changed = context.tick, self._layers.drain()
        for key in changed:
            self._site.touch(key)
        if not self._range:
            return
        self._publisher.unsettle(changed)
        if self._jumps.has_jumped(context.odometry, tick):
            self._withdrawals += 1
            self._site.forget()
            self._gossip.withdraw()
        if tick >= self._review_due:
            self._review_due = tick + round(_REVIEW_S * self._config.rate / _hurry(self._site))
            changed |= self._in_range(*context.here.numbers[:2])
        self._publisher.review(changed, tick)
        if self._jumps.settles is None:
            self._publisher.act(tick)

    def say(self, room: int) -> tuple[Raw, ...]:
        return self._gossip.say(room)

    def status(self) -> Mapping[str, Any]:
        names = sorted({self._config.roster[robot].name for robot, _ in self._layers.outvoted()})
        return {"reports": (MapStatus(len(self._layers.keys()), self._withdrawals, tuple(names)),)}

    def refused(self) -> Mapping[str, int]:
        return self._replica.refused

    @property
    def version(self) -> int:
        """A number that rises whenever `grid` may have changed."""
        return self._site.version

    def grid(self, most: int = MOST_CELLS) -> Grid | None:
        """Return what this robot and its teammates have seen, in at most `most` cells; None if that is nothing."""
        keys = self._site.keys()
        return grid_of({key: tile for key in keys if (tile := self._site.sensed(key)) is not None}, most)

    def close(self) -> None:
        if (grid := self.grid()) is not None:
            save_map(self._disk, grid)

    def _in_range(self, x: float, y: float) -> set[Key]:
        columns, rows = [
            range(math.floor((at - self._range) / SIDE), math.floor((at + self._range) / SIDE) + 1) for at in (x, y)
        ]
        return set(product(columns, rows))


def _hurry(site: SiteMap) -> float:
    return _HURRY if site.needs_free_space else 1.0


class JumpDetector:
    """Detects lasting jumps of the localisation, after which what a robot has mapped does not fit what it sees."""

    def __init__(self, config: AgentConfig) -> None:
        self._rate = config.rate
        self._speed, self._yaw_rate = _SPARE * config.vehicle.speed, _SPARE * config.vehicle.yaw_rate
        self._jump = JUMP_M + 2.0 * config.vehicle.localisation[0]  # m; a position may vary within its error bound
        self._last: tuple[int, complex, float] | None = None  # tick, position and heading
        self._shift, self._turn = 0j, 0.0  # sum of the recent jumps: m, rad
        self.settles: int | None = None  # tick at which they are judged; None: there are none

    def has_jumped(self, odometry: Odometry | None, tick: int) -> bool:
        """Take a tick's odometry; return True once, when a jump has lasted."""
        if odometry is not None:
            now = (odometry.tick, complex(*odometry.position[:2].tolist()), heading_of(odometry.orientation))
            last, self._last = self._last or now, now
            time = (abs(now[0] - last[0]) + 1) / self._rate
            shift, turn = now[1] - last[1], math.remainder(now[2] - last[2], math.tau)
            if (
                abs(shift) > self._speed * time + self._jump - JUMP_M / 2
                or abs(turn) > self._yaw_rate * time + JUMP_RAD / 2
            ):
                self._shift, self._turn = self._shift + shift, self._turn + turn
                self.settles = self.settles or tick + round(_SETTLES_S * self._rate)
        if self.settles is None or tick < self.settles:
            return False
        lasts = abs(self._shift) > self._jump or abs(self._turn) > JUMP_RAD
        self._shift, self._turn, self.settles = 0j, 0.0, None
        return lasts


class Publisher:
    """Publishes the tile that adds most to the shared map, and with spare budget those that only confirm it."""

    def __init__(self, site: SiteMap, gossip: Gossip, rate: int) -> None:
        self._site, self._gossip, self._rate = site, gossip, rate
        self._due: dict[Key, int] = {}  # tiles to assess, by the earliest tick for it, which ascends
        self._worth: dict[Key, float] = {}  # tiles to publish
        self._settled: dict[Key, int] = {}  # tiles with nothing to publish, with the version of the own observations
        self._left = ASSESSED  # in this tick

    def unsettle(self, keys: set[Key]) -> None:
        """Note that teammates have changed tiles."""
        for key in keys:
            self._settled.pop(key, None)

    def review(self, keys: set[Key], tick: int) -> None:
        """Have tiles assessed again, because the robot looks at them or teammates have changed them."""
        self._left = ASSESSED
        changes = self._site.own.changes
        for key in sorted(keys):
            if key in changes and key not in self._due and self._settled.get(key) != changes[key]:
                self._due[key] = tick + round(_AGAIN_S * self._rate / _hurry(self._site))
                is_new = key not in self._worth and self._gossip.replica.layers.tile(self._gossip.own, key) is None
                if is_new and self._left:
                    self._assess(key)

    def act(self, tick: int) -> None:
        while self._left and self._due and self._due[key := next(iter(self._due))] <= tick:
            del self._due[key]
            self._assess(key)
        if self._worth and self._gossip.may_publish:
            key = max(self._worth, key=self._worth.__getitem__)
            if self._worth[key] >= 1.0 or self._gossip.is_idle:
                del self._worth[key]
                cells, seen = self._site.own.states(key), self._site.own.seen(key)
                if cells is not None and seen is not None and self._gossip.replica.has_room(self._gossip.own, key):
                    ages = np.where(cells == UNKNOWN, 0.0, tick - self._rate * seen).round().clip(0).astype(np.int64)
                    self._gossip.publish(key, pack(cells, ages))

    def _assess(self, key: Key) -> None:
        own, times, layers = self._site.own.states(key), self._site.own.seen(key), self._gossip.replica.layers
        self._worth.pop(key, None)
        self._left -= 1
        if own is None or times is None:
            return
        known, shared = own != UNKNOWN, layers.newest(key)
        is_disputed = False  # the result then depends on the times of the observations too
        worth = float(np.count_nonzero(known if shared is None else known & (shared[0] == UNKNOWN)))
        if shared is not None:
            (cells, seen), tile = shared, layers.tile(self._gossip.own, key)
            sent = np.zeros_like(own) if tile is None else tile.cells
            put, gone = (own == OCCUPIED) & (cells == FREE), (own != OCCUPIED) & (cells == OCCUPIED)
            if put.any() or gone.any():  # a wall that is off by one cell is noise
                changed = (put & ~grown(cells == OCCUPIED, 1)) | (gone & ~grown(own == OCCUPIED, 1))
                is_disputed = bool(changed.any())
                used = self._site.sensed(key)
                if used is not None and (used != layers.merged(key, own, times)).any():
                    self._site.touch(key)  # its own view has not changed, but is the newer again
                knows_better = (sent == cells) | (known & (self._rate * times > seen))
                worth += _CHANGED * np.count_nonzero(changed & knows_better)
            walls = np.count_nonzero((own == OCCUPIED) & (sent == UNKNOWN))
            if walls >= _CONFIRMS_WALL or np.count_nonzero(known) - np.count_nonzero(sent) >= _CONFIRMS:
                worth += 0.5
        if worth:
            self._worth[key] = worth
        elif not is_disputed:
            self._settled[key] = self._site.own.changes.get(key, 0)
