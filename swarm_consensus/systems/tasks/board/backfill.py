"""Fills the holes that a snapshot of the log has left in a robot's archives, from those of the other robots."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated

import msgspec
from msgspec import Meta

from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.errors import try_decode
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.systems.shared_log.relay import MeshChannel
from swarm_consensus.systems.tasks.board.archive import LOST, Archive

TOPIC = "~task history"
ROOM = 700  # bytes of records in one reply
PAUSE_S = 0.25  # between two questions, and between two replies; the log needs the radio more
AGAIN_S = 1.5  # without a reply, after which the next robot is asked
GIVE_UP_S = 120.0  # in contact with a leader but without any progress, after which a hole counts as lost


class _Question(msgspec.Struct, array_like=True, frozen=True, tag=0):
    archive: Annotated[int, Meta(ge=0, le=1)]
    epoch: Count
    number: Count


class _Reply(msgspec.Struct, array_like=True, frozen=True, tag=1):
    question: _Question
    records: list[bytes]
    lacks_until: Count  # without records: the sender has none before this number


_decoder: msgspec.msgpack.Decoder[_Question | _Reply] = msgspec.msgpack.Decoder(_Question | _Reply)


class Backfill:
    """Call `update` in each tick. The first of the two `archives` is filled first, each from its oldest hole.

    Attributes
    ----------
    forgot_at
        The tick at which records of the first archive were last given up, or -1.
    """

    def __init__(self, robot: RobotContext, archives: Sequence[Archive]) -> None:
        self.forgot_at = -1
        self._robot = robot
        self._archives = archives
        self._channel = MeshChannel(robot, TOPIC)
        self._peer = robot.config.index  # that was asked last
        self._question: _Question | None = None
        self._lacking: dict[int, int] = {}  # by robot: the end of its own hole there
        self._stalled = 0.0  # s
        self._wait = 0.0  # s until the next question
        self._rest = 0.0  # s until the next reply

    def update(self, tick: int, is_led: bool) -> None:
        """`is_led`: the robot knows the log's leader, so it is in contact with the robots that have applied the log."""
        period = self._robot.config.period
        self._wait = self._wait - period
        self._rest = self._rest - period
        for sender, payload in self._channel.receive():
            message = try_decode(_decoder, payload)
            if isinstance(message, _Question):
                self._answer(sender, message)
            elif message is not None and message.question == self._question:
                self._take(sender, message)
        if is_led and self._wait <= 0.0:
            self._ask(tick)

    def _answer(self, robot: int, question: _Question) -> None:
        archive, number = self._archives[question.archive], question.number
        if self._rest <= 0.0 and archive.epoch == question.epoch and number < archive.end:
            self._rest = PAUSE_S
            reply = _Reply(question, archive.read(number, ROOM), archive.skip(number, b"", LOST))
            self._channel.send([robot], msgspec.msgpack.encode(reply))

    def _take(self, robot: int, reply: _Reply) -> None:
        for number, record in enumerate(reply.records, reply.question.number):
            self._archives[reply.question.archive].put(number, record)
        if not reply.records:
            self._lacking[robot] = reply.lacks_until
        self._wait = PAUSE_S if reply.records else self._wait

    def _ask(self, tick: int) -> None:
        config = self._robot.config
        self._wait = AGAIN_S
        holes = [(index, each) for index, each in enumerate(self._archives) if each.first_hole < each.end]
        if not holes:
            self._question = None
            return
        (index, archive), count = holes[0], len(config.roster)
        question = _Question(index, archive.epoch, archive.first_hole)
        if question != self._question:
            self._question = question
            self._lacking = {}
            self._stalled = self._stalled if archive.get(question.number - 1) == LOST else 0.0
        elif len(self._lacking) >= count - 1 or (self._stalled >= GIVE_UP_S and self._peer == config.index):
            self._give_up(archive, question.number)
            self.forgot_at = self.forgot_at if index else tick
            self._peer = (config.index + 1) % count  # so that all are asked for the next hole
            return
        else:
            self._stalled += AGAIN_S
            self._peer = (self._peer + 1) % count
        if self._peer != config.index:
            self._channel.send([self._peer], msgspec.msgpack.encode(question))
        else:
            self._wait = 0.0

    def _give_up(self, archive: Archive, first: int) -> None:
        for number in range(first, max(min([archive.skip(first, b""), *self._lacking.values()]), first + 1)):
            archive.put(number, LOST)
