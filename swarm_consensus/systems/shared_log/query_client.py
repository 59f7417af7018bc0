"""Client that reads a running robot's log or journal page by page over an unreliable network.

It is a state machine without I/O: `due` returns the request to send and `take_page` handles a reply. The result is what
the robot's disk held at one moment, as in a run folder.

The log may grow, be truncated or be compacted during the read. Each page carries the term of the preceding entry. If
that differs from the local copy, an uncommitted suffix was replaced, and the client requests it again.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import Literal, TypeAlias

from swarm_consensus.agreement.raft.messages import Chunk, Entry, Saved, Snapshot, Vote
from swarm_consensus.agreement.raft.replication import Incoming
from swarm_consensus.network.frame import FrameError
from swarm_consensus.systems.shared_log.queries import (
    ROOM,
    Entries,
    Known,
    Lines,
    LogPage,
    LogQuestion,
    QueriedSection,
    pack_question,
    read_page,
)

AGAIN_S = 0.5  # retransmission timeout
LAST = 2**53  # largest position in a request
RESTARTS = 8  # restarts after which the log is considered to change too fast

Wanted: TypeAlias = Literal["log", "journal", "tasks"]


class QueryClient:
    """Queries one robot.

    Parameters
    ----------
    robot
        Robot index.
    wanted
        The log with its snapshot, the journal, or the present state of the named state machine.
    number
        First request number, random between 0 and 2^52 so that replies to other clients do not match.
    accept
        Verifies a received page and its signature.
    again
        Retransmission timeout, s.
    room
        Most bytes of a state machine in one page.
    """

    def __init__(
        self,
        robot: int,
        wanted: Wanted,
        number: int,
        accept: Callable[[bytes, bytes], bool],
        again: float = AGAIN_S,
        room: int = ROOM,
    ) -> None:
        self.done = False
        self.fault = ""  # why the query has failed, or ''
        self.known: Known | None = None  # state of the log in the latest page
        self.lines: list[bytes] = []  # of the journal
        self.state = b""  # of the state machine
        self.refused: Counter[str] = Counter()  # rejected pages, by cause
        self.room = room  # may change between two requests
        self.sent = 0  # requests, including retransmissions
        self._robot, self._number, self._accept, self._again = robot, number, accept, again
        self._first: QueriedSection = "state" if wanted == "log" else wanted
        self._part: QueriedSection = self._first
        self._place = 0
        self._last_sent: float | None = None  # when the current request was last sent
        self._alive: float | None = None  # time of the latest page, or of the first request
        self._incoming = Incoming()
        self._snapshot: Snapshot | None = None
        self._entries: list[Entry] = []
        self._committed = 0  # index up to which the local copy is committed
        self._restarts = 0

    @property
    def saved(self) -> Saved:
        """The robot's stored log; available once `done` is set."""
        if self._snapshot is None or self.known is None:
            raise RuntimeError("the log was not read")
        return Saved(Vote(self.known.term), self._snapshot, tuple(self._entries))

    def due(self, now: float) -> bytes | None:
        """Return the request to send at monotonic time `now`, s, or None."""
        if self.done or self.fault or (self._last_sent is not None and now - self._last_sent < self._again):
            return None
        self._last_sent = now
        self._alive = now if self._alive is None else self._alive
        self.sent += 1
        return pack_question(LogQuestion(self._number, self._robot, self._part, self._place, room=self.room))

    def silence(self, now: float) -> float:
        """Return the time since the last accepted page, s."""
        return 0.0 if self._alive is None else now - self._alive

    def take_page(self, data: bytes, now: float) -> None:
        """Handle untrusted bytes: accept a valid page, or count the rejection."""
        if self.done or self.fault:
            return
        try:
            reply, signature = read_page(data)
        except FrameError as error:
            self.refused[error.reason] += 1
            return
        if reply.number != self._number:
            self.refused["late"] += 1  # or meant for another client
        elif not self._accept(data, signature):
            self.refused["forged" if signature else "unsigned"] += 1
        elif reply.robot != self._robot:
            self.refused["stranger"] += 1
        elif not self._fits(reply):
            self.refused["value"] += 1
        else:
            self.known, self._alive, self._last_sent = reply.known, now, None
            self._number += 1
            self._take(reply)

    def _fits(self, reply: LogPage) -> bool:
        """Return whether a page has the requested kind and position."""
        if self._part not in ("log", "journal"):
            return isinstance(reply.page, Chunk) and reply.page.offset == self._place
        return isinstance(reply.page, Entries if self._part == "log" else Lines)

    def _take(self, reply: LogPage) -> None:
        if isinstance(reply.page, Lines):
            self._take_lines(reply.page)
        elif isinstance(reply.page, Chunk):
            self._take_piece(reply.page)
        elif isinstance(reply.page, Entries):
            self._take_entries(reply.page, reply.known)

    def _take_lines(self, page: Lines) -> None:
        if page.size < len(self.lines):  # the robot has opened a new segment
            self.lines = []
            self._ask("journal", 0, True)
            return
        self.lines += page.lines
        self.done = len(self.lines) >= page.size
        self._ask("journal", len(self.lines), bool(page.lines))

    def _take_piece(self, piece: Chunk) -> None:
        snapshot = self._incoming.add(piece)
        if snapshot is not None:
            self.state, self.done = snapshot.state, self._part != "state"
            self._snapshot, self._entries, self._committed = snapshot, [], snapshot.index
            self._ask("log", snapshot.index + 1, True)
            return
        place = self._incoming.offset_of(piece)
        if place == 0:  # a newer snapshot has replaced it
            self._restart()
        else:
            self._ask(self._part, place, bool(piece.data))

    def _take_entries(self, page: Entries, known: Known) -> None:
        assert self._snapshot is not None
        end = self._snapshot.index + len(self._entries)
        if page.previous is None and known.last >= end:
            self._restart()  # the requested entries have been compacted
        elif page.previous != (self._entries[-1].term if self._entries else self._snapshot.term):
            if end == self._committed:
                self.fault = f"its reply contradicts an earlier one about committed entry {end}"
            del self._entries[self._committed - self._snapshot.index :]
            self._ask("log", self._committed + 1, True)
        else:
            self._entries += page.entries
            end += len(page.entries)
            self._committed = max(self._committed, min(known.commit, end))
            self.done = end >= known.last
            self._ask("log", end + 1, bool(page.entries))

    def _ask(self, part: QueriedSection, place: int, progressed: bool) -> None:
        """Set the next request."""
        self._part, self._place = part, min(place, LAST)
        where = {"log": "entry", "journal": "line"}.get(part, "byte")
        if place > LAST:
            self.fault = f"it sent {where} {place - 1}, which is out of range"
        elif not self.done and not progressed:
            self.fault = f"it sent nothing from {where} {place} on, although it reports more"

    def _restart(self) -> None:
        self._restarts += 1
        if self._restarts > RESTARTS:
            what = "its log was compacted" if self._first == "state" else "other readers renewed the copy"
            self.fault = f"{what} {self._restarts} times while it was read; try again"
        self._snapshot, self._entries, self._incoming = None, [], Incoming()
        self._ask(self._first, 0, True)
