"""The API reference offers names one by one, and each name that it has ever offered keeps working."""

import re
from importlib import import_module
from importlib.util import find_spec
from operator import attrgetter
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
LINES = (ROOT / "test" / "data" / "offered_names.txt").read_text(encoding="utf-8").splitlines()
OFFERED = [line.split(":") for line in LINES if not line.startswith("#")]


def entries():
    pages = [page.read_text(encoding="utf-8") for page in (ROOT / "docs").rglob("*.md")]
    return [name for page in pages for name in re.findall(r"^::: *(\S+)", page, re.MULTILINE)]


def test_the_reference_has_no_whole_module():
    paths = {name: ROOT.joinpath(*name.split(".")) for name in entries()}
    assert "swarm_consensus.run.api.simulation.Simulation" in paths
    assert [name for name, path in paths.items() if path.is_dir() or path.with_suffix(".py").exists()] == []


def test_each_entry_of_the_reference_is_recorded_as_offered():
    recorded = {f"swarm_consensus.{module}.{name}" for module, name in OFFERED}
    assert [name for name in entries() if name not in recorded] == [], "add them to test/data/offered_names.txt"


@pytest.mark.slow
def test_each_offered_name_can_be_imported():
    missing, has_ros = [], find_spec("rclpy") is not None
    for module, name in OFFERED:
        if has_ros or not module.startswith("ros."):
            try:
                attrgetter(name)(import_module(f"swarm_consensus.{module}".rstrip(".")))
            except (ImportError, AttributeError) as error:
                missing.append(f"{module}:{name}: {error}")
    assert missing == []
