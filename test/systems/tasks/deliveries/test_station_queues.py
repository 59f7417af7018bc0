"""A robot waits for a station where it holds nobody up, also if it cannot hear the robot that is there."""

import numpy as np
import pytest
import shapely
from scanning_fleet import scanning
from two_halls import box, until

from swarm_consensus import Simulation
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.motion.planning.zone_costs import ZoneLayout, ZoneTraffic
from swarm_consensus.rovers.destination_queue import is_in_corridor
from swarm_consensus.rovers.waiting_place import waiting_place
from swarm_consensus.safety.config import Zone
from swarm_consensus.safety.settings.corridor import ApproachCorridor

CORRIDOR = ApproachCorridor(6.0, 0.0, 0.0, 1.0)
FENCE = np.array(box(-8, -5, 8, 5), float)
WALLS = [np.array(box(1.9, low, 2.1, high), float) for low, high in ((-5, -0.6), (0.6, 5))]
AISLE = ZoneTraffic(ZoneLayout((Zone("aisle", tuple(map(tuple, box(1, -5, 3, 5))), capacity=1),), 1.0, 0.4))


def waits_at(way_out=((5, 0), (-6, 0)), rank=0, walls=(), zones=None):
    """For a separation of 2 m, a robot passes another at full speed from 2.8 m."""
    guide = planner_for(list(walls), FENCE, 0.4)
    return waiting_place(CORRIDOR, np.array((-3.0, 0.0)), shapely.LineString(way_out), rank, False, 2.0, guide, zones)


@pytest.mark.parametrize("end", [(-6, 0), (-3, 4), (-3, -4)])
def test_the_first_robot_waits_near_the_entrance_and_beside_the_way_out(end):
    place, way_out = waits_at([(5, 0), end]), shapely.LineString([(5, 0), end])
    assert 2.8 <= np.hypot(*(place - [5, 0])) < 2.8 + 2.0  # no other robot fits in between
    assert way_out.distance(shapely.Point(place)) > 2.0


def test_the_second_robot_waits_farther_away_by_more_than_the_separation():
    first, second = [np.hypot(*(waits_at(rank=rank) - [5, 0])) for rank in (0, 1)]
    assert second - first > 2.0


def test_a_robot_does_not_wait_in_a_doorway_or_in_a_zone_with_a_capacity():
    assert abs(waits_at(walls=WALLS)[0] - 2.0) > 0.8  # half the wall, the clearance, and 0.3 m to turn
    assert not 0.3 < waits_at(zones=AISLE)[0] < 3.7


def test_a_robot_does_not_drive_round_a_rack_in_order_to_wait():
    """The aisle between the racks has the places that are nearest in a straight line."""
    racks = [np.array(box(3, y, 7, y + 0.6), float) for y in (1.6, 4.2)]
    guide, here = planner_for(racks, np.array(box(0, 0, 10, 7), float), 0.4), np.array((4.5, 0.9))
    way_out = shapely.LineString([(8.6, 3), (7.4, 1.2), (4, 1)])
    place = waiting_place(ApproachCorridor(9.1, 3.0, 0.0, 0.5), here, way_out, 1, True, 0.86, guide, None)
    assert guide.distance(here, place) < np.hypot(*(place - here)) + 1.5


def test_a_robot_that_is_in_another_station_does_not_wait_there():
    here, guide = np.array((5.0, 3.4)), planner_for([], FENCE, 0.4)
    own = ApproachCorridor(5.5, 3.4, 0.0, 1.0)
    place = waiting_place(CORRIDOR, here, shapely.LineString([(5, 0), (-6, 0)]), 0, False, 2.0, guide, None, [own])
    assert not is_in_corridor(own, place, 0.7)


@pytest.mark.release
def test_a_robot_that_queues_in_a_dead_spot_returns_into_contact_in_time():
    """Robot r0 has failed in the station."""
    place = {"name": "shelf", "at_m": [8, 0], "heading_rad": 0, "approach_m": 0.8}
    tasks = [{"name": name, "robots": [name], "stops": [{"place": "shelf", "stay_s": 60}]} for name in ("r0", "r1")]
    keys = {"places": [place], "tasks": tasks, "agreement": {"computers": ["server"]}, "duration_s": 70}
    radio, control = {"range_m": 6, "access_points_m": [[-3, 0]]}, {"unheard_s": 45}
    sim = Simulation(scanning([[2, 0], [-5, 0]], (), control, radio=radio, mission={"behaviour": "tasks"}, **keys))
    until(sim, lambda state: state.positions[0, 0] > 7.9)
    sim._engine.switch_off(0)
    until(sim, lambda state: state.positions[1, 0] > 3.5 and state.status[1].text == "waiting for r0")
    until(sim, lambda state: state.positions[1, 0] < 3.0)


def _station_in_a_dead_spot(a, b, access_points):
    amr = {"kind": "rover", "footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "localisation_m": [0.05, 0]}
    stops = [{"place": "shelf", "stay_s": 5}]
    return {
        "file_version": 1,
        "name": "dead_station",
        "bounds_m": [[0, 0], [14, 8]],
        "obstacles": [{"polygon_m": box(13, 3.5, 14, 4.5)}, {"polygon_m": box(0, 7.8, 14, 8)}],
        "places": [{"name": "shelf", "at_m": [12.35, 4], "heading_rad": 0, "within_m": 0.05, "approach_m": 1}],
        "vehicles": {"amr": amr | {"scanner": {"range_m": 12, "beams": 360}}},
        "robots": [{"name": name, "vehicle": "amr", "position_m": at} for name, at in (("a", a), ("b", b))],
        "radio": {"range_m": 6, "access_points_m": access_points},
        "control": {"rate_hz": 10, "separation": "scanner"},
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [{"name": name, "robots": [name], "stops": stops} for name in "ab"],
        "expect": {"contacts": 0},
        "duration_s": 110,
    }


@pytest.mark.release
def test_of_two_robots_that_reach_a_station_in_a_dead_spot_together_the_first_in_the_roster_enters():
    world = _station_in_a_dead_spot([1, 7], [1.5, 1], [[3, 4]])
    world["control"]["unheard_s"] = 300
    world["vehicles"]["amr"]["scanner"] = {"range_m": 5, "beams": 180, "rate_hz": 5}
    sim = Simulation(world)
    until(sim, lambda state: (state.positions[:, 0] > [1.1, 1.6]).all())
    sim._engine.radio_cut = frozenset({0})
    while np.hypot(*(sim.state.positions[0, :2] - [12.35, 4])) > 0.1:
        sim.step()
        assert np.hypot(*np.diff(sim.state.positions[:, :2], axis=0)[0]) > 1.74  # their separation


@pytest.mark.release
def test_robots_take_turns_at_a_station_in_a_dead_spot():
    sim = Simulation(_station_in_a_dead_spot([5, 4], [1, 4], [[2, 4]]))
    until(sim, lambda state: state.positions[0, 0] > 12.3)
    until(sim, lambda state: state.positions[0, 0] < 11.5)
    assert np.hypot(*(sim.state.positions[1, :2] - [11.35, 4])) > 1.74  # their separation, from the entrance
    until(sim, lambda _: [row.state for row in sim.tasks()] == ["done", "done"])
    assert all(each.held for each in sim.verdict().expectations)


@pytest.mark.release
@pytest.mark.xfail(
    reason="A robot queues only behind those whose next stop in the log is the station. The log does not learn of a "
    "stop that was served in a dead spot.",
    raises=AssertionError,
    strict=True,
)
def test_a_robot_waits_for_one_that_has_come_to_the_station_from_another_stop_in_the_dead_spot():
    world = _station_in_a_dead_spot([6, 6], [1, 4], [[2, 4]])
    world["places"].append({"name": "rack", "at_m": [10, 6]})
    world["tasks"][0]["stops"] = [{"place": "rack"}, {"place": "shelf", "stay_s": 20}]
    sim = Simulation(world)
    until(sim, lambda state: state.positions[0, 0] > 12.3)
    while sim.state.positions[0, 0] > 11.5:
        sim.step()
        assert np.hypot(*(sim.state.positions[1, :2] - [11.35, 4])) > 1.74  # their separation, from the entrance
