"""Distributed estimation on one robot: runs the consensus algorithm of every quantity.

The frame carries one entry per quantity, in scenario order. No received data can raise an exception or make an estimate
non-finite: a malformed entry is read as NaN, which marks its sender as Byzantine, and the algorithms skip it (W-MSR
counts it among the F). A well-formed value may still be false; only the ``resilient`` algorithm tolerates that.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

import msgspec
import numpy as np
from msgspec import Raw

from swarm_consensus.consensus.census import LARGEST, Amount, Input
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import Index, Message, Values, packed
from swarm_consensus.robot.messages import Value
from swarm_consensus.systems.estimates.rounds import LAWS, AveragingRounds, NeighbourValues, QuantityConfig
from swarm_consensus.utilities.arrays import Array

MOST = 3  # quantities per scenario
ROOM = 274  # bytes of a frame for all quantities, after the beacon, relayed states and the longest note
_AROUND = 9  # bytes of message overhead
_ENTRY = 7  # maximum overhead of an entry, bytes
_INPUT = 9  # maximum overhead of a relayed input, bytes, for ages below 2^32 ticks
_NUMBER = 9  # bytes
_NOTHING = Raw(b"\xc0")  # nil: no value yet


class ValueEntry(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """A robot's frame entry for one quantity."""

    value: tuple[Amount, ...]
    degree: Index  # the sender's number of neighbours, from which both ends derive the same weight
    inputs: tuple[Input, ...] = ()  # relayed inputs, for the algorithm `mean`


_encoder = msgspec.msgpack.Encoder()
_decoder: msgspec.msgpack.Decoder[ValueEntry | None] = msgspec.msgpack.Decoder(ValueEntry | None)


def read(raw: Raw, size: int) -> ValueEntry | None:
    """Decode an entry; a malformed one has the value NaN, and an empty one gives None."""
    try:
        entry = _decoder.decode(raw)
    except UNREADABLE:
        return ValueEntry((math.nan,) * size, 0)
    return entry if entry is None or len(entry.value) == size else ValueEntry((math.nan,) * size, 0)


def write(entry: ValueEntry) -> Raw:
    """Encode an entry for `Values`."""
    return Raw(_encoder.encode(entry))


def values_in(messages: Iterable[Message], sizes: Sequence[int]) -> tuple[tuple[float, ...], ...]:
    """Return the value of each quantity in a frame's messages, given their sizes; NaN where there is none."""
    candidates = [message.entries for message in messages if isinstance(message, Values)]
    entries = candidates[0] if candidates and len(candidates[0]) == len(sizes) else (_NOTHING,) * len(sizes)
    found = [read(raw, size) for raw, size in zip(entries, sizes, strict=True)]
    return tuple((math.nan,) * size if one is None else one.value for one, size in zip(found, sizes, strict=True))


def _sound(value: Sequence[float]) -> bool:
    return all(-LARGEST <= number <= LARGEST for number in value)  # False for NaN


@dataclass(slots=True)
class _QuantityState:
    """The state of one quantity on this robot."""

    config: QuantityConfig
    most: int  # mean: inputs relayed per frame
    source: Array | None = None  # (d,) latest valid input
    rounds: AveragingRounds | None = None  # created at the first input
    degree: int = 0  # as last broadcast
    spread: float = 0.0  # largest coordinate difference among the robot and its neighbours


class Quantities:
    """All quantities of robot `own`, listed in `config` in the same order on all robots.

    A robot counts as a neighbour for `fresh` ticks after its last frame, and as a swarm member for `silence` ticks
    after its last direct or relayed update.
    """

    def __init__(self, own: int, config: Sequence[QuantityConfig], fresh: int, silence: int) -> None:
        self._own = own
        self._fresh, self._silence = fresh, silence
        self._all = [_QuantityState(each, _inputs(each.size, len(config))) for each in config]
        self._last_seen: dict[int, int] = {}  # tick of each robot's last frame
        self._inbox: dict[int, tuple[int, Sequence[Raw]]] = {}  # by sender: tick and entries of its new frame

    def take_values(self, sender: int, tick: int, message: Values) -> None:
        """Store the values in a sender's latest frame, which has the given tick."""
        self._inbox[sender] = (tick, message.entries)

    def value(self, name: str) -> Array | None:
        """Return the robot's estimate of a quantity, (d,); None before its first input."""
        return next((one.rounds.value for one in self._all if one.config.name == name and one.rounds), None)

    def status(self) -> tuple[Value, ...]:
        """Return each estimate and its spread in the robot's neighbourhood."""
        return tuple([Value(one.config.name, _shown(one), one.spread) for one in self._all])

    def tick(self, tick: int, readings: Sequence[float], position: Array, lost: tuple[int, ...]) -> Raw:
        """Do one round of every quantity, and return the message for the frame.

        `readings` are the sensor values, NaN or missing if unavailable. `position` is the robot's own, (3,) m, and
        `lost` lists the indexes of lost robots.
        """
        for robot in self._inbox:
            self._last_seen[robot] = tick
        near = [robot for robot, at in self._last_seen.items() if at >= tick - self._fresh and robot not in lost]
        entries = []
        for place, one in enumerate(self._all):
            _sense(one, readings, position)
            entries.append(self._round(place, one, tick, near))
        self._inbox.clear()
        return packed(Values(tuple(entries)))

    def _round(self, place: int, one: _QuantityState, tick: int, near: Sequence[int]) -> Raw:
        if one.source is None:
            return _NOTHING
        if one.rounds is None:
            one.rounds = LAWS[one.config.law](self._own, one.config, one.source)
        received = self._received(place, one)
        neighbour_values = NeighbourValues(
            values=np.array([each.value for _, each in received]).reshape(-1, one.config.size),
            degree=np.array([each.degree for _, each in received], dtype=float),
            mask=np.ones(len(received), dtype=bool),
            own_degree=one.degree,
            inputs=[(at, each.inputs) for at, each in received],
            most=one.most,
            silence=self._silence,
        )
        passed_on = one.rounds.step(tick, one.source, neighbour_values)
        one.degree = len(near)
        value = one.rounds.value.tolist()
        if not _sound(value):  # diverged: restart
            one.rounds = None
            return _NOTHING
        columns = zip(value, *[each.value for _, each in received if each.value[0] == each.value[0]], strict=True)
        one.spread = max([max(column) - min(column) for column in columns])
        return write(ValueEntry(tuple(value), one.degree, passed_on))

    def _received(self, place: int, one: _QuantityState) -> list[tuple[int, ValueEntry]]:
        """Return the received entries of one quantity, each with the tick of its round: one before its frame's."""
        entries = [(tick - 1, entries[place]) for tick, entries in self._inbox.values() if place < len(entries)]
        received = [(tick, read(raw, one.config.size)) for tick, raw in entries]
        return [(tick, each) for tick, each in received if each is not None]


def _sense(one: _QuantityState, readings: Sequence[float], position: Array) -> None:
    """Update the input; an invalid reading is ignored."""
    config = one.config
    if config.reading is not None:
        if config.reading < len(readings) and _sound(readings[config.reading : config.reading + 1]):
            one.source = np.array(readings[config.reading : config.reading + 1])
    elif config.constant is not None:
        one.source = config.constant
    else:
        one.source = position[:2].copy()


def _shown(one: _QuantityState) -> Array:
    return np.full(one.config.size, np.nan) if one.rounds is None else one.rounds.value


def _inputs(size: int, quantities: int) -> int:
    """Return how many relayed inputs fit into one quantity's share of a frame."""
    room = (ROOM - _AROUND) // quantities - _ENTRY - _NUMBER * size
    return room // (_INPUT + _NUMBER * size)
