"""A robot's answers to questions about its log that come over the radio, from a station without its topics."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress

from swarm_consensus.network.frame import MTU, FrameError
from swarm_consensus.network.kinds import ASKED, TOLD
from swarm_consensus.systems.shared_log.queries import read_question


def answer_questions(
    packets: Sequence[bytes], own: int, answer: Callable[[bytes], bytes | None], send: Callable[[bytes], None]
) -> tuple[bytes, ...]:
    """Answer the questions to the robot `own` among a tick's untrusted packets, and return the agent's packets."""
    for packet in [each for each in packets if each[:2] == ASKED]:
        with suppress(FrameError):
            page = answer(packet) if read_question(packet).robot == own else None
            if page is not None and len(page) <= MTU:
                send(page)
    return tuple([each for each in packets if each[:2] not in (ASKED, TOLD)])
