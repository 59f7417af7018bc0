"""A separate copy of the source tree, from which the tests install."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
PACKAGE = ("package.xml", "setup.py", "setup.cfg", "pyproject.toml", "requirements-robot.txt", "README.md", "LICENSE")
FOLDERS = ("swarm_consensus", "launch", "config", "worlds", "resource")
BUILT = ("__pycache__", "*.so", "compiled.txt")


@pytest.fixture(scope="session")
def copied() -> Callable[[Path], None]:
    """Copy the package's files into a folder, so that no build folder appears in the checkout."""

    def copy(folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        for name in PACKAGE:
            shutil.copy(ROOT / name, folder)
        for name in FOLDERS:
            shutil.copytree(ROOT / name, folder / name, ignore=shutil.ignore_patterns(*BUILT))

    return copy
