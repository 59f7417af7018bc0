"""Scripted Raft scenarios in which a single rule prevents a lost entry or a stale read.

Each runs on a `Stage`. The correct implementation passes; a mutant without the rule violates an invariant.
"""

from __future__ import annotations

from simulator.host import Components
from simulator.stage import Stage
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Append, AppendReply, TimeoutNow, VoteReply, VoteRequest

LONG = b"x" * 60  # long enough to fill a message on its own


def figure_8(parts: Components) -> None:
    """An entry of an older term is not committed just because a majority stores it (section 3.6.2, figure 3.7)."""
    stage = Stage(range(5), parts=parts)
    stage.elect(0, 1, 2)
    stage.flow(*range(5))
    stage.propose(0, LONG)  # index 2, stored by 0 and 1
    stage.flow(0, 1, kind=Append)
    stage.elect(4, 2, 3)  # a different entry 2, stored only by 4
    stage.restart(0)
    stage.elect(0, 1, 2, 3)  # in the same term as 4
    stage.elect(0, 1, 2, 3)  # in a higher term
    stage.flow(0, 2, until=lambda: stage.node(2).state.log.term_at(2) == 1)
    stage.flow(0, 1, 2, kind=AppendReply)
    stage.flow(0, 1, kind=(Append, AppendReply), until=lambda: stage.node(0).state.log.commit >= 2)
    stage.restart(4)
    stage.elect(4, 2, 3)
    stage.elect(4, 2, 3)


def old_vote(parts: Components) -> None:
    """Votes of term 1 arrive in term 2, which already has another leader (section 3.4)."""
    stage = Stage(range(5), parts=parts)
    stage.force(0)
    stage.flow(0, 1, 2, kind=VoteRequest)
    votes = stage.take(1, 0, VoteReply) + stage.take(2, 0, VoteReply)
    stage.lose()
    stage.force(0)
    stage.lose()
    stage.force(3)
    stage.elect(3, 1, 2)
    for vote in votes:
        stage.deliver(vote)


def vote_twice(parts: Components) -> None:
    """One vote is duplicated, while two other voters elect a different candidate (section 3.4)."""
    stage = Stage(range(5), parts=parts)
    stage.force(0)
    stage.flow(0, 1, kind=VoteRequest)
    (vote,) = stage.take(1, 0, VoteReply)
    stage.deliver(vote)
    stage.deliver(vote)
    stage.elect(3, 2, 4)


def forgotten_vote(parts: Components) -> None:
    """A voter restarts right after voting, and another candidate requests its vote (section 3.8)."""
    stage = Stage(range(3), parts=parts)
    stage.force(0)
    stage.flow(0, 1, kind=VoteRequest)
    (vote,) = stage.take(1, 0, VoteReply)
    stage.restart(1)
    stage.elect(2, 1)
    stage.deliver(vote)


def old_answer(parts: Components) -> None:
    """An acknowledgement of index 2 from term 1 arrives in term 3, where entry 2 is different."""
    stage = Stage(range(5), parts=parts)
    stage.elect(0, 1, 2)
    stage.flow(0, 1, kind=(Append, AppendReply))
    stage.propose(0)
    stage.flow(0, 1, kind=Append)
    answers = stage.take(1, 0, AppendReply)
    stage.elect(2, 3, 4)
    stage.flow(*range(5))
    stage.elect(0, 1, 2, 3, 4)
    stage.flow(0, 3)
    for answer in answers:
        stage.deliver(answer)
    stage.elect(4, 1, 2)
    stage.elect(4, 1, 2)


def cut_configuration(parts: Components, compact: bool = False) -> None:
    """Member 0 appends the removal of 3, which is later truncated, while the others add 4 (section 4.1)."""
    stage = Stage(range(4), learners=[4], parts=parts)
    stage.elect(0, 1, 2)
    stage.flow(*range(5))
    stage.propose(0)
    stage.flow(*range(5))
    stage.change(0, members([0, 1, 2], [4]))  # stored only by 0
    if compact:
        stage.compact(0)
    stage.elect(1, 2, 3)
    stage.flow(*range(5))
    if compact:
        stage.restart(0)
    stage.change(1, members(range(5)))
    stage.flow(1, 3, 4)
    stage.elect(0, 2)
    stage.elect(0, 2)


def snapshot_configuration(parts: Components) -> None:
    """As `cut_configuration`, with a snapshot taken while the removal is uncommitted."""
    cut_configuration(parts, compact=True)


def change_in_new_term(parts: Components) -> None:
    """Two leaders change the membership before either commits an entry of its own term (the Raft bug of 2015)."""
    stage = Stage(range(4), learners=[4], parts=parts)
    stage.elect(0, 1, 2)
    stage.flow(*range(5))
    stage.change(0, members(range(5)))  # stored only by 0 and 4
    stage.flow(0, 4, kind=Append)
    stage.elect(1, 2, 3)
    stage.lose()
    stage.change(1, members([1, 2, 3], [4]))
    for _ in range(3):
        stage.tick(1)
        stage.flow(1, 2)
    stage.restart(0)
    stage.elect(0, 3, 4)
    stage.elect(0, 3, 4)


def two_changes(parts: Components) -> None:
    """An isolated leader removes one voter after another until it is the only one (section 4.1)."""
    stage = Stage(range(3), parts=parts)
    stage.elect(0, 1, 2)
    stage.flow(0, 1, 2)
    stage.change(0, members([0, 1]))
    stage.change(0, members([0]))
    stage.elect(1, 2)


def forgotten_entry(parts: Components) -> None:
    """A follower acknowledges an entry, restarts, and votes for a candidate that lacks it (section 3.8)."""
    stage = Stage(range(3), parts=parts)
    stage.elect(0, 1, 2)
    stage.flow(0, 1, 2)
    stage.propose(0)
    stage.flow(0, 1, kind=(Append, AppendReply), until=lambda: stage.node(0).state.log.commit == 2)
    stage.restart(1)
    stage.elect(2, 1)
    stage.elect(2, 1)


def shorter_log(parts: Components) -> None:
    """A member that lacks a committed entry stands for election (section 3.6.1)."""
    stage = Stage(range(3), parts=parts)
    stage.elect(0, 1, 2)
    stage.propose(0)
    stage.flow(0, 1)
    stage.elect(2, 1)
    stage.elect(2, 1)


def old_append(parts: Components) -> None:
    """A duplicate append arrives after later entries were acknowledged (section 3.5)."""
    stage = Stage(range(3), parts=parts)
    stage.elect(0, 1, 2)
    stage.flow(0, 1, 2)
    stage.propose(0)
    old = stage.take(0, 1, Append)
    stage.deliver(old[0])
    stage.propose(0)
    stage.flow(0, 1, kind=Append, until=lambda: stage.node(1).state.log.last == 3)
    stage.deliver(old[0])
    stage.flow(0, 1, kind=AppendReply)
    stage.elect(1, 2)


def learners_answer(parts: Components) -> None:
    """Only the leader and the learners store an entry (section 4.2.1)."""
    stage = Stage(range(3), learners=[3, 4], parts=parts)
    stage.elect(0, 1, 2)
    stage.flow(0, 3, 4)
    stage.elect(1, 2)


def deposed_reader(parts: Components) -> None:
    """A leader with an expired lease gets a read before it learns of its successor (section 6.4)."""
    stage = _led_by_0(parts)
    stage.tick(0, times=8)
    _win(stage, 1, 2)
    stage.read(0)


def reader_without_commit(parts: Components) -> None:
    """A new leader gets a read before it knows that its last entry is committed (section 6.4)."""
    stage = Stage(range(3), parts=parts)
    stage.elect(0, 1, 2)
    stage.propose(0)
    stage.flow(0, 1, until=lambda: stage.node(0).state.log.commit == 2)
    stage.elect(1, 2)
    stage.read(1)


def late_transfer(parts: Components) -> None:
    """`TimeoutNow` arrives long after the leader abandoned the leadership transfer (section 3.10)."""
    stage = _led_by_0(parts)
    stage.node(0).transfer(1)
    stage.pump(0)
    (order,) = stage.take(0, 1, TimeoutNow)
    for _ in range(12):
        stage.tick(0)
        stage.flow(0, 1, 2)
    stage.deliver(order)
    stage.flow(1, 2)
    stage.read(0)


def late_answer(parts: Components) -> None:
    """A heartbeat reply arrives late. The lease must count from the start of the round (section 6.4.1)."""
    stage = _led_by_0(parts)
    stage.tick(0, times=2)
    stage.flow(0, 1, 2, kind=Append)
    answers = stage.take(1, 0, AppendReply)
    stage.lose()
    stage.tick(0, times=7)
    for answer in answers:
        stage.deliver(answer)
    _win(stage, 1, 2)
    stage.read(0)


def candidate_in_lease(parts: Components, restart: bool = False) -> None:
    """Member 1 loses the leader and campaigns, while 2 has just received a heartbeat (section 4.2.3)."""
    stage = _led_by_0(parts)
    stage.tick(1, times=18)
    stage.lose()
    stage.tick(0, times=3)
    stage.flow(0, 2)
    stage.lose()
    if restart:
        stage.restart(2)
    stage.tick(1, times=20)
    stage.flow(1, 2)
    stage.read(0)


def candidate_after_restart(parts: Components) -> None:
    """As `candidate_in_lease`, but member 2 has just restarted."""
    candidate_in_lease(parts, restart=True)


def candidate_of_same_term(parts: Components) -> None:
    """Member 2 learns of term 2 from a reply, just after a heartbeat and before the candidate's vote request."""
    stage = _led_by_0(parts)
    stage.tick(1, 2, times=19)  # both stand for election
    asked = stage.take(2, 1, VoteRequest)
    stage.flow(1, 2, kind=VoteRequest)
    stage.tick(0, times=3)
    stage.flow(0, 2, kind=(Append, AppendReply))  # 2 acknowledges a heartbeat, which renews the lease
    stage.flow(1, 2, kind=VoteReply)  # 1 becomes a candidate in term 2
    requests = stage.take(1, 2, VoteRequest)
    stage.deliver(asked[0])
    stage.flow(1, 2, kind=VoteReply)  # 2 learns of term 2
    for request in requests:
        stage.deliver(request)
    stage.flow(1, 2)
    stage.read(0)


def lost_disk(parts: Components) -> None:
    """A voter acknowledges an entry and loses its disk. A candidate that lacks the entry requests its vote."""
    stage = Stage(range(3), parts=parts)
    stage.elect(0, 1, 2)
    stage.flow(0, 1, 2)
    stage.propose(0)
    stage.flow(0, 1, until=lambda: stage.node(0).state.log.commit == 2)
    stage.lose_disk(1)
    stage.elect(2, 1)
    stage.elect(2, 1)


def lost_disk_and_a_late_one(parts: Components) -> None:
    """As `lost_disk`, but the candidate is starting for the first time, so neither has a log."""
    stage = Stage(range(3), parts=parts)
    stage.elect(0, 1)
    stage.flow(0, 1)
    stage.propose(0)
    stage.flow(0, 1)
    stage.lose_disk(1)
    stage.elect(2, 1)
    stage.elect(2, 1)


def _led_by_0(parts: Components) -> Stage:
    """Return three members whose leader, 0, has just been acknowledged by both followers."""
    stage = Stage(range(3), parts=parts)
    stage.tick(1, 2, times=10)
    stage.elect(0, 1, 2)
    stage.flow(0, 1, 2)
    stage.tick(0, times=2)
    stage.flow(0, 1, 2)
    return stage


def _win(stage: Stage, number: int, other: int) -> None:
    """Let a member win an election after a timeout and commit an entry."""
    stage.lose()
    stage.tick(other, times=12)
    stage.stand(number)
    stage.flow(number, other)


SCENES = (
    figure_8,
    old_vote,
    vote_twice,
    forgotten_vote,
    old_answer,
    cut_configuration,
    snapshot_configuration,
    change_in_new_term,
    two_changes,
    forgotten_entry,
    shorter_log,
    old_append,
    learners_answer,
    deposed_reader,
    reader_without_commit,
    late_transfer,
    late_answer,
    candidate_in_lease,
    candidate_after_restart,
    candidate_of_same_term,
    lost_disk,
    lost_disk_and_a_late_one,
)
