"""Replays in a real browser, from the report file and from `swarm console`."""

from __future__ import annotations

import asyncio
import signal
import sys
from pathlib import Path

import pytest

pytest.importorskip("aiohttp")

from aiohttp.test_utils import TestServer
from ground_station.console.browser import CHROMIUM, Browser
from ground_station.console.map_files import floor_plan
from ground_station.console.operating import MAP
from ground_station.console.task_world import MARKUP, task_world

from swarm_consensus.evaluation.replay import replay
from swarm_consensus.evaluation.report import read_run
from swarm_consensus.ground_station.console.server import ConsoleServer
from swarm_consensus.run.options import Options
from swarm_consensus.runner import run

pytestmark = [pytest.mark.release, pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")]

WORLD = """
file_version: 1
name: pair
bounds_m: [[-6, -4], [6, 4]]
radio: {range_m: 9}
robots:
  - {name: a, vehicle: rover, position_m: [-2, 0]}
  - {name: b, vehicle: rover, position_m: [1, 0]}
mission: {behaviour: go_to, goal_m: [0, -2]}
faults: [{robot: b, crash_s: 1.5}]
expect: {arrived_within_m: 0.1}
duration_s: 3
"""
OFFLINE = {"offline": True, "latency": 0, "downloadThroughput": -1, "uploadThroughput": -1}
CLOCK = "document.querySelector('.player output').textContent"


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    place = tmp_path_factory.mktemp("replay")
    (place / "pair.yaml").write_text(WORLD)
    return run(Options(world=place / "pair.yaml", physics="kinematic", out=place / "run")).folder


def test_the_report_plays_the_run_offline_and_a_failed_expectation_leads_to_its_moment(folder: Path) -> None:
    async def whole() -> None:
        async with Browser() as browser:
            await browser.ask("Network.emulateNetworkConditions", **OFFLINE)
            await browser.open((folder / "report.html").as_uri())
            await browser.until("document.querySelector('.player output') !== null")
            assert await browser.value(CLOCK) == "0.0 of 3 s"
            failed = (
                "[...document.querySelectorAll('td a')].find((link) => link.closest('tr').querySelector('.failed'))"
            )
            assert await browser.value(f"{failed}.closest('tr').cells[0].textContent") == "arrived_within_m"
            await browser.value(f"{failed}.click()")
            assert await browser.value(CLOCK) == "3.0 of 3 s"
            assert "b has failed" in await browser.value("document.querySelector('.player p').textContent")
            await browser.value("document.querySelector('.player [title*=previous]').click()")
            assert await browser.value(CLOCK) == "1.5 of 3 s"
            await browser.value("document.querySelector('.player button').click()")  # plays to the end
            await browser.until(f"{CLOCK} === '3.0 of 3 s'")

    asyncio.run(whole())


def test_the_console_plays_the_same_run(folder: Path) -> None:
    async def whole() -> None:
        played = replay(*read_run(folder))
        async with TestServer(ConsoleServer(played["map"], None, run=played).app()) as running, Browser() as browser:
            await browser.open(f"http://127.0.0.1:{running.port}/")
            await browser.until("document.querySelectorAll('#verdict [data-at]').length > 1")
            await browser.value("document.querySelector('#verdict [data-at]').click()")
            assert await browser.value(CLOCK) == "3.0 of 3 s"
            assert not await browser.value("document.getElementById('halt').checkVisibility()")

    asyncio.run(whole())


def test_ctrl_c_ends_the_console_while_a_page_shows_the_run_on_a_floor_plan(folder: Path, tmp_path: Path) -> None:
    async def whole() -> tuple[int, str]:
        command = [sys.executable, "-m", "swarm_consensus.cli", "console", str(folder), "--port", "0"]
        command += ["--floor-plan", str(floor_plan(tmp_path))]
        pipes = {"stdout": asyncio.subprocess.PIPE, "stderr": asyncio.subprocess.PIPE}
        process = await asyncio.create_subprocess_exec(*command, **pipes)
        assert process.stdout is not None
        address = (await process.stdout.readline()).decode().strip()
        async with Browser() as browser:
            await browser.open(address)
            await browser.until("document.querySelectorAll('#verdict [data-at]').length > 1")
            fetched = "performance.getEntriesByName(location.origin + '/background/floor.png')"
            await browser.until(f"{fetched}[0]?.responseStatus === 200")
            process.send_signal(signal.SIGINT)
            _, said = await asyncio.wait_for(process.communicate(), 60.0)
        return process.returncode or 0, said.decode()

    assert asyncio.run(whole()) == (0, "")


def test_a_replay_shows_the_tasks_that_robots_hold(tmp_path: Path) -> None:
    tasks = [{"name": MARKUP, "robots": ["c"], "stops": [{"at_m": [-2, 2], "stay_s": 2}, {"at_m": [-1, 2]}]}]
    world = task_world() | {"tasks": tasks, "duration_s": 18}
    played = replay(*read_run(run(Options(world, physics="kinematic", out=tmp_path / "run")).folder))
    assert [each["task"] and each["task"].get("share_done") for each in played["tasks"]][:2] == [0.0, 0.5]

    async def whole() -> None:
        async with TestServer(ConsoleServer(played["map"], None, run=played).app()) as served, Browser() as browser:
            await browser.open(str(served.make_url("/")))
            await browser.until("document.querySelector('.player output') !== null")
            slider = "document.querySelector('.player input')"
            for change, text in ((1, f"{MARKUP}c · 1 of 2 stops"), (-1, "")):
                await browser.value(f"{slider}.value = {played['tasks'][change]['time']}; {slider}.oninput()")
                assert await browser.text("#held") == text
                assert (MARKUP in await browser.value(f"(async () => {MAP}.labels().map((e) => e.text))()")) == bool(
                    text
                )

    asyncio.run(whole())
