"""The current slots of a formation, and their assignment to robots.

Slots are assigned by an `Auction` whose tables are sent as notes. A robot's benefit for slot j is 2 (x - m).s_j, where
x is its initial position and m the swarm's initial centroid. Up to terms that do not affect the assignment, this is
minus the squared distance to the slot for any centre. The robots therefore need not agree on a centre first, and the
initial prices are close to the final ones.

At a scheduled change of shape each robot starts a new auction by its own clock. Tables carry the number of their shape,
so that late tables of another shape are ignored.
"""

from __future__ import annotations

import itertools
import math
from bisect import bisect_right
from collections.abc import Iterator
from typing import Annotated

import msgspec
import numpy as np
from msgspec import Meta, Raw
from numpy.typing import NDArray

from swarm_consensus.errors import try_decode
from swarm_consensus.motion.allocation.auction import Auction
from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.utilities.arrays import Array, length

UNIT = 0.01  # m^2, of benefits and prices
STEP = 20  # units; the total squared distance is within 0.2 m^2 per robot of the optimum
CALM = 20  # ticks without a change, after which the table is sent only once in this many ticks
PATIENCE = 40  # ticks for which a slot must be free before a spare robot takes it
ASIDE = 1.5  # distance of waiting spare robots from the formation, in multiples of twice the clearance
_NEAR = 1e-3  # m
_MOST = 1e9  # units; benefits are clipped so that they fit into an integer on any machine
_PART = 125  # bids per message that also carries the leader's state
_SLACK = 0.1  # m, tolerance on twice the clearance when slots are tested for horizontal separation
HORIZON_S = 1.0  # s, extrapolation horizon, after which the leader is assumed to have stopped
RELAY_TICKS = 4  # ticks between relays by a follower; the leader sends at every tick
_EARLY = 2  # ticks of tolerated clock skew
_MM = 1000.0
_Millimetres = Annotated[int, Meta(ge=-(2**31), le=2**31)]
_Triple = Annotated[tuple[_Millimetres, ...], Meta(min_length=2, max_length=3)]
LATEST = 1e8  # s: a clock beyond this counts from 1970, not from the start of the mission


class MissionClock:
    """Agreement on the start time of the mission, which survives a robot's restart.

    In simulation, ticks count from the start of the mission. With wall-clock ticks, the mission starts when the first
    robot's behaviour is first called. Robots exchange their start ticks and keep the minimum, so all converge to one
    value and a restarted robot learns it from the others.

    One robot's estimate of the start tick. `period` is the duration of a tick, s.
    """

    def __init__(self, period: float) -> None:
        self._latest = round(LATEST / period)  # tick
        self._begun: int | None = None

    def begun(self, tick: int) -> int:
        """Return the earliest known start tick, given the current tick."""
        if self._begun is None:
            self._begun = tick if tick > self._latest else 0
        return self._begun

    def merge(self, begun: int, tick: int) -> None:
        """Merge the start tick reported by another robot."""
        if self._latest < begun < self.begun(tick):
            self._begun = begun


class LeaderState(msgspec.Struct, array_like=True, frozen=True):
    """The leader's state at a tick, with two coordinates for a ground robot."""

    tick: int
    place: _Triple  # mm
    velocity: _Triple  # mm/s


class LeaderTrack:
    """One robot's estimate of the leader's state. `period` is the duration of a tick, s.

    Beacons give the position of a robot out of radio range, but neither its velocity nor the age of the data. Without
    both, a follower would lag by the distance that the leader has travelled since.
    """

    def __init__(self, period: float) -> None:
        self._period = period
        self.latest: LeaderState | None = None

    def note(self, tick: int, place: Array, velocity: Array) -> None:
        """Record the state of this robot as the leader, (d,) m and m/s."""
        self.latest = LeaderState(tick, _whole(place), _whole(velocity))

    def receive(self, update: LeaderState | None, tick: int) -> None:
        """Store a received update if it is valid and newer."""
        if update is None or len(update.place) != len(update.velocity) or update.tick > tick + _EARLY:
            return
        if self.latest is None or update.tick > self.latest.tick:
            self.latest = update

    def at(self, tick: int) -> tuple[Array, Array] | None:
        """Return the leader's position and velocity at a tick, (d,) m and m/s; None before the first update."""
        if self.latest is None:
            return None
        place, velocity = np.array(self.latest.place) / _MM, np.array(self.latest.velocity) / _MM
        age = (tick - self.latest.tick) * self._period
        return (place + HORIZON_S * velocity, 0.0 * velocity) if age > HORIZON_S else (place + age * velocity, velocity)


def _whole(metres: Array) -> tuple[int, ...]:
    return tuple(np.rint(metres * _MM).astype(int).tolist())


class _FormationNote(msgspec.Struct, array_like=True, frozen=True):
    """The note of a formation that changes shape or has a leader."""

    begun: int  # start tick of the mission
    shape: int  # number of the shape that the table belongs to
    table: Raw  # or nil
    leader: LeaderState | None


_NIL = b"\xc0"
_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(_FormationNote)


class Places:
    """One robot's view of the slot assignment."""

    def __init__(self, briefing: Briefing) -> None:
        task, dims = briefing.task, briefing.dims
        self._briefing = briefing
        self._shapes = [task.slots[:, :dims], *[shape.slots[:, :dims] for shape in task.shapes]]
        self._changes = [round(shape.at / briefing.period) for shape in task.shapes]  # ticks since the mission started
        self._is_plain = task.centre is None and not task.shapes
        self._clock, self._shape = MissionClock(briefing.period), 0
        self._auction: Auction | None = None
        self._calm = 0  # ticks since a received table last differed
        self._free = 0  # ticks for which some slot has had no live holder
        self.leader = LeaderTrack(briefing.period)
        self._enrol(briefing.count)

    def _enrol(self, count: int) -> None:
        """Set the size of the roster. A robot that is added to a full formation is a spare."""
        task, own = self._briefing.task, self._briefing.index
        bidders = [robot for robot in range(count) if robot not in (task.centre, *task.idle)]
        self._count = count
        self.has_spares = len(bidders) > len(task.slots)  # more robots than slots
        self._rank = bidders.index(own) if own in bidders else 0

    @property
    def slots(self) -> Array:
        """The current slots relative to the centre, shape (m, d), m."""
        return self._shapes[self._shape]

    @property
    def own(self) -> int | None:
        """The slot that this robot believes it holds."""
        return None if self._auction is None else self._auction.slot

    @property
    def taken(self) -> NDArray[np.intp]:
        """The slot of each robot, shape (n,); -1 if unknown."""
        taken = np.full(self._count, -1)
        if self._auction is not None:
            sold = np.flatnonzero(self._auction.bidders < len(taken))
            taken[self._auction.bidders[sold]] = sold
        return taken

    def trade(self, situation: Situation) -> bytes | None:
        """Merge tables, bid, and return the note to send: each tick until convergence, then rarely for late joiners."""
        if situation.count > self._count:
            self._enrol(situation.count)
        tables = [payload for _, payload in situation.notes] if self._is_plain else [*self._receive(situation)]
        auction = self._open(situation) if self._auction is None else self._auction
        before = auction.slot
        differed = [auction.merge(payload) for payload in tables]
        slot = before if self._leads or self._stays else self._bid(auction, situation)
        self._calm = 0 if any(differed) or slot != before else self._calm + 1
        sends = self._calm < CALM or (situation.tick + self._briefing.index) % CALM == 0
        table = auction.encode() if sends else None
        return table if self._is_plain else self._encode_note(situation, table)

    def _bid(self, auction: Auction, situation: Situation) -> int | None:
        """Bid for a slot. A spare robot (one with a high index) takes only a slot that has been free for a while."""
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
        """Return where a spare robot waits, (d,) m: outside the formation, on the robot's side.

        `centre` is the centre of the formation, (d,) m. If it is None, it is fitted to the other robots' positions.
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
        return self._briefing.index in self._briefing.task.idle

    def _open(self, situation: Situation) -> Auction:
        """Start an auction from the current positions."""
        slots, apart = self.slots, 2.0 * self._briefing.clearance - _SLACK
        middle = situation.offset.sum(axis=0) / (1 + len(situation.offset))  # position relative to the centroid
        if not _is_upright(slots, apart):
            middle[2:] = 0.0  # ignore altitude, since ground robots cannot climb
        shifted = slots - slots.mean(axis=0)
        benefits = np.clip(2.0 * shifted @ middle / UNIT, -_MOST, _MOST)
        part = {} if self._is_plain else {"part": _PART}
        self._auction = Auction(self._briefing.index, np.rint(benefits).astype(np.int64), STEP, **part)
        return self._auction

    def _receive(self, situation: Situation) -> Iterator[Raw]:
        """Update the clock, the leader and the shape from the notes, and return the tables of the current shape."""
        decoded = [note for _, payload in situation.notes if (note := try_decode(_decoder, payload)) is not None]
        for each in decoded:
            self._clock.merge(each.begun, situation.tick)
            self.leader.receive(each.leader, situation.tick)
        shape = bisect_right(self._changes, situation.tick - self._clock.begun(situation.tick))
        if shape != self._shape:
            self._shape, self._auction, self._calm = shape, None, 0
        return (each.table for each in decoded if each.shape == shape)

    def _encode_note(self, situation: Situation, table: bytes | None) -> bytes | None:
        """Encode the note.

        The leader's state is included by the leader at every tick, and by followers periodically.
        """
        tick, leader = situation.tick, None
        if self._leads:
            self.leader.note(tick, situation.position, situation.velocity)
        if self._leads or (tick + self._briefing.index) % RELAY_TICKS == 0:
            leader = self.leader.latest
        if table is None and leader is None:
            return None
        return _encoder.encode(_FormationNote(self._clock.begun(tick), self._shape, Raw(table or _NIL), leader))


def _is_upright(slots: Array, apart: float) -> bool:
    """Return whether some slots are separated only by altitude."""
    if slots.shape[1] < 3 or not slots[:, 2].any():
        return False
    return any(math.dist(one, other) < apart for one, other in itertools.combinations(slots[:, :2].tolist(), 2))
