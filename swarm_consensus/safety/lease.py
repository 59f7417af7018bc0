"""The motion lease: a robot moves only while a quorum confirms that it is heard.

The others treat a lost robot as stationary, so it must stop even if it still receives them. Each frame therefore has an
*echo*, from which its receivers draw two conclusions. L is `lost_after`. Proof: docs/specification/connectivity.md.

- *Grants.* Robot k grants robot i the tick g by showing that it knows i was alive at g. Robot i moves at tick t only
  if a quorum has granted t - L or later. After a lapse it waits for L.
- *Reports.* Robot k reports the robots that are *silent* for it. Robot j treats i as stationary only if a quorum has
  reported it silent more than L after its last sign of life, and less than L ago.

Two quorums share a robot, so both cannot hold at once. Reports travel with the relayed states and link advertisements
of their authors, and take no space while no robot is silent.

A restarted robot has forgotten its grants, none of which is later than its start. Its report therefore counts only
from L after the start. It also *doubts* each robot of which it has no sign of life as new as the grants that it may
have given. Only a quorum without doubt shows that a stationary robot has stopped near its last known state.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

import msgspec
from librt.vecs import append, vec
from msgspec import Raw
from mypy_extensions import i64

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.decoded_frame import DecodedFrame, note
from swarm_consensus.network.frame import EchoNote
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.known_places import FOR_EVER, NEVER

TOPIC: Final = "echo"
# The authors of reports beyond these two limits count as unknown.
_BUDGET: Final = 260  # bytes for the different reports in one echo
_NAMED: Final = 50  # running robots that they name
_WORD: Final = 60  # bits
_UNKNOWN: Final = -1  # in place of a report; it has every bit set, so it grants nothing


_encoder: Final = msgspec.msgpack.Encoder()
_decoder: Final = msgspec.msgpack.Decoder(EchoNote)


class Echo:
    """A decoded `EchoNote`. A frame without a valid one, such as that of an older release, grants nothing."""

    def __init__(self, payload: Raw | None) -> None:
        self.count: i64 = 0
        self.age: i64 = 0
        self.heard = b""
        self.unknown = _UNKNOWN
        self.reports: list[tuple[int, int, int]] = []  # authors, their silent robots, and those that they doubt
        self.silent: tuple[tuple[int, int], ...] = ()
        try:
            said = _decoder.decode(payload or b"")
        except UNREADABLE:
            return
        self.count = said.count
        self.age = said.age
        self.heard = said.heard
        self.unknown = _bits(said.unknown)
        self.silent = said.silent
        for number, (authors, silent) in enumerate(said.reports):
            doubts = said.doubts[number] if number < len(said.doubts) else None
            self.reports.append((_bits(authors), _bits(silent), _UNKNOWN if doubts is None else _bits(doubts)))

    def report_of(self, robot: int) -> int:
        """Return the bitmap of the robots that are silent for this one."""
        for authors, silent, _ in self.reports:
            if authors >> robot & 1:
                return silent
        return _UNKNOWN if self.unknown and self.unknown >> robot & 1 else 0

    def doubts_of(self, robot: int) -> int:
        """Return the bitmap of the robots that this one doubts; unknown if its report does not count."""
        for authors, _, doubts in self.reports:
            if authors >> robot & 1:
                return doubts
        return _UNKNOWN


_NO_ECHO: Final = Echo(None)


class Lease:
    """One robot's grants and reports. `is_quorum` judges a bitmap of robots, and `running` returns one."""

    def __init__(self, config: SafetyConfig, is_quorum: Callable[[int], bool], running: Callable[[], int]) -> None:
        count = len(config.roster)
        self._own: int = config.index
        self._is_quorum = is_quorum
        self._running = running
        self._epoch: i64 = config.max_age
        self._length: i64 = config.lost_after
        self._silence: i64 = (self._length - self._epoch) // 2  # half for the way to an author, half for the way back
        # ticks, by robot index; this robot's own are FOR_EVER
        self.last: vec[i64] = vec[i64]([NEVER] * count)  # of its last sign of life
        self.granted: vec[i64] = vec[i64]([0] * count)  # that it has granted this robot
        self.forgotten: vec[i64] = vec[i64]([0] * count)  # newest that this robot may have granted it before its start
        self._reported: vec[i64] = vec[i64]([NEVER] * count)  # at or after which it made its newest report
        self.last[self._own] = self._reported[self._own] = FOR_EVER
        self._reports = [0] * count  # those reports
        self._doubts = [_UNKNOWN] * count  # and their doubts
        self.withheld = 0  # bitmap of the robots that get no grant, because the disk says that they are silent
        self._boot: i64 = 0  # tick at which this robot was switched on
        self._newest: i64 = 0  # tick of the newest frame
        self._echo = _NO_ECHO  # of the frame that is being read

    def switch_on(self, tick: i64) -> None:
        """Begin with a lease, which the admission protocol keeps the robot from using before it is heard."""
        self._boot = tick
        for robot in range(len(self.granted)):
            self.granted[robot] = FOR_EVER if robot == self._own else tick
            self.forgotten[robot] = tick

    def grow(self) -> None:
        self.last = append(self.last, NEVER)
        self._reported = append(self._reported, NEVER)
        self.granted = append(self.granted, NEVER)
        self.forgotten = append(self.forgotten, self._boot)
        self._reports = [_UNKNOWN] * len(self.last)  # they say nothing of the new robot
        self._doubts = [_UNKNOWN] * len(self.last)

    def hear(self, frame: DecodedFrame) -> None:
        """Read the echo of a frame. Then call `note_alive` for the states and advertisements in it."""
        echo = _NO_ECHO
        for remark in frame.remarks:
            if remark.topic == TOPIC:
                echo = remark.meaning = remark.meaning or Echo(remark.words)  # once for all receivers in this process
                break
        self._echo, sender = echo if echo.count == len(self.last) else _NO_ECHO, frame.sender
        self._newest = max(self._newest, frame.tick)
        if self._own >> 3 < len(echo.heard) and echo.heard[self._own >> 3] >> (self._own & 7) & 1:
            self.granted[sender] = max(self.granted[sender], frame.tick - echo.age)
        for robot, age in echo.silent:
            if robot < len(self.last):
                self.last[robot] = max(self.last[robot], frame.tick - age)
        self.note_alive(sender, frame.tick)

    def note_alive(self, robot: i64, tick: i64) -> None:
        """Note that the frame shows a robot alive at a tick, and take its report from the frame's echo."""
        self.last[robot] = max(self.last[robot], tick)
        if tick > self._reported[robot] or (tick == self._reported[robot] and self._reports[robot] == _UNKNOWN):
            report = self._reports[robot] = self._echo.report_of(int(robot))
            self._doubts[robot] = self._echo.doubts_of(int(robot)) if report else _UNKNOWN
            self._reported[robot] = tick
            if not report >> self._own & 1:
                self.granted[robot] = max(self.granted[robot], self._silent_before(tick))

    def presume_alive(self, robot: i64, at: i64, tick: i64) -> None:
        """Date a robot's last sign of life no earlier than `at`. That waits until it can grant the robot no motion."""
        if tick > at + 1 + 2 * self._length:
            self.last[robot] = max(self.last[robot], at)

    def _silent_before(self, tick: i64) -> i64:
        """Return the oldest sign of life that a report at this tick accepts. Advertisements come once per epoch."""
        return tick - tick % self._epoch - self._silence

    def is_granted(self, tick: i64) -> bool:
        """Return whether a quorum knows that this robot was alive at this tick or later."""
        return self._is_quorum(bits_from(self.granted, tick))

    def is_granted_by(self, robot: int, tick: i64) -> bool:
        """Return whether one robot knows that, or else a quorum."""
        return self.granted[robot] >= tick or self.is_granted(tick)

    def witnesses(self, robot: int, since: i64, is_sure: bool = True) -> int:
        """Return who has reported a robot silent at or after a tick, and after its lease must have ended.

        With `is_sure`, those that doubt it are left out.
        """
        last = self.last[robot]
        found = 0 if is_sure and last < self.forgotten[robot] else 1 << self._own
        oldest = max(since, max(last, self._boot) + self._length + 2)  # this robot may have granted it until its start
        for other in range(len(self._reports)):
            report, doubts = self._reports[other], self._doubts[other]
            is_valid = self._reported[other] >= oldest and report > 0 and doubts != _UNKNOWN
            if is_valid and report >> robot & 1 and not (is_sure and doubts >> robot & 1):
                found |= 1 << other
        return found

    def is_stationary(self, robot: int, tick: i64) -> bool:
        """Return whether a lost robot's lease has certainly lapsed, and it cannot move again before this tick ends."""
        return self._is_quorum(self.witnesses(robot, tick - self._length + 2, False))

    def is_located(self, robot: int, tick: i64) -> bool:
        """Return whether it is stationary, and no quorum has granted it a tick after its last sign of life."""
        return self._is_quorum(self.witnesses(robot, tick - self._length + 2))

    def echo(self, tick: i64) -> tuple[Raw, ...]:
        """Return the echo for the frame with this tick."""
        # Alternately: heard with the last two frames, for a prompt grant, and within `max_age`, for a reliable one.
        age = min(max(tick - self._newest, 0) + 1, self._epoch) if tick % 2 else self._epoch
        count, heard = len(self._reports), _bitmap(bits_from(self.last, tick - age) & ~self.withheld)
        self._make_report(tick)
        if not any(self._reports):
            return note(TOPIC, _encoder.encode((count, age, heard)))
        return note(TOPIC, _encoder.encode((count, age, heard, *self._relayed_reports(tick))))

    def _make_report(self, tick: i64) -> None:
        count, own = len(self._reports), self._own
        audible = bits_from(self.last, max(self._silent_before(tick), 0)) & ~self.withheld
        silent = self._reports[own] = ((1 << count) - 1) & ~audible if self._is_quorum(audible) else _UNKNOWN
        self._doubts[own] = _UNKNOWN
        if silent > 0 and tick >= self._boot + self._length + 2:
            self._doubts[own] = 0
            for robot in range(count):
                if silent >> robot & 1 and self.last[robot] < self.forgotten[robot]:
                    self._doubts[own] |= 1 << robot

    def _relayed_reports(self, tick: i64) -> tuple[object, ...]:
        """Return the last four fields of an `EchoNote`."""
        count, own = len(self._reports), self._own
        groups = {(self._reports[own], self._doubts[own]): 0}
        for robot, report in enumerate(self._reports):
            key = (report, self._doubts[robot])
            groups[key] = groups.get(key, 0) | 1 << robot
        unknown, named, running, left = 0, 0, self._running(), _BUDGET
        reports: list[tuple[bytes, bytes]] = []
        doubts: list[bytes | None] = []
        for (report, doubted), authors in sorted(groups.items(), key=_size, reverse=True):
            size = 7 + 2 * ((count + 7) // 8) + (doubted.bit_length() + 7) // 8  # three bitmaps
            if report > 0 and size <= left and ((named | report) & running).bit_count() <= _NAMED:
                named |= report
                left -= size
                reports.append((_bitmap(authors), _bitmap(report)))
                doubts.append(None if doubted == _UNKNOWN else _bitmap(doubted))
            elif report:
                unknown |= authors
        robots = [robot for robot in range(count) if (named & running) >> robot & 1 and self.last[robot] >= 0]
        return _bitmap(unknown), reports, [(robot, max(tick - self.last[robot], 0)) for robot in robots], doubts


def bits_from(ticks: vec[i64], oldest: i64) -> int:
    """Return the bitmap of the robots whose tick is at least `oldest`."""
    bits = 0
    word: i64 = 0  # collects bits without allocating a long integer for each
    robot: i64 = len(ticks)
    while robot:
        robot -= 1
        word = 2 * word + (1 if ticks[robot] >= oldest else 0)
        if robot % _WORD == 0:
            bits = bits << _WORD | int(word)
            word = 0
    return bits


def _size(group: tuple[tuple[int, int], int]) -> int:
    return group[1].bit_count()


def _bits(bitmap: bytes) -> int:
    return int.from_bytes(bitmap, "little")


def _bitmap(bits: int) -> bytes:
    return bits.to_bytes((bits.bit_length() + 7) // 8, "little")
