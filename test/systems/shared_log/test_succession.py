"""Voter replacement: one change at a time, with a majority, and never by a partitioned leader."""

from __future__ import annotations

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st
from systems.shared_log.test_log_node import Swarm

from swarm_consensus.agreement.machines import pack
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.quorum import has_majority
from swarm_consensus.agreement.raft.membership import check_step, members
from swarm_consensus.agreement.raft.messages import Config
from swarm_consensus.systems.shared_log.replacement import next_config

SILENCE = 80  # ticks


@st.composite
def situations(draw: st.DrawFn) -> tuple[Config, int, set[int], set[int], int]:
    voters = draw(st.sets(st.integers(0, 9), min_size=1, max_size=7))
    learners = draw(st.sets(st.integers(0, 9), max_size=6)) - voters
    own = draw(st.sampled_from(sorted(voters)))
    heard = draw(st.sets(st.sampled_from(sorted(voters | learners)))) - {own}
    fit = draw(st.sets(st.sampled_from(sorted(learners)))) & heard if learners else set()
    return members(sorted(voters), sorted(learners)), own, heard, fit, draw(st.integers(1, 7))


@pytest.mark.slow
@given(situations())
def test_a_step_changes_one_voter_and_keeps_a_living_majority(
    case: tuple[Config, int, set[int], set[int], int],
) -> None:
    config, own, heard, fit, wanted = case
    after = next_config(*case)
    if after is None:
        return
    check_step(config, after)
    assert after != config
    assert {*after.voters, *after.learners} == {*config.voters, *config.learners}
    assert own in after.voters
    assert has_majority(config.voters, {own, *heard})
    assert has_majority(after.voters, {own, *heard})
    assert len(after.voters) >= min(wanted - 1, len(config.voters))
    assert set(after.voters) - set(config.voters) <= fit


def test_silent_voter_is_removed_before_a_learner_is_promoted() -> None:
    config, steps = members([0, 1, 2, 3, 4], [5, 6]), []
    while after := next_config(config, own=0, heard={1, 2, 4, 5, 6}, fit={5, 6} - set(config.voters), wanted=5):
        config = after
        steps.append(config.voters)
    assert steps == [(0, 1, 2, 4), (0, 1, 2, 4, 5)]
    assert config.learners == (3, 6)


@pytest.mark.parametrize(
    ("heard", "fit", "why"),
    [
        ({1, 2, 3, 4, 5}, {5}, "all are heard"),
        ({1, 2}, set(), "no learner is fit"),
        ({1, 5}, {5}, "two of five are no majority"),
    ],
)
def test_otherwise_voters_stay(heard: set[int], fit: set[int], why: str) -> None:
    assert next_config(members([0, 1, 2, 3, 4], [5]), 0, heard, fit, 5) is None, why


def test_returning_voter_does_not_leave_an_even_number() -> None:
    after = next_config(members([0, 1, 2, 5], [6]), own=5, heard={0, 1, 2, 6}, fit={6}, wanted=3)
    assert after == members([0, 1, 5], [2, 6])


def swarm(replaced: bool = True) -> Swarm:
    found = Swarm(count=5, voters=3)
    found.orders = replace(found.orders, replace=SILENCE if replaced else 0)
    found.robots = [found.make(i) for i in range(5)]
    return found


def voters(found: Swarm, robot: int) -> tuple[int, ...]:
    replica = found.robots[robot]._replica
    assert replica is not None
    return replica.node.state.members.current.voters


def die(found: Swarm) -> int:
    """Crash one voter that is not the leader; return the leader."""
    leader = found.leader()
    found.off.add(min({0, 1, 2} - {leader} - found.off))
    return leader


@pytest.mark.parametrize("replaced", [True, False])
def test_two_of_three_voters_may_die_one_after_the_other_if_others_take_their_places(replaced: bool) -> None:
    found = swarm(replaced)
    for _ in range(2):
        die(found)
        found.step(3 * SILENCE)
    living = sorted(set(range(5)) - found.off)
    before = found.settled(living[0])
    if replaced:
        assert {voters(found, robot) for robot in living} == {tuple(living)}
    found.robots[living[-1]]._requests.ask(pack("reports", b"x"))
    found.step(100)
    assert (found.settled(living[0]) > before) == replaced


@pytest.mark.parametrize("later", [5, 40, 75])
def test_log_survives_the_failure_of_the_replacement(later: int) -> None:
    found = swarm()
    die(found)
    found.step(later)
    found.off.add(3)  # the first of the learners, heard not long ago
    found.step(4 * SILENCE)
    living = sorted(set(range(5)) - found.off)
    before = found.settled(living[0])
    found.robots[living[-1]]._requests.ask(pack("reports", b"x"))
    found.step(100)
    assert found.settled(living[0]) > before
    assert {voters(found, robot) for robot in living} == {tuple(living)}


def test_a_robot_with_a_new_disk_gets_the_whole_log() -> None:
    """This is the documented repair for a corrupt file: delete it, and start the robot as a learner."""
    found = swarm()
    leader = found.leader()
    found.propose(leader)
    found.step(100)
    found.disks[3] = MemoryStorage(found.orders.config(5))
    found.robots[3] = found.make(3)
    found.step(100)
    assert found.settled(3) == found.settled(leader) > 0


def test_a_leader_that_is_cut_off_changes_nothing() -> None:
    found = swarm()
    leader = found.leader()
    found.step(2 * SILENCE)
    found.off = set(range(5)) - {leader, 4}  # a learner is still with it
    found.step(4 * SILENCE)
    assert voters(found, leader) == (0, 1, 2)


@pytest.mark.slow
def test_removed_voter_returns_as_a_learner() -> None:
    found = swarm()
    leader = die(found)
    (dead,) = found.off
    found.step(3 * SILENCE)
    found.robots[dead] = found.make(dead)
    found.off.clear()
    found.step(3 * SILENCE)
    assert dead not in voters(found, dead)
    assert voters(found, dead) == voters(found, leader)
    assert found.leader() == leader
