"""setup.py installs a ROS package: marker, manifest, launch files, parameters, worlds and executables.

These tests need setuptools but not ROS, and download nothing.
"""

from __future__ import annotations

import ast
import re
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from xml.etree import ElementTree

import pytest

ROOT = Path(__file__).parents[2]


@pytest.fixture(scope="module")
def prefix(tmp_path_factory: pytest.TempPathFactory, copied: Callable[[Path], None]) -> Path:
    """An installation like those of wheels and colcon."""
    pytest.importorskip("setuptools", reason="setuptools is not installed")
    source, prefix = tmp_path_factory.mktemp("source"), tmp_path_factory.mktemp("prefix")
    copied(source)
    command = [sys.executable, "setup.py", "-q", "install_data", f"--install-dir={prefix}"]
    result = subprocess.run(command, cwd=source, capture_output=True, text=True, timeout=60, check=False)
    assert result.returncode == 0, result.stderr
    return prefix


@pytest.mark.slow
def test_the_package_is_in_the_index(prefix: Path) -> None:
    assert (prefix / "share/ament_index/resource_index/packages/swarm_consensus").is_file()
    assert (prefix / "share/swarm_consensus/package.xml").is_file()


@pytest.mark.release
@pytest.mark.parametrize(("folder", "pattern"), [("launch", "*.launch.py"), ("config", "*.*"), ("worlds", "*.yaml")])
def test_every_file_of_a_folder_is_installed(prefix: Path, folder: str, pattern: str) -> None:
    installed = {path.name for path in (prefix / "share/swarm_consensus" / folder).glob(pattern)}
    assert installed == {path.name for path in (ROOT / folder).glob(pattern)} != set()


@pytest.mark.parametrize("node", ["robot_node", "world_node"])
def test_every_node_is_executable_by_all(prefix: Path, node: str) -> None:
    path = prefix / "lib/swarm_consensus" / node
    assert path.stat().st_mode & 0o111 == 0o111
    assert re.search(rf"-m swarm_consensus\.ros\.\w+\.{node} ", path.read_text())


def test_imports_of_launch_files_exist() -> None:
    """`launch` has no wheel, so CI skips `test_launch`; without this test a moved name would first fail on a robot."""
    trees = [ast.parse(path.read_text(encoding="utf-8")) for path in (ROOT / "launch").glob("*.launch.py")]
    imports = [node for tree in trees for node in ast.walk(tree) if isinstance(node, ast.ImportFrom)]
    taken = {(node.module, each.name) for node in imports for each in node.names if node.module}
    ours = {(module, name) for module, name in taken if module.startswith("swarm_consensus.")}
    assert len(ours) > 5
    assert [each for each in ours if not hasattr(__import__(each[0], fromlist=[each[1]]), each[1])] == []


def test_executable_uses_the_python_of_its_installation(prefix: Path) -> None:
    python = prefix / "bin/python3"
    python.parent.mkdir(exist_ok=True)
    python.write_text('#!/bin/sh\necho "$@"\n')
    python.chmod(0o755)
    node = prefix / "lib/swarm_consensus/robot_node"
    result = subprocess.run([node, "a b"], capture_output=True, text=True, check=True)
    assert result.stdout == "-m swarm_consensus.ros.robot.robot_node a b\n"


def test_colcon_can_read_the_options_back() -> None:
    # colcon evaluates the repr of every option, and that of python_requires is not a literal
    options = [line.partition("=")[0].strip() for line in (ROOT / "setup.cfg").read_text().splitlines()]
    assert "python_requires" not in options


def test_package_xml_lists_every_ros_package_that_is_imported_or_launched() -> None:
    sources = [
        path.read_text(encoding="utf-8")
        for room in ("swarm_consensus", "launch")
        for path in (ROOT / room).rglob("*.py")
    ]
    found = {name for text in sources for name in re.findall(r"^from (\w+)\.(?:msg|srv) import", text, re.MULTILINE)}
    found |= {name for text in sources for name in re.findall(r"^from (rclpy|launch|launch_ros)\b", text, re.MULTILINE)}
    found |= {name for text in sources for name in re.findall(r'\bpackage="(\w+)"', text)} - {"swarm_consensus"}
    told = {each.text for each in ElementTree.parse(ROOT / "package.xml").iter("exec_depend")}
    assert len(found) > 8
    assert found <= told
