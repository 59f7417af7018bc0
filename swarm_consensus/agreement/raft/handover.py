"""The `Ready` and `advance` cycle between a Raft node and the code that drives it."""

from __future__ import annotations

from swarm_consensus.agreement.raft.messages import Ready, Vote
from swarm_consensus.agreement.raft.state import State


class Handover:
    """Collects a node's pending output into `Ready` batches; each must be persisted before the next is collected.

    `stored` is the vote that is currently on disk.
    """

    def __init__(self, state: State, stored: Vote) -> None:
        self._state = state
        self._stored = stored
        self._out: Ready | None = None

    def collect(self) -> Ready | None:
        """Return what is to be persisted, sent and applied, or None."""
        state, log, stored = self._state, self._state.log, self._stored
        voted = stored.term != state.term or stored.voted_for != state.voted_for
        vote = Vote(state.term, state.voted_for) if voted else None
        snapshot, messages = state.snapshot_due, state.outbox
        entries = log.unsaved() if log.saved < log.last else ()
        committed = log.unapplied() if log.applied < log.commit else []
        reads = [read for read in state.reads if read.index <= log.commit] if state.reads else []
        if not (messages or entries or committed or vote or snapshot or reads):
            return None
        self._out = Ready(vote, snapshot, state.restore, log.saved + 1, entries, messages, committed, reads)
        return self._out

    def settle(self) -> bool:
        """Mark the last `Ready` as persisted, and return whether it contained entries."""
        done, state, log = self._out, self._state, self._state.log
        if done is None:
            raise RuntimeError("advance() without ready()")
        self._out = None
        if done.vote:
            self._stored = done.vote
        state.snapshot_due, state.restore, state.outbox = None, False, []
        if done.reads:
            state.reads = [read for read in state.reads if read not in done.reads]
        log.applied += len(done.committed)
        if done.entries:
            log.saved = log.last
        return bool(done.entries)
