"""Localisation errors: drift, jumps, latency and dropouts have the configured size, rate and bounds."""

from __future__ import annotations

import numpy as np
import pytest

from swarm_consensus.scenario import Sensors
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.simulation.sensors import FARTHEST, Localiser, errs
from swarm_consensus.utilities.arrays import Array, length

RATE, COUNT = 20, 200


def truth(x: float = 0.0) -> Truth:
    level = np.tile([0.0, 0.0, 0.0, 1.0], (COUNT, 1))
    return Truth(np.full((COUNT, 3), x), level, np.zeros((COUNT, 3)), np.zeros((COUNT, 3)))


def seen(sensors: Sensors, seconds: float) -> tuple[Array, Array]:
    """Return the estimated positions of robots at the origin, (t, n, 3), and the dropout mask, (t, n)."""
    localiser = Localiser([sensors] * COUNT, np.random.default_rng(0), RATE)
    told = [localiser.see(truth()) for _ in range(round(seconds * RATE))]
    return np.array([place.position for place, _ in told]), np.array([silent for _, silent in told])


def test_white_noise_alone_is_no_error_of_a_localiser() -> None:
    assert not errs(Sensors(position_std_m=0.1))
    assert errs(Sensors(delay_s=0.1))


@pytest.mark.slow
def test_drift_has_the_configured_deviation_time_constant_and_bound() -> None:
    places, _ = seen(Sensors(drift_std_m=0.5, drift_s=2.0), 20.0)
    assert length(places).max() <= FARTHEST * 0.5 + 1e-12
    assert places.std() == pytest.approx(0.5, rel=0.1)  # slightly less, because of the truncation
    later = (places[:-40] * places[40:]).mean() / places.var()
    assert later == pytest.approx(np.exp(-1.0), abs=0.1)  # after drift_s


@pytest.mark.slow
def test_jumps_have_the_configured_bound_and_rate() -> None:
    places, _ = seen(Sensors(jump_m=0.4, jump_every_s=2.0), 20.0)
    jumps = length(np.diff(places, axis=0))
    assert 0.3 < jumps.max() <= 0.4
    assert np.count_nonzero(jumps) / (COUNT * 20.0) == pytest.approx(0.5, rel=0.1)


def test_delay_returns_an_earlier_position() -> None:
    localiser = Localiser([Sensors(delay_s=0.2)] * COUNT, np.random.default_rng(0), RATE)
    told = [localiser.see(truth(0.1 * tick))[0].position[0, 0] for tick in range(10)]
    assert told == pytest.approx([0.0] * 4 + [0.1 * tick for tick in range(6)])


@pytest.mark.release
def test_dropouts_have_the_configured_duration_and_rate() -> None:
    _, silent = seen(Sensors(gap_s=0.5, gap_every_s=4.0), 60.0)
    lengths = np.diff(np.flatnonzero(np.diff(np.pad(silent[:, 0].astype(int), 1))))[::2]
    assert set(lengths[:-1].tolist()) == {10}
    assert silent.mean() == pytest.approx(0.5 / 4.5, rel=0.1)
