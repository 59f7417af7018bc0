"""The calibration sequence: a state machine without a clock, written as a generator.

The vehicle stops from 1/3, 2/3 and all of its top speed, in both directions. Then its commands are withheld at speed,
to measure the command timeout. Finally it flies a zigzag at top speed, and a rover another at creeping speed. It
returns to its start between runs.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Generator, Iterator
from dataclasses import dataclass, replace
from itertools import cycle, islice

import numpy as np

from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.robot.tracking.following import Traits, eased, lead, rest_point
from swarm_consensus.robot.vehicle import VEHICLES, pace
from swarm_consensus.safety.trail import distance_to_segment, pursue
from swarm_consensus.safety.vehicle import CREEP, LEASH, VehicleModel
from swarm_consensus.utilities.arrays import Array, spatial
from swarm_consensus.vehicles.calibration.area import CalibrationArea
from swarm_consensus.vehicles.calibration.fit import (
    MAX_COMMAND_TIMEOUT_S,
    CalibrationError,
    Data,
    Stop,
    fit_command_timeout,
    fit_stops,
    fit_tracking,
    rounded,
)
from swarm_consensus.vehicles.calibration.pilot import SLOWEST, CalibrationPilot, Kind, StepInput, Steps
from swarm_consensus.vehicles.calibration.track import Reading

LASTS_S = 20.0  # s, minimum duration
CORNERS = 12  # minimum number: every jog occurs on at least one leg
JOGS = (0.7, 0.5, 0.9)  # lengths of the reversals at the end of a leg, as fractions of the stopping distance
DEPTH = 0.5  # m
_SWING = 1.1  # overshoot at a corner, as a multiple of the stopping distance
_MARGIN = 0.65  # fraction of the test area that the setpoint uses
SHARES = (1.0 / 3.0, 2.0 / 3.0, 1.0)  # fractions of the top speed from which the vehicle stops
TRACKING = 0.2  # first tracking bound over the stopping distance: lower slows robots, higher spaces them out
TURNING = 0.5  # the same for a rover, which must turn to change direction
CREEP_DEPTH_S = 0.7  # s of travel by which the zigzag at creeping speed swings to either side
LEAST_TRACKING = 0.05  # m
RUN_UP = 1.3  # return run over outbound run: it may take longer to settle, and there is little space behind
LEAST_SILENCE = 0.3  # s, minimum for a multirotor: its driver cannot guarantee less
HARDEST_BRAKING = 8.0  # m/s^2, maximum for a multirotor, for the same reason
TRIES = 3  # zigzags, each with a wider bound


def zigzag(pilot: CalibrationPilot, data: Data, period: float, depth: float = DEPTH) -> Steps[float]:
    """Fly the zigzag from the start position, and return the largest tracking error, m.

    The setpoint r, which is the intended rest point, follows a zigzag with right-angle turns, out and back. It reverses
    twice at each corner. It stops instantly, as at a wall, and accelerates no faster than a robot's preferred velocity
    does. As on a robot, it leads the vehicle's predicted rest point by at most a fraction of the tracking bound. The
    error is the vehicle's distance from the segment between r and the model position that trails it.

    `data` includes the tracking bound under test. `period` is the time between commands, s. The zigzag swings to
    either side by `depth`, m, plus the stopping distance.
    """
    assert pilot.area is not None
    model = replace(
        VEHICLES[pilot.kind],
        speed=data.speed,
        tracking=data.tracking,
        lookahead=0.0,
        yaw_rate=data.yaw_rate or VEHICLES[pilot.kind].yaw_rate,
        lag=data.lag,
        braking=data.braking,
        silence=data.silence,
    )
    corners = _corners(pilot.area, data.stopping(data.speed), depth)
    traits, seen = Traits(model), pilot.track.last
    rest = tail = seen.position * (1.0, 1.0, 0.0) + pilot.area.start * (0, 0, 1.0)
    corner, turns, error, begin = next(corners), 0, 0.0, pilot.time
    speed, velocity = pace(model, data.speed, round(1.0 / period)), np.zeros(3)
    longest = 3.0 * LASTS_S + 10.0 * CORNERS * data.stopping(data.speed) / data.speed
    if data.yaw_rate:  # a rover turns round at each corner
        longest += 2.0 * CORNERS * math.pi / data.yaw_rate
    while turns < CORNERS or pilot.time - begin < LASTS_S:
        ahead = corner - rest
        left = float(np.linalg.norm(ahead))
        if left < speed * period:
            corner, turns, velocity = next(corners), turns + 1, np.zeros(3)
            continue
        seen = pilot.track.last
        error = max(error, _tracking_error(model, seen.position, tail, rest))
        asked = eased(traits, spatial(ahead / left * speed), spatial(velocity), period)
        stop_point = spatial(rest_point(model, seen.odometry))
        share, command = lead(traits, spatial(rest), stop_point, asked, seen.heading, data.speed, period)
        velocity = share * np.array(asked)
        yield from pilot.send(command)
        rest = rest + velocity * period
        tail = np.array(pursue(spatial(tail), spatial(rest), data.lag, data.braking, period))
        if pilot.time - begin > longest:
            raise CalibrationError(
                f"the vehicle does not follow the zigzag: it passed {turns} of {CORNERS} corners in {longest:.0f} s"
            )
    return error


def _tracking_error(model: VehicleModel, point: Array, tail: Array, rest: Array) -> float:
    """Return the distance of the vehicle from the segment, m; horizontal only for a rover."""
    return distance_to_segment(point[: model.dims], tail[: model.dims], rest[: model.dims])


def _corners(area: CalibrationArea, stopping_distance: float, depth: float) -> Iterator[Array]:
    """Return an endless sequence of zigzag corners, out and back, scaled to the stopping distance and the area."""
    swing = _SWING * stopping_distance
    widest = min(_MARGIN * area.beside, max(area.beside - swing, 0.5 * _MARGIN * area.beside))
    deep = min(widest, stopping_distance + depth)  # half of its width; legs are 2 sqrt(2) times as long
    first = max(swing - 0.5 * area.behind, 0.0)
    count = max(1, int(((_MARGIN * area.ahead - first) / deep - 1.0) // 2.0))
    turns = (area.at(first + deep * (2 * k + 1), deep * (-1) ** k) for k in range(min(count, 4) + 1))
    places = [area.at(first), *turns]
    order = [*places, *places[-2:0:-1]]
    return _jogged(order, stopping_distance)


def _jogged(order: list[Array], stopping_distance: float) -> Iterator[Array]:
    """Cycle through the waypoints, with a short reversal at the end of each leg.

    A vehicle overshoots most if it must reverse while still accelerating, which stops from constant speed do not show.
    """
    before, jogs = order[0], cycle(JOGS)
    for place in islice(cycle(order), 1, None):
        leg = before - place
        yield place
        yield place + leg * min(1.0, next(jogs) * stopping_distance / float(np.linalg.norm(leg)))
        yield place
        before = place


@dataclass(frozen=True, slots=True)
class Ended:
    """The result of a calibration, returned after the vehicle has been commanded to stop for long enough."""

    data: Data | None  # None if the calibration was aborted
    reason: str = ""  # reason for the abort


class Flight:
    """Calibrates one vehicle.

    Parameters
    ----------
    kind
        ``multirotor``, which must already hover at its operating altitude, or ``rover``.
    speed
        Top speed for which the data must hold, m/s.
    room
        Length of the test area, m; see `CalibrationArea`.
    radius
        Radius of the vehicle's bounding sphere, m.
    period
        Time between steps, s.
    """

    def __init__(self, kind: Kind, speed: float, room: float, radius: float, period: float = 0.05) -> None:
        self._pilot = CalibrationPilot(kind, speed, room, radius)
        self._period = period
        self._ended: Ended | None = None
        self.doing = "waiting for odometry"  # progress text for the user
        self._stops = False  # the final stop has begun
        self._steps = self._fly()
        next(self._steps)

    def step(self, time: float, reading: Reading | None) -> VelocityCommand | Ended | None:
        """Advance to a monotonic `time`, s, with the newest odometry, or None if there is none since the last step.

        Returns the command to send, None to send nothing, or `Ended`.
        """
        return self._go(lambda: self._steps.send((time, reading)))

    def abort(self, reason: str) -> None:
        """Abort. Further steps command a stop until the vehicle is at rest, and then return `Ended`."""
        if self._stops:  # already aborted or finished
            return
        self._go(lambda: self._steps.throw(CalibrationError(reason)))

    def _go(self, on: Callable[[], VelocityCommand | None]) -> VelocityCommand | Ended | None:
        if self._ended is None:
            try:
                return on()
            except StopIteration as end:
                self._ended = end.value
        return self._ended

    def _fly(self) -> Generator[VelocityCommand | None, StepInput, Ended]:
        data, reason = None, ""
        try:
            yield from self._pilot.hold_still()
            data = yield from self._measure()
        except CalibrationError as error:
            reason = str(error)
        self.doing, self._stops = "stops", True
        yield from self._pilot.rest(MAX_COMMAND_TIMEOUT_S + self._pilot.speed / SLOWEST)
        return Ended(data, reason)

    def _measure(self) -> Steps[Data]:
        pilot, speed = self._pilot, self._pilot.speed
        yaw_rate = 0.0
        if pilot.kind == "rover":
            self.doing = "turns on the spot"
            yaw_rate = yield from pilot.turn_rate()
        stops: list[list[Stop]] = []
        for share in SHARES:
            stops.append((yield from self._stop_twice(share * speed)))
        lag, braking = fit_stops(stops)
        silence = yield from self._measure_timeout(stops)
        if pilot.kind == "multirotor":
            silence, braking = max(silence, LEAST_SILENCE), min(braking, HARDEST_BRAKING)
        measured = Data(speed, lag, braking, silence, 0.0, yaw_rate=yaw_rate)
        yield from self._go_home()
        data = yield from self._follow(measured, DEPTH)
        if pilot.kind == "multirotor":
            return data
        slow = yield from self._follow(replace(data, speed=CREEP * speed), CREEP_DEPTH_S * CREEP * speed)
        return replace(data, tracking=max(data.tracking, slow.tracking), creep_tracking=slow.tracking)

    def _stop_twice(self, speed: float) -> Steps[list[Stop]]:
        """Stop from a speed in both directions, so that one stop is downwind."""
        pilot = self._pilot
        assert pilot.area is not None
        self.doing = f"stops from {speed:.1f} m/s"
        yield from self._go_home()
        ahead = yield from pilot.run(pilot.area.along * speed)
        pilot.stop_ratio = (1.2 * ahead.distance / speed, speed)
        far = float((pilot.track.last.position - pilot.area.start) @ pilot.area.along)
        yield from pilot.go_to(pilot.area.at(min(RUN_UP * far + 0.3, pilot.area.ahead - 0.5)), self._gentle)
        back = yield from pilot.run(-pilot.area.along * speed)
        pilot.stop_ratio = (max(ahead.distance, back.distance) / speed, speed)
        return [ahead, back]

    def _measure_timeout(self, stops: list[list[Stop]]) -> Steps[float]:
        """Measure the command timeout, s. A first run at a third of the speed checks that the vehicle stops at all."""
        pilot = self._pilot
        assert pilot.area is not None
        for speed in (SHARES[0] * pilot.speed, pilot.speed):
            self.doing = f"tests the command timeout at {speed:.1f} m/s"
            yield from self._go_home()
            silent = yield from pilot.run(pilot.area.along * speed, silent=True)
        return fit_command_timeout(silent, stops, self._period)

    def _follow(self, data: Data, depth: float) -> Steps[Data]:
        """Fly the zigzag with the measured data, widening the tracking bound until the vehicle stays within it."""
        pilot = self._pilot
        distance = data.stopping(data.speed)
        bound = (TRACKING if pilot.kind == "multirotor" else TURNING) * distance
        tracking = max(LEAST_TRACKING, bound, data.speed * self._period / LEASH)  # the last permits the speed
        for _ in range(TRIES):
            data = rounded(replace(data, tracking=tracking))
            self.doing = f"zigzags at {data.speed:.1f} m/s"
            tracking_error = yield from zigzag(pilot, data, self._period, depth)
            yield from self._go_home()
            needs = fit_tracking(tracking_error, pilot.track.noise)
            if needs <= data.tracking:
                return data
            tracking = 1.3 * needs
        raise CalibrationError(
            f"the tracking error is {tracking_error:.1f} m with a bound of {data.tracking:.1f} m: the wind is too "
            "strong, or the odometry is delayed"
        )

    def _go_home(self) -> Steps[None]:
        assert self._pilot.area is not None
        yield from self._pilot.go_to(self._pilot.area.start, self._gentle)

    @property
    def _gentle(self) -> float:
        """A transit speed from which the vehicle is known to stop, m/s."""
        return min(max(SHARES[0] * self._pilot.speed, 0.9 * self._pilot.stop_ratio[1]), SHARES[1] * self._pilot.speed)
