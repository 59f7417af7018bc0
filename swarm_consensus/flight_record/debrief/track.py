"""Each robot's course through a sortie, from its records and others' received frames, and their common timeline."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Enum

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.flight_record.debrief.sorties import RecordedSortie, RecordSpan
from swarm_consensus.flight_record.events import AnyEvent, Booted, Ordered, SessionEnded, SiteTaken, Ticked
from swarm_consensus.flight_record.reader import RecordGap
from swarm_consensus.network.decoded_frame import DecodedFrame, decode_frame_cached
from swarm_consensus.network.frame import FrameError, unpack_ids
from swarm_consensus.network.seal import inside
from swarm_consensus.robot.messages import LifeState, Status
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.rotation import rotate
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

_OWN_S = 0.5  # how long a tick of the robot's own record stays valid
_HEARD_S = 1.5  # the same for a frame, which may be lost several times in a row
_FARTHEST = 1e7  # m or m/s; larger odometry is no estimate
_LEVEL = (0.0, 0.0, 0.0, 1.0)
_AHEAD_S = 0.25  # the longest extrapolation of a position
_IN_BAND = (LifeState.IN_SWARM, LifeState.RETURNING)


@dataclass(frozen=True, slots=True)
class Provenance:
    """An observation in each `TickRecord` of a real sortie: what is known of each robot, and from where."""

    sources: tuple[PositionSource, ...]
    news: tuple[tuple[int, str], ...]  # robot, and what happened to its node or its record


class Timeline:
    """The ticks of a sortie, counted from 0.

    In each `TickRecord`, ``truth`` holds the robots' estimates, and a robot is ``alive`` while its position is known.
    Otherwise it stays where it was last. It is ``carried`` at a tick at which the source of its position changes.
    ``measured``, ``command`` and ``charge`` are NaN where a robot's own record has none.
    """

    def __init__(self, sortie: RecordedSortie, robots: Sequence[PlacedRobot]) -> None:
        self._sortie, records = sortie, sortie.shown
        self.tracks = [
            RobotTrack([each for each in records if each.session.header.robot == robot.name], sortie.first, sortie.rate)
            for robot in robots
        ]
        self._drones = [row for row, robot in enumerate(robots) if robot.model.dims == 3]
        self._states = np.array([[*robot.position, 0.0, 0.0, 0.0, 1.0, *[0.0] * 6] for robot in robots])
        self._sources = (PositionSource.NONE,) * len(robots)
        self._charge = np.full(len(robots), np.nan)

    def __iter__(self) -> Iterator[TickRecord]:
        for tick in range(self._sortie.first, self._sortie.last + 1):
            for track in self.tracks:
                track.advance(tick)
            yield self._record(tick, self._deliveries(tick))

    def _deliveries(self, tick: int) -> NDArray[np.intp]:
        """Give each track its frames that others received, and return their senders and receivers, shape (2, k)."""
        pairs = []
        for receiver, track in enumerate(self.tracks):
            for frame in map(frame_in, () if track.ticked is None else track.ticked.input.frames):
                if frame is None or frame.sender >= len(self.tracks):
                    continue
                if self.tracks[frame.sender].hear(frame, tick):
                    pairs.append((frame.sender, receiver))
                    if not self.tracks[frame.sender].is_recorded(tick):  # what it receives is unknown
                        pairs.append((receiver, frame.sender))
        return np.array(pairs, dtype=np.intp).reshape(-1, 2).T

    def _record(self, tick: int, passed: NDArray[np.intp]) -> TickRecord:
        before, statuses = self._sources, tuple(track.status for track in self.tracks)
        truth = self._estimate(tick)
        measured, command = self._own()
        news = tuple((row, text) for row, track in enumerate(self.tracks) for text in track.news)
        return TickRecord(
            tick=tick - self._sortie.first,
            time=(tick - self._sortie.first) / self._sortie.rate,
            truth=truth,
            odometry=tuple(track.ticked.input.odometry if track.ticked else None for track in self.tracks),
            command=command,
            alive=np.array([source is not PositionSource.NONE for source in self._sources]),
            held=tuple(track.held for track in self.tracks),
            status=statuses,
            radio={},
            observations=(Provenance(self._sources, news),),
            charge=None if np.isnan(self._charge).all() else self._charge.copy(),
            measured=measured,
            passed=passed,
            may_land=frozenset(
                row for row in self._drones if (status := statuses[row]) is None or status.state not in _IN_BAND
            ),
            carried=frozenset(row for row, source in enumerate(self._sources) if source is not before[row]),
        )

    def _estimate(self, tick: int) -> Truth:
        """Return the robots' states at a tick, with velocities in the world frame."""
        self._sources, samples = zip(*[track.sample(tick) for track in self.tracks], strict=True)
        states, ages = self._states.copy(), np.zeros((len(samples), 1))
        states[:, 7:] = 0.0
        for row, sample in enumerate(samples):
            if sample is not None:
                states[row], ages[row] = sample.state, min((tick - sample.tick) / self._sortie.rate, _AHEAD_S)
        states[:, 7:10], states[:, 10:] = rotate(states[:, 3:7], np.array((states[:, 7:10], states[:, 10:])))
        states[:, :3] += ages * states[:, 7:10]
        self._states = states
        return Truth.of(states)

    def _own(self) -> tuple[Array, Array]:
        """Return the odometry, (n, 13), and the commands, (n, 4), in the robots' records, and update their charges."""
        measured, commands = np.full((len(self.tracks), 13), np.nan), np.full((len(self.tracks), 4), np.nan)
        for row, track in enumerate(self.tracks):
            if track.status is None:
                self._charge[row] = np.nan
            if track.ticked is None:
                continue
            given, command = track.ticked.input, track.ticked.command
            if (own := given.odometry) is not None:
                measured[row] = np.concatenate((own.position, own.orientation, own.velocity, own.angular_velocity))
            if command is not None:
                commands[row] = (*command.linear, command.yaw_rate)
            self._charge[row] = np.nan if given.charge is None else given.charge
        return measured, commands


class PositionSource(Enum):
    """Where a robot's position comes from."""

    NONE = 0
    FRAMES = 1  # the setpoint in its frames
    ODOMETRY = 2


@dataclass(frozen=True, slots=True)
class Sample:
    """A position estimate."""

    tick: int  # at which it is valid
    state: Array  # (13,) position, orientation, and linear and angular velocity; see `RobotTrack.sample` for the frame


def frame_in(packet: bytes) -> DecodedFrame | None:
    """Return the frame in a packet without authenticating it; None for any other packet."""
    try:
        return decode_frame_cached(inside(packet))
    except FrameError:
        return None


class RobotTrack:
    """Steps through the records of one robot, from the tick `first` on. `rate` is in ticks per second.

    Attributes
    ----------
    ticked : Ticked or None
        The present tick in its record.
    status : Status or None
        The latest, while the record goes on. The ticks of its orders count from `first`.
    held : frozenset of int
        The maintained links in its latest frame.
    news : list of str
        What happened to the node or its record at the present tick.
    site : SiteTaken or None
        The version of the site that it works with, unless that is the one of its folder.
    """

    def __init__(self, records: Sequence[RecordSpan], first: int, rate: int) -> None:
        self.ticked: Ticked | None = None
        self.status: Status | None = None
        self.held: frozenset[int] = frozenset()
        self.news: list[str] = []
        self.site: SiteTaken | None = None
        self.gaps: list[str] = []  # why parts of the record are missing
        self._first, self._rate = first, rate
        self._events = _timed(sorted(records, key=lambda each: each.first))
        self._next = next(self._events, None)
        self._recorded = -rate  # the latest tick in its record
        self._own: Sample | None = None
        self._frame: DecodedFrame | None = None

    def advance(self, tick: int) -> None:
        """Read the record up to a tick."""
        self.ticked, self.news = None, []
        while self._next is not None and self._next[0] <= tick:
            (at, event), self._next = self._next, next(self._events, None)
            if isinstance(event, Ticked):
                if at > self._recorded and at >= self._first - self._rate:
                    self._take(event)
                    self.ticked = event if at == tick else None
            elif isinstance(event, SiteTaken):
                self.site = event
            elif at >= self._first:
                self._note(event)
        if not self.is_recorded(tick):
            self.status = None

    def is_recorded(self, tick: int) -> bool:
        """Return whether its own record covers the present tick, apart from a few that the node skipped."""
        return tick - self._recorded <= _OWN_S * self._rate

    def hear(self, frame: DecodedFrame, tick: int) -> bool:
        """Take one of its frames, and return whether that is recent enough to be of this sortie."""
        if abs(int(frame.tick) - tick) > _HEARD_S * self._rate:
            return False
        if self._frame is None or frame.tick > self._frame.tick:
            if self._frame is None or frame.held != self._frame.held:
                self.held = unpack_ids(frame.held)
            self._frame = frame
        return True

    def sample(self, tick: int) -> tuple[PositionSource, Sample | None]:
        """Return the best estimate at the present tick. Odometry has velocities in the body frame; a frame is level."""
        own, frame, valid = self._own, self._frame, _OWN_S * self._rate
        if own is not None and tick - own.tick <= valid:
            return PositionSource.ODOMETRY, own
        if frame is None:
            return PositionSource.NONE, None
        sent = int(frame.tick)
        ends_with_record = own is not None and sent - own.tick < valid / 2
        if ends_with_record or tick - sent > _HEARD_S * self._rate:
            return PositionSource.NONE, None
        return PositionSource.FRAMES, Sample(sent, np.array([*frame.position, *_LEVEL, *frame.velocity, 0.0, 0.0, 0.0]))

    def _take(self, event: Ticked) -> None:
        self._recorded, odometry = event.input.tick, event.input.odometry
        if odometry is not None:
            parts = odometry.position, odometry.orientation, odometry.velocity, odometry.angular_velocity
            state = np.concatenate(parts)
            if np.abs(state).max() < _FARTHEST:
                self._own = Sample(odometry.tick, state)
        if (frame := frame_in(event.frame)) is not None:
            self.hear(frame, self._recorded)
        if event.status is not None:
            self.status = _rebased(event.status, self._first)
        if self.status is not None and (law := event.law or self.status.law) is not None and law.is_users:
            self.status = replace(self.status, law=event.law)
        if event.error:
            self.news.append(f"its tick raised {event.error}")

    def _note(self, event: AnyEvent | RecordGap | None) -> None:
        if event is None:
            self.news.append("its record ends without a shutdown")
        elif isinstance(event, RecordGap):
            self.news.append("its record has a gap")
            self.gaps = [*self.gaps[:2], event.why]
        elif isinstance(event, Booted):
            self.news.append("its node starts")
        elif isinstance(event, SessionEnded):
            self.news.append("its node shuts down" if event.clean else "its node ends without leaving the swarm")
        elif isinstance(event, Ordered) and event.order != "leave":
            self.news.append(f"local order {event.order}")


def _timed(records: Sequence[RecordSpan]) -> Iterator[tuple[int, AnyEvent | RecordGap | None]]:
    """Yield the events of some records, each with the latest tick before it, and None where a node was killed."""
    for record in records:
        tick: int | None = None
        before: list[AnyEvent | RecordGap] = []  # what directly precedes the first tick
        is_closed = False
        for event in record.session.events():
            if isinstance(event, Ticked):
                if tick is None and event.input.tick != record.first:
                    before = []
                    continue
                if not record.first <= event.input.tick <= record.last:
                    is_closed = True  # the session goes on after a long gap
                    break
                tick = event.input.tick
                yield from ((tick, each) for each in before)
                before = []
            if tick is None:
                before = [*before[-9:], event]
            else:
                is_closed = is_closed or isinstance(event, SessionEnded)
                yield tick, event
        if not is_closed:
            yield record.last, None


def _rebased(status: Status, first: int) -> Status:
    if status.orders is not None and status.orders.obeyed:
        obeyed = tuple(replace(order, tick=order.tick - first) for order in status.orders.obeyed)
        status.orders = replace(status.orders, obeyed=obeyed)
    return status
