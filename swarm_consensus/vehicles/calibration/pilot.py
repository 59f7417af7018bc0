"""The manoeuvres of a calibration: stand, go somewhere, run and stop, turn, each a sequence of commands.

Each ``yield`` is a command that is given, None for silence, and returns with what odometry told by the next step.
"""

from __future__ import annotations

import math
from collections.abc import Generator
from typing import Literal, TypeAlias, TypeVar

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.robot.state import STOP, VelocityCommand
from swarm_consensus.vehicles.calibration.fit import LONGEST_SILENCE_S, CalibrationError, Stop, measure_stop
from swarm_consensus.vehicles.calibration.room import CRUISE_S, SPEED_UP_S, Room, least_room
from swarm_consensus.vehicles.calibration.track import OdometryTrack, Reading

Kind = Literal["multirotor", "rover"]
Heard: TypeAlias = tuple[float, Reading | None]
_T = TypeVar("_T")
Steps: TypeAlias = Generator[VelocityCommand | None, Heard, _T]

STAND_S = 2.0  # s, for which it stands still first
STOPPING_S = 3.0  # s, for which at least it is told to stop at the end, whatever comes
OBEYS_S = 4.0  # s, after which a vehicle that was told to move does so
SLOWEST = 0.5  # m/s^2, of a vehicle that can be calibrated
REST_S = 1.0  # s, over which it hardly moves once it rests
REACHED = 0.9  # of the speed that it was told, at least,
WOBBLE = 0.05  # m/s, less this
TURNS = (0.5, 1.0, 2.0, 3.0)  # rad/s, at which a rover turns on the spot
FLYING = {"multirotor": " and in the air", "rover": ""}
_CORRECTIONS = {"multirotor": 0.4, "rover": 0.0}  # m/s, at which GNSS may pull an estimate apart from its velocity
_GLANCE_S = 0.4  # s, over which its speed is taken to see where it would come to rest
_ALTITUDE = 1.5  # m, by which a multirotor may leave its altitude
_CLIMB = 0.5  # m/s, most, to keep it
_TURN_RAD = 0.15  # a rover turns on the spot where it heads farther off its course
_AIM = 2.0  # 1/s, on an error of heading, rad, and of altitude, m


class _GoesOnError(CalibrationError):
    """The vehicle does not stop, or not in time."""


class CalibrationPilot:
    """Flies or drives one vehicle.

    Parameters
    ----------
    kind
        Of the vehicle.
    speed
        Its top speed, m/s.
    length
        Of the free strip, m, see `Room`.
    radius
        Of the ball about its centre that holds its body, m.
    """

    def __init__(self, kind: Kind, speed: float, length: float, radius: float) -> None:
        self.kind: Kind = kind
        self.speed, self._length, self._radius = speed, length, radius
        self.track = OdometryTrack(speed)
        self.time = 0.0
        self.room: Room | None = None  # until it stood
        self.lasting = (2.0, speed / 3.0)  # s, way to rest over speed, and m/s, that speed; a guess at first

    def way(self, speed: float) -> float:
        """Return a way to rest that is surely enough from a speed, m, though no stop from there was measured yet.

        Over the speed it grows no faster than the speed itself, nor than `SLOWEST` allows.
        """
        lasting, known = self.lasting
        faster = max(speed - known, 0.0)
        return speed * (lasting + min(lasting * faster / known, 0.5 * faster / SLOWEST))

    def say(self, command: VelocityCommand | None) -> Steps[None]:
        """Give a command, or none, and look at what odometry tells then.

        Raises
        ------
        CalibrationError
            If odometry is broken, or the vehicle would come to rest outside the room.
        """
        self.time, reading = yield command
        self.track.add(self.time, reading)
        if self.room is None or not len(self.track):
            return
        place, velocity = self.track.last.position, self.track.velocity(self.time - _GLANCE_S)
        speed = math.hypot(velocity[0], velocity[1])
        rest = place + velocity * (self.way(speed) / max(speed, 1e-9))
        if self.room.beyond(rest) > 0.0:
            least = max(least_room(self.speed, self._radius, *self._guess()), math.ceil(self.room.for_place(rest)))
            raise _GoesOnError(
                f"stopped at {speed:.1f} m/s: it would have left the room of {self._length:.3g} m; "
                f"give --room {least:g} or more, or a lower --speed"
            )
        off = abs(float(place[2] - self.room.start[2]))
        if self.kind == "multirotor" and off > _ALTITUDE:
            raise CalibrationError(f"it left its altitude by {off:.1f} m, must keep within {_ALTITUDE:g} m")

    def _guess(self) -> tuple[float, float]:
        """Return lag, s, and braking, m/s^2, to say how much room it takes."""
        lasting, known = self.lasting
        return lasting, max(SLOWEST, 0.5 * known / lasting)

    def stand(self) -> Steps[None]:
        """Stand still, and learn where the room is and how noisy odometry is."""
        begin = self.time
        waits = not len(self.track)
        while waits or self.time - begin < STAND_S:
            yield from self.say(STOP)
            if waits and len(self.track):
                begin, waits = self.time, False
        _, places = self.track.since(begin)
        if len(places) < 5:
            raise CalibrationError(f"odometry came {len(places)} times in {STAND_S:g} s, must come 10 times a second")
        speed = float(np.linalg.norm(self.track.velocity(begin)))
        if speed > 0.3:
            raise CalibrationError(f"it moves at {speed:.1f} m/s though told to stop: let it stand or hover first")
        steps = np.diff(places, axis=0)  # of a slow wobble only noise is left
        self.track.noise = float(np.sqrt((steps * steps).mean() / 2.0))
        heading = self.track.last.heading
        along = np.array([math.cos(heading), math.sin(heading), 0.0])
        left = np.array([-along[1], along[0], 0.0])
        self.room = Room(self._length, self._radius, places.mean(axis=0), along, left)

    def rest(self, longest: float) -> Steps[None]:
        """Tell it to stop, whatever comes, until it rests or so many seconds have passed."""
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
        """Go to a place at a gentle speed and stand there."""
        begin, far = self.time, float(np.linalg.norm((goal - self.track.last.position)[:2]))
        near = max(0.3, 4.0 * self.track.noise, 0.1 * self.way(speed))
        most = 15.0 + 4.0 * far / speed + 10.0 * self.lasting[0]
        while True:
            velocity = self.track.velocity(self.time - _GLANCE_S)
            moves = math.hypot(velocity[0], velocity[1])
            offset = goal - self.track.last.position
            left = float(np.hypot(offset[0], offset[1]))
            if left < near:
                yield from self.say(STOP)
                if moves < 0.1 + 4.0 * self.track.noise:
                    return
            else:
                offset = offset - velocity * (self.way(moves) / max(moves, 1e-9))  # from where it would come to rest
                ahead = float(np.hypot(offset[0], offset[1]))
                yield from self.say(self.drive(offset * min(speed / max(ahead, 1e-9), 0.8 / max(self.lasting[0], 0.8))))
            if self.time - begin > most:
                raise CalibrationError(f"it did not come back: {left:.1f} m are left after {most:.0f} s")

    def drive(self, velocity: Array) -> VelocityCommand:
        """Return the command for a velocity in the world frame, (3,) m/s, at the altitude of the start.

        A rover first turns on the spot to where it is to go.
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
        start = self.track.last.position if self.room is None else self.room.start
        up = min(max(_AIM * (start[2] - self.track.last.position[2]), -_CLIMB), _CLIMB)
        return VelocityCommand(np.array([forward, left, up]), 0.0)

    def run(self, velocity: Array, silent: bool = False) -> Steps[Stop]:
        """Come up to a velocity, (3,) m/s in the world frame, keep it, and stop or fall silent.

        Returns
        -------
        Stop
            The way to rest; of a silent run from the last command on.
        """
        told = float(np.linalg.norm(velocity))
        yield from self._align(velocity)
        yield from self._speed_up(velocity, told)
        course = self.track.velocity(self.time - CRUISE_S)
        self._check_twist(course)
        last = self.time
        if silent:  # as told last it goes straight on
            yield from self.say(VelocityCommand(self.drive(velocity).linear * (1.0, 1.0, 0.0), 0.0))
        begin = self.time
        course = course / np.linalg.norm(course)
        try:
            yield from self._come_to_rest(course, told, None if silent else STOP)
        except _GoesOnError:
            if not silent:
                raise
            raise CalibrationError(
                f"told nothing at {told:.1f} m/s it goes on for {self.time - begin:.1f} s, to beyond its room: "
                f"let its driver or autopilot stop it sooner (ArduPilot: GUID_TIMEOUT), or give a longer --room"
            ) from None
        times, places = self.track.since(last - CRUISE_S)
        return measure_stop(times, places @ course, last, CRUISE_S)

    def _come_to_rest(self, course: Array, told: float, command: VelocityCommand | None) -> Steps[None]:
        """Give a command, or none, until it moves along its course no longer."""
        begin, passed, moves = self.time, 0.0, told
        while passed < REST_S or moves > 0.05 * told:
            if passed > LONGEST_SILENCE_S + told / SLOWEST:
                if moves < 0.3 * told + WOBBLE:  # in gusts it never gets stiller
                    return
                raise _GoesOnError(
                    f"it never came to rest after {told:.1f} m/s: {passed:.0f} s later it still has {moves:.1f} m/s"
                )
            yield from self.say(command)
            passed, moves = self.time - begin, float(self.track.velocity(self.time - REST_S) @ course)

    def _align(self, velocity: Array) -> Steps[None]:
        """Let a rover turn on the spot to where it is to go."""
        begin = self.time
        while self.kind == "rover":
            off = _turned(math.atan2(velocity[1], velocity[0]) - self.track.last.heading)
            if abs(off) < 0.03:
                return
            if self.time - begin > OBEYS_S + 10.0:
                raise CalibrationError(f"it does not turn: told to turn left by {off:.1f} rad it did not get there")
            yield from self.say(VelocityCommand(np.zeros(3), min(max(_AIM * off, -1.0), 1.0)))

    def _speed_up(self, velocity: Array, told: float) -> Steps[None]:
        """Go on until the speed is steady."""
        begin, half = self.time, 0.5 * CRUISE_S
        while True:
            yield from self.say(self.drive(velocity))
            passed = self.time - begin
            speed = float(np.linalg.norm(self.track.velocity(self.time - half)))
            if passed > OBEYS_S and speed < 0.2 * told:
                raise CalibrationError(
                    f"it does not obey: told {told:.1f} m/s for {passed:.0f} s it moves at {speed:.1f} m/s; it must be "
                    f"armed, in the mode that takes velocity commands{FLYING[self.kind]}"
                )
            before = float(np.linalg.norm(self.track.velocity(self.time - CRUISE_S, self.time - half)))
            steady = abs(speed - before) < 0.02 * told + 5.0 * self.track.noise
            if passed > SPEED_UP_S + CRUISE_S and steady and speed > REACHED * told - WOBBLE:
                return
            if passed > OBEYS_S + CRUISE_S + told / SLOWEST:
                if speed > REACHED * told - WOBBLE:  # in gusts it never gets steadier
                    return
                raise CalibrationError(
                    f"it does not keep {told:.2f} m/s: it moves at {speed:.2f} m/s; "
                    f"look at its own speed limit, or give --speed {0.95 * speed:.1f}"
                )

    def _check_twist(self, course: Array) -> None:
        """Compare the velocities that odometry tells with its places."""
        told = self.track.told(self.time - CRUISE_S)
        off = float(np.linalg.norm((told - course)[:2]))
        if off > 0.3 * float(np.linalg.norm(course)) + 5.0 * self.track.noise + _CORRECTIONS[self.kind]:
            raise CalibrationError(
                f"odometry contradicts itself: its places move by {_pair(course)} m/s, its twist says {_pair(told)} in "
                "the same frame; twist must be in the body's frame, pose in the world's"
            )

    def turn_rate(self) -> Steps[float]:
        """Turn a rover on the spot, faster and faster; return the fastest that it turned as it was told, rad/s."""
        fastest = 0.0
        for told in TURNS:
            begin, turned, before = self.time, 0.0, self.track.last.heading
            while self.time - begin < 2.0:
                yield from self.say(VelocityCommand(np.zeros(3), told))
                if self.time - begin > 1.0:
                    turned += _turned(self.track.last.heading - before)
                before = self.track.last.heading
            fastest = max(fastest, min(turned / 1.0, told))
            if turned < 0.9 * told:
                break
        if fastest < 0.1:
            raise CalibrationError(f"it does not turn: told {TURNS[0]:g} rad/s it turned at {fastest:.2f} rad/s")
        return fastest


def _turned(angle: float) -> float:
    """Return an angle within half a turn, rad."""
    return math.remainder(angle, 2.0 * math.pi)


def _pair(velocity: Array) -> str:
    return f"({velocity[0]:.1f}, {velocity[1]:.1f})"
