"""The console page in a real browser, with a fake ground station."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import numpy as np
import pytest

pytest.importorskip("aiohttp")

from aiohttp.test_utils import TestServer
from console.browser import CHROMIUM, Browser

from swarm_consensus.console.picture import _for_page
from swarm_consensus.console.server import ConsoleServer
from swarm_consensus.robot.state import Status
from swarm_consensus.robot.states import LifeState, Reason

pytestmark = [pytest.mark.slow, pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")]

CODE = "1234-5678"
NAMES = ["one", "two", "<b>x</b>"]
PLACES = [(-3.0, 0.0), (0.0, 2.0), (3.0, 0.0)]


class Station:
    """Robots that stand, and a list of what they are told."""

    def __init__(self) -> None:
        self.given: list[tuple[list[str], list[str]]] = []
        self.proposal: list[float] | None = [1.5, 2.0]
        self.journal: dict[str, Any] = {}
        self.first: dict[str, Any] | None = None  # status of the first robot, if it is not the usual one
        robots = [{"name": name, "flies": name == "one", "radius": 0.2} for name in NAMES]
        self.plan = {
            "name": "<i>swarm</i>",
            "fence": [[-5, -5], [5, -5], [5, 5], [-5, 5]],
            "walls": [{"corners": [[-1, -1], [1, -1], [0, -2]], "height": 2}],
            "docks": [{"name": "west", "at": [-4, -4], "reach": 0.5}],
            "goals": [[0, 0]],
            "orders": True,
            "origin": {"at": [48.0, 11.0], "degree": [111_200.0, 74_600.0]},
            "robots": robots,
        }

    def moment(self) -> dict[str, Any]:
        return {"robots": [[x, y, 0.1, 0.0, 0.1, 0] for x, y in PLACES], "links": [[0, 1], [1, 2]]}

    def lists(self) -> dict[str, Any]:
        status = {"mode": "moving", "why": "", "errand": "", "charge": 0.5, "lambda2": 1.0}
        status |= {"state": "in_swarm", "reason": ""}
        order = {"words": "goto 1 1", "places": [[1, 1]], "state": "allowed", "why": "<u>why</u>", "age": 1}
        order |= {"obeyed": ["one"], "refused": [], "silent": ["two"]}
        ill = status | {"mode": "halted by <s>bob</s>"}
        return {
            "status": [self.first or status, status, ill],
            "orders": [order],
            "proposal": self.proposal,
        } | self.journal

    def give(self, words: list[str], to: list[str]) -> str:
        self.given.append((words, to))
        return ""

    def dismiss(self, place: list[float]) -> None:
        self.proposal = None

    def read_journal(self, robot: str) -> None:
        line = {"time": 3.5, "who": "<i>bob</i>", "what": "arm", "allowed": False, "why": "<u>role</u>"}
        self.journal = {"journal": {"robot": robot, "wrong": "", "lines": [line]}}


@asynccontextmanager
async def opened(station: Station) -> AsyncIterator[Browser]:
    """Open the page of a station in a browser."""
    async with TestServer(ConsoleServer(station.plan, station, CODE).app()) as running, Browser() as browser:
        await browser.open(f"http://127.0.0.1:{running.port}/")
        await browser.until("document.querySelectorAll('#robots tr').length === 3")
        yield browser


async def log_in(browser: Browser) -> None:
    await browser.value(f"document.getElementById('code').value = '{CODE}'")
    await browser.value("document.querySelector('#login button').click()")
    await browser.until("document.getElementById('halt').checkVisibility()")


async def touch(browser: Browser, x: float, y: float, keys: int = 0) -> None:
    """Touch the map at a place, m: it shows the whole fence in its middle."""
    box = "document.getElementById('map').getBoundingClientRect()"
    left, top, width, height = [await browser.value(f"{box}.{side}") for side in ("x", "y", "width", "height")]
    scale = 0.92 * min(width, height) / 10.0
    at = {"x": left + width / 2 + x * scale, "y": top + height / 2 - y * scale, "modifiers": keys}
    for kind in ("mousePressed", "mouseReleased"):
        await browser.ask("Input.dispatchMouseEvent", type=kind, button="left", clickCount=1, **at)


async def wait_for(station: Station, orders: int, browser: Browser) -> None:
    async with asyncio.timeout(30.0):
        while len(station.given) < orders:
            await browser.value("0")


def test_a_person_sees_selects_commands_and_halts() -> None:
    async def whole() -> Station:
        station = Station()
        async with opened(station) as browser:
            # what comes from the air or a file stays text, and alarms are on top
            first = await browser.value("document.querySelector('#robots tr').textContent")
            assert first == "<b>x</b>50 %halted by <s>bob</s>in_swarm"
            assert await browser.value("document.querySelectorAll('b, i, u, s').length") == 0
            assert await browser.value("document.title") == "<i>swarm</i>"
            assert await browser.value("document.getElementById('halt').checkVisibility()") is False
            await log_in(browser)
            await touch(browser, *PLACES[0])
            await touch(browser, *PLACES[1], keys=2)  # with Ctrl: this one, too
            assert await browser.value("document.getElementById('chosen').textContent") == "Orders are for one, two."
            await browser.value("document.querySelector('[data-do=goto]').click()")
            await touch(browser, 2.0, -3.0)
            await browser.value("document.querySelector('[data-do=arm]').click()")
            assert await browser.value("document.getElementById('question').textContent") == "Arm one, two?"
            await browser.value("document.querySelector('#sure [value=no]').click()")
            await browser.value("document.getElementById('halt').click()")  # one touch, for all, whoever is selected
            await wait_for(station, 2, browser)
        return station

    station = asyncio.run(whole())
    (goto, x, y), to = station.given[0]
    assert (goto, to) == ("goto", ["one", "two"])
    assert (float(x), float(y)) == pytest.approx((2.0, -3.0), abs=0.05)
    assert station.given[1] == (["halt"], [])


def test_home_is_for_the_selected_robots_or_for_all() -> None:
    async def whole() -> Station:
        station = Station()
        async with opened(station) as browser:
            await log_in(browser)
            await browser.value("document.querySelector('[data-do=home]').click()")
            await touch(browser, *PLACES[1])
            await browser.value("document.querySelector('[data-do=home]').click()")
            await wait_for(station, 2, browser)
        return station

    assert asyncio.run(whole()).given == [(["home"], []), (["home"], ["two"])]


def test_warnings_follow_state_and_reason_and_fall_back_to_the_text() -> None:
    cases = [  # state, reason, text, CSS class of the text
        (LifeState.READY, Reason.DISARMED, "disarmed", ""),
        (LifeState.LANDED, Reason.ORDERED_DOWN, "at home", ""),
        (LifeState.TAKING_OFF, Reason.VEHICLE, "takes off", ""),
        (LifeState.RETURNING, Reason.ORDERED_DOWN, "moving", ""),
        (LifeState.RETURNING, Reason.BLOCKED, "blocked", "warn"),
        (LifeState.PREFLIGHT, Reason.DISARMED, "deck fault", "warn"),
        (LifeState.PILOT, Reason.VEHICLE, "manual mode", "warn"),
        (LifeState.FAILSAFE, Reason.VEHICLE, "hovers", "warn"),
        (LifeState.LANDED, Reason.LOW_BATTERY, "low battery", "warn"),
        (LifeState.READY, Reason.GNSS, "no fix", "warn"),
        (LifeState.IN_SWARM, Reason.GIVING_WAY, "moving", "warn"),
        (LifeState.IN_SWARM, Reason.NONE, "moving", "good"),
        (LifeState.IN_SWARM, Reason.ARRIVED, "moving", "good"),
        (LifeState.IN_SWARM, Reason.WAITING, "moving", "good"),
        (LifeState.IN_SWARM, Reason.BLOCKED, "moving", "warn"),
        (LifeState.IN_SWARM, Reason.NONE, "halted by bob", "warn"),  # a robot of version 0.2
    ]
    row = "[...document.querySelectorAll('#robots tr')].find((row) => row.cells[0].textContent === 'one')"

    async def whole() -> list[str]:
        station, zero, shown = Station(), np.zeros(3), []
        async with opened(station) as browser:
            for number, (state, reason, text, _) in enumerate(cases):
                charge = 0.6 + number / 100  # marks the row of this case
                status = Status(text, zero, zero, zero, (), (), (), 0, charge=charge, state=state, reason=reason)
                station.first = _for_page(status, 0.0)
                await browser.until(f"{row}.cells[1].textContent === '{60 + number} %'")
                keys = await browser.value(f"{row}.querySelector('small').textContent")
                assert keys == f"{state.value}: {reason.value}".removesuffix(": ")
                shown.append(await browser.value(f"{row}.cells[2].className"))
        return shown

    assert asyncio.run(whole()) == [kind for *_, kind in cases]


def test_a_fence_is_drawn_by_its_corners() -> None:
    async def whole() -> Station:
        station = Station()
        async with opened(station) as browser:
            await log_in(browser)
            await touch(browser, *PLACES[0])
            await browser.value("document.querySelector('[data-do=fence]').click()")
            for corner in ((-4, -4), (4, -4), (0, 4), (-4, -4)):
                await touch(browser, *corner)
            await wait_for(station, 1, browser)
        return station

    (((fence, *corners), to),) = asyncio.run(whole()).given
    assert (fence, to) == ("fence", [])  # for all, whoever is selected
    found = [[float(each) for each in corner.split(",")] for corner in corners]
    assert found == [pytest.approx(corner, abs=0.05) for corner in ([-4, -4], [4, -4], [0, 4])]


def test_the_journal_is_public_and_proposals_need_a_login() -> None:
    async def whole() -> Station:
        station = Station()
        async with opened(station) as browser:
            await touch(browser, *PLACES[0])
            await browser.value("document.getElementById('journal').open = true")
            await browser.until("document.getElementById('lines').textContent")
            told = await browser.value("document.getElementById('journal').textContent")
            assert "as one signed it" in told
            assert "3.5 s, <i>bob</i>: arm: denied<u>role</u>" in told
            assert not await browser.value("document.getElementById('proposal').checkVisibility()")
            await log_in(browser)
            await browser.until("document.getElementById('proposal').checkVisibility()")
            told = await browser.value("document.getElementById('proposal').textContent")
            assert "Proposed goal for all robots: 1.5, 2." in told
            await browser.value("document.querySelector('#proposal [value=no]').click()")
            await browser.until("!document.getElementById('proposal').checkVisibility()")
        return station

    station = asyncio.run(whole())
    assert station.proposal is None
    assert station.given == []
