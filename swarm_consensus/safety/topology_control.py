"""Topology control: links form freely, and are pruned only if the network provably stays connected.

Time is divided into epochs, which all robots derive from the tick. A robot's set of maintained links is constant during
an epoch. Each of its frames advertises that set and its *anchor*, the setpoint at the epoch's first tick. Any one frame
of an epoch therefore gives every receiver the same information.

At the end of an epoch, robot i may prune the link ij if that epoch's advertisements of j and of some *witnesses*,
received directly or relayed, show that

- ij and a path from i through the witnesses to j are maintained by both ends of each link, and
- ij is the largest link of this cycle. Links near a radio-blocking wall rank above all others, then links rank by the
  distance between their anchors, then by robot index.

Robots disagree about walls that only their scanners show. A link is therefore near such a wall if either end *marks* it
in its advertisement: robot j of n by the index n + j.

A long link is pruned if one witness forms a triangle with it. A link that is near its maximum length or near a wall is
pruned with a cycle of any length; otherwise a ring of robots would stay tied across its middle or around a wall.

*Connectivity.* Let H be the graph of the links that both ends maintain in an epoch. The order of the links is strict
and the same for all robots, since it depends only on advertisements and the world file. A pruned link is the largest of
a cycle in H, so it is not in the minimum spanning tree of H, whichever other links are pruned at the same time (the
cycle property; R. E. Tarjan, "Data structures and network algorithms", 1983, section 6.1). The next epoch's graph thus
contains that tree. No bound on delay or loss is needed, since a link is kept when an advertisement is missing. If two
witnesses or two disjoint paths are required, the argument also holds with any one robot removed, so a biconnected
network stays biconnected.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Final, TypeAlias

from swarm_consensus.safety.known_places import ROWS
from swarm_consensus.safety.link_obstruction import Anchor, LinkObstruction
from swarm_consensus.utilities.arrays import Array, spatial

FORM: Final = 0.95  # fraction of the maximum length within which a link forms, so that it is not active at once
IDLE: Final = 0.6  # fraction below which a link restricts no motion and is kept as redundancy
_PATIENCE: Final = 2  # epochs for which an unanswered link is offered
_NO_WALLS: Final = LinkObstruction((), 0.0)
_Size: TypeAlias = tuple[bool, int, int, int]  # sort key: obstructed, squared length in mm^2, robot indices


class TopologyControl:
    """The maintained links of one robot, as a state machine over epochs.

    Parameters
    ----------
    own
        Robot index.
    max_length
        Maximum length of the link to each robot, shape (n,), m.
    epoch
        Length of an epoch, ticks.
    witnesses
        Witnesses required to prune a link: 1, or 2 to preserve biconnectivity.
    start
        Links that both ends maintain from the first tick.
    walls
        Radio-blocking walls.
    idle
        Fraction of its maximum length below which a link is kept as redundancy.
    """

    def __init__(
        self,
        own: int,
        max_length: Array,
        epoch: int,
        witnesses: int,
        start: Iterable[int],
        walls: LinkObstruction = _NO_WALLS,
        idle: float = IDLE,
    ) -> None:
        self.anchor: Anchor = (0, 0, 0)
        self.marks: tuple[int, ...] = ()  # constant during an epoch, even if a link is dropped
        self._own = own
        self._max_length: list[float] = max_length.tolist()
        self._length = epoch
        self._witnesses = witnesses
        self._idle = idle
        self._epoch = -1
        self._walls = walls
        self._walled = walls.any
        self._sizes: dict[int, _Size] = {}  # cached sort keys for the ending epoch, by pair
        self._label = [-1] * ROWS  # epoch of each robot's last advertisement
        self._claims: list[frozenset[int]] = [frozenset()] * ROWS  # the links in that advertisement
        self._anchors: list[Anchor] = [(0, 0, 0)] * ROWS
        self._since: dict[int, int] = dict.fromkeys(start, -_PATIENCE)  # epoch in which each link formed

    @property
    def maintained(self) -> Iterable[int]:
        """The robots to which this one maintains a link."""
        return self._since.keys()

    def grow(self, max_length: float) -> None:
        """Append a robot; `max_length` is the maximum length of a link to it, m."""
        self._max_length.append(max_length)

    def note_links(self, sender: int, tick: int, claims: frozenset[int], anchor: Anchor | None) -> None:
        """Store a direct or relayed link advertisement. `tick` is any tick of its epoch."""
        epoch = tick // self._length
        if epoch < self._label[sender]:  # a newer one has already arrived
            return
        self._claims[sender] = claims
        if anchor is not None:
            self._label[sender], self._anchors[sender] = epoch, anchor

    def drop(self, robots: Iterable[int]) -> None:
        """Remove the links to the given robots, such as lost ones."""
        for robot in robots:
            self._since.pop(robot, None)

    def is_due(self, tick: int) -> bool:
        """Return whether an epoch has ended since the last `turn`."""
        return tick // self._length != self._epoch

    def turn(
        self, tick: int, setpoint: Array, surely: Array, barred: Collection[int], tight: Collection[int] = ()
    ) -> bool:
        """Update the links if an epoch has ended, and return whether they may have changed.

        `setpoint` is the setpoint, (3,) m, and `surely` an upper bound on the distance to each robot, (n,) m. No link
        forms to the robots in `barred`: lost ones, and those that may be out of sight. Links to those in `tight` are
        marked for the next epoch.
        """
        if not self.is_due(tick):
            return False
        epoch = tick // self._length
        self._sizes.clear()
        if self._epoch >= 0:
            self._add_links(surely, {*barred, *self._prune()}, epoch)
        self._epoch = epoch
        self.marks = tuple([len(self._max_length) + robot for robot in self._since if robot in tight])
        x, y, z = spatial(setpoint)
        self.anchor = (round(1000.0 * x), round(1000.0 * y), round(1000.0 * z))
        return True

    def _prune(self) -> list[int]:
        """Prune redundant and unanswered links, and return their robots."""
        own, needed = self._own, self._witnesses
        self._label[own], self._anchors[own] = self._epoch, self.anchor
        self._claims[own] = frozenset((*self._since, *self.marks))
        spare = [
            robot
            for robot in self._since
            if self._is_current(robot)
            and (
                self._unwanted(robot)
                or self._can_spare(robot, needed)
                or (self._exceeds(robot, FORM) and self._is_spanned(robot, needed))
            )
        ]
        self.drop(spare)
        return spare

    def _add_links(self, surely: Array, barred: Collection[int], epoch: int) -> None:
        """Add links to robots that are certainly well within range, or that offer a link and are within range."""
        within: list[float] = surely.tolist()
        for robot, max_length in enumerate(self._max_length):
            if within[robot] <= max_length and not (robot == self._own or robot in self._since or robot in barred):
                wanted = within[robot] <= FORM * max_length or self._own in self._claims[robot]
                if wanted and not self._can_spare(robot, self._witnesses):
                    self._since[robot] = epoch

    def _is_current(self, robot: int) -> bool:
        return robot < ROWS and self._label[robot] == self._epoch

    def _unwanted(self, robot: int) -> bool:
        """Return whether the other end has left an offered link unanswered for too long."""
        return self._own not in self._claims[robot] and self._since[robot] <= self._epoch - _PATIENCE

    def _can_spare(self, robot: int, needed: int) -> bool:
        """Return whether a link is long or obstructed, and is the largest in enough triangles."""
        if not (self._is_current(robot) and self._exceeds(robot, self._idle)):
            return False
        own, claims = self._own, self._claims
        largest, theirs = self._size(own, robot), claims[robot]
        for witness in self._since:
            if (
                witness in theirs
                and witness != robot
                and self._is_current(witness)
                and own in claims[witness]
                and robot in claims[witness]
                and self._size(own, witness) < largest
                and self._size(robot, witness) < largest
            ):
                needed -= 1
                if not needed:
                    return True
        return False

    def _exceeds(self, robot: int, share: float) -> bool:
        """Return whether a link is obstructed or longer than a fraction of its maximum length."""
        size, limit = self._size(self._own, robot), 1000.0 * share * self._max_length[robot]
        return size[0] or size[1] > limit * limit

    def _is_spanned(self, robot: int, paths: int) -> bool:
        """Return whether smaller links connect both ends; for `paths` = 2, also with any one robot removed."""
        between = self._detour(robot)
        return bool(between) and (paths == 1 or all(self._detour(robot, without) for without in between))

    def _detour(self, robot: int, without: int | None = None) -> list[int]:
        """Return the intermediate robots of a shortest path of smaller links to `robot`; empty if there is none."""
        largest = self._size(self._own, robot)
        before = {self._own: self._own}
        reached = [self._own]
        for here in reached:
            if here == robot:
                break
            for there in self._claims[here]:
                if (
                    there not in before
                    and there != without
                    and self._is_current(there)
                    and here in self._claims[there]
                    and self._size(here, there) < largest
                ):
                    before[there] = here
                    reached.append(there)
        path = []
        while robot != self._own and robot in before:
            robot = before[robot]
            path.append(robot)
        return path[:-1]

    def _size(self, first: int, second: int) -> _Size:
        """Return the link's key in the order that all robots share."""
        low, high = min(first, second), max(first, second)
        size = self._sizes.get(low * ROWS + high)
        if size is None:
            one: tuple[int, int, int] = self._anchors[first]
            other: tuple[int, int, int] = self._anchors[second]
            x, y, z = one[0] - other[0], one[1] - other[1], one[2] - other[2]
            length2 = x * x + y * y + z * z
            count = len(self._max_length)
            marked = count + second in self._claims[first] or count + first in self._claims[second]
            obstructed = marked or (self._walled and self._walls.near(one, other))
            size = self._sizes[low * ROWS + high] = obstructed, length2, low, high
        return size
