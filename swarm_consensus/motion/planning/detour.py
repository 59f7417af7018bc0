"""One path on the lattice, and its upkeep while the robot moves and the map changes."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

import numpy as np

from swarm_consensus.motion.mapping.tiles import Points
from swarm_consensus.motion.planning.lattice import NOTHING, Lattice, distances
from swarm_consensus.motion.planning.lattice_search import STEP, LatticeSearch
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.motion.planning.zone_costs import ZoneTraffic

_AGAIN: Final = 2.0  # s between searches while the path stays good, since a better one may have opened
_WATCHED: Final = 40  # nodes ahead whose clearance is checked in between
_NARROWED: Final = 0.06  # m of lost clearance at one of them that call for a new search
_STRAYED: Final = 0.6  # m from the path that do too, or by which its end has moved
_AHEAD: Final = 20  # nodes, the longest shortcut
_CUT: Final = 0.05  # m by which a shortcut may be nearer to an obstacle than the path is


class Detour:
    """The path from `start` to `goal`, m, if sensed obstacles are near the shortest one among the known walls.

    Attributes
    ----------
    path
        From the node nearest to the start, to where it rejoins the shortest path. Empty if there is no need for a
        detour, if the first search has not ended, or if it has `failed`.
    """

    def __init__(
        self, lattice: Lattice, start: complex, goal: complex, is_own: bool, zones: ZoneTraffic | None = None
    ) -> None:
        self._zones = zones
        self._lattice = lattice
        self.start = start
        self.goal = goal
        self.is_own = is_own  # it starts at this robot
        self.asked = -math.inf  # s
        self.reviewed = -math.inf  # s
        self.path: Points = NOTHING.points
        self.rest: Points = NOTHING.points  # the corners of the shortest path after it, without the goal
        self.failed = False
        self._nodes: list[int] = []
        self._room: Array = NOTHING.trusted  # m, clearance of the first nodes when the path was found
        # s. What is seen during a trip is not doubted while there is a path, or two closed doors would take turns.
        self.since = lattice.site.now
        self._search: LatticeSearch | None = None
        self._began = 0.0  # s, when the last search began
        self._due = -math.inf  # s, from when it may be repeated
        self._version = -1  # of the lattice at the last search
        self._target = complex(math.inf)  # of the last search

    def review(self, onward: Points | None) -> None:
        """Begin a search if one is needed. `onward` is the shortest path beyond the obstacles; None without any.

        `reviewed` advances unless the search cannot begin within this tick's budget.
        """
        if onward is None:
            self.path = NOTHING.points
            self._nodes = []
            self._search = None
            self.failed = False
            self._target = complex(math.inf)
        elif self._search is None and self._needs_search(onward) and not self._begin_search(onward):
            return
        self.reviewed = self._lattice.site.now

    def _needs_search(self, onward: Points) -> bool:
        lattice = self._lattice
        is_due = lattice.site.now >= self._due and (self.failed or lattice.version != self._version)
        has_moved = abs(complex(onward[0]) - self._target) > (_STRAYED if len(onward) == 1 else 10.0 * _STRAYED)
        return is_due or has_moved or self._is_spoilt()

    def _begin_search(self, onward: Points) -> bool:
        """Return False if the budget is spent before both ends are attached to the lattice."""
        lattice, now, target = self._lattice, self._lattice.site.now, complex(onward[0])
        if self.failed:
            self.since = now
        starts = lattice.attach(self.start)
        if starts is None or (ends := lattice.attach(target)) is None:
            return False
        costs = dict(zip(starts, (2.0 * np.abs(np.array([*starts.values()]) - self.start)).tolist(), strict=True))
        end = list(ends)[int(np.abs(np.array([*ends.values()]) - target).argmin())] if ends else 0
        self._search = LatticeSearch(
            lattice.weights, lattice.weight, costs if ends else {}, end, set(self._nodes), self.since, self._zones
        )
        self._began = now
        self._version = lattice.version
        self._target = target
        self.rest = onward[:-1]
        return True

    def work(self) -> None:
        """Continue the search within the budget."""
        search, lattice = self._search, self._lattice
        if search is None:
            return
        search.run(lattice.budget)
        if search.path is None or (path := lattice.positions(search.path)) is None:
            return
        self.path = path
        now = lattice.site.now
        self._search = None
        self._nodes = search.path
        self.failed = not search.path
        self._due = now + max(_AGAIN, 2.0 * (now - self._began))
        self._room = self._clearances()
        self.move(self.start)

    def move(self, start: complex) -> None:
        """Move the start, and drop the nodes behind it."""
        self.start = start
        if len(self.path) and (passed := int(np.abs(self.path[:_WATCHED] - start).argmin())):
            self.path = self.path[passed:]
            self._nodes = self._nodes[passed:]
            self._room = self._room[passed:]

    def ahead(self) -> complex | None:
        """Return the point to steer for; None at the end of the path.

        It is the mean, which moves more smoothly than any one of them, of the farther half of the nodes that a straight
        line reaches almost as far from each obstacle as the path does.
        """
        if len(self.path) < 2:
            return None
        places: Points = np.concatenate(([self.start], self.path[1 : _AHEAD + 1]))
        points = self._lattice.near(places)
        room = np.minimum.accumulate(np.minimum(np.abs(places[:, None] - points), self._lattice.reach))[1:]
        cuts = np.asarray((distances(places[:1], places[1:], points) < room - _CUT).any(axis=1))
        if self._zones is not None:
            cuts |= self._zones.are_dearer(np.column_stack((places.real, places.imag)))
        cuts[:2] = False  # a nearer aim would make the direction jitter
        if not cuts.any() and len(self.path) <= _AHEAD and abs(self.path[-1] - self._target) < 1.5 * STEP:
            return None if not len(self.rest) else complex(self.path[-1])
        last = int(cuts.argmax()) if cuts.any() else len(cuts)
        return complex(places[1 + last // 2 : 1 + last].mean())

    def _clearances(self) -> Array:
        nodes = self.path[:_WATCHED]
        if not len(nodes):
            return NOTHING.trusted
        return np.asarray(np.abs(nodes[:, None] - self._lattice.near(nodes)).min(axis=1, initial=self._lattice.reach))

    def _is_spoilt(self) -> bool:
        """Return whether the robot has left the path, or an obstacle has appeared beside it."""
        if not len(self.path):
            return False
        if len(self.path) > 1 and abs(self.path[0] - self.start) > _STRAYED:
            return True
        if self._lattice.version == self._version:
            return False
        room, known = self._clearances(), len(self._room)
        self._room = np.append(self._room, np.maximum(room[known:], self._lattice.site.clearance))
        return bool((room < self._room - _NARROWED).any())
