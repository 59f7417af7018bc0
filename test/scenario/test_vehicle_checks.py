"""An invalid vehicle, or one that does not fit its world, is rejected with a message that suggests a repair."""

from __future__ import annotations

import pytest

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.checks.vehicles import consequences
from swarm_consensus.scenario.reading.loading import parse

WORLD = """\
file_version: 1
name: site
bounds_m: [[-20, -20], [20, 20]]
altitude_m: [0.5, 10]
radio: {range_m: 60}
robots:
  - {name: a, vehicle: VEHICLE, position_m: [-5, 0, 4]}
  - {name: b, vehicle: VEHICLE, position_m: [5, 0, 4]}
duration_s: 10
"""


def world(vehicle: str = "copter_450", **sections: str) -> str:
    lines = [line for line in WORLD.splitlines() if line.split(":")[0] not in sections]
    return "\n".join([*lines, *(f"{name}: {text}" for name, text in sections.items())]).replace("VEHICLE", vehicle)


def described(fields: str) -> str:
    return world("mine", vehicles=f"{{mine: {{{fields}}}}}")


def problems(text: str) -> tuple[str, ...]:
    with pytest.raises(InputError) as caught:
        parse(text, "site.yaml")
    return tuple(problem.removeprefix("site.yaml: ") for problem in caught.value.problems)


@pytest.mark.parametrize(
    ("fields", "sentence"),
    [
        ("kind: copter", "vehicles.mine.kind is 'copter', must be multirotor or rover"),
        (
            "kind: multirotor, breaking_m_s2: 3",
            "vehicles.mine.breaking_m_s2 is not a known key; did you mean 'braking_m_s2'?",
        ),
        (
            "kind: multirotor, like: mine",
            "vehicles.mine.like is 'mine', must be one of copter_450, crazyflie, ",
        ),
        ("kind: multirotor, like: copter450", "vehicles.mine.like is 'copter450', must be one of "),
        (
            "kind: multirotor, like: turtlebot",
            "vehicles.mine.like is 'turtlebot', which is a rover, but kind is multirotor; use one of copter_450, ",
        ),
        (
            "kind: multirotor, lookahead_m: 0.2",
            "vehicles.mine.lookahead_m is given, but only a rover has a lookahead point",
        ),
        ("kind: multirotor, yaw_rate_rad_s: 0", "vehicles.mine.yaw_rate_rad_s is 0, must be greater than 0"),
        (
            "kind: multirotor, yaw_rate_rad_s: 90",
            "vehicles.mine.yaw_rate_rad_s is 90, must be at most 20; if you meant degrees per second, write 1.57",
        ),
        (
            "kind: multirotor, radius_m: 0.3 m",
            "vehicles.mine.radius_m is '0.3 m', must be a number without its unit, in m",
        ),
        (
            "kind: multirotor, braking_m_s2: 3 m/s2",
            "vehicles.mine.braking_m_s2 is '3 m/s2', must be a number without its unit, in m/s²",
        ),
        ("kind: multirotor, lag_s: '0.5'", "vehicles.mine.lag_s is '0.5', must be a number: 0.5, without quotes"),
        ("kind: multirotor, lag_s: '0,5'", "vehicles.mine.lag_s is '0,5', must be a number: 0.5, with a point"),
        ("kind: multirotor, lag_s: 0,5", "vehicles.mine.5 is not a known key; was a comma meant for a decimal point?"),
        (
            "kind: multirotor, speed_m_s: 10, tracking_m: 0.3",
            "vehicles.mine.speed_m_s is 10, but tracking_m 0.3 at control.rate_hz 20 limits the speed to 3.6 m/s; ",
        ),
        ("kind: multirotor, silence_s: 3", "control.max_age_s is 1, must be at least 3, the command timeout of a mine"),
    ],
)
def test_invalid_vehicle_is_rejected(fields: str, sentence: str) -> None:
    found = problems(described(fields))
    assert any(problem.startswith(sentence) for problem in found), found


def test_the_speed_that_a_refusal_suggests_is_accepted() -> None:
    text = described("kind: multirotor, speed_m_s: 3.6, tracking_m: 0.3")  # in floating point, 0.6 * 0.3 * 20 < 3.6
    assert parse(text, "site.yaml").vehicles["mine"].speed_m_s == 3.6


@pytest.mark.parametrize(
    ("sections", "sentence"),
    [
        (
            {"vehicles": "[{name: mine, kind: rover}]"},
            "vehicles is [{'kind': 'rover', 'name': 'mine'}], must be a mapping by name without dashes, as vehicles: ",
        ),
        (
            {"bounds_m": "[[-2, -1], [2, 1]]"},
            (
                "bounds_m leaves a copter_450 2.24 m of travel, but its stopping distance from 3 m/s is 3.14 m; make "
                "the geofence at least 4.91 m"
            ),
        ),
        (
            {"altitude_m": "[3.6, 4.4]"},
            "altitude_m spans 0.8 m, must span at least 1 m: a copter_450 may be up to 0.5 m above or below",
        ),
        (
            {"radio": "{range_m: 2.5}"},
            "radio.range_m is 2.5, must be at least 2.83: the minimum separation of a copter_450 and a copter_450",
        ),
    ],
)
def test_world_too_small_for_its_vehicles_is_rejected(sections: dict[str, str], sentence: str) -> None:
    found = problems(world(**sections))
    assert any(problem.startswith(sentence) for problem in found), found


def test_suggested_values_are_accepted() -> None:
    near = world(radio="{range_m: 2.83}", bounds_m="[[-2.455, -1], [2.455, 1]]")
    assert parse(near.replace("[-5, 0", "[-0.9, 0").replace("[5, 0", "[0.825, 0"), "").radio.range_m == 2.83


def test_heading_in_degrees_is_recognised_and_rejected() -> None:
    text = world().replace("position_m: [5, 0, 4]", "position_m: [5, 0, 4], heading_rad: 270")
    assert problems(text)[0].startswith(
        "robots[1].heading_rad is 270, must be between -6.2832 and 6.2832; if you meant degrees, write -1.57"
    )


def test_stopping_distance_and_clearances_are_reported() -> None:
    lines = [*consequences(parse(world(), ""))]
    # 0.53 * 3 + 9 / 5.8 = 3.14; 2 * (0.36 + 0.5) = 1.72; in 0.05 + 0.3 s it goes another 1.05
    assert lines[0] == "copter_450: stopping distance from 3 m/s is 3.14 m"
    assert "1.72 m between centres at rest; two that approach head-on at 3 m/s need 10.1 m" in lines[1]
    assert lines[2].endswith("a passage must be 1.76 m wide")
    assert lines[3].endswith("two of them is 58.90 m")  # 60 - 0.1 - 2 * 0.5


def test_nothing_is_reported_for_vehicles_without_inertia() -> None:
    assert [*consequences(parse(world("multirotor"), ""))] == []
