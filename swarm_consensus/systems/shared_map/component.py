"""The shared map on one robot. A robot without a scanner receives and relays it."""

from __future__ import annotations

import math
from collections.abc import Mapping
from itertools import product
from typing import Any

from msgspec import Raw

from swarm_consensus.motion.mapping.grid import MOST_CELLS, Grid, grid_of
from swarm_consensus.motion.mapping.merge import SharedLayers
from swarm_consensus.motion.mapping.tiles import SIDE, Key
from swarm_consensus.network.frame import Message, Note
from swarm_consensus.robot.plugins.component import Priority, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.shared_map.gossip import Gossip
from swarm_consensus.systems.shared_map.jumps import JumpDetector
from swarm_consensus.systems.shared_map.messages import TOPIC
from swarm_consensus.systems.shared_map.publisher import Publisher
from swarm_consensus.systems.shared_map.replica import MapReplica
from swarm_consensus.systems.shared_map.status import MapStatus

_REVIEW_S = 0.5  # period of reviewing the tiles within the scanners' range


class SharedMapComponent(SystemComponent):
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
        if self._jumps.has_jumped(context.odometry, tick):
            self._withdrawals += 1
            self._site.forget()
            self._gossip.withdraw()
        if tick >= self._review_due:
            self._review_due = tick + round(_REVIEW_S * self._config.rate)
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
        grid = self.grid()
        for name, data in ({} if grid is None else grid.nav2_files()).items():
            self._disk.save(name, data)

    def _in_range(self, x: float, y: float) -> set[Key]:
        columns, rows = [
            range(math.floor((at - self._range) / SIDE), math.floor((at + self._range) / SIDE) + 1) for at in (x, y)
        ]
        return set(product(columns, rows))
