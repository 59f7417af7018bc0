"""One Raft node: messages and ticks in, `Ready` out. It has no clock, disk or network.

Safety depends on one rule: *persist before sending*. The code that drives a node repeats these steps:

1. Call `tick()` for each elapsed tick, including those missed while suspended, then `step(message)` for each received
   message, then any of `propose`, `read`, `change` and `transfer`.
2. Call `ready()`, persist its vote, snapshot and entries atomically, and call `advance()`. Only then send the messages,
   apply the committed entries and serve the reads. Repeat until `ready()` returns None. `agreement.replica` does this.

A driver that writes in the background may advance before a write is durable, if it holds the messages back until then
and reports its progress with `sync`.

References
----------
D. Ongaro, "Consensus: bridging theory and practice", Ph.D. dissertation, Stanford, 2014; sections are cited from it.
"""

from __future__ import annotations

from numpy.random import Generator

from swarm_consensus.agreement.raft.election import MOST, ElectionBallot, ElectionTimer
from swarm_consensus.agreement.raft.errors import AgreementError
from swarm_consensus.agreement.raft.follower import Follower
from swarm_consensus.agreement.raft.leader import Leader
from swarm_consensus.agreement.raft.messages import (
    Append,
    AppendReply,
    Chunk,
    ChunkReply,
    Config,
    Forward,
    LogClaim,
    Message,
    Read,
    ReadReply,
    ReadRequest,
    Ready,
    Saved,
    Snapshot,
    TimeoutNow,
    Vote,
    VoteReply,
    VoteRequest,
)
from swarm_consensus.agreement.raft.quorum import has_majority
from swarm_consensus.agreement.raft.settings import Settings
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


class Node:
    """A Raft node, with pre-vote, CheckQuorum, learners, ReadIndex and lease reads.

    Parameters
    ----------
    own
        Robot index of this member.
    settings
        Must be the same on all members.
    saved
        The persistent state, as loaded from disk.
    rng
        Draws election timeouts. Seed it differently on each member.
    alone_after
        For a member that has run since the swarm started: ticks to wait for a bootstrap quorum, after which a majority
        of such members is enough (see `membership`). 0: the member joined later, or waits for ever.

    Raises
    ------
    SettingsError
        If the settings are inconsistent.
    """

    ballot = ElectionBallot
    following = Follower
    leadership = Leader

    def __init__(self, own: int, settings: Settings, saved: Saved, rng: Generator, alone_after: int = 0) -> None:
        settings.validate()
        self.state = self._load(own, settings, saved)
        self.lead: Leader | None = None
        self._ballot: ElectionBallot | None = None  # votes of the current term, however late they arrive
        self._pre_ballot: ElectionBallot | None = None  # pre-votes for the next term
        self._campaign_tick = 0  # tick at which this member became a candidate in the current term
        self._alone_after = alone_after
        self._with_log: dict[int, int] = {}  # by member: tick at which it last showed that it has a log
        self._patience = ElectionTimer(settings.election_ticks, rng)
        self._follower = self.following(self.state)
        self._handover = Handover(self.state, saved.vote)
        self._dirty = True  # an input has arrived since the last `ready`, so there may be output
        self._handlers = {kind: getattr(self, name) for kind, name in _HANDLERS.items()}

    def _load(self, own: int, settings: Settings, saved: Saved) -> State:
        return State(own, settings, saved)

    def propose(self, data: bytes) -> bool:
        """Propose a command, forwarding it to the leader if necessary.

        True means only that the proposal was sent; it has succeeded when it is applied. A retried proposal may be
        applied twice, which client sessions prevent.

        Raises
        ------
        AgreementError
            If the command does not fit into a message.
        """
        state = self.state
        if len(data) > state.settings.message_bytes:
            raise AgreementError(f"a command of {len(data)} bytes, must be at most {state.settings.message_bytes}")
        self._dirty = True
        if self.lead:
            return self.lead.propose(data)
        if state.leader is None:
            return False
        state.send(Forward(state.term, state.own, state.leader, data))
        return True

    def read(self, token: int) -> bool:
        """Request a linearizable read. It may be served once its token appears in a `Ready`, which may never happen.

        The read observes every command that had completed when it was requested. A member must never reuse a token,
        even across restarts, because a reply to the older read may still be in flight. Replies can be duplicated, so a
        token may appear more than once.
        """
        state = self.state
        self._dirty = True
        if self.lead:
            self.lead.read(state.own, token)
        elif state.leader is None:
            return False
        else:
            state.send(ReadRequest(state.term, state.own, state.leader, token))
        return True

    def change(self, config: Config) -> None:
        """Change the cluster membership.

        Raises
        ------
        AgreementError
            If this is not the leader, the change must wait, or it adds or removes more than one voter.
        """
        self._require_leader("members").change(config)

    def transfer(self, heir: int) -> None:
        """Transfer leadership to another voter.

        Raises
        ------
        AgreementError
            If this is not the leader, or `heir` is not another voter.
        """
        self._require_leader("leadership").transfer(heir)

    def compact(self, state: bytes) -> None:
        """Compact the log. `state` is the state machine's snapshot after all entries handed out so far."""
        log = self.state.log
        if log.applied == log.snapshot.index:
            return
        term = log.term_at(log.applied)
        snapshot = Snapshot(log.applied, term, self.state.members.at(log.applied), state)
        settings = self.state.settings
        log.compact(snapshot, kept=max(self.lead.needed() if self.lead else settings.window, settings.retained_entries))
        self.state.members.compact(snapshot.index)
        self.state.snapshot_due = snapshot
        self._dirty = True

    def _require_leader(self, what: str) -> Leader:
        self._dirty = True
        if self.lead is None:
            known = self.state.leader
            where = "no leader is known" if known is None else f"member {known} leads"
            raise AgreementError(f"only the leader changes {what}; {where}")
        return self.lead

    def tick(self) -> None:
        """Advance the local clock by one tick."""
        state = self.state
        state.now += 1
        self._dirty = True
        if state.log.term_at(state.log.commit) == state.term:
            self._patience.settle(state.now)
        if self.lead:
            self.lead.tick()
            if self.lead.has_lost_quorum():
                self._follow(state.term, None)
            return
        if self._ballot and state.log.last == 0:
            self._tally(self._ballot)  # at bootstrap, the wait for all voters times out
        if self.lead is None and self._patience.is_over(state.now) and state.may_lead():
            self._stand(pre=True, forced=False)

    def step(self, message: Message) -> None:
        """Process a message from another member."""
        state = self.state
        self._dirty = True
        if isinstance(message, VoteRequest) and message.last_index:
            self.note_existing_log(message.sender)
        if message.to != state.own:
            state.faults += 1
        elif message.term == state.term or (message.term > state.term and self._catch_up(message)):
            self._handlers[type(message)](message)
        elif message.term < state.term:
            self._answer_stale(message)

    def _catch_up(self, message: Message) -> bool:
        """Handle a message with a higher term, adopting the term if required; return whether to process it further."""
        if isinstance(message, VoteRequest):
            if self._ignores(message):
                return False
            if message.pre:
                self._answer_pre_vote(message)
                return False
        if isinstance(message, VoteReply) and message.pre and message.granted:
            if message.term == self.state.term + 1:
                self._on_vote_reply(message)
            return False
        self._follow(message.term, None)
        return True

    def _answer_stale(self, message: Message) -> None:
        """Answer a message of an older term with the current one, so that its sender steps down or retries."""
        state = self.state
        if isinstance(message, VoteRequest):
            state.send(VoteReply(state.term, state.own, message.sender, False, message.pre))
        elif isinstance(message, Append | Chunk):
            state.send(AppendReply(state.term, state.own, message.sender, False, 0, 0))

    # elections

    def _ignores(self, request: VoteRequest) -> bool:
        """Return whether to ignore a vote request because a leader was recently active (section 4.2.3).

        This also applies in the current term. Otherwise a member that learned the term from another message would
        violate the leader lease.
        """
        return not request.forced and self.trusts_leader()

    def trusts_leader(self) -> bool:
        """Return whether this member leads, or has heard a leader within an election timeout."""
        return self.lead is not None or self._patience.trusts_leader(self.state.now)

    def _stand(self, pre: bool, forced: bool) -> None:
        """Start an election or a pre-vote (section 9.6)."""
        state = self.state
        if not pre:
            self._follow(state.term + 1, None)
            state.voted_for = state.own
        state.leader = None
        self._patience.restart(state.now)
        ballot = self.ballot(pre)
        ballot.count(state.own, True)
        ballot.disks[state.own] = state.disk
        ballot.stayed.update([state.own] if self._alone_after else [])
        if pre:
            self._pre_ballot = ballot
        else:
            self._ballot, self._campaign_tick = ballot, state.now
            self._patience.back_off()
        term = state.term + 1 if pre else state.term
        log, config = state.log, state.members.current
        for voter in config.voters:
            if voter != state.own:
                state.send(VoteRequest(term, state.own, voter, log.last, log.last_term, pre, forced, config.disks))
        self._tally(ballot)

    def _tally(self, ballot: ElectionBallot) -> None:
        state, voters = self.state, self.state.members.current.voters
        if ballot.is_won(voters):
            patient = not ballot.pre and state.now - self._campaign_tick < state.settings.election_ticks // 2
            if state.log.last == 0 and not self._may_found(ballot, patient):
                return
            if ballot.pre:
                self._stand(pre=False, forced=False)
            else:
                state.founders = ballot.disks
                self._become_leader()
        elif ballot.is_lost(voters):
            if ballot.pre:
                self._pre_ballot = None
            else:
                self._ballot = None

    def note_existing_log(self, member: int) -> None:
        """Begin the wait for a bootstrap quorum again, since this member has a log."""
        self._with_log[member] = self.state.now

    def _members_with_log(self) -> list[int]:
        """Return the members that delay a bootstrap by a majority. Each counts at least until its next vote request."""
        if not self._alone_after:
            return []
        memory = max(self._alone_after, 2 * MOST * self.state.settings.election_ticks)
        return [member for member, tick in self._with_log.items() if self.state.now - tick < memory]

    def _may_found(self, ballot: ElectionBallot, patient: bool) -> bool:
        """Return whether to bootstrap a log, if necessary without the voters that never started; see `membership`.

        While the candidate is `patient`, the votes of present robots may still be on their way.
        """
        voters = self.state.members.current.voters
        waited = not patient and 0 < self._alone_after <= self.state.now and not self._members_with_log()
        return ballot.founds(voters, patient) or (waited and has_majority(voters, ballot.stayed))

    def _become_leader(self) -> None:
        """Become the leader, using the duration of the election as the round-trip estimate."""
        self._ballot = self._pre_ballot = None
        self.state.leader = self.state.own
        self.lead = self.leadership(self.state, self.state.now - self._campaign_tick)

    def _follow(self, term: int, leader: int | None) -> None:
        """Become a follower in the current or a higher term."""
        state = self.state
        if term > state.term:
            state.term, state.voted_for = term, None
            self._follower = self.following(state)
        if self.lead:
            self._patience.restart(state.now)
        state.leader = leader
        self.lead = self._ballot = self._pre_ballot = None

    def _answer_pre_vote(self, request: VoteRequest) -> None:
        granted = self._finds_fit(request)
        if granted and request.sender < self.state.own:
            self._pre_ballot = None  # both would win their pre-votes, and then split the vote
        term = request.term if granted else self.state.term
        self._send_vote(request, term, granted)

    def _finds_fit(self, request: VoteRequest) -> bool:
        """Return whether the candidate's log is up to date and its configuration has this member's current disk."""
        state = self.state
        fits = state.log.is_at_least(request.last_index, request.last_term)
        return fits and state.knows(request.disks, request.last_index)

    def _on_vote_request(self, request: VoteRequest) -> None:
        """Vote for at most one candidate per term, whose log must be up to date (sections 3.4, 3.6.1)."""
        if self._ignores(request):
            return
        state = self.state
        granted = not request.pre and state.voted_for in (None, request.sender) and self._finds_fit(request)
        if granted:
            state.voted_for = request.sender
            self._patience.restart(state.now)
        self._send_vote(request, state.term, granted)

    def _send_vote(self, request: VoteRequest, term: int, granted: bool) -> None:
        state, stayed = self.state, self._alone_after > 0
        state.send(VoteReply(term, state.own, request.sender, granted, request.pre, state.disk, stayed))

    def _on_vote_reply(self, reply: VoteReply) -> None:
        if reply.pre and reply.granted and reply.term == self.state.term:
            return  # a pre-vote for a term that has since begun
        ballot, state = self._pre_ballot if reply.pre else self._ballot, self.state
        if reply.granted and state.log.last and reply.disk != state.members.current.disk_of(reply.sender):
            return  # not from the voter's registered disk
        if ballot is not None:
            if reply.granted:
                ballot.disks.setdefault(reply.sender, reply.disk)
                ballot.stayed.update([reply.sender] if reply.stayed else [])
            ballot.count(reply.sender, reply.granted)
            self._tally(ballot)

    def _on_timeout_now(self, order: TimeoutNow) -> None:
        if self.lead is None and self.state.may_lead():
            self._stand(pre=False, forced=True)

    # follower

    def _accept_leader(self, message: Append | Chunk) -> bool:
        """Record the sender as the leader of this term; return False if this member is the leader itself."""
        if self.lead:
            self.state.faults += 1
            return False
        self._ballot = self._pre_ballot = None
        self.state.leader = message.sender
        self._patience.record_leader(self.state.now)
        return True

    def _on_append(self, message: Append) -> None:
        if self._accept_leader(message):
            self._follower.append(message)

    def _on_chunk(self, chunk: Chunk) -> None:
        if self._accept_leader(chunk):
            self._follower.take_chunk(chunk)

    # leader

    def _on_append_reply(self, reply: AppendReply) -> None:
        if self.lead:
            self.lead.accept(reply)
            self._leave_if_removed()

    def _on_chunk_reply(self, reply: ChunkReply) -> None:
        if self.lead:
            self.lead.accept_chunk(reply)

    def _on_forward(self, message: Forward) -> None:
        if self.lead and len(message.data) <= self.state.settings.message_bytes:
            self.lead.propose(message.data)

    def _on_read_request(self, request: ReadRequest) -> None:
        if self.lead:
            self.lead.read(request.sender, request.token)

    def _on_read_reply(self, reply: ReadReply) -> None:
        self.state.reads.append(Read(reply.token, reply.index))

    def _on_claim(self, claim: LogClaim) -> None:
        """Ignore a claim: only a node with a roster checks the identity of logs."""

    def _leave_if_removed(self) -> None:
        if self.lead and self.lead.is_removed():
            self.lead.send()  # so that the others learn that the removal is committed
            self._follow(self.state.term, None)

    def ready(self) -> Ready | None:
        """Return what is to be persisted, sent and applied, or None. Call `advance` before any other method."""
        if not self._dirty:
            return None
        self._dirty = False
        if self.lead:
            self.lead.send()
        return self._handover.collect()

    def advance(self) -> None:
        """Confirm that the last `Ready` is persisted, and that it will be sent and applied."""
        if self._handover.settle() and self.lead:
            self.sync(self.state.log.syncing)

    def sync(self, first: int | None) -> None:
        """Report the first index whose write is not durable yet, or None. A leader does not count itself from there."""
        self.state.log.syncing = first
        if self.lead:
            self._dirty = True
            self.lead.commit()
            self._leave_if_removed()


_HANDLERS = {
    VoteRequest: "_on_vote_request",
    VoteReply: "_on_vote_reply",
    Append: "_on_append",
    AppendReply: "_on_append_reply",
    Chunk: "_on_chunk",
    ChunkReply: "_on_chunk_reply",
    TimeoutNow: "_on_timeout_now",
    Forward: "_on_forward",
    ReadRequest: "_on_read_request",
    ReadReply: "_on_read_reply",
    LogClaim: "_on_claim",
}
