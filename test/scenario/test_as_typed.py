"""World files as users type them: unambiguous variants are accepted."""

from __future__ import annotations

import pytest

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.loading import parse

WORLD = """file_version: 1
name: typed
bounds_m: [[-9, -6], [9, 6]]
radio: {range_m: 10}
robots:
  - {name: a, vehicle: rover, position_m: [-7, -2]}
mission: {behaviour: go_to, goal_m: [1, 1]}
duration_s: 30
"""


def typed(before: str, after: str) -> Scenario:
    assert before in WORLD
    return parse(WORLD.replace(before, after), "typed.yaml")


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("radio: ", "radio:\u00a0"),
        ("  - {name", "\u00a0 - {name"),
        ("[-7, -2]", "[-7, -2, 0]"),
        ("[1, 1]", "[1, 1, 0.0]"),
    ],
)
def test_equivalent_spellings_parse_to_the_same_values(before: str, after: str) -> None:
    found = typed(before, after)
    assert found.radio.range_m == 10
    assert found.robots[0].position_m[:2] == [-7, -2]  # type: ignore[index]


def test_a_rover_does_not_start_in_the_air() -> None:
    with pytest.raises(
        InputError, match=r"robots\[0\].position_m is .*, but a rover is a ground vehicle; remove the altitude, 1.5"
    ):
        typed("[-7, -2]", "[-7, -2, 1.5]")


def test_goal_on_the_ground_is_outside_the_altitude_band_if_a_robot_flies() -> None:
    flying = (
        "  - {name: b, vehicle: multirotor, position_m: [-5, -2, 1]}\nmission: {behaviour: go_to, goal_m: [1, 1, 0]}"
    )
    with pytest.raises(InputError, match="outside altitude_m"):
        typed("mission: {behaviour: go_to, goal_m: [1, 1]}", flying)
