"""The follower's side of log replication: AppendEntries and InstallSnapshot."""

from __future__ import annotations

import math

from swarm_consensus.agreement.raft.membership import is_sound
from swarm_consensus.agreement.raft.messages import Append, AppendReply, Chunk, ChunkReply, Snapshot
from swarm_consensus.agreement.raft.replication import Incoming
from swarm_consensus.agreement.raft.state import State

REPLIES = 16  # learners that acknowledge each round, at most; a hundred would saturate the leader's radio
IDLE_REPLIES = 2  # the same while no window waits for them; the leader needs a candidate for a voter


class Follower:
    """Replicates the leader's log and acknowledges progress. Each term has a new instance."""

    def __init__(self, state: State) -> None:
        self._state = state
        self._incoming = Incoming()
        self._round_answered = self._index_answered = 0
        self._refused = False  # the last reply was a rejection, so the leader is probing

    def append(self, message: Append) -> None:
        """Handle AppendEntries (section 3.5)."""
        log, entries, previous = self._state.log, message.entries, message.previous_index
        if previous < log.commit:  # a delayed message; committed entries always match the leader's
            agreed = log.commit
        elif log.term_at(previous) != message.previous_term:
            self._reject(message)
            return
        elif entries and not self._take_in(message):
            return
        else:
            agreed = previous + len(entries)
            if message.commit > log.commit:
                log.commit = min(message.commit, agreed)
        is_new = message.round > self._round_answered
        if (is_new or entries) if self._is_awaited() else (is_new and self._has_turn(message, agreed)):
            self._acknowledge(message, agreed)

    def _take_in(self, message: Append) -> bool:
        """Truncate conflicting entries and append new ones; False if one is malformed or conflicts with a commit."""
        state = self._state
        if not all(map(is_sound, message.entries)):
            state.faults += 1
            return False
        entries, first = message.entries, message.previous_index + 1
        if first <= state.log.last:
            conflict = state.log.conflict(message.previous_index, entries)
            if conflict == 0:
                return True
            if conflict <= state.log.commit:
                state.faults += 1
                return False
            entries = entries[conflict - first :]
            if conflict <= state.log.last:
                state.cut(conflict)
        state.append(entries)
        return True

    def _acknowledge(self, message: Append | Chunk, index: int) -> None:
        """Acknowledge that the log matches the leader's up to `index`."""
        state = self._state
        self._round_answered, self._index_answered, self._refused = message.round, index, False
        state.send(AppendReply(state.term, state.own, message.sender, True, index, message.round, disk=state.disk))

    def _is_awaited(self) -> bool:
        """Return whether the leader needs more than one reply per round: from a voter, or after a rejection."""
        return self._refused or self._state.own in self._state.members.current.voters

    def _has_turn(self, message: Append, agreed: int) -> bool:
        """Return whether a learner acknowledges this round. To the leader, a skipped reply is a lost message.

        Many learners take turns, unless the leader is waiting: it probes, polls, or has used half of its window.
        """
        state = self._state
        replies = REPLIES if agreed != self._index_answered and not state.settings.broadcasts else IDLE_REPLIES
        turns = math.ceil(len(state.members.current.learners) / replies) or 1
        is_probe = self._round_answered == 0 or bool(message.entries and agreed <= self._index_answered)
        if state.settings.broadcasts:
            is_needed = message.previous_index == 0
        else:
            is_needed = 2 * (agreed - self._index_answered) >= state.settings.window
        return (message.round + state.own) % turns == 0 or is_probe or is_needed

    def _reject(self, message: Append) -> None:
        """Reject a message that fails the consistency check, with a hint at where the logs may match."""
        self._round_answered, self._refused = message.round, True
        state, index = self._state, message.previous_index
        hint = state.log.agreeing(index, message.previous_term)
        state.send(AppendReply(state.term, state.own, message.sender, False, index, message.round, *hint, state.disk))

    def take_chunk(self, chunk: Chunk) -> None:
        """Handle one chunk of a snapshot (section 5.3)."""
        state = self._state
        if chunk.index <= state.log.commit:
            self._acknowledge(chunk, state.log.commit)
            return
        snapshot = self._incoming.add(chunk)
        if snapshot is None:
            offset = self._incoming.offset_of(chunk)
            name = (chunk.index, chunk.digest)
            state.send(ChunkReply(state.term, state.own, chunk.sender, *name, offset, chunk.round, state.disk))
            return
        self._install(snapshot)
        self._acknowledge(chunk, snapshot.index)

    def _install(self, snapshot: Snapshot) -> None:
        """Replace the log with a snapshot, or only advance the commit index if the log covers it (section 5.3)."""
        log = self._state.log
        if log.term_at(snapshot.index) == snapshot.term:
            log.commit = snapshot.index
        else:
            self._state.replace(snapshot)
