"""Ground-truth speed of flocking and coverage in small worlds without obstacles."""

from __future__ import annotations

import numpy as np
import pytest
from scipy.spatial import cKDTree
from tracks import tracks

from swarm_consensus.evaluation.coverage import covered
from swarm_consensus.scenario.reading.loading import parse

SEEDS = (0, 1, 2)

MEADOW = """
file_version: 1
name: meadow
bounds_m: [[-16, -5], [6, 5]]
radio: {range_m: 9, loss: 0.1, delay_s: 0.05}
robots:
  - group: r
    vehicle: KIND
    count: 9
    spawn: {polygon_m: [[-15, -2.5], [-11, -2.5], [-11, 2.5], [-15, 2.5]], spacing_m: 0.8}
mission: {behaviour: flocking, goal_m: [2, 0], spacing_m: 1.2 CRUISE}
duration_s: 24
"""


@pytest.mark.release
@pytest.mark.parametrize(
    ("kind", "cruise", "speed"), [("multirotor", "", 1.0), ("rover", "", 0.6), ("multirotor", ", cruise_m_s: 0.5", 0.5)]
)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_flock_travels_at_its_speed_and_stays_a_lattice(kind: str, cruise: str, speed: float, seed: int) -> None:
    seen = tracks(parse(MEADOW.replace("KIND", kind).replace(" CRUISE", cruise), "meadow"), seed)
    places = np.array(seen.places)[:, :, :2]
    left = np.linalg.norm(places.mean(axis=1) - [2.0, 0.0], axis=1)
    # the flock is under way by tick 100 (5 s)
    begin, end = 100, min(int((left < 4.0).argmax()) or len(left), len(left) - 1)
    assert (left[begin] - left[end]) / (end - begin) * 20 == pytest.approx(speed, rel=0.05)
    for flock in places[begin:end:20]:
        nearest = cKDTree(flock).query(flock, k=2)[0][:, 1]
        assert 0.9 < nearest.mean() < 1.5  # spacing 1.2 m
        assert np.linalg.norm(flock - flock.mean(axis=0), axis=1).max() < 4.0  # at the start 3.2 m at most


FIELD = """
file_version: 1
name: field
bounds_m: [[-10, -7], [10, 7]]
radio: {range_m: 24, loss: 0.1, delay_s: 0.05}
robots:
  - group: r
    vehicle: rover
    count: 16
    spawn: {polygon_m: [[-9.4, -6.4], [-5, -6.4], [-5, -2], [-9.4, -2]], spacing_m: 0.75}
mission: {behaviour: coverage}
control: {rate_hz: 10}
duration_s: 35
"""


@pytest.mark.release
@pytest.mark.parametrize("seed", SEEDS)
def test_all_robots_start_towards_their_coverage_cells_immediately(seed: int) -> None:
    scenario = parse(FIELD, "field")
    places = np.array(tracks(scenario, seed).places)
    away = np.linalg.norm(places - places[0], axis=2)
    assert away[20].min(initial=9.0, where=away[-1] > 2.0) > 0.3  # m after 2 s, for all robots with a distant target
    found = covered(scenario, places[-1], np.ones(16, dtype=bool))
    assert found is not None
    assert found.rms < 1.9  # m; squares of 280 / 16 m^2 have sqrt(17.5 / 6) = 1.71
