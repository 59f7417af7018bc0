"""Simulated odometry, which is a robot's only source of position, and decoding of the frames that robots send."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import repeat

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.network.frame import FrameError, Message, read_once
from swarm_consensus.network.seal import inside
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.localiser import Localiser, errs
from swarm_consensus.simulation.measuring import measured
from swarm_consensus.simulation.physics.world import Truth


class OdometrySensor:
    """Measures position, heading and velocities of all robots with white Gaussian noise, `rate` times per second.

    It draws the same number of values from `rng` in every tick, so a robot's noise does not depend on which other
    robots have power.
    """

    def __init__(self, robots: Sequence[PlacedRobot], rng: np.random.Generator, rate: int = 20) -> None:
        sensors = [robot.sensors for robot in robots]
        # result of the last `measure` as one array; NaN during a dropout
        self.numbers: Array = np.zeros((len(sensors), 13))
        self._rng = rng
        self._localiser = Localiser(sensors, rng.spawn(1)[0], rate) if any(map(errs, sensors)) else None
        self._deviation = np.array(
            [[s.position_std_m] * 3 + [s.velocity_std_m_s] * 3 + [s.heading_std_rad] for s in sensors]
        )

    def forget(self, robot: int) -> None:
        """Drop the delayed measurements of a robot that was carried."""
        if self._localiser is not None:
            self._localiser.forget(robot)

    def measure(self, truth: Truth, tick: int) -> tuple[Odometry | None, ...]:
        """Return each robot's odometry for this tick: position in the world frame, velocities in the body frame."""
        silent = None
        if self._localiser is not None:
            truth, silent = self._localiser.see(truth)
        noise = self._rng.standard_normal(self._deviation.shape) * self._deviation
        known = (truth.position, truth.orientation, truth.velocity, truth.angular_velocity, noise)
        self.numbers = values = measured(np.concatenate(known, axis=1).tobytes())
        odometry = map(Odometry, repeat(tick), values[:, :3], values[:, 3:7], values[:, 7:10], values[:, 10:])
        if silent is None:
            return tuple(odometry)
        values[silent] = np.nan
        return tuple([None if s else each for s, each in zip(silent.tolist(), odometry, strict=True)])


def messages_in(packet: bytes | None) -> tuple[Message, ...] | None:
    """Return the messages in a robot's own frame; None if it sent none."""
    try:
        return None if packet is None else read_once(inside(packet)).messages
    except FrameError:
        return None
