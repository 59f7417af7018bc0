"""A robot's next hop to each ground station, by distance-vector routing. Callers pass the tick."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field

from msgspec.structs import replace

from swarm_consensus.ground_station.relay.packets import LIFE, OFFER, STATIONS, StationCall
from swarm_consensus.network.frame import ROBOTS, unpack_ids

MISSES = 64  # most that count against one neighbour


@dataclass(slots=True)
class _Tree:
    call: StationCall  # the newest
    ends: int  # tick
    offers: dict[int, tuple[int, int]] = field(default_factory=dict)  # by neighbour: its cost, and until which tick
    parent_until: int = 0  # tick until which a neighbour routes through this robot


class StationRoutes:
    """The stations that call, as the robot `own` knows them.

    A neighbour that does not acknowledge costs more, which avoids one-way and lossy links.
    """

    def __init__(self, own: int) -> None:
        self._own = own
        self._trees: dict[int, _Tree] = {}
        self._misses: Counter[int] = Counter()  # by neighbour: recent transmissions that it did not acknowledge

    def take(self, sender: int, call: StationCall, tick: int, period: int) -> bool:
        """Note a call as `sender` has sent it. Return whether to repeat it at once, because it asks for more."""
        ends, tree = tick + min(call.life, LIFE * period), self._trees.get(call.station)
        is_news = tree is None
        if tree is None:
            first = min(self._trees, key=lambda station: self._trees[station].ends, default=0)
            if ends <= (self._trees[first].ends if len(self._trees) == STATIONS else tick):
                return False
            if len(self._trees) == STATIONS:
                del self._trees[first]
            tree = self._trees[call.station] = _Tree(call, ends)
        elif call.number > tree.call.number:
            more = any(unpack_ids(new) - unpack_ids(old) for new, old in zip(call.asked, tree.call.asked, strict=True))
            is_news, tree.call, tree.ends = more and tick < tree.parent_until, call, ends
        if call.parent == self._own:
            tree.offers.pop(sender, None)
            tree.parent_until = tick + OFFER * period
        elif sender < ROBOTS or sender == call.station:
            tree.offers[sender] = call.cost, tick + OFFER * period
        return is_news

    def calls(self, tick: int) -> tuple[StationCall, ...]:
        """Return the valid calls with this robot's routes. Each hop shortens their life, so that none circulates."""
        self._trees = {station: tree for station, tree in self._trees.items() if tree.ends > tick}
        found = []
        for tree in self._trees.values():
            offers = [(at + 1 + self._misses[by] // 2, by) for by, (at, until) in tree.offers.items() if until > tick]
            cost, parent = min(offers, default=(255, None))
            found.append(replace(tree.call, life=tree.ends - tick - 1, cost=min(cost, 255), parent=parent))
        return tuple(found)

    def missed(self, neighbour: int) -> None:
        self._misses[neighbour] = min(self._misses[neighbour] + 1, MISSES)

    def acknowledged(self, neighbour: int) -> None:
        if neighbour in self._misses:
            self._misses[neighbour] //= 2

    def forgive(self) -> None:
        """Forget one miss of each neighbour, so that a link that has recovered is tried again."""
        self._misses -= Counter(self._misses.keys())
