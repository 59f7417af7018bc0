"""A list that exceeds its limit is refused before any check reads its entries."""

from collections.abc import Iterator
from functools import reduce
from typing import Any

import msgspec
import pytest

from swarm_consensus.cli import main
from swarm_consensus.errors import InputError
from swarm_consensus.run import settings
from swarm_consensus.run.options import MOST_SEEDS
from swarm_consensus.run.sweep import sweep
from swarm_consensus.scenario import Scenario, roster
from swarm_consensus.scenario.checks import check, missions
from swarm_consensus.scenario.limits import MOST_PLACES, PROBLEMS
from swarm_consensus.scenario.reading.refit import with_robots
from swarm_consensus.scenario.syntax import references

SQUARE = [[0, 0], [4, 0], [4, 4], [0, 4]]
ROVER = {"name": "a", "vehicle": "rover", "position_m": [0, 0]}
GROUP = {"group": "r", "count": 4, "vehicle": "rover", "spawn": {"polygon_m": SQUARE, "spacing_m": 1}}
WORLD = {
    "file_version": 1,
    "name": "lab",
    "bounds_m": [[-9, -9], [9, 9]],
    "radio": {"range_m": 20},
    "robots": [GROUP],
    "duration_s": 9,
}
POINT = [1, 1]
TASKS = {"mission": {"behaviour": "tasks"}, "agreement": {}}
# By the path of a list: the keys of a world in which it has one entry too many.
TOO_LONG: dict[str, dict[str, Any]] = {
    "mission.slots_m": {"mission": {"behaviour": "formation", "slots_m": [POINT] * 257}},
    "mission.points_m": {"mission": {"behaviour": "patrol", "points_m": [POINT] * 351}},
    "mission.graph.graphs": {"mission": {"behaviour": "consensus", "graph": {"graphs": ["ring"] * 33, "switch_s": 1}}},
    "radio.access_points_m": {"radio": {"range_m": 20, "access_points_m": [POINT] * 65}},
    "places": {"places": [{"name": "p", "at_m": POINT}] * 1001},
    "tasks": TASKS | {"tasks": [{"name": "t", "stops": [{"at_m": POINT}]}] * 4097},
    "quantities": {"quantities": [{"name": "q", "source": "position"}] * 4},
    "choices": {"choices": [{"name": "c", "kind": "map"}] * 3},
    "docks": {"battery": {"capacity_j": 1000}, "claims": {}, "docks": [{"name": "d", "position_m": POINT}] * 257},
    "agreement.voters": {"agreement": {"voters": ["r"] * 8}},
    "agreement.computers": {"agreement": {"computers": ["c"] * 8}},
}


class CountOnly(list[Any]):
    """A list of which only the length may be read."""

    def __iter__(self) -> Iterator[Any]:
        raise AssertionError("a check has read the entries")


def world(**keys: Any) -> Scenario:
    return msgspec.convert(WORLD | keys, Scenario)


def forbid(*_: Any) -> None:
    raise AssertionError("the work has begun")


@pytest.mark.parametrize("path", TOO_LONG)
def test_no_check_reads_a_list_that_is_too_long(path: str) -> None:
    scenario = world(**TOO_LONG[path])
    *sections, key = path.split(".")
    section = reduce(getattr, sections, scenario)
    entries = getattr(section, key)
    msgspec.structs.force_setattr(section, key, CountOnly(entries))
    (problem,) = check(scenario)
    assert problem.startswith(f"{path} has {len(entries)} ")
    assert f"must have at most {len(entries) - 1}" in problem


@pytest.mark.parametrize(
    ("keys", "start"),
    [
        ({"robots": [ROVER] * 257}, "robots has 257 robots, must have at most 256"),
        ({"zones": [{"name": "z", "polygon_m": SQUARE}] * 129}, "zones has 129 entries, must have at most 128"),
        ({"zones": [{"name": "z", "polygon_m": SQUARE * 257}]}, "zones has 1028 corners in all, must have at most"),
        (
            {"vehicles": {"v": {"kind": "rover", "like": "jackal", "scanner": [{"range_m": 5}] * 9}}},
            "vehicles.v.scanner has 9 scanners, must have at most 8",
        ),
        (
            {"decisions": [{"name": "d", "about": "meeting_point", "members": [f"x{i}" for i in range(21)]}]},
            "decisions[0].members has 21 entries, must have at most 10",
        ),
    ],
    ids=["robots", "zones", "corners", "scanners", "members"],
)
def test_faulty_entries_of_a_list_that_is_too_long_are_not_reported(keys: dict[str, Any], start: str) -> None:
    (problem,) = check(world(**keys))
    assert problem.startswith(start)


def test_other_problems_are_reported_beside_a_list_that_is_too_long() -> None:
    problems = check(world(robots=[ROVER | {"speed_m_s": 99}], **TOO_LONG["places"]))
    assert [problem.split()[0] for problem in problems] == ["places", "robots[0].speed_m_s"]


@pytest.mark.parametrize("count", [5, 257])
def test_slots_are_not_compared_if_there_are_more_than_robots(count: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(missions, "_slot_problems", lambda _, path, *__: forbid() if "shapes" in path else ())
    shapes = [{"at_s": 1, "slots_m": [POINT] * count}]
    (problem,) = check(world(mission={"behaviour": "formation", "slots_m": SQUARE, "shapes": shapes}))
    assert problem.startswith(f"mission.shapes[0].slots_m has {count} slots")


def test_robots_are_counted_without_naming_them(monkeypatch: pytest.MonkeyPatch) -> None:
    scenario = world()
    monkeypatch.setattr(roster, "range", forbid, raising=False)
    with pytest.raises(InputError, match="--robots 100000000: robots has 100000000 robots, must have at most 256"):
        with_robots(scenario, 100_000_000)


@pytest.mark.parametrize(("known", "searches"), [(MOST_PLACES, PROBLEMS), (MOST_PLACES + 1, 0)])
def test_searches_for_similar_places_are_bounded(known: int, searches: int, monkeypatch: pytest.MonkeyPatch) -> None:
    asked: list[str] = []
    monkeypatch.setattr(references, "get_close_matches", lambda name, *_: asked.append(name) or [])
    docks = [{"place": "unknown"} for _ in range(2 * PROBLEMS)]
    assert len(references.locate({"places": [{"name": f"p{i}"} for i in range(known)], "docks": docks})) == len(docks)
    assert len(asked) == searches


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (["--robots", "4,257"], "--robots has 257, must be at most 256"),
        (["--robots", "4,5", "--set", f"duration_s={'9,' * 501}"], "give 1,002 combinations, must give at most 1,000"),
    ],
    ids=["robots", "combinations"],
)
def test_sweep_is_refused_before_it_reads_a_world(
    arguments: list[str], said: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(settings, "resolve", forbid)
    assert main(["sweep", "rendezvous", *arguments]) == 2
    assert said in capsys.readouterr().err


@pytest.mark.parametrize("last", [MOST_SEEDS, 10**20])
def test_too_many_seeds_are_refused(last: int, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as ended:
        main(["sweep", "rendezvous", "--seeds", f"0..{last}"])
    assert ended.value.code == 2
    assert "more than 1,000,000,000 seeds" in capsys.readouterr().err
    with pytest.raises(InputError, match="seeds, must have at most 1,000,000,000"):
        sweep("rendezvous", range(last + 1))


def test_range_of_settings_beyond_the_machines_integers_is_refused() -> None:
    with pytest.raises(InputError, match="combinations, must give at most 1,000"):
        sweep("rendezvous", [0], settings={"duration_s": range(1, 10**20)})
