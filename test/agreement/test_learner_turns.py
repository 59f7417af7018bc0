"""Many learners take turns to acknowledge heartbeats, without making the leader wait."""

from __future__ import annotations

import pytest

from swarm_consensus.agreement.raft.follower import IDLE_REPLIES, REPLIES, Follower
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import COMMAND, Append, Entry, Saved, Snapshot, Vote
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.agreement.raft.state import State

VOTERS = range(5)


class Listener:
    """A follower of leader 0 that has answered round 1."""

    def __init__(self, own: int, learners: int) -> None:
        config = members(VOTERS, range(5, 5 + learners))
        self.state = State(own, Settings(), Saved(Vote(1), Snapshot(0, 0, config)))
        self.follower = Follower(self.state)
        assert self.answers(1)

    def answers(self, round_: int, previous: int = 0, entries: int = 0) -> bool:
        self.state.outbox.clear()
        sent = (Entry(1, COMMAND, b"x"),) * entries
        self.follower.append(Append(1, 0, self.state.own, previous, min(previous, 1), sent, 0, round_))
        return bool(self.state.outbox)


@pytest.mark.parametrize(("learners", "turns"), [(1, 1), (IDLE_REPLIES, 1), (IDLE_REPLIES + 1, 2), (95, 48)])
def test_each_idle_learner_answers_once_per_cycle_and_each_voter_always(learners: int, turns: int) -> None:
    listeners = [Listener(own, learners) for own in range(1, 5 + learners)]
    rounds = [[each.state.own for each in listeners if each.answers(number)] for number in range(2, 2 + turns)]
    assert all(answered[:4] == [1, 2, 3, 4] and len(answered[4:]) <= IDLE_REPLIES for answered in rounds)
    assert sorted(own for answered in rounds for own in answered[4:]) == list(range(5, 5 + learners))


@pytest.mark.parametrize(("learners", "turns"), [(1, 1), (REPLIES, 1), (REPLIES + 1, 2), (95, 6), (251, 16)])
def test_each_learner_acknowledges_a_new_entry_within_a_short_cycle(learners: int, turns: int) -> None:
    listeners = [Listener(own, learners) for own in range(5, 5 + learners)]
    rounds = [[each.state.own for each in listeners if each.answers(2, entries=1)]]
    rounds += [[each.state.own for each in listeners if each.answers(number, 1)] for number in range(3, 2 + turns)]
    assert max(map(len, rounds)) <= REPLIES + IDLE_REPLIES
    assert {own for answered in rounds for own in answered} == set(range(5, 5 + learners))


def test_a_learner_answers_out_of_turn_when_the_leader_waits() -> None:
    learner = Listener(6, 95)  # its turns are the multiples of 6
    assert not learner.answers(2, entries=1)
    half = Settings().window // 2
    assert learner.answers(3, previous=1, entries=half - 1)
    assert learner.answers(4, entries=half)  # the leader repeats its probe: that reply was lost
    assert learner.answers(5, previous=half + 9)  # a rejection
    assert learner.answers(5, previous=half, entries=9)
    assert not learner.answers(7, previous=half + 9)


def test_a_learner_whose_acknowledgement_was_lost_repeats_it_within_a_short_cycle() -> None:
    learner = Listener(6, 95)  # its turns are the multiples of 6, and of 48 while it is idle
    assert learner.answers(6, entries=1)
    assert learner.answers(12, previous=0)  # the leader's heartbeat shows that it does not know of the entry
