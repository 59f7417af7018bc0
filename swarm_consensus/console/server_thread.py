"""Runs the console's web server in its own thread, which leaves the main thread to ROS."""

from __future__ import annotations

import asyncio
import os
import threading

from aiohttp import web

from swarm_consensus.errors import SwarmError

PATIENCE_S = 2.0  # s, shutdown timeout for unresponsive pages


class ServerThread:
    """Runs a web application at an address and port; port 0 selects a free one."""

    def __init__(self, app: web.Application, address: str, port: int) -> None:
        self._address, self._port = address, port
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._runner = web.AppRunner(app, access_log=None, shutdown_timeout=PATIENCE_S)

    def start(self) -> int:
        """Start listening and return the port; raise SwarmError if it cannot be bound."""
        self._thread.start()
        try:
            return asyncio.run_coroutine_threadsafe(self._listen(), self._loop).result()
        except OSError as error:
            why = os.strerror(error.errno).lower() if error.errno else str(error)
            raise SwarmError(
                f"cannot listen on {self._address}, port {self._port}: {why}; choose another --port"
            ) from None

    async def _listen(self) -> int:
        await self._runner.setup()
        await web.TCPSite(self._runner, self._address, self._port).start()
        port: int = self._runner.addresses[0][1]
        return port

    def stop(self) -> None:
        """Close all connections and stop the thread."""
        if self._thread.is_alive():
            asyncio.run_coroutine_threadsafe(self._runner.cleanup(), self._loop).result(PATIENCE_S + 10.0)
            self._loop.call_soon_threadsafe(self._loop.stop)
            self._thread.join(5.0)
