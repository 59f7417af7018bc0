"""The simulated holder of the fleet key, who tells robots that one of them is away, parked or retired."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from swarm_consensus.network.frame import FrameError, decode
from swarm_consensus.network.seal import inside
from swarm_consensus.robot.admission.notices import VALID_S, NoticeOutcome, Word, notice_id, replies
from swarm_consensus.scenario import NoticeSpec, Scenario
from swarm_consensus.scenario.identities import simulated_notice
from swarm_consensus.scenario.roster import is_listed, robot_names
from swarm_consensus.simulation.device import Device, Now


@dataclass(slots=True)
class SentNotice:
    """A notice, and what became of it."""

    notice: NoticeSpec
    outcome: NoticeOutcome | None = None  # None while it is unanswered
    hearers: list[int] = field(default_factory=list)  # robot indices
    packet: bytes = b""
    signed: float = 0.0  # s


class NoticeSender(Device):
    """Repeats each notice in every tick until a robot answers it, and signs it again before it expires."""

    def __init__(self, scenario: Scenario) -> None:
        self._scenario, self._names = scenario, robot_names(scenario)
        self._open: list[SentNotice] = []
        self._answered: list[SentNotice] = []  # in this tick
        for notice in scenario.notices:
            self.send(notice)

    def send(self, notice: NoticeSpec) -> SentNotice:
        """Start to send a notice at its ``at_s``."""
        hearers = [row for row, name in enumerate(self._names) if is_listed(name, notice.heard_by or [name])]
        self._open.append(SentNotice(notice, hearers=hearers))
        return self._open[-1]

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        self._open = [sent for sent in self._open if sent.notice.until_s is None or now.time < sent.notice.until_s]
        for sent in self._open:
            if now.time < sent.notice.at_s:
                continue
            if not sent.packet or now.time - sent.signed > VALID_S / 2:
                word = Word(int(now.time), sent.notice.robot, sent.notice.word, sent.notice.force)
                sent.packet = simulated_notice(self._scenario, word)
                sent.signed = now.time
            for robot in sent.hearers:
                heard[robot].append(sent.packet)

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        for sent in self._open:
            if sent.packet:
                name = notice_id(sent.packet)
                outcomes = [got for robot in sent.hearers for asked, got in _replies(frames[robot]) if asked == name]
                sent.outcome = min(outcomes, default=None)  # one robot that has done it is enough
        self._answered = [sent for sent in self._open if sent.outcome is not None]
        self._open = [sent for sent in self._open if sent.outcome is None]

    def seen(self) -> dict[str, tuple[SentNotice, ...]]:
        return {"observations": tuple(self._answered)}


def _replies(packet: bytes | None) -> list[tuple[bytes, NoticeOutcome]]:
    with suppress(FrameError):
        return [] if packet is None else replies(decode(inside(packet)))
    return []
