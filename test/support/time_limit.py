"""A pytest plug-in that ends a case that hangs, and prints the stack of each thread.

It ends the process, because a hang in DDS ignores signals and the package has its own use for SIGALRM. With xdist, the
case then fails. Pass ``--max-worker-restart 0``, or each new worker would run the same case again.
"""

from __future__ import annotations

import faulthandler
import os
from collections.abc import Generator

import pytest

LIMIT_S = 300.0  # of wall time, for each of set-up, call and tear-down
RELEASE_LIMIT_S = 3600.0  # for a case with the marker `release`
_STDERR = pytest.StashKey[int]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--time-limit", type=float, metavar="S", help="end a case after this time instead")


def pytest_configure(config: pytest.Config) -> None:
    config.stash[_STDERR] = os.dup(2)  # while the output is not captured


def limit_of(item: pytest.Item) -> float:
    return item.config.option.time_limit or (RELEASE_LIMIT_S if item.get_closest_marker("release") else LIMIT_S)


def _limited(item: pytest.Item) -> Generator[None, object, object]:
    faulthandler.dump_traceback_later(limit_of(item), exit=True, file=item.config.stash[_STDERR])
    try:
        return (yield)
    finally:
        faulthandler.cancel_dump_traceback_later()


# A timer for the whole case would not cover the tear-down after a failure, at which pytest cancels it.
@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None, object, object]:
    return (yield from _limited(item))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, object, object]:
    return (yield from _limited(item))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item: pytest.Item) -> Generator[None, object, object]:
    return (yield from _limited(item))
