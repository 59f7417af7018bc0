"""Consistency checks between the fields of a scenario: each violation is reported with the relevant numbers."""

from typing import Any

import msgspec
import pytest

from swarm_consensus.motion.behaviours import SHIPPED
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.reading.find import find_world, load

BOW_TIE = [[0, 0], [2, 2], [2, 0], [0, 2]]
SQUARE = [[-2, -2], [2, -2], [2, 2], [-2, 2]]


def scenario(**parts: Any) -> Scenario:
    """Return a scenario with two rovers 1 m apart in a wide geofence; `parts` override its sections."""
    content = {
        "file_version": 1,
        "name": "small",
        "bounds_m": [[-5, -5], [5, 5]],
        "radio": {"range_m": 4},
        "robots": [rover("a", 0, 0), rover("b", 1, 0)],
        "duration_s": 10,
    }
    return msgspec.convert(content | parts, Scenario)


def rover(name: str, x: float, y: float, **more: Any) -> dict[str, Any]:
    return {"name": name, "vehicle": "rover", "position_m": [x, y], **more}


def drone(name: str, *position: float, **more: Any) -> dict[str, Any]:
    return {"name": name, "vehicle": "multirotor", "position_m": list(position), **more}


def group(name: str, count: int = 2, vehicle: str = "rover", polygon: Any = SQUARE, **more: Any) -> dict[str, Any]:
    spawn = {"polygon_m": polygon, "spacing_m": 0.5, **more}
    return {"group": name, "vehicle": vehicle, "count": count, "spawn": spawn}


def box(west: float, south: float, east: float, north: float, height: float = 3.0) -> dict[str, Any]:
    return {"polygon_m": [[west, south], [east, south], [east, north], [west, north]], "height_m": height}


def partition(*groups: list[str], **times: float) -> dict[str, Any]:
    return {"range_m": 4, "partitions": [{"from_s": 1, "until_s": 2, "groups": list(groups), **times}]}


def test_default_scenario_has_no_problem() -> None:
    assert check(scenario()) == []


def test_a_robot_alone_needs_no_link() -> None:
    # two rovers would need a range above 0.72 + 0.36 + 0.1
    assert check(scenario(robots=[rover("a", 0, 0)], radio={"range_m": 0.5, "delay_s": 30})) == []


SHAPES: list[tuple[dict[str, Any], str]] = [
    ({"bounds_m": []}, "bounds_m has 0 corners, must have at least 3 (or 2 opposite corners of a rectangle)"),
    ({"bounds_m": [[0, 0]]}, "bounds_m has 1 corners, must have at least 3 (or 2 opposite corners of a rectangle)"),
    (
        {"bounds_m": [[5, 5], [-5, -5]]},
        "bounds_m has the corners [5.0, 5.0] and [-5.0, -5.0], the first must be south-west of the second",
    ),
    (
        {"bounds_m": [[-5, 0], [5, 0]]},
        "bounds_m has the corners [-5.0, 0.0] and [5.0, 0.0], the first must be south-west of the second",
    ),
    ({"bounds_m": [[-5, -5, 0], [5, 5, 0]]}, "bounds_m has a corner that is not [x, y]"),
    ({"bounds_m": BOW_TIE}, "bounds_m must not cross or touch itself: Self-intersection[1 1]"),
    (
        {"obstacles": [{"polygon_m": BOW_TIE}]},
        "obstacles[0].polygon_m must not cross or touch itself: Self-intersection[1 1]",
    ),
    (
        {"obstacles": [{"polygon_m": [[0, 0], [1, 1], [2, 2]]}]},
        "obstacles[0].polygon_m has no area: its corners lie on one line",
    ),
    ({"obstacles": [{"polygon_m": [[1, 1]] * 4}]}, "obstacles[0].polygon_m has no area: its corners lie on one line"),
    ({"obstacles": [{"polygon_m": [[0, 0], [1]]}]}, "obstacles[0].polygon_m has a corner that is not [x, y]"),
    ({"obstacles": [{"polygon_m": [[0, 0], [1, 1]]}]}, "obstacles[0].polygon_m has 2 corners, must have at least 3"),
    (
        {"robots": [group("r", polygon=BOW_TIE)]},
        "robots[0].spawn.polygon_m must not cross or touch itself: Self-intersection[1 1]",
    ),
    ({"altitude_m": [3, 1]}, "altitude_m is [3, 1], the first must be below the second"),
    (
        {"altitude_m": [1, 1.3]},
        "altitude_m spans 0.3 m, must span at least 0.4 m: a multirotor may be up to 0.2 m above",
    ),
    ({"altitude_m": [-1, 3]}, "altitude_m begins at -1, must be at least 0.07, the radius of a multirotor"),
]

FORM = "must be one of the two: a robot has name and position_m; a group has group, count and spawn"
ROBOTS: list[tuple[dict[str, Any], str]] = [
    ({"robots": []}, "robots is empty, must list at least one robot"),
    ({"robots": [rover("a", 0, 0), rover("a", 1, 0)]}, "robots[1] repeats the robot name 'a' of robots[0]"),
    ({"robots": [group("r"), rover("r_1", 4, 4)]}, "robots[1] repeats the robot name 'r_1' of robots[0]"),
    ({"robots": [rover("a", 0, 0, group="r")]}, f"robots[0] has both name and group, {FORM}"),
    ({"robots": [{"vehicle": "rover"}]}, f"robots[0] has neither name nor group, {FORM}"),
    ({"robots": [{"vehicle": "rover", "name": "a"}]}, "robots[0].position_m is missing"),
    ({"robots": [{"vehicle": "rover", "group": "r", "count": 2}]}, "robots[0].spawn is missing"),
    (
        {"robots": [rover("a b", 0, 0)]},
        "robots[0].name is 'a b', which is not a valid ROS namespace; use letters, digits and _",
    ),
    (
        {"robots": [rover("3a", 0, 0)]},
        "robots[0].name is '3a', which is not a valid ROS namespace; use letters, digits and _",
    ),
    (
        {"robots": [rover("ä", 0, 0)]},
        "robots[0].name is 'ä', which is not a valid ROS namespace; use letters, digits and _",
    ),
    ({"robots": [rover("a" * 65, 0, 0)]}, "robots[0].name has 65 characters, must have at most 64"),
    ({"robots": [drone("a", 0, 0)]}, "robots[0].position_m has 2 numbers, must be [x, y, z] for a multirotor"),
    (
        {"robots": [{**rover("a", 0, 0), "position_m": [0, 0, 1]}]},
        "robots[0].position_m is [0.0, 0.0, 1.0], but a rover is a ground vehicle; remove the altitude, 1",
    ),
    ({"robots": [rover("a", 0, 0, speed_m_s=0.7)]}, "robots[0].speed_m_s is 0.7, must be at most 0.6 for a rover"),
    (
        {"robots": [rover("a", 0, 0, sensors={"position_std_m": 0.03})]},
        "robots[0].sensors.position_std_m is 0.03, must be below 0.0267: 3 standard deviations must fit into",
    ),
    ({"robots": [group("r", 200), group("s", 57)]}, "robots has 257 robots, must have at most 256"),
]

RELATIONS: list[tuple[dict[str, Any], str]] = [
    ({"name": "../up"}, "name is '../up', must be up to 64 letters, digits, _ and -, a letter or digit first"),
    ({"control": {"rate_hz": 50}}, "control.rate_hz is 50, must divide the physics rate of 240 Hz"),
    ({"control": {"gain_1_s": 21}}, "control.gain_1_s is 21, must be at most rate_hz, which is 20"),
    ({"control": {"max_age_s": 5}}, "control.max_age_s is 5, must be below lost_after_s, which is 5"),
    ({"control": {"max_age_s": 0.05}}, "control.max_age_s is 0.05, must be above 1 / rate_hz, which is 0.05"),
    ({"duration_s": 0.04}, "duration_s is 0.04, must be at least 1 / control.rate_hz, which is 0.05"),
    ({"control": {"margin_m": 4}}, "control.margin_m is 4, must be below radio.range_m, which is 4"),
    (
        {"control": {"margin_m": 0}},
        "control.margin_m is 0, must be at least 0.015: the distance that a rover moves in half a tick, by which",
    ),
    (
        {"control": {"margin_m": 0.01}, "robots": [rover("a", 0, 0), rover("b", 1, 0, speed_m_s=0.1)]},
        "control.margin_m is 0.01, must be at least 0.015: the distance that a rover moves in half a tick",
    ),
    (
        {"radio": {"range_m": 4, "delay_s": 1}},
        "radio.delay_s is 1, must be below control.max_age_s, which is 1: a robot stops if a neighbour's state is",
    ),
    (
        # S = 2 (0.18 + 0.18); the link: 1.1 - 0.1 - 2 * 0.18
        {"radio": {"range_m": 1.1}},
        (
            "radio.range_m is 1.1, must be at least 1.19: the minimum separation of a rover and a rover, 0.72 m, must "
            "be below the longest link, range_m - margin_m - tracking error = 1.1 - 0.1 - 0.36 = 0.64 m"
        ),
    ),
    (
        {"radio": partition(["a"], until_s=1)},
        "radio.partitions[0].until_s is 1, must be after from_s, which is 1",
    ),
    (
        {"radio": partition(["a"], from_s=10, until_s=11)},
        "radio.partitions[0].from_s is 10, must be before duration_s, which is 10",
    ),
    (
        {"radio": partition()},
        "radio.partitions[0].groups is empty, must list at least one group of robots to cut off",
    ),
    (
        {"faults": [{"robot": "a", "crash_s": 3, "restart_s": 3}]},
        "faults[0].restart_s is 3, must be at least a tick, 0.05 s, after crash_s, which is 3",
    ),
    (
        {"faults": [{"robot": "a", "crash_s": 3, "restart_s": 3.01}]},
        "faults[0].restart_s is 3.01, must be at least a tick, 0.05 s, after crash_s, which is 3",
    ),
    ({"faults": [{"robot": "a", "crash_s": 10}]}, "faults[0].crash_s is 10, must be before duration_s, which is 10"),
    (
        # the order in the file is irrelevant: the robot crashes at 1 s and is off until 3 s
        {"faults": [{"robot": "a", "crash_s": 2}, {"robot": "a", "crash_s": 1, "restart_s": 3}]},
        "faults[0].crash_s is 2, but 'a' is still down after an earlier crash",
    ),
    (
        {"expect": {"by_s": 11, "arrived_within_m": 1}},
        "expect.by_s is 11, must be at most duration_s, which is 10",
    ),
    ({"expect": {"by_s": 5}}, "expect.by_s is given, but no expectation uses this deadline"),
]

REFERENCES: list[tuple[dict[str, Any], str]] = [
    (
        {"robots": [group("rover")], "faults": [{"robot": "rovr_1", "crash_s": 1}]},
        "faults[0].robot is 'rovr_1', there is no such robot; did you mean 'rover_1'?",
    ),
    (
        {"robots": [group("rover")], "faults": [{"robot": "rover", "crash_s": 1}]},
        "faults[0].robot is 'rover', there is no such robot; did you mean",
    ),
    (
        {"robots": [group("rover")], "radio": partition(["rovers"])},
        "radio.partitions[0].groups[0] has 'rovers', there is no such robot or group; did you mean 'rover'?",
    ),
    ({"radio": partition([])}, "radio.partitions[0].groups[0] is empty, must name at least one robot"),
    (
        {"radio": partition(["a"], ["b", "a"])},
        "radio.partitions[0].groups[1] has 'a', which is already in radio.partitions[0].groups[0]",
    ),
    (
        {"robots": [group("rover")], "radio": partition(["rover_1"], ["rover"])},
        "radio.partitions[0].groups[1] has 'rover_1', which is already in radio.partitions[0].groups[0]",
    ),
    (
        {"robots": [rover("a", 0, 0), rover("a_1", 1, 0)], "radio": partition(["a"])},
        "radio.partitions[0].groups[0] has 'a', which is both a robot and the group of 'a_1' and others",
    ),
    (
        {"mission": {"behaviour": "rendezvos"}},
        f"mission.behaviour is 'rendezvos', must be one of {', '.join(sorted(SHIPPED))}, or package.module:name",
    ),
    (
        {"mission": {"behaviour": "go_to"}},
        "mission.goal_m is missing: go_to needs goal_m, or goals_m or routes_m for some robots",
    ),
    (
        {"mission": {"behaviour": "go_to", "goals_m": {"c": [1, 1]}, "goal_m": [0, 0]}},
        "mission.goals_m has 'c', there is no such robot or group",
    ),
    (
        {"mission": {"goals_m": {"a": [1, 1]}}},
        "mission.goals_m is given, but rendezvous does not use it; remove it, or set behaviour to go_to",
    ),
]

MISSIONS: list[tuple[dict[str, Any], str]] = [
    (
        {"mission": {"behaviour": "go_to", "goal_m": [0, 0], "informed": ["c"]}},
        "mission.informed has 'c', there is no such robot or group",
    ),
    (
        {"mission": {"goal_m": [0, 0], "informed": ["a"]}},
        "mission.informed is given, but rendezvous does not use it; remove it, or set behaviour to consensus or go_to",
    ),
    ({"mission": {"behaviour": "follow", "goal_m": [0, 0]}}, "mission.leader is missing: follow needs it"),
    ({"mission": {"behaviour": "formation"}}, "mission.slots_m is missing: formation needs it"),
    (
        {"mission": {"behaviour": "formation", "slots_m": [[0, 0], [2, 0], [4, 0]]}},
        "mission.slots_m has 3 slots for 2 robots, must have at least one, and at most one per robot",
    ),
    # two rovers: 2 * (0.18 + 0.18)
    (
        {"mission": {"behaviour": "formation", "slots_m": [[0, 0], [0, 0.5, 2]]}},
        "mission.slots_m[0] and [1] are 0.50 m apart in the plane, must be at least 0.72 m: any robot may be assigned",
    ),
    (
        {"mission": {"behaviour": "formation", "slots_m": [[0, 0], [3, 0]], "goal_m": [3, 0]}},
        "mission.goal_m + slots_m[1] is [6.0, 0.0], outside the geofence",
    ),
    (
        {"expect": {"formation_error_m": 0.1}},
        "expect.formation_error_m is given, but mission.slots_m is missing",
    ),
]

PLACES: list[tuple[dict[str, Any], str]] = [
    ({"mission": {"goal_m": [6, 0]}}, "mission.goal_m is [6.0, 0.0], outside the geofence"),
    ({"mission": {"goal_m": [1]}}, "mission.goal_m has 1 numbers, must be [x, y] or [x, y, z]"),
    ({"mission": {"goal_m": [0, 0, 9]}}, "mission.goal_m is [0.0, 0.0, 9.0], outside altitude_m [0.3, 3]"),
    (
        {"mission": {"goal_m": [3.5, 3.5]}, "obstacles": [box(3, 3, 4, 4)]},
        "mission.goal_m is [3.5, 3.5], inside obstacles[0]",
    ),
    (
        {"mission": {"behaviour": "go_to", "goals_m": {"a": [0, 9], "b": [0, 0]}}},
        "mission.goals_m.a is [0.0, 9.0], outside the geofence",
    ),
    ({"robots": [rover("a", 6, 0)]}, "robots[0]: 'a' starts outside the geofence"),
    # a rover steers a point 0.10 m ahead: 5 - 4.6 - 0.1 to the fence; radius + reach + clearance = 0.18 + 0.18 + 0.02
    ({"robots": [rover("a", 4.6, 0)]}, "robots[0]: 'a' is 0.30 m from the geofence, must be at least 0.38 m"),
    ({"obstacles": [box(-1, -1, 0.5, 0.5)]}, "robots[0]: 'a' starts inside obstacles[0]"),
    ({"obstacles": [box(-2, -1, -0.3, 1)]}, "robots[0]: 'a' is 0.30 m from obstacles[0], must be at least 0.38 m"),
    # 0.07 + 0.2 + 0.02 above a wall of 1 m
    (
        {"robots": [drone("d", 0, 0, 1.2)], "obstacles": [box(-1, -1, 1, 1, height=1.0)]},
        "robots[0]: 'd' is 0.20 m from obstacles[0], must be at least 0.29 m",
    ),
    (
        {"robots": [drone("d", 0, 0, 0.4)]},
        "robots[0].position_m gives a start altitude of 0.4 m, must be between 0.5 and 2.8 m",
    ),
    (
        {"robots": [group("d", vehicle="multirotor", altitude_m=3.0)]},
        "robots[0].spawn.altitude_m gives a start altitude of 3 m, must be between 0.5 and 2.8 m",
    ),
    (
        {"robots": [rover("a", 0, 0), rover("b", 0, 0)]},
        "robots: 'a' and 'b' overlap: they are 0.00 m apart and touch below 0.36 m",
    ),
    (
        {"robots": [rover("a", 0, 0), rover("b", 0.7, 0)]},
        "robots: 'a' and 'b' are 0.70 m apart, must be at least 0.72 m",
    ),
    (
        # facing each other, their lookahead points are 2 * 0.10 m closer than their centres
        {"robots": [rover("a", 0, 0), rover("b", 0.9, 0, heading_rad=3.141592653589793)]},
        "robots: 'a' and 'b' are 0.70 m apart (measured between their lookahead points), must be at least 0.72 m",
    ),
    (
        # 4 - 0.1 - 2 * 0.18; b is part of a's network, c is 3.6 from b
        {"robots": [rover("a", -4, 0), rover("b", -1, 0), rover("c", 2.6, 0)]},
        (
            "robots: the network is disconnected at the start (2 components); 'b' and 'c', the pair closest to a "
            "link, are 3.60 m apart, but the longest link is 3.54 m (radio.range_m - control.margin_m - tracking error)"
        ),
    ),
    (
        {
            "robots": [rover("a", -1, 0), rover("b", 1, 0)],
            "obstacles": [box(-0.1, -1, 0.1, 1)],
            "radio": {"range_m": 4, "walls": "block"},
        },
        (
            "robots: the network is disconnected at the start (2 components); 'a' and 'b', the pair closest to a "
            "link, are in range, but"
        ),
    ),
    (
        # the wall ends 0.2 m from the line of sight; required: 0.18 m of tracking error + 0.02 m + 0.05 m
        {
            "robots": [rover("a", -1, 0), rover("b", 1, 0)],
            "obstacles": [box(-0.1, -1, 0.1, -0.2)],
            "radio": {"range_m": 4, "walls": "block"},
        },
        (
            "robots: the network is disconnected at the start (2 components); 'a' and 'b', the pair closest to a "
            "link, are in range, but a wall is within 0.25 m of their line of sight and blocks the radio"
        ),
    ),
    (
        # a and c are 6 m apart, with b between them
        {"robots": [rover("a", -3, 0), rover("b", 0, 0), rover("c", 3, 0)], "control": {"redundancy": 2}},
        (
            "robots: control.redundancy is 2, so the network must survive the failure of any one robot, but it is "
            "disconnected at the start without 'b'"
        ),
    ),
    # rovers stay 2 * (0.18 + 0.18) apart, and the longest link is 4 - 0.1 - 2 * 0.18
    *[
        (
            {"robots": [group("r", 4)], "mission": {"behaviour": "flocking", "spacing_m": spacing}},
            f"mission.spacing_m is {spacing}, must be between the minimum separation, 0.72 m, and the longest link",
        )
        for spacing in (0.7, 3.6)
    ],
    # at 20 Hz a rover may use its full 0.6 m/s
    (
        {
            "robots": [group("d", 2, "multirotor"), group("r", 2)],
            "mission": {"behaviour": "flocking", "cruise_m_s": 0.7},
        },
        "mission.cruise_m_s is 0.7, must be at most 0.6, the speed limit of the slowest robot, 'r'",
    ),
    # 0.25 m of tracking error, sqrt(2) times the clearance, and a cell of 0.4 m
    (
        {"mission": {"behaviour": "explore", "base": "a", "sight_m": 0.9}},
        "mission.sight_m is 0.9, must be at least 1.19: robots stay 0.38 m from walls and must sense the corners",
    ),
    (
        {"mission": {"cruise_m_s": 0.3}},
        "mission.cruise_m_s is given, but rendezvous does not use it; remove it, or set behaviour to flocking",
    ),
    # the area fits one rover; a second one would have to be 0.72 m away
    (
        {"robots": [group("r", 4, polygon=[[0, 0], [0.5, 0], [0.5, 0.5], [0, 0.5]])]},
        "robots: group 'r' has count 4, but its spawn area holds only 1, each clear of the others,",
    ),
    (
        {"robots": [group("r", polygon=[[6, 6], [8, 6], [8, 8]])]},
        "robots: group 'r' has count 2, but its spawn area holds only 0, each clear of the others,",
    ),
    (
        {
            "robots": [
                group("l", 1, polygon=[[-5, -1], [-4, -1], [-4, 1], [-5, 1]]),
                group("r", 1, polygon=[[4, -1], [5, -1], [5, 1], [4, 1]]),
            ]
        },
        "robots: none of 60 starts drawn is connected at radio.range_m 4; make the areas smaller or bring them nearer",
    ),
]


@pytest.mark.parametrize(("parts", "sentence"), SHAPES + ROBOTS + RELATIONS + REFERENCES + MISSIONS + PLACES)
def test_each_violation_is_reported_in_one_sentence(parts: dict[str, Any], sentence: str) -> None:
    (problem,) = check(scenario(**parts))
    assert problem.startswith(sentence), problem


def test_many_overlapping_robots_are_rejected_with_a_truncated_list() -> None:
    problems = check(scenario(robots=[rover(f"r{i}", 0, 0) for i in range(10)]))
    assert len(problems) == 21  # 45 pairs, of which 20 are listed
    assert problems[-1] == "robots: 25 more pairs are too close"


def test_problems_of_different_sections_are_reported_together() -> None:
    problems = check(
        scenario(bounds_m=BOW_TIE, robots=[rover("a", 0, 0), rover("a", 1, 0)], expect={"by_s": 5}, duration_s=0.01)
    )
    assert [problem.split()[0] for problem in problems] == [
        "bounds_m",
        "robots[1]",
        "duration_s",
        "expect.by_s",
        "expect.by_s",
    ]


def test_position_problems_are_reported_together_with_unknown_names() -> None:
    problems = check(
        scenario(
            robots=[rover("a", 0, 0), rover("b", 0.1, 0), rover("c", 4.9, 0), rover("d", -4, 0), group("e", 99)],
            faults=[{"robot": "f", "crash_s": 1}],
            mission={"behaviour": "go_to", "goals_m": {"f": [0, 0], "a": [9, 0]}},
        )
    )
    assert [problem.split(",")[0] for problem in problems] == [
        "faults[0].robot is 'f'",
        "mission.goals_m has 'f'",
        "mission.goals_m.a is [9.0",
        "robots[2]: 'c' is 0.00 m from the geofence",
        "robots: 'a' and 'b' overlap: they are 0.10 m apart and touch below 0.36 m; start them at least 0.72 m apart",
        "robots: group 'e' has count 99",
    ]


def test_malformed_position_is_reported_and_not_checked_further() -> None:
    mission = {"behaviour": "formation", "slots_m": [[0], [1, 0]]}
    (problem,) = check(scenario(mission=mission, expect={"formation_error_m": 0.2}))
    assert problem.startswith("mission.slots_m[0] has 1 numbers")


def test_an_obstacle_beyond_the_fence_is_fine() -> None:
    assert check(scenario(obstacles=[box(4, 4, 9, 9), box(20, 20, 21, 21)])) == []


def test_corners_given_twice_or_a_closed_ring_are_fine() -> None:
    ring = [[3, 3], [4, 3], [4, 3], [4, 4], [3, 4], [3, 3]]
    assert check(scenario(obstacles=[{"polygon_m": ring}])) == []


def test_starts_at_exactly_the_separation_are_fine() -> None:
    least = 2 * (VEHICLES["rover"].radius + VEHICLES["rover"].reach)
    assert check(scenario(robots=[rover("a", 0, 0), rover("b", 0, least)])) == []


def test_a_multirotor_may_start_and_end_above_an_obstacle() -> None:
    flat = box(-1, -1, 1, 1, height=0.5)
    assert check(scenario(robots=[drone("d", 0, 0, 1)], obstacles=[flat], mission={"goal_m": [0, 0, 1.0]})) == []


def test_robot_may_crash_again_after_its_restart() -> None:
    again = [{"robot": "a", "crash_s": 5}, {"robot": "a", "crash_s": 1, "restart_s": 3}]
    assert check(scenario(faults=again)) == []


@pytest.mark.parametrize("world", ["plume", "captured"])
@pytest.mark.parametrize("bounds", [[], [[-5.5], [5, 5]], [[-5, -5, 0, 1], [5, 5]]])
def test_malformed_geofence_is_reported_also_where_other_checks_depend_on_it(
    world: str, bounds: list[list[float]]
) -> None:
    """A map's grid spans the geofence, and lures must lie inside it."""
    problems = check(msgspec.structs.replace(load(find_world(world)), bounds_m=bounds))
    assert any(problem.startswith("bounds_m has") for problem in problems)
