"""Tasks on the console's page in Chromium: with simulated robots as in `swarm play`, and with a full queue."""

from __future__ import annotations

import asyncio
import json
from contextlib import closing
from typing import Any

import pytest

pytest.importorskip("aiohttp")

from ground_station.console.browser import CHROMIUM, PATIENCE_S, Browser, element
from ground_station.console.operating import CODE, MAP, click_map, row, select, visit
from ground_station.console.scripted_station import ScriptedStation
from ground_station.console.task_world import MARKUP, long_queue, task_world

from swarm_consensus.ground_station.console import server
from swarm_consensus.ground_station.console.server import ConsoleServer
from swarm_consensus.ground_station.play.session import Session
from swarm_consensus.run.options import Options
from swarm_consensus.systems.tasks.board.listing import TaskRow

pytestmark = [pytest.mark.release, pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")]

LABELS = f"(async () => {MAP}.labels().map((label) => label.text))()"


@pytest.fixture(autouse=True)
def _lists_with_every_picture(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "LISTS_S", server.PICTURES_S)


async def replace(browser: Browser, selector: str, text: str) -> None:
    await browser.click(selector)
    await browser.value(f"{element(selector)}.select()")
    await browser.ask("Input.insertText", text=text)


async def is_visible(browser: Browser, selector: str) -> bool:
    return bool(await browser.value(f"{element(selector)}.checkVisibility()"))


def test_clicked_stops_are_refused_corrected_served_and_cancelled(in_browser: Any) -> None:
    session = Session(Options(task_world(), physics="kinematic"))
    station = session.station

    @in_browser
    async def _(browser: Browser) -> None:
        async def advance_until(selector: str, text: str) -> None:
            for _ in range(60):  # simulated seconds
                await asyncio.to_thread(session.advance, 1.0)
                await browser.until(f"(async () => {MAP}.moment.time >= {session.engine.time - 0.01})()")
                if text in await browser.text(selector):
                    return
            pytest.fail(f"never shown: {text}; {await browser.value('document.body.innerText')}")

        with closing(session):
            async with visit(browser, ConsoleServer(station.picture.map, station, CODE)):
                await advance_until("#task-counts", "0 open")
                await select(browser, 2)
                await browser.click("[data-task=stops]")
                await click_map(browser, -2.0, 0.5)
                await click_map(browser, 3.0, 3.0)
                await replace(browser, "[name=task]", MARKUP)
                await browser.fill("[name=priority]", "7")
                await browser.fill("#each-point li:first-child [name=action]", "load")
                await browser.click("#confirm")
                await browser.shows("#hint", "inside obstacles[0]")
                await browser.click("#undo")  # all other inputs are kept
                await click_map(browser, -1.0, 0.5)
                await browser.fill("#each-point li:last-child [name=stay]", "500")
                await browser.click("#confirm")
                await advance_until("#queue", f"active{MARKUP}c · 1 of 2 stops · priority 7")
                [task] = station.lists()["tasks"]["rows"]
                assert [(stop.action, stop.stay_s) for stop in task.stops] == [("load", 0.0), ("", 500.0)]
                await advance_until(row(2), f"{MARKUP}: staying, loaded")
                assert abs(session.engine.truth.position[2, :2] - (-1.0, 0.5)).max() < 0.5
                assert await browser.text("#given") == f"task {MARKUP} for c: allowed"
                assert MARKUP in await browser.value(LABELS)

                await browser.click("[data-action=switch_off]")
                await advance_until("#queue", f"stranded{MARKUP}c at -")
                await browser.shows("#alarms", f"task {MARKUP} is stranded on c at [")
                assert (await browser.text("#alarms")).count("is stranded") == 1  # although a and b report it
                assert f"stranded: {MARKUP}" in await browser.value(LABELS)
                await browser.click("#queue button")
                await browser.click("#confirm")
                await advance_until("#queue", "c may still have the load")
                assert await browser.text("#task-counts") == "0 open, 1 cancelled"
                await select(browser, 0)
                await browser.click("#read-journal")
                await advance_until("#lines", f"c: stranded {MARKUP}it does not answer")
                await browser.click("#show-history")
                await advance_until("#task-history", f"{MARKUP}stranded")
                await browser.shows("#task-history table:nth-child(2) tbody tr", f"{MARKUP}cancelled")
                assert not await is_visible(browser, "#queue")
                assert await browser.value("document.querySelectorAll('img').length") == 0


def test_a_robot_is_sent_away_reinstated_and_redirected_to_a_named_place(in_browser: Any) -> None:
    stops = [{"at_m": [-2.0, 0.5], "action": "load"}, {"at_m": [-1.0, 0.5], "stay_s": 500}]
    keys = {
        "places": [{"name": "<i>bay", "at_m": [-2.0, -1.0]}],
        "tasks": [{"name": "one", "robots": ["c"], "stops": stops}],
    }
    session = Session(Options(task_world() | keys, physics="kinematic"))
    station = session.station

    @in_browser
    async def _(browser: Browser) -> None:
        async def advance_until(selector: str, text: str, is_shown: bool = True) -> None:
            for _ in range(60):  # simulated seconds
                await asyncio.to_thread(session.advance, 1.0)
                await browser.until(f"(async () => {MAP}.moment.time >= {session.engine.time - 0.01})()")
                if (text in await browser.text(selector)) == is_shown:
                    return
            pytest.fail(f"{text}; {await browser.value('document.body.innerText')}")

        with closing(session):
            async with visit(browser, ConsoleServer(station.picture.map, station, CODE)):
                await advance_until(row(2), "loaded")
                await select(browser, 2)
                await browser.click("[data-do=goto]")
                await click_map(browser, -2.0, 1.5)
                await advance_until(row(2), "takes no tasks: it follows an order")
                await browser.click("[data-do=reinstate]")
                await browser.click("#confirm")
                await advance_until(row(2), "takes no tasks", is_shown=False)
                await advance_until("#given", "reinstate for c: allowedobeyed by c")
                await browser.click("#queue button.redirect")
                await click_map(browser, -1.8, -0.9)
                await browser.click("#confirm")
                await advance_until("#queue", "1 of 2 stops, <i>bay")
                assert "<i>bay" in await browser.value(LABELS)
                await browser.click("[data-do=suspend]")
                await advance_until(row(2), "takes no tasks: suspended by")
                await browser.click("[data-do=empty]")
                await browser.click("#confirm")
                await advance_until("#queue", "its load is no longer on c")


@pytest.mark.parametrize("size", [(390, 844), (1280, 800)])
def test_an_area_is_drawn_and_any_of_a_thousand_tasks_is_cancelled(in_browser: Any, size: tuple[int, int]) -> None:
    station = ScriptedStation(["one", "two"])
    station.plan["tasks"], station.panels["tasks"] = True, long_queue({"two": 900})

    @in_browser
    async def _(browser: Browser) -> None:
        await browser.size(*size, touch=size[0] < 500)
        async with visit(browser, ConsoleServer(station.plan, station, CODE)):
            await browser.shows("#queue li", "activeorder_900two · 0 of 2 stops")
            assert await browser.text("#task-more") == "960 more; use the filter"
            await browser.click("[data-task=search]")
            corners = [(-4.0, -4.0), (4.0, -4.0), (0.0, 4.0)]
            for corner in corners:  # the form covers none
                await click_map(browser, *corner)
            await browser.fill("[name=swath]", "1.5")
            await browser.fill("[name=altitude]", "3")
            assert await browser.value("document.documentElement.scrollWidth") == size[0]
            await browser.click("#confirm")
            await browser.fill("#task-filter", "R_777")
            await browser.click("#queue button")
            await browser.click("#confirm")
            async with asyncio.timeout(PATIENCE_S):
                while len(station.given) < 2:
                    await browser.value("new Promise(requestAnimationFrame)")
            task = json.loads(station.given[0][0].removeprefix("task "))
            assert task["search"].pop("polygon_m") == [pytest.approx(corner, abs=0.06) for corner in corners]
            assert task == {"name": "search_1", "priority": 0, "search": {"swath_m": 1.5, "altitude_m": 3}}
            assert station.given[1] == ("cancel order_777", [])


def test_a_queue_is_sent_once_and_a_viewer_cannot_change_it(in_browser: Any) -> None:
    station = ScriptedStation(["one"])

    @in_browser
    async def _(browser: Browser) -> None:
        async def shown() -> None:
            station.panels["notice"] += "."
            await browser.until(f"{element('#notice')}.textContent === {json.dumps(station.panels['notice'])}")

        async with visit(browser, ConsoleServer(station.plan, station, CODE)):
            assert not await is_visible(browser, "#tasks")
            assert not await is_visible(browser, "[data-task]")
        station.plan["tasks"], station.panels["tasks"] = True, long_queue({})
        async with visit(browser, ConsoleServer(station.plan, station, CODE), token=False):
            await browser.shows("#task-counts", "1000 open")
            assert not await is_visible(browser, "#queue button")
            await browser.value(f"(async () => {{ window.sent = 0; {MAP}.setTasks = () => sent++; }})()")
            await shown()
            station.panels["tasks"] = long_queue({"one": 5})
            await shown()
            await shown()
            assert await browser.value("sent") == 1


def test_a_find_is_listed_and_marked(in_browser: Any) -> None:
    station = ScriptedStation(["one"])
    found = TaskRow("keys", "done", share_done=1.0, robot="one", place_m=(1.0, -2.0))
    station.plan["tasks"], station.panels["tasks"] = True, {"rows": [found], "counts": {"open": 0}, "problem": ""}

    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, ConsoleServer(station.plan, station, CODE)):
            await browser.shows("#queue", "foundkeysone at 1.0, -2.0")
            assert "find: keys" in await browser.value(LABELS)
            assert not await is_visible(browser, "#queue button")


def test_history_shows_the_overlap_of_a_survey(in_browser: Any) -> None:
    survey = {"polygon_m": [[-2, -4], [1, -4], [1, -2], [-2, -2]], "swath_m": 1.5, "trigger_m": 1}
    session = Session(Options(task_world(tasks=[{"name": "<i>bed", "survey": survey}]), physics="kinematic"))

    @in_browser
    async def _(browser: Browser) -> None:
        with closing(session):
            async with visit(browser, ConsoleServer(session.station.picture.map, session.station, CODE)):
                await browser.click("#show-history")
                while "1 done" not in await browser.text("#task-counts"):
                    assert session.engine.time < 120
                    await asyncio.to_thread(session.advance, 1.0)
                    await browser.until(f"(async () => {MAP}.moment.time >= {session.engine.time - 0.01})()")
                await browser.shows("#task-history tbody tr", "<i>bed8")
                rows = "[...document.querySelector('#task-history table').rows]"
                cells = f"{rows}.map((row) => [...row.cells].map((cell) => cell.textContent))"
                shown = dict(zip(*await browser.value(cells), strict=True))
                overlap = next(text for column, text in shown.items() if column.endswith("requested overlap"))
                assert float(overlap.partition("%")[0]) >= 99.0


def test_rovers_have_no_altitude_and_a_late_task_is_marked_and_gets_another_priority(in_browser: Any) -> None:
    tasks = [{"name": name, "robots": ["c"], "stops": [{"at_m": [-2, 2], "stay_s": 500}]} for name in ("one", "two")]
    tasks[0] |= {"priority": 1}
    tasks[1] |= {"due_s": 1}
    session = Session(Options(task_world(tasks=tasks), physics="kinematic"))

    @in_browser
    async def _(browser: Browser) -> None:
        async def advance_until(text: str) -> None:
            while text not in await browser.text("#queue"):
                assert session.engine.time < 60
                await asyncio.to_thread(session.advance, 1.0)
                await browser.until(f"(async () => {MAP}.moment.time >= {session.engine.time - 0.01})()")

        with closing(session):
            async with visit(browser, ConsoleServer(session.station.picture.map, session.station, CODE)):
                await advance_until("late by")
                await advance_until("active")
                await browser.click("#queue [data-level=warning] button.priority")
                await browser.fill("#fields input", "-3")
                await browser.click("#confirm")
                await advance_until("priority -3")
                await select(browser, 2)
                shown = await browser.value("document.querySelector('#fleet').innerText")
                assert ("Alt" in shown, "GNSS" in shown, "Batt" in shown) == (False, False, True)
