"""`swarm check` on formations: around a leader, vertical, and changing over time."""

from __future__ import annotations

from typing import Any

import msgspec
import pytest

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.reading.refit import with_duration

COLUMN = [[0, 0, 0], [0, 0, 0.8]]
ROW = [[0, 0], [1, 0]]


def drone(name: str, x: float, z: float = 1.0) -> dict[str, Any]:
    return {"name": name, "vehicle": "multirotor", "position_m": [x, 0, z]}


def rover(name: str, x: float) -> dict[str, Any]:
    return {"name": name, "vehicle": "rover", "position_m": [x, 0]}


def problems(robots: list[dict[str, Any]], **mission: Any) -> list[str]:
    return check(scenario(robots, **mission))


def scenario(robots: list[dict[str, Any]], **mission: Any) -> Scenario:
    content = {
        "file_version": 1,
        "name": "small",
        "bounds_m": [[-5, -5], [5, 5]],
        "radio": {"range_m": 4},
        "robots": robots,
        "mission": {"behaviour": "formation", **mission},
        "expect": {"formation_error_m": 0.3},
        "duration_s": 10,
    }
    return msgspec.convert(content, Scenario)


PAIR = [drone("a", 0), drone("b", 1)]
TRIO = [*PAIR, rover("guide", 2)]


def test_feasible_formations_are_accepted() -> None:
    assert problems(PAIR, slots_m=COLUMN) == []
    assert problems(PAIR, slots_m=COLUMN, goal_m=[1, 0, 1.5]) == []
    assert problems(TRIO, slots_m=COLUMN, leader="guide", goal_m=[1, 0]) == []
    assert problems(TRIO, slots_m=[[1, 0], [0, 1]], leader="a", routes_m={"a": [[1, 1], [2, 0]]}) == []
    assert problems(PAIR, slots_m=ROW, shapes=[{"at_s": 4, "slots_m": COLUMN}, {"at_s": 5, "slots_m": ROW}]) == []


def test_rover_below_a_drone_needs_the_usual_separation() -> None:
    """Either robot may take either slot. The rover is at about 0.1 m altitude, the drone at 1 m or 1.8 m."""
    assert problems([drone("a", 0), rover("b", 1)], slots_m=COLUMN) == []
    (problem,) = problems([drone("a", 0, 0.6), rover("b", 1)], slots_m=COLUMN)
    assert "mission.slots_m[0] and [1] are 0." in problem
    assert "m apart in space with a multirotor and a rover, must be at least 0.63 m" in problem
    (problem,) = problems([drone("a", 0), rover("b", 1), rover("c", 2)], slots_m=[*COLUMN, [2, 0]])
    assert "are 0.00 m apart in the plane" in problem


WRONG: list[tuple[list[dict[str, Any]], dict[str, Any], str]] = [
    (PAIR, {"slots_m": [[0, 0], [0, 0.2, 0.5]]}, "mission.slots_m[0] and [1] are 0.54 m apart in space"),
    (
        [drone("a", 0), drone("b", 1, 1.5)],
        {"slots_m": COLUMN},
        "relative to each robot's start, so start all robots at the same altitude",
    ),
    (
        PAIR,
        {"slots_m": [[0, 0], [0, 0, 2.5]]},
        "mission.slots_m[1] is at an altitude of 3.50 m for a multirotor, must be between 0.5 and 2.8 m",
    ),
    (TRIO, {"slots_m": [*ROW, [0, 1]], "leader": "guide"}, "has 3 slots for 2 robots besides the leader, 'guide'"),
    (TRIO, {"slots_m": [[1, 0], [0, 0.5]], "leader": "a"}, "mission.slots_m[1] and the leader are 0.50 m apart"),
    (TRIO, {"slots_m": [[1, 0], [0, 1]], "leader": "gide"}, "there is no such robot; did you mean 'guide'?"),
    (PAIR, {"slots_m": ROW, "routes_m": {"a": [[1, 1]]}}, "but mission.leader is missing: in a formation only"),
    (
        TRIO,
        {"slots_m": [[1, 0], [0, 1]], "leader": "a", "routes_m": {"b": [[1, 1]]}},
        "mission.routes_m.b is given, but in a formation only the leader, 'a', has a route",
    ),
    (
        PAIR,
        {"slots_m": ROW, "shapes": [{"at_s": 10, "slots_m": ROW}]},
        "shapes[0].at_s is 10, must be before duration_s",
    ),
    (
        PAIR,
        {"slots_m": ROW, "shapes": [{"at_s": 5, "slots_m": ROW}, {"at_s": 5, "slots_m": ROW}]},
        "mission.shapes[1].at_s is 5, must be after the start of the previous shape, which is 5",
    ),
    (PAIR, {"slots_m": ROW, "shapes": [{"at_s": 5, "slots_m": []}]}, "mission.shapes[0].slots_m has 0 slots for 2"),
    (
        PAIR,
        {"slots_m": ROW, "goal_m": [3.5, 0], "shapes": [{"at_s": 5, "slots_m": [[0, 0], [2, 0]]}]},
        "mission.goal_m + shapes[0].slots_m[1] is [5.5, 0.0], outside the geofence",
    ),
    (
        PAIR,
        {"slots_m": ROW, "shapes": [{"at_s": 5, "slots_m": [[0, 0], [0, 6]]}]},
        "mission.shapes[0].slots_m[0] and [1] are 6.00 m apart with no slot between them, and the longest link",
    ),
]


@pytest.mark.parametrize(("robots", "mission", "words"), WRONG)
def test_infeasible_formation_is_reported_once(
    robots: list[dict[str, Any]], mission: dict[str, Any], words: str
) -> None:
    (problem,) = problems(robots, **mission)
    assert words in problem


def test_shortened_run_drops_later_shapes() -> None:
    given = scenario(PAIR, slots_m=ROW, shapes=[{"at_s": 4, "slots_m": COLUMN}, {"at_s": 8, "slots_m": ROW}])
    shorter = with_duration(given, 6)
    assert [shape.at_s for shape in shorter.mission.shapes] == [4]
    assert check(shorter) == []
