"""Routes: waypoints visited in order, with a dwell time."""

from __future__ import annotations

import pytest

from swarm_consensus.errors import InputError
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
file_version: 1
name: rounds
bounds_m: [[-3, -3], [3, 3]]
radio: {range_m: 10}
robots:
  - {name: guard, vehicle: rover, position_m: [-1, 0]}
  - {name: drone, vehicle: multirotor, position_m: [1, 0, 1]}
mission:
  behaviour: go_to
  routes_m: {guard: [[-1, 1], [-2, 1]], drone: [[1, -1, 2], [2, -1]]}
expect: {contacts: 0, arrived_within_m: 0.4, visited_at_least: 2}
duration_s: 14
"""


def _held(world: str) -> dict[str, bool]:
    verdict = judged_run(parse(world, "rounds"), 0)
    return {each.name: each.held for each in verdict.expectations}


@pytest.mark.release
def test_each_visits_its_places_in_order_and_stays_at_the_last() -> None:
    assert _held(WORLD) == {"contacts": True, "arrived_within_m": True, "visited_at_least": True}


@pytest.mark.release
def test_long_dwell_time_reduces_the_visits() -> None:
    waits = WORLD.replace("expect:", "  stay_s: 10\nexpect:")
    assert _held(waits)["visited_at_least"] is False
    assert _held(waits.replace("duration_s: 14", "duration_s: 30"))["visited_at_least"] is True


@pytest.mark.release
def test_a_route_that_repeats_has_no_last_place() -> None:
    rounds = WORLD.replace("expect:", "  repeat: true\nexpect:").replace("arrived_within_m: 0.4, ", "")
    assert _held(rounds.replace("least: 2", "least: 4").replace("duration_s: 14", "duration_s: 30"))["visited_at_least"]


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("guard: [[", "gaurd: [[", "did you mean 'guard'?"),
        ("[-2, 1]", "[-9, 1]", "mission.routes_m.guard[1] is [-9.0, 1.0], outside the geofence"),
        ("[[-1, 1], [-2, 1]]", "[]", "mission.routes_m.guard is empty"),
        ("expect:", "  repeat: true\nexpect:", "routes that repeat have no end"),
        ("expect:", "  goals_m: {guard: [1, 1]}\nexpect:", "make the goal its last waypoint"),
        ("go_to", "rendezvous", "rendezvous does not use it; remove it, or set behaviour to formation or go_to"),
    ],
)
def test_what_is_wrong_with_a_route_is_said(old: str, new: str, words: str) -> None:
    with pytest.raises(InputError) as caught:
        parse(WORLD.replace(old, new, 1), "rounds")
    assert words in str(caught.value)
