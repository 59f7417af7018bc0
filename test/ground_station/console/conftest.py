"""One browser for all page tests of a module, since starting one costs more than most tests."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

import pytest


@pytest.fixture(scope="module")
def _chromium() -> Iterator[tuple[asyncio.Runner, Any]]:
    from ground_station.console.browser import Browser  # needs aiohttp, which not all tests of this folder do

    with asyncio.Runner() as runner:
        browser = runner.run(Browser().__aenter__())
        yield runner, browser
        runner.run(browser.__aexit__())


@pytest.fixture
def in_browser(_chromium: tuple[asyncio.Runner, Any]) -> Iterator[Callable[[Callable[[Any], Awaitable[None]]], None]]:
    """Return a decorator that runs an asynchronous function at once, with the `Browser` as its argument."""
    runner, browser = _chromium
    browser.errors.clear()
    runner.run(browser.size(1280, 800))
    yield lambda steps: runner.run(steps(browser))
    runner.run(browser.open("about:blank"))
