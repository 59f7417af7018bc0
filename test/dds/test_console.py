"""The operator console over DDS, with a real browser, a real ground station and a real-time swarm."""

from __future__ import annotations

import asyncio
import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
import pytest

pytest.importorskip("aiohttp")

from ground_station.console.browser import CHROMIUM, Browser
from ground_station.console.operating import LOGGED_IN, click_map, log_in, row, select
from ground_station.console.task_world import task_world

from swarm_consensus.ground_station.fleet.changes import add
from swarm_consensus.ground_station.fleet.folders import GROUND, make
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.ros.environment import local_domain

pytestmark = [pytest.mark.release, pytest.mark.dds, pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")]

RATE = 20
SWARM = [sys.executable, "-m", "swarm_consensus.cli"]
WORLD = """
file_version: 1
name: commanded_live
bounds_m: [[-20, -6], [20, 6]]
altitude_m: [0.3, 3.0]
radio: {range_m: 60}
robots:
  - {name: a, vehicle: rover, position_m: [-8, -2]}
  - {name: b, vehicle: rover, position_m: [-8, 2]}
  - {name: c, vehicle: multirotor, position_m: [-6, -2, 1]}
  - {name: d, vehicle: multirotor, position_m: [-6, 2, 1]}
mission: {behaviour: rendezvous, goal_m: [-7, 0]}
agreement: {}
security: {seal: identity}
operators: [{name: alice, role: administrator}]
duration_s: 600
"""


@dataclass(frozen=True)
class Console:
    """A running process."""

    process: subprocess.Popen[str]
    address: str
    code: str


@contextmanager
def running(process: subprocess.Popen[Any]) -> Iterator[None]:
    """End a process as Ctrl-C does."""
    try:
        yield
    finally:
        process.send_signal(signal.SIGINT)
        process.wait(60)


@contextmanager
def swarm(world: Path, folder: Path) -> Iterator[None]:
    realtime = ["--pace", "realtime", "--processes", "one", "--physics", "kinematic", "--out", str(folder)]
    with running(subprocess.Popen([*SWARM, "run", str(world), *realtime], env=dict(os.environ))):
        yield


@contextmanager
def console(
    world: Path, port: str = "0", keys: Sequence[str] = ("--seal", "simulated"), operator: str = "alice"
) -> Iterator[Console]:
    who = [*(["--operator", operator] if operator else []), *keys, "--port", port]
    command = [*SWARM, "console", str(world), *who]
    process = subprocess.Popen(command, env=dict(os.environ), stdout=subprocess.PIPE, text=True)
    with running(process):
        assert process.stdout is not None
        yield Console(process, process.stdout.readline().strip(), process.stdout.readline().split()[-1])
    assert process.returncode == 0


@pytest.fixture
def world(tmp_path: Path) -> Iterator[Path]:
    """A world file, in an unused DDS domain."""
    (tmp_path / "live.yaml").write_text(WORLD, encoding="utf-8")
    with local_domain():
        yield tmp_path / "live.yaml"


async def command(started: Console) -> None:
    """Send two robots to a goal, halt and resume one of them, then halt all."""
    async with Browser() as browser:
        await browser.open(started.address)
        await browser.shows("#robots [data-level=ok]")
        await log_in(browser, started.code)
        await select(browser, 0, 2)
        await browser.click("[data-do=goto]")
        await click_map(browser, 15.0, 0.0)
        await browser.shows("#given", "for a, c: allowedunder way: a, c")
        await select(browser, 0)
        for order in ("halt", "resume"):
            await browser.click(f"[data-do={order}]")
            await browser.shows("#given", f"{order} for a: allowedobeyed by a")
        await browser.click("#halt")
        await browser.shows("#given", "halt for all robots: allowedobeyed by a, b, c, d")
        await browser.shows("#in-force", "haltby alice for all robots")
        await browser.click("#read-journal")
        await browser.shows("#lines", "alice: halt: allowed")
        assert "signed it" in await browser.text("#kept")


def test_page_sends_goals_halts_resumes_and_stops_all(world: Path, tmp_path: Path) -> None:
    with swarm(world, tmp_path / "run"), console(world) as started:
        asyncio.run(command(started))
    series = np.load(tmp_path / "run" / "series.npz")
    assert series["names"].tolist() == ["a", "b", "c", "d"]
    path = series["path"][..., :2]
    assert path[-1, 2, 0] - path[-1, 3, 0] > 0.5  # c was sent to the east, and d was not
    assert np.hypot(*(path[-1] - path[-RATE // 4]).T).max() < 0.1  # all have stopped


def test_page_submits_and_cancels_a_task_in_a_world_without_operators(world: Path, tmp_path: Path) -> None:
    world.write_text(json.dumps(task_world()))

    async def submit(started: Console) -> None:
        async with Browser() as browser:
            await browser.open(started.address)
            await log_in(browser, started.code)
            await browser.shows("#task-counts", "0 open")
            await select(browser, 1)
            await browser.click("[data-task=stops]")
            await click_map(browser, 0.0, 0.0)
            await browser.fill("[name=stay]", "500")
            await browser.click("#confirm")
            await browser.shows("#queue", "activestops_1b · 0 of 1 stops")
            await browser.click("#queue button")
            await browser.click("#confirm")
            await browser.shows("#task-counts", "0 open, 1 cancelled")
            await browser.shows("#given", "cancel stops_1: allowedtask stops_1 for b: allowed")
            await browser.click("#halt")
            await browser.shows("#unsent-why", "no section operators")

    with swarm(world, tmp_path / "run"), console(world, operator="") as started:
        asyncio.run(submit(started))


def test_page_station_and_robots_survive_each_others_restart(world: Path, tmp_path: Path) -> None:
    async def whole() -> None:
        async with Browser() as browser:
            with console(world) as first:
                with swarm(world, tmp_path / "first"):
                    await browser.open(first.address)
                    await browser.shows("#state", "4 of 4 robots heard")
                await browser.shows(row(0), "not heard for")
                with swarm(world, tmp_path / "second"):
                    await browser.shows("#state", "4 of 4 robots heard")  # a restarted world counts from tick 0 again
            await browser.shows("#state", "this picture is")
            port = first.address.rpartition(":")[2]
            with swarm(world, tmp_path / "third"), console(world, port) as second:
                await browser.shows("#state", "4 of 4 robots heard")  # the page reconnects to the new station
                await log_in(browser, second.code)

    asyncio.run(whole())


def test_open_page_shows_a_robot_that_is_added(world: Path, tmp_path: Path) -> None:
    world.write_text(WORLD + "control: {starts: anywhere}\n")
    desk = make(str(world), tmp_path / "fleet", Starting()).folder / GROUND

    async def watch(started: Console) -> None:
        async with Browser() as browser:
            await browser.open(started.address)
            await browser.until("document.querySelectorAll('#robots tr').length === 4")
            await log_in(browser, started.code)
            add(desk.parent, "e", "rover")
            await browser.until("document.querySelectorAll('#robots tr').length === 5")
            assert await browser.value(LOGGED_IN)

    with console(desk / "world.yaml", keys=("--keys", str(desk / "keys"))) as started:
        asyncio.run(watch(started))
