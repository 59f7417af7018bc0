"""A hundred robots on the console's page. `swarm bench console_page` measures its speed."""

from __future__ import annotations

from typing import Any

import pytest

pytest.importorskip("aiohttp")

from ground_station.console.browser import CHROMIUM, Browser
from ground_station.console.operating import CODE, row, visit
from ground_station.console.scripted_station import BusyStation

from swarm_consensus.ground_station.console import server
from swarm_consensus.ground_station.console.server import ConsoleServer

pytestmark = [pytest.mark.release, pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")]

UPDATES = 36  # between two measurements
# Bytes. A parsed update of 100 robots takes more than 30 kB, so keeping each would add over 1 MB. The trails, which
# are bounded but not yet full, add 100 points of about 40 bytes per update: 0.15 MB.
GROWTH = 0.6e6


def test_the_page_does_not_grow_and_any_robot_is_one_click_away(
    in_browser: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(server, "LISTS_S", server.PICTURES_S)
    station = BusyStation(100)

    @in_browser
    async def _(browser: Browser) -> None:
        async def size_after(updates: int) -> tuple[float, int]:
            await browser.until(f"Number(document.getElementById('notice').textContent) >= {updates}")
            return await browser.heap(), await browser.value("document.querySelectorAll('*').length")

        async with visit(browser, ConsoleServer(station.plan, station, CODE)):
            heap, nodes = await size_after(UPDATES)
            later_heap, later_nodes = await size_after(2 * UPDATES)
            assert later_heap - heap < GROWTH
            assert later_nodes - nodes <= 80  # three lists of up to 8 entries, with 4, 3 and 3 elements each
            await browser.click("#overview :nth-child(87)")
            await browser.centre(row(86), scroll=False)
            assert await browser.text("#detail-name") == "robot_86"
