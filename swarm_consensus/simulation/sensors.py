"""Simulated odometry, which is a robot's only source of position, and decoding of the frames that robots send."""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from itertools import repeat

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.network.frame import FrameError, Message, read_once
from swarm_consensus.network.seal import inside
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.scenario.checks.robots import LIKELY
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.world import Sensors
from swarm_consensus.simulation.measuring import measured
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.utilities.arrays import Array, length

FARTHEST = LIKELY  # drift bound in standard deviations, which the vehicles' margins cover


def errs(sensors: Sensors) -> bool:
    """Return whether the sensors have errors other than white noise."""
    frame = (*sensors.frame_offset_m, sensors.frame_rotation_rad)
    return any((sensors.drift_std_m, sensors.jump_m, sensors.delay_s, sensors.gap_s, *frame))


class Localiser:
    r"""Applies localisation errors to the ground truth of all robots, at `rate` ticks per second.

    Drift is a Gauss-Markov process, the usual model of slowly varying GNSS error:

    .. math:: e_{k+1} = a e_k + \sqrt{1 - a^2} \, \sigma w_k, \qquad a = e^{-T / \tau}.

    It is truncated at 3 sigma, so that a finite safety margin can cover it.

    It draws the same number of values from `rng` in every tick.
    """

    def __init__(self, sensors: Sequence[Sensors], rng: np.random.Generator, rate: int) -> None:
        def each(name: str) -> Array:
            return np.array([getattr(robot, name) for robot in sensors], dtype=float)

        self._rng, self._count = rng, len(sensors)
        self._deviation = each("drift_std_m")[:, None]
        self._decay = np.exp(-1.0 / (rate * each("drift_s")))[:, None]
        self._farthest = 0.5 * each("jump_m")  # two such offsets differ by at most `jump_m`
        self._corrects, self._breaks = (1.0 / (rate * each(name)) for name in ("jump_every_s", "gap_every_s"))
        self._gap = np.round(rate * each("gap_s")).astype(int)  # ticks
        self._delay = np.round(rate * each("delay_s")).astype(int)
        self._past: deque[Truth] = deque(maxlen=int(self._delay.max(initial=0)) + 1)
        self._drift = self._deviation * rng.standard_normal((self._count, 3))
        self._offset = self._corrected()
        self._silent = np.zeros(self._count, dtype=int)  # remaining ticks of each dropout
        self._known = np.full(self._count, self._past.maxlen)  # ticks of the past since each robot was last carried
        self._frame_offset = np.array([[*robot.frame_offset_m, 0.0] for robot in sensors])
        self._frame_rotation = each("frame_rotation_rad")

    def forget(self, robot: int) -> None:
        """Never report where a robot was before it was carried."""
        self._known[robot] = 0

    def _corrected(self) -> Array:
        """Draw an error for each robot, (n, 3) m, uniformly from a ball."""
        direction = self._rng.standard_normal((self._count, 3))
        share = np.cbrt(self._rng.random(self._count))
        return np.asarray((self._farthest * share / length(direction))[:, None] * direction)

    def see(self, truth: Truth) -> tuple[Truth, NDArray[np.bool_]]:
        """Return the delayed and displaced states, and a mask of the robots whose odometry has dropped out."""
        rng, count = self._rng, self._count
        fresh = self._deviation * np.sqrt(1.0 - self._decay**2) * rng.standard_normal((count, 3))
        self._drift = self._decay * self._drift + fresh
        too_long = length(self._drift) / np.maximum(FARTHEST * self._deviation[:, 0], 1e-12)
        self._drift /= np.maximum(too_long, 1.0)[:, None]
        new_offset = self._corrected()
        self._offset = np.where((rng.random(count) < self._corrects)[:, None], new_offset, self._offset)
        breaks = (rng.random(count) < self._breaks) & (self._silent == 0)
        self._silent = np.where(breaks, self._gap, np.maximum(self._silent - 1, 0))
        self._past.append(truth)
        delays, self._known = np.minimum(self._delay, self._known), self._known + 1
        then = [self._past[max(len(self._past) - 1 - late, 0)] for late in delays.tolist()]
        position, orientation, velocity, spin = (
            np.stack([getattr(each, name)[robot] for robot, each in enumerate(then)])
            for name in ("position", "orientation", "velocity", "angular_velocity")
        )
        if self._frame_rotation.any():
            from scipy.spatial.transform import Rotation  # noqa: PLC0415 - slow to load, and rarely needed

            turn = Rotation.from_rotvec(self._frame_rotation[:, None] * [0.0, 0.0, 1.0])
            position, velocity, spin = turn.apply(position), turn.apply(velocity), turn.apply(spin)
            orientation = (turn * Rotation.from_quat(orientation)).as_quat()
        position = position + self._drift + self._offset + self._frame_offset
        return Truth(position, orientation, velocity, spin), self._silent > 0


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
