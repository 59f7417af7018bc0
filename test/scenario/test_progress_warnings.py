"""Warnings of unreachable points, and worlds in which robots cannot start."""

from typing import Any

import numpy as np
import pytest
from test_checks import box, drone, group, rover, scenario

from swarm_consensus.errors import InputError
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.checks.progress import progress_warnings
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load, worlds
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

WALL = [box(2, -5, 2.5, 5)]  # from fence to fence
SHELF = [box(2, -2, 3, 2)]
UNLINKED = {"redundancy": 0}


def warnings(**parts: Any) -> list[str]:
    world = scenario(**parts)
    assert check(world) == []
    return progress_warnings(world, "x.yaml")


def go_to(**fields: Any) -> dict[str, Any]:
    return {"behaviour": "go_to", **fields}


def row(*xs: float, **parts: Any) -> dict[str, Any]:
    """Return rovers without links, in a row, that each have 2 m to go. The radio reaches 4 m."""
    robots = [rover(f"r{index}", x, 0) for index, x in enumerate(xs)]
    goals = {f"r{index}": [x, 2] for index, x in enumerate(xs)}
    return {"robots": robots, "mission": go_to(goals_m=goals), "control": UNLINKED} | parts


def movers(world: Scenario) -> list[bool]:
    """Return which robots get beyond the first steps (0.5 s at 0.6 m/s), by ground truth."""
    rng = np.random.default_rng(0)
    robots = place(world, rng)
    physics = KinematicWorld(world, robots)
    run_in_memory(Engine(world, robots, physics, rng))
    return (np.linalg.norm(physics.truth().position - [robot.position for robot in robots], axis=1) > 0.5).tolist()


@pytest.mark.parametrize(
    ("mission", "path"),
    [
        ({"behaviour": "rendezvous", "goal_m": [4, 0]}, "mission.goal_m"),
        (go_to(goals_m={"a": [4, 0]}), "mission.goals_m.a"),
        (go_to(routes_m={"a": [[0, 1], [4, 0], [0, 2]]}), "mission.routes_m.a[1]"),
        ({"behaviour": "patrol", "points_m": [[4, 0], [0, 2]]}, "mission.points_m[0]"),
    ],
)
def test_point_behind_a_wall_is_unreachable(mission: dict[str, Any], path: str) -> None:
    (warning,) = warnings(obstacles=WALL, mission=mission)
    assert warning.startswith(f"x.yaml: {path} is [4.0, 0.0], unreachable for 'a': there is no path that is 0.")
    assert warnings(obstacles=SHELF, mission=mission) == []


def test_point_at_the_far_face_of_a_thin_wall_is_unreachable() -> None:
    assert "unreachable" in warnings(obstacles=[box(2, -5, 2.05, 5)], mission=go_to(goals_m={"a": [2.1, 0]}))[0]


def test_drone_reaches_a_point_behind_or_above_a_low_wall() -> None:
    low, robots = [WALL[0] | {"height_m": 0.5}], [drone("a", 0, 0, 1)]
    assert warnings(obstacles=low, robots=robots, mission=go_to(routes_m={"a": [[2.2, 0, 2], [4, 0]]})) == []


@pytest.mark.parametrize(("point", "wall"), [([1.95, 0], "obstacles[0]"), ([0, 4.95], "the geofence")])
def test_waypoint_too_near_a_wall(point: list[float], wall: str) -> None:
    (warning,) = warnings(obstacles=SHELF, mission=go_to(routes_m={"a": [point, [-3, 0]]}))
    assert f"0.05 m from {wall}, and a rover needs" in warning
    assert "nearest free point" in warning


def test_goals_beyond_the_links_are_unreachable() -> None:
    mission = go_to(goals_m={"a": [-4, 0], "b": [4, 0]})
    assert "'a' and 'b' would end 8.00 m apart" in warnings(mission=mission)[0]
    assert warnings(mission=mission, control=UNLINKED) == []


def test_number_of_warnings_is_bounded() -> None:
    found = warnings(obstacles=SHELF, mission=go_to(routes_m={"a": [[1.95, 0]] * 300}))
    assert found[100:] == ["x.yaml: there are more warnings than the limit of 100 listed"]


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    "parts",
    [
        row(-4.1, 0, 4.1),
        row(-4.5, -3.7, 0, 3.7, 4.5, radio={"range_m": 2}),
        row(0, 1.3, 3.5, obstacles=[*WALL, box(0.6, -5, 0.7, 5)], radio={"range_m": 4, "walls": "block"}),
        row(-1, 0, 1, radio={"range_m": 4, "loss": 1}, expect={"arrived_within_m": 0.3}),
    ],
    ids=["range", "two pairs", "walls", "loss"],
)
def test_world_in_which_nobody_moves_is_refused(parts: dict[str, Any]) -> None:
    with pytest.raises(InputError, match=r"x\.yaml: .*no robot can ever move: .* majority"):
        warnings(**parts)
    assert not any(movers(scenario(**parts, duration_s=13)))  # absent robots are given up after 10 s


def test_pair_whose_first_steps_may_reach_a_third_robot_is_not_refused() -> None:
    assert "probably no robot can move" in warnings(**row(-4.5, -2.1, 0, 1, 4.5, radio={"range_m": 2}))[0]


@pytest.mark.slow
def test_minority_is_named() -> None:
    parts = row(-4.5, 1, 2)
    assert "robots: 'r0' cannot move until the others come into range" in warnings(**parts)[0]
    assert movers(scenario(**parts, duration_s=13)) == [False, True, True]


def test_half_is_a_majority_with_the_first_robot() -> None:
    assert "'r1' cannot move" in warnings(**row(-3, 3))[0]


def test_drawn_start_without_a_majority_is_only_likely() -> None:
    robots = [group("r", 5) | {"spawn": {"polygon_m": box(-4, -4, 4, 4)["polygon_m"], "spacing_m": 2}}]
    (warning,) = warnings(robots=robots, control=UNLINKED, radio={"range_m": 1.9})
    assert "probably no robot can move" in warning


@pytest.mark.parametrize(
    "parts",
    [
        {"radio": {"range_m": 4, "loss": 1}},
        {"radio": {"range_m": 4, "partitions": [{"from_s": 0, "until_s": 999, "groups": [["r0"], ["r1"]]}]}},
        {"faults": [{"robot": "r0", "crash_s": 0}, {"robot": "r1", "crash_s": 0}]},
    ],
)
def test_injected_fault_that_stops_everybody_may_be_intended(parts: dict[str, Any]) -> None:
    assert "so no robot can ever move" in warnings(**row(-1, 0, 1, **parts))[0]


def test_simulation_without_an_arm_order() -> None:
    assert warnings(armed=False) == []
    assert "no arm order" in progress_warnings(scenario(armed=False), "x.yaml", simulated=True)[0]


@pytest.mark.release
def test_shipped_worlds_give_no_warning() -> None:
    assert [warning for path in worlds() for warning in progress_warnings(load(path), path.stem, True)] == []
