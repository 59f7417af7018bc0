"""PBFT and reliable broadcast: message counts, bad input, simulated attackers, mutants and proofs. About 20 s."""

from __future__ import annotations

from collections.abc import Callable
from itertools import combinations_with_replacement

import msgspec
import pytest
from experiments import byzantine_agreement
from hypothesis import given, settings
from hypothesis import strategies as st
from simulator import broadcasts, captured
from simulator.liars import WAYS
from simulator.notary import Notary
from simulator.plays import PLAYS

from swarm_consensus.agreement.byzantine.broadcast import Broadcast
from swarm_consensus.agreement.byzantine.decision import Decider, Timing
from swarm_consensus.agreement.byzantine.messages import DecisionState, Message, Proposal, ProvenDecision
from swarm_consensus.agreement.byzantine.votes import (
    Conflict,
    KeyRing,
    KeySigner,
    Poll,
    SignedVote,
    cast,
    digest_of,
    is_proof,
)
from swarm_consensus.agreement.errors import AgreementError, SettingsError
from swarm_consensus.network.keys import PrivateKey

NOTARY = Notary(10)


def decider(own: int, members: int = 4, liars: int = 1, saved: DecisionState | None = None, **more: object) -> Decider:
    return Decider(own, members, liars, b"x", b"value %d" % own, bool, NOTARY.signer(own), NOTARY, saved=saved, **more)  # type: ignore[arg-type]


# message counts


@pytest.mark.parametrize(("members", "broadcast", "decision"), [(4, 36, 24), (7, 105, 84), (10, 210, 180)])
def test_message_counts_are_those_of_the_formulas(members: int, broadcast: int, decision: int) -> None:
    """Broadcast: n + 2 n^2, including those to oneself. Decision: 2 n (n - 1) for proposal, prepare and commit."""
    assert (
        byzantine_agreement.count_broadcast(members, NOTARY.signer, NOTARY)[0] == broadcast == members + 2 * members**2
    )
    messages, _, steps = byzantine_agreement.count_decision(members, NOTARY.signer, NOTARY)
    assert (messages, steps) == (decision, 3)
    assert decision == 2 * members * (members - 1)


def test_it_works_with_real_signatures() -> None:
    keys = [PrivateKey(bytes((number + 1,)) * 32) for number in range(4)]
    ring = KeyRing(tuple(key.public for key in keys))
    assert byzantine_agreement.count_broadcast(4, lambda i: KeySigner(keys[i]), ring)[0] == 36
    assert byzantine_agreement.count_decision(4, lambda i: KeySigner(keys[i]), ring)[0] == 24
    assert not ring.verify(4, b"", bytes(64))


# bad input


@pytest.mark.parametrize(("members", "liars", "bears"), [(3, 1, 0), (6, 2, 1), (7, 3, 2), (9, 3, 2)])
def test_too_many_byzantine_members_are_rejected(members: int, liars: int, bears: int) -> None:
    words = f"{members} members tolerate f = {bears} Byzantine faults, not {liars}"
    with pytest.raises(AgreementError, match=words):
        decider(0, members, liars)
    with pytest.raises(AgreementError, match=words):
        Broadcast(0, members, liars, 0, b"x", NOTARY.signer(0), NOTARY)


def test_invalid_arguments_raise_clear_errors() -> None:
    with pytest.raises(AgreementError, match="member 4 does not exist, must be from 0 to 3"):
        decider(4)
    with pytest.raises(AgreementError, match="sender 4 is not a member"):
        Broadcast(0, 4, 1, 4, b"x", NOTARY.signer(0), NOTARY)
    with pytest.raises(AgreementError, match="cannot start the broadcast of member 1"):
        Broadcast(0, 4, 1, 1, b"x", NOTARY.signer(0), NOTARY).begin(b"")
    with pytest.raises(AgreementError, match="513 bytes, must be at most 512"):
        Broadcast(0, 4, 1, 0, b"x", NOTARY.signer(0), NOTARY).begin(bytes(513))
    with pytest.raises(SettingsError, match="patience is 0"):
        decider(0, timing=Timing(patience=0))
    with pytest.raises(SettingsError, match="doublings is -1"):
        decider(0, timing=Timing(doublings=-1))


def test_one_member_decides_by_itself() -> None:
    alone = decider(0, 1, 0)
    alone.step(next(iter([cast(NOTARY.signer(0), "commit", b"x", 0, digest_of(b""), 0)])))
    saved, letters = alone.ready()
    assert letters == []
    assert saved is not None


# whole runs


@pytest.mark.release
@pytest.mark.parametrize("first", range(0, 150, 50))
def test_no_two_honest_members_decide_differently_and_all_decide(first: int) -> None:
    for seed in range(first, first + 50):
        captured.run(seed)


@pytest.mark.slow
@pytest.mark.parametrize("first", range(0, 300, 100))
def test_what_one_honest_member_delivers_all_do(first: int) -> None:
    for seed in range(first, first + 100):
        broadcasts.run(seed)


@pytest.mark.parametrize("ways", list(combinations_with_replacement(WAYS, 2)), ids="+".join)
def test_two_attackers_together_achieve_nothing(ways: tuple[str, str]) -> None:
    runs = [captured.run(seed, ways=ways) for seed in range(8)]
    assert any(len(run.setting.liars) > 1 for run in runs)


def test_a_seed_gives_the_same_run_again() -> None:
    one, two = captured.run(5), captured.run(5)
    assert (one.sent, one.tally, one.clock.now) == (two.sent, two.tally, two.clock.now)
    assert broadcasts.run(5).sent == broadcasts.run(5).sent


@pytest.mark.release
def test_the_runs_are_not_idle() -> None:
    runs = [captured.run(seed) for seed in range(500, 530)]
    assert sum(run.tally["views"] for run in runs) > 15
    assert sum(run.tally["restarts"] for run in runs) > 30
    assert sum(captured.run(seed, ways=("schemes",)).tally["proofs"] > 0 for seed in range(500, 520)) > 3
    assert {way for run in runs for way in run.setting.ways} == set(WAYS)
    sides = [broadcasts.run(seed) for seed in range(500, 560)]
    assert {member.delivered for side in sides for member in side.honest.values()} == {b"north", b"south", None}


# mutants


@pytest.mark.parametrize("play", PLAYS, ids=lambda play: play.__name__)
def test_protocol_passes_each_scripted_attack(play: Callable[[captured.Components], None]) -> None:
    play(captured.Components())


@pytest.mark.release_after(9)
@pytest.mark.slow
@pytest.mark.parametrize("name", byzantine_agreement.DECIDERS)
def test_a_planted_bug_in_decisions_is_found(name: str) -> None:
    parts = byzantine_agreement.DECIDERS[name]
    assert byzantine_agreement.killing_play(parts) or byzantine_agreement.first_violation(
        lambda seed: captured.run(seed, parts), range(60)
    )


@pytest.mark.parametrize("name", byzantine_agreement.BROADCASTS)
def test_a_planted_bug_in_broadcasts_is_found(name: str) -> None:
    parts = byzantine_agreement.BROADCASTS[name]
    assert byzantine_agreement.first_violation(lambda seed: broadcasts.run(seed, parts), range(100))


def test_more_than_f_byzantine_members_break_agreement() -> None:
    """Shows why n >= 3f + 1 is enforced: with one more Byzantine member, the honest ones decide differently."""
    parts = captured.Components(extra_liars=1)
    ways = ("schemes",)
    assert byzantine_agreement.first_violation(lambda seed: captured.run(seed, parts, ways), range(100), "agreement")


# proofs


def vote(member: int = 1, value: bytes = b"a", view: int = 0, instance: bytes = b"x") -> SignedVote:
    return cast(NOTARY.signer(member), "commit", instance, view, digest_of(value), member)


def test_only_conflicting_signed_votes_prove_equivocation() -> None:
    assert is_proof(Conflict(vote(), vote(value=b"b")), NOTARY)
    innocent = [vote(), vote(member=2, value=b"b"), vote(value=b"b", view=1), vote(value=b"b", instance=b"y")]
    assert not any(is_proof(Conflict(vote(), other), NOTARY) for other in innocent)
    forged = msgspec.structs.replace(vote(), digest=digest_of(b"b"))
    assert not is_proof(Conflict(vote(), forged), NOTARY)
    assert not is_proof(Conflict(forged, vote()), NOTARY)


def test_a_prepare_vote_without_its_proposal_is_not_counted() -> None:
    member, prepare = decider(1), cast(NOTARY.signer(2), "prepare", b"x", 0, digest_of(b"a"), 2)
    member.step(prepare)
    assert prepare not in member.votes


def test_prepare_exposes_an_equivocating_primary() -> None:
    group = {number: decider(number) for number in (1, 2)}
    for number, value in ((1, b"a"), (2, b"b")):
        proposed = cast(NOTARY.signer(0), "propose", b"x", 0, digest_of(value), 0)
        group[number].step(Proposal(proposed, value))
    (said,) = [letter.message for letter in group[1].ready()[1] if letter.to == 2]
    assert not group[2].conflicts
    group[2].step(said)
    assert set(group[2].conflicts) == {0}
    assert is_proof(group[2].conflicts[0], NOTARY)


def test_flooding_displaces_only_the_senders_votes() -> None:
    poll = Poll(b"x", NOTARY)
    assert poll.take(vote(member=2))
    for view in range(6000):
        poll.take(vote(view=view))
    assert len(poll._newest) == 2
    assert len(poll._sound) <= 4096
    assert [each.member for each in poll.votes("commit", 0, digest_of(b"a"))] == [2]


# single members


def decided_group() -> tuple[list[Decider], list[Message]]:
    group, said = [decider(number) for number in range(4)], []
    while letters := [letter for member in group for letter in member.ready()[1]]:
        for letter in letters:
            said.append(letter.message)
            group[letter.to].step(letter.message)
    return group, said


GROUP, SAID = decided_group()


@pytest.mark.slow
@given(st.sampled_from(SAID), st.integers(0, 5000))
@settings(max_examples=400)
def test_a_message_with_any_bit_flipped_is_another_message_or_has_no_effect(message: Message, bit: int) -> None:
    """A member that receives a corrupted message has nothing to persist and nothing to send."""
    data = bytearray(msgspec.msgpack.encode(message))
    data[bit // 8 % len(data)] ^= 1 << bit % 8
    try:
        flipped = msgspec.msgpack.decode(data, type=Message)
    except (msgspec.MsgspecError, ValueError):
        return
    member = decider(1)
    member.ready()
    member.step(flipped)
    assert member.ready() == (None, []) or flipped == message


def test_a_decision_needs_the_commits_of_a_quorum() -> None:
    decision = GROUP[0].decision
    assert decision is not None
    late = decider(1)
    for fewer in (decision.votes[:2], (decision.votes[0],) * 3, ()):
        late.step(ProvenDecision(decision.value, fewer))
        assert late.decided is None
    late.step(ProvenDecision(b"another", decision.votes))
    assert late.decided is None
    late.step(decision)
    assert late.decided == b"value 0"


def test_silent_primary_is_replaced_after_one_timeout() -> None:
    group = {number: decider(number) for number in (1, 2, 3)}
    ticks = 0
    while any(member.decided is None for member in group.values()):
        ticks += 1
        for member in group.values():
            member.tick()
        while letters := [letter for member in group.values() for letter in member.ready()[1]]:
            for letter in letters:
                if letter.to in group:
                    group[letter.to].step(letter.message)
    assert ticks == Timing().patience
    assert {member.decided for member in group.values()} == {b"value 1"}, "the next primary's"


def test_a_member_that_is_cut_off_does_not_run_ahead() -> None:
    alone = decider(1)
    for _ in range(10_000):
        alone.tick()
    assert alone.view == 1


def test_persisted_state_suffices_to_resume_after_a_crash() -> None:
    member = decider(1)
    proposed = cast(NOTARY.signer(0), "propose", b"x", 0, digest_of(b"a"), 0)
    member.step(Proposal(proposed, b"a"))
    saved, letters = member.ready()
    assert saved is not None
    again = decider(1, saved=msgspec.msgpack.decode(msgspec.msgpack.encode(saved), type=DecisionState))
    assert again.ready() == (None, letters), "it says the same again, to the bit"
    other = cast(NOTARY.signer(0), "propose", b"x", 0, digest_of(b"b"), 0)
    again.step(Proposal(other, b"b"))
    assert again.ready() == (None, []), "and does not vote twice"
