"""The check rejects unreachable positions, and other settings that would only fail during a run."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest
from test_checks import box, drone, group, rover, scenario

from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.placement import start_gap
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.device import Now
from swarm_consensus.systems.operators.commands import read_request
from swarm_consensus.systems.operators.device import GroundStations

WALL = [box(2, -5, 2.3, 5)]  # from fence to fence
BLOCKED = "walls block every path; move the dock or widen a passage"
PATROL = {"behaviour": "patrol", "points_m": [[-3, 0], [4, 0], [4.99, 4.99]]}
DOCK = {
    "radio": {"range_m": 20},
    "battery": {"capacity_j": 2000, "idle_w": 1},
    "claims": {},
    "docks": [{"name": "east", "position_m": [4, 0]}],
}
OVER = [drone("a", 0, 0, 1), drone("b", 1, 0, 1)]
LONG = """
file_version: 1
name: slow
bounds_m: [[-30, -3], [30, 3]]
radio: {range_m: 80}
robots: [{name: a, vehicle: rover, position_m: [-28, 0]}]
mission: {behaviour: patrol, points_m: [[-28, 0]]}
battery: {capacity_j: 5000, idle_w: 10, motion_j_m: 0, charge_w: 100, start: {a: 0.83}}
claims: {lease_s: 16}
docks: [{name: d, position_m: [28, 0], power_w: 100}]
control: {rate_hz: 5}
expect: {run_dry: 0}
duration_s: 450
"""


def test_unreachable_patrol_points_are_rejected_if_visits_are_expected() -> None:
    expect = {"patrol_within_s": 30}
    wall, corner = check(scenario(mission=PATROL, expect=expect, obstacles=WALL))
    assert "mission.points_m[1] is [4, 0]" in wall
    assert "mission.points_m[2] is [4.99, 4.99]" in corner
    assert check(scenario(mission=PATROL, obstacles=WALL)) == []
    low = scenario(mission=PATROL, expect=expect, obstacles=[box(2, -5, 2.3, 5, 1.0)], robots=OVER)
    assert not any("points_m[1]" in problem for problem in check(low))


def test_a_dock_behind_walls_is_refused() -> None:
    (problem,) = check(scenario(**DOCK, obstacles=WALL))
    assert problem == f"docks[0] is unreachable from the start of robots[0]: {BLOCKED}"
    assert check(scenario(**DOCK, obstacles=[box(2, -5, 2.3, 3)])) == []


def test_robots_that_may_start_on_either_side_of_a_wall_need_a_dock_and_points_on_both() -> None:
    """Otherwise the world would run, but the robot nodes and the report would reject its placed world file."""
    robots = [group("r", polygon=[[0, -2], [4, -2], [4, 2], [0, 2]])]
    problems = check(scenario(**DOCK, obstacles=WALL, robots=robots))
    assert f"docks[0] is unreachable from part of the spawn area of robots[0]: {BLOCKED}" in problems
    expect = {"patrol_within_s": 30}
    problems = check(scenario(mission=PATROL, expect=expect, obstacles=WALL, robots=robots))
    assert [problem.partition(" is")[0] for problem in problems] == [f"mission.points_m[{k}]" for k in range(3)]


def test_more_robots_starting_on_a_dock_than_it_has_slots_are_rejected() -> None:
    crowded = "docks[0] has places: 1, but 2 robots start on it (a, b); increase places or move a robot"
    for places, problems in ((1, [crowded]), (2, [])):
        dock = {"name": "east", "position_m": [2, 0], "reach_m": 1.6, "places": places}
        robots = [rover("a", 1.6, 0), rover("b", 2.4, 0)]
        assert check(scenario(**(DOCK | {"docks": [dock]}), robots=robots)) == problems


def test_a_goal_on_one_side_of_a_wall_through_a_spawn_area_is_refused() -> None:
    """Otherwise the world would run, but its placed world file would be rejected when the report is written."""
    area = group("r", polygon=[[0, -2], [4, -2], [4, 2], [0, 2]])
    mission = {"behaviour": "rendezvous", "goal_m": [4, 0]}
    (problem,) = check(scenario(robots=[area], mission=mission, expect={"arrived_within_m": 1}, obstacles=WALL))
    assert "is unreachable from part of its spawn area" in problem


@pytest.mark.parametrize(("play", "fits"), [(0.05, True), (0.3, False)])
def test_enclosure_counts_as_a_start_region_only_if_it_is_large_enough(play: float, fits: bool) -> None:
    area = group("r", polygon=[[0, -2], [4, -2], [4, 2], [0, 2]])
    here, there = (
        start_gap(VEHICLES["rover"]) + play,
        start_gap(VEHICLES["rover"]) + play + 0.2,
    )  # from the centre of the enclosure to the inner and outer faces of its four walls
    middle = [(-there, -there, there, -here), (-there, here, there, there), (-there, -here, -here, here)]
    walls = [
        box(2 + west, south, 2 + east, north) for west, south, east, north in [*middle, (here, -here, there, here)]
    ]
    mission = {"behaviour": "rendezvous", "goal_m": [4, 0]}
    problems = check(scenario(robots=[area], mission=mission, expect={"arrived_within_m": 1}, obstacles=walls))
    assert (problems == []) == fits


@pytest.mark.parametrize(("within", "problems"), [(0.1, 1), (1.5, 0)])
def test_rendezvous_without_a_goal_needs_enough_area(within: float, problems: int) -> None:
    mission = {"behaviour": "rendezvous"}
    found = check(scenario(robots=[group("r", 12)], mission=mission, expect={"arrived_within_m": within}))
    assert len(found) == problems
    assert all("12 rovers without a goal need a radius of at least" in problem for problem in found)


def test_a_formation_wider_than_the_fence_is_refused() -> None:
    mission = {"behaviour": "formation", "slots_m": [[0, 0], [11, 0]]}
    loose = {"control": {"redundancy": 0}, "mission": mission}
    (problem,) = check(scenario(expect={"formation_error_m": 0.2}, **loose))
    assert "spans 11 by 0 m and bounds_m only 10 by 10 m" in problem
    assert check(scenario(expect={"formation_error_m": 0.6}, **loose)) == []


@pytest.mark.parametrize(
    "parts",
    [
        {"robots": [rover("a", -4.62, 0), rover("b", -3, 0)]},  # 0.38 m from the geofence
        {"robots": [rover("a", -4.3, 0), rover("b", -3.58, 0)]},  # 0.72 m apart
        {"robots": [drone("a", 0, 0, 0.3), drone("b", 2, 0, 1)], "altitude_m": [0.1, 2]},
        {"altitude_m": [0.3, 0.7]},
    ],
    ids=["fence", "apart", "altitude", "band"],
)
def test_value_exactly_at_a_bound_is_accepted(parts: dict[str, Any]) -> None:
    assert check(scenario(**parts)) == []


def test_extreme_values_are_reported() -> None:
    (name,) = check(scenario(robots=[group("g" * 63)]))
    assert name == "robots[0].group has 63 characters, must have at most 62"
    (points,) = check(scenario(mission={"behaviour": "patrol", "points_m": [[0, 0]] * 351}))
    assert points == "mission.points_m has 351 points, must have at most 350; remove some"
    tiny = {"name": "m", "kind": "map", "bump_m": 1e-200, "field": {}}
    assert any("bump_m" in problem for problem in check(scenario(choices=[tiny])))


def test_an_operators_requests_are_numbered_by_their_times() -> None:
    """If a higher number came first, the other request would be rejected as a replay."""
    orders = [{"at_s": at, "operator": "ada", "order": "halt", "heard_by": ["a"]} for at in (9, 5)]
    trust = {"agreement": {}, "operators": [{"name": "ada", "role": "administrator"}], "commands": orders}
    stations, first = GroundStations(scenario(**trust)), {}
    for tick in range(200):
        heard: list[list[bytes]] = [[], []]
        stations.speak(Now(tick, tick / 20, np.zeros((2, 3)), np.ones(2, dtype=bool)), heard)
        for packet in heard[0]:
            first.setdefault(read_request(packet[2:]).number, tick)
    assert first == {1: 100, 2: 180}


@pytest.mark.release
def test_robot_plans_charging_with_the_speed_that_its_tick_rate_allows() -> None:
    """At 5 Hz a rover reaches 0.24 m/s: it must request a dock early enough, or the file must be rejected."""
    world = parse(LONG, "slow.yaml")
    assert judged_run(world, 0).held
