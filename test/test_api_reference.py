"""The API reference offers names one by one, and each of them exists."""

import inspect
import re
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path

import msgspec
import pytest

ROOT = Path(__file__).parents[1]


def entries():
    pages = [page.read_text(encoding="utf-8") for page in (ROOT / "docs").rglob("*.md")]
    return [name for page in pages for name in re.findall(r"^::: *(\S+)", page, re.MULTILINE)]


def test_the_reference_has_no_whole_module():
    paths = {name: ROOT.joinpath(*name.split(".")) for name in entries()}
    assert "swarm_consensus.run.api.simulation.Simulation" in paths
    assert [name for name, path in paths.items() if path.is_dir() or path.with_suffix(".py").exists()] == []


@pytest.mark.slow
def test_each_entry_can_be_imported_and_each_record_shows_its_signature():
    has_ros = find_spec("rclpy") is not None
    for name in entries():
        if has_ros or not name.startswith("swarm_consensus.ros."):
            module, _, attribute = name.rpartition(".")
            entry = getattr(import_module(module), attribute)
            if isinstance(entry, type) and issubclass(entry, msgspec.Struct):
                assert [*inspect.signature(entry).parameters] == [*entry.__struct_fields__], name
