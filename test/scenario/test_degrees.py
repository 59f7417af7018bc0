"""Positions in latitude and longitude: converted to metres by the vehicle driver's formula, or rejected clearly."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.scenario.syntax.degrees import InMetres
from swarm_consensus.vehicles.mavlink.frames import GeoPlace, from_origin

ORIGIN = {"latitude_deg": 52.0, "longitude_deg": 4.0, "altitude_m": 3.0}


def at(latitude: float, longitude: float, **more: float) -> dict[str, float]:
    return {"latitude_deg": latitude, "longitude_deg": longitude, **more}


def metres(latitude: float, longitude: float) -> Any:
    return pytest.approx(from_origin(GeoPlace(52.0, 4.0, 3.0), latitude, longitude), abs=1e-4)


WORLD: dict[str, Any] = {
    "file_version": 1,
    "name": "field",
    "origin": ORIGIN,
    "bounds_m": [at(51.999, 3.999), at(51.999, 4.001), at(52.001, 4.001), at(52.001, 3.999)],
    "obstacles": [{"polygon_m": [at(52.0005, 4.0), at(52.0005, 4.0001), at(52.0006, 4.0)]}],
    "radio": {"range_m": 60},
    "robots": [
        {"name": "drone", "vehicle": "multirotor", "position_m": at(52.0, 4.0, altitude_m=1.5)},
        {"name": "rover", "vehicle": "rover", "position_m": [5, 0]},
    ],
    "mission": {"behaviour": "go_to", "goals_m": {"rover": at(52.0001, 4.0)}, "routes_m": {"drone": [at(52, 4.0002)]}},
    "duration_s": 10,
}


def read(**changes: Any) -> Any:
    return parse(yaml.safe_dump(WORLD | changes), "field.yaml")


def problems_of(**changes: Any) -> tuple[str, ...]:
    with pytest.raises(InputError) as caught:
        read(**changes)
    return caught.value.problems


def test_conversion_matches_the_vehicle_driver() -> None:
    scenario = read()
    assert scenario.bounds_m[2] == metres(52.001, 4.001)
    assert scenario.obstacles[0].polygon_m[1] == metres(52.0005, 4.0001)
    assert scenario.robots[0].position_m == [0.0, 0.0, 1.5]
    assert scenario.mission.goals_m["rover"] == metres(52.0001, 4.0)
    assert scenario.mission.routes_m["drone"][0] == metres(52.0, 4.0002)


def test_docks_and_points_of_a_patrol_may_be_in_degrees() -> None:
    dock = {"name": "east", "position_m": at(52.0, 4.0003)}
    mission = {"behaviour": "patrol", "points_m": [at(52.0002, 4.0), [1, 2]]}
    scenario = read(mission=mission, docks=[dock], battery={"capacity_j": 4000}, claims={}, radio={"range_m": 200})
    assert scenario.docks[0].position_m == metres(52.0, 4.0003)
    assert scenario.mission.points_m == [metres(52.0002, 4.0), [1, 2]]


def test_runs_are_stored_in_metres() -> None:
    stored = dump(read())
    assert stored.count("latitude_deg") == 1  # of the origin
    assert parse(stored, "world.yaml") == read()


def test_content_without_degrees_is_unchanged() -> None:
    content = {"bounds_m": [[0, 1], [2, 3]], "mission": {"options": {"goal_m": {"latitude_deg": 1}}}, 3: None}
    assert InMetres(content).content == content
    assert InMetres([1]).content == [1]


def goal(place: Any, **changes: Any) -> tuple[str, ...]:
    return problems_of(mission={"behaviour": "rendezvous", "goal_m": place}, **changes)


def test_degrees_without_an_origin_are_rejected_with_a_suggested_origin() -> None:
    world = {key: value for key, value in WORLD.items() if key != "origin"}
    with pytest.raises(InputError) as caught:
        parse(yaml.safe_dump(world, sort_keys=False), "field.yaml")
    (problem,) = caught.value.problems
    assert problem == (
        "field.yaml: bounds_m[0] is in degrees, but the file has no geodetic origin: add the line  "
        "origin: {latitude_deg: 51.999, longitude_deg: 3.999}  or another point nearby (line 4)"
    )


@pytest.mark.parametrize(
    ("place", "words"),
    [
        (at(4.0, 52.0), "are latitude and longitude swapped, here or in origin?"),
        (
            at(52.0, 5.0),
            "mission.goal_m is {latitude_deg: 52, longitude_deg: 5}, 69 km from origin, must be within 50 km",
        ),
        (at(-52.0, -176.0), "20038 km from origin"),  # the antipode, which projects to [0, 0]
        (at(152.0, 4.0), "mission.goal_m.latitude_deg is 152.0, must be at most 90"),
        ({"latitude_deg": 52.0}, "mission.goal_m.longitude_deg is missing"),
        (at(52.0, 4.0, height_m=3), "mission.goal_m.height_m is not a known key"),
    ],
)
def test_invalid_position_is_reported_in_one_sentence(place: Any, words: str) -> None:
    (problem,) = goal(place)
    assert words in problem


def test_latitude_out_of_range_suggests_swapped_coordinates() -> None:
    west = {"latitude_deg": 37.0, "longitude_deg": -122.0}
    (problem,) = goal(at(-122.0, 37.0), origin=west, bounds_m=[[-50, -50], [50, 50]], obstacles=[], robots=ROVERS)
    assert "must be at least -90; are latitude and longitude swapped" in problem


ROVERS = [{"name": name, "vehicle": "rover", "position_m": [x, 0]} for x, name in enumerate("ab")]


def test_invalid_origin_is_the_only_reported_problem() -> None:
    (problem,) = problems_of(origin={"latitude_deg": 52.0})
    assert "origin.longitude_deg is missing" in problem


def test_drone_position_without_an_altitude_suggests_altitude_m() -> None:
    robots = [{"name": "drone", "vehicle": "multirotor", "position_m": at(52.0, 4.0)}, WORLD["robots"][1]]
    (problem,) = problems_of(robots=robots)
    assert "must be [x, y, z] for a multirotor; in degrees z is altitude_m" in problem


def test_formation_slots_are_offsets_and_cannot_be_in_degrees() -> None:
    found = problems_of(mission={"behaviour": "formation", "slots_m": [at(52.0, 4.0), [1, 0]]})
    assert any("mission.slots_m[0] is {" in problem and "must be a list" in problem for problem in found)
