"""The console's web server. Any visitor can see the map; giving orders requires a login.

The page loads nothing from other hosts. Cross-origin WebSocket connections are refused, so another page in the
operator's browser cannot give orders. Unknown host names are refused too, which prevents DNS rebinding.
"""

from __future__ import annotations

import asyncio
import hmac
import ipaddress
import json
import logging
import secrets
import socket
from collections.abc import Mapping, Sequence
from importlib import resources
from typing import Any, Protocol

from aiohttp import WSCloseCode, WSMsgType, web

from swarm_consensus.evaluation.ground_map import PAGE, page_file

_LOG = logging.getLogger(__name__)
PICTURES_S = 10  # map updates per second
LISTS_S = 2  # list updates per second
TRIES = 5  # failed logins after which the page must be reloaded
TRY_S = 1.0  # s, delay after a failed login
LONGEST = 4096  # bytes, maximum size of a message from a page
_FILES = {"index.html": "text/html", "page.js": "text/javascript", "style.css": "text/css", **PAGE}
_HEADERS = {
    "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';"
    " img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    "X-Content-Type-Options": "nosniff",
    "Referrer-Policy": "no-referrer",
    "Cache-Control": "no-cache",
}


class PageStation(Protocol):
    """The ground station behind the page. All methods are called in the server's thread."""

    def moment(self) -> Mapping[str, Any]:
        """Return the robots' positions and links."""

    def lists(self) -> Mapping[str, Any]:
        """Return the lists that are shown beside the map."""

    def give(self, words: Sequence[str], to: Sequence[str]) -> str:
        """Submit an order for the robots named in `to`; return the reason for refusing it, or ''."""

    def dismiss(self, place: Sequence[float]) -> None:
        """Discard a proposed goal."""

    def read_journal(self, robot: str) -> None:
        """Start to fetch a robot's journal (any robot's if `robot` is ''); the result appears in `lists`."""


def new_code() -> str:
    """Return a random login code that is short enough to type on a phone."""
    return "-".join(f"{secrets.randbelow(10_000):04}" for _ in range(2))


class ConsoleServer:
    """Serves the console of one swarm.

    Parameters
    ----------
    plan
        The static map. Pages receive it again when its list of robots has grown.
    station
        Provides the live state and accepts orders; None for a replay.
    code
        The login code; '' makes the page read-only.
    run
        The recorded run to replay.
    """

    def __init__(
        self,
        plan: Mapping[str, Any],
        station: PageStation | None,
        code: str = "",
        run: Mapping[str, Any] | None = None,
    ) -> None:
        self._plan, self._station, self._code, self._run = plan, station, code, run
        self._pages: dict[web.WebSocketResponse, int] = {}  # each with the number of robots in its plan

    def app(self) -> web.Application:
        """Return the web application, which sends updates to all pages while it runs."""
        app = web.Application()
        app.router.add_get("/", self._file)
        app.router.add_get("/air", self._live)
        app.router.add_get("/{name}", self._file)
        app.cleanup_ctx.append(self._sending)
        app.on_shutdown.append(self._leave)
        return app

    async def _file(self, request: web.Request) -> web.Response:
        name = request.match_info.get("name", "index.html")
        if name not in _FILES or not _is_ours(request.host):
            raise web.HTTPNotFound
        own = resources.files(__package__).joinpath("page", name)
        text = page_file(name) if name in PAGE else own.read_text(encoding="utf-8")
        return web.Response(text=text, content_type=_FILES[name], headers=_HEADERS)

    async def _live(self, request: web.Request) -> web.WebSocketResponse:
        origin = request.headers.get("Origin", "")
        if not _is_ours(request.host) or origin.partition("://")[2] != request.host:
            raise web.HTTPForbidden(text=f"requests from origin {origin or '(none)'} are not allowed")
        page = web.WebSocketResponse(max_msg_size=LONGEST, heartbeat=10.0)
        await page.prepare(request)
        played = {} if self._run is None else {"run": self._run}
        count = len(self._plan.get("robots", ()))
        await page.send_json({"plan": self._plan, "commands": bool(self._code), **played})
        self._pages[page] = count
        try:
            await self._listen(page)
        finally:
            del self._pages[page]
        return page

    async def _listen(self, page: web.WebSocketResponse) -> None:
        known, tries = False, 0
        async for message in page:
            if message.type is not WSMsgType.TEXT:
                continue
            asked = _read(message.data)
            if "code" in asked:
                typed = str(asked["code"]).strip().encode()
                known = bool(self._code) and hmac.compare_digest(typed, self._code.encode())
                if not known:
                    tries += 1
                    await asyncio.sleep(TRY_S)
                await page.send_json(
                    {"known": known, "why": "" if known else "wrong code: type the one shown in the terminal"}
                )
                if tries >= TRIES:
                    await page.close(code=WSCloseCode.POLICY_VIOLATION)
            elif "order" in asked:
                await page.send_json({"refused": self._ordered(asked) if known else "log in first"})
            elif "dismiss" in asked and known and self._station is not None:
                self._station.dismiss(asked["dismiss"])
            elif "journal" in asked and self._station is not None:
                self._station.read_journal(str(asked["journal"]))

    def _ordered(self, asked: Mapping[str, Any]) -> str:
        """Submit an order; return the reason for refusing it, or ''."""
        words, to = asked["order"], asked.get("to", [])
        for each in (words, to):
            if not (isinstance(each, list) and all(isinstance(word, str) for word in each)):
                return "an order must be a list of strings"
        if self._station is None or not words:
            return "this console is read-only" if words else "an order must not be empty"
        return self._station.give(words, to)

    async def _sending(self, _: web.Application) -> Any:
        task = asyncio.create_task(self._send_all())
        yield
        task.cancel()

    async def _leave(self, _: web.Application) -> None:
        """Close all pages before the server waits for them."""
        await asyncio.gather(*(page.close(code=WSCloseCode.GOING_AWAY) for page in tuple(self._pages)))

    async def _send_all(self) -> None:
        """Send updates. A slow page skips updates and does not delay the others."""
        sending: dict[web.WebSocketResponse, asyncio.Task[None]] = {}
        number, station = 0, self._station
        while station is not None:
            await asyncio.sleep(1.0 / PICTURES_S)
            sending = {page: task for page, task in sending.items() if not task.done()}
            free = [page for page in self._pages if page not in sending]
            if free:
                lists_due = station.lists() if number % (PICTURES_S // LISTS_S) == 0 else {}
                update, count = {"moment": station.moment(), **lists_due}, len(self._plan.get("robots", ()))
                if any(self._pages[page] != count for page in free):
                    update |= {"plan": self._plan, "commands": bool(self._code)}
                    self._pages |= dict.fromkeys(free, count)
                text = json.dumps(update, separators=(",", ":"))
                sending |= {page: asyncio.create_task(_send(page, text)) for page in free}
            number += 1


async def _send(page: web.WebSocketResponse, text: str) -> None:
    try:
        await page.send_str(text)
    except (ConnectionError, RuntimeError):  # the page has closed
        _LOG.debug("a page has disconnected")


def _read(data: str) -> dict[str, Any]:
    try:
        asked = json.loads(data)
    except ValueError:
        return {}
    return asked if isinstance(asked, dict) else {}


def _is_ours(host: str) -> bool:
    """Return whether a Host header is an IP address, localhost or this computer's own name."""
    name = host.rpartition(":")[0] if host.rpartition(":")[2].isdigit() else host
    if name in ("localhost", socket.gethostname()):
        return True
    try:
        ipaddress.ip_address(name.strip("[]"))
    except ValueError:
        return False
    return True
