"""Runs of shipped worlds in which the contents of received frames are corrupted.

See ``bench/campaigns/altered_frames.py``.
"""

from __future__ import annotations

import dataclasses
import math
import traceback
from collections.abc import Callable
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import msgspec
import numpy as np
from msgspec import msgpack

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.frame import HEADER, LONGEST, MAGIC, VERSION, FrameError, decode, encode, wrap
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import TickInput, TickOutput
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.find import load

SECONDS = 12.0
SHARE = 0.3  # fraction of frames altered
WORLDS = Path(__file__).parents[3] / "worlds"
MESSAGES = 7  # index of the messages in a frame
OTHERS = (3, 4, 5, 6, 8, 9)  # other fields to alter; a changed sender or time would only be rejected
Rng = np.random.Generator
_INTEGERS = (-1, 0, 1, 255, 256, 2**31, 2**53, 2**53 + 1, 2**63 - 1, -(2**63), None, "x", 0.5)
_FLOATS = (0.0, -1e308, 1e300, 5e-324, math.inf, -math.inf, math.nan, 0)


def altered(rng: Rng, data: bytes) -> bytes:
    """Return a frame with some values replaced, or unchanged if it is malformed or would become too long."""
    try:
        fields = msgpack.decode(encode(decode(data))[HEADER:])  # of format 1, which has a field for each value
    except FrameError:
        return data
    for _ in range(int(rng.integers(1, 4))):
        place = MESSAGES if fields[MESSAGES] and rng.random() < 0.85 else int(rng.choice(OTHERS))
        if place < len(fields):
            fields[place] = altered_value(rng, fields[place])
    try:
        return wrap(MAGIC, VERSION, msgpack.encode(fields), LONGEST)
    except (FrameError, OverflowError):
        return data


def altered_value(rng: Rng, value: Any) -> Any:
    """Return a decoded value with one part replaced."""
    if isinstance(value, list | dict):
        return _list(rng, value) if isinstance(value, list) else _mapping(rng, value)
    if isinstance(value, bool):
        return not value
    if isinstance(value, int):
        return value + int(rng.integers(-2, 3)) if rng.random() < 0.4 else _INTEGERS[rng.integers(len(_INTEGERS))]
    if isinstance(value, float):
        return value * float(rng.normal()) if rng.random() < 0.4 else _FLOATS[rng.integers(len(_FLOATS))]
    if isinstance(value, bytes):
        return _bytes(rng, value)
    return value[:-1] if isinstance(value, str) else [0]


def _mapping(rng: Rng, values: dict[Any, Any]) -> Any:
    if not values:
        return [0]
    key = list(values)[rng.integers(len(values))]
    return values | {key: altered_value(rng, values[key])}


def _list(rng: Rng, values: list[Any]) -> list[Any]:
    if not values or rng.random() < 0.1:
        longer = values * 2 if len(values) < 50 else []
        return longer if rng.random() < 0.5 else values[:-1]
    place = int(rng.integers(len(values)))
    return [*values[:place], altered_value(rng, values[place]), *values[place + 1 :]]


def _bytes(rng: Rng, value: bytes) -> bytes:
    """Alter the packed list in a byte string, or the bytes themselves."""
    inner = _unpacked(value)
    if inner is not None and rng.random() < 0.5:
        return msgpack.encode(altered_value(rng, inner))
    grown = value + rng.bytes(8)
    return grown[: int(rng.integers(len(grown) + 1))]


def _unpacked(data: bytes) -> list[Any] | None:
    try:
        found = msgpack.decode(data)
    except UNREADABLE:
        return None
    return found if isinstance(found, list) else None


class AlteringOpener:
    """Wraps a robot's `Opener` and alters the frames that it has authenticated."""

    def __init__(self, opener: Any, alter: Callable[[bytes], bytes]) -> None:
        self._opener, self._alter = opener, alter

    @property
    def counts(self) -> Any:
        return self._opener.counts

    def open(self, packet: bytes, now: int) -> SimpleNamespace:
        opened = self._opener.open(packet, now)
        return SimpleNamespace(data=self._alter(opened.data), sender=opened.sender)


class Deceived(Agent):
    """A robot that receives altered frames. It patches no method, so it also works in the compiled package."""

    def __init__(self, rng: Rng, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._rng = rng
        security = self._security = self.parts.radio._security
        if security._opener is not None:
            security._opener = AlteringOpener(security._opener, self._alter)

    def _alter(self, frame: bytes) -> bytes:
        return altered(self._rng, frame) if self._rng.random() < SHARE else frame

    def tick(self, tick_input: TickInput, *, report: bool = True) -> TickOutput:
        if self._security._opener is None:
            tick_input = dataclasses.replace(tick_input, frames=tuple(map(self._alter, tick_input.frames)))
        response = super().tick(tick_input, report=report)
        if (error := self.parts.systems.errors.latest) is not None:  # a robot survives it, but it is a finding
            raise error
        assert math.isfinite(float(response.command.linear.sum()) + response.command.yaw_rate)
        return response


def broken(world: str, seed: int, seconds: float = SECONDS, kind: Callable[..., Agent] = Deceived) -> str:
    """Run a world and return the exception that a tick raised, with its location, or ''."""
    try:
        scenario = msgspec.structs.replace(load(WORLDS / f"{world}.yaml"), duration_s=seconds)
        judged_run(scenario, seed, make_agent=partial(kind, np.random.default_rng(seed)))
    except Exception as error:  # any exception is a finding
        where = traceback.extract_tb(error.__traceback__)[-1]
        return f"{type(error).__name__} in {Path(where.filename).name}, line {where.lineno}: {error}"
    return ""
