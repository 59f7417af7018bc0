"""A base in the world file: what makes no sense with it, and places that no chain of robots reaches from it."""

from __future__ import annotations

from typing import Any

import pytest
from test_checks import rover, scenario

from swarm_consensus.scenario.checks import check

ROBOTS = [rover("mast", 0, 0), rover("a", 1, 0), rover("b", 2, 0)]
WIDE = {"bounds_m": [[-5, -5], [50, 5]], "robots": ROBOTS, "radio": {"range_m": 5}}


def found(**mission: Any) -> list[str]:
    return check(scenario(**WIDE, mission={"base": "mast", **mission}))


def test_every_behaviour_takes_a_base() -> None:
    assert found(behaviour="rendezvous") == []
    assert found(behaviour="coverage") == []
    assert found(behaviour="flocking", goal_m=[3, 0]) == []


def test_places_that_no_chain_reaches_are_refused_with_what_would_do() -> None:
    """Rovers link up to 5 - 0.1 - 2 * 0.18 = 4.54 m, so two of them reach 9.08 m."""
    (problem,) = found(behaviour="go_to", goal_m=[20, 0])
    assert problem == (
        "mission.goal_m is [20, 0], 20.00 m from the base, 'mast', and a chain of 2 links of at most 4.54 m each "
        "reaches 9.08 m: [8.9, 0.0] would do, or 5 robots beside the base, or a radio.range_m of 10.55"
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
        ({"behaviour": "formation", "slots_m": [[0, 0], [1, 0], [2, 0]]}, "3 places for 2 robots"),
    ],
)
def test_the_base_is_sent_nowhere(mission: dict[str, Any], words: str) -> None:
    (problem,) = found(**mission)
    assert words in problem


def test_who_expects_all_to_arrive_needs_the_goal_within_a_link_of_the_base() -> None:
    expect = {"arrived_within_m": 1}
    (problem,) = check(scenario(**WIDE, expect=expect, mission={"base": "mast", "goal_m": [8, 0]}))
    assert "'mast' and 'a' are to be 8.00 m apart with nobody between" in problem
    assert check(scenario(**WIDE, expect=expect, mission={"base": "mast", "goal_m": [4, 0]})) == []
