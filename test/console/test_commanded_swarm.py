"""Twelve robots commanded from the console in a real browser, and operators whose orders are denied."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import numpy as np
import pytest

pytest.importorskip("aiohttp")

from aiohttp.test_utils import TestServer
from console.browser import CHROMIUM, Browser
from console.memory_station import MemoryStation, flying

from swarm_consensus.console.server import ConsoleServer

pytestmark = [pytest.mark.slow, pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")]

CODE = "1234-5678"
GIVEN = "document.getElementById('given').textContent"
START = [[-18, -7], [-10, -7], [-10, 7], [-18, 7]]
WORLD = f"""
file_version: 1
name: twelve
bounds_m: [[-20, -8], [20, 8]]
altitude_m: [0.3, 3.0]
radio: {{range_m: 60, loss: 0.1}}
robots:
  - {{group: rover, vehicle: rover, count: 6, spawn: {{polygon_m: {START}, spacing_m: 2}}}}
  - {{group: drone, vehicle: multirotor, count: 6, spawn: {{polygon_m: {START}, spacing_m: 2, altitude_m: 1}}}}
mission: {{behaviour: patrol, points_m: [[-16, -5], [-16, 5], [0, 5], [0, -5], [15, 0]]}}
agreement: {{voters: [rover_1, rover_2, rover_3]}}
security: {{seal: identity}}
operators: [{{name: alice, role: administrator}}, {{name: bob, role: operator}}]
commands: [{{at_s: 2, operator: alice, order: revoke, who: bob, heard_by: [rover_1]}}]
duration_s: 600
"""


@pytest.fixture
def world(tmp_path: Path) -> Path:
    (tmp_path / "twelve.yaml").write_text(WORLD, encoding="utf-8")
    return tmp_path / "twelve.yaml"


@asynccontextmanager
async def at_the_page(station: MemoryStation) -> AsyncIterator[Browser]:
    """Log in."""
    async with TestServer(ConsoleServer(station.picture.map, station, CODE).app()) as running, Browser() as browser:
        await browser.open(f"http://127.0.0.1:{running.port}/")
        await browser.until("document.querySelectorAll('#robots .good').length > 0")
        await browser.value(f"document.getElementById('code').value = '{CODE}'")
        await browser.value("document.querySelector('#login button').click()")
        await browser.until("document.getElementById('halt').checkVisibility()")
        yield browser


async def pick(browser: Browser, *names: str) -> None:
    for name in names:
        row = f"[...document.querySelectorAll('#robots tr')].find((row) => row.cells[0].textContent === '{name}')"
        await browser.value(f"{row}.dispatchEvent(new MouseEvent('click', {{bubbles: true, ctrlKey: true}}))")


async def do(browser: Browser, what: str, told: str) -> None:
    await browser.value(f"document.querySelector('[data-do={what}]').click()")
    await browser.until(f"{GIVEN}.includes('{told}')")


def test_two_are_sent_away_one_is_halted_and_resumed_and_all_stop_within_two_ticks(world: Path) -> None:
    async def whole(station: MemoryStation) -> None:
        async with at_the_page(station) as browser:
            await pick(browser, "rover_1", "drone_1")
            await browser.value("document.querySelector('[data-do=goto]').click()")
            box = "document.getElementById('map').getBoundingClientRect()"
            x, y = await browser.value(f"{box}.width * 0.9"), await browser.value(f"{box}.y + {box}.height / 2")
            for kind in ("mousePressed", "mouseReleased"):
                await browser.ask("Input.dispatchMouseEvent", type=kind, button="left", clickCount=1, x=x, y=y)
            await browser.until(f"{GIVEN}.includes('rover_1 drone_1: allowedobeyed by rover_1, drone_1')")
            await pick(browser, "drone_1")  # so that the rover alone is left
            await do(browser, "halt", "halt rover_1: allowedobeyed by rover_1")
            await do(browser, "resume", "resume rover_1: allowedobeyed by rover_1")
            assert station.moved >= station.simulation.tick - 2  # some are on their way
            await browser.value("document.getElementById('halt').click()")
            await browser.until("document.querySelectorAll('#robots .warn').length === 12")  # halted, they say

    with flying(world, "alice") as station:
        begin = station.simulation.world.truth().position
        asyncio.run(whole(station))
        moved, names = station.simulation.world.truth().position - begin, station.picture.names
    assert station.moved <= station.touched + 2
    assert moved[names.index("drone_1"), 0] > 0.5  # it was sent to the east
    assert np.isfinite(moved).all()


@pytest.mark.parametrize(
    ("who", "why"),
    [("mallory", "is not known"), ("bob", "key bob (dismissed) has no role")],
    ids=["stranger", "dismissed"],
)
def test_a_denied_operator_sees_the_reason(world: Path, who: str, why: str) -> None:
    async def whole(station: MemoryStation) -> None:
        async with at_the_page(station) as browser:
            while station.simulation.time < 5.0:  # bob is dismissed by then
                await browser.value("0")
            await browser.value("document.getElementById('halt').click()")
            await browser.until(f"{GIVEN}.includes('{why}')")

    with flying(world, who) as station:
        asyncio.run(whole(station))
        assert station.moved >= station.simulation.tick - 2  # they go on
