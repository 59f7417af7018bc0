"""A frame is filled in order of priority and never exceeds its byte budget."""

from __future__ import annotations

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec import Raw

from swarm_consensus.network.decoded_frame import WORDS, note
from swarm_consensus.network.frame import LONGEST, ROOM, Frame, FrameError, decode, encode
from swarm_consensus.robot.radio.frame_builder import FrameBuilder

PLAIN = Frame(1, 2, 3, (0.0, 0.0, 0.0), (0.0, 0.0, 0.0), b"\x01", False)


def message(size: int) -> Raw:
    """Return an arbitrary message of `size` bytes, at least 3."""
    return Raw(
        msgspec.msgpack.encode(["x" * (size - 2)])
        if size < 34
        else b"\x91\xc5" + (size - 4).to_bytes(2, "big") + b"x" * (size - 4)
    )


@pytest.mark.slow
@given(st.lists(st.integers(3, 400), max_size=40))
def test_offered_messages_are_included_while_they_fit(sizes: list[int]) -> None:
    speech, said = FrameBuilder(PLAIN), []
    for size in sizes:
        before = speech.left
        speech.offer((message(size),))
        if size <= before:
            said.append(message(size))
            assert speech.left == before - size
        else:
            assert speech.left == before
    data = speech.frame()
    assert list(decode(data).messages) == said
    assert len(data) <= ROOM - speech.left
    # only the bytes reserved for the header of a long list may remain unused
    assert ROOM - len(encode(decode(data))) - speech.left == (0 if len(said) > 15 else 2)  # counted in format 1


def test_offered_message_does_not_use_reserved_bytes() -> None:
    speech = FrameBuilder(PLAIN)
    speech.offer((message(100),), spare=speech.left - 99)
    assert decode(speech.frame()).messages == ()
    speech.offer((message(100),), spare=speech.left - 100)
    assert len(decode(speech.frame()).messages) == 1


def test_oversized_frame_raises() -> None:
    speech = FrameBuilder(PLAIN)
    speech.add((message(LONGEST),))
    with pytest.raises(FrameError):
        speech.frame()


def test_oversized_note_is_omitted() -> None:
    words = msgspec.msgpack.encode(bytes(WORDS - 3))
    assert len(words) == WORDS
    assert len(note("go_to", words)) == 1
    assert note("go_to", words + b"\x00") == ()
    assert note("go_to", None) == ()
    assert len(encode(msgspec.structs.replace(PLAIN, messages=note("x" * 16, words)))) < ROOM


def test_frame_respects_a_smaller_byte_budget() -> None:
    speech, room = FrameBuilder(PLAIN, 1000), 0
    while speech.left >= 100:
        speech.offer((message(100),))
        room += 100
    assert room < len(speech.frame()) <= 1000
