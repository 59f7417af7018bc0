"""The places of a formation: which there are at this hour, and who has which.

They are shared out by an auction (`motion.auction`) whose tables ride on the frames. A robot's benefit of place j is
2 (x - m).s_j, x where it begins and m the swarm's middle then: up to what doesn't change the choice, that is minus its
squared distance to the place wherever the centre is. So nobody needs to agree on the centre first, and the auction
begins with prices near the right ones.

Where the mission changes the shape at a certain time, each robot does so by its clock, and begins a new auction. A
table says of which shape it is, so that late ones of another shape count for nothing.
"""

from __future__ import annotations

import itertools
import math
from bisect import bisect_right
from collections.abc import Iterator

import msgspec
import numpy as np
from msgspec import Raw
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, length
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.motion.allocation.auction import Auction
from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.motion.behaviours.common.leader_track import PASSED_ON, LeaderNews, LeaderTrack
from swarm_consensus.motion.behaviours.common.mission_clock import MissionClock

UNIT = 0.01  # m^2, of benefits and prices
STEP = 20  # units: the total of squared distances is within 0.2 m^2 for each robot of the least
CALM = 20  # ticks without news of the auction after which its table is told only once in as many
PATIENCE = 40  # ticks for which a place is free before a spare takes it
ASIDE = 1.5  # times what two robots need: so far beside the shape spares wait
_NEAR = 1e-3  # m
_MOST = 1e9  # units: benefits beyond are cut, so that they are whole numbers of any machine
_PART = 125  # bids in one message that also tells of a leader
_SLACK = 0.1  # m: places that are apart in the plane are so by more than two clearances less this


class _Told(msgspec.Struct, array_like=True, frozen=True):
    """What robots tell each other where the shape changes, or stands about a leader."""

    begun: int  # tick, of the mission
    shape: int  # that the table is of
    table: Raw  # or nil
    leader: LeaderNews | None


_NIL = b"\xc0"
_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(_Told)


class Places:
    """One robot's side of it.

    Parameters
    ----------
    briefing
        Its task has the places, about whom they are, and what they change to.
    """

    def __init__(self, briefing: Briefing) -> None:
        task, dims = briefing.task, briefing.dims
        self._briefing = briefing
        self._shapes = [task.slots[:, :dims], *[shape.slots[:, :dims] for shape in task.shapes]]
        self._changes = [round(shape.at / briefing.period) for shape in task.shapes]  # ticks, of the mission
        self._is_plain = task.centre is None and not task.shapes
        self._clock, self._shape = MissionClock(briefing.period), 0
        self._auction: Auction | None = None
        self._calm = 0  # ticks since the auction's tables differed
        roles = {task.centre, task.base}
        bidders = [robot for robot in range(briefing.count) if robot not in roles]
        self.has_spares = len(bidders) > len(task.slots)  # there are more robots than places
        self._rank = bidders.index(briefing.index) if briefing.index in bidders else 0
        self._free = 0  # ticks for which some place had nobody alive
        self.leader = LeaderTrack(briefing.period)

    @property
    def slots(self) -> Array:
        """The places at this hour, shape (m, d), m, about the centre."""
        return self._shapes[self._shape]

    @property
    def own(self) -> int | None:
        """The place that this robot has, as far as it knows."""
        return None if self._auction is None else self._auction.slot

    @property
    def taken(self) -> NDArray[np.intp]:
        """The place that each robot has, shape (n,); -1: none that is known."""
        taken = np.full(self._briefing.count, -1)
        if self._auction is not None:
            sold = np.flatnonzero(self._auction.bidders < len(taken))
            taken[self._auction.bidders[sold]] = sold
        return taken

    def trade(self, situation: Situation) -> bytes | None:
        """Hear and bid; return what to say: all the time while tables differ, then now and then, for late-comers."""
        tables = [words for _, words in situation.notes] if self._is_plain else [*self._heard(situation)]
        auction = self._open(situation) if self._auction is None else self._auction
        before = auction.slot
        differed = [auction.merge(words) for words in tables]
        slot = before if self._leads or self._stays else self._bid(auction, situation)
        self._calm = 0 if any(differed) or slot != before else self._calm + 1
        talks = self._calm < CALM or (situation.tick + self._briefing.index) % CALM == 0
        table = auction.words() if talks else None
        return table if self._is_plain else self._words(situation, table)

    def _bid(self, auction: Auction, situation: Situation) -> int | None:
        """Bid for a place; who comes late in the roster only for one that nobody else has taken for a while."""
        if not self.has_spares or auction.slot is not None:
            return auction.bid()
        free = ~np.isin(auction.bidders, situation.others)
        self._free = self._free + 1 if free.any() else 0
        if self._free and self._rank < len(free):
            return auction.bid()
        if self._free > PATIENCE:
            auction.take(int(np.flatnonzero(free)[0]))
        return auction.slot

    def beside(self, situation: Situation, centre: Array | None = None) -> Array:
        """Return where a spare waits, (d,) m: beside the shape, on its side of it.

        Parameters
        ----------
        situation
            Of the robot.
        centre
            Of the shape, (d,) m; None: where the places of the others fit best.
        """
        position, theirs = situation.position, self.taken[situation.others]
        known = theirs >= 0
        if centre is None:
            if not known.any():
                return position
            centre = (position - situation.offset[known] - self.slots[theirs[known]]).mean(axis=0)
        away = (position - centre)[:2]
        distance = max(math.hypot(*away), _NEAR)
        least = float(length(self.slots[:, :2]).max()) + ASIDE * 2.0 * self._briefing.clearance
        there = position.copy()
        there[:2] = centre[:2] + away * (least / distance)
        return there

    @property
    def _leads(self) -> bool:
        return self._briefing.task.centre == self._briefing.index

    @property
    def _stays(self) -> bool:
        return self._briefing.task.base == self._briefing.index

    def _open(self, situation: Situation) -> Auction:
        """Begin the auction, from where the robots are now."""
        slots, apart = self.slots, 2.0 * self._briefing.clearance - _SLACK
        middle = situation.offset.sum(axis=0) / (1 + len(situation.offset))  # own position minus the swarm's middle
        if not _is_upright(slots, apart):
            middle[2:] = 0.0  # rovers can't come up: altitude decides nothing
        shifted = slots - slots.mean(axis=0)
        benefits = np.clip(2.0 * shifted @ middle / UNIT, -_MOST, _MOST)
        part = {} if self._is_plain else {"part": _PART}
        self._auction = Auction(self._briefing.index, np.rint(benefits).astype(np.int64), STEP, **part)
        return self._auction

    def _heard(self, situation: Situation) -> Iterator[Raw]:
        """Take in what others tell, and the hour; return their tables of the shape that is due."""
        told = [*_read(words for _, words in situation.notes)]
        for each in told:
            self._clock.hear(each.begun, situation.tick)
            self.leader.hear(each.leader, situation.tick)
        shape = bisect_right(self._changes, situation.tick - self._clock.begun(situation.tick))
        if shape != self._shape:
            self._shape, self._auction, self._calm = shape, None, 0
        return (each.table for each in told if each.shape == shape)

    def _words(self, situation: Situation, table: bytes | None) -> bytes | None:
        """Return what to say; of a leader it tells all the time, and others now and then."""
        tick, leader = situation.tick, None
        if self._leads:
            self.leader.note(tick, situation.position, situation.velocity)
        if self._leads or (tick + self._briefing.index) % PASSED_ON == 0:
            leader = self.leader.news
        if table is None and leader is None:
            return None
        return _encoder.encode(_Told(self._clock.begun(tick), self._shape, Raw(table or _NIL), leader))


def _read(notes: Iterator[Raw]) -> Iterator[_Told]:
    """Return what can be read of notes."""
    for words in notes:
        try:
            yield _decoder.decode(words)
        except UNREADABLE:
            continue


def _is_upright(slots: Array, apart: float) -> bool:
    """Tell whether some places are apart only by their altitudes."""
    if slots.shape[1] < 3 or not slots[:, 2].any():
        return False
    return any(math.dist(one, other) < apart for one, other in itertools.combinations(slots[:, :2].tolist(), 2))
