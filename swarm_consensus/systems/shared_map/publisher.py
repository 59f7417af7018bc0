"""Chooses which of a robot's own tiles to publish next."""

from __future__ import annotations

import numpy as np

from swarm_consensus.motion.mapping.merge import grown, pack
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.tiles import FREE, OCCUPIED, UNKNOWN, Key
from swarm_consensus.systems.shared_map.gossip import Gossip

_AGAIN_S = 1.5  # shortest time between two assessments of one tile
_CHANGED = 20  # worth of a cell that contradicts the shared map; one that is new to it is worth 1
_CONFIRMS = 128  # unpublished cells that are worth sending as a vote, although the shared map has them
_CONFIRMS_WALL = 10  # the same for occupied cells, which the vote counts, and which are mapped later if they are far


class Publisher:
    """Publishes the tile that adds most to the shared map, and with spare budget those that only confirm it."""

    def __init__(self, site: SiteMap, gossip: Gossip, rate: int) -> None:
        self._site, self._gossip, self._rate = site, gossip, rate
        self._due: dict[Key, int] = {}  # tiles to assess, by the earliest tick for it, which ascends
        self._worth: dict[Key, float] = {}  # tiles to publish

    def review(self, keys: set[Key], tick: int) -> None:
        """Have tiles assessed again, because the robot looks at them or teammates have changed them."""
        for key in sorted(keys):
            if key in self._site.own.changes and key not in self._due:
                self._due[key] = tick + round(_AGAIN_S * self._rate)
                if key not in self._worth and self._gossip.replica.layers.tile(self._gossip.own, key) is None:
                    self._assess(key)

    def act(self, tick: int) -> None:
        while self._due and self._due[key := next(iter(self._due))] <= tick:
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
        if own is None or times is None:
            return
        known, shared = own != UNKNOWN, layers.newest(key)
        worth = float(np.count_nonzero(known if shared is None else known & (shared[0] == UNKNOWN)))
        if shared is not None:
            (cells, seen), tile = shared, layers.tile(self._gossip.own, key)
            sent = np.zeros_like(own) if tile is None else tile.cells
            put, gone = (own == OCCUPIED) & (cells == FREE), (own != OCCUPIED) & (cells == OCCUPIED)
            if put.any() or gone.any():  # a wall that is off by one cell is noise
                changed = (put & ~grown(cells == OCCUPIED, 1)) | (gone & ~grown(own == OCCUPIED, 1))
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
