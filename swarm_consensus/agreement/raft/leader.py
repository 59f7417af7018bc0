"""The leader role: replication, commit index, ReadIndex, membership changes and leadership transfer."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from swarm_consensus.agreement.raft.broadcast_feed import BroadcastFeed
from swarm_consensus.agreement.raft.errors import AgreementError
from swarm_consensus.agreement.raft.membership import check_step, entry_of
from swarm_consensus.agreement.raft.messages import (
    COMMAND,
    NOTHING,
    AppendReply,
    ChunkReply,
    Config,
    Entry,
    Read,
    ReadReply,
    TimeoutNow,
)
from swarm_consensus.agreement.raft.quorum import reached_by_majority
from swarm_consensus.agreement.raft.replication import Progress
from swarm_consensus.agreement.raft.state import State

BACKLOG = 4  # limit on uncommitted entries, in windows; further proposals are rejected
# Entries retained for followers that catch up from an older snapshot, in snapshot intervals. A busy log can grow by
# thousands of entries during a transfer over slow hops; without them the follower needs another snapshot.
TAIL = 64


class Waiting(msgspec.Struct, frozen=True):
    """A read that waits for a round to be acknowledged."""

    round: int
    member: int  # the requester
    token: int
    index: int  # commit index at the time of the request


class ReadRounds:
    """The heartbeat rounds of one leader in one term.

    Each message from the leader carries the current round number, and each reply echoes it. A member that acknowledges
    round r still followed this leader after r began. Once a majority has acknowledged r, no other leader can have been
    elected before r began. Therefore:

    - reads requested before r began may be served (ReadIndex, section 6.4);
    - CheckQuorum is satisfied, and the leader lease runs for `lease_ticks` from the start of r (section 6.4.1).
    """

    def __init__(self, now: int) -> None:
        self.current = 1
        self.answered = 0  # latest round acknowledged by a majority
        self.confirmed = now  # tick at which that round began; the election is the first confirmation
        self._began = {1: now}
        self._waiting: list[Waiting] = []

    def begin(self, now: int) -> None:
        """Start a new round."""
        self.current += 1
        self._began[self.current] = now

    def wait(self, member: int, token: int, index: int) -> None:
        """Queue a read until the next round is acknowledged."""
        self._waiting.append(Waiting(self.current + 1, member, token, index))

    def count(self, answers: list[int]) -> list[Waiting]:
        """Given each voter's latest acknowledged round, return the reads that may now be served."""
        reached = reached_by_majority(answers)
        if reached <= self.answered:
            return []
        for number in range(self.answered, reached):
            self._began.pop(number, None)
        self.answered = reached
        self.confirmed = self._began[reached]
        allowed = [read for read in self._waiting if read.round <= reached]
        if allowed:
            self._waiting = [read for read in self._waiting if read.round > reached]
        return allowed


class Leader:
    """The leader of one term, until it steps down. `round_trip` is the duration of its election in ticks."""

    progress = Progress

    def __init__(self, state: State, round_trip: int = 0) -> None:
        self._state = state
        self._rounds = ReadRounds(state.now)
        beats = 2 * state.settings.heartbeat_ticks
        self._quorum_timeout = max(state.settings.election_ticks, 2 * round_trip + beats)
        self._heartbeat_due = state.now
        self._transferee: int | None = None
        self._transfer_deadline = 0
        self._timeout_now_sent = False
        self._lease_given_up = False
        self._dirty = True  # there may be something new to send
        self._first = state.log.last + 1  # first index of this term
        self.followers: dict[int, Progress] = {}
        self.feed = BroadcastFeed(state)
        self._disks: dict[int, int] = {}  # registered disk ID of each member
        self._meet_followers()
        if any(state.founders.values()) and state.log.last == 0:
            self._append_config(state.members.current, state.founders)
        else:
            self._append(NOTHING, b"")

    def propose(self, data: bytes) -> bool:
        """Append a command; return False during a leadership transfer or if too many entries are uncommitted."""
        log = self._state.log
        if self._transferee is not None or log.last - log.commit >= BACKLOG * self._state.settings.window:
            return False
        self._append(COMMAND, data)
        return True

    def change(self, config: Config) -> None:
        """Append a configuration, effective at once. Raises `AgreementError` if it must wait or changes two voters."""
        self._check_change(config)
        old, disks = self._state.members.current, {}
        for voter in config.voters:  # a new voter is registered with its current disk
            disks[voter] = self._disks.get(voter, 0) if voter in old.voters else self.followers[voter].disk
        for learner in set(config.learners).intersection(old.learners, self._disks):
            disks[learner] = self._disks[learner]
        self._append_config(config, disks)

    def _append_config(self, config: Config, disks: Mapping[int, int]) -> None:
        """Append a configuration with its members' disk IDs. A voter's ID of 0 is the default and is omitted."""
        named = tuple(sorted((each, disk) for each, disk in disks.items() if disk or each in config.learners))
        self._state.append([entry_of(Config(config.voters, config.learners, named), self._state.term)])
        self._dirty = True
        self._meet_followers()

    def _readmit(self) -> None:
        """Demote a voter whose disk has changed to learner, and promote it again once it has caught up.

        This takes two changes, as if one member left and another joined, because a majority of the old disks need not
        intersect a majority of the new ones.
        """
        state, config = self._state, self._state.members.current
        if state.members.index > state.log.commit or not self.is_established or self._transferee is not None:
            return
        for member, progress in self.followers.items():
            votes = member in config.voters
            progress.forgot &= votes  # a learner's log does not count towards a quorum
            if votes and len(config.voters) > 1 and (progress.forgot or progress.disk != self._disks.get(member, 0)):
                progress.forgot = False
                voters = tuple(voter for voter in config.voters if voter != member)
                learners = tuple(sorted({*config.learners, member}))
            elif not votes and member in self._disks and self._is_caught_up(progress):
                voters = tuple(sorted({*config.voters, member}))
                learners = tuple(learner for learner in config.learners if learner != member)
            else:
                continue
            self._append_config(Config(voters, learners), {**self._disks, member: progress.disk})
            return

    def _is_caught_up(self, progress: Progress) -> bool:
        """Return whether a learner responds and is within one window of the end of the log."""
        return progress.match > 0 and self._state.log.last - progress.match <= self._state.settings.window

    def _check_change(self, config: Config) -> None:
        state = self._state
        old = state.members.current
        check_step(old, config)
        if self._transferee is not None:
            raise AgreementError("a leadership transfer is in progress; retry with the next leader")
        if not self.is_established:
            raise AgreementError("no entry of this leader's term is committed yet; retry later")
        if state.members.index > state.log.commit:
            raise AgreementError(f"the change at index {state.members.index} is not committed yet; retry later")
        for voter in set(config.voters) - set(old.voters):
            behind = state.log.last - self.followers[voter].match if voter in old.learners else state.log.last
            if voter not in old.learners or behind > state.settings.window:
                most = state.settings.window
                raise AgreementError(
                    f"member {voter} is {behind} entries behind, must be a learner and at most {most} behind to vote"
                )

    def transfer(self, transferee: int) -> None:
        """Transfer leadership to another voter once its log is complete (section 3.10)."""
        if transferee not in self._state.members.current.voters or transferee == self._state.own:
            raise AgreementError(f"member {transferee} cannot become leader, must be another voter")
        self._transferee, self._timeout_now_sent = transferee, False
        self._dirty = True
        self._transfer_deadline = self._state.now + self._state.settings.election_ticks

    def read(self, member: int, token: int) -> None:
        """Allow a read at once under the lease, else after a round; drop it before the term's first commit."""
        if not self.is_established:
            return
        state = self._state
        if self.has_lease():
            self._allow(Waiting(0, member, token, state.log.commit))
        else:
            self._rounds.wait(member, token, state.log.commit)
            self._heartbeat_due = state.now

    @property
    def is_established(self) -> bool:
        """Whether an entry of this term is committed; only then is the commit index up to date (section 6.4)."""
        return self._state.log.commit >= self._first

    def needed(self) -> int:
        """Return how many applied entries must be retained for followers after compaction."""
        state, settings = self._state, self._state.settings
        needed = [progress.needs for progress in self.followers.values() if progress.needs is not None]
        wanted = state.log.applied - min(needed, default=state.log.applied)
        return max(settings.window, min(wanted, TAIL * settings.snapshot_entries))

    def has_lease(self) -> bool:
        """Return whether the leader lease holds: given bounded clock drift, no other leader can exist yet."""
        settings = self._state.settings
        in_time = self._state.now - self._rounds.confirmed < settings.lease_ticks
        return settings.lease_reads and in_time and not self._lease_given_up

    def has_lost_quorum(self) -> bool:
        """Return whether a majority has not acknowledged a round for too long (CheckQuorum, section 6.2).

        The timeout exceeds both `election_ticks` and two round trips of the election, because over many slow hops a
        reply takes longer than the election timeout. The only cost is that a partitioned leader steps down later.
        """
        return self._state.now - self._rounds.confirmed > self._quorum_timeout

    def tick(self) -> None:
        """Abort a leadership transfer that has timed out, and readmit members that lost their disk."""
        if self._transferee is not None and self._state.now >= self._transfer_deadline:
            self._transferee = None
        self._readmit()

    def accept(self, reply: AppendReply) -> None:
        """Handle a follower's reply to AppendEntries."""
        progress = self.followers.get(reply.sender)
        if progress is None:
            return
        if (reply.index > self._state.log.last and reply.success) or reply.round > self._rounds.current:
            self._state.faults += 1
            return
        progress = self._with_disk(progress, reply)
        if progress is None:
            return
        before = progress.round
        self._dirty = True
        grown = progress.accept(reply, self._state)
        if progress.round > before:
            self._count_rounds()
        if grown and progress.match > self._state.log.commit:
            self.commit()

    def accept_chunk(self, reply: ChunkReply) -> None:
        """Handle a follower's reply to a snapshot chunk."""
        progress = self.followers.get(reply.sender)
        if reply.round > self._rounds.current:
            self._state.faults += 1
        elif progress is not None and (progress := self._with_disk(progress, reply)):
            self._dirty = True
            progress.accept_chunk(reply)
            self._count_rounds()

    def _with_disk(self, progress: Progress, reply: AppendReply | ChunkReply) -> Progress | None:
        """Return the follower's progress, reset if it has a new disk; None if the reply comes from an old disk.

        A member loses the old disk before it uses the new one, so the disk seen in a later round is the newer.
        """
        if reply.disk == progress.disk or progress.round == 0:
            progress.disk = reply.disk
            return progress
        if reply.round <= progress.round:
            return None
        fresh = self.followers[reply.sender] = self.progress(reply.sender, self._state.log.last + 1)
        fresh.disk = reply.disk
        return fresh

    def commit(self) -> None:
        """Advance the commit index to what a majority stores, if that entry is of this term (section 3.6.2)."""
        log = self._state.log
        index = reached_by_majority([self._match(voter) for voter in self._state.members.current.voters])
        if index > log.commit and log.term_at(index) == self._state.term:
            config_committed = log.commit < self._state.members.index <= index
            log.commit = index
            self._dirty = True
            if config_committed:
                self._meet_followers()

    def is_removed(self) -> bool:
        """Return whether a configuration without the leader as a voter is committed (section 4.2.2)."""
        members = self._state.members
        return self._state.own not in members.current.voters and members.index <= self._state.log.commit

    def send(self) -> None:
        """Send followers the entries that they lack, and a heartbeat if one is due."""
        state = self._state
        due = state.now >= self._heartbeat_due
        if not (due or self._dirty):
            return
        if due:
            self._rounds.begin(state.now)
            self._heartbeat_due = state.now + state.settings.heartbeat_ticks
            self._count_rounds()
        if state.settings.broadcasts:
            self.feed.send(list(self.followers.values()), self._rounds.current, due)
        else:
            for progress in self.followers.values():
                if due:
                    progress.beat(state, self._rounds.current)
                progress.send(state, self._rounds.current)
        self._dirty = state.crowded or self.feed.is_repairing
        self._hand_over()

    def _append(self, kind: int, data: bytes) -> None:
        self._state.append([Entry(self._state.term, kind, data)])
        self._dirty = True

    def _meet_followers(self) -> None:
        """Track every member of the current configuration.

        A removed member is still replicated to until its removal is committed, so that it does not start an election.
        """
        state = self._state
        members = state.members
        known = {*members.current.voters, *members.current.learners} - {state.own}
        if members.index > state.log.commit:
            known |= self.followers.keys()
        if known != self.followers.keys():
            following = state.log.last + 1
            self.followers = {
                each: self.followers.get(each) or self.progress(each, following) for each in sorted(known)
            }
        self._disks = dict(members.current.disks)
        for each, progress in self.followers.items():
            if progress.round == 0:
                progress.disk = self._disks.get(each, 0)

    def counts(self, voter: int) -> bool:
        """Return whether a voter's replies count towards a quorum: they must come from its registered disk."""
        return self.followers[voter].disk == self._disks.get(voter, 0)

    def _match(self, member: int) -> int:
        """Return a member's match index. For the leader itself, only persisted entries count."""
        if member == self._state.own:
            return self._state.log.durable
        return self.followers[member].match if self.counts(member) else 0

    def _count_rounds(self) -> None:
        rounds, own, followers = self._rounds, self._state.own, self.followers
        voters = self._state.members.current.voters
        answers = [
            rounds.current if voter == own else followers[voter].round if self.counts(voter) else 0 for voter in voters
        ]
        for read in rounds.count(answers):
            self._allow(read)

    def _allow(self, read: Waiting) -> None:
        state = self._state
        if read.member == state.own:
            state.reads.append(Read(read.token, read.index))
        else:
            state.send(ReadReply(state.term, state.own, read.member, read.token, read.index))

    def _hand_over(self) -> None:
        """Send TimeoutNow to the transferee once its log is complete.

        The lease is given up for the rest of the term, not just for the transfer: the message may arrive at any time,
        and voters ignore the lease in the election that it starts.
        """
        state = self._state
        if self._transferee is None or self._transferee not in self.followers:
            return
        if self.followers[self._transferee].match == state.log.last and not self._timeout_now_sent:
            self._timeout_now_sent = self._lease_given_up = True
            state.send(TimeoutNow(state.term, state.own, self._transferee))
