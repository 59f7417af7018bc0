"""What an operator does on the console's page, as real input events."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from aiohttp.test_utils import TestServer
from ground_station.console.browser import CTRL, Browser, element

from swarm_consensus.ground_station.console.server import ConsoleServer

CODE = "1234-5678"
LOGGED_IN = "document.getElementById('orders')?.disabled === false"
MAP = "(await import('/page.js')).map"


def row(robot: int) -> str:
    """Return the selector of a robot's row."""
    return f"#robots tr:nth-child({robot + 1})"


@asynccontextmanager
async def visit(browser: Browser, server: ConsoleServer, *, token: bool = True, port: int = 0) -> AsyncIterator[int]:
    """Serve a console and open its page, logged in by the `token` in the address or not at all; yield the port."""
    async with TestServer(server.app(), port=port) as running:
        assert running.port is not None
        await browser.open(f"http://127.0.0.1:{running.port}/" + (f"#token={server.token}" if token else ""))
        await browser.until(f"location.port === '{running.port}' && {element('.activity')}?.textContent")
        if token:
            await browser.until(LOGGED_IN)
        yield running.port
    assert browser.errors == []


async def reload(browser: Browser) -> None:
    await browser.value("window.old = true")
    await browser.ask("Page.reload")
    await browser.until("!window.old && document.readyState === 'complete'")


async def log_in(browser: Browser, code: str = CODE) -> None:
    await browser.shows("#login")
    await browser.fill("#code", code)
    await browser.press("Enter")
    await browser.until(LOGGED_IN)


async def select(browser: Browser, *robots: int) -> None:
    for number, robot in enumerate(robots):
        await browser.click(row(robot), CTRL if number else 0)


async def click_map(browser: Browser, x: float, y: float, keys: int = 0) -> None:
    """Click a place on the map, m."""
    corner = "document.getElementById('map').getBoundingClientRect()"
    pixel = f"{MAP}.pixel({x}, {y}).map((each, axis) => each + {corner}['xy'[axis]])"
    await browser.click(await browser.value(f"(async () => {pixel})()"), keys)
