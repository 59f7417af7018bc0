"""The calibration manoeuvres (stand still, go to a point, run and stop, turn) as generators of commands.

Each ``yield`` emits a command, or None to send nothing, and receives the time and odometry of the next step.
"""

from __future__ import annotations

import math
from collections.abc import Generator
from typing import Literal, TypeAlias, TypeVar

import numpy as np

from swarm_consensus.robot.messages import STOP, VelocityCommand
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.vehicles.calibration.area import CRUISE_S, SPEED_UP_S, CalibrationArea, minimum_test_area
from swarm_consensus.vehicles.calibration.fit import MAX_COMMAND_TIMEOUT_S, CalibrationError, Stop, measure_stop
from swarm_consensus.vehicles.calibration.track import OdometryTrack, Reading

Kind = Literal["multirotor", "rover"]
StepInput: TypeAlias = tuple[float, Reading | None]
_T = TypeVar("_T")
Steps: TypeAlias = Generator[VelocityCommand | None, StepInput, _T]

STANDSTILL_S = 2.0  # s, initial standstill
STOPPING_S = 3.0  # s, minimum duration of the final stop command
REACTION_S = 4.0  # s, within which a vehicle must react to a command
SLOWEST = 0.5  # m/s^2, minimum acceleration of a vehicle that can be calibrated
REST_S = 1.0  # s, window in which a vehicle at rest barely moves
REACHED = 0.9  # fraction of the commanded speed that the vehicle must reach
SPEED_TOLERANCE = 0.05  # m/s, tolerance on that speed
TURNS = (0.5, 1.0, 2.0, 3.0)  # rad/s, at which a rover turns on the spot
FLYING = {"multirotor": " and in the air", "rover": ""}
_CORRECTIONS = {"multirotor": 0.4, "rover": 0.0}  # m/s, position drift that GNSS corrections may cause
_WINDOW_S = 0.4  # s, window of the velocity estimate that predicts the rest point
_ALTITUDE = 1.5  # m, maximum altitude error of a multirotor
_CLIMB = 0.5  # m/s, maximum vertical speed for holding altitude
_TURN_RAD = 0.15  # heading error above which a rover turns on the spot
_AIM = 2.0  # 1/s, gain on heading and altitude errors


class _OverrunError(CalibrationError):
    """The vehicle does not stop in time."""


class CalibrationPilot:
    """Flies or drives one vehicle through the manoeuvres.

    `speed` is its top speed, m/s, `length` that of the test area, m, and `radius` that of its bounding sphere, m.
    """

    def __init__(self, kind: Kind, speed: float, length: float, radius: float) -> None:
        self.kind: Kind = kind
        self.speed, self._length, self._radius = speed, length, radius
        self.track = OdometryTrack(speed)
        self.time = 0.0
        self.area: CalibrationArea | None = None  # set by `hold_still`
        self.stop_ratio = (2.0, speed / 3.0)  # stopping distance over speed, s, and that speed, m/s; initially a guess

    def stopping_bound(self, speed: float) -> float:
        """Return an upper bound on the stopping distance, m, from a speed that may not have been measured yet.

        Distance over speed grows at most in proportion to the speed, and no faster than `SLOWEST` allows.
        """
        stop_ratio, known = self.stop_ratio
        faster = max(speed - known, 0.0)
        return speed * (stop_ratio + min(stop_ratio * faster / known, 0.5 * faster / SLOWEST))

    def send(self, command: VelocityCommand | None) -> Steps[None]:
        """Send a command, or none, and check the next odometry.

        Raises `CalibrationError` if the odometry is faulty, or the vehicle would come to rest outside the test area.
        """
        self.time, reading = yield command
        self.track.add(self.time, reading)
        if self.area is None or not len(self.track):
            return
        place, velocity = self.track.last.position, self.track.velocity(self.time - _WINDOW_S)
        speed = math.hypot(velocity[0], velocity[1])
        rest = place + velocity * (self.stopping_bound(speed) / max(speed, 1e-9))
        if self.area.beyond(rest) > 0.0:
            least = max(
                minimum_test_area(self.speed, self._radius, *self._guess()), math.ceil(self.area.for_place(rest))
            )
            raise _OverrunError(
                f"aborted at {speed:.1f} m/s: the vehicle would have left the test area of {self._length:.3g} "
                f"m; use --room {least:g} or more, or a lower --speed"
            )
        off = abs(float(place[2] - self.area.start[2]))
        if self.kind == "multirotor" and off > _ALTITUDE:
            raise CalibrationError(f"the altitude error is {off:.1f} m, must be at most {_ALTITUDE:g} m")

    def _guess(self) -> tuple[float, float]:
        """Estimate lag, s, and braking, m/s^2, to suggest a size for the test area."""
        stop_ratio, known = self.stop_ratio
        return stop_ratio, max(SLOWEST, 0.5 * known / stop_ratio)

    def hold_still(self) -> Steps[None]:
        """Stand still to locate the test area and measure the odometry noise."""
        begin = self.time
        waits = not len(self.track)
        while waits or self.time - begin < STANDSTILL_S:
            yield from self.send(STOP)
            if waits and len(self.track):
                begin, waits = self.time, False
        _, places = self.track.since(begin)
        if len(places) < 5:
            raise CalibrationError(
                f"received {len(places)} odometry messages in {STANDSTILL_S:g} s: publish odometry at 10 Hz or more"
            )
        speed = float(np.linalg.norm(self.track.velocity(begin)))
        if speed > 0.3:
            raise CalibrationError(
                f"the vehicle moves at {speed:.1f} m/s despite a stop command: let it stand still or hover first"
            )
        steps = np.diff(places, axis=0)  # differencing removes slow drift and leaves the noise
        self.track.noise = float(np.sqrt((steps * steps).mean() / 2.0))
        heading = self.track.last.heading
        along = np.array([math.cos(heading), math.sin(heading), 0.0])
        left = np.array([-along[1], along[0], 0.0])
        self.area = CalibrationArea(self._length, self._radius, places.mean(axis=0), along, left)

    def rest(self, longest: float) -> Steps[None]:
        """Command a stop until the vehicle is at rest, for at most `longest` s. Odometry errors are ignored."""
        begin = self.time
        while self.time - begin < longest:
            self.time, reading = yield STOP
            fresh = reading is not None
            try:
                self.track.add(self.time, reading)
            except CalibrationError:
                fresh = False
            speed = float(np.linalg.norm(self.track.velocity(self.time - 1.0)))
            if self.time - begin > STOPPING_S and fresh and speed < 0.1:
                return

    def go_to(self, goal: Array, speed: float) -> Steps[None]:
        """Move to a position at no more than `speed`, m/s, and stop there."""
        begin, far = self.time, float(np.linalg.norm((goal - self.track.last.position)[:2]))
        near = max(0.3, 4.0 * self.track.noise, 0.1 * self.stopping_bound(speed))
        most = 15.0 + 4.0 * far / speed + 10.0 * self.stop_ratio[0]
        while True:
            velocity = self.track.velocity(self.time - _WINDOW_S)
            moves = math.hypot(velocity[0], velocity[1])
            offset = goal - self.track.last.position
            left = float(np.hypot(offset[0], offset[1]))
            if left < near:
                yield from self.send(STOP)
                if moves < 0.1 + 4.0 * self.track.noise:
                    return
            else:
                # relative to the predicted rest point
                offset = offset - velocity * (self.stopping_bound(moves) / max(moves, 1e-9))
                ahead = float(np.hypot(offset[0], offset[1]))
                yield from self.send(
                    self.drive(offset * min(speed / max(ahead, 1e-9), 0.8 / max(self.stop_ratio[0], 0.8)))
                )
            if self.time - begin > most:
                raise CalibrationError(
                    f"the vehicle did not reach its waypoint: {left:.1f} m remain after {most:.0f} s"
                )

    def drive(self, velocity: Array) -> VelocityCommand:
        """Return the command for a world-frame velocity, (3,) m/s, at the start altitude.

        A rover first turns on the spot towards that direction.
        """
        heading = self.track.last.heading
        cosine, sine = math.cos(heading), math.sin(heading)
        forward, left = cosine * velocity[0] + sine * velocity[1], -sine * velocity[0] + cosine * velocity[1]
        if self.kind == "rover":
            off = math.atan2(left, forward)
            turn = min(max(_AIM * off, -1.0), 1.0)
            return VelocityCommand(
                np.array([0.0 if abs(off) > _TURN_RAD else math.hypot(forward, left), 0.0, 0.0]), turn
            )
        start = self.track.last.position if self.area is None else self.area.start
        up = min(max(_AIM * (start[2] - self.track.last.position[2]), -_CLIMB), _CLIMB)
        return VelocityCommand(np.array([forward, left, up]), 0.0)

    def run(self, velocity: Array, silent: bool = False) -> Steps[Stop]:
        """Accelerate to a world-frame velocity, (3,) m/s, hold it, and measure a stop.

        If `silent` is true, commands cease instead, and the distance counts from the last one.
        """
        commanded = float(np.linalg.norm(velocity))
        yield from self._align(velocity)
        yield from self._speed_up(velocity, commanded)
        course = self.track.velocity(self.time - CRUISE_S)
        self._check_twist(course)
        last = self.time
        if silent:  # the last command must be straight and level
            yield from self.send(VelocityCommand(self.drive(velocity).linear * (1.0, 1.0, 0.0), 0.0))
        begin = self.time
        course = course / np.linalg.norm(course)
        try:
            yield from self._come_to_rest(course, commanded, None if silent else STOP)
        except _OverrunError:
            if not silent:
                raise
            raise CalibrationError(
                f"after commands stopped at {commanded:.1f} m/s the vehicle kept moving for {self.time - begin:.1f} "
                "s and would leave the test area: shorten the command timeout of its driver or autopilot "
                "(ArduPilot: GUID_TIMEOUT), or use a longer --room"
            ) from None
        times, places = self.track.since(last - CRUISE_S)
        return measure_stop(times, places @ course, last, CRUISE_S)

    def _come_to_rest(self, course: Array, commanded: float, command: VelocityCommand | None) -> Steps[None]:
        """Repeat a command, or send none, until the vehicle stops moving along its course."""
        begin, passed, moves = self.time, 0.0, commanded
        while passed < REST_S or moves > 0.05 * commanded:
            if passed > MAX_COMMAND_TIMEOUT_S + commanded / SLOWEST:
                if moves < 0.3 * commanded + SPEED_TOLERANCE:  # in gusts it will not slow down further
                    return
                raise _OverrunError(
                    f"the vehicle did not stop from {commanded:.1f} m/s: {passed:.0f} s later it still moves at "
                    f"{moves:.1f} m/s"
                )
            yield from self.send(command)
            passed, moves = self.time - begin, float(self.track.velocity(self.time - REST_S) @ course)

    def _align(self, velocity: Array) -> Steps[None]:
        """Turn a rover on the spot towards a velocity."""
        begin = self.time
        while self.kind == "rover":
            off = _turned(math.atan2(velocity[1], velocity[0]) - self.track.last.heading)
            if abs(off) < 0.03:
                return
            if self.time - begin > REACTION_S + 10.0:
                raise CalibrationError(f"the vehicle does not turn: a heading error of {off:.1f} rad remains")
            yield from self.send(VelocityCommand(np.zeros(3), min(max(_AIM * off, -1.0), 1.0)))

    def _speed_up(self, velocity: Array, commanded: float) -> Steps[None]:
        """Accelerate until the speed is steady."""
        begin, half = self.time, 0.5 * CRUISE_S
        while True:
            yield from self.send(self.drive(velocity))
            passed = self.time - begin
            speed = float(np.linalg.norm(self.track.velocity(self.time - half)))
            if passed > REACTION_S and speed < 0.2 * commanded:
                raise CalibrationError(
                    f"the vehicle ignores commands: commanded {commanded:.1f} m/s for {passed:.0f} s, measured "
                    f"{speed:.1f} m/s; it must be armed, in the mode that accepts velocity "
                    f"commands{FLYING[self.kind]}"
                )
            before = float(np.linalg.norm(self.track.velocity(self.time - CRUISE_S, self.time - half)))
            steady = abs(speed - before) < 0.02 * commanded + 5.0 * self.track.noise
            if passed > SPEED_UP_S + CRUISE_S and steady and speed > REACHED * commanded - SPEED_TOLERANCE:
                return
            if passed > REACTION_S + CRUISE_S + commanded / SLOWEST:
                if speed > REACHED * commanded - SPEED_TOLERANCE:  # in gusts the speed will not settle further
                    return
                raise CalibrationError(
                    f"the vehicle does not hold {commanded:.2f} m/s, measured {speed:.2f} m/s: check its own speed "
                    f"limit, or use --speed {0.95 * speed:.1f}"
                )

    def _check_twist(self, course: Array) -> None:
        """Check that the odometry's twist agrees with the velocity derived from its positions."""
        reported = self.track.reported_velocity(self.time - CRUISE_S)
        off = float(np.linalg.norm((reported - course)[:2]))
        if off > 0.3 * float(np.linalg.norm(course)) + 5.0 * self.track.noise + _CORRECTIONS[self.kind]:
            raise CalibrationError(
                f"odometry is inconsistent: its position changes at {_pair(course)} m/s, but its twist is "
                f"{_pair(reported)} in the same frame; the twist must be in the body frame and the pose in the "
                "world frame"
            )

    def turn_rate(self) -> Steps[float]:
        """Turn a rover on the spot at increasing rates, and return the highest rate that it achieved, rad/s."""
        fastest = 0.0
        for commanded in TURNS:
            begin, turned, before = self.time, 0.0, self.track.last.heading
            while self.time - begin < 2.0:
                yield from self.send(VelocityCommand(np.zeros(3), commanded))
                if self.time - begin > 1.0:
                    turned += _turned(self.track.last.heading - before)
                before = self.track.last.heading
            fastest = max(fastest, min(turned / 1.0, commanded))
            if turned < 0.9 * commanded:
                break
        if fastest < 0.1:
            raise CalibrationError(
                f"the vehicle does not turn: commanded {TURNS[0]:g} rad/s, measured {fastest:.2f} rad/s"
            )
        return fastest


def _turned(angle: float) -> float:
    """Wrap an angle to [-pi, pi]."""
    return math.remainder(angle, 2.0 * math.pi)


def _pair(velocity: Array) -> str:
    return f"({velocity[0]:.1f}, {velocity[1]:.1f})"
