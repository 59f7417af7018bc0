"""Selects the form of the package that a test runs on, and skips the tests that need ROS where it is missing.

Tests run the package as users do: compiled, unless the build is missing or stale. Tests that patch compiled code carry
the marker ``source`` (see support/source_marker.py) and run in a second invocation, ``SWARM_COMPILED=0 pytest -m
source``. With ``SWARM_CI=1``, a package that is not compiled and a skipped browser test are failures.
"""

from __future__ import annotations

import functools
import gc
import importlib.util
import inspect
import os
import signal
from collections import Counter
from collections.abc import Generator, Iterator
from importlib import import_module
from pathlib import Path

# Before NumPy loads, and as the command line does: idle BLAS threads spin, on the core of the other worker.
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")

import pytest
from hypothesis import HealthCheck, settings
from source_marker import install_guard, may_need_source, patches_compiled_code

from swarm_consensus.compiled import RUNS
from swarm_consensus.robot.failures import InternalErrors

ROS_FOLDERS = {"dds", "ros"}
ROS_MISSING = importlib.util.find_spec("rclpy") is None
CI = os.environ.get("SWARM_CI") == "1"

for variable in ("FORCE_COLOR", "NO_COLOR", "COLUMNS", "TTY_COMPATIBLE"):  # they change what the command line prints
    os.environ.pop(variable, None)

# No test may fail because the machine is busy. With CI=true, the parent profile also fixes the examples.
settings.register_profile("untimed", settings.default, deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("untimed")

if RUNS:
    install_guard()

if not ROS_MISSING:
    # Make ROS messages check their field types, in this process only: each message package reads this on import.
    before = os.environ.get("ROS_PYTHON_CHECK_FIELDS")
    os.environ["ROS_PYTHON_CHECK_FIELDS"] = "1"
    import_module("swarm_consensus.ros.sim.world_node")
    import_module("swarm_consensus.ros.sim.composed")
    if before is None:
        del os.environ["ROS_PYTHON_CHECK_FIELDS"]
    else:
        os.environ["ROS_PYTHON_CHECK_FIELDS"] = before


class SkippedModule(pytest.Module):
    """A test module that cannot be imported without ROS."""

    def collect(self) -> list[pytest.Item]:
        pytest.skip("rclpy is not installed: pip install '.[ros]'", allow_module_level=True)


@functools.cache
def needs_ros(path: Path) -> bool:
    return any(path.is_relative_to(Path(__file__).parent / folder) for folder in ROS_FOLDERS)


def code_of(item: pytest.Function) -> list[object]:
    """Return a test's function, fixtures and parameters."""
    fixtures = [each.func for found in item._fixtureinfo.name2fixturedefs.values() for each in found]
    parameters = item.callspec.params.values() if hasattr(item, "callspec") else ()
    return [inspect.unwrap(item.function), *fixtures, *parameters]


@pytest.fixture(scope="module")
def unrendered_plots() -> Iterator[None]:
    """Draw the plots of each report, but leave out their rendering, which takes a second per report."""
    from swarm_consensus.evaluation import drawing, report

    def draw(plot: drawing.Plot, width: float = 5.4, height: float = 2.8) -> str:
        with drawing.figure_of(plot, width, height):
            return "<svg></svg>"

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(report, "svg", draw)
        yield


_RECORD_ERROR = InternalErrors._record


def _raise_error(errors: InternalErrors, text: str, error: Exception) -> None:
    raise error


@pytest.fixture
def survived_errors(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let robots survive internal errors, as they do outside the tests. In any other test, each one is raised."""
    monkeypatch.setattr(InternalErrors, "_record", _RECORD_ERROR)


@functools.cache
def _load_loopback_profile() -> None:
    from swarm_consensus.ros.confinement import checked_session
    from swarm_consensus.ros.environment import local_domain

    with local_domain(), checked_session():
        pass


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Give Fast DDS the profile of a simulation, whichever test comes first: it reads only one in a process."""
    if item.get_closest_marker("dds") and not ROS_MISSING:
        _load_loopback_profile()


def pytest_configure() -> None:
    InternalErrors._record = _raise_error
    # A shell's background job ignores Ctrl-C, and so would the programs that the tests interrupt.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    if CI and not RUNS and os.environ.get("SWARM_COMPILED") != "0":
        raise pytest.UsageError("the package is not compiled: mypyc failed, or a source tree shadows the installation")
    if CI:
        import_module("aiohttp")  # without it, the browser tests would be skipped at collection


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Keep the garbage collector off the modules and test items, which are permanent and slow to scan."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.collect()
        gc.freeze()
        gc.enable()


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Speed up the second invocation: do not import test modules that cannot have a ``source`` test."""
    selection = config.option.markexpr
    if (selection == "source" or selection.startswith("source and ")) and collection_path.match("test_*.py"):
        return None if may_need_source(collection_path) else True
    return None


def pytest_pycollect_makemodule(module_path: Path, parent: pytest.Collector) -> pytest.Module | None:
    return SkippedModule.from_parent(parent, path=module_path) if ROS_MISSING and needs_ros(module_path) else None


@pytest.hookimpl(tryfirst=True)  # before -m selects by marker
def pytest_collection_modifyitems(items: list[pytest.Function]) -> None:
    seen = Counter()
    for item in items:
        test = (item.parent, item.originalname)
        seen[test] += 1
        if (kept := item.get_closest_marker("release_after")) and seen[test] > kept.args[0]:
            item.add_marker(pytest.mark.release)
        if needs_ros(item.path):
            item.add_marker(pytest.mark.dds)
        if may_need_source(item.path) and patches_compiled_code(code_of(item), item.module.__name__):
            item.add_marker(pytest.mark.source)
        if RUNS and item.get_closest_marker("source"):
            item.add_marker(pytest.mark.skip(reason="patches compiled code: run it with SWARM_COMPILED=0"))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Function) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if CI and report.skipped and hasattr(item.module, "CHROMIUM") and not hasattr(report, "wasxfail"):
        report.outcome, report.longrepr = "failed", f"browser tests must run in CI: {report.longrepr}"
    return report
