"""One copy of the shared map: validates messages, and records which versions of each layer it has."""

from __future__ import annotations

import math
import sys
from bisect import bisect_left, bisect_right, insort
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field

import numpy as np

from swarm_consensus.motion.mapping.grid import Grid, grid_of
from swarm_consensus.motion.mapping.merge import Layer, SharedLayers, Tile, unpack
from swarm_consensus.motion.mapping.tiles import SIDE, Cells, Key
from swarm_consensus.network.frame import Note
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.shared_map.messages import LIVES, Digest, MapNote, VersionSpan, read
from swarm_consensus.utilities.arrays import Array

MOST_TILES = 300_000  # of all layers together, divided evenly; one takes at most 1 kB
STORED, REMOVED = 16, 32  # tiles of teammates that a robot stores and withdrawn ones that it removes in one tick
MOST_GAPS = 512  # per layer; what is not recorded as received is sent again


class Intervals:
    """A union of half-open intervals [start, end). `bounds` holds their starts and ends in ascending order."""

    def __init__(self, bounds: Iterable[int] = ()) -> None:
        self.bounds = list(bounds)

    def __len__(self) -> int:
        return len(self.bounds) // 2

    def pairs(self) -> list[tuple[int, int]]:
        return list(zip(self.bounds[::2], self.bounds[1::2], strict=True))

    def add(self, start: int, end: int) -> None:
        self._set(start, end, 0)

    def remove(self, start: int, end: int) -> None:
        self._set(start, end, 1)

    def _set(self, start: int, end: int, parity: int) -> None:
        if start < end:
            low, high = bisect_left(self.bounds, start), bisect_right(self.bounds, end)
            self.bounds[low:high] = [bound for bound, index in ((start, low), (end, high)) if index % 2 == parity]


@dataclass(slots=True)
class History:
    """The versions of one layer."""

    floor: int = 0  # lower versions are withdrawn
    has: Intervals = field(default_factory=Intervals)  # versions that are stored, or known to be obsolete or unused
    owes: Intervals = field(default_factory=Intervals)  # those of them that a neighbour lacks
    live: list[tuple[int, Key]] = field(default_factory=list)  # the stored tiles, by ascending version


class MapReplica:
    """Stores valid tiles in `layers`, for a swarm of `count` robots in the polygon `fence`, (m, 2) m."""

    def __init__(self, layers: SharedLayers, count: int, fence: Array) -> None:
        self.layers = layers
        self.histories: dict[Layer, History] = {}
        self.refused: Counter[str] = Counter()
        self._boots: list[list[int]] = []
        self._stores = self._removals = math.inf  # left in this tick; a ground station has no ticks and no limit
        self._withdrawn: dict[Layer, History] = {}  # layers that still have tiles below their floor
        self.grow(count)
        self.keep_to(fence)

    def keep_to(self, fence: Array) -> None:
        """Accept the tiles about a geofence, (m, 2) m."""
        corners = fence if len(fence) else np.array([[-1e7, -1e7], [1e7, 1e7]])
        reach = (corners.min(axis=0) - 1.0, corners.max(axis=0) + 1.0)  # a wall may stand just outside the fence
        self._low: list[int] = [math.floor(side / SIDE) for side in reach[0]]
        self._high: list[int] = [math.floor(side / SIDE) for side in reach[1]]

    def grow(self, count: int) -> None:
        """Accept the layers of a longer roster. A layer that exceeds its new share of tiles keeps them."""
        self.count, self._most = count, MOST_TILES // (LIVES * count)
        self._boots += [[] for _ in range(len(self._boots), count)]

    def begin(self) -> None:
        """Start a tick with new budgets, and go on removing withdrawn tiles."""
        self._stores, self._removals = STORED, REMOVED
        self._remove()

    def of(self, robot: int) -> list[tuple[int, History]]:
        """Return a robot's layers, each with the tick of its start."""
        return [(boot, self.histories[robot, boot]) for boot in self._boots[robot]]

    def take(self, note: Note, tick: int) -> VersionSpan | Digest | None:
        """Apply a note from a frame with this tick and return its message, or count it as refused and return None.

        A new tile beyond this tick's budget is ignored. It is missing from the next digest, and is then sent again.
        """
        message = read(note)
        if isinstance(message, VersionSpan) and message.tile is not None:
            known = self.layers.tile((message.robot, message.boot), message.tile[:2])
            self._stores -= known is None or known.data != message.tile[2]
            if self._stores < 0:
                return None
        cause = "garbage" if message is None else self._fault(message, tick)
        if cause:
            self.refused[f"map {cause}"] += 1
            return None
        if isinstance(message, Digest):
            for robot, summaries in enumerate(message.robots, message.first):
                for each in summaries:
                    if (robot, each.boot) != self.layers.own:
                        self.withdraw((robot, each.boot), each.floor)
        elif message is not None and (message.robot, message.boot) != self.layers.own:
            self.store(message)
        return message

    def has_room(self, layer: Layer, key: Key) -> bool:
        """Return whether a layer may have this tile."""
        return self._is_inside(key) and (self.layers.size(layer) < self._most or bool(self.layers.tile(layer, key)))

    def history(self, layer: Layer) -> History | None:
        """Return the history of a layer, which may displace its author's oldest; None if it is too old itself."""
        if layer not in self.histories:
            boots = self._boots[layer[0]]
            if len(boots) == LIVES:
                oldest = (layer[0], boots[0])
                if layer < oldest or oldest == self.layers.own:
                    return None
                self.withdraw(oldest, sys.maxsize)
                del boots[0], self.histories[oldest]
            insort(boots, layer[1])
            self.histories[layer] = History()
        return self.histories[layer]

    def store(self, span: VersionSpan) -> None:
        """Apply a valid span."""
        layer = (span.robot, span.boot)
        history = self.history(layer)
        if history is None:
            return
        history.has.add(span.start, span.end)
        del history.has.bounds[2 * MOST_GAPS :]
        if span.tile is None or span.end <= history.floor:
            return
        key, version = span.tile[:2], span.end - 1
        old, place = self.layers.tile(layer, key), bisect_left(history.live, (version,))
        if place < len(history.live) and history.live[place][0] == version:
            return
        if not self.has_room(layer, key):
            self.refused["map crowded"] += 1
        elif old is None or old.tick < span.boot + version:
            history.live.insert(place, (version, key))
            if old is not None:
                del history.live[bisect_left(history.live, (old.tick - span.boot,))]
            self.layers.put(layer, key, Tile(span.boot + version, span.tile[2]))

    def withdraw(self, layer: Layer, floor: int) -> None:
        """Remove the tiles of a layer whose versions are below `floor`."""
        history = self.history(layer)
        if history is not None and floor > history.floor:
            history.floor, self._withdrawn[layer] = floor, history
            history.has.add(0, floor)
            self._remove()

    def _remove(self) -> None:
        while self._withdrawn and self._removals:
            layer, history = next(iter(self._withdrawn.items()))
            if history.live and history.live[0][0] < history.floor:
                self.layers.put(layer, history.live.pop(0)[1], None)
                self._removals -= 1
            else:
                del self._withdrawn[layer]

    def span(self, layer: Layer, start: int, end: int) -> VersionSpan:
        """Return the first span of the versions [start, end), which this replica must have."""
        live = self.histories[layer].live
        place = bisect_left(live, (max(start, self.histories[layer].floor),))
        if place == len(live) or live[place][0] >= end:
            return VersionSpan(*layer, start, end)
        version, key = live[place]
        tile = self.layers.tile(layer, key)
        assert tile is not None
        return VersionSpan(*layer, start, version + 1, (*key, tile.data))

    def _is_inside(self, key: Key) -> bool:
        return self._low[0] <= key[0] <= self._high[0] and self._low[1] <= key[1] <= self._high[1]

    def _fault(self, message: VersionSpan | Digest, tick: int) -> str:
        """Return why a message is refused, or ''."""
        if isinstance(message, Digest):
            summaries = [each for robot in message.robots for each in robot]
            last, odd = message.first + len(message.robots) - 1, any(len(each.steps) % 2 for each in summaries)
            newest = max([each.boot + max(each.floor, sum(each.steps)) for each in summaries], default=0)
        else:
            last, odd, newest = message.robot, message.start >= message.end, message.boot + message.end
        if odd or last >= self.count or newest > tick:
            return "garbage" if odd else "stranger" if last >= self.count else "future"
        if isinstance(message, VersionSpan) and message.tile is not None:
            if not self._is_inside(message.tile[:2]):
                return "outside"
            try:
                unpack(message.tile[2])
            except ValueError:
                return "garbage"
        return ""


class OverheardMap:
    """Merges the tiles that `count` robots send."""

    def __init__(self, scenario: Scenario, count: int) -> None:
        self._replica = MapReplica(SharedLayers(scenario.control.rate_hz), count, fence_corners(scenario.bounds_m))
        self._tiles: dict[Key, Cells] = {}

    def take(self, notes: Iterable[MapNote]) -> None:
        for each in notes:
            self._replica.take(each.note, each.tick)

    def changed_grid(self, most_cells: int) -> Grid | None:
        """Return the whole map, or None if it has not changed since the last call."""
        layers = self._replica.layers
        if not (changed := layers.drain()):
            return None
        self._tiles |= {key: layers.merged(key) for key in changed}
        return grid_of(self._tiles, most_cells)
