"""One tick of a simulated robot in two messages: all that reaches it, and all that it answers.

Both are MessagePack, with vectors as the bytes of their float64: what comes out is what went in, to the bit. On a real
robot the same things are topics of their own, since they come from different places.
"""

from __future__ import annotations

from typing import Any

import msgspec
import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import FASTEST, MTU
from swarm_consensus.robot.state import STOP, Status, TickInput, TickOutput, VelocityCommand

_AXES = 3  # of a velocity


class TickAnswer(msgspec.Struct, array_like=True, frozen=True):
    """What a robot answers to a tick."""

    tick: int
    linear: Array  # (3,) m/s, as in `VelocityCommand`
    yaw_rate: float  # rad/s
    frame: bytes
    status: Status | None

    @property
    def command(self) -> VelocityCommand:
        """The command; a stop if a number is not finite, or beyond anything that moves."""
        numbers = (*self.linear.tolist(), self.yaw_rate)
        sound = len(numbers) == _AXES + 1 and all(abs(value) <= FASTEST for value in numbers)  # nor is it with a nan
        return VelocityCommand(self.linear, self.yaw_rate) if sound else STOP

    @property
    def heard(self) -> bytes:
        """What the radio sends of the frame: nothing, if that is too long for it."""
        return self.frame if len(self.frame) <= MTU else b""


def _to_bytes(value: Any) -> Any:
    """Write what MessagePack has no word for: vectors, and the numbers that numpy makes."""
    if isinstance(value, np.ndarray):
        return value.astype(float, copy=False).tobytes()
    if isinstance(value, np.generic):
        return value.item()
    raise NotImplementedError(f"{type(value).__name__} can't be sent")


def _to_vector(_: type, value: Any) -> Array:
    """Read a vector, into memory of its own: who gets it may write there."""
    return np.frombuffer(value).copy()


_encoder = msgspec.msgpack.Encoder(enc_hook=_to_bytes)
_inputs = msgspec.msgpack.Decoder(TickInput, dec_hook=_to_vector)
_answers = msgspec.msgpack.Decoder(TickAnswer, dec_hook=_to_vector)


def pack_input(stimulus: TickInput) -> bytes:
    """Return the bytes of all that reaches a robot for a tick."""
    return _encoder.encode(stimulus)


def unpack_input(data: bytes) -> TickInput | None:
    """Read what `pack_input` wrote; None if it was not what wrote it."""
    try:
        return _inputs.decode(data)
    except UNREADABLE:
        return None


def pack_output(tick: int, response: TickOutput) -> bytes:
    """Return the bytes of all that a robot answers to a tick."""
    command = response.command
    return _encoder.encode(TickAnswer(tick, command.linear, command.yaw_rate, response.frame, response.status))


def unpack_output(data: bytes) -> TickAnswer | None:
    """Read what `pack_output` wrote; None if it was not what wrote it."""
    try:
        return _answers.decode(data)
    except UNREADABLE:
        return None
