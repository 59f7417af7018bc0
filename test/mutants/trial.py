"""Runs tests on a copy of the checkout, in a forked process, until the first failure or a limit on CPU time."""

from __future__ import annotations

import contextlib
import gc
import os
import re
import signal
import sys
import time
from collections import deque
from collections.abc import Collection, Generator, Sequence
from importlib import import_module
from pathlib import Path
from typing import Literal, NoReturn

import msgspec
import pytest
from mutants.catalogue import PACKAGE, ROOT

_TURN_S = 1.0  # CPU time after which a file's remaining cases wait for the next files
_QUICK_S = 0.7  # CPU time after which a quick search abandons a case
_WAITING = 4  # files that have a turn before those cases
_WALL = 20  # wall time per CPU time, at which a trial that only waits ends
_LIBRARIES = ("hypothesis.strategies", "joblib", "nacl.signing", "scipy.optimize", "scipy.sparse.csgraph", "shapely")
# These tests plant a fault of their own and expect its effect, so their failure shows nothing about the product.
_PLANTS_A_FAULT = re.compile(r"(?<!un)mutant|planted|is_needed|weaker_rule")
_NO_FAILURES = (pytest.skip.Exception, pytest.xfail.Exception)


class Outcome(msgspec.Struct, frozen=True):
    kind: Literal["failed", "passed", "limit", "broken"]
    test: str = ""  # that failed, or that ran at the limit
    message: str = ""
    seconds: float = 0.0  # CPU time of that test
    cases: int = 0  # that passed


class _LazyRun:
    """A pytest plugin that collects each file only when its turn has come, and ends the process with an `Outcome`."""

    def __init__(self, first: Sequence[str], files: Sequence[str], left_out: Collection[str], quick: bool, pipe: int):
        self._first = first
        self._files = files
        self._left_out = left_out
        self._quick = quick
        self._pipe = pipe
        self._folders: dict[Path, pytest.Collector] = {}
        self._test = ""
        self._abandoned: str | None = None
        self._began = 0.0
        self._longest = 0.0  # s of CPU time for one case; 0: no limit
        self._passed = 0

    def end(self, kind: str, message: str = "") -> NoReturn:
        outcome = Outcome(kind, self._test, message[:300], round(time.process_time() - self._began, 2), self._passed)
        os.write(self._pipe, msgspec.json.encode(outcome) + b"\n")
        os._exit(0)

    def pytest_collection(self) -> bool:
        return True

    @pytest.hookimpl(wrapper=True)
    def pytest_collect_directory(self, path: Path) -> Generator[None, pytest.Collector, pytest.Collector]:
        """Keep each folder's node from one collection to the next, because the fixtures of its conftest.py need it."""
        return self._folders.setdefault(path, (yield))

    def pytest_runtestloop(self, session: pytest.Session) -> None:
        for test in self._first:
            self._run(deque(self._collect(session, test)), float("inf"), 0.0)
        queue: list[str | deque[pytest.Item]] = list(self._files)
        while queue:
            items = queue.pop(0)
            if isinstance(items, str):
                items = deque(item for item in self._collect(session, items) if not (self._quick and _is_slow(item)))
            self._run(items, time.process_time() + _TURN_S, _QUICK_S * self._quick)
            if items:
                queue.insert(_WAITING, items)
        self.end("limit" if self._quick else "passed")

    def _collect(self, session: pytest.Session, test: str) -> list[pytest.Item]:
        if function_of(test) in self._left_out:
            return []
        try:
            items = sorted(session.perform_collect([test]), key=_is_slow)
        except pytest.UsageError:  # a recorded test has been renamed
            return []
        items = [item for item in items if function_of(item.nodeid) not in self._left_out]
        return [item for item in items if not _PLANTS_A_FAULT.search(item.name)]

    def _run(self, items: deque[pytest.Item], until: float, longest: float) -> None:
        self._longest = longest
        while items and time.process_time() < until:
            item = items.popleft()
            self._test, self._began = item.nodeid, time.process_time()
            item.ihook.pytest_runtest_protocol(item=item, nextitem=items[0] if items else None)
        if items:
            items[0].session._setupstate.teardown_exact(None)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self) -> Generator[None, None, None]:
        signal.signal(signal.SIGVTALRM, self._abandon)
        signal.setitimer(signal.ITIMER_VIRTUAL, self._longest)
        try:
            return (yield)
        finally:
            signal.setitimer(signal.ITIMER_VIRTUAL, 0.0)

    def _abandon(self, *_: object) -> None:
        self._abandoned = self._test  # a property test may turn the interruption into a failure
        pytest.skip("too long for a quick search")

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_makereport(self, call: pytest.CallInfo[None]) -> None:
        if call.excinfo is None:
            self._passed += call.when == "call"
        elif self._test != self._abandoned and not call.excinfo.errisinstance(_NO_FAILURES):
            self.end("failed", call.excinfo.exconly())

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if report.failed:
            self._test = report.nodeid
            self.end("failed", report.longreprtext[-300:])


def function_of(test: str) -> str:
    """Return a test's identifier without its parameters."""
    return test.partition("[")[0]


def _is_slow(item: pytest.Item) -> bool:
    return item.get_closest_marker("slow") is not None


def prepare() -> None:
    """Load the libraries once, for all trials. The package itself must not be loaded, since each trial changes it."""
    os.environ.update(SWARM_COMPILED="0", OPENBLAS_NUM_THREADS="1", PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
    os.environ["PYTHONDONTWRITEBYTECODE"] = ""
    for library in _LIBRARIES:
        import_module(library)
    hypothesis = import_module("hypothesis")
    phases = (hypothesis.Phase.explicit, hypothesis.Phase.generate)  # shrinking a failure takes long
    hypothesis.settings.register_profile("trial", derandomize=True, deadline=None, phases=phases)
    hypothesis.settings.load_profile("trial")
    assert PACKAGE not in sys.modules
    gc.freeze()


def run(
    copy: Path,
    first: Sequence[str],
    files: Sequence[str] = (),
    *,
    limit: float,
    left_out: Collection[str] = (),
    quick: bool = False,
) -> Outcome:
    """Run the tests `first` and then the `files`, as far as they belong to CI, for at most `limit` s of CPU time.

    With `quick`, the `files` run without their slow cases. Tests that need ROS are skipped, since a node that is killed
    leaves files behind.
    """
    reading, writing = os.pipe()
    child = os.fork()
    if child == 0:
        try:
            _try(copy, _LazyRun(first, files, left_out, quick, writing), limit)
        finally:
            os._exit(1)
    os.close(writing)
    try:
        with os.fdopen(reading, "rb") as pipe:
            line = pipe.readline()
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(child, signal.SIGKILL)  # the trial's own group, with the programs that its tests have started
        os.waitpid(child, 0)
    return msgspec.json.decode(line, type=Outcome) if line else Outcome("broken", message="the process died")


def _is_library(folder: str) -> bool:
    path = Path(folder).resolve()
    return path.is_relative_to(Path(sys.prefix).resolve()) or not path.is_relative_to(ROOT.resolve())


def _try(copy: Path, plugin: _LazyRun, limit: float) -> None:
    os.setsid()
    os.chdir(copy)
    os.environ["PYTHONPATH"] = str(copy)
    sys.path[:] = [str(copy), *filter(_is_library, sys.path)]
    sys.dont_write_bytecode = False
    sys.modules["rclpy"] = None
    for stream in (1, 2):
        os.dup2(os.open(os.devnull, os.O_WRONLY), stream)
    for number, timer, seconds in (
        (signal.SIGPROF, signal.ITIMER_PROF, limit),
        (signal.SIGALRM, signal.ITIMER_REAL, _WALL * limit),
    ):
        signal.signal(number, lambda *_: plugin.end("limit"))
        signal.setitimer(timer, seconds)
    assert Path(import_module(PACKAGE).__file__).is_relative_to(copy)
    options = ["-m", "not release", "-p", "no:cacheprovider", "--assert=plain", f"--basetemp={copy / 'temporary'}"]
    plugin.end("broken", f"pytest ended with {pytest.main(options, [plugin])!r}")
