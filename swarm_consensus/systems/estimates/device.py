"""Simulated devices for quantities: sensors, Byzantine senders, and a recorder for the evaluator."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

import msgspec
import numpy as np
from msgspec import Raw

from swarm_consensus.consensus.adversaries import Adversary, Constant, Divider, Oscillating, Ramp, Silent, TwoFaced
from swarm_consensus.network.frame import (
    COMPACT,
    Frame,
    FrameError,
    Message,
    Values,
    decode,
    encode,
    messages_of,
    packed,
)
from swarm_consensus.network.seal import inside, with_other
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import proof_of
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.device import Device, Now
from swarm_consensus.simulation.sensors import messages_in
from swarm_consensus.systems.estimates.configuration import inputs, of, sizes
from swarm_consensus.systems.estimates.quantities import ValueEntry, read, values_in, write
from swarm_consensus.systems.estimates.schema import Lie, Quantity
from swarm_consensus.utilities.arrays import Array

_SILENCE = Raw(b"\xc0")  # nil


def adversary(lie: Lie, rate: int) -> Adversary:
    """Return the adversary for a `Lie`; it does one round per tick, at `rate` ticks per second."""
    value = np.array(lie.value)
    match lie.kind:
        case "constant":
            return Constant(value)
        case "ramp":
            return Ramp(value, np.array(lie.rate_per_s) / rate)
        case "oscillating":
            return Oscillating(value, np.array(lie.amplitude), (lie.period_s or 1.0) * rate)
        case "two_faced":
            return TwoFaced(value, np.array(lie.amplitude))
        case "divider":
            return Divider(value, np.array(lie.other))
        case "silent":
            return Silent()


class Liars(Device):
    """Applies all lies of a scenario to the frames in transit.

    The robots themselves run honest code; the simulator alters their frames in transit, separately for each receiver. A
    Byzantine robot therefore moves as safely as any other, and can send each receiver a different value, which on a
    real shared medium would need directional transmission.
    """

    alters = True

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], rng: np.random.Generator) -> None:
        index = {robot.name: place for place, robot in enumerate(robots)}
        names = [quantity.name for quantity in scenario.quantities]
        self._rng = rng
        self._sizes = sizes(scenario)
        self._lies: dict[int, dict[int, Adversary]] = {}  # by robot index and quantity index
        for lie in scenario.lies:
            forged = self._lies.setdefault(index[lie.robot], {})
            forged[names.index(lie.quantity)] = adversary(lie, scenario.control.rate_hz)
        self._prove = {robot: proof_of(scenario, robots[robot].name) for robot in self._lies}

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        """Falsify the frames that each robot receives, in place."""
        heard[:] = self.spoil(heard)

    def spoil(self, heard: Sequence[Sequence[bytes]]) -> list[list[bytes]]:
        """Return each robot's received frames with the false values inserted."""
        return [[self._spoilt(data, receiver) for data in frames] for receiver, frames in enumerate(heard)]

    def _spoilt(self, data: bytes, receiver: int) -> bytes:
        try:
            frame = decode(inside(data))
        except FrameError:
            return data
        lies = self._lies.get(frame.sender)
        if lies is None:
            return data
        messages = tuple([packed(self._lied(message, lies, frame, receiver)) for message in messages_of(frame)])
        lied, prove = encode(msgspec.structs.replace(frame, messages=messages), COMPACT), self._prove[frame.sender]
        return lied if prove is None else with_other(data, lied, prove)  # authenticated with the sender's own key

    def _lied(self, message: Message, lies: dict[int, Adversary], frame: Frame, receiver: int) -> Message:
        if not isinstance(message, Values):
            return message
        entries = list(message.entries)
        for place, lie in lies.items():
            forged = lie(frame.tick - 1, receiver, self._rng)
            true = read(entries[place], self._sizes[place])
            degree = 0 if true is None else true.degree
            entries[place] = _SILENCE if forged is None else write(ValueEntry(tuple(forged.tolist()), degree))
        return Values(tuple(entries))


class QuantitySensors(Device):
    """All robots' sensors, with white noise and a constant bias. Every tick draws equally many values from `rng`."""

    def __init__(self, sensed: Sequence[Quantity], robots: Sequence[PlacedRobot], rng: np.random.Generator) -> None:
        self._sensed, self._robots, self._rng = sensed, tuple(robots), rng
        self._noise = np.array([quantity.noise_std for quantity in sensed])
        self._bias = np.array([[of(quantity.biases, robot) for quantity in sensed] for robot in robots])

    def sense(self, position: Array) -> Array:
        """Return each robot's reading of each quantity."""
        true = np.hstack([inputs(quantity, self._robots, position) for quantity in self._sensed])
        return np.asarray(true + self._bias + self._noise * self._rng.standard_normal(true.shape))


class ValueRecorder(Device):
    """Records for the evaluator the values that each robot broadcasts, before `Liars` alters them."""

    def __init__(self, scenario: Scenario) -> None:
        self._sizes = sizes(scenario)
        self._values: tuple[Any, ...] = ()

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        """Decode this tick's frames."""
        messages = [messages_in(frame) for frame in frames]
        self._values = tuple([None if each is None else values_in(each, self._sizes) for each in messages])

    def seen(self) -> Mapping[str, Any]:
        """Return each robot's values; None for a robot that sent none."""
        return {"values": self._values}
