"""Raft mutants, each without one rule, and the search for a scene or seed that detects them.

See ``bench/campaigns/raft_mutants.py``.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable

import msgspec
from simulator.checks import Violation
from simulator.cluster import run
from simulator.host import Components, Watched
from simulator.scenes import SCENES

from swarm_consensus.agreement.errors import AgreementError
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.quorum import majority, reached_by_majority
from swarm_consensus.agreement.raft.election import ElectionBallot
from swarm_consensus.agreement.raft.follower import Follower
from swarm_consensus.agreement.raft.leader import Leader
from swarm_consensus.agreement.raft.messages import (
    Append,
    AppendReply,
    Config,
    Message,
    Read,
    ReadReply,
    Ready,
    VoteReply,
    VoteRequest,
)
from swarm_consensus.agreement.raft.node import Node
from swarm_consensus.agreement.sessions import Outcome, Sessions
from swarm_consensus.utilities.receipts import Receipt

FSYNC = 4  # ticks; 200 ms at 20 Hz


class DoubleVote(Node):
    """Votes for more than one candidate per term."""

    def _on_vote_request(self, request: VoteRequest) -> None:
        self.state.voted_for = None
        super()._on_vote_request(request)


class VoterNotChecked(Node):
    """Counts replies instead of distinct voters."""

    class ballot(ElectionBallot):  # noqa: N801
        """A ballot that counts duplicate votes."""

        def __init__(self, pre: bool) -> None:
            super().__init__(pre)
            self.yes = 0

        def count(self, voter: int, granted: bool) -> None:
            self.yes += granted

        def is_won(self, voters: tuple[int, ...]) -> bool:  # type: ignore[override]
            return self.yes >= majority(len(voters))

        def is_lost(self, voters: tuple[int, ...]) -> bool:  # type: ignore[override]
            return False


class VotesWithoutMemory(Node):
    """Ignores disk identifiers, so a voter that lost its disk can still vote."""

    def _finds_fit(self, request: VoteRequest) -> bool:
        return self.state.log.is_at_least(request.last_index, request.last_term)

    def _on_vote_reply(self, reply: VoteReply) -> None:
        if self.state.log.last:
            reply = msgspec.structs.replace(reply, disk=self.state.members.current.disk_of(reply.sender))
        super()._on_vote_reply(reply)


class FoundsByMajority(Node):
    """Bootstraps a new log with only a majority of the voters."""

    class ballot(ElectionBallot):  # noqa: N801
        """A ballot that never waits for the other voters."""

        def founds(self, voters: Collection[int], patient: bool) -> bool:
            return True


class AnyLogElected(Node):
    """Votes without checking that the candidate's log is up to date."""

    def _on_vote_request(self, request: VoteRequest) -> None:
        log = self.state.log
        same = VoteRequest(
            request.term, request.sender, request.to, log.last, log.last_term, request.pre, request.forced
        )
        super()._on_vote_request(same)


class AlwaysCuts(Follower):
    """Truncates the log at the start of every append, even without a conflict."""

    def _take_in(self, message: Append) -> bool:
        state = self._state
        first = message.previous_index + 1
        if first <= state.log.commit:
            return super()._take_in(message)
        if first <= state.log.last:
            state.cut(first)
        state.append(message.entries)
        return True


class PreviousTermNotChecked(Node):
    """Appends entries without checking the term of the preceding entry."""

    def _on_append(self, message: Append) -> None:
        known = self.state.log.term_at(message.previous_index)
        if known >= 0:
            message = Append(
                message.term,
                message.sender,
                message.to,
                message.previous_index,
                known,
                message.entries,
                message.commit,
                message.round,
            )
        super()._on_append(message)


class CommitsWhatIsNotChecked(Node):
    """Commits up to the end of its log, beyond the entries that the message verified."""

    def _on_append(self, message: Append) -> None:
        super()._on_append(message)
        if self.lead is None:
            self.state.log.commit = max(self.state.log.commit, min(message.commit, self.state.log.last))


class StaleTermAccepted(Node):
    """Counts an append reply from an older term."""

    def step(self, message: Message) -> None:
        if isinstance(message, AppendReply) and message.term < self.state.term:
            message = AppendReply(self.state.term, message.sender, message.to, message.success, message.index, 0)
        super().step(message)


class StaleVoteAccepted(Node):
    """Counts a vote from an older term."""

    def step(self, message: Message) -> None:
        if isinstance(message, VoteReply) and message.granted and not message.pre and message.term < self.state.term:
            message = VoteReply(self.state.term, message.sender, message.to, True, False)
        super().step(message)


class RestartForgetsLease(Node):
    """Grants votes immediately after a restart, although a leader's lease may still be valid."""

    def __init__(self, *arguments: object) -> None:
        super().__init__(*arguments)  # type: ignore[arg-type]
        self._patience._contact = -1000


class EveryCandidateHeard(Node):
    """Grants votes even right after a heartbeat from the leader."""

    def trusts_leader(self) -> bool:
        return False


class SameTermHeard(Node):
    """Ignores the leader's lease for candidates of its own term."""

    def _ignores(self, request: VoteRequest) -> bool:
        return request.term > self.state.term and super()._ignores(request)


class ConfigStaysAfterCut(Follower):
    """Keeps configurations whose entries were truncated."""

    def _take_in(self, message: Append) -> bool:
        self._state.members.cut = lambda first: None  # type: ignore[method-assign]
        return super()._take_in(message)


class NewestConfigInSnapshot(Node):
    """Stores the latest configuration in a snapshot, instead of the one at the snapshot's index."""

    def compact(self, state: bytes) -> None:
        members = self.state.members
        at, members.at = members.at, lambda index: members.current  # type: ignore[method-assign]
        super().compact(state)
        members.at = at  # type: ignore[method-assign]


class CommitsOldTerms(Leader):
    """Commits entries of older terms by counting replicas."""

    def commit(self) -> None:
        log = self._state.log
        index = reached_by_majority([self._match(voter) for voter in self._state.members.current.voters])
        if index > log.commit:
            log.commit = index
            self._meet_followers()


class LearnersCount(Leader):
    """Counts learners towards the quorum."""

    def commit(self) -> None:
        log = self._state.log
        everybody = {*self.followers, self._state.own}
        voters = len(self._state.members.current.voters)
        ranked = sorted((self._match(each) for each in everybody), reverse=True)
        index = ranked[min(majority(voters), len(ranked)) - 1]
        if index > log.commit and log.term_at(index) == self._state.term:
            log.commit = index
            self._meet_followers()


class ReadsAtOnce(Leader):
    """Serves reads without confirming its leadership."""

    def has_lease(self) -> bool:
        return True


class ReadsBeforeNoop(Leader):
    """Serves reads before it has committed an entry of its own term."""

    def read(self, member: int, token: int) -> None:
        state = self._state
        if self.has_lease():
            if member == state.own:
                state.reads.append(Read(token, state.log.commit))
            else:
                state.send(ReadReply(state.term, state.own, member, token, state.log.commit))
        else:
            super().read(member, token)


class LeaseIgnoresDrift(Leader):
    """Uses a lease that is longer than the election timeout."""

    def has_lease(self) -> bool:
        return self._state.now - self._rounds.confirmed < 1.3 * self._state.settings.election_ticks


class LeaseFromAnswer(Leader):
    """Counts its lease from the arrival of the reply, instead of the start of the round."""

    def accept(self, reply: AppendReply) -> None:
        before = self._rounds.answered
        super().accept(reply)
        if self._rounds.answered > before:
            self._rounds.confirmed = self._state.now


class LeaseOutlivesTransfer(Leader):
    """Keeps using its lease after starting a leadership transfer."""

    def _hand_over(self) -> None:
        super()._hand_over()
        self._lease_given_up = False


class ChangesOverlap(Leader):
    """Starts a membership change before the previous one is committed."""

    def _check_change(self, config: Config) -> None:
        if self._state.own not in self._state.members.current.voters:
            raise AgreementError("it has removed itself; that it may do more is not the bug meant")
        members = self._state.members
        index, members.index = members.index, 0
        try:
            super()._check_change(config)
        finally:
            members.index = index


class ChangesBeforeNoop(Leader):
    """Starts a membership change before it has committed an entry of its own term."""

    def _check_change(self, config: Config) -> None:
        first, self._first = self._first, 0
        try:
            super()._check_change(config)
        finally:
            self._first = first


class UnsyncedVote(MemoryStorage):
    """Does not sync votes to disk."""

    def save(self, ready: Ready) -> None:
        if ready.entries or ready.snapshot or self.power_cut:
            super().save(ready)
        else:
            self.write(ready)


class UnsyncedEntries(MemoryStorage):
    """Syncs entries only when a vote or a snapshot is stored."""

    def save(self, ready: Ready) -> None:
        if self.power_cut or ready.vote or ready.snapshot:
            super().save(ready)
        else:
            self.write(ready)


def hasty(kind: type[Message]) -> Components:
    """Return components with a slow disk, and a replica that sends messages of this kind before they are durable."""

    class Hasty(Watched):
        def _hold(self, ready: Ready, receipt: Receipt) -> None:
            early = [message for message in ready.messages if isinstance(message, kind)]
            ready.messages[:] = [message for message in ready.messages if not isinstance(message, kind)]
            super()._hold(ready, receipt)
            ready.messages.extend(early)

    return Components(fsync=FSYNC, replica=Hasty)


class SessionsNotInSnapshot(Sessions):
    """Leaves the sessions out of snapshots."""

    def snapshot(self) -> bytes:
        table, self._table = self._table, {}
        state = super().snapshot()
        self._table = table
        return state


class NumberNotChecked(Sessions):
    """Does not deduplicate commands by sequence number."""

    def apply(self, index: int, data: bytes) -> Outcome:
        for session in self._table.values():
            session.number = 0
        return super().apply(index, data)


def leading(leader: type[Leader]) -> Components:
    """Return components with a mutant leader."""
    return Components(node=type("Mutant", (Node,), {"leadership": leader}))


def following(follower: type[Follower]) -> Components:
    """Return components with a mutant follower."""
    return Components(node=type("Mutant", (Node,), {"following": follower}))


def killing_scene(parts: Components, scenes: Iterable[Callable[[Components], None]] = SCENES) -> str:
    """Return the name of the first scripted scenario that violates an invariant, or ''."""
    for scene in scenes:
        try:
            scene(parts)
        except Violation:
            return scene.__name__
    return ""


def killing_seed(parts: Components, seeds: Iterable[int]) -> tuple[int, str] | None:
    """Return the first seed that violates an invariant, with the violation's message."""
    for seed in seeds:
        try:
            run(seed, parts)
        except Violation as violation:
            return seed, str(violation)
    return None


MUTANTS: dict[str, Components] = {
    "votes twice in a term": Components(node=DoubleVote),
    "counts a vote as often as it arrives": Components(node=VoterNotChecked),
    "counts a vote of an older term": Components(node=StaleVoteAccepted),
    "votes for any log": Components(node=AnyLogElected),
    "votes without its memory": Components(node=VotesWithoutMemory),
    "begins a log with a majority": Components(node=FoundsByMajority),
    "forgets its vote in a crash": Components(storage=UnsyncedVote),
    "acknowledges before it stores": Components(storage=UnsyncedEntries),
    "cuts the log without a conflict": following(AlwaysCuts),
    "appends without comparing the term before": Components(node=PreviousTermNotChecked),
    "commits more than was compared": Components(node=CommitsWhatIsNotChecked),
    "counts an answer of an older term": Components(node=StaleTermAccepted),
    "commits an older term by counting": leading(CommitsOldTerms),
    "counts learners": leading(LearnersCount),
    "changes members before the last change is committed": leading(ChangesOverlap),
    "changes members before its term has a commit": leading(ChangesBeforeNoop),
    "keeps a configuration that was cut off": following(ConfigStaysAfterCut),
    "puts the newest configuration into a snapshot": Components(node=NewestConfigInSnapshot),
    "reads without asking anybody": leading(ReadsAtOnce),
    "reads before its term has a commit": leading(ReadsBeforeNoop),
    "lease longer than the patience of others": leading(LeaseIgnoresDrift),
    "lease counted from the answer": leading(LeaseFromAnswer),
    "lease kept after a transfer": leading(LeaseOutlivesTransfer),
    "lease forgotten in a crash": Components(node=RestartForgetsLease),
    "lease broken by any candidate": Components(node=EveryCandidateHeard),
    "lease broken by a candidate of the same term": Components(node=SameTermHeard),
    "sessions left out of snapshots": Components(sessions=SessionsNotInSnapshot),
    "carries out a command as often as it stands in the log": Components(sessions=NumberNotChecked),
}
# Only seeds can detect these: the scenes expect each write to be durable at once.
SLOW_DISK_MUTANTS: dict[str, Components] = {
    "votes before the vote is durable": hasty(VoteReply),
    "acknowledges before the entries are durable": hasty(AppendReply),
}
