"""Detects a vehicle that executes its commands late, for example because a queue between the node and the base fills.

The vehicle model predicts the velocity from the commands. The vehicle is late if its changes of velocity are not those
predicted, but repeat earlier ones. Wind, a slope or a stall causes changes that no delay explains. Constant commands
reveal no delay, but a delay makes the tracking controller oscillate. Where that is too weak to be sure, a multirotor
adds a short vertical motion to its commands. A multirotor is also in time if its stopping point moves as commanded,
as under the PX4 driver, although its velocity then changes more slowly the faster it flies. At its top airspeed it is
slower than commanded, and brakes only once the command has fallen to its speed. That is not a delay either.

A late vehicle is commanded zero, except for a short probe that takes it nowhere: a rover turns on the spot, and a
multirotor climbs or sinks a little. The robot resumes when the vehicle has answered two probes in time, or on
an order to move.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import STOP, VelocityCommand
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.tracking.unanswered import lagged
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Vector, norm, spatial

_WINDOW_S: Final = 0.2  # velocities are averaged over this time
_COMPARED: Final = 20  # windows
_LONGEST: Final = 15  # windows, the longest delay that is tested
_PERSISTS: Final = 5  # windows for which a delay must fit; a gust can resemble one for a moment
_UNEXPLAINED: Final = 0.5  # share of the squared changes that a delay may leave unexplained
_SUSPECT: Final = 0.97  # likewise, for a suspicion
_LEAST: Final = 0.15  # m/s, or that share of a top speed below 1 m/s; smaller errors of the prediction are noise
_SHORTFALL: Final = 0.5  # m/s below all predictions that a delay could explain, at which a multirotor is at its limit
_PROBE_S: Final = 0.4
_VERTICAL: Final = 1.4  # m/s, most that is probed or compared; an autopilot at its vertical limit would seem late
_CYCLE_S: Final = 3.0  # s from one probe to the next, without the vehicle's lag


class ResponseMonitor:
    """In each tick, call `update` with the pose, and `command` with the command.

    Velocities are east, north and up for a multirotor. For a rover they are forward, and that of its rim in a turn.
    """

    def __init__(self, config: AgentConfig) -> None:
        vehicle = config.vehicle
        self._flies: bool = vehicle.dims == 3
        self._period: float = config.period
        self._lag: float = vehicle.lag
        self._braking: float = vehicle.braking
        self._rim: float = vehicle.lookahead or vehicle.radius  # m
        self._least: float = (_LEAST * min(vehicle.speed, 1.0)) ** 2
        self._applies: bool = vehicle.trails or not self._flies  # the model of other multirotors has no dynamics
        self._tolerated: int = 1 + int(0.5 * vehicle.lag / _WINDOW_S)  # windows; half of the lag may be dead time
        self._window: int = max(round(_WINDOW_S * config.rate), 1)  # ticks
        self._probes = _Probes(config)
        self._heading = math.nan  # rad, in the last tick; NaN if the vehicle was not observed
        self._asked: Vector = (0.0, 0.0, 0.0)  # m/s, the last command
        self._model: Vector = (0.0, 0.0, 0.0)  # m/s, the predicted velocity
        self._predicted = _Changes()
        self._alternative = _StoppingPointModel(vehicle, (0.0, 0.0, 0.0))
        self._vehicle = vehicle
        self._measured = _Changes()
        self._quiet: int = _COMPARED * self._window  # ticks from one vertical motion to the next
        self._excites = 0  # ticks until then
        self._fits = 0  # consecutive windows in which a delay has fitted
        self._resumed = -1
        self.delay = 0.0  # s beyond the vehicle's lag; 0 while it responds in time

    def command(self, command: VelocityCommand) -> None:
        """Note the command for the coming period."""
        forward, left, up = spatial(command.linear)
        if self._flies:
            cosine, sine = math.cos(self._heading), math.sin(self._heading)
            self._asked = (cosine * forward - sine * left, sine * forward + cosine * left, up)
        else:
            self._asked = (forward, command.yaw_rate * self._rim, 0.0)

    def update(self, pose: VehiclePose | None, resumed: int) -> None:
        """Compare the motion since the last tick with the commands; None if it is unknown or not under control.

        `resumed` is the tick at which the last order to move took effect.
        """
        if resumed != self._resumed:
            self.delay = 0.0
            self._resumed = resumed
        before, self._heading = self._heading, math.nan if pose is None else pose.heading
        if pose is None or not self._applies:
            return
        self._excites = max(self._excites - 1, 0)
        turned = 0.0 if math.isnan(before) else (pose.heading - before + math.pi) % math.tau - math.pi
        seen = pose.velocity
        if not self._flies:
            seen = (spatial(pose.odometry.velocity)[0], turned * self._rim / self._period, 0.0)
        if self.delay and self._probes.listen(seen[2] * self._period if self._flies else turned):
            self.delay = 0.0
        if self.delay or math.isnan(before):
            self._model = seen
            self._predicted = _Changes()
            self._alternative = _StoppingPointModel(self._vehicle, seen)
            self._measured = _Changes()
            self._fits = 0
            return
        self._model = lagged(self._model, self._asked, self._lag, self._braking, self._period)
        self._predicted.add(self._model, self._window)
        if self._flies:
            self._alternative.advance(self._asked, self._period, self._window)
        if self._measured.add(seen, self._window):
            delay = self._fit()
            self._fits = self._fits + 1 if delay else 0
            if self._fits >= _PERSISTS:
                self.delay = delay * self._window * self._period
                self._probes.begin()

    def forget(self) -> None:
        """Discard the velocities measured so far."""
        self._heading = math.nan

    def _fit(self) -> int:
        """Return the delay that explains the recent changes of velocity, in windows; 0 if none does."""
        measured, predicted = self._measured, self._predicted
        timely = measured.misfit(predicted, 0)
        if timely <= self._least:
            return 0
        misfit, delay = min([(measured.misfit(predicted, each), each) for each in range(_LONGEST + 1)])
        otherwise = min(timely, measured.misfit(predicted, 1), measured.misfit(_Changes(), 0))  # the last: no response
        if delay <= self._tolerated or (self._flies and self._was_at_limit()):
            return 0
        for each in range(self._tolerated if self._flies else 0):
            otherwise = min(otherwise, measured.misfit(self._alternative.changes, each))
        if misfit < _SUSPECT * otherwise and self._flies and not self._excites:
            self._excites = self._quiet
        return delay if misfit < _UNEXPLAINED * otherwise else 0

    def _was_at_limit(self) -> bool:
        """Return whether the horizontal speed was lower in a compared window than any delay explains."""
        measured, predicted = self._measured.speeds(), self._predicted.speeds()
        return any(measured[at] < min(predicted[at : at + _LONGEST + 1]) - _SHORTFALL for at in range(_COMPARED))

    def excited(self, command: VelocityCommand) -> VelocityCommand:
        """Return a tracking command, to which a multirotor that may be late adds a pulse up and one down."""
        pulse = (self._quiet - self._excites) // self._probes.pulse
        if pulse > 1:
            return command
        up = -self._probes.size if pulse else self._probes.size
        return VelocityCommand(command.linear + np.array((0.0, 0.0, up)), command.yaw_rate)

    @property
    def probe(self) -> VelocityCommand:
        """The command for a late vehicle."""
        rate = self._probes.rate
        if not rate:
            return STOP
        return VelocityCommand(np.array((0.0, 0.0, rate)), 0.0) if self._flies else VelocityCommand(STOP.linear, rate)


class _StoppingPointModel:
    """Predicts the `changes` of a vehicle whose stopping point moves as commanded, from a velocity, m/s."""

    def __init__(self, vehicle: VehicleModel, velocity: Vector) -> None:
        self._lag: float = vehicle.lag
        self._braking: float = vehicle.braking
        u, v, w = velocity
        ahead = self._lag + 0.5 * norm(u, v, w) / self._braking  # s
        self._gap: Vector = (ahead * u, ahead * v, ahead * w)  # m, from the body to its stopping point
        self.changes = _Changes()

    def advance(self, command: Vector, period: float, window: int) -> None:
        (x, y, z), (u, v, w) = self._gap, command
        x, y, z = x + u * period, y + v * period, z + w * period
        lag = self._lag + period
        rate = 2.0 / (lag + math.sqrt(lag * lag + 2.0 * norm(x, y, z) / self._braking))  # 1/s
        left = 1.0 - rate * period
        self._gap = (left * x, left * y, left * z)
        self.changes.add((rate * x, rate * y, rate * z), window)


class _Probes:
    """The probes of a late vehicle. They alternate in direction, and the first waits for it to stop."""

    def __init__(self, config: AgentConfig) -> None:
        vehicle = config.vehicle
        self._period: float = config.period
        self.pulse: int = max(round(_PROBE_S * config.rate), 1)  # ticks, like the next two
        self._due: int = self.pulse + round((vehicle.lag + 0.5 * _WINDOW_S) * config.rate)
        self._cycle: int = round((_CYCLE_S + 3.0 * vehicle.lag) * config.rate)
        climb = min(0.5 * vehicle.tracking / _PROBE_S, _VERTICAL)
        self.size: float = climb if vehicle.dims == 3 else 0.5 * min(vehicle.yaw_rate, 1.0)
        self._ticks = 0  # since the vehicle was found to be late
        self._moved = 0.0  # m or rad, since this probe began
        self._answers = 0  # consecutive probes that were answered in time

    def begin(self) -> None:
        self._ticks = 0
        self._answers = 0

    @property
    def rate(self) -> float:
        """The command along the axis of the probe, m/s or rad/s."""
        is_due = self._ticks >= self._cycle and self._ticks % self._cycle < self.pulse
        return self._direction * self.size if is_due else 0.0

    @property
    def _direction(self) -> float:
        return 1.0 if self._ticks // self._cycle % 2 else -1.0

    def listen(self, step: float) -> bool:
        """Add one period's motion along the axis, m or rad. Return whether the vehicle has answered twice in time."""
        self._ticks += 1
        phase = self._ticks % self._cycle
        self._moved = self._moved + step if phase else 0.0
        if phase == self._due:
            share = self._moved * self._direction / (self.size * self.pulse * self._period)
            self._answers = self._answers + 1 if share > 0.5 else 0
        return self._answers >= 2


class _Changes:
    """How the mean of a velocity has changed from window to window, m/s. Changes before the first are zero."""

    def __init__(self) -> None:
        self.changes: list[Vector] = [(0.0, 0.0, 0.0)] * (_COMPARED + _LONGEST)  # newest first
        self._mean: Vector | None = None  # of the last window
        self._x = 0.0
        self._y = 0.0
        self._z = 0.0
        self._count = 0

    def add(self, velocity: Vector, window: int) -> bool:
        """Add one tick's velocity, and return whether that has completed a `window` of ticks."""
        up = min(max(velocity[2], -_VERTICAL), _VERTICAL)
        x, y, z = self._x + velocity[0] / window, self._y + velocity[1] / window, self._z + up / window
        self._x = x
        self._y = y
        self._z = z
        self._count = self._count + 1
        if self._count < window:
            return False
        u, v, w = self._mean or (x, y, z)
        self.changes.pop()
        self.changes.insert(0, (x - u, y - v, z - w))
        self._mean = (x, y, z)
        self._x = 0.0
        self._y = 0.0
        self._z = 0.0
        self._count = 0
        return True

    def speeds(self) -> list[float]:
        """Return the horizontal speed in each window, m/s; newest first."""
        x, y, _ = self._mean or (0.0, 0.0, 0.0)
        speeds = []
        for east, north, _ in self.changes:
            speeds.append(math.hypot(x, y))
            x, y = x - east, y - north
        return speeds

    def misfit(self, other: _Changes, delay: int) -> float:
        """Return the sum of the squared differences to the other's changes, `delay` windows earlier."""
        total = 0.0
        for window in range(_COMPARED):
            (x, y, z), (u, v, w) = self.changes[window], other.changes[window + delay]
            total += (x - u) * (x - u) + (y - v) * (y - v) + (z - w) * (z - w)
        return total
