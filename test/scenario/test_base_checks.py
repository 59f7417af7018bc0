"""Checks of a mission with a base: conflicting settings, and goals that no relay chain from the base can reach."""

from __future__ import annotations

from typing import Any

import pytest
from test_checks import rover, scenario

from swarm_consensus.scenario.checks import check

ROBOTS = [rover("mast", 0, 0), rover("a", 1, 0), rover("b", 2, 0)]
WIDE = {"bounds_m": [[-5, -5], [50, 5]], "robots": ROBOTS, "radio": {"range_m": 5}}


def found(**mission: Any) -> list[str]:
    return check(scenario(**WIDE, mission={"base": "mast", **mission}))


def test_every_behaviour_accepts_a_base() -> None:
    assert found(behaviour="rendezvous") == []
    assert found(behaviour="coverage") == []
    assert found(behaviour="flocking", goal_m=[3, 0]) == []


def test_goal_beyond_the_relay_chain_is_rejected_with_working_repairs() -> None:
    """Rovers link up to 5 - 0.1 - 2 * 0.18 = 4.54 m, so two of them reach 9.08 m."""
    (problem,) = found(behaviour="go_to", goal_m=[20, 0])
    assert problem == (
        "mission.goal_m is [20, 0], 20.00 m from the base, 'mast', but a chain of 2 links of at most 4.54 m "
        "reaches only 9.08 m; move it to [8.9, 0.0], use 5 robots besides the base, or set radio.range_m to 10.55; "
        "or let robots leave radio range, with control.apart_s: 95"
    )
    assert found(behaviour="go_to", goal_m=[8.9, 0]) == []
    more = [rover(name, 1 + place, 0) for place, name in enumerate("abcde")]
    assert check(scenario(**WIDE | {"robots": [ROBOTS[0], *more]}, mission={"base": "mast", "goal_m": [20, 0]})) == []
    assert check(scenario(**WIDE | {"radio": {"range_m": 10.55}}, mission={"base": "mast", "goal_m": [20, 0]})) == []


def test_a_swarm_that_keeps_no_links_may_leave_its_base() -> None:
    assert check(scenario(**WIDE, control={"redundancy": 0}, mission={"base": "mast", "goal_m": [20, 0]})) == []


@pytest.mark.parametrize(
    ("mission", "words"),
    [
        ({"behaviour": "follow", "leader": "mast", "goal_m": [1, 0]}, "mission.leader is 'mast'"),
        ({"behaviour": "go_to", "goals_m": {"mast": [1, 0]}}, "mission.goals_m.mast is given"),
        ({"behaviour": "go_to", "goal_m": [1, 0], "informed": ["mast"]}, "mission.informed names only 'mast'"),
        ({"behaviour": "formation", "slots_m": [[0, 0], [1, 0], [2, 0]]}, "3 slots for 2 robots"),
    ],
)
def test_base_cannot_be_given_a_goal_or_role(mission: dict[str, Any], words: str) -> None:
    (problem,) = found(**mission)
    assert words in problem


def test_arrival_expectation_needs_the_goal_within_one_link_of_the_base() -> None:
    expect = {"arrived_within_m": 1}
    (problem,) = check(scenario(**WIDE, expect=expect, mission={"base": "mast", "goal_m": [8, 0]}))
    assert "'mast' and 'a' would end 8.00 m apart with no relay between them" in problem
    assert check(scenario(**WIDE, expect=expect, mission={"base": "mast", "goal_m": [4, 0]})) == []
