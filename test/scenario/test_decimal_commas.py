"""A decimal comma in a point would add a coordinate."""

from __future__ import annotations

import pytest

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.scenario.reading.stored import Purpose

WORLD = """\
file_version: 1
name: commas
description: "text may have [2,5, 1]"  # and so may a comment: [2,5, 1]
bounds_m: [[-9,-9], [9,9]]
radio: {range_m: 9}
robots: [{name: a, vehicle: multirotor, position_m: [0, 0, 1]}]
mission: {behaviour: go_to, goal_m: %s}
duration_s: 5
"""


@pytest.mark.parametrize(("goal", "number"), [("[2,5, 1]", "2.5"), ("[2, 1,5]", "1.5"), ("[-2,5, 1]", "-2.5")])
def test_a_point_with_a_decimal_comma_is_refused(goal: str, number: str) -> None:
    with pytest.raises(InputError, match=rf"site.yaml: .* decimal comma; write {number} for one .*\(line 7\)"):
        parse(WORLD % goal, "site.yaml")


@pytest.mark.parametrize("goal", ["[2,5,1]", "[2, 5, 1]", "[2.0,5, 1]"])
def test_commas_that_can_only_separate_are_accepted(goal: str) -> None:
    assert list(parse(WORLD % goal, "site.yaml").mission.goal_m) == [2, 5, 1]


def test_a_stored_world_keeps_its_meaning() -> None:
    assert list(parse(WORLD % "[2,5, 1]", "world.yaml", purpose=Purpose.READ).mission.goal_m) == [2, 5, 1]
