"""A robot's answers to questions about its log that come over the radio, from a station without its topics."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from swarm_consensus.network.frame import MTU
from swarm_consensus.network.kinds import ASKED, TOLD


def answer_questions(
    packets: Sequence[bytes], answer: Callable[[bytes], bytes | None], send: Callable[[bytes], None]
) -> tuple[bytes, ...]:
    """Answer the questions among a tick's untrusted packets, and return the agent's packets."""
    for packet in [each for each in packets if each[:2] == ASKED]:
        if (page := answer(packet)) is not None and len(page) <= MTU:
            send(page)
    return tuple([each for each in packets if each[:2] not in (ASKED, TOLD)])
