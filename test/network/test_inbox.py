"""The inbox: every cause of dropping, and that a dropped frame changes no state."""

from __future__ import annotations

import random
from collections.abc import Sequence

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st

from swarm_consensus.network.frame import Frame, decode, encode
from swarm_consensus.network.inbox import CAUSES, Inbox

NOW = 1000
FUTURE = 2
OLDEST = 100


def frame_bytes(sender: int = 1, sequence: int | None = None, tick: int = NOW) -> bytes:
    place = (1.0, 2.0, 0.0)
    return encode(Frame(sender, tick if sequence is None else sequence, tick, place, (0.0, 0.0, 0.0), b"\x01", False))


def inbox() -> Inbox:
    return Inbox(own=0, roster_size=4, future_ticks=FUTURE, oldest_ticks=OLDEST)


def accepted(
    box: Inbox, heard: Sequence[bytes], tick: int, senders: Sequence[int] | None = None
) -> list[tuple[int, int, int]]:
    """Return the sender, sequence and tick of each accepted frame."""
    taken = (box.take(data, tick, None if senders is None else senders[i]) for i, data in enumerate(heard))
    return [(said.sender, said.sequence, said.tick) for said in taken if said is not None]


GOOD = frame_bytes()
BAD = {
    "garbage": b"what the cat typed",
    "truncated": GOOD[:-1],
    "oversized": GOOD + b"\x00",
    "version": GOOD[:2] + b"\x03" + GOOD[3:],
    "value": frame_bytes(sequence=NOW + 1),
    "own": frame_bytes(sender=0),
    "stranger": frame_bytes(sender=4),
    "future": frame_bytes(tick=NOW + FUTURE + 1),
    "stale": frame_bytes(tick=NOW - OLDEST - 1),
}


def test_no_input_gives_no_frames() -> None:
    box = inbox()
    assert accepted(box, [], NOW) == []
    assert box.dropped == 0


def test_a_valid_frame_is_accepted() -> None:
    box = inbox()
    assert accepted(box, [GOOD], NOW) == [(1, NOW, NOW)]
    assert box.dropped == 0


@pytest.mark.parametrize(("cause", "data"), list(BAD.items()))
def test_a_bad_frame_is_counted_by_its_cause_and_dropped(cause: str, data: bytes) -> None:
    box = inbox()
    assert accepted(box, [data], NOW) == []
    assert {name: count for name, count in box.counts.items() if count} == {cause: 1}
    assert box.dropped == 1


@pytest.mark.parametrize("data", BAD.values())
def test_a_bad_frame_does_not_block_its_sender(data: bytes) -> None:
    assert len(accepted(inbox(), [data, GOOD], NOW)) == 1


def test_every_cause_has_its_counter() -> None:
    assert set(inbox().counts) == {*BAD, "replayed", "forged"} == set(CAUSES)


def test_a_frame_with_a_false_sender_is_rejected_and_blocks_nobody() -> None:
    box = inbox()
    assert accepted(box, [GOOD], NOW, [decode(GOOD).sender + 1]) == []
    assert box.counts["forged"] == 1
    assert len(accepted(box, [GOOD], NOW, [decode(GOOD).sender])) == 1


@pytest.mark.parametrize(
    ("tick", "heard"), [(NOW + FUTURE, 1), (NOW - OLDEST, 1), (NOW + FUTURE + 1, 0), (NOW - OLDEST - 1, 0)]
)
def test_the_window_of_ticks_includes_its_ends(tick: int, heard: int) -> None:
    assert len(accepted(inbox(), [frame_bytes(tick=tick)], NOW)) == heard


def test_a_duplicate_frame_counts_once() -> None:
    box = inbox()
    assert len(accepted(box, [GOOD, GOOD], NOW)) == 1
    assert accepted(box, [GOOD], NOW + 1) == []
    assert box.counts["replayed"] == 2


def test_an_overtaken_frame_is_dropped() -> None:
    box = inbox()
    assert [sequence for _, sequence, _ in accepted(box, [frame_bytes(sequence=9), frame_bytes(sequence=8)], NOW)] == [
        9
    ]


def test_each_sender_has_its_own_sequence() -> None:
    assert len(accepted(inbox(), [frame_bytes(sender=1), frame_bytes(sender=2)], NOW)) == 2


def test_a_restarted_sender_is_accepted_at_once() -> None:
    """Its sequence restarts at the current tick, which exceeds every number used before."""
    box = inbox()
    before = [frame_bytes(sequence=10 + k, tick=10 + k) for k in range(1, 31)]  # on from tick 10 to 39
    accepted(box, before, 40)
    restarted = frame_bytes(sequence=60 + 1, tick=60 + 1)
    assert len(accepted(box, [restarted], 60)) == 1


def test_one_absurd_sequence_cannot_lock_out_its_sender() -> None:
    # sequence 2^53 exceeds its tick, so the frame is invalid and the next real one is accepted
    payload = msgspec.msgpack.encode(msgspec.structs.replace(decode(GOOD), sequence=2**53))
    forged = GOOD[:3] + len(payload).to_bytes(2, "big") + payload
    box = inbox()
    assert len(accepted(box, [forged, frame_bytes(tick=NOW + 1)], NOW)) == 1
    assert box.counts["value"] == 1


@pytest.mark.slow
@given(
    st.lists(st.tuples(st.integers(0, 5), st.integers(NOW - 150, NOW + 5)), max_size=30),
    st.randoms(use_true_random=False),
)
def test_the_newest_frame_of_each_sender_is_accepted_in_any_order(
    heard: list[tuple[int, int]], order: random.Random
) -> None:
    data = [frame_bytes(sender=sender, tick=tick) for sender, tick in heard]
    order.shuffle(data)
    newest: dict[int, int] = {}
    for sender, _, tick in accepted(inbox(), data, NOW):
        assert tick > newest.get(sender, -1)
        newest[sender] = tick
    expected: dict[int, int] = {}
    for sender, tick in heard:
        if sender in {1, 2, 3} and NOW - OLDEST <= tick <= NOW + FUTURE:
            expected[sender] = max(tick, expected.get(sender, 0))
    assert newest == expected


@pytest.mark.slow
@given(st.lists(st.one_of(st.binary(max_size=64), st.sampled_from([GOOD, *BAD.values()])), max_size=20))
def test_every_frame_is_accepted_or_counted(heard: list[bytes]) -> None:
    box = inbox()
    believed = accepted(box, heard, NOW)
    assert len(believed) + box.dropped == len(heard)
    assert box.dropped == sum(box.counts.values())


def test_an_inbox_that_only_decodes_accepts_a_replay() -> None:
    assert len([decode(data) for data in (GOOD, GOOD)]) == 2
