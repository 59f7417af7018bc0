"""Nav2's packages and tf2_msgs, which have no wheels: from a sourced distribution, or the prefix ``SWARM_NAV2``."""

from __future__ import annotations

import ctypes
import os
from importlib import import_module
from pathlib import Path
from types import ModuleType

import pytest

_SERVERS = Path(os.environ.get("SWARM_NAV2", "/nowhere"), "lib/opennav_docking")
needs_servers = pytest.mark.skipif(not _SERVERS.is_dir(), reason="SWARM_NAV2 is no install prefix with Nav2's servers")


def import_nav2(module: str, monkeypatch: pytest.MonkeyPatch) -> ModuleType:
    """Import such a module and make it available to child processes, or skip the test."""
    if prefix := os.environ.get("SWARM_NAV2"):
        libraries = Path(prefix, "lib")
        (packages,) = libraries.glob("python3*/*-packages")
        monkeypatch.syspath_prepend(packages)
        monkeypatch.setenv("PYTHONPATH", str(packages), prepend=os.pathsep)
        monkeypatch.setenv("LD_LIBRARY_PATH", str(libraries), prepend=os.pathsep)
        for library in sorted(libraries.glob("lib*_msgs__rosidl_*.so")):  # this process has read LD_LIBRARY_PATH
            ctypes.CDLL(str(library))
        return import_module(module)
    return pytest.importorskip(module, reason=f"{module} is not installed: set SWARM_NAV2 to its install prefix")
