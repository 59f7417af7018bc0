"""The console's web server. Any visitor can see the map; giving orders requires a login.

The page loads nothing from other hosts. Cross-origin WebSocket connections are refused, so another page in the
operator's browser cannot give orders. Unknown host names are refused too, which prevents DNS rebinding.
"""

from __future__ import annotations

import asyncio
import hmac
import ipaddress
import logging
import os
import secrets
import socket
import ssl
import threading
from collections.abc import AsyncIterator, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from importlib import resources
from pathlib import PurePath
from typing import Any, Protocol

import msgspec
from aiohttp import WSCloseCode, WSMsgType, web

from swarm_consensus.errors import UNREADABLE, SwarmError
from swarm_consensus.evaluation.ground_map import PAGE, page_file
from swarm_consensus.ground_station.console.actions import Action, ActionRequest

_LOG = logging.getLogger(__name__)
PICTURES_S = 10  # map updates per second
LISTS_S = 2  # list updates per second
TRIES = 5  # failed logins after which the page must be reloaded
TRY_S = 1.0  # s, delay after a failed login
LONGEST = 32768  # bytes, maximum size of a message from a page; an order may name 256 robots
_TYPES = {".html": "text/html", ".js": "text/javascript", ".css": "text/css"}
_OWN = {file.name: file for file in resources.files(__package__).joinpath("page").iterdir()}
_FILES = {name: _TYPES[suffix] for name in _OWN if (suffix := PurePath(name).suffix) in _TYPES} | PAGE
_POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; base-uri 'none';"
    " form-action 'none'; frame-ancestors 'none'; img-src 'self' data:"
)
_HEADERS = {"X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer", "Cache-Control": "no-cache"}
PATIENCE_S = 2.0  # s, shutdown timeout for unresponsive pages


class PageStation(Protocol):
    """What the server needs of a `swarm_consensus.ground_station.console.station.ConsoleStation`."""

    operator: str
    actions: list[Action]

    def moment(self) -> Mapping[str, Any]: ...
    def lists(self) -> Mapping[str, Any]: ...
    def give(self, words: Sequence[str], to: Sequence[str]) -> str: ...
    def act(self, request: ActionRequest) -> str: ...
    def acknowledge(self, alarms: Collection[int]) -> None: ...
    def dismiss(self, place: Sequence[float]) -> None: ...
    def read_journal(self, robot: str) -> None: ...


class PageBackground(Protocol):
    """What the server needs of a `swarm_consensus.ground_station.console.background.Background`."""

    def routes(self) -> Iterable[web.AbstractRouteDef]: ...
    def describe(self) -> Mapping[str, Any]: ...
    def image_sources(self) -> Sequence[str]: ...
    def update(self) -> Any: ...


@dataclass(slots=True, eq=False)
class _Page:
    socket: web.WebSocketResponse
    revision: int  # of the plan that it has received
    known: bool = False  # logged in
    tries: int = 0  # failed logins
    tasks: object = None  # the task queue that it has received
    sending: asyncio.Task[None] | None = None

    async def send(self, message: Mapping[str, Any] | str) -> None:
        try:
            await self.socket.send_str(message if isinstance(message, str) else _json(message))
        except (ConnectionError, RuntimeError):
            _LOG.debug("a page has disconnected")


def new_code() -> str:
    """Return a random login code that is short enough to type on a phone."""
    return "-".join(f"{secrets.randbelow(10_000):04}" for _ in range(2))


def _plain(code: object) -> str:
    """Return a login code without separators, which a phone's numeric keypad may lack."""
    return "".join(filter(str.isalnum, str(code)))


class ConsoleServer:
    """Serves the console of one swarm.

    Parameters
    ----------
    plan
        The static map. Pages receive it again when its key ``revision`` has changed.
    station
        Provides the live state and accepts orders; None for a replay.
    code
        The login code; '' makes the page read-only.
    run
        The recorded run to replay.
    background
        What the map shows beneath the walls.

    Attributes
    ----------
    token : str
        Logs a page in, like the code. A page keeps it across reloads, and reads it from a URL that ends in
        ``#token=...``. It is not a cookie, which the browser would send to every server on this host.
    """

    def __init__(
        self,
        plan: Mapping[str, Any],
        station: PageStation | None,
        code: str = "",
        run: Mapping[str, Any] | None = None,
        background: PageBackground | None = None,
    ) -> None:
        self._plan, self._station, self._code, self._run, self._background = plan, station, code, run, background
        self.token = secrets.token_urlsafe(16)
        self._pages: list[_Page] = []
        self._action: asyncio.Task[None] | None = None  # the last one started
        images = () if background is None else background.image_sources()
        self._headers = {"Content-Security-Policy": " ".join([_POLICY, *images]), **_HEADERS}

    def app(self) -> web.Application:
        """Return the web application, which sends updates to all pages while it runs."""
        app = web.Application(middlewares=[_only_our_host])
        app.router.add_get("/", self._file)
        app.router.add_get("/air", self._live)
        app.router.add_routes(() if self._background is None else self._background.routes())
        app.router.add_get("/{name}", self._file)
        app.on_response_prepare.append(self._add_headers)
        app.cleanup_ctx.append(self._sending)
        app.on_shutdown.append(self._leave)
        return app

    async def _add_headers(self, _: web.Request, response: web.StreamResponse) -> None:
        for name, value in self._headers.items():
            response.headers.setdefault(name, value)

    async def _file(self, request: web.Request) -> web.Response:
        name = request.match_info.get("name", "index.html")
        if name not in _FILES:
            raise web.HTTPNotFound
        text = page_file(name) if name in PAGE else _OWN[name].read_text(encoding="utf-8")
        return web.Response(text=text, content_type=_FILES[name])

    async def _live(self, request: web.Request) -> web.WebSocketResponse:
        origin = request.headers.get("Origin", "")
        if origin.partition("://")[2] != request.host:
            raise web.HTTPForbidden(text=f"requests from origin {origin or '(none)'} are not allowed")
        page = _Page(web.WebSocketResponse(max_msg_size=LONGEST, heartbeat=10.0), 0)
        await page.socket.prepare(request)
        page.revision = self._plan.get("revision", 0)
        await page.send(self._greeting() | ({} if self._run is None else {"run": self._run}))
        self._pages.append(page)
        try:
            async for message in page.socket:
                if message.type is WSMsgType.TEXT:
                    await self._handle(page, _read(message.data))
        finally:
            self._pages.remove(page)
        return page.socket

    def _greeting(self) -> dict[str, Any]:
        station, background = self._station, None if self._background is None else self._background.describe()
        return {
            "plan": {**self._plan, **({} if background is None else {"background": background})},
            "commands": bool(self._code),
            "operator": "" if station is None else station.operator,
            "actions": [] if station is None else [action.for_page() for action in station.actions],
        }

    async def _handle(self, page: _Page, asked: Mapping[str, Any]) -> None:
        station = self._station
        if "code" in asked or "token" in asked:
            await self._log_in(page, asked)
        elif "order" in asked:
            await page.send({"refused": await self._order(asked) if page.known else "log in first"})
        elif station is None:
            return
        elif "journal" in asked:
            station.read_journal(str(asked["journal"]))
        elif "action" in asked:
            await self._start_action(page, station, asked)
        elif page.known and "dismiss" in asked:
            station.dismiss(asked["dismiss"])
        elif page.known and isinstance(asked.get("acknowledge"), list):
            station.acknowledge(asked["acknowledge"])

    async def _log_in(self, page: _Page, asked: Mapping[str, Any]) -> None:
        typed = "code" in asked
        given, secret = (_plain(asked["code"]), _plain(self._code)) if typed else (asked["token"], self.token)
        page.known = bool(self._code) and hmac.compare_digest(str(given).strip().encode(), secret.encode())
        if page.known:
            await page.send({"known": True, "why": "", "token": self.token})
            return
        page.tries += 1
        if typed:  # a token cannot be guessed
            await asyncio.sleep(TRY_S)
        why = "wrong code" if typed else "the console has been restarted"
        await page.send({"known": False, "why": f"{why}: type the code shown in the terminal"})
        if page.tries >= TRIES:
            await page.socket.close(code=WSCloseCode.POLICY_VIOLATION)

    async def _order(self, asked: Mapping[str, Any]) -> str:
        """Submit an order; return the reason for refusing it, or ''."""
        words, to = asked["order"], asked.get("to", [])
        for each in (words, to):
            if not (isinstance(each, list) and all(isinstance(word, str) for word in each)):
                return "an order must be a list of strings"
        if self._station is None or not words:
            return "this console is read-only" if words else "an order must not be empty"
        # Checking a route takes time, in which the other pages keep working. A page's own orders stay in sequence.
        return await asyncio.to_thread(self._station.give, words, to)

    async def _start_action(self, page: _Page, station: PageStation, asked: Mapping[str, Any]) -> None:
        """Start an action without waiting for it, so that it cannot delay a halt."""
        if page.known and (self._action is None or self._action.done()):
            self._action = asyncio.create_task(_act(page, station, asked))
            return
        why = "another action is still under way; try again when it has ended" if page.known else "log in first"
        await page.send({"outcome": {"action": str(asked["action"]), "ok": False, "text": why}})

    async def _sending(self, _: web.Application) -> AsyncIterator[None]:
        task = asyncio.create_task(self._send_all())
        yield
        task.cancel()

    async def _leave(self, _: web.Application) -> None:
        """Close all pages before the server waits for them."""
        await asyncio.gather(*(page.socket.close(code=WSCloseCode.GOING_AWAY) for page in tuple(self._pages)))

    async def _send_all(self) -> None:
        """Send updates at a fixed rate. A slow page skips updates and does not delay the others."""
        clock = asyncio.get_running_loop().time
        due, number = clock(), 0
        while self._station is not None:
            due = max(due + 1.0 / PICTURES_S, clock())
            await asyncio.sleep(due - clock())
            free = [page for page in self._pages if page.sending is None or page.sending.done()]
            if free:
                try:
                    self._send_update(self._station, free, with_lists=number % (PICTURES_S // LISTS_S) == 0)
                except Exception:  # the next update may succeed; meanwhile the page marks its picture as old
                    _LOG.exception("the console could not make an update")
            number += 1

    def _send_update(self, station: PageStation, pages: Sequence[_Page], *, with_lists: bool) -> None:
        update = {"moment": station.moment(), **(station.lists() if with_lists else {})}
        if with_lists and self._background is not None:
            update["discovered"] = self._background.update()
        revision = self._plan.get("revision", 0)
        if any(page.revision != revision for page in pages):
            update |= self._greeting()
        if all(page.tasks is update.get("tasks") for page in pages):  # a long queue is sent only when it changes
            update.pop("tasks", None)
        text = _json(update)
        for page in pages:
            page.tasks = update.get("tasks", page.tasks)
            page.revision, page.sending = revision, asyncio.create_task(page.send(text))


async def _act(page: _Page, station: PageStation, asked: Mapping[str, Any]) -> None:
    try:
        ok, text = True, await asyncio.to_thread(station.act, msgspec.convert(asked, ActionRequest))
    except (SwarmError, OSError, msgspec.ValidationError) as error:
        ok, text = False, str(error)
    await page.send({"outcome": {"action": str(asked["action"]), "ok": ok, "text": text}})


def _json(message: Mapping[str, Any]) -> str:
    """Encode a message. NaN becomes null, which the page can parse; numpy values become plain ones."""
    return msgspec.json.encode(message, enc_hook=lambda value: value.tolist()).decode()


def _read(data: str) -> dict[str, Any]:
    try:
        return msgspec.json.decode(data, type=dict[str, Any])
    except UNREADABLE:
        return {}


@web.middleware
async def _only_our_host(request: web.Request, handler: Any) -> Any:
    if not _is_ours(request.host):
        raise web.HTTPNotFound
    return await handler(request)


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


class ServerThread:
    """Runs a web application at an address and port; port 0 selects a free one."""

    def __init__(self, app: web.Application, address: str, port: int, tls: ssl.SSLContext | None = None) -> None:
        self._address = address
        self._port = port
        self._tls = tls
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
        await web.TCPSite(self._runner, self._address, self._port, ssl_context=self._tls).start()
        port: int = self._runner.addresses[0][1]
        return port

    def stop(self) -> None:
        """Close all connections and stop the thread."""
        if self._thread.is_alive():
            asyncio.run_coroutine_threadsafe(self._runner.cleanup(), self._loop).result(PATIENCE_S + 10.0)
            self._loop.call_soon_threadsafe(self._loop.stop)
            self._thread.join(5.0)
