"""The fit bounds the stopping distance tightly from above, and rejects inconsistent measurements."""

from __future__ import annotations

import math

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from swarm_consensus.vehicles.calibration.fit import (
    CAUTION,
    SHARPEST,
    CalibrationError,
    Data,
    Stop,
    fit_command_timeout,
    fit_stops,
    measure_stop,
    rounded,
)

# Speeds, m/s, and stopping distances, m, of ArduCopter 4.7 SITL, two per commanded speed: with default parameters, and
# with PSC_JERK_XY 20 and WPNAV_ACCEL 500.
SPEEDS = (0.48, 0.52, 0.99, 1.03, 1.99, 2.04, 3.02, 3.06)
DEFAULT = tuple(zip(SPEEDS, (0.31, 0.31, 0.70, 0.72, 1.70, 1.72, 3.06, 3.12), strict=True))
SNAPPY = tuple(zip(SPEEDS, (0.20, 0.22, 0.47, 0.50, 1.07, 1.09, 1.84, 1.88), strict=True))
SILENT, TOLD = Stop(3.03, 11.98, 0.0), Stop(3.02, 3.06, 0.0)  # with a timeout of 3 s


def exact(*pairs: tuple[float, float]) -> list[Stop]:
    return [Stop(speed, distance, 0.0) for speed, distance in pairs]


@pytest.mark.parametrize("flown", [DEFAULT, SNAPPY])
def test_stops_of_an_autopilot_are_never_longer_than_written(flown: tuple[tuple[float, float], ...]) -> None:
    lag, braking = fit_stops([exact(*flown[2:4]), exact(*flown[4:6]), exact(*flown[6:8])])
    for speed, distance in flown:  # includes the stops from 0.5 m/s, which were not fitted
        written = lag * speed + speed * speed / (2.0 * braking)
        assert distance <= written <= 1.25 * distance + 0.05


def test_a_line_through_two_stops_underestimates_slow_stops() -> None:
    (slow, short), (fast, long) = DEFAULT[2], DEFAULT[6]
    slope = (long / fast - short / slow) / (fast - slow)
    lag = short / slow - slope * slow
    speed, distance = DEFAULT[0]
    assert lag * speed + slope * speed * speed < distance


@pytest.mark.slow
@given(
    lag=st.floats(0.05, 0.8),
    braking=st.floats(1.0, 8.0),
    speed=st.floats(0.3, 8.0),
    share=st.floats(0.01, 1.0),
)
def test_the_fit_of_exact_stops_is_a_tight_upper_bound(lag: float, braking: float, speed: float, share: float) -> None:
    def distance(v: float) -> float:
        return lag * v + v * v / (2.0 * braking)

    found, sharp = fit_stops([exact((v, distance(v))) for v in (speed / 3.0, speed * 2.0 / 3.0, speed)])
    v = share * speed
    written = found * v + v * v / (2.0 * sharp)
    # at most a twelfth of the top-speed distance more: the line starts at the slowest stop's value
    assert distance(v) <= written <= CAUTION * (distance(v) + distance(speed) / 12.0) + 1e-9


def test_a_body_without_inertia_has_no_stopping_distance() -> None:
    assert fit_stops([exact((1.0, 0.0)), exact((3.0, 0.0))]) == (0.0, SHARPEST)


def test_inconsistent_stops_are_reported() -> None:
    with pytest.raises(CalibrationError, match=r"two stops from 3.0 m/s .* 3.06 m and 7.00 m; calibrate again"):
        fit_stops([exact(DEFAULT[2]), exact((3.0, 3.06), (3.0, 7.0))])


def test_command_timeout_follows_from_the_extra_distance() -> None:
    found = fit_command_timeout(SILENT, [exact(DEFAULT[2]), [TOLD]], 0.05)
    assert found == pytest.approx((11.98 - 3.06 * 3.03 / 3.02) / 3.03 + 0.05)


def places(distance: float, noise: float = 0.0, rate: int = 20) -> tuple[np.ndarray, np.ndarray]:
    """Move at 2 m/s until t = 0, then decelerate uniformly over `distance`."""
    times = np.arange(-40, 81) / rate
    moving = np.minimum(np.maximum(times, 0.0), distance)  # 2 t - t^2 / way, at rest from t = way on
    along = np.where(times < 0.0, 2.0 * times, 2.0 * moving - moving * moving / distance)
    return times, along + np.random.default_rng(1).normal(0.0, noise, len(times)) + 100.0


def test_a_stop_is_measured_from_the_command_to_the_farthest_point() -> None:
    stop = measure_stop(*places(1.5), commanded_at=0.0, cruise=1.5)
    assert stop.speed == pytest.approx(2.0)
    assert stop.distance == pytest.approx(1.5, abs=1e-6)
    assert stop.uncertainty == pytest.approx(0.0, abs=1e-6)


def test_noise_is_added_to_the_stopping_distance() -> None:
    stop = measure_stop(*places(1.5, noise=0.03), commanded_at=0.0, cruise=1.5)
    assert stop.distance + stop.uncertainty > 1.5
    assert 0.01 < stop.uncertainty < 0.1


def test_too_few_samples_and_a_wrong_direction_are_reported() -> None:
    times, along = places(1.5)
    with pytest.raises(CalibrationError, match="increase the odometry rate"):
        measure_stop(times[::10], along[::10], 0.0, 1.5)
    with pytest.raises(CalibrationError, match="did not move along its course"):
        measure_stop(times, -along, 0.0, 1.5)


@pytest.mark.slow
@given(st.floats(0.0, 5.0), st.floats(0.1, SHARPEST), st.floats(0.0, 5.0), st.floats(0.05, 10.0))
def test_rounding_is_never_optimistic(lag: float, braking: float, silence: float, tracking: float) -> None:
    data = Data(1.0, lag, braking, silence, tracking)
    plain = rounded(data)
    assert plain.lag >= lag - 1e-9
    assert plain.braking <= braking
    assert plain.silence >= silence - 1e-9
    assert plain.tracking >= tracking - 1e-9
    assert math.isclose(plain.lag, lag, abs_tol=0.0101)
