"""A headless Chromium for page tests, driven over the DevTools protocol."""

from __future__ import annotations

import asyncio
import base64
import os
import shutil
import tempfile
from pathlib import Path
from typing import Any

import aiohttp

CHROMIUM = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))), None)
QUIET = (
    "--headless=new",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--remote-debugging-port=0",
)
PATIENCE_S = 60.0


class Browser:
    """One browser with one page; to be used by ``async with``."""

    async def __aenter__(self) -> Browser:
        assert CHROMIUM is not None
        self._folder = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        as_root = ["--no-sandbox"] if hasattr(os, "geteuid") and os.geteuid() == 0 else []
        self._process = await asyncio.create_subprocess_exec(
            CHROMIUM,
            *QUIET,
            *as_root,
            f"--user-data-dir={self._folder.name}",
            "about:blank",
            stdout=asyncio.subprocess.DEVNULL,
            stderr=asyncio.subprocess.PIPE,
        )
        assert self._process.stderr is not None
        async with asyncio.timeout(PATIENCE_S):
            while b"DevTools listening" not in (line := await self._process.stderr.readline()):
                assert line, "the browser ended"
        port = line.split(b"127.0.0.1:")[1].split(b"/")[0].decode()
        self._reading = asyncio.create_task(self._process.stderr.read())
        self._session = aiohttp.ClientSession()
        async with self._session.get(f"http://127.0.0.1:{port}/json/list") as answer:
            page = next(each for each in await answer.json() if each["type"] == "page")
        self._line = await self._session.ws_connect(page["webSocketDebuggerUrl"], max_msg_size=0)
        self._number = 0
        await self.size(1280, 800)
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._session.close()
        self._process.terminate()
        await self._process.wait()
        await self._reading
        self._folder.cleanup()

    async def ask(self, method: str, **given: Any) -> dict[str, Any]:
        """Call a method of the protocol."""
        self._number += 1
        await self._line.send_json({"id": self._number, "method": method, "params": given})
        async with asyncio.timeout(PATIENCE_S):
            while True:
                answer = await self._line.receive_json()
                if answer.get("id") == self._number:
                    assert "error" not in answer, answer
                    return dict(answer["result"])

    async def open(self, address: str) -> None:
        """Go to a page."""
        await self.ask("Page.navigate", url=address)

    async def value(self, expression: str) -> Any:
        """Return what an expression of JavaScript comes to in the page."""
        found = await self.ask("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in found, found["exceptionDetails"]
        return found["result"].get("value")

    async def until(self, expression: str) -> Any:
        """Wait until an expression is true, and return its value."""
        async with asyncio.timeout(PATIENCE_S):
            while not (value := await self.value(expression)):
                await self.ask("Runtime.evaluate", expression="new Promise(requestAnimationFrame)", awaitPromise=True)
        return value

    async def size(self, width: int, height: int) -> None:
        """Make the page so large, px."""
        phone = width < 600
        await self.ask(
            "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=phone
        )

    async def look(self, path: Path, width: int, height: int, *, dark: bool = False) -> None:
        """Take a picture of the page at a size."""
        await self.size(width, height)
        shades = [{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}]
        await self.ask("Emulation.setEmulatedMedia", features=shades)
        await self.ask("Runtime.evaluate", expression="new Promise((done) => setTimeout(done, 400))", awaitPromise=True)
        shot = await self.ask("Page.captureScreenshot", format="png")
        path.write_bytes(base64.b64decode(shot["data"]))
