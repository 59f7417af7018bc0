"""Puts the leader's messages back into order.

A lost parcel comes again from a relay a few ticks later, when the next message has overtaken it. A follower that
rejected that one would make the leader send all entries again, to it alone. With many followers, some always would.
To Raft, holding a message back is only latency.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from swarm_consensus.agreement.raft.messages import Append, Message
from swarm_consensus.agreement.raft.state import State

HELD = 32  # messages that wait, at most


class ReorderBuffer:
    """A message waits for at most `patience` ticks for the entries before it."""

    def __init__(self, patience: int) -> None:
        self._patience = patience
        self._early: list[tuple[int, Append]] = []  # each with the tick at which it arrived
        self._gap = -1  # the end of the log when a wait was last in vain

    def ordered(self, received: Iterable[Message], state: State, tick: int) -> Iterator[Message]:
        """Yield the messages to process now. The caller processes each before it takes the next."""
        for message in received:
            if isinstance(message, Append) and self._is_early(message, state):
                self._early.append((tick, message))
            else:
                yield message
        self._early.sort(key=lambda each: each[1].previous_index)
        while self._early and not self._is_early(self._early[0][1], state):
            yield self._early.pop(0)[1]
        if len(self._early) > HELD or any(tick - since >= self._patience for since, _ in self._early):
            early, self._early, self._gap = self._early, [], state.log.last
            yield early[-1][1]  # one rejection is enough

    def _is_early(self, message: Append, state: State) -> bool:
        is_following = message.term == state.term and message.sender == state.leader
        return is_following and message.previous_index > state.log.last != self._gap
