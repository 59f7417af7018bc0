"""The links that one robot maintains, in the forms that the filter, the frame and the status need."""

from __future__ import annotations

from collections.abc import Iterable

import numpy as np
from librt.vecs import vec

from swarm_consensus.network.frame import pack_ids
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.known_places import ROWS, KnownPlaces
from swarm_consensus.safety.lease import Lease
from swarm_consensus.safety.link_obstruction import Anchor, LinkObstruction
from swarm_consensus.safety.topology_control import IDLE, TopologyControl
from swarm_consensus.utilities.arrays import Array


class LinkMaintenance:
    """`longest` is the maximum length of a link to each robot, (n,) m; `wall_margin` its clearance from walls, m."""

    def __init__(self, config: SafetyConfig, longest: Array, wall_margin: float) -> None:
        self._names = config.names
        self._max_age: int = config.max_age
        self.enabled: bool = config.redundancy > 0  # False: the world file allows the swarm to disconnect
        max_length = longest if self.enabled else np.zeros(len(self._names))  # 0: no link is ever formed
        start = config.start_links if self.enabled else ()
        walls = LinkObstruction(config.blocking if self.enabled else (), wall_margin)
        idle = 0.0 if config.senses_walls else IDLE  # among unmapped walls, even a short link holds its robots back
        self.topology = TopologyControl(config.index, max_length, config.max_age, config.redundancy, start, walls, idle)
        self.wall_margin = wall_margin  # m
        self.suspended = False
        self._parting: dict[int, int] = {}  # by dropped link: tick of the first frame whose epoch does not list it
        self._next_epoch = 0  # tick at which it begins
        self.maintained: tuple[int, ...] = ()  # robot indices
        self.holds: vec[bool] = vec[bool]([False] * ROWS)  # the same, by robot index
        self.names: tuple[str, ...] = ()
        self.bitmap = b""
        self._marks = self.topology.marks
        self._refresh(0)

    @property
    def anchor(self) -> Anchor:
        """The setpoint at the start of the epoch, mm."""
        return self.topology.anchor

    def grow(self, name: str, longest: float) -> None:
        """Append a robot, with the maximum length of a link to it, m."""
        self._names = (*self._names, name)
        self.topology.grow(longest if self.enabled else 0.0)

    def drop(self, robots: Iterable[int]) -> None:
        self.topology.drop(robots)
        self._refresh(self._next_epoch)

    def drop_all(self) -> None:
        self.drop(range(len(self._names)))

    def suspend(self, suspended: bool) -> None:
        """Drop all links and form none while this robot's vehicle is not under control."""
        self.suspended = suspended
        if suspended:
            self.drop_all()

    def end_epoch(self, tick: int, setpoint: Array, distances: Array, excluded: set[int], tight: set[int]) -> None:
        """Drop and form links. `distances` are upper bounds, (n,) m; no link forms to an `excluded` robot.

        Links to the `tight` robots are advertised as obstructed.
        """
        if self.suspended:
            excluded = {*excluded, *range(len(self._names))}
        if self.topology.turn(tick, setpoint, distances, excluded, tight):
            self._next_epoch = (tick // self._max_age + 1) * self._max_age
            self._refresh(tick)

    def stale(self, places: KnownPlaces, tick: int) -> int | None:
        """Return a linked robot whose state is too old to move on, or None."""
        for robot in self.maintained:
            if places.ticks[robot] < tick - self._max_age:
                return robot
        return None

    @property
    def advertised(self) -> tuple[int, ...]:
        """The links that others may know of. A dropped link counts until a frame without it has been heard."""
        return (*self.maintained, *self._parting) if self._parting else self.maintained

    def unanswered(self, lease: Lease, tick: int) -> int | None:
        """Return a robot of an `advertised` link that has not heard this one for too long, or None."""
        if self._parting:
            self._parting = {robot: at for robot, at in self._parting.items() if not lease.is_granted_by(robot, at)}
        for robot in self.advertised:
            if not lease.is_granted_by(robot, tick - 2 * self._max_age):
                return robot
        return None

    def _refresh(self, unlisted_from: int) -> None:
        before, self.maintained = self.maintained, tuple(sorted(self.topology.maintained))
        if before == self.maintained and self._marks == self.topology.marks:
            return
        self._marks = self.topology.marks
        self._parting.update({robot: unlisted_from + 1 for robot in before if robot not in self.maintained})
        for robot in before:
            self.holds[robot] = False
        for robot in self.maintained:
            self.holds[robot] = True
        self.names = tuple([self._names[robot] for robot in self.maintained])
        self.bitmap = pack_ids((*self.maintained, *self.topology.marks))
