"""A law's heading and shared values, as a note in frames."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Annotated, TypeAlias

import numpy as np
from msgspec import Meta, msgpack

from swarm_consensus.errors import try_decode
from swarm_consensus.motion.control import LONGEST_NAME, MOST_AXES, MOST_NAMES, MOST_SHARED
from swarm_consensus.utilities.arrays import Array

_PER_RADIAN = 10_000  # of a heading, which then takes three bytes
_FLOATS = np.dtype("<f8")
_Name: TypeAlias = Annotated[str, Meta(max_length=LONGEST_NAME)]
_Shape: TypeAlias = Annotated[tuple[Annotated[int, Meta(ge=1, le=MOST_SHARED)], ...], Meta(max_length=MOST_AXES)]
_Heading: TypeAlias = Annotated[int, Meta(ge=-4 * _PER_RADIAN, le=4 * _PER_RADIAN)]
_Values: TypeAlias = Annotated[dict[_Name, tuple[_Shape, bytes]], Meta(max_length=MOST_NAMES)]
_decoder = msgpack.Decoder(tuple[_Heading | None, _Values])


def encoded(heading: float | None, values: Mapping[str, Array]) -> bytes:
    arrays = {name: (value.shape, value.astype(_FLOATS).tobytes()) for name, value in values.items()}
    return msgpack.encode((None if heading is None else round(heading * _PER_RADIAN), arrays))


def decoded(payload: bytes) -> tuple[float, dict[str, Array]]:
    """Return the heading, rad, and the values. An unknown heading is NaN, and whatever is malformed is left out."""
    heading, arrays = try_decode(_decoder, payload) or (None, {})
    values = {
        name: np.frombuffer(data, _FLOATS).reshape(shape)
        for name, (shape, data) in arrays.items()
        if len(data) == _FLOATS.itemsize * math.prod(shape)
    }
    return math.nan if heading is None else heading / _PER_RADIAN, values
