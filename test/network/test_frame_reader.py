"""The fast frame parser agrees with the general decoder on any input."""

from __future__ import annotations

from hypothesis import example, given, settings
from hypothesis import strategies as st

from swarm_consensus.network.decoded_frame import DecodedFrame, from_decoded
from swarm_consensus.network.frame import (
    FARTHEST,
    Anchor,
    Frame,
    FrameError,
    LinkClaim,
    LinkClaims,
    Note,
    Raw,
    Sighting,
    Sightings,
    Trail,
    Trails,
    encode,
    packed,
    read,
)
from swarm_consensus.network.frame_reader import FrameReader

metres = st.floats(-FARTHEST, FARTHEST)
places, robots, ticks = st.tuples(metres, metres, metres), st.integers(0, 255), st.integers(0, 2**53)
anchors: st.SearchStrategy[Anchor | None] = st.none() | st.tuples(*[st.integers(-(10**10), 10**10)] * 3)
sightings = st.builds(Sighting, robots, ticks, metres, metres, metres)
trails = st.builds(
    Trail, robots, ticks, metres, metres, metres, tail=places, room=st.floats(0.0, 9.0), adrift=st.booleans()
)
claims = st.builds(LinkClaim, robots, ticks, st.binary(max_size=32), anchors)
messages = st.one_of(
    st.lists(sightings, max_size=4).map(lambda entries: Sightings(tuple(entries))),
    st.lists(trails, max_size=2).map(lambda entries: Trails(tuple(entries))),
    st.lists(claims, max_size=4).map(lambda entries: LinkClaims(tuple(entries))),
    st.binary(max_size=40).map(lambda words: Note("go_to", Raw(b"\xc4" + bytes([len(words)]) + words))),
)


@st.composite
def frames(draw: st.DrawFn) -> bytes:
    tick = draw(ticks)
    speed = st.floats(-1e4, 1e4)
    said = tuple(map(packed, draw(st.lists(messages, max_size=4))))
    place, velocity, held = draw(places), draw(st.tuples(speed, speed, speed)), draw(st.binary(max_size=32))
    number = draw(st.integers(0, tick))
    return encode(
        Frame(
            draw(robots),
            number,
            tick,
            place,
            velocity,
            held,
            draw(st.booleans()),
            said,
            draw(anchors),
            draw(ticks) % 1001,
        )
    )


def told(said: DecodedFrame) -> list[object]:
    """Return all fields of a decoded frame."""
    seen = [
        (one.robot, one.tick, one.x, one.y, one.z, *((one.u, one.v, one.w, one.room, one.adrift) if one.trails else ()))
        for one in said.sighted
    ]
    claims = [LinkClaim(one.robot, one.epoch, one.held, one.anchor) for one in said.claims]
    remarks = [(one.topic, one.words, one.message()) for one in said.remarks]
    beacon = [said.sender, said.sequence, said.tick, said.position, said.velocity, said.held, said.pushing]
    return [*beacon, said.anchor, said.stays, seen, claims, remarks]


def by_the_types(data: bytes) -> list[object] | None:
    try:
        return told(from_decoded(read(data)))
    except FrameError:
        return None


@settings(max_examples=300, deadline=None)
@given(frames())
def test_it_reads_every_ordinary_frame(data: bytes) -> None:
    for _ in range(2):  # the topics of its notes are known the second time
        said = FrameReader(data).read()
        assert said is not None
        assert told(said) == by_the_types(data)


@settings(max_examples=1500, deadline=None)
@given(
    frames(), st.lists(st.tuples(st.integers(0, 2000), st.integers(0, 255)), min_size=1, max_size=4), st.integers(0, 3)
)
@example(b"SC\x01\x00\x00", [(0, 83)], 0)
def test_accepted_corrupt_bytes_are_a_valid_frame(data: bytes, damage: list[tuple[int, int]], cut: int) -> None:
    spoilt = bytearray(data[: len(data) - cut])
    for place, value in damage:
        spoilt[5 + place % max(len(spoilt) - 5, 1) if len(spoilt) > 5 else 0] = value
    spoilt[3:5] = (len(spoilt) - 5).to_bytes(2, "big")
    said = FrameReader(bytes(spoilt)).read()
    if said is not None:
        assert told(said) == by_the_types(bytes(spoilt))


@given(st.binary(max_size=200))
def test_noise_is_no_frame(noise: bytes) -> None:
    assert FrameReader(noise).read() is None
