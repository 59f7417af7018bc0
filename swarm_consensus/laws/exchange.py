"""What one robot's law tells the others, and what it has heard from them."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import numpy as np
from librt.vecs import append, vec
from msgspec import Raw

from swarm_consensus.laws.clock import MissionStart
from swarm_consensus.laws.values import decoded
from swarm_consensus.motion.control import MOST_LOGGED, MOST_SHARED, CheckedControl, require_room
from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.law_link import LawLink
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.plugins import PluginError

_SOURCE = "its law"


class PeerLaw:
    """Another robot's messages of one tick, decoded. The robots of one process share it, so it must not be changed."""

    def __init__(self, robot: int, tick: int, state: bytes, notes: dict[str, Raw]) -> None:
        self.robot = robot
        self.tick = tick  # of its frame
        self.state = state  # see `laws.values`
        self.notes = notes  # of its behaviour, by topic
        heading, values = decoded(state)
        self.heading: float = heading
        self.values: dict[str, Array] = values


_UNHEARD: Final = PeerLaw(0, -1, b"", {})


class LawExchange(LawLink):
    """Set `tick` before the law runs.

    Attributes
    ----------
    own
        The values that this robot shares.
    newest
        The last messages of each other robot, by robot index.
    """

    def __init__(self, config: AgentConfig, neighbours: Neighbours) -> None:
        self._period = config.period
        self._neighbours = neighbours
        self.tick = 0
        self.clock = MissionStart(config.index, config.rate)
        self.own: dict[str, Array] = {}
        self.newest = [_UNHEARD] * ROBOTS
        self._logged: dict[str, Array] = {}  # the last value of each name

    def take(self, messages: PeerLaw) -> None:
        """Keep another robot's messages if they are its newest."""
        if messages.tick > self.newest[messages.robot].tick:
            self.newest[messages.robot] = messages

    def time(self) -> float | None:
        start = self.clock.start
        return None if start is None or self.tick < start else (self.tick - start) * self._period

    def headings(self, robots: Sequence[int]) -> Array:
        numbers = vec[float]()
        for robot in robots:
            numbers = append(numbers, self.newest[robot].heading)
        return np.array(numbers)

    def shared(self) -> dict[str, Array]:
        robots, listens = self._neighbours.census.running, self._neighbours.listens(self.tick)
        return stacked([self.newest[robot] if listens[row] else _UNHEARD for row, robot in enumerate(robots)])

    def accept(self, control: CheckedControl) -> None:
        for name, value in control.log.items():
            if (shape := self._logged.get(name, value).shape) != value.shape:
                raise PluginError(f"{_SOURCE} returned log[{name!r}] of shape {value.shape}, must stay {shape}")
        own, logged = self.own | control.share, self._logged | control.log
        require_room(own, "share", MOST_SHARED, _SOURCE)
        require_room(logged, "log", MOST_LOGGED, _SOURCE)
        self.own, self._logged = own, logged


def stacked(states: Sequence[PeerLaw]) -> dict[str, Array]:
    """Return the values of k robots by name, (k, ...) each. A value that is absent or of another shape is NaN."""
    found: dict[str, Array] = {}
    for row, state in enumerate(states):
        for name, value in state.values.items():
            if name not in found:
                found[name] = np.full((len(states), *value.shape), np.nan)
            if found[name].shape[1:] == value.shape:
                found[name][row] = value
    return found
