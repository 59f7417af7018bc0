"""Complete calibrations of simulated vehicles: the data are conservative, and faults are reported."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace

import numpy as np
import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from standin import PERIOD, Body, Traits, calibrate, way_to_rest

from swarm_consensus.robot.messages import STOP, Odometry, VelocityCommand
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.vehicles.calibration.area import minimum_test_area
from swarm_consensus.vehicles.calibration.fit import CAUTION
from swarm_consensus.vehicles.calibration.flight import Ended, Flight
from swarm_consensus.vehicles.calibration.pilot import STOPPING_S
from swarm_consensus.vehicles.calibration.track import Reading, StampClock
from swarm_consensus.vehicles.mavlink.parameters import LATENCY, SHORTEST

COPTER = Traits()  # as ArduCopter with its default parameters


@st.composite
def bodies(draw: st.DrawFn) -> tuple[Traits, float, float]:
    """Draw a body, its top speed, m/s, and its radius, m."""
    kind = draw(st.sampled_from(["multirotor", "rover"]))
    late = draw(st.floats(0.0, 0.8))
    dead = draw(st.floats(0.0, 0.3)) * late
    traits = Traits(
        kind=kind,
        dead=dead,
        lag=late - dead,
        acceleration=draw(st.floats(1.0, 8.0)),
        silence=draw(st.floats(0.1, 1.0)),  # with a timeout below the command period it would not move
        noise=draw(st.sampled_from([0.0, 0.003, 0.01])),
    )
    return traits, draw(st.floats(0.3, 8.0 if kind == "multirotor" else 2.0)), draw(st.floats(0.05, 0.8))


@pytest.mark.release
@settings(max_examples=12, deadline=None, derandomize=True)
@given(bodies(), st.integers(0, 9))
@example((COPTER, 3.0, 0.35), 0)
@example((Traits(dead=0.2, lag=0.6, acceleration=1.0, silence=1.0), 8.0, 0.8), 0)
@example((Traits(kind="rover", dead=0.05, lag=0.1, acceleration=2.0), 0.6, 0.2), 0)
def test_data_are_never_more_optimistic_than_the_body(drawn: tuple[Traits, float, float], seed: int) -> None:
    traits, speed, radius = drawn
    room = (
        1.5 * minimum_test_area(speed, radius, max(traits.lag, 0.7), min(traits.acceleration, 2.5), 1.0) + 10.0 * radius
    )
    body = Body(traits, seed)
    ended = calibrate(body, Flight(traits.kind, speed, room, radius))
    assert ended.data is not None, ended.reason
    data, longest = ended.data, way_to_rest(traits, speed)
    for share in (0.1, 0.5, 0.8, 1.0):  # only the last was flown
        way = way_to_rest(traits, share * speed)
        assert way <= data.stopping(share * speed) + 1e-6
        slack = 0.02 + 20.0 * traits.noise + (share * speed) ** 2 / 16.0 * (data.braking == 8.0)  # capped braking
        assert data.stopping(share * speed) <= 1.1 * CAUTION * (way + longest / 12.0) + slack
    assert traits.silence <= data.silence <= max(traits.silence + 0.15 + 40.0 * traits.noise / speed, 0.3)
    assert (0.0 < data.creep_tracking <= data.tracking) == (traits.kind == "rover")
    assert traits.kind == "rover" or data.silence >= LATENCY + SHORTEST - 1e-9  # what the MAVLink driver accepts


@pytest.mark.release
@pytest.mark.parametrize("seed", range(3))
def test_a_stop_in_gusts_ends_within_stopping_distance_and_tracking_bound(seed: int) -> None:
    traits = replace(COPTER, gust=0.3, noise=0.01)
    ended = calibrate(Body(traits, seed), Flight("multirotor", 3.0, 40.0, 0.35))
    assert ended.data is not None, ended.reason
    body = Body(traits, seed + 100, heading=0.0)
    for speed in (0.5, 1.5, 2.5, 3.0):
        for told in (speed, 0.0):
            before = body.position
            for _ in range(160):
                body.tell(told, 0.0, 0.0, 0.0)
                body.run(PERIOD)
        assert math.dist(body.position, before) <= ended.data.stopping(speed) + ended.data.tracking


@pytest.mark.release
def test_the_vehicle_stays_in_the_test_area_and_returns_to_its_start() -> None:
    body, places = Body(COPTER, heading=0.0), []
    calibrate(body, Flight("multirotor", 3.0, 30.0, 0.35), lambda _: places.append(body.position))
    along, left, height = np.array(places).T
    assert along.min() > -3.0 + 0.35
    assert along.max() < 27.0 - 0.35
    assert abs(left).max() < 5.0 - 0.35
    assert np.ptp(height) < 0.2
    assert math.dist(places[-1], places[0]) < 1.0
    assert 90.0 < body.time < 150.0  # two minutes


@pytest.mark.parametrize(
    ("ages", "dates"),
    [
        ([0.0, -0.05, 0.1], [0.0, 0.05, -0.1]),  # simulated odometry may arrive before its tick of the clock
        ([0.2, 0.3, 0.2], [0.0, -0.1, 0.0]),  # a clock that is behind must not make stops look shorter
    ],
)
def test_odometry_is_dated_by_its_stamps(ages: list[float], dates: list[float]) -> None:
    clock = StampClock()
    assert [clock.measured_at(0.0, age) for age in ages] == pytest.approx(dates)


class Spoilt(Body):
    """A vehicle whose odometry is corrupted by a given function."""

    def __init__(self, traits: Traits, spoil: Callable[[Spoilt, Array, Array], tuple[Array, Array]]) -> None:
        super().__init__(traits)
        self._spoil = spoil

    def sense(self) -> Odometry:
        sound = super().sense()
        place, velocity = self._spoil(self, sound.position, sound.velocity)
        return replace(sound, position=place, velocity=velocity)


def jumps(body: Body, place: Array, velocity: Array) -> tuple[Array, Array]:
    return place + (2.0 if body.time > 30.0 else 0.0), velocity


def twists(_: Body, place: Array, velocity: Array) -> tuple[Array, Array]:
    return place, velocity[[1, 0, 2]]


def sinks(body: Body, place: Array, velocity: Array) -> tuple[Array, Array]:
    return place - [0.0, 0.0, 0.8 * max(0.0, body.time - 20.0)], velocity


def sound(_: Body, place: Array, velocity: Array) -> tuple[Array, Array]:
    return place, velocity


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    ("traits", "spoil", "room", "words"),
    [
        (COPTER, jumps, 30.0, "odometry jumped by 3.5 m within 0.05 s"),
        (COPTER, twists, 30.0, "odometry is inconsistent"),
        (COPTER, sinks, 30.0, "the altitude error is 1.5 m"),
        (replace(COPTER, acceleration=1e-3), sound, 30.0, "commanded 1.0 m/s for 4 s, measured 0.0 m/s"),
        (replace(COPTER, silence=math.inf), sound, 30.0, "commands stopped at 1.0 m/s the vehicle kept moving"),
        (COPTER, sound, 12.0, "would have left the test area of 12 m; use --room"),
        (
            replace(COPTER, silence=0.04),
            sound,
            30.0,
            "the vehicle does not hold",
        ),  # forgets each command before the next one
    ],
)
def test_a_fault_is_reported_and_stops_the_vehicle(
    traits: Traits, spoil: Callable[..., tuple[Array, Array]], room: float, words: str
) -> None:
    body, commands = Spoilt(traits, spoil), []
    ended = calibrate(body, Flight("multirotor", 3.0, room, 0.35), commands.append)
    assert ended.data is None
    assert words in ended.reason
    assert all(command == STOP for command in commands[-round(STOPPING_S / PERIOD) :])
    assert np.linalg.norm(body.velocity) < 0.1


def test_lost_odometry_gives_a_long_stop_command() -> None:
    body, flight = Body(COPTER), Flight("multirotor", 3.0, 30.0, 0.35)
    commands: list[VelocityCommand | Ended | None] = []
    while not commands or not isinstance(commands[-1], Ended):
        reading = Reading(body.time, body.sense()) if body.time < 10.0 else None
        commands.append(flight.step(body.time, reading))
        if isinstance(commands[-1], VelocityCommand):
            body.tell(*commands[-1].linear.tolist(), commands[-1].yaw_rate)
        body.run(PERIOD)
    assert "odometry stopped: no message for 0.5 s" in commands[-1].reason
    assert all(command == STOP for command in commands[-round(10.0 / PERIOD) : -1])


def test_abort_stops_the_vehicle_and_keeps_the_reason() -> None:
    body, flight = Body(COPTER), Flight("multirotor", 3.0, 30.0, 0.35)

    def interrupt(_: VelocityCommand | None) -> None:
        if body.time > 12.0:
            flight.abort("interrupted")  # also while it stops

    ended = calibrate(body, flight, interrupt)
    assert ended == Ended(None, "interrupted")
    assert flight.step(body.time, None) == ended  # it stays over
    assert body.time < 20.0


@pytest.mark.release
@pytest.mark.parametrize(
    ("traits", "speed", "radius"),
    [
        (COPTER, 3.0, 0.35),
        (Traits(dead=0.05, lag=0.25, acceleration=4.0), 0.3, 0.8),
        (Traits(acceleration=4.0), 8.0, 0.5),
        (Traits(kind="rover", dead=0.05, lag=0.2), 1.0, 0.5),
    ],
)
def test_the_minimum_test_area_is_sufficient(traits: Traits, speed: float, radius: float) -> None:
    ended = calibrate(Body(traits), Flight(traits.kind, speed, minimum_test_area(speed, radius), radius))
    assert ended.data is not None, ended.reason
