"""The budget for signature checks: no sender is starved, and nothing is accepted unchecked."""

from __future__ import annotations

import math

import pytest

from swarm_consensus.network import seal
from swarm_consensus.network.keys import PrivateKey, PublicKey
from swarm_consensus.network.kinds import DOCK, NOTICE, ORDER
from swarm_consensus.network.replay import MemoryMarks
from swarm_consensus.robot.identity import Secrets, Trust
from swarm_consensus.robot.radio.link_security import REPLIES, SIGNATURES, LinkSecurity

KEYS = [PrivateKey(bytes((number,)) * 32) for number in range(2 * SIGNATURES + 10)]
TRUST = Trust(b"test", "identity", tuple(seal.Identity(key.public) for key in KEYS))


def receiver() -> LinkSecurity:
    return LinkSecurity(0, TRUST, Secrets(KEYS[0], 1, MemoryMarks()))


def sealers(count: int) -> list[seal.Sealer]:
    return [seal.Sealer(n, 1, "identity", seal.by_identity(KEYS[n], TRUST.swarm)) for n in range(1, count + 1)]


@pytest.fixture
def checks(monkeypatch: pytest.MonkeyPatch) -> list[PublicKey]:
    done, verify = [], PublicKey.verify
    monkeypatch.setattr(PublicKey, "verify", lambda key, *rest: done.append(key) or verify(key, *rest))
    return done


@pytest.mark.slow
def test_too_many_senders_take_turns_with_their_newest_frames(checks: list[PublicKey]) -> None:
    robot, senders, heard = receiver(), sealers(len(KEYS) - 1), {}
    turn = math.ceil(len(senders) / SIGNATURES) + 1
    for tick in range(10 * turn):
        checks.clear()
        frames, indices = robot.open([each.seal(bytes((tick,))) for each in senders], 0)
        assert len(checks) == len(frames) == SIGNATURES
        assert set(frames) == {bytes((tick,))}
        heard |= dict.fromkeys(indices or (), tick)
        assert all(heard.get(index, -1) > tick - turn for index in range(1, len(KEYS)))


@pytest.mark.slow
def test_turns_do_not_lock_on_to_every_other_frame() -> None:
    robot, senders, heard = receiver(), sealers(2 * SIGNATURES), set()
    for tick in range(60):
        heard |= {(index, tick % 2) for index in robot.open([each.seal(b"x") for each in senders], 0)[1] or ()}
    assert len(heard) == 2 * len(senders)


def test_forgeries_that_arrive_last_do_not_always_displace_the_genuine_frames() -> None:
    robot, senders, heard = receiver(), sealers(4), set()
    for _ in range(30):
        packets = [each.seal(b"x") for each in senders]
        heard.update(robot.open([*packets, *[each[:-2] + b"??" for each in packets] * (SIGNATURES // 2)], 0)[1] or ())
    assert heard == {1, 2, 3, 4}


def test_a_burst_is_finished_in_the_next_tick() -> None:
    robot = receiver()
    first, second = robot.open([each.seal(b"x") for each in sealers(SIGNATURES + 5)], 0), robot.open([], 0)
    assert sorted([*(first[1] or ()), *(second[1] or ())]) == list(range(1, SIGNATURES + 6))
    assert (len(second[0]), robot.refused) == (5, 0)


def test_a_backlog_keeps_its_newest_frames_in_order() -> None:
    robot, senders = receiver(), sealers(2)
    frames, _ = robot.open([each.seal(bytes((tick,))) for tick in range(SIGNATURES) for each in senders], 0)
    assert [frame[0] for frame in frames[::2]] == list(range(SIGNATURES // 2, SIGNATURES))
    assert robot.counts["overload"] == robot.refused == SIGNATURES


def test_forgeries_in_one_name_and_cheap_refusals_displace_no_other_sender(checks: list[PublicKey]) -> None:
    robot, (first, *others) = receiver(), sealers(10)
    old = [each.seal(b"old") for each in others]
    robot.open(old, 0)
    forged = [first.seal(b"x")[:-1] + b"?" for _ in range(3 * SIGNATURES)]
    checks.clear()
    frames, _ = robot.open([*[each.seal(b"new") for each in others], *forged, *old * 20, *[b"junk"] * 100], 0)
    assert list(frames).count(b"new") == len(others)
    assert len(checks) == SIGNATURES
    assert (robot.counts["replayed"], robot.counts["garbage"]) == (20 * len(others), 100)


def test_replies_beyond_their_budget_are_skipped_in_rotation() -> None:
    robot, others = receiver(), [seal.MAGIC, ORDER]
    replies = [kind + bytes((number,)) for kind in (DOCK, NOTICE) for number in range(REPLIES + 1)]
    kept = [robot.limit_replies([*replies, *others], tick) for tick in range(3)]
    assert {len(each) for each in kept} == {REPLIES + len(others)}
    assert {packet for each in kept for packet in each} == {*replies, *others}
