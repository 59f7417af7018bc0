"""Simulated devices for choices: a shared charger, field sensors, and a recorder for the evaluator.

The charger supplies each robot in range with the power that its frame announces. It neither allocates nor refuses: if
the total exceeds its limit, it is overloaded, and the verdict reports that.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from swarm_consensus.network.frame import Choices, Frame, messages_of
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.simulation.device import Device, Now
from swarm_consensus.simulation.sensors import messages_in
from swarm_consensus.systems.choices.choices import Choice as Chosen
from swarm_consensus.systems.choices.choices import chosen_in
from swarm_consensus.systems.choices.power import read_share
from swarm_consensus.systems.choices.schema import Choice
from swarm_consensus.systems.estimates.configuration import strength
from swarm_consensus.utilities.arrays import Array, length


class Charger(Device):
    """The charger of the power choice at index `place`. A battery accepts at most `most` W; `ears` verifies frames."""

    def __init__(self, choice: Choice, place: int, most: float, ears: FrameVerifier) -> None:
        self._verifier = ears
        self._at = np.array(choice.charger_m)
        self._reach = choice.reach_m
        self._place = place
        self._most = most

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        """Supply each robot with the power that it announces."""
        self.power = self.give(frames, now.position)

    def seen(self) -> Mapping[str, Any]:
        """Return the power supplied to each robot."""
        return {"drawn": self.power}

    def give(self, frames: Sequence[bytes | None], position: Array) -> Array:
        """Return each robot's power for this tick, (n,) W, from its frame (None if off) and position, (n, 3) m."""
        decoded = [None if packet is None else self._verifier.frame(packet) for packet in frames]
        drawn = np.array([0.0 if frame is None else self._drawn(frame) for frame in decoded])
        there = length(position[:, :2] - self._at) <= self._reach
        return np.where(there, np.minimum(drawn, self._most), 0.0)

    def _drawn(self, frame: Frame) -> float:
        for message in messages_of(frame):
            if isinstance(message, Choices) and self._place < len(message.entries):
                share = read_share(message.entries[self._place])
                return 0.0 if share is None else share.draw
        return 0.0


class FieldSensors(Device):
    """All robots' sensors for the mapped fields, with white noise. Every tick draws equally many values from `rng`."""

    def __init__(self, mapped: Sequence[Choice], rng: np.random.Generator) -> None:
        self._fields = [choice.field for choice in mapped if choice.field is not None]
        self._noise, self._rng = np.array([choice.noise_std for choice in mapped]), rng

    def sense(self, position: Array) -> Array:
        """Return each robot's reading of each field."""
        true = np.stack([strength(field, position) for field in self._fields], axis=1)
        return np.asarray(true + self._noise * self._rng.standard_normal(true.shape))


class ChoiceRecorder(Device):
    """Records for the evaluator the choices that each robot broadcasts; `config` is any robot's configuration."""

    def __init__(self, config: Sequence[Chosen]) -> None:
        self._config = config
        self._choices: tuple[Any, ...] = ()

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        """Decode this tick's frames."""
        messages = [messages_in(frame) for frame in frames]
        self._choices = tuple([None if each is None else chosen_in(each, self._config) for each in messages])

    def seen(self) -> Mapping[str, Any]:
        """Return each robot's choices; None for a robot that sent none."""
        return {"choices": self._choices}
