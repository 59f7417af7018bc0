"""The console's page with 100 robots in headless Chromium without a GPU: pictures per second, load and memory.

The robots are scripted and have 300 links.
"""

from __future__ import annotations

import asyncio
import statistics
import time
from typing import Any

from _support import store
from experiments.arguments import number
from ground_station.console.browser import CHROMIUM, Browser
from ground_station.console.operating import CODE, MAP, visit
from ground_station.console.scripted_station import BusyStation
from ground_station.console.task_world import long_queue

from swarm_consensus.ground_station.console.server import LISTS_S, PICTURES_S, ConsoleServer
from swarm_consensus.systems.tasks.board.board import OPEN

ROBOTS = 100
WARM_UP_S = 10.0  # until the trails are full
HALTS = 20
# The page passes a picture to the map at most once per frame, so this counts the pictures that are drawn.
COUNT = f"""(async () => {{
    const map = {MAP}, take = map.take.bind(map);
    window.pictures = 0;
    map.take = (moment) => {{ window.pictures += 1; window.newest = moment.number; take(moment); }};
}})()"""


async def counters(browser: Browser, station: BusyStation) -> list[float]:
    """Return the time, the pictures sent and drawn, and the CPU time of the page's main thread, s."""
    metrics = {each["name"]: each["value"] for each in (await browser.ask("Performance.getMetrics"))["metrics"]}
    return [time.monotonic(), station.moments, await browser.value("pictures"), metrics["TaskDuration"]]


async def halt_latency(browser: Browser, station: BusyStation) -> float:
    """Return the time from releasing the mouse button on HALT ALL until the station has the order, s."""
    place, before = await browser.centre("#halt"), len(station.given)
    await browser.mouse("mousePressed", place)
    await asyncio.sleep(0.08)
    start = time.monotonic()
    await browser.mouse("mouseReleased", place)
    async with asyncio.timeout(10.0):
        while len(station.given) == before:
            await asyncio.sleep(0.001)
    return time.monotonic() - start


class StationWithTasks(BusyStation):
    """Also has a full task queue, which changes once a second."""

    def __init__(self, count: int) -> None:
        super().__init__(count)
        names = [robot["name"] for robot in self.plan["robots"]]
        self.plan["tasks"] = True
        self._queues = [long_queue({name: 7 * i + shift for i, name in enumerate(names)}) for shift in (1, 2)]

    def lists(self) -> dict[str, Any]:
        return super().lists() | {"tasks": self._queues[self.updates // LISTS_S % 2]}


async def measure(station: BusyStation, seconds: int) -> dict[str, str]:
    async with Browser() as browser, visit(browser, ConsoleServer(station.plan, station, CODE)):
        await browser.ask("Performance.enable", timeDomain="threadTicks")
        await browser.value(COUNT)
        await asyncio.sleep(WARM_UP_S)
        heap, first = await browser.heap(), await counters(browser, station)
        await asyncio.sleep(seconds)
        last = await counters(browser, station)
        span, sent, drawn, busy = (after - before for before, after in zip(first, last, strict=True))
        print(f"{ROBOTS} robots, {3 * ROBOTS} links, every state changing twice a second, {span:.0f} s")
        print(f"pictures per second: {sent / span:.1f} sent, {drawn / span:.1f} drawn (target {PICTURES_S})")
        print(f"main thread: {1e3 * busy / drawn:.0f} ms of CPU per picture")
        print(f"pictures not yet drawn at the end: {station.moments - await browser.value('newest')}")
        print(f"JavaScript heap: {heap / 1e6:.1f} MB, then {await browser.heap() / 1e6:.1f} MB")
        latencies = [1e3 * await halt_latency(browser, station) for _ in range(HALTS)]
        print(f"HALT ALL to the station: median {statistics.median(latencies):.0f} ms, most {max(latencies):.0f} ms")
    return {"Pictures per second": f"{drawn / span:.1f}", "HALT ALL to the station, ms": f"{max(latencies):.0f}"}


def main() -> None:
    """Serve a scripted station for the given number of seconds, and print what the page achieves."""
    seconds = number(__doc__, "seconds", 60)
    if CHROMIUM is None:
        print("skipped: there is no Chromium")
        return
    store(asyncio.run(measure(BusyStation(ROBOTS), seconds)))
    print(f"with {OPEN} open tasks:")
    asyncio.run(measure(StationWithTasks(ROBOTS), seconds))


if __name__ == "__main__":
    main()
