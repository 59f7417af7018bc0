"""A pytest plug-in that measures each case's CPU time, starts the longest files first, and resumes an interrupted run.

Cases are ordered by file, because those of one file share fixtures that run a simulation.
"""

from __future__ import annotations

import json
import os
from collections import Counter
from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest

STORED = Path(__file__).parents[1] / "cpu_times.json"
STORED_FROM_S = 1.0  # shorter cases hardly affect the order
LONG_S = 30.0  # a case that takes more is named
# Files whose cases share nothing, and together take longer than all that another worker has to do.
SPREAD = {"test/campaign/test_mixed_worlds.py"}
_BEGAN = pytest.StashKey[float]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--store-times", action="store_true", help=f"update {STORED.name} with this run's CPU times")
    parser.addoption("--resume", type=Path, metavar="FILE", help="list passed cases in FILE, and omit those it lists")


def pytest_configure(config: pytest.Config) -> None:
    if not hasattr(config, "workerinput"):  # with xdist, only the controller sees all reports
        config.pluginmanager.register(Results(config))


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config: pytest.Config, log: Any) -> Any:
    """With ``--dist loadfile``, hand out the cases of `SPREAD` one by one."""
    from xdist.scheduler import LoadFileScheduling

    class Spreading(LoadFileScheduling):
        def _split_scope(self, nodeid: str) -> str:
            return nodeid if file_of(nodeid) in SPREAD else file_of(nodeid)

    return Spreading(config, log) if config.option.dist == "loadfile" else None


def cpu_time() -> float:
    """Return the CPU time of this process and of the children that it has waited for, s."""
    return sum(os.times()[:4])


def stored_times() -> dict[str, float]:
    return json.loads(STORED.read_text(encoding="utf-8")) if STORED.exists() else {}


def file_of(case: str) -> str:
    return case.partition("::")[0]


def longest_first(items: list[pytest.Item], times: dict[str, float]) -> list[pytest.Item]:
    totals = Counter()
    for item in items:
        totals[file_of(item.nodeid)] += times.get(item.nodeid, 0.0)
    return sorted(items, key=lambda item: -totals[file_of(item.nodeid)])


@pytest.hookimpl(trylast=True)  # after -m has selected
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    record = config.option.resume
    if record is not None and record.exists():
        passed = set(record.read_text(encoding="utf-8").splitlines())
        config.hook.pytest_deselected(items=[item for item in items if item.nodeid in passed])
        items[:] = [item for item in items if item.nodeid not in passed]
    if hasattr(config, "workerinput"):
        items[:] = longest_first(items, stored_times())


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item) -> None:
    item.stash[_BEGAN] = cpu_time()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    report.cpu_s = cpu_time() - item.stash[_BEGAN]  # since the beginning of the setup
    return report


class Results:
    """Collects the cases that have passed, with their CPU times."""

    def __init__(self, config: pytest.Config) -> None:
        self._options = config.option
        self._times: dict[str, float] = {}
        self._passed: set[str] = set()

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.failed and (record := self._options.resume) is not None:  # pytest explains it only hours later
            record.parent.mkdir(parents=True, exist_ok=True)
            with record.with_suffix(".failures").open("a", encoding="utf-8") as file:
                print(f"FAILED {report.nodeid}", report.longreprtext, sep="\n", file=file)
        if report.when == "call" and report.passed:
            self._passed.add(report.nodeid)
        if report.when != "teardown" or not report.passed or report.nodeid not in self._passed:
            return
        self._times[report.nodeid] = report.cpu_s
        if (record := self._options.resume) is not None:
            record.parent.mkdir(parents=True, exist_ok=True)
            with record.open("a", encoding="utf-8") as file:
                print(report.nodeid, file=file)

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        record = self._options.resume
        if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and record is not None and record.exists():
            session.exitstatus = pytest.ExitCode.OK  # all have passed before
        if self._options.store_times:
            times = stored_times() | self._times
            kept = {
                case: round(took, 1)
                for case, took in sorted(times.items())
                if took >= STORED_FROM_S and (session.config.rootpath / file_of(case)).exists()
            }
            STORED.write_text(json.dumps(kept, indent=0) + "\n", encoding="utf-8")

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        for case, took in Counter(self._times).most_common():
            if took > LONG_S:
                terminalreporter.write_line(f"over {LONG_S:g} s of CPU time: {case} took {took:.0f} s")
