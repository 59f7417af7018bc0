"""A robot never depends on a lease, or an answer of a door, that it cannot obtain where it is."""

import json
import math
from functools import partial
from itertools import groupby
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest
from support.zoned_world import zone
from two_halls import box, halls, judged, report, until

from swarm_consensus import Simulation
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.motion.planning.zone_costs import ZoneLayout
from swarm_consensus.rovers.checks.dead_spots import dead_spot_warnings
from swarm_consensus.safety.config import Zone
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.zones.approach import ZoneApproach
from swarm_consensus.systems.zones.component import ZonesComponent
from swarm_consensus.systems.zones.coverage import ZoneCoverage, beyond_coverage
from swarm_consensus.systems.zones.crossing import place_to_wait
from swarm_consensus.systems.zones.doors import DoorClient, DoorResult
from swarm_consensus.systems.zones.status import ZoneStatus

HALL, STORE = [5.2, 6], [9, 6]  # access points; the first reaches the door, but not the room behind it


def store(*access_points: list[float], **keys: Any) -> dict[str, Any]:
    """A cart fetches a load from behind a door."""
    cart = {"kind": "rover", "like": "jackal", "speed_m_s": 0.85, "localisation_m": [0.05, 0]}
    walls = [zone("", 5.9, -4, 6.1, -0.8), zone("", 5.9, 0.8, 6.1, 7)]
    return {
        "file_version": 1,
        "name": "store",
        "bounds_m": [[0, -4], [11, 7]],
        "radio": {"range_m": 30, "walls": "block", "access_points_m": list(access_points)},
        "vehicles": {"cart": cart | {"scanner": {"range_m": 6}}},
        "control": {"separation": "scanner", "rate_hz": 10},
        "obstacles": [{"polygon_m": wall["polygon_m"]} for wall in walls],
        "zones": [zone("store", 5.9, -0.8, 6.1, 0.8, door=True)],
        "robots": [
            {"name": "server", "vehicle": "rover", "position_m": [1, 6]},
            {"name": "cart", "vehicle": "cart", "position_m": [3, 0]},
        ],
        "mission": {"behaviour": "tasks", "base": "server"},
        "agreement": {"voters": ["server"]},
        "tasks": [{"name": "order", "stops": [{"at_m": [9, 0], "stay_s": 8}, {"at_m": [3.5, 0]}]}],
        "duration_s": 100,
    } | keys


def deliver(world: dict[str, Any]) -> list[Any]:
    """Return the zones' reports until the order is done."""
    reports = []
    with Simulation(world, physics="kinematic") as simulation:
        while not any(task.state == "done" for task in simulation.tasks()):
            state = simulation.step()
            assert not simulation.done, (state.positions[1], state.status[1].text)
            reports += [each for status in state.status for each in status.reports if isinstance(each, ZoneStatus)]
        assert judged(simulation)["entries"] == {"store": 2}
    return reports


@pytest.mark.slow
def test_a_robot_keeps_the_door_for_its_way_back_and_nobody_reports_it_lost() -> None:
    reports = deliver(store(HALL))
    assert any(report.held for report in reports)
    assert not any(report.lost_holders or report.shut for report in reports)


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("is_in_line", [False, True])
def test_a_robot_asks_for_a_door_in_a_dead_spot_from_where_it_has_contact(
    is_in_line: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    def face_door_out_of_contact(approach: ZoneApproach, *_: object) -> None:
        is_returning = approach._robot.components.find(ZonesComponent)._coverage.place is not None
        approach.facing = np.array([1.0, 0.0]) if is_returning else None

    if is_in_line:
        monkeypatch.setattr(ZoneApproach, "_face_door", face_door_out_of_contact)
    world = store([0.5, 4], tasks=[{"name": "order", "stops": [{"at_m": [8, 0]}, {"at_m": [2, 2]}]}])
    world["radio"]["range_m"] = 3.5
    world["robots"][1]["position_m"] = [1, 3]
    world["bounds_m"] = [[-6, -4], [11, 7]]
    world["robots"][0]["position_m"] = [-1.5, 6]
    deliver(world)


def test_a_robot_that_finds_no_contact_at_the_edge_of_the_coverage_tries_nearer_an_access_point() -> None:
    config = SimpleNamespace(teammates=SimpleNamespace(access_points=((-3.0, 0.0), (9.0, 0.0))), rate=10, max_age=5)
    coverage = ZoneCoverage(config, SimpleNamespace(permitted=frozenset(), shut={}, leases=None))
    places = []
    for tick in range(150):
        context = SimpleNamespace(tick=tick, reference=np.zeros(3), is_unheard=tick > 0)
        coverage.update(context, frozenset([0]), set(), {0})
        places.append(None if coverage.place is None else tuple(coverage.place))
    assert [place for place, _ in groupby(places)] == [None, (0, 0), (-1, 0), (0, 0)]


@pytest.mark.parametrize(("x", "entrance", "seeks"), [(5.0, 2.0, False), (3.2, 2.0, True), (5.0, 8.0, True)])
def test_a_robot_goes_on_to_a_door_with_coverage_until_it_finds_none_there(
    x: float, entrance: float, seeks: bool
) -> None:
    config = SimpleNamespace(teammates=SimpleNamespace(access_points=((0.0, 0.0),)), radio_range=3, rate=10, max_age=5)
    coverage = ZoneCoverage(config, SimpleNamespace(permitted=frozenset(), shut={}, leases=None))
    context = SimpleNamespace(tick=0, reference=np.array((x, 0.0, 0.0)), is_unheard=True)
    coverage.update(context, frozenset([0]), set(), {0}, np.array((entrance, 0.0)))
    assert bool(coverage.sought) is seeks


def test_a_robot_waits_for_a_zone_within_the_coverage() -> None:
    config = SimpleNamespace(teammates=SimpleNamespace(access_points=((-2.0, -3.0),)), radio_range=3.0)
    layout = ZoneLayout((Zone("door", tuple(map(tuple, box(-0.1, -0.8, 0.1, 0.8))), capacity=1),), 1.0, 0.4)
    guide, here, entrance = planner_for([], np.array(box(-8, -6, 8, 6), float), 0.4), np.array((-2.0, 2.0)), [-0.5, 0.0]
    arguments = layout, frozenset([0]), here, np.array(entrance), np.zeros((0, 2)), 1.5, guide, True
    assert math.dist(place_to_wait(*arguments), (-2, -3)) > 3.0
    assert math.dist(place_to_wait(*arguments, partial(beyond_coverage, config)), (-2, -3)) < 2.8


@pytest.mark.parametrize("is_unheard", [False, True])
def test_a_robot_that_has_sought_a_zone_gives_up_its_turn_where_it_has_contact(is_unheard: bool) -> None:
    config = SimpleNamespace(teammates=SimpleNamespace(access_points=()), rate=10, max_age=5)
    coverage = ZoneCoverage(config, SimpleNamespace(permitted=frozenset(), shut={}, leases=None))
    coverage.update(SimpleNamespace(tick=0, is_unheard=True), frozenset([0]), set(), {0})
    coverage.give_up(SimpleNamespace(is_unheard=is_unheard))
    assert coverage.sought == ({0} if is_unheard else set())


@pytest.mark.slow
def test_a_robot_that_waits_for_a_dock_returns_into_contact() -> None:
    world = store(zones=[], obstacles=[], tasks=[], duration_s=30)
    world |= {
        "radio": {"range_m": 4, "access_points_m": [[1, 3]]},
        "agreement": {"voters": ["server"], "permits": {}},
        "docks": [{"name": "dock", "position_m": [1, 1], "reach_m": 0.5}],
        "battery": {"capacity_j": 5000, "start": {"cart": 0.06}},
    }
    world["robots"][1] |= {"position_m": [5.5, 3], "heading_rad": 3.14}
    world["vehicles"]["cart"]["scanner"] = {"beams": 180, "rate_hz": 5, "thinnest_m": 0.25, "range_m": 4}
    simulation = Simulation(world, physics="kinematic")
    until(simulation, lambda state: state.time > 0 and state.status[1].errand == "driving to dock")


@pytest.mark.slow
def test_a_robot_that_is_cut_off_reports_no_teammate_as_lost() -> None:
    room = {"name": "room", "polygon_m": box(-1, -5, 5, 5), "capacity": 1}
    simulation = Simulation(halls([[3, 3], [-7, -3], [-7, 4]], [], zones=[room], faults=[{"robot": "r2", "deaf_s": 1}]))
    until(simulation, 8.0)
    assert "r0" in simulation.state.status[2].lost
    assert report(simulation, 2).lost_holders == ()


@pytest.mark.parametrize(("contact", "is_open"), [(5, True), (25, False)])
def test_a_silent_door_counts_as_open_only_if_the_radio_has_failed_too(contact: int, is_open: bool) -> None:
    doors = DoorClient([Zone("gate", (), door=True)], rate=10)
    doors.update(0, is_needed=True, is_granted=True, is_valid=True)
    doors.receive(DoorResult(doors.due()[0].key))
    for doors.tick in range(100):
        doors.assume_open(0, min(contact, doors.tick))
    assert doors.is_open(0) == is_open


def warnings(world: dict[str, Any]) -> str:
    return "\n".join(dead_spot_warnings(parse(json.dumps(world), "store")))


def test_check_names_the_side_of_a_door_without_coverage() -> None:
    assert warnings(store(HALL, STORE)) == ""
    assert "zones[0] ('store') has a side at [7" in warnings(store(HALL))
    assert "keeps it until it is back" in warnings(store(HALL))
    assert "leaves that way stops there" in warnings(store(HALL, control={}))
    assert "every other side" in warnings(store(radio={"range_m": 3, "access_points_m": [[1, 4]]}))


def test_check_names_a_stop_before_which_robots_turn_back() -> None:
    world = store(radio={"range_m": 3, "access_points_m": [[1, 4]]})
    assert "turn back" not in warnings(world)
    world["control"]["unheard_s"] = 15  # 5 s or 4.25 m; the stop is 5.9 m beyond the coverage
    assert "tasks[0].stops[0] is at [9, 0], at least 7 s out of reach" in warnings(world)


def test_check_names_a_station_whose_entrance_has_no_coverage() -> None:
    place = {"name": "belt", "at_m": [2, 2], "heading_rad": 1.57, "approach_m": 1.5}
    world = store(radio={"range_m": 3, "access_points_m": [[1, 4]]}, places=[place], control={})
    assert "places[0] ('belt') is entered from [2, 0.5]" in warnings(world)
