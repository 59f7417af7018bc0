"""A world gets the checks of every extension that could find something in it, and each row has one check."""

from __future__ import annotations

from collections import Counter
from typing import Any

import pytest
import yaml

from swarm_consensus.scenario.extensions import EXTENSIONS, CheckRow, extension_in, needed_extensions
from swarm_consensus.scenario.partly import without
from swarm_consensus.scenario.reading.find import find_world, load
from swarm_consensus.scenario.reading.loading import examine

CONSENSUS = find_world("consensus")
SQUARE = [[5, 2], [6, 2], [6, 3], [5, 3]]


def test_each_row_is_filled_by_exactly_one_extension() -> None:
    rows = Counter(row for package in EXTENSIONS for row in extension_in(package, "world").checks)
    assert rows == Counter(CheckRow)


def test_a_consensus_world_needs_no_extension() -> None:
    assert needed_extensions(load(CONSENSUS)) == []


def test_an_invalid_key_does_not_rule_out_its_extension() -> None:
    assert needed_extensions(without(load(CONSENSUS), ["control", "apart_s"])) == ["territories"]


@pytest.mark.parametrize(
    ("keys", "problem"),
    [
        ({"expect": {"unordered_arming": 0}}, "no autopilot is simulated"),
        ({"doors": [{"zone": "gate"}]}, "there is no such zone"),
        ({"obstacles": [{"polygon_m": SQUARE, "base_m": 1.0}]}, "but terrain is not"),
        ({"people": {}}, "no robot has a scanner"),
    ],
)
def test_a_key_is_refused_if_the_section_that_it_needs_is_absent(keys: dict[str, Any], problem: str) -> None:
    content = yaml.safe_load(CONSENSUS.read_text()) | keys
    (found,) = examine(yaml.safe_dump(content), "world.yaml")[1]
    assert problem in found
