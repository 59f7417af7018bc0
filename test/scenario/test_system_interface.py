"""Shipped systems and users' systems declare their keys and checks through one interface."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import msgspec
import pytest

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import DECLARED, Scenario
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.scenario.reading.refit import grown
from swarm_consensus.scenario.registry import SHIPPED, owner_of, shipped
from swarm_consensus.systems.charging.schema import Dock

WORLD = {
    "file_version": 1,
    "name": "own",
    "bounds_m": [[-9, -9], [9, 9]],
    "radio": {"range_m": 12},
    "robots": [{"name": name, "vehicle": "rover", "position_m": [x, 0]} for name, x in (("a", -1), ("b", 1))],
    "duration_s": 4,
}
MODULE = """
from msgspec.structs import replace
from swarm_consensus import System

class Strict(System):
    def __init__(self, stage=""):
        self.stage = stage
    def check(self, scenario):
        return [] if scenario.duration_s > 1 else ["duration_s is short"]
    def check_places(self, scenario):
        return ["robots is misplaced"] * (self.stage == "places")
    def check_links(self, scenario, links):
        return [f"robots has {links.sum() // 2} link"] * (self.stage == "links")
    def check_paths(self, scenario):
        return [1 / 0] if self.stage == "paths" else []
    def scaled(self, scenario, size, pace):
        return replace(scenario, description=f"{size} {pace}")
"""


@pytest.fixture(autouse=True)
def module(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "strict_system.py").write_text(MODULE)
    monkeypatch.syspath_prepend(str(tmp_path))


def parsed(stage: str = "", **changes: Any) -> Scenario:
    systems = [{"use": "strict_system:Strict", "options": {"stage": stage}}]
    return parse(json.dumps(WORLD | {"systems": systems} | changes), "w")


def test_each_declared_key_belongs_to_one_shipped_system() -> None:
    owners = [(key, name) for name in SHIPPED for key in shipped(name).world_keys]
    assert sorted(owners) == sorted((key, owner_of(key).name) for key in DECLARED)


def test_a_section_has_the_type_that_its_system_declares() -> None:
    scenario = msgspec.convert(WORLD | {"docks": [{"name": "a", "position_m": [0, 3]}]}, Scenario)
    assert scenario.docks == [Dock("a", [0.0, 3.0])]


@pytest.mark.slow
def test_empty_sections_import_no_system() -> None:
    text = json.dumps(WORLD | DECLARED | {"armed": True, "obstacles": []})
    program = f"""
import sys
from swarm_consensus.scenario.reading.loading import parse
parse({text!r}, "w")
assert "swarm_consensus.systems" not in sys.modules
"""
    subprocess.run([sys.executable, "-c", program], check=True)


@pytest.mark.parametrize(
    ("stage", "says"),
    [
        ("places", "robots is misplaced"),
        ("links", "robots has 1 link"),
        ("paths", r"systems\[0\] raised an exception in its check_paths\(\): .*strict_system.py:\d+: ZeroDivision"),
    ],
)
def test_a_users_system_takes_part_in_every_stage_of_the_checks(stage: str, says: str) -> None:
    with pytest.raises(InputError, match=says):
        parsed(stage)


def test_a_users_check_that_reads_an_invalid_field_adds_no_problem() -> None:
    with pytest.raises(InputError) as refusal:
        parsed(duration_s="long")
    assert refusal.value.problems == ("w: duration_s is 'long', must be a number (line 1)",)


def test_a_users_system_scales_with_the_world() -> None:
    assert grown(parsed(), 2.0, 3.0, upwards=False).description == "2.0 3.0"


def test_an_invalid_field_elsewhere_does_not_let_a_malformed_dock_reach_the_geometry() -> None:
    docks, battery = [{"name": "a", "position_m": [0, 3, 1]}], {"capacity_j": 9000}
    with pytest.raises(InputError, match=r"docks\[0\].position_m has 3 numbers"):
        parsed(docks=docks, claims={}, battery=battery, expect={"permit_back_s": "soon"})
