"""Tick batches: all frames that a simulated robot receives in one tick, in one message with the tick number.

In lockstep simulation one batch per tick, even an empty one, shows that the tick's input is complete. A real radio
carries no batches: each packet is one frame.
"""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import Count, FrameError
from swarm_consensus.network.kinds import SEVERAL

MAGIC = SEVERAL


class _Wire(msgspec.Struct, array_like=True, frozen=True):
    tick: Count
    frames: tuple[bytes, ...]


_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(_Wire)


def bundle(tick: int, frames: Sequence[bytes]) -> bytes:
    """Encode a batch."""
    return MAGIC + _encoder.encode(_Wire(tick, tuple(frames)))


def is_bundle(data: bytes | memoryview) -> bool:
    """Return whether the data is a batch rather than a single frame."""
    return bytes(data[:2]) == MAGIC


def unbundle(data: bytes | memoryview) -> tuple[int, tuple[bytes, ...]]:
    """Return the tick and the frames of a batch; raise `FrameError('garbage')` if it is malformed."""
    if not is_bundle(data):
        raise FrameError("garbage")
    try:
        wire = _decoder.decode(data[len(MAGIC) :])
    except UNREADABLE:
        raise FrameError("garbage") from None
    return wire.tick, wire.frames
