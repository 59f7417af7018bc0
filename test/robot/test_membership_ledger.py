"""The ledger's quorum rule: in a model in which any group of robots may meet at any time, and case by case."""

from __future__ import annotations

import random

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import Raw

from swarm_consensus.robot.admission.ledger_gossip import read_note
from swarm_consensus.robot.admission.notices import read_notice
from swarm_consensus.safety.census import bits_of
from swarm_consensus.safety.ledger import NEWCOMER, Ledger, Seat, Stage

seats = st.builds(
    Seat,
    since=st.integers(0, 2),
    stage=st.sampled_from(Stage),
    boot=st.integers(0, 2),
    seated=st.booleans(),
    place=st.none() | st.tuples(*[st.integers(0, 1)] * 3),
    forced=st.booleans(),
    retired=st.booleans(),
    pending=st.booleans(),
)


@pytest.mark.slow
@settings(deadline=None)
@given(seats, seats, seats)
def test_entries_merge_to_the_same_result_in_any_order(a, b, c):
    assert a.merged(a) == a
    assert a.merged(b) == b.merged(a)
    assert a.merged(b).merged(c) == a.merged(b.merged(c))


@settings(deadline=None)
@given(st.binary(max_size=60))
def test_arbitrary_bytes_are_no_note_and_no_notice(data):
    assert read_notice(b"SF" + data, None) is None
    assert read_note(Raw(msgspec.msgpack.encode(data))) is None


def common(ledgers, group):
    """Return the ledger that a group has once its robots have exchanged theirs."""
    found = Ledger(ledgers[group[0]].seats)
    for robot in group[1:]:
        found.merge(ledgers[robot].seats)
    return found


def shut_down(ledgers, robot, group, second, rng):
    """Let a robot leave, and some of a group at the same moment; the group hears it. Return those that left."""
    together = [robot, *[each for each in group if each != robot and rng.random() < 0.3]]
    for each in together:
        if ledgers[each].members != 1 << each and not ledgers[each].is_gone(each):
            ledgers[each].change(each, Stage.LEFT, second)
    for each in together:
        for other in (*group, robot):
            ledgers[other].merge(ledgers[each].seats)
    return together


def meet(ledgers, group, second, rng):
    """Let a group acknowledge one ledger; only some of its robots learn the result."""
    met = common(ledgers, group)
    for each in group:
        if met.is_gone(each):
            met.announce(each, second)
    for each in group:
        ledgers[each] = Ledger(met.seats)
    if met.may_admit(bits_of(group)):
        for each in group[: rng.randint(1, len(group))]:
            ledgers[each].admit(bits_of(group))


def two_quorums(seed):
    """Play random starts, departures, meetings and words; return whether two disjoint groups ever have a quorum."""
    rng = random.Random(seed)
    founders, added = rng.randint(2, 5), rng.randint(0, 4)
    ledgers = [Ledger([Seat()] * founders + [NEWCOMER] * added) for _ in range(founders + added)]
    running = []
    for second in range(1, 70):
        robot, what = rng.randrange(len(ledgers)), rng.random()
        group = rng.sample(running, rng.randint(1, len(running))) if running else []
        if robot not in running and (what < 0.75 or not group):
            if 25 < second < 40 and seed % 2:  # the evening
                continue
            running.append(robot)
            ledgers[robot].announce(robot, second)
        elif robot not in running:  # an operator says that it is away
            met = ledgers[group[0]] = common(ledgers, group)
            if met.stage(group[0]) is Stage.MEMBER and met.is_quorum(bits_of(group)):
                met.remove(robot, Stage.AWAY, second)
        elif what < (0.9 if 25 < second < 40 and seed % 2 else 0.3):
            together = shut_down(ledgers, robot, group, second, rng)
            running = [each for each in running if each not in together]
        else:
            meet(ledgers, group, second, rng)
        for _ in range(2 if len(running) > 1 else 0):
            order, cut = rng.sample(running, len(running)), rng.randint(1, len(running) - 1)
            if all(common(ledgers, side).is_quorum(bits_of(side)) for side in (order[:cut], order[cut:])):
                return True
    return False


@pytest.mark.release
def test_two_disjoint_groups_never_both_have_a_quorum():
    assert not any(two_quorums(seed) for seed in range(600))


def ledger_of(*stages):
    return Ledger([Seat(stage=stage) for stage in stages])


def test_a_joiner_has_no_vote_but_counts_against_a_group_that_misses_it():
    ledger = ledger_of(Stage.MEMBER, Stage.MEMBER, Stage.JOINING, Stage.JOINING)
    assert not ledger.is_quorum(bits_of([1, 2, 3]))  # the other member wins the tie
    assert not ledger.is_quorum(bits_of([0]))  # the other member may have admitted the joiners
    assert ledger.is_quorum(bits_of([0, 1, 2]))


def test_only_the_half_with_the_first_robot_is_a_quorum():
    ledger = ledger_of(*[Stage.MEMBER] * 4)
    assert ledger.is_quorum(bits_of([0, 3]))
    assert not ledger.is_quorum(bits_of([1, 2]))


def test_a_robot_that_returns_is_a_member_only_once_it_is_admitted():
    ledger = ledger_of(Stage.MEMBER, Stage.LEFT)
    ledger.announce(1, 5)
    assert ledger.stage(1) is Stage.JOINING
    ledger.admit(bits_of([0, 1]))
    assert ledger.stage(1) is Stage.MEMBER


def test_a_fleet_without_members_restarts_only_with_a_majority_and_all_joiners():
    assert not ledger_of(Stage.JOINING, Stage.LEFT, Stage.LEFT).may_admit(bits_of([0]))
    assert ledger_of(Stage.JOINING, Stage.JOINING, Stage.LEFT).may_admit(bits_of([0, 1]))
    assert not ledger_of(Stage.JOINING, Stage.JOINING, Stage.JOINING).may_admit(bits_of([0, 1]))


def test_a_removed_member_counts_until_a_quorum_has_acknowledged_the_removal():
    ledger = ledger_of(*[Stage.MEMBER] * 3)
    ledger.remove(2, Stage.AWAY, 5)
    assert not ledger.is_quorum(bits_of([0]))  # robots 1 and 2 may not know of it, and be a quorum
    ledger.admit(bits_of([0, 1]))
    assert ledger.is_quorum(bits_of([0]))


def test_a_ledger_that_learns_of_a_departure_also_learns_of_the_return_before_it():
    behind, ahead = [ledger_of(Stage.MEMBER, Stage.MEMBER, Stage.LEFT) for _ in range(2)]
    ahead.announce(2, 5)
    ahead.admit(bits_of([0, 1, 2]))
    ahead.change(1, Stage.LEFT, 9)
    behind.merge(ahead.seats)
    assert behind.seats == ahead.seats
