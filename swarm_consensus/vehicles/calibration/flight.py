"""The flight, or drive, that measures a vehicle: a state machine without a clock, written as a sequence.

It stops from a third, two thirds and all of the top speed, ahead and back; falls silent at speed; and zigzags at full
speed. Between runs it comes back to where it began.
"""

from __future__ import annotations

from collections.abc import Callable, Generator
from dataclasses import dataclass, replace

from swarm_consensus.robot.state import VelocityCommand
from swarm_consensus.vehicles.calibration.fit import (
    LONGEST_SILENCE_S,
    CalibrationError,
    Data,
    Stop,
    fit_silence,
    fit_stops,
    fit_tracking,
    rounded,
)
from swarm_consensus.vehicles.calibration.pilot import SLOWEST, CalibrationPilot, Heard, Kind, Steps
from swarm_consensus.vehicles.calibration.track import Reading
from swarm_consensus.vehicles.calibration.zigzag import zigzag

SHARES = (1.0 / 3.0, 2.0 / 3.0, 1.0)  # of the top speed, from which it stops
TRACKING = 0.2  # of the way to rest from top speed: less makes robots slow, more keeps them far apart
TURNING = 0.55  # likewise of a rover, of that way and its lookahead: it has to turn before it goes elsewhere
LEAST_TRACKING = 0.05  # m
RUN_UP = 1.3  # of the run ahead: the run back may take longer to become steady, and there is little room behind
LEAST_SILENCE = 0.3  # s, and
HARDEST_BRAKING = 8.0  # m/s^2, written for a multirotor: its driver can guarantee no better
TRIES = 3  # zigzags, each with a wider bound


@dataclass(frozen=True, slots=True)
class Ended:
    """It is over, and the vehicle was told to stop for long enough."""

    data: Data | None  # None: it was given up
    words: str = ""  # why


class Flight:
    """Measures one vehicle.

    Parameters
    ----------
    kind
        ``multirotor``, which hovers at the height at which it is to fly, or ``rover``.
    speed
        Top speed for which the data are to hold, m/s.
    room
        Length of the free strip, m, see `swarm_consensus.vehicles.calibration.room.Room`.
    radius
        Of the ball about its centre that holds its body, m.
    period
        Between two steps, s.
    """

    def __init__(self, kind: Kind, speed: float, room: float, radius: float, period: float = 0.05) -> None:
        self._pilot = CalibrationPilot(kind, speed, room, radius)
        self._period = period
        self._ended: Ended | None = None
        self.doing = "waits for odometry"  # for people
        self._stops = False  # for good
        self._steps = self._fly()
        next(self._steps)

    def step(self, time: float, reading: Reading | None) -> VelocityCommand | Ended | None:
        """Go on by one period.

        Parameters
        ----------
        time
            Of a clock that never jumps, s.
        reading
            The newest odometry, None if none came since the last step.

        Returns
        -------
        Command, Ended or None
            What to tell the vehicle; None: say nothing.
        """
        return self._go(lambda: self._steps.send((time, reading)))

    def abort(self, words: str) -> None:
        """Give up; further steps tell the vehicle to stop until it rests, and then that it is over."""
        if self._stops:  # for another reason, or since all is measured
            return
        self._go(lambda: self._steps.throw(CalibrationError(words)))

    def _go(self, on: Callable[[], VelocityCommand | None]) -> VelocityCommand | Ended | None:
        if self._ended is None:
            try:
                return on()
            except StopIteration as end:
                self._ended = end.value
        return self._ended

    def _fly(self) -> Generator[VelocityCommand | None, Heard, Ended]:
        data, words = None, ""
        try:
            yield from self._pilot.stand()
            data = yield from self._measure()
        except CalibrationError as error:
            words = str(error)
        self.doing, self._stops = "stops", True
        yield from self._pilot.rest(LONGEST_SILENCE_S + self._pilot.speed / SLOWEST)
        return Ended(data, words)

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
        silence = yield from self._fall_silent(stops)
        if pilot.kind == "multirotor":
            silence, braking = max(silence, LEAST_SILENCE), min(braking, HARDEST_BRAKING)
        measured = Data(speed, lag, braking, silence, 0.0, speed / yaw_rate if yaw_rate else 0.0, yaw_rate)
        yield from self._go_home()
        return (yield from self._follow(measured))

    def _stop_twice(self, speed: float) -> Steps[list[Stop]]:
        """Stop from a speed, ahead and on the way back, so that one is with the wind."""
        pilot = self._pilot
        assert pilot.room is not None
        self.doing = f"stops from {speed:.1f} m/s"
        yield from self._go_home()
        ahead = yield from pilot.run(pilot.room.along * speed)
        pilot.lasting = (1.2 * ahead.way / speed, speed)
        far = float((pilot.track.last.position - pilot.room.start) @ pilot.room.along)
        yield from pilot.go_to(pilot.room.at(min(RUN_UP * far + 0.3, pilot.room.ahead - 0.5)), self._gentle)
        back = yield from pilot.run(-pilot.room.along * speed)
        pilot.lasting = (max(ahead.way, back.way) / speed, speed)
        return [ahead, back]

    def _fall_silent(self, stops: list[list[Stop]]) -> Steps[float]:
        """Say nothing at a third of the speed, to see that it stops at all, and at all of it; return `fit_silence`."""
        pilot = self._pilot
        assert pilot.room is not None
        for speed in (SHARES[0] * pilot.speed, pilot.speed):
            self.doing = f"goes on without a command at {speed:.1f} m/s"
            yield from self._go_home()
            silent = yield from pilot.run(pilot.room.along * speed, silent=True)
        return fit_silence(silent, stops, self._period)

    def _follow(self, data: Data) -> Steps[Data]:
        """Zigzag with what was measured until the body keeps within the bound that is to be written."""
        pilot = self._pilot
        way = data.stopping(data.speed)
        bound = TRACKING * way if pilot.kind == "multirotor" else TURNING * (way + data.lookahead)
        tracking = max(LEAST_TRACKING, bound)
        for _ in range(TRIES):
            data = rounded(replace(data, tracking=tracking))
            self.doing = f"zigzags at {data.speed:.1f} m/s"
            strayed = yield from zigzag(pilot, data, self._period)
            yield from self._go_home()
            needs = fit_tracking(strayed, pilot.track.noise)
            if needs <= data.tracking:
                return data
            tracking = 1.3 * needs
        raise CalibrationError(
            f"it strays by {strayed:.1f} m with a bound of {data.tracking:.1f} m: too much wind, or late odometry"
        )

    def _go_home(self) -> Steps[None]:
        assert self._pilot.room is not None
        yield from self._pilot.go_to(self._pilot.room.start, self._gentle)

    @property
    def _gentle(self) -> float:
        """A speed from which it was seen to stop, m/s."""
        return min(max(SHARES[0] * self._pilot.speed, 0.9 * self._pilot.lasting[1]), SHARES[1] * self._pilot.speed)
