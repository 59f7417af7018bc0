"""Asks the robots in range about the log. Each is a replica, so any may answer; the leader is the most recent."""

from __future__ import annotations

import math
import secrets
from collections.abc import Callable, Generator
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple, TypeAlias, TypeVar

import msgspec

from swarm_consensus.errors import try_decode
from swarm_consensus.ground_station.client.errors import UnconfirmedError
from swarm_consensus.network.frame import FrameError
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.systems.shared_log.public import (
    FIRST,
    RADIO_ROOM,
    Currency,
    Known,
    LogPage,
    LogQuestion,
    QueriedSection,
    QueryClient,
    Section,
    is_page_signed_by,
    pack_question,
    read_page,
)

AGAIN_S = 0.2  # without a reply, after which the next robot is asked
HEARD_S = 1.5  # for which a robot counts as in range after a frame
PATIENCE_S = 5.0  # without a usable reply
AT_ONCE = 3  # questions; a robot answers 40 per second
_Result = TypeVar("_Result")
_currency_decoder = msgspec.msgpack.Decoder(Currency)
Steps: TypeAlias = Generator[None, None, _Result]  # an operation, which yields until the next poll


class StationPacket(NamedTuple):
    packet: bytes
    robot: int | None = None  # to which a question is addressed; None: an order, for all


@dataclass(slots=True)
class _Barrier:
    """One attempt to learn the commit index."""

    is_over: bool = False
    index: int | None = None  # None if it has failed


class Questions:
    """`ears` has the robots' keys. `send` takes each question, and `clock` returns the time, s."""

    def __init__(self, ears: FrameVerifier, send: Callable[[StationPacket], None], clock: Callable[[], float]) -> None:
        self.ears = ears
        self.patience = PATIENCE_S
        self._send = send
        self._clock = clock
        self.heard: dict[int, float] = {}  # by robot: the time of its last frame
        self._number = secrets.randbelow(FIRST)
        self._replies: dict[int, LogPage | None] = {}  # by the number of a question that is awaited
        self._reader: QueryClient | None = None
        self._is_reading = False  # the board
        self._robot = -1  # that is asked next
        self._asking = 0  # operations
        self._answered = -math.inf  # s
        self._barrier: _Barrier | None = None  # the latest that has begun
        self.is_led = False  # the robot that answered last knows a leader

    @property
    def in_range(self) -> list[int]:
        return sorted(robot for robot, at in self.heard.items() if self._clock() - at <= HEARD_S)

    def wait_for_contact(self) -> Steps[None]:
        """Wait until a robot is in range. Raises `UnconfirmedError` if that takes too long."""
        began = self._clock()
        while not self.in_range:
            self._require(began)
            yield

    def take_page(self, data: bytes) -> None:
        """Handle untrusted bytes."""
        if self._reader is not None:
            self._reader.take_page(data, self._clock())
        try:
            page, signature = read_page(data)
        except FrameError:
            return
        if page.number in self._replies and self._is_signed(page.robot, data, signature):
            self._replies[page.number] = page

    def _is_signed(self, robot: int, data: bytes, signature: bytes) -> bool:
        trust = self.ears.trust
        if trust is None or trust.seal == "none":
            return True
        return robot < len(trust.roster) and is_page_signed_by(data, signature, trust.roster[robot].key, trust.swarm)

    def ask(
        self,
        part: QueriedSection,
        decoder: msgspec.msgpack.Decoder[_Result],
        suits: Callable[[_Result, Known], bool],
        place: int = 0,
        name: str = "",
    ) -> Steps[_Result]:
        """Ask one robot after another until an answer `suits`. Raises `UnconfirmedError` if that takes too long."""
        began = self._clock()
        while self._asking >= AT_ONCE:
            self._require(max(began, self._answered))
            yield
        self._asking, began = self._asking + 1, self._clock()
        try:
            while True:
                self._require(began)
                due = self._clock() + AGAIN_S
                page = yield from self._exchange(LogQuestion(0, self._addressee(), part, place, name, RADIO_ROOM), due)
                found = _section(decoder, page)
                if page is not None and found is not None and suits(found, page.known):
                    self._answered = self._clock()
                    self._follow_leader(page.known)
                    return found
                self._turn()
                while self._clock() < due - 0.5 * AGAIN_S:
                    yield
        finally:
            self._asking -= 1

    def commit_index(self) -> Steps[int]:
        """Return an index that covers each entry committed before this call, as a current leader has confirmed.

        Callers share the next confirmation. Raises `UnconfirmedError` if there is none in time.
        """
        began, earlier = self._clock(), self._barrier
        while (barrier := self._barrier) is earlier or barrier is None or barrier.index is None:
            self._require(began)
            if barrier is None or barrier.is_over:
                yield from self._confirm(began)
            else:
                yield
        return barrier.index

    def _confirm(self, began: float) -> Steps[None]:
        """Ask the leader, or a robot that is in contact with it, until its replica is known to be current."""
        barrier = self._barrier = _Barrier()
        since: dict[int, int] = {}  # by robot, as in its first answer
        try:
            while True:
                self._require(began)
                due, robot = self._clock() + AGAIN_S, self._addressee()
                page = yield from self._exchange(
                    LogQuestion(0, robot, "read", since.get(robot, 0), "", RADIO_ROOM), due
                )
                if page is None or (found := _section(_currency_decoder, page)) is None:
                    self._turn()
                    continue
                self._follow_leader(page.known)
                if found.is_current:
                    barrier.index = page.known.applied
                    return
                since[robot] = found.since
                while self._clock() < due - 0.5 * AGAIN_S:
                    yield
        finally:
            barrier.is_over = True

    def _addressee(self) -> int:
        """Return the robot to ask next; -1 if none is in range."""
        if self._robot not in self.in_range:
            self._turn()
        return self._robot

    def _exchange(self, question: LogQuestion, due: float) -> Steps[LogPage | None]:
        """Send a question, and return its reply; None if there is none by the time `due`, s."""
        number = self._number = self._number + 1
        if question.robot >= 0:
            self._send(StationPacket(pack_question(msgspec.structs.replace(question, number=number)), question.robot))
        self._replies[number] = None
        while self._replies[number] is None and self._clock() < due:
            yield
        if (page := self._replies.pop(number)) is not None:
            self.is_led = page.known.leader is not None
        return page

    def read_board(self, index: int = 0) -> Steps[bytes]:
        """Return the task board's snapshot, which may take many pages. Raises `UnconfirmedError`.

        A copy counts only if it includes the log entry `index`.
        """
        while self._is_reading:
            yield
        self._is_reading, began = True, self._clock()
        try:
            while True:
                self._require(began)
                if (state := (yield from self._read_from_one(index))) is not None:
                    return state
                self._turn()
        finally:
            self._is_reading, self._reader = False, None

    def _read_from_one(self, index: int) -> Steps[bytes | None]:
        """Read the board of the robot that is asked next; return None if that fails."""
        robot, rested = self._addressee(), self._clock() + AGAIN_S
        if robot >= 0:
            accept, first = partial(self._is_signed, robot), secrets.randbelow(FIRST)
            reader = self._reader = QueryClient(robot, "tasks", first, accept, AGAIN_S, RADIO_ROOM)
            while not (reader.done or reader.fault or reader.silence(self._clock()) > HEARD_S):
                if (question := reader.due(self._clock())) is not None:
                    self._send(StationPacket(question, robot))
                yield
            self.is_led = self.is_led if reader.known is None else reader.known.leader is not None
            if reader.done and reader.saved.snapshot.index >= index:
                return reader.state
        while self._clock() < rested:
            yield
        return None

    def _turn(self) -> None:
        robots = self.in_range
        self._robot = next((each for each in robots if each > self._robot), robots[0] if robots else -1)

    def _follow_leader(self, known: Known) -> None:
        if known.leader is None:
            self._turn()
        elif known.leader in self.in_range:
            self._robot = known.leader

    def _require(self, since: float) -> None:
        if self._clock() - since > self.patience:
            raise self.unconfirmed()

    def unconfirmed(self) -> UnconfirmedError:
        """Return the error for a request that has had no result."""
        if not self.in_range:
            return UnconfirmedError("no robot is heard; check the link, the keys and ROS_DOMAIN_ID, and repeat this")
        if not self.is_led:
            return UnconfirmedError("the log has no quorum; repeat this when a majority of its voters is in contact")
        return UnconfirmedError("the log has not confirmed this in time, and may have no quorum; repeat it")


def _section(decoder: msgspec.msgpack.Decoder[_Result], page: LogPage | None) -> _Result | None:
    return try_decode(decoder, page.page.data) if page is not None and isinstance(page.page, Section) else None
