"""Signed halts on one robot: obeyed on arrival, and relayed from robot to robot without the replicated log.

A robot repeats each halt that it knows in its frames, whether or not the halt addresses it. It goes on after the halt
commits, for robots whose logs lag, and ends once the halt is lifted for all robots. A robot is *unreachable* while it
moves out of radio contact, in a territory or a dead spot. A halt for it is in every frame, since it may come into range
at any time.

Each receiver verifies the operator's signature and judges the halt by its own log. If that log has passed the request's
number, the log alone says whether the robot is halted, so a replay cannot undo a `resume`. Otherwise the robot stops,
until its log has both the halt and an order that lifts it. The leader proposes the halts that the log lacks.
"""

from __future__ import annotations

from collections import Counter
from contextlib import suppress
from dataclasses import dataclass
from typing import TypeAlias

import msgspec
from msgspec import Raw

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.network.frame import ROBOTS, Count, Message, Note
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import HALTED_FILE, Disk
from swarm_consensus.systems.operators.commands import Commands, halt_of
from swarm_consensus.systems.operators.roles import ALWAYS, Order, Request, StandingOrder, addressed, concerns

TOPIC = "halt"  # of the note: a `Heard`
HALTED = HALTED_FILE  # file of the halts that hold this robot: a list of `Heard`, or only one up to version 0.3.0
UNDELIVERED = "halts_to_relay"  # file of the halts that address an unreachable robot: a list of `Heard`
KEPT = 16  # halts that the log lacks, and as many that it has
CHECKS = 4  # signature verifications per tick, at most one for each neighbour
BURST_S = 1  # s for which a new halt is in every frame
REPEAT_S = 0.5  # s between its later repetitions
_ANY_ROBOT = (1 << ROBOTS) - 1  # bitmap
Heard: TypeAlias = tuple[int, bytes]  # tick at which a request first reached a robot, and its bytes
_heard_decoder: msgspec.msgpack.Decoder[Heard] = msgspec.msgpack.Decoder(tuple[Count, bytes])
_file_decoder: msgspec.msgpack.Decoder[list[Heard]] = msgspec.msgpack.Decoder(list[tuple[Count, bytes]])


@dataclass(slots=True)
class Halt:
    """A halt request with a valid signature."""

    heard: Heard
    request: Request
    order: Order
    holds: bool = False  # this robot has stopped for it, and no order has lifted it
    sent: int = 0  # frames that have carried it
    due: int = 0  # number of the frame from which it is repeated

    def covers(self, other: Halt) -> bool:
        """Return whether this halt replaces another: it has the same author, and is neither older nor narrower."""
        is_later = self.request.author == other.request.author and self.request.number >= other.request.number
        return is_later and self.addresses_all(addressed(other.order))

    def addresses_all(self, robots: int) -> bool:
        """Return whether it addresses each robot of a bitmap."""
        return not robots & ~addressed(self.order)


def _read(heard: Heard, holds: bool = False) -> Halt | None:
    found = halt_of(heard[1])
    return None if found is None else Halt(heard, *found, holds)


def _load(data: bytes) -> list[Heard]:
    with suppress(*UNREADABLE):
        return _file_decoder.decode(data)
    with suppress(*UNREADABLE):
        return [_heard_decoder.decode(data)]
    return []


def _most_important(halts: list[Halt]) -> list[Halt]:
    """Return at most `KEPT` halts: those that hold this robot, and then those that address most robots."""
    return sorted(halts, key=lambda halt: (halt.holds, (addressed(halt.order) & _ANY_ROBOT).bit_count()))[-KEPT:]


class Halts:
    """The halts that one robot knows. In each tick call `take` and `hear`, then `review`, then `notes`.

    `machine` is the robot's copy of the log's state, and `largest` the longest request that the log takes, bytes.
    Rejected notes are counted in `refused`, by cause.
    """

    def __init__(self, config: AgentConfig, machine: Commands, disk: Disk, largest: int, refused: Counter[str]) -> None:
        self._config = config
        self._machine = machine
        self._disk = disk
        self._largest = largest
        self._saved = {file: _load(disk.load(file) or b"") for file in (HALTED, UNDELIVERED)}
        self._to_save = self._saved[HALTED]  # in the next tick
        stored = dict.fromkeys([*self._saved[HALTED], *self._saved[UNDELIVERED]])
        self._known = [halt for heard in stored if (halt := _read(heard, holds=heard in self._saved[HALTED]))]
        self.unreachable = 0  # bitmap of robots
        self._checked: list[int] = []  # neighbours whose halts were verified in this tick
        self._frames = 0  # that this robot has sent
        # cache: the machine's orders in force, and the authors and motion orders that some robot follows
        self._followed: tuple[dict[str, StandingOrder], set[tuple[bytes, Order]]] = ({}, set())
        self._refused = refused

    def take(self, heard: Heard) -> None:
        """Keep a request whose signature was verified, if it is a halt."""
        halt = _read(heard)
        if halt is not None and self._is_news(halt):
            self._add(halt)

    def hear(self, sender: int, message: Message, tick: int) -> None:
        """Keep a halt that a neighbour relays, if its signature is valid."""
        if not isinstance(message, Note) or message.topic != TOPIC:
            return
        halt = None
        with suppress(*UNREADABLE):
            first, data = _heard_decoder.decode(message.words)
            if any(data == each.heard[1] for each in self._known):
                return
            halt = _read((min(first, tick), data)) if len(data) <= self._largest else None
        if halt is None:
            self._refused["garbage"] += 1
        elif self._is_news(halt):
            self._verify(halt, sender)

    def _verify(self, halt: Halt, sender: int) -> None:
        """Keep a relayed halt if its signature is valid. One beyond this tick's checks is ignored, and comes again."""
        if len(self._checked) >= CHECKS or sender in self._checked:
            return
        self._checked.append(sender)
        if self._machine.roles.is_signed(halt.request):
            self._add(halt)
        else:
            self._refused["forged"] += 1

    def _is_news(self, halt: Halt) -> bool:
        is_current = self._is_pending(halt) or self._is_followed(halt)
        return is_current and not any(each.covers(halt) for each in self._known)

    def _add(self, halt: Halt) -> None:
        halt.holds = any(each.holds and halt.covers(each) for each in self._known)
        self._known = [halt, *[each for each in self._known if not halt.covers(each)]]

    def _is_pending(self, halt: Halt) -> bool:
        """Return whether the log may yet allow a halt: its author has the role, and its number is unused."""
        roles, request = self._machine.roles, halt.request
        is_unused = request.number > roles.numbers.get(request.author, 0)
        objection = roles.may(request.author, ALWAYS)
        return is_unused and not objection

    def _is_followed(self, halt: Halt) -> bool:
        """Return whether the log halts some robot by the same order of the same author."""
        machine = self._machine
        if self._followed[0] is not machine.standing:
            orders = [machine.standing_of(robot).get("motion") for robot in range(len(self._config.roster))]
            self._followed = machine.standing, {(each.author, each.order) for each in orders if each is not None}
        return (halt.request.author, halt.order) in self._followed[1]

    def review(self, behind: bool) -> None:
        """Obey the new halts, and forget those that have ended.

        A robot that is `behind` the log stands anyway. It decides once it has caught up, because it may have obeyed the
        order that lifts a halt before its restart.
        """
        self._checked = []
        self._save(HALTED, self._to_save)  # one tick late, so that a slow disk cannot delay the stop command
        self._save(UNDELIVERED, [halt.heard for halt in self.undelivered if not halt.holds])
        pending, settled = [], []
        for halt in self._known:
            if self._is_pending(halt):
                halt.holds = halt.holds or (not behind and concerns(halt.order, self._config.index))
                pending.append(halt)
            elif halt.holds or self._is_followed(halt):
                settled.append(halt)
        self._known = _most_important(pending) + _most_important(settled)
        self._to_save = [halt.heard for halt in self._known if halt.holds]

    def lift(self) -> None:
        """Release the robot from the halts that precede an order in the log. The others still hold it."""
        for halt in self._known:
            halt.holds = halt.holds and self._is_pending(halt)
        self._to_save = [halt.heard for halt in self._known if halt.holds]
        self._save(HALTED, self._to_save)

    def _save(self, file: str, halts: list[Heard]) -> None:
        if halts != self._saved[file]:
            with suppress(StorageError):  # they are obeyed anyway, and the next tick tries again
                self._disk.save(file, msgspec.msgpack.encode(halts))
                self._saved[file] = halts

    @property
    def holding(self) -> Halt | None:
        """The newest halt that holds this robot, or None."""
        return max([halt for halt in self._known if halt.holds], key=lambda halt: halt.heard[0], default=None)

    @property
    def undelivered(self) -> list[Halt]:
        """The halts that address an unreachable robot."""
        return [halt for halt in self._known if addressed(halt.order) & self.unreachable]

    def to_propose(self) -> list[Halt]:
        """Return each author's oldest halt that the log lacks. A later one would use up its number."""
        pending = sorted(filter(self._is_pending, self._known), key=lambda halt: -halt.request.number)
        return list({halt.request.author: halt for halt in pending}.values())

    def notes(self) -> tuple[Raw, ...]:
        """Return the halts for this tick's frame: one for the unreachable robots, and one that is due."""
        self._frames += 1
        halts = [halt.heard for halt in (self._next_undelivered(), self._next_due()) if halt is not None]
        return tuple([raw for heard in dict.fromkeys(halts) for raw in note(TOPIC, msgspec.msgpack.encode(heard))])

    def _next_undelivered(self) -> Halt | None:
        """Return a halt that addresses all unreachable robots, or else each undelivered one in turn."""
        undelivered = self.undelivered
        in_turn = undelivered[self._frames % len(undelivered)] if undelivered else None
        return next((halt for halt in undelivered if halt.addresses_all(self.unreachable)), in_turn)

    def _next_due(self) -> Halt | None:
        """Return the halt that has been due for longest, and schedule its repetition."""
        halt, rate = min(self._known, key=lambda each: each.due, default=None), self._config.rate
        if halt is None or halt.due > self._frames:
            return None
        halt.sent += 1
        halt.due = self._frames + (1 if halt.sent < BURST_S * rate else round(REPEAT_S * rate))
        return halt
