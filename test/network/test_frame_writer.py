"""The fast frame encoder produces the same bytes as the msgspec types in `frame`."""

from __future__ import annotations

import msgspec
from hypothesis import example, given
from hypothesis import strategies as st
from network.test_frame_reader import anchors, claims, sightings, trails

from swarm_consensus.network.decoded_frame import LinkAdvertisement
from swarm_consensus.network.frame import LinkClaim, LinkClaims, Sighting, Sightings, Trail, Trails, packed
from swarm_consensus.network.frame_writer import MOST, FrameWriter


@given(st.integers(-(2**63), 2**63 - 1))
@example(-33)
@example(-32)
@example(127)
@example(128)
@example(2**32)
def test_whole_numbers(number: int) -> None:
    writer = FrameWriter()
    writer.whole(number)
    assert writer.written() == msgspec.msgpack.encode(number)


@given(anchors)
def test_anchors(anchor: tuple[int, int, int] | None) -> None:
    writer = FrameWriter()
    writer.anchor(LinkAdvertisement(0, 0, b"", anchor))
    assert writer.written() == msgspec.msgpack.encode(anchor)


@given(st.lists(sightings, max_size=MOST))
def test_sightings(entries: list[Sighting]) -> None:
    writer = FrameWriter()
    writer.begin(b"sightings", len(entries))
    for one in entries:
        writer.sighting(one.robot, one.tick, one.x, one.y, one.z)
    assert writer.written() == bytes(packed(Sightings(tuple(entries))))


@given(st.lists(trails, max_size=MOST))
def test_trails(entries: list[Trail]) -> None:
    writer = FrameWriter()
    writer.begin(b"trails", len(entries))
    for one in entries:
        writer.trail(one.robot, one.tick, (one.x, one.y, one.z), one.tail, one.room, one.adrift)
    assert writer.written() == bytes(packed(Trails(tuple(entries))))


@given(st.lists(claims, max_size=MOST))
def test_claims(entries: list[LinkClaim]) -> None:
    writer = FrameWriter()
    writer.begin(b"claims", len(entries))
    for one in entries:
        writer.claim(LinkAdvertisement(one.robot, one.epoch, one.held, one.anchor))
    assert writer.written() == bytes(packed(LinkClaims(tuple(entries))))
