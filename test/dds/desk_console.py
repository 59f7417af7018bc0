"""``swarm console`` at the desk of a fleet of real nodes, used through its WebSocket as the page uses it."""

from __future__ import annotations

import asyncio
import re
import threading
from typing import Any

import aiohttp
from dds.days import PATIENCE_S, Days, documented
from dds.machines import DESK

NAME = "console"
ADDRESS = "http://127.0.0.1:8765"  # in the desk's network namespace


class DeskConsole:
    """Starts the manual's command with further `options`, and logs in. `seen` has the last value of each key."""

    def __init__(self, days: Days, options: str = "") -> None:
        self._days, log = days, days.site.log(NAME)
        log.unlink(missing_ok=True)
        console = documented("swarm console").replace("admin", "ada")
        days.site.start(DESK, f"cd fleet/ground-station && exec {console} {options}", NAME)
        days.until("the console does not start", lambda: "log in with" in log.read_text())
        self.seen: dict[str, Any] = {}
        code = re.findall(r"log in with (\S+)", log.read_text())[0]
        self._thread = threading.Thread(target=lambda: asyncio.run(self._read(code)), daemon=True)
        self._thread.start()
        days.until("no login", lambda: self.seen.get("known", False) and "robots" in self.seen)

    async def _read(self, code: str) -> None:
        with self._days.site.lab.inside(DESK):
            async with aiohttp.ClientSession() as session, session.ws_connect(f"{ADDRESS}/air", origin=ADDRESS) as air:
                self._socket, self._loop = air, asyncio.get_running_loop()
                await air.send_json({"code": code})
                async for message in air:
                    self.seen.update(message.json())

    def send(self, **message: Any) -> None:
        asyncio.run_coroutine_threadsafe(self._socket.send_json(message), self._loop).result(PATIENCE_S)

    def row(self, robot: str) -> dict[str, Any]:
        return next((row for row in self.seen["robots"] if row["name"] == robot), {})

    def act(self, action: str, **request: Any) -> dict[str, Any]:
        """Carry out an action, and return its outcome."""
        self.seen.pop("outcome", None)
        self.send(action=action, **request)
        self._days.until(f"{action} has no outcome", lambda: "outcome" in self.seen)
        return dict(self.seen["outcome"])

    def close(self) -> None:
        """End the console as Ctrl-C does."""
        assert self._days.site.stop(NAME) == 0, self._days.site.told()
        self._thread.join(PATIENCE_S)
