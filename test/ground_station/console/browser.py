"""A headless Chromium for page tests, driven over the DevTools protocol."""

from __future__ import annotations

import asyncio
import base64
import json
import os
import shutil
import tempfile
from collections.abc import Sequence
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
    "--js-flags=--expose-gc",
    "--enable-precise-memory-info",
)
PATIENCE_S = 60.0
CTRL, SHIFT = 2, 8  # modifier bits of an input event
_KEY_CODES = {"Tab": 9, "Enter": 13, "Escape": 27, " ": 32, "ArrowUp": 38, "ArrowDown": 40}


def element(selector: str) -> str:
    """Return the JavaScript expression for the first element that matches a CSS selector."""
    return f"document.querySelector({json.dumps(selector)})"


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
        self.errors: list[str] = []  # uncaught exceptions of the page's scripts
        await self.ask("Runtime.enable")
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
                if answer.get("method") == "Runtime.exceptionThrown":
                    self.errors.append(str(answer["params"]["exceptionDetails"]))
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
        try:
            async with asyncio.timeout(PATIENCE_S):
                while not (value := await self.value(expression)):
                    await asyncio.sleep(0.02)
        except TimeoutError:
            shown = await self.value("document.body.innerText")
            raise AssertionError(f"never true: {expression}\n{self.errors}\n{shown}") from None
        return value

    async def heap(self) -> int:
        """Return the size of the page's live JavaScript objects, bytes."""
        return int(await self.value("gc(); performance.memory.usedJSHeapSize"))

    async def text(self, selector: str) -> str:
        return str(await self.value(f"{element(selector)}.textContent"))

    async def shows(self, selector: str, text: str = "") -> None:
        """Wait until an element is visible and contains a text."""
        found = element(selector)
        visible = f"{found}?.checkVisibility({{opacityProperty: true}})"
        await self.until(f"{visible} && {found}.textContent.includes({json.dumps(text)})")

    async def centre(self, selector: str, *, scroll: bool = True) -> list[float]:
        """Return the centre of an element, px, and check that a pointer there would reach it."""
        reached, *place = await self.value(f"""(() => {{
            const target = {element(selector)};
            if ({json.dumps(scroll)}) target.scrollIntoView({{block: "nearest"}});
            const box = target.getBoundingClientRect(), x = box.x + box.width / 2, y = box.y + box.height / 2;
            return [target.contains(document.elementFromPoint(x, y)), x, y];
        }})()""")
        assert reached, f"{selector} is hidden, covered or off the screen"
        return list(place)

    async def mouse(self, kind: str, place: Sequence[float], keys: int = 0, count: int = 1) -> None:
        """Send a real mouse event, 'mousePressed' or 'mouseReleased'."""
        x, y = place
        await self.ask("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=count, modifiers=keys)

    async def click(self, target: str | Sequence[float], keys: int = 0, count: int = 1) -> None:
        """Click an element or a pixel. `count` is 2 for the second half of a double click."""
        place = await self.centre(target) if isinstance(target, str) else target
        await self.mouse("mousePressed", place, keys, count)
        await self.mouse("mouseReleased", place, keys, count)

    async def fill(self, selector: str, text: str) -> None:
        await self.click(selector)
        await self.ask("Input.insertText", text=text)

    async def press(self, key: str) -> None:
        event = {"key": key, "windowsVirtualKeyCode": _KEY_CODES[key]}
        await self.ask("Input.dispatchKeyEvent", type="keyDown", text={"Enter": "\r", " ": " "}.get(key, ""), **event)
        await self.ask("Input.dispatchKeyEvent", type="keyUp", **event)

    async def size(self, width: int, height: int, *, touch: bool = False) -> None:
        """Set the size of the window, px, and whether it is a touch screen."""
        await self.ask("Emulation.setTouchEmulationEnabled", enabled=touch)
        await self.ask(
            "Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=touch
        )

    async def screenshot(self, *, dark: bool = False) -> bytes:
        """Return a PNG image of the window."""
        scheme = [{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}]
        await self.ask("Emulation.setEmulatedMedia", features=scheme)
        await self.value("new Promise((done) => setTimeout(done, 400))")  # for the map to be redrawn
        return base64.b64decode((await self.ask("Page.captureScreenshot", format="png"))["data"])
