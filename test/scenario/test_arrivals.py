"""The check rejects goals that no swarm can occupy simultaneously, and accepts all feasible ones."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st
from test_checks import box, drone, group, rover, scenario

from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.checks.arrivals import arrival_problems

LONGEST = 4 - 0.1 - 2 * 0.18  # m, longest link between two rovers: radio.range_m - control.margin_m - tracking
REACH = 0.18  # m, a rover's tracking error bound


def goal_problems(within: float | None = 0.3, goals: dict[str, list[float]] | None = None, **parts: Any) -> list[str]:
    """Return the problems of a scenario that expects its robots to arrive near their goals."""
    mission = {"behaviour": "go_to", "goals_m": {"a": [-1, 0], "b": [1, 0]} if goals is None else goals}
    expect = {} if within is None else {"arrived_within_m": within}
    return check(scenario(**({"mission": mission, "expect": expect} | parts)))


def test_goals_within_link_range_are_accepted() -> None:
    assert goal_problems() == []


def test_goals_beyond_link_range_are_rejected_with_the_distances() -> None:
    (problem,) = goal_problems(goals={"a": [-4, 0], "b": [4, 0]})
    assert problem == (
        "expect.arrived_within_m is 0.3, but 'a' and 'b' would end 8.00 m apart with no relay between them, "
        f"and the longest link is {LONGEST:.2f} m; move them closer together, increase radio.range_m, or set "
        "control.redundancy to 0; or let robots leave radio range, with control.apart_s: 41"
    )


@pytest.mark.parametrize(("beyond", "problems"), [(-0.01, 0), (0.01, 1)])
def test_goal_distance_bound_is_the_link_length_plus_both_tolerances(beyond: float, problems: int) -> None:
    away = LONGEST + 2 * (0.3 + REACH) + beyond
    assert len(goal_problems(goals={"a": [0, 0], "b": [away, 0]})) == problems


def test_any_goals_are_accepted_without_an_arrival_expectation_or_without_links() -> None:
    far = {"a": [-4, 0], "b": [4, 0]}
    assert goal_problems(None, far) == []
    assert goal_problems(goals=far, control={"redundancy": 0}) == []


def test_robots_without_a_goal_count_as_relays() -> None:
    robots = [rover("a", 0, 0), rover("b", 1, 0), rover("c", 2, 0)]
    assert goal_problems(goals={"a": [-4, 0], "b": [4, 0]}, robots=robots) == []


def test_failed_robots_need_not_arrive() -> None:
    far = {"a": [-4, 0], "b": [4, 0]}
    assert goal_problems(goals=far, faults=[{"robot": "b", "crash_s": 5}]) == []
    assert len(goal_problems(goals=far, faults=[{"robot": "b", "crash_s": 5, "restart_s": 6}])) == 1


def test_radio_blocking_wall_between_goals_is_rejected() -> None:
    goals = {"a": [-1.5, 3], "b": [1.5, 3]}
    wall = box(-1, 1, 1, 5)
    assert goal_problems(goals=goals, obstacles=[wall]) == []
    (problem,) = goal_problems(goals=goals, obstacles=[wall], radio={"range_m": 4, "walls": "block"})
    assert "'b' would end 3.00 m apart with no relay between them, and a wall blocks their line of sight" in problem
    flying = [drone("a", 0, 0, 1), drone("b", 1, 0, 1)]
    assert goal_problems(goals=goals, obstacles=[wall], radio={"range_m": 4, "walls": "block"}, robots=flying) == []


@pytest.mark.parametrize(("end", "problems"), [(0.47, 0), (0.55, 1), (3.0, 1)])
def test_thin_wall_separates_goals_unless_there_is_line_of_sight_past_its_end(end: float, problems: int) -> None:
    goals = {"a": [1, 0], "b": [3.2, 0]}  # each robot may be 0.3 m plus its tracking error bound, 0.18 m, off its goal
    assert (
        len(goal_problems(goals=goals, obstacles=[box(2, -3, 2.2, end)], radio={"range_m": 4, "walls": "block"}))
        == problems
    )


def test_a_goal_at_a_wall_is_refused_unless_it_can_be_flown_over() -> None:
    goals = {"a": [0, 0], "b": [1.05, 3]}
    low = box(1.1, 2, 2, 4, 0.5)
    (problem,) = goal_problems(0.1, goals=goals, obstacles=[low])
    assert "the goal of 'b', [1.05, 3], is too close to a wall or the geofence: a rover needs 0.38 m" in problem
    assert goal_problems(0.2, goals=goals, obstacles=[low]) == []
    assert goal_problems(0.1, goals=goals, obstacles=[low], robots=[rover("a", 0, 0), drone("b", 1, 0, 1)]) == []


@pytest.mark.parametrize(("gap", "problems"), [(0.7, 1), (0.8, 0)])
def test_goal_behind_walls_needs_a_passage_as_wide_as_the_robot(gap: float, problems: int) -> None:
    goals = {"a": [0, 0], "b": [4, 0]}
    walls = [box(2, -5, 2.5, -gap / 2), box(2, gap / 2, 2.5, 5)]
    found = goal_problems(goals=goals, obstacles=walls, radio={"range_m": 9})
    assert len(found) == problems
    assert all(
        "the goal of 'b', [4, 0], is unreachable: there is no path that is 0.76 m wide" in problem for problem in found
    )
    flying = [rover("a", 0, 0), drone("b", 1, 0, 1)]
    low = [box(2, -5, 2.5, 5, 1.0)]
    assert goal_problems(goals=goals, obstacles=low, radio={"range_m": 9}, robots=flying) == []


def test_start_outside_the_geofence_is_not_blamed_on_the_goal() -> None:
    (problem,) = goal_problems(robots=[rover("a", 4, 0), rover("b", 6, 0)])
    assert problem.startswith("robots[1]: 'b' starts outside the geofence")


def test_rover_goals_closer_than_the_separation_are_rejected() -> None:
    (problem,) = goal_problems(0.05, goals={"a": [0, 0], "b": [0.2, 0]})
    assert "the goals of 'a' and 'b' are 0.20 m apart, and the minimum separation is 0.72 m" in problem


def test_rovers_with_a_shared_goal_need_enough_area() -> None:
    mission = {"behaviour": "rendezvous", "goal_m": [0, 0]}
    many = {"robots": [group("r", 12, polygon=[[-3, -3], [3, -3], [3, 3], [-3, 3]])], "mission": mission}
    (problem,) = goal_problems(0.3, **many)
    assert "12 rovers with the same goal, [0, 0], need a radius of at least" in problem
    assert goal_problems(1.5, **many) == []


@pytest.mark.parametrize(("apart", "problems"), [(4.0, 0), (5.0, 1)])
def test_a_formation_wider_than_its_links_is_refused(apart: float, problems: int) -> None:
    mission = {"behaviour": "formation", "slots_m": [[0, 0], [apart, 0]]}
    found = check(scenario(mission=mission, expect={"formation_error_m": 0.2}))
    assert len(found) == problems
    assert all("mission.slots_m[0] and [1] are 5.00 m apart with no slot between" in problem for problem in found)


@pytest.mark.release
@given(st.integers(1, 5), st.floats(0.72, 1.5), st.floats(0, math.pi))
def test_feasible_arrangement_is_never_rejected(rings: int, spacing: float, turned: float) -> None:
    """Rovers on a hexagonal lattice, the densest packing, pass with their actual distance from the centre as bound."""
    steps = np.arange(-rings, rings + 1)
    rows = [(i + j / 2, j * math.sqrt(3) / 2) for i in steps for j in steps if abs(i + j) <= rings]
    places = spacing * np.array(rows)
    within = float(np.linalg.norm(places, axis=1).max()) + 1e-9
    entries = [rover(f"r{k}", float(x), float(y), heading_rad=turned) for k, (x, y) in enumerate(places)]
    mission, expect = {"behaviour": "rendezvous", "goal_m": [0, 0]}, {"arrived_within_m": within}
    wide = [[-20, -20], [20, 20]]
    assert [*arrival_problems(scenario(robots=entries, mission=mission, expect=expect, bounds_m=wide))] == []
