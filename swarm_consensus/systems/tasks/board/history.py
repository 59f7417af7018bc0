"""What a robot remembers of tasks beside the log: their events, and the names of those that have ended.

The log's snapshots hold only the counts. A robot that proposes a submission looks the name up here, and states up to
which ending it has looked. The board checks the later ones itself. See docs/specification/gateway.md.
"""

from __future__ import annotations

from hashlib import blake2b
from typing import get_args

import msgspec
from msgspec.structs import replace

from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.robot.disk import Disk
from swarm_consensus.systems.tasks.board.archive import LOST, Archive
from swarm_consensus.systems.tasks.board.board import KEPT, TaskBoard, name_is_taken
from swarm_consensus.systems.tasks.board.states import TaskSummary, summary_of
from swarm_consensus.systems.tasks.model.events import StoredEvent
from swarm_consensus.systems.tasks.model.parts import Ending, OpenTask, TaskOutcome
from swarm_consensus.systems.tasks.model.task import CONTENT, content_of

NAMES = 100_000  # of ended tasks that are remembered
EVENTS = 30_000  # that are kept
_ENDINGS: tuple[Ending, ...] = get_args(Ending)
_KEY = 8  # bytes of a name's digest


class Lookup(msgspec.Struct, array_like=True, frozen=True):
    """A robot's answer to a question for a name."""

    task: TaskSummary | None
    content: bytes = b""  # as from `content_of`; b'' if the task is older than the history
    is_certain: bool = True  # False: the robot has yet to read a part of the history
    lacks_stops: bool = False  # they do not fit into the answer; the board has them

    def fitted(self, room: int) -> Lookup:
        """Leave out the stops if the answer would take more than `room` bytes."""
        if self.task is None or len(msgspec.msgpack.encode(self)) <= room:
            return self
        return replace(self, task=replace(self.task, details=replace(self.task.details, stops=())), lacks_stops=True)


class EventsPage(msgspec.Struct, array_like=True, frozen=True):
    """A robot's answer to a question for events, which count from 0 here."""

    epoch: Count
    end: Count
    first: Count  # of `records`; those between it and the one that was asked for are no longer known
    records: list[bytes]
    counts: dict[str, int]  # of the tasks that are open, and of those with each ending


def event_archive(disk: Disk) -> Archive:
    return Archive(disk, "events", EVENTS, 256)


def _key(name: str) -> bytes:
    return blake2b(name.encode(errors="replace"), digest_size=_KEY).digest()


class TaskHistory:
    """Records what the `board` applies. Call `flush` in each tick."""

    def __init__(self, board: TaskBoard, disk: Disk) -> None:
        self._board = board
        self.endings = Archive(disk, "endings", NAMES, 512)
        self.events = event_archive(disk)
        self._followed = (0, 0)  # the epoch and the number of events that the archives know of
        board.on_event = self._record_event
        board.on_ending = self._record_ending

    def _follow(self) -> None:
        board = self._board
        if board.epoch and self._followed == (board.epoch, board.events):
            return
        self._followed = board.epoch, board.events
        self.endings.follow(board.epoch, board.first_recorded if board.epoch else board.ended, board.ended)
        self.events.follow(board.epoch, 0, board.events)

    def _record_event(self, event: StoredEvent) -> None:
        self._follow()
        self.events.put(self._board.events - 1, msgspec.msgpack.encode(event), replaces=True)

    def _record_ending(self, entry: OpenTask, ending: Ending) -> None:
        self._follow()
        record = _key(entry.task.name) + _content(entry) + bytes([_ENDINGS.index(ending)])
        self.endings.put(self._board.ended - 1, record, replaces=True)

    def flush(self) -> None:
        self._follow()
        self.endings.flush()
        self.events.flush()

    @property
    def checked(self) -> int | None:
        """The number of endings that `objection` covers; None while too many are missing to propose a submission."""
        self._follow()
        known = self.endings.first_hole
        return known if self._board.ended - known <= KEPT // 2 else None

    def objection(self, name: str) -> str:
        """Return why a name is taken by a task that has ended, or ''."""
        self._follow()
        return name_is_taken(name) if self.endings.find(_key(name)) else ""

    def look_up(self, name: str) -> Lookup:
        self._follow()
        if (entry := self._board.named.get(name)) is not None:
            return Lookup(summary_of(self._board, entry), _content(entry))
        record = self.endings.find(_key(name))
        task = next((summary_of(self._board, each) for each in self._board.outcomes if each.name == name), None)
        if len(record) != _KEY + CONTENT + 1 or record[-1] >= len(_ENDINGS):
            return Lookup(task, is_certain=self.endings.first_hole == self.endings.end)
        return Lookup(task or summary_of(self._board, TaskOutcome(0, name, _ENDINGS[record[-1]])), record[_KEY:-1])

    def page(self, number: int, room: int) -> EventsPage:
        """Return the events from a number on that fit into `room` bytes."""
        self._follow()
        board, first = self._board, self.events.skip(number, LOST)
        counts = {"open": len(board.open), **board.counts}
        return EventsPage(board.epoch, board.events, first, self.events.read(first, room), counts)


def _content(entry: OpenTask) -> bytes:
    return entry.content or content_of(entry.task)
