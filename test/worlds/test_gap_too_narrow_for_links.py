"""Two linked rovers meet an unmapped wall with a gap straight ahead and a wide door beside it."""

import math

import pytest
import shapely
from experiments.line_of_sight import crossing_time, world

GAP = 0.7  # m; a rover fits through it, but cannot certify a line of sight in it
STARTS = {"r0": 0.0, "r1": -1.4}  # m east


def wall_with_gap_and_door() -> dict:
    walls = [shapely.box(1.9, south, 2.1, north) for south, north in ((-6, -GAP / 2), (GAP / 2, 1.6), (3.4, 6))]
    return world(walls, {"like": "rover", "scanner": {}}, {}, 60.0) | {
        "robots": [{"name": name, "vehicle": "seeing", "position_m": [x, 0]} for name, x in STARTS.items()],
        "mission": {"behaviour": "go_to", "goals_m": {name: [x + 5, 0] for name, x in STARTS.items()}},
    }


@pytest.mark.slow
def test_they_take_the_door() -> None:
    assert math.isfinite(crossing_time(wall_with_gap_and_door()))


@pytest.mark.slow
@pytest.mark.release
def test_they_jam_in_the_gap_if_their_paths_ignore_the_link(monkeypatch) -> None:
    monkeypatch.setattr("swarm_consensus.scanners.mapper._link_width", lambda _: 0.0)
    assert math.isinf(crossing_time(wall_with_gap_and_door()))
