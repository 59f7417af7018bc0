"""The packaged worlds are valid, and the pages about world files match the schema."""

import functools
import re
import runpy
from pathlib import Path

import numpy as np
import pytest
import yaml

from swarm_consensus.cli.schema import schema
from swarm_consensus.motion.behaviours import SHIPPED
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.placement import as_placed, place, separation
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.scenario.reading.refit import with_robots

ROOT = Path(__file__).parents[2]
WORLDS = sorted((ROOT / "worlds").glob("*.yaml"))
PAGE = (ROOT / "docs" / "worlds.md").read_text(encoding="utf-8")
REFERENCE = (ROOT / "docs" / "specification" / "keys.md").read_text(encoding="utf-8")
GENERATOR = runpy.run_path(str(ROOT / "docs" / "key_reference.py"))


def read(path: Path) -> Scenario:
    return parse(path.read_text(encoding="utf-8"), path.name)


def test_there_are_worlds() -> None:
    assert WORLDS


@pytest.mark.parametrize("path", WORLDS, ids=lambda path: path.stem)
def test_a_world_is_named_after_its_file_and_says_what_it_shows(path: Path) -> None:
    scenario = read(path)
    assert scenario.name == path.stem
    assert scenario.description
    assert scenario.expect.contacts == 0
    expect = scenario.expect  # it says when the mission is fulfilled
    fulfilled = {expect.arrived_within_m, expect.covered_within_m, expect.explored_share, expect.met_within_m}
    fulfilled |= {expect.active_by_s, expect.patrol_within_s, expect.tours_done, expect.dismissed_obeyed_s}
    fulfilled |= {expect.fenced_within_s, expect.home_within_m, expect.tasks_done}
    assert fulfilled != {None}


@pytest.mark.release_after(6)
@pytest.mark.slow
@pytest.mark.parametrize("path", WORLDS, ids=lambda path: path.stem)
def test_a_world_starts_with_any_of_many_seeds_and_as_placed_is_the_same_world(path: Path) -> None:
    scenario = read(path)
    reread = functools.cache(parse)  # many worlds have the same start with every seed
    for seed in range(25):
        robots = place(scenario, np.random.default_rng(seed))
        placed = reread(dump(as_placed(scenario, robots)), "world.yaml")
        again = place(placed, np.random.default_rng(seed + 1))
        assert [robot.position.tobytes() for robot in again] == [robot.position.tobytes() for robot in robots]


@pytest.mark.slow
def test_the_demo_is_what_was_promised() -> None:
    scenario = read(ROOT / "worlds" / "rendezvous.yaml")
    robots = place(scenario, np.random.default_rng(0))
    assert [robot.vehicle for robot in robots].count("multirotor") == 6
    assert [robot.vehicle for robot in robots].count("rover") == 6
    assert (scenario.radio.range_m, scenario.radio.loss, scenario.radio.delay_s) == (6.0, 0.1, 0.05)
    assert scenario.mission.goal_m is not None
    away = [np.linalg.norm(robot.position[:2] - scenario.mission.goal_m[:2]) for robot in robots]
    assert min(away) > 10
    assert check(with_robots(scenario, 50)) == []


# --- docs/worlds.md and the key reference -----------------------------------------------------------------------------


@pytest.mark.slow
def test_the_key_reference_is_up_to_date() -> None:
    assert GENERATOR["updated"](REFERENCE) == REFERENCE, "run `python docs/key_reference.py`"


@pytest.mark.slow
def test_every_key_has_a_description() -> None:
    types = schema()["$defs"]
    bare = [
        f"{path}.{key}"
        for name, path in GENERATOR["paths"](types).items()
        for key, node in types[name]["properties"].items()
        if not node.get("description")
    ]
    assert not bare, "give each of these fields a trailing comment, then run `python docs/key_reference.py`"


@pytest.mark.slow
def test_the_generator_restores_tables_and_keeps_notes() -> None:
    noted = REFERENCE.replace("\n\n### radio\n", "\n\nA | B\n---|---\n1 | 2\n\nA new note.\n\n### radio\n")
    damaged = re.sub(r"^`range_m` .*\n", "", noted, flags=re.MULTILINE)
    damaged = re.sub(r"^### gusts\n.*?(?=^### )", "", damaged, flags=re.MULTILINE | re.DOTALL)
    assert len({REFERENCE, noted, damaged}) == 3
    assert GENERATOR["updated"](damaged) == GENERATOR["updated"](noted)
    assert "1 | 2\n\nA new note." in GENERATOR["updated"](noted)
    with pytest.raises(ValueError, match="no section wireless; move or delete its notes"):
        GENERATOR["updated"](REFERENCE.replace("### radio\n", "### wireless\n"))


@pytest.mark.parametrize(
    "row",
    [
        "`range_m` | positive | required | largest distance",
        "`rate_hz` | integer 5 to 100 | `20` | ticks per second",
        "`walls` | `block`, `pass` | `pass` |",
        "`timeout_s` | positive, to 5 | `0.5` |",
        "`gnss_error_m` | 2 numbers, 0 to 50 | `[0.0, 0.0]` |",
        "`goals_m` | mapping of points | |",
        "`partitions` | [list](#radiopartitions) | |",
    ],
)
def test_the_key_reference_gives_types_bounds_and_defaults(row: str) -> None:
    assert f"\n{row}" in REFERENCE


def test_the_key_reference_lists_every_shipped_behaviour() -> None:
    table = REFERENCE.split("\nBehaviour | ")[1].split("\n\n")[0]
    assert set(re.findall(r"^`(\w+)`", table, flags=re.MULTILINE)) == SHIPPED


@pytest.mark.slow
def test_the_keys_on_the_page_exist_with_these_defaults() -> None:
    types = schema()["$defs"]
    rows = re.findall(r"^\| (`.*?) \|(.*?)\| ", PAGE, flags=re.MULTILINE)
    shown = {path: default.strip() for keys, default in rows for path in re.findall(r"`(.*?)`", keys)}
    assert 35 <= len(shown) <= 50  # the page is a selection
    for path, default in shown.items():
        *outer, key = path.split(".")
        kind = types["Scenario"]
        for section in outer:
            kind = types[GENERATOR["struct_in"](kind["properties"][section])]
        assert default == ("required" if key in kind["required"] else GENERATOR["default"](kind["properties"][key])), (
            path
        )


@pytest.mark.slow
def test_the_example_on_the_page_is_a_world() -> None:
    example = PAGE.split("```yaml\n")[1].split("```")[0]
    scenario = parse(example, "mine.yaml")
    place(scenario, np.random.default_rng(0))
    assert set(yaml.safe_load(example)) >= set(schema()["$defs"]["Scenario"]["required"])


def test_the_vehicles_on_the_page_are_the_real_ones() -> None:
    drone, rover = VEHICLES["multirotor"], VEHICLES["rover"]
    real = [drone.reach, rover.reach, separation(rover, rover), separation(drone, drone), separation(rover, drone)]
    shown = re.findall(r"([\d.]+) m", REFERENCE.split("## Built-in vehicles")[1])
    assert [float(number) for number in shown] == pytest.approx(real)
