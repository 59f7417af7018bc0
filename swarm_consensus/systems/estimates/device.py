"""Simulated devices for quantities: sensors, Byzantine senders, and a recorder for the evaluator."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.scenario import Quantity, Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.device import Device, Now, Site
from swarm_consensus.simulation.sensors import messages_in
from swarm_consensus.systems.estimates.configuration import SENSED, inputs, of, sizes
from swarm_consensus.systems.estimates.liars import Liars
from swarm_consensus.systems.estimates.quantities import values_in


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


def devices(site: Site) -> Iterator[Device]:
    """Yield the devices that the scenario needs."""
    scenario = site.scenario
    sensed = [quantity for quantity in scenario.quantities if quantity.source in SENSED]
    if sensed:
        yield QuantitySensors(sensed, site.robots, site.rngs["readings"])
    if scenario.lies:
        yield Liars(scenario, site.robots, site.rngs["lies"])
    if scenario.quantities:
        yield ValueRecorder(scenario)
