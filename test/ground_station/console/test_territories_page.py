"""A robot that is out of range, on the console's page in Chromium, with simulated robots as in `swarm play`."""

from __future__ import annotations

import asyncio
from contextlib import closing
from typing import Any

import pytest

pytest.importorskip("aiohttp")

from ground_station.console.browser import CHROMIUM, Browser
from ground_station.console.operating import CODE, MAP, row, visit
from support.parting_world import parting_world

from swarm_consensus.ground_station.console import server
from swarm_consensus.ground_station.console.server import ConsoleServer
from swarm_consensus.ground_station.play.session import Session
from swarm_consensus.run.options import Options

pytestmark = [pytest.mark.release, pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")]


def test_a_robot_leaves_misses_a_halt_becomes_overdue_and_is_released(
    in_browser: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(server, "LISTS_S", server.PICTURES_S)
    session = Session(Options(parting_world("a"), physics="kinematic"))
    station = session.station
    session.advance(12.0)
    assert station.give(["release", "a", "0"], []).startswith("a is being received")
    session.engine.radio_cut = frozenset({0})  # this station would hear it anywhere
    session.advance(6.0)

    @in_browser
    async def _(browser: Browser) -> None:
        async def labelled(text: str) -> None:
            await browser.until(f"(async () => {MAP}.labels().some((label) => label.text === '{text}'))()")

        with closing(session):
            async with visit(browser, ConsoleServer(station.picture.map, station, CODE)):
                await browser.shows("#holders", "a: out of range; due in")
                await browser.shows("#on-contact", "only on contact")
                await browser.shows("#state", "2 of 2 robots heard; 1 more out of range")
                await labelled("territory of a")
                assert await browser.text("#alarms") == ""
                await browser.click("#halt")
                await browser.shows("#reply", "a: out of range, will obey only on contact")
                await asyncio.to_thread(session.advance, 2.0)
                await browser.shows("#reply", "allowed · a: out of range, will obey only on contact; obeyed by b, c")
                await asyncio.to_thread(session.advance, 15.0)
                await browser.shows("#worst", "search its territory")
                await labelled("search here for a")
                await browser.click("#holders button")
                await browser.shows("#question", "Is a off the site?")
                assert len(station.lists()["orders"]) == 1
                await browser.click("#confirm")
                await browser.shows("#reply", "release a 0")
                await asyncio.to_thread(session.advance, 2.0)
                await browser.shows("#reply", "release a 0: allowed")
                await browser.shows(row(0), "away from the site")
                assert await browser.text("#holders") == ""
