"""``control.apart_s``: each refusal names a repair that works, and far goals are accepted if robots can visit them."""

from __future__ import annotations

import re
from typing import Any

import pytest
from test_checks import rover, scenario

from swarm_consensus.evaluation.weaker import weaker
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.checks.arrivals import link_warnings
from swarm_consensus.scenario.reading.refit import with_vehicle

DRONES = [{"name": name, "vehicle": "copter_450", "position_m": [x, 0, 5]} for name, x in (("a", 0), ("b", 8))]
AIRFIELD = {"robots": DRONES, "bounds_m": [[-20, -20], [20, 20]], "altitude_m": [1.5, 15], "radio": {"range_m": 50}}
WIDE = {"bounds_m": [[-90, -5], [90, 5]], "robots": [rover("mast", 0, 0), rover("a", 1, 0), rover("b", -1, 0)]}


def world(apart: float, rate: int = 20, **parts: Any) -> Scenario:
    return scenario(**{"agreement": {}, "control": {"apart_s": apart, "rate_hz": rate}} | parts)


@pytest.mark.parametrize("rate", [10, 20])
@pytest.mark.parametrize("apart", [0, 15, 120, 480])
def test_several_minutes_are_accepted(rate: int, apart: float) -> None:
    assert check(world(apart, rate)) == []


def test_it_needs_the_log() -> None:
    (problem,) = check(scenario(control={"apart_s": 120}))
    assert problem.startswith("control.apart_s is 120, but there is no log")
    assert problem.endswith("add the section 'agreement: {}'")


@pytest.mark.parametrize(
    ("apart", "parts", "bound", "repair"),
    [
        (14, {}, 15, "lost_after_s"),  # 2 * 5 s + 5 s
        (501, {}, 500, "agreement.clock_drift"),  # 25 ms / (2 * 25 ppm)
        (2501, {"agreement": {"clock_drift": 5e-6}}, 2500, "errors of 5 ppm"),
        (200, {"battery": {"capacity_j": 1000, "idle_w": 5, "motion_j_m": 0}}, 160, "battery.capacity_j"),  # 80 %
        (200, AIRFIELD | {"sortie": {"flight_time_s": 200}}, 160, "sortie.flight_time_s"),
    ],
)
def test_a_refusal_names_a_bound_that_is_accepted(apart: float, parts: dict[str, Any], bound: int, repair: str) -> None:
    (problem,) = check(world(apart, **parts))
    assert re.match(rf"control.apart_s is {apart}, must be (0 or at least|at most) {bound}: ", problem)
    assert repair in problem
    assert check(world(bound, **parts)) == []


def test_motion_counts_against_the_battery() -> None:
    (problem,) = check(world(160, battery={"capacity_j": 1000, "idle_w": 5, "motion_j_m": 5}))
    assert "battery.capacity_j" in problem


@pytest.mark.parametrize(
    "parts",
    [
        {"mission": {"behaviour": "go_to", "base": "mast", "goals_m": {"a": [40, 0]}}},
        {
            "mission": {"behaviour": "go_to", "goals_m": {"mast": [0, 0], "a": [40, 0], "b": [-1, 0]}},
            "expect": {"arrived_within_m": 0.3},
        },
    ],
)
def test_a_far_goal_is_accepted_with_the_suggested_time_and_noted(parts: dict[str, Any]) -> None:
    (problem,), (too_short,) = check(world(0, **WIDE, **parts)), check(world(20, **WIDE, **parts))
    assert problem == too_short
    repaired = world(int(problem.rpartition("control.apart_s: ")[2]), **WIDE, **parts)
    assert check(repaired) == [*link_warnings(repaired)] == []
    assert any("visited, not kept" in note for note in weaker(repaired))


def test_a_goal_within_the_links_gets_no_note() -> None:
    assert weaker(world(120, mission={"behaviour": "go_to", "goal_m": [1, 1]})) == ()


@pytest.mark.parametrize(
    "mission",
    [{"behaviour": "patrol", "points_m": [[40, 0], [1, 1]]}, {"behaviour": "go_to", "routes_m": {"a": [[40, 0]]}}],
)
def test_missions_that_never_leave_are_still_refused(mission: dict[str, Any]) -> None:
    (problem,) = check(world(400, **WIDE, mission={"base": "mast"} | mission))
    assert "reaches only" in problem
    assert "apart_s" not in problem


def test_another_vehicle_scales_it_up_to_the_limit_of_the_clocks() -> None:
    refit = with_vehicle(world(20), "turtlebot")
    assert refit.pace > 1.0
    assert refit.scenario.control.apart_s == 20 * refit.pace
    assert with_vehicle(world(490), "turtlebot").scenario.control.apart_s == 500
