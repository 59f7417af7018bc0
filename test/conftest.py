"""Rooms whose tests need ROS, from a distribution or from wheels: marked, and skipped where it is not installed.

Messages check the types of their fields here. Tests run the package's source, since some change what it does; what they
start elsewhere runs as it does for users. That the compiled form gives the same bits is a test of its own.
"""

from __future__ import annotations

import importlib.util
import os
from importlib import import_module
from pathlib import Path

import pytest

chosen = os.environ.get("SWARM_COMPILED")
os.environ["SWARM_COMPILED"] = "0"
import_module("swarm_consensus.compiled")
if chosen is None:
    del os.environ["SWARM_COMPILED"]
else:
    os.environ["SWARM_COMPILED"] = chosen

ROOMS = {"dds", "ros"}
MISSING = importlib.util.find_spec("rclpy") is None

if not MISSING:
    # Read once by each package of messages, when it is imported; what tests start elsewhere runs as it does for users.
    before = os.environ.get("ROS_PYTHON_CHECK_FIELDS")
    os.environ["ROS_PYTHON_CHECK_FIELDS"] = "1"
    import_module("swarm_consensus.ros.sim.world_node")
    import_module("swarm_consensus.ros.sim.composed")
    if before is None:
        del os.environ["ROS_PYTHON_CHECK_FIELDS"]
    else:
        os.environ["ROS_PYTHON_CHECK_FIELDS"] = before


class Unread(pytest.Module):
    """A module of tests that could not even be imported."""

    def collect(self) -> list[pytest.Item]:
        pytest.skip("rclpy is not installed: pip install '.[ros]'", allow_module_level=True)


def needs_ros(path: Path) -> bool:
    return any(path.is_relative_to(Path(__file__).parent / room) for room in ROOMS)


def pytest_pycollect_makemodule(module_path: Path, parent: pytest.Collector) -> pytest.Module | None:
    return Unread.from_parent(parent, path=module_path) if MISSING and needs_ros(module_path) else None


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        if needs_ros(item.path):
            item.add_marker(pytest.mark.dds)
