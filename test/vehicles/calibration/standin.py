"""A simulated vehicle with dead time, first-order lag, limited acceleration, a command timeout, gusts and noise.

Fitted to ArduCopter (dead time 0.15 s, lag 0.55 s, 2 m/s^2), it predicted the flown stopping distances within 0.2 m.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, replace

import numpy as np

from swarm_consensus.robot.messages import Odometry, VelocityCommand
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.vehicles.calibration.flight import Ended, Flight
from swarm_consensus.vehicles.calibration.track import Reading

STEP = 0.01  # s
PERIOD = 0.05  # s, between two commands


@dataclass(frozen=True)
class Traits:
    """The parameters of a simulated vehicle."""

    kind: str = "multirotor"
    dead: float = 0.15  # s, before a command takes effect
    lag: float = 0.55  # s, of first order
    acceleration: float = 2.0  # m/s^2, maximum
    silence: float = 0.5  # s, command timeout
    noise: float = 0.0  # m, of its odometry, standard deviation
    gust: float = 0.0  # m/s^2, maximum wind acceleration that the autopilot does not compensate
    yaw_rate: float = 3.0  # rad/s, maximum


class Body:
    """A vehicle commanded with `tell` and measured with `sense`. It uses scalars, because its steps are very small."""

    def __init__(self, traits: Traits, seed: int = 0, heading: float = 0.3) -> None:
        self.traits = traits
        self.time = 0.0
        self.heading, self._turning = heading, 0.0
        self._place = [0.0, 0.0, 5.0 if traits.kind == "multirotor" else 0.1]
        self._velocity = [0.0, 0.0, 0.0]  # world; of a rover forward only, the rest unused
        self._random = np.random.default_rng(seed)
        self._told, self._at = (0.0, 0.0, 0.0, 0.0), -math.inf
        self._under_way = deque([self._told] * round(traits.dead / STEP))
        self._push = [0.0, 0.0, 0.0]

    def tell(self, forward: float, left: float, up: float, yaw_rate: float) -> None:
        self._told, self._at = (forward, left, up, yaw_rate), self.time

    def run(self, seconds: float) -> None:
        for _ in range(round(seconds / STEP)):
            self._step()

    @property
    def position(self) -> Array:
        return np.array(self._place)

    @property
    def velocity(self) -> Array:
        if self.traits.kind == "rover":
            return self._velocity[0] * np.array([math.cos(self.heading), math.sin(self.heading), 0.0])
        return np.array(self._velocity)

    def _step(self) -> None:
        traits = self.traits
        self._under_way.append(self._told if self.time - self._at < traits.silence else (0.0, 0.0, 0.0, 0.0))
        forward, left, up, yaw_rate = self._under_way.popleft()
        cosine, sine = math.cos(self.heading), math.sin(self.heading)
        if traits.kind == "rover":
            self._change([forward, 0.0, 0.0])
            yaw_rate = min(max(yaw_rate, -traits.yaw_rate), traits.yaw_rate)
            self._turning += (yaw_rate - self._turning) * _share(0.08)
            self.heading += self._turning * STEP
            moves = [self._velocity[0] * cosine, self._velocity[0] * sine, 0.0]
        else:
            self._change([cosine * forward - sine * left, sine * forward + cosine * left, up])
            if traits.gust:
                self._blow()
            moves = self._velocity
        self._place = [place + speed * STEP for place, speed in zip(self._place, moves, strict=True)]
        self.time += STEP

    def _change(self, wished: list[float]) -> None:
        """Approach a velocity with the lag and the acceleration limit."""
        share = _share(self.traits.lag)
        change = [(preferred - speed) * share for preferred, speed in zip(wished, self._velocity, strict=True)]
        scale = min(1.0, self.traits.acceleration * STEP / max(math.hypot(*change), 1e-12))
        self._velocity = [speed + scale * more for speed, more in zip(self._velocity, change, strict=True)]

    def _blow(self) -> None:
        """Apply a bounded random gust with a correlation time of 1 s."""
        new = self._random.normal(0.0, 0.5 * math.sqrt(2.0 * STEP), 3).tolist()
        self._push = [push * (1.0 - STEP) + more for push, more in zip(self._push, new, strict=True)]
        scale = STEP * self.traits.gust / max(1.0, math.hypot(*self._push))
        self._velocity = [speed + scale * push for speed, push in zip(self._velocity, self._push, strict=True)]

    def sense(self) -> Odometry:
        """Return noisy odometry."""
        place, speed = self._random.normal(0.0, self.traits.noise, (2, 3))
        moves, cosine, sine = self.velocity + speed, math.cos(self.heading), math.sin(self.heading)
        return Odometry(
            tick=round(self.time / STEP),
            position=self.position + place,
            orientation=np.array([0.0, 0.0, math.sin(self.heading / 2.0), math.cos(self.heading / 2.0)]),
            velocity=np.array([cosine * moves[0] + sine * moves[1], cosine * moves[1] - sine * moves[0], moves[2]]),
            angular_velocity=np.array([0.0, 0.0, self._turning]),
        )


def _share(lag: float) -> float:
    """Return the fraction of an error that a first-order lag, s, removes in one step."""
    return 1.0 - math.exp(-STEP / lag) if lag else 1.0


def way_to_rest(traits: Traits, speed: float) -> float:
    """Return the stopping distance from a constant speed without wind, m."""
    body = Body(replace(traits, gust=0.0), heading=0.0)
    calm = speed / traits.acceleration + 10.0 * traits.lag + traits.dead + 0.5
    places = []
    for told in (speed, 0.0):
        for _ in range(math.ceil(calm / PERIOD)):
            body.tell(told, 0.0, 0.0, 0.0)
            body.run(PERIOD)
        places.append(float(body.position[0]))
    return places[1] - places[0]


def calibrate(body: Body, flight: Flight, between: Callable[[VelocityCommand | None], None] = lambda _: None) -> Ended:
    """Run a calibration to its end, calling `between` with each command."""
    while True:
        command = flight.step(body.time, Reading(body.time, body.sense()))
        if isinstance(command, Ended):
            return command
        between(command)
        if command is not None:
            body.tell(*command.linear.tolist(), command.yaw_rate)
        body.run(PERIOD)
