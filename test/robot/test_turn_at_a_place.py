"""A drone turns to the heading of a place."""

from __future__ import annotations

import pytest
from small_world import small_world

from swarm_consensus import Simulation


@pytest.mark.slow
def test_drone_goes_on_turning_while_it_announces_a_stop() -> None:
    """Half a turn takes over 4 s at its 0.75 rad/s, and a drone that stands announces a stop well before that."""
    world = small_world(
        robots=[
            {"name": "a", "vehicle": "copter_450", "position_m": [0, 0, 2]},
            {"name": "b", "vehicle": "copter_450", "position_m": [-6, 0, 2]},
        ],
        altitude_m=[0.5, 4],
        places=[{"name": "mast", "at_m": [0.5, 0], "heading_rad": 3.0}],
        mission={"behaviour": "tasks"},
        agreement={},
        tasks=[{"name": "look", "robots": ["a"], "stops": [{"place": "mast"}]}],
        expect={"tasks_done": 1},
        duration_s=16,
    )
    assert Simulation(world, physics="kinematic").run()
