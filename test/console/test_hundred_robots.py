"""A hundred robots at ten updates per second: memory use of the page and the server stays bounded."""

from __future__ import annotations

import asyncio
import gc
import math
import time
import tracemalloc
from typing import Any

import pytest

pytest.importorskip("aiohttp")

from aiohttp.test_utils import TestServer
from console.browser import CHROMIUM, Browser

from swarm_consensus.console import server
from swarm_consensus.console.server import ConsoleServer

pytestmark = [pytest.mark.slow, pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")]

COUNT = 100
FAST = 4  # times as many pictures as usual, so that all that is kept of ways and histories is soon full
SECONDS = 15.0  # between two looks
GROWTH = 1e6  # bytes between two looks; if pictures were kept, it would be ten times as much


class Crowd:
    """A station that hears robots who go round in circles."""

    def __init__(self) -> None:
        self.begin = time.monotonic()
        robots = [{"name": f"robot_{number}", "flies": number % 2 == 0, "radius": 0.2} for number in range(COUNT)]
        fence = [[-30, -30], [30, -30], [30, 30], [-30, 30]]
        self.plan = {"name": "crowd", "fence": fence, "walls": [], "docks": [], "goals": [], "robots": robots}
        self.plan |= {"orders": False, "origin": None}

    def moment(self) -> dict[str, Any]:
        turn = (time.monotonic() - self.begin) / 5.0
        places = [(5.0 + robot / 5.0, turn + robot) for robot in range(COUNT)]
        robots = [[round(r * math.cos(a), 2), round(r * math.sin(a), 2), 1.0, 0.0, 0.1, 0] for r, a in places]
        return {"robots": robots, "links": [[i, (i + 1 + k) % COUNT] for i in range(COUNT) for k in range(3)]}

    def lists(self) -> dict[str, Any]:
        status = {"mode": "moving", "why": "", "errand": "", "charge": 0.5, "lambda2": 1.0}
        status |= {"state": "in_swarm", "reason": ""}
        return {"status": [status] * COUNT, "orders": [], "proposal": None}

    def give(self, words: list[str], to: list[str]) -> str:
        return ""

    def dismiss(self, place: list[float]) -> None: ...

    def read_journal(self, robot: str) -> None: ...


async def taken(browser: Browser) -> tuple[float, float]:
    """Return the bytes that the page and this process use, at the least: a picture may be on its way."""
    looks = []
    for _ in range(8):
        await browser.ask("HeapProfiler.collectGarbage")
        gc.collect()
        looks.append(((await browser.ask("Runtime.getHeapUsage"))["usedSize"], tracemalloc.get_traced_memory()[0]))
    page, process = zip(*looks, strict=True)
    return min(page), min(process)


def test_a_hundred_robots_take_no_more_memory_as_time_goes_by(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "PICTURES_S", FAST * server.PICTURES_S)
    monkeypatch.setattr(server, "LISTS_S", server.PICTURES_S)

    async def whole() -> list[tuple[float, float]]:
        station = Crowd()
        async with TestServer(ConsoleServer(station.plan, station).app()) as running, Browser() as browser:
            await browser.open(f"http://127.0.0.1:{running.port}/")
            await browser.until(f"document.querySelectorAll('#robots .good').length === {COUNT}")
            tracemalloc.start()
            found = []
            for _ in range(3):
                await browser.value(f"new Promise((done) => setTimeout(done, {1000 * SECONDS}))")
                found.append(await taken(browser))
            return found

    _, *later = asyncio.run(whole())
    tracemalloc.stop()
    for before, after in zip(*later, strict=True):
        assert after - before < GROWTH
