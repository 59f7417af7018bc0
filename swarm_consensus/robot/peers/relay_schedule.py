"""Relaying on demand: which robots' states, or link advertisements, a frame repeats.

A frame lists the robots of which its sender wants news. A neighbour that has news sends it, and repeats it until the
request ends. Among many neighbours each answers only in its own ticks, and pauses when it overhears an answer. A fleet
within one hop thus relays almost nothing, and a larger one shares the work. No safety guarantee depends on a relay.

Time is counted in this robot's frames.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from librt.vecs import vec
from mypy_extensions import i64

from swarm_consensus.safety.known_places import ROWS

TOLD: Final = 6  # transmissions of one item in quick succession, for a request that does not end
_AGAIN: Final = 20  # frames between further ones, for a robot that has just started
_KEPT: Final = 4  # frames for which a request counts
_FEW: Final = 3  # neighbours up to which a robot answers at once
_TURNS: Final = 5  # frames between a robot's turns for one item, at most
_LONG_AGO: Final = -(2**30)


class RelaySchedule:
    """The requests of one robot's neighbours for one kind of item. Items are indexed by the robot they describe."""

    def __init__(self, own: int) -> None:
        self._own: i64 = own
        self._now: i64 = 0
        self._neighbours: list[int] = []
        self._is_listed: vec[bool] = vec[bool]([False] * ROWS)  # among them
        self._requests = [0] * ROWS  # bitmaps by neighbour
        self._heard: vec[i64] = vec[i64]([_LONG_AGO] * ROWS)  # when each neighbour's last frame came
        self._asked: vec[i64] = vec[i64]([_LONG_AGO] * ROWS)  # and its last request
        self._learnt: vec[i64] = vec[i64]([_LONG_AGO] * ROWS)  # when each item came
        self._source: vec[i64] = vec[i64]([0] * ROWS)  # from which neighbour
        self._told: vec[i64] = vec[i64]([0] * ROWS)  # how often it was sent
        self._sent: vec[i64] = vec[i64]([_LONG_AGO] * ROWS)  # when one of its robot was last sent
        self._due: vec[i64] = vec[i64]([0] * ROWS)  # when it may be sent again
        self.wanted = 0  # bitmap of the items that a neighbour wanted at the last `choose`

    def hear(self, neighbour: i64, request: int) -> None:
        """Note a neighbour's frame, with the bitmap of the items that it wants, or -1 if it does not say."""
        self._heard[neighbour] = self._now
        if not self._is_listed[neighbour]:
            self._is_listed[neighbour] = True
            self._neighbours.append(neighbour)
        if request >= 0:
            self._requests[neighbour], self._asked[neighbour] = request, self._now
        elif self._now - self._asked[neighbour] >= _KEPT:
            self._requests[neighbour] = 0

    @property
    def is_sparse(self) -> bool:
        """Whether the neighbours are so few that taking turns would only cost time."""
        return len(self._neighbours) <= _FEW

    def learn(self, robot: i64, source: i64) -> None:
        """Note a newer item."""
        self._learnt[robot], self._source[robot], self._told[robot], self._due[robot] = self._now, source, 0, 0

    def overhear(self, robot: i64) -> None:
        """Note that a neighbour has relayed the same item, which may have ended the requests for it."""
        if not self.is_sparse:
            self._due[robot] = max(self._due[robot], self._now + 2)

    def age(self, robot: i64) -> i64:
        """Return the frames since an item came."""
        return self._now - self._learnt[robot]

    def is_neighbour(self, robot: i64) -> bool:
        """Return whether a robot was received directly in the last few frames."""
        return self._now - self._heard[robot] < _KEPT

    def choose(self, most: int, is_news: Callable[[int], bool], lasts: Callable[[int], int] | None = None) -> list[int]:
        """Return at most `most` items for this frame, among those for which `is_news`. Call it once per frame.

        If more are wanted, those come first that have waited longest. With `lasts`, which gives the frames for which an
        item serves, it is those whose last transmission expires first.
        """
        once = twice = 0
        for neighbour in self._neighbours.copy():
            request = self._requests[neighbour]
            if not self.is_neighbour(neighbour):
                self._neighbours.remove(neighbour)
                self._is_listed[neighbour], self._requests[neighbour] = False, 0
            elif request:
                once, twice = once | request, twice | once & request
        is_sparse, self.wanted = self.is_sparse, once
        turns: i64 = 1 if is_sparse else min(len(self._neighbours) - 1, _TURNS)
        due: list[tuple[int, int, int]] = []
        for robot in range(min(once.bit_length(), ROWS)):
            if self._due[robot] > self._now or not self._has_turn(robot, turns) or not once >> robot & 1:
                continue
            is_for_source = not twice >> robot & 1 and self._requests[self._source[robot]] >> robot & 1
            if robot != self._own and not (is_for_source and self.age(robot) < _AGAIN) and is_news(robot):
                since = self._learnt[robot] if lasts is None else self._sent[robot] + lasts(robot)
                due.append((self._told[robot], since, robot))
        chosen = [item[2] for item in sorted(due)[:most]]
        for robot in chosen:
            self._told[robot] += 1
            self._sent[robot] = self._now
            self._due[robot] = self._now + (_AGAIN if self._told[robot] >= TOLD else 1 if is_sparse else 3)
        self._now += 1
        return chosen

    def _has_turn(self, robot: i64, turns: i64) -> bool:
        """Return whether this robot may send an item now. The offset is a hash of both, which spreads the answers."""
        return (self._now + (self._own + 1) * (robot * 73 + 19) % 257) % turns == 0
