"""A fast rover keeps its speed at corners, avoids slow shortcuts, and enters a station without a stop."""

import numpy as np
import pytest

from swarm_consensus import Simulation
from swarm_consensus.safety.vehicle import LEASH
from swarm_consensus.scenario.reading.find import find_world
from swarm_consensus.scenario.syntax.text import read

AMR = {"kind": "rover", "footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "localisation_m": [0.05, 0]}


def box(west, south, east, north):
    return {"polygon_m": [[west, south], [east, south], [east, north], [west, north]]}


def drive(start, heading, place, obstacles, is_over):
    """Return the positions and speeds of a rover on its way to a place, until `is_over` holds of its position."""
    world = {
        "file_version": 1,
        "name": "fluent",
        "bounds_m": [[0, 0], [16, 16]],
        "obstacles": obstacles,
        "places": [{"name": "goal", **place}],
        "vehicles": {"amr": AMR},
        "robots": [{"name": "a", "vehicle": "amr", "position_m": start, "heading_rad": heading}],
        "radio": {"range_m": 30},
        "control": {"rate_hz": 10},
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [{"name": "trip", "stops": [{"place": "goal"}]}],
        "duration_s": 30,
    }
    positions, speeds = [], []
    with Simulation(world, physics="kinematic") as sim:
        while not positions or not is_over(positions[-1]):
            assert not sim.done
            state = sim.step()
            positions.append(state.positions[0, :2])
            speeds.append(np.linalg.norm(state.velocities[0]))
    return np.array(positions), np.array(speeds)


@pytest.mark.slow
def test_a_rover_keeps_half_its_speed_around_a_corner():
    positions, speeds = drive([2, 3], 0, {"at_m": [9, 13]}, [box(0, 4, 8, 16)], lambda at: at[1] > 7)
    assert speeds[positions[:, 0] > 5].min() > 0.6


@pytest.mark.slow
@pytest.mark.parametrize(("end", "takes_it"), [(3.6, False), (14, True)], ids=["a pillar", "a long wall"])
def test_a_rectangle_takes_a_narrow_passage_only_if_that_saves_time(end, takes_it):
    """The passage is 1.1 m wide and 1 m long. It costs about 6 s, or 7 m at full speed."""
    walls = [box(7, 0, 8, 1.5), box(7, 2.6, 8, end)]
    positions, _ = drive([3, 2.05], 0, {"at_m": [12, 2.05]}, walls, lambda at: at[0] > 6)
    assert (abs(positions[-1, 1] - 2.05) < 0.5) == takes_it


@pytest.mark.slow
@pytest.mark.parametrize(
    "start", [[7, 8], [8, 11], [11, 4], [14, 12]], ids=["ahead", "at a slant", "from the side", "from behind"]
)
def test_a_rover_enters_a_corridor_without_a_stop(start):
    station = {"at_m": [13, 8], "heading_rad": 0, "within_m": 0.05, "approach_m": 1}
    heading = float(np.arctan2(8 - start[1], 12 - start[0]))
    positions, speeds = drive(
        start, heading, station, [box(13.7, 7.5, 15, 8.5)], lambda at: at[0] > 12.5 and abs(at[1] - 8) < 0.2
    )
    assert speeds[np.hypot(*(positions - [12, 8]).T) < 2].min() > 0.1


@pytest.mark.slow
def test_a_rover_that_turns_round_behind_a_station_stays_within_the_leash_of_its_line():
    world, _ = read(find_world("pilot").read_text(encoding="utf-8"), "pilot")
    world["robots"] = [{"name": "a", "vehicle": "amr", "position_m": [33, 5]}]
    world["tasks"] = [{"name": "trip", "stops": [{"place": "out_a"}, {"at_m": [28, 5]}]}]
    del world["agreement"]["computers"], world["expect"]
    aside = []
    with Simulation(world, physics="kinematic", duration=40) as sim:
        while (state := sim.step()).positions[0, 0] > 32.5:
            assert not sim.done
            aside.append(abs(state.positions[0, 1] - 5))
    assert max(aside) < LEASH * 0.35  # the rover's tracking error bound
