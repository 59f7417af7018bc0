"""The audited core contains what the proofs rest on, and stays small enough to read."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest
from experiments.audited_core import PACKAGE, groups

SPECIFICATION = Path(__file__).parents[2] / "docs/specification/guarantees.md"
MOST_ATTRIBUTES = 25
pytestmark = pytest.mark.slow


def test_core_contains_the_files_that_feed_the_shield_and_obey_it():
    names = {path.stem for paths in groups().values() for path in paths}
    assert {"stops", "start_check", "landing", "neighbours", "state_relay", "robot_node", "pass_through"} <= names
    assert {"access", "doors", "leases", "lease_client", "semaphore"} <= names
    assert not {"crossing", "retreat", "guidance", "navigation", "guarded_component"} & names


def test_reading_order_lists_each_file_of_s1_and_s2_once():
    section = SPECIFICATION.read_text(encoding="utf-8").partition("## The audited core")[2].partition("\n## ")[0]
    listed = re.findall(r"`(\w+)`", section[section.index("| Subject") :])
    assert sorted(listed) == sorted(path.stem for path in groups()["S1 and S2"])


def assigned(node: ast.AST) -> set[str]:
    stores = [each for each in ast.walk(node) if isinstance(each, ast.Attribute) and isinstance(each.ctx, ast.Store)]
    return {each.attr for each in stores if getattr(each.value, "id", "") == "self"}


@pytest.mark.parametrize("package", ["safety", "robot"])
def test_classes_have_few_attributes_and_assign_one_per_line(package):
    for path in (PACKAGE / package).rglob("*.py"):
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            most = {ast.ClassDef: MOST_ATTRIBUTES, ast.Assign: 1}.get(type(node))
            assert most is None or len(assigned(node)) <= most, f"{path}:{node.lineno}"
