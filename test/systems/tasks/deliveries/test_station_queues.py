"""A robot waits for a station where it holds nobody up, also if it cannot hear the robot that is there."""

import numpy as np
import pytest
from two_halls import box, until

from swarm_consensus import Simulation
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.motion.planning.zone_costs import ZoneLayout, ZoneTraffic
from swarm_consensus.robot.guidance.destination_queue import out_of_the_way
from swarm_consensus.safety.corridor import ApproachCorridor
from swarm_consensus.safety.zones import Zone

CORRIDOR = ApproachCorridor(6.0, 0.0, 0.0, 1.0)
FENCE = np.array(box(-8, -5, 8, 5), float)
WALLS = [np.array(box(1.9, low, 2.1, high), float) for low, high in ((-5, -0.6), (0.6, 5))]
AISLE = ZoneTraffic(ZoneLayout((Zone("aisle", tuple(map(tuple, box(1, -5, 3, 5))), capacity=1),), 1.0, 0.4))


def waits_at(wanted, walls=(), zones=None):
    guide = planner_for(list(walls), FENCE, 0.4)
    return out_of_the_way(CORRIDOR, np.array(wanted, float), np.array((0.8, 0.0)), 2.0, guide, zones).tolist()


def test_a_good_place_is_kept():
    assert waits_at([2, 0]) == [2, 0]


@pytest.mark.parametrize(
    ("wanted", "walls", "zones"),
    [([6, 1.5], (), None), ([2, 0], WALLS, None), ([2, 0], (), AISLE)],
    ids=["beside the docked robot", "in a doorway", "in a zone with a capacity"],
)
def test_a_robot_does_not_wait_where_the_other_cannot_dock_or_leave(wanted, walls, zones):
    assert waits_at(wanted, walls, zones)[0] < 1.0


@pytest.mark.release
def test_robots_take_turns_at_a_station_in_a_dead_spot():
    amr = {"kind": "rover", "footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "localisation_m": [0.05, 0]}
    stops = [{"place": "shelf", "stay_s": 5}]
    world = {
        "file_version": 1,
        "name": "dead_station",
        "bounds_m": [[0, 0], [14, 8]],
        "obstacles": [{"polygon_m": box(13, 3.5, 14, 4.5)}, {"polygon_m": box(0, 7.8, 14, 8)}],
        "places": [{"name": "shelf", "at_m": [12.35, 4], "heading_rad": 0, "within_m": 0.05, "approach_m": 1}],
        "vehicles": {"amr": amr | {"scanner": {"range_m": 12, "beams": 360}}},
        "robots": [{"name": name, "vehicle": "amr", "position_m": at} for name, at in (("a", [5, 4]), ("b", [1, 4]))],
        "radio": {"range_m": 6, "access_points_m": [[2, 4]]},
        "control": {"rate_hz": 10, "separation": "scanner"},
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [{"name": name, "robots": [name], "stops": stops} for name in "ab"],
        "expect": {"contacts": 0},
        "duration_s": 110,
    }
    sim = Simulation(world)
    until(sim, lambda state: state.positions[0, 0] > 12.3)
    until(sim, lambda state: state.positions[0, 0] < 11.5)
    assert np.hypot(*(sim.state.positions[1, :2] - [11.35, 4])) > 1.74  # their separation, from the entrance
    until(sim, lambda _: [row.state for row in sim.tasks()] == ["done", "done"])
    assert all(each.held for each in sim.verdict().expectations)
