"""Zones on the console, with simulated robots as in `swarm play`."""

from __future__ import annotations

import asyncio
from contextlib import closing
from dataclasses import replace
from typing import Any

import pytest

pytest.importorskip("aiohttp")

from ground_station.console.browser import CHROMIUM, Browser
from ground_station.console.operating import CODE, MAP, visit
from support.zoned_world import HOSTILE, zoned_world

from swarm_consensus.ground_station.console import server
from swarm_consensus.ground_station.play.session import Session
from swarm_consensus.run.options import Options
from swarm_consensus.systems.zones.status import ZoneStatus


@pytest.mark.slow
def test_a_closure_follows_a_halt_and_names_the_robot_that_has_missed_it() -> None:
    with closing(Session(Options(zoned_world(), physics="kinematic"))) as session:
        session.engine.radio_cut = frozenset({2})
        assert session.station.give(["close", "aisle_4"], []) == session.station.give(["halt"], []) == ""
        while not (row := session.station.lists()["zones"][1]) or row["unconfirmed"] != ["c"]:
            assert session.engine.time < 30
            session.advance(0.5)


def test_a_condition_that_several_robots_report_is_one_alarm() -> None:
    with closing(Session(Options(zoned_world(), physics="kinematic"))) as session:
        session.advance(1.0)
        station, report = session.station, ZoneStatus(shut=("gate",), lost_holders=(("room", "a"),))
        status = station.running()["b"]
        for now in (10.0, 20.0):
            for name, own in (("b", report), ("c", replace(report, too_fast=("aisle_4",)))):
                station.picture.take_status(name, replace(status, reports=(own,)), now)
            station._review(now)
        alarms = station.lists()["alarms"]
    for zone, robot in (("gate", ""), ("room", "a"), ("aisle_4", "c")):
        assert [each["robot"] for each in alarms if zone in each["text"]] == [robot]


@pytest.mark.release
@pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")
def test_buttons_close_reopen_and_free(in_browser: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "LISTS_S", server.PICTURES_S)
    session = Session(Options(zoned_world(faults=[{"robot": "a", "crash_s": 8}]), physics="kinematic"))
    session.advance(20.0)

    @in_browser
    async def _(browser: Browser) -> None:
        async def give(button: str, words: str, seconds: float = 3.0) -> None:
            await browser.click(f"#zone-list {button}")
            await browser.click("#confirm")
            await browser.shows("#reply", words)
            await asyncio.to_thread(session.advance, seconds)
            await browser.shows("#reply", f"{words}: allowed")

        with closing(session):
            async with visit(browser, server.ConsoleServer(session.station.picture.map, session.station, CODE)):
                await browser.shows("#alarms", "keeps its place in zone room")
                await give("li:last-child .switch", f"close {HOSTILE}")
                await browser.shows("#zone-list", f"{HOSTILE}: closed")
                await browser.shows("#in-force", HOSTILE)
                await browser.until(f"(async () => {MAP}.labels().some((label) => label.text.includes(': closed')))()")
                await give(".free", "free room for a", 25.0)
                await browser.shows("#zone-list", "held by b")
                await browser.fill("#zone-filter", "closed")
                await give("li:not([hidden]) .switch", f"reopen {HOSTILE}")
                assert "closed" not in await browser.text("#zone-list")
