"""Format 2 holds what format 1 holds, in fewer bytes, and its decoder raises nothing but `FrameError`."""

import contextlib
import math
import random

import msgspec
import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec import Raw
from msgspec.structs import replace

from swarm_consensus.network.decoded_frame import decode_frame, note, wants_note
from swarm_consensus.network.frame import (
    COMPACT,
    FARTHEST,
    LONGEST,
    MAGIC,
    ROUNDING,
    Frame,
    FrameError,
    LinkClaim,
    LinkClaims,
    Note,
    Parcels,
    Sighting,
    Sightings,
    Trail,
    Trails,
    decode,
    encode,
    messages_of,
    packed,
    read,
    wrap,
)
from swarm_consensus.network.frame_compact import in_mm

METRES = st.floats(-FARTHEST, FARTHEST) | st.integers(-(10**6), 10**6).map(lambda mm: mm / 1000)
POINTS = st.tuples(METRES, METRES, METRES)
TICKS, ROBOTS = st.integers(0, 2**53), st.integers(0, 255)
RUNS = st.lists(st.sampled_from([b"\x00" * 5, b"\xff" * 7, b"\xc1", b"\x00", b"a"]), max_size=20).map(b"".join)
BITMAPS = RUNS.map(lambda data: data[:32]) | st.binary(max_size=32)
ANCHORS = st.none() | st.tuples(*[st.integers(-(10**10), 10**10)] * 3)
PAYLOADS = RUNS.map(lambda data: Raw(msgspec.msgpack.encode(data)))


def entries(entry):
    return st.lists(entry, min_size=1, max_size=2).map(tuple)


MESSAGES = st.one_of(
    st.builds(Sightings, entries(st.builds(Sighting, ROBOTS, TICKS, METRES, METRES, METRES))),
    st.builds(
        Trails, entries(st.builds(Trail, ROBOTS, TICKS, METRES, METRES, METRES, POINTS, st.floats(0, 9), st.booleans()))
    ),
    st.builds(LinkClaims, entries(st.builds(LinkClaim, ROBOTS, TICKS, BITMAPS, ANCHORS))),
    st.builds(Note, st.sampled_from(["echo", "sight", "go_to", "", "échos", "x" * 16]), PAYLOADS),
    st.builds(Parcels, entries(PAYLOADS)),
)
OWN = Trails((Trail(3, 1201, 1.5, -2.25, 0.12, (1.3, -2.25, 0.12)),))
USUAL = Frame(
    *(3, 1200, 1201, (1.5, -2.25, 0.12), (0.5, 0.0, 0.0), b"\x00" * 11 + b"\x07", False),
    messages=(
        packed(OWN),
        *note("echo", msgspec.msgpack.encode((100, 20, b"\xff" * 12))),
        *wants_note([90], [4, 5]),
        packed(LinkClaims((LinkClaim(7, 60, b"\x03", (9000, 0, 120)),))),
        packed(Trails((Trail(9, 1190, 8.0, 1.0, math.pi, (8.1, 1.0, 3.0), 0.25, True),))),
    ),
    anchor=(1000, -2250, 120),
)


@pytest.mark.slow
@given(
    st.builds(Frame, ROBOTS, TICKS, st.just(2**53), POINTS, st.tuples(*[st.floats(-9, 9)] * 3), BITMAPS, st.booleans()),
    st.lists(MESSAGES, max_size=4, unique_by=type),
    ANCHORS,
    st.integers(0, 1000),
)
def test_both_formats_decode_to_the_same_frame(beacon, messages, anchor, stays):
    frame = replace(beacon, messages=tuple(map(packed, messages)), anchor=anchor, stays=stays)
    assert read(encode(frame, COMPACT)) == read(encode(frame))


def test_a_usual_frame_takes_less_than_half_the_bytes():
    assert read(encode(USUAL, COMPACT)) == read(encode(USUAL))
    assert 2 * len(encode(USUAL, COMPACT)) < len(encode(USUAL))


@given(POINTS)
def test_rounding_stays_within_its_bound_however_often_a_state_is_relayed(point):
    assert math.dist(in_mm(point), point) < ROUNDING
    assert in_mm(in_mm(point)) == in_mm(point)


def test_unknown_and_invalid_messages_are_skipped():
    unknown, invalid = (Raw(msgspec.msgpack.encode(each)) for each in (["later", 1], ["trails", [[999]]]))
    payload = encode(replace(USUAL, messages=(unknown, invalid, packed(OWN))), COMPACT)[5:]
    assert messages_of(decode(wrap(MAGIC, COMPACT, payload + b"\x7f\x04ab", LONGEST))) == (OWN,)


@pytest.mark.parametrize(
    "fields", [{"sender": 256}, {"sequence": 1202}, {"position": (math.inf, 0.0, 0.0)}, {"held": b"\xff" * 33}]
)
def test_values_are_checked_as_in_format_1(fields):
    with pytest.raises(FrameError, match="value"):
        decode(encode(replace(USUAL, messages=(), anchor=None, **fields), COMPACT))


@pytest.mark.parametrize(
    "item", [b"\x04\x02\x92", b"\x04\x04\x01\x01", b"\x09\x03\xc1", b"\x09\x05\xc1\x3d", b"\x80" * 10]
)
def test_a_malformed_item_cannot_shift_other_fields(item):
    with pytest.raises(FrameError, match="garbage"):
        decode(wrap(MAGIC, COMPACT, encode(USUAL, COMPACT)[5:] + item, LONGEST))


def test_runs_cannot_expand_a_frame_without_bound():
    string = b"\xc5\x06\x40" + b"\xc1\x1e" * 50  # 1600 zeros
    payload = encode(USUAL, COMPACT)[5:] + b"\x09\xcf\x01" + string
    with pytest.raises(FrameError, match="garbage"):
        decode(wrap(MAGIC, COMPACT, payload, LONGEST))


@pytest.mark.parametrize("seed", range(4))
def test_mutated_frames_are_decoded_or_refused(seed):
    rng, valid, accepted = random.Random(seed), encode(USUAL, COMPACT)[5:], 0
    for _ in range(2500):
        payload = bytearray(valid)
        for _ in range(rng.randint(1, 3)):
            at = rng.randrange(len(payload) + 1)
            choices = (rng.randbytes(rng.randint(0, 3)), b"\xff" * 8, b"\x01\x7f\xf8" + bytes(6), b"\xc1")
            payload[at : at + rng.randint(0, 2)] = rng.choice(choices)
        with contextlib.suppress(FrameError):
            frame = decode_frame(wrap(MAGIC, COMPACT, bytes(payload), LONGEST))
            assert all(abs(number) <= FARTHEST for number in frame.position)
            accepted += 1
    assert 100 < accepted < 2400


@given(st.floats(-1e9, 1e9) | st.integers(-9999, 9999).map(lambda halves: halves / 2000.0))
def test_lengths_are_rounded_as_python_rounds_them(length):
    assert in_mm((length, 0.0, 0.0))[0] == round(1000.0 * length) / 1000.0
