"""The simulations' state machine: counters. Addition is not idempotent, so a command applied twice is detected."""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import Meta


class Add(msgspec.Struct, array_like=True, frozen=True):
    """Adds to one counter. The reply is the counter's new value."""

    key: Annotated[int, Meta(ge=0)]
    amount: int


_add_decoder = msgspec.msgpack.Decoder(Add)
_state_decoder = msgspec.msgpack.Decoder(dict[int, int])
_encoder = msgspec.msgpack.Encoder()


def pack_add(key: int, amount: int) -> bytes:
    return _encoder.encode(Add(key, amount))


def answer_of(data: bytes) -> int:
    return msgspec.msgpack.decode(data, type=int)


class Counters:
    """Integer counters that start at zero."""

    def __init__(self) -> None:
        self._values: dict[int, int] = {}

    def value(self, key: int) -> int:
        return self._values.get(key, 0)

    def apply(self, index: int, command: bytes) -> bytes:
        add = _add_decoder.decode(command)
        self._values[add.key] = self.value(add.key) + add.amount
        return _encoder.encode(self._values[add.key])

    def snapshot(self) -> bytes:
        return _encoder.encode(dict(sorted(self._values.items())))

    def restore(self, state: bytes) -> None:
        self._values = _state_decoder.decode(state)
