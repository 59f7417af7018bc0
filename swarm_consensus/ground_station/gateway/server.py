"""The gateway's HTTP service. Every request needs the token. See docs/specification/gateway.md."""

from __future__ import annotations

import asyncio
import hmac
import re
import time
from collections.abc import Awaitable, Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from typing import Any

import msgspec
from aiohttp import web

from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.ground_station.client.errors import (
    BusyError,
    ConflictError,
    ForbiddenError,
    NotFoundError,
    UnconfirmedError,
)
from swarm_consensus.ground_station.client.event_feed import Cursor
from swarm_consensus.ground_station.client.swarm_client import SwarmClient
from swarm_consensus.ground_station.gateway import metrics
from swarm_consensus.ground_station.gateway.description import description
from swarm_consensus.ground_station.gateway.forms import (
    BODY,
    BURST,
    LISTENERS,
    RATE,
    Alarms,
    Committed,
    RequestFailure,
    alarm_events,
    read_task_body,
    robot_states,
)
from swarm_consensus.scenario.limits import shortened
from swarm_consensus.systems.operators.public import CLOSE, FREE, REOPEN, ROBOT_ORDERS, ZONE_ORDERS, Ruling
from swarm_consensus.systems.shared_log.public import LAST
from swarm_consensus.systems.tasks.public import StoredTask, TaskValidator, as_written

POLL_S = 0.05  # between two looks of a listener at the events
ALIVE_S = 15.0  # between two comments in a stream without events, which reveal a listener that has gone
STALLED_S = 30.0  # for which a listener may fail to read, or a request's body may take
_ERRORS: dict[type[SwarmError], tuple[int, Any]] = {
    InputError: (400, "invalid"),
    ForbiddenError: (403, "forbidden"),
    NotFoundError: (404, "not_found"),
    ConflictError: (409, "conflict"),
    BusyError: (429, "busy"),
    UnconfirmedError: (503, "unconfirmed"),
}
_HEADERS = {"X-Content-Type-Options": "nosniff", "Cache-Control": "no-store"}


def _json(content: object, status: int = 200, **headers: str) -> web.Response:
    content = [as_written(each) for each in content] if isinstance(content, list) else as_written(content)
    body = msgspec.json.encode(content) + b"\n"
    return web.Response(body=body, status=status, content_type="application/json", headers=_HEADERS | headers)


def _problem(status: int, error: Any, *problems: str, **headers: str) -> web.Response:
    texts = tuple([shortened(each).encode(errors="replace").decode() for each in problems])
    return _json(
        RequestFailure(error, texts), status, **headers, **({"Retry-After": "1"} if status in (429, 503) else {})
    )


class GatewayServer:
    """Serves a `client` to those who have the `token`. `clock` returns the time, s, for the limit on their rate."""

    def __init__(self, client: SwarmClient, token: str, clock: Callable[[], float] = time.monotonic) -> None:
        self._client = client
        client.follow_events()
        client.follow_alarms()
        client.follow_site()
        self._token = token.encode()
        self._clock = clock
        self._allowance, self._counted = float(BURST), clock()
        self._checker = ThreadPoolExecutor(1)  # a survey's lanes take time, and one thread keeps the order of tasks
        self._listeners = 0
        self._is_closing = False

    def app(self) -> web.Application:
        app, client = web.Application(middlewares=[self._guard], client_max_size=BODY), self._client
        task = "/tasks/{name:[^/]+}"
        app.router.add_put(task, self._submit)
        app.router.add_get(task, partial(self._reply, client.find), allow_head=False)
        app.router.add_delete(task, partial(self._reply, client.cancel))
        app.router.add_post(f"{task}/redirect", partial(self._amend, TaskValidator.redirection, client.redirect))
        app.router.add_post(f"{task}/prioritise", partial(self._amend, TaskValidator.prioritisation, client.prioritise))
        app.router.add_get("/tasks", partial(self._reply, client.tasks), allow_head=False)
        app.router.add_get("/robots", self._robots, allow_head=False)
        for order in ROBOT_ORDERS:
            app.router.add_post(f"/robots/{{name:[^/]+}}/{order}", partial(self._command, order))
        app.router.add_post(f"/robots/{{name:[^/]+}}/{FREE}", self._free_robot)
        app.router.add_get("/alarms", self._alarms, allow_head=False)
        app.router.add_get("/site", self._site, allow_head=False)
        app.router.add_get("/places", self._places, allow_head=False)
        app.router.add_get("/zones", self._zones, allow_head=False)
        for order in ZONE_ORDERS:
            app.router.add_post(f"/zones/{{name:[^/]+}}/{order}", partial(self._order_zone, order))
        app.router.add_get("/events", self._events, allow_head=False)
        app.router.add_get("/metrics", self._metrics, allow_head=False)
        app.router.add_get("/openapi.json", self._description, allow_head=False)
        app.on_shutdown.append(self._close)
        return app

    async def _close(self, _: web.Application) -> None:
        self._is_closing = True
        self._checker.shutdown(wait=False, cancel_futures=True)

    @web.middleware
    async def _guard(
        self, request: web.Request, handler: Callable[[web.Request], Awaitable[web.StreamResponse]]
    ) -> web.StreamResponse:
        scheme, _, token = request.headers.get("Authorization", "").partition(" ")
        if not (hmac.compare_digest(token.encode(errors="replace"), self._token) and scheme.lower() == "bearer"):
            why = "the token is missing or wrong; send the header 'Authorization: Bearer TOKEN'"
            return _problem(401, "unauthorised", why, **{"WWW-Authenticate": "Bearer"})
        try:
            self._count_request()
            return await handler(request)
        except SwarmError as error:
            return _problem(*_ERRORS[type(error)], *(error.problems if isinstance(error, InputError) else [str(error)]))
        except web.HTTPRequestEntityTooLarge:
            return _problem(413, "too_large", f"the body must have at most {BODY} bytes")
        except web.HTTPMethodNotAllowed as error:
            allowed = ", ".join(sorted(error.allowed_methods))
            return _problem(405, "invalid", f"the method must be one of {allowed}", Allow=allowed)
        except web.HTTPNotFound:
            return _problem(404, "not_found", "there is no such path; /openapi.json lists them")

    def _count_request(self) -> None:
        now = self._clock()
        self._allowance, self._counted = min(self._allowance + RATE * (now - self._counted), BURST), now
        if self._allowance < 1.0:
            raise BusyError(f"the limit is {RATE} requests per second, and {BURST} at once; slow down")
        self._allowance -= 1.0

    async def _reply(self, ask: Callable[..., Any], request: web.Request) -> web.Response:
        return _json(await asyncio.wrap_future(ask(*request.match_info.values())))

    async def _submit(self, request: web.Request) -> web.Response:
        content = await _content_of(request)
        task = await asyncio.wrap_future(self._checker.submit(self._client.validator.parse_live, content))
        result = await asyncio.wrap_future(self._client.submit(task))
        return _json(result.task, 201 if result.is_new else 200)

    async def _amend(
        self,
        check: Callable[[TaskValidator, dict[str, Any]], StoredTask],
        order: Callable[[StoredTask], Future[Ruling]],
        request: web.Request,
    ) -> web.Response:
        content, name = await _content_of(request), request.match_info["name"]
        await asyncio.wrap_future(self._client.find(name))  # an unknown name is no conflict
        change = await asyncio.wrap_future(self._checker.submit(check, self._client.validator, content))
        ruling = await asyncio.wrap_future(order(change))
        changed = await asyncio.wrap_future(self._client.find(name, ruling.index))
        return _json(changed)

    async def _robots(self, _: web.Request) -> web.Response:
        return _json(robot_states(self._client))

    async def _alarms(self, _: web.Request) -> web.Response:
        return _json(list(self._client.watch.alarms.values()))

    async def _site(self, _: web.Request) -> web.Response:
        return _json(self._client.site_versions())

    async def _places(self, _: web.Request) -> web.Response:
        return _json(list(self._client.places))

    async def _command(self, order: str, request: web.Request) -> web.Response:
        task = None if order == "suspend" else request.query.get("task", "")  # a client may repeat it at any time
        if order == "empty" and not task:
            raise InputError(["task is missing; add ?task=NAME, with the robot's load as /robots shows it"])
        ruling = await asyncio.wrap_future(self._client.command(order, request.match_info["name"], task))
        return _json(Committed(ruling.index))

    async def _free_robot(self, request: web.Request) -> web.Response:
        if "tick" not in request.query:  # a client may repeat the request at any time
            raise InputError(["tick is missing; add ?tick=N, with the robot's tick as /robots shows it"])
        tick = _number("tick", request.query["tick"], "the robot's tick as /robots shows it")
        ruling = await asyncio.wrap_future(self._client.free_robot(request.match_info["name"], tick))
        return _json(Committed(ruling.index))

    async def _zones(self, _: web.Request) -> web.Response:
        return _json(self._client.zones())

    async def _order_zone(self, order: str, request: web.Request) -> web.Response:
        zone, robot, text = request.match_info["name"], request.query.get("robot"), request.query.get("tick")
        tick = None if text is None else _number("tick", text, "the zone's tick as /zones shows it")
        if order == CLOSE:
            ruling = self._client.close_zone(zone)
        elif tick is None:  # a client may repeat the request at any time
            raise InputError(["tick is missing; add ?tick=N, with the zone's tick as /zones shows it"])
        elif order == REOPEN:
            ruling = self._client.reopen_zone(zone, tick)
        elif robot:
            ruling = self._client.free_zone(zone, robot, tick)
        else:
            raise InputError(["robot is missing; add &robot=NAME, with the robot that was taken out of the zone"])
        return _json(Committed((await asyncio.wrap_future(ruling)).index))

    async def _metrics(self, _: web.Request) -> web.Response:
        headers = _HEADERS | {"Content-Type": metrics.CONTENT_TYPE}
        return web.Response(body=metrics.metrics(self._client).encode(), headers=headers)

    async def _description(self, _: web.Request) -> web.Response:
        return _json(description())

    async def _events(self, request: web.Request) -> web.StreamResponse:
        given = {"after": request.query.get("after"), "Last-Event-ID": request.headers.get("Last-Event-ID")}
        numbers = [_number(field, text) for field, text in given.items() if text is not None]
        follows, has_alarms = _switch(request, "follow", "true"), _switch(request, "alarms", "false")
        if self._listeners >= LISTENERS:
            raise BusyError(f"{LISTENERS} clients listen to the events, which is the limit; start another gateway")
        self._listeners += 1
        try:
            cursor = await asyncio.wrap_future(self._client.listen(numbers[-1] if numbers else None))
            response = web.StreamResponse(headers=_HEADERS | {"Content-Type": "text/event-stream"})
            with suppress(ConnectionError):
                await response.prepare(request)
                await self._stream(request, response, cursor, follows, has_alarms)
            return response
        finally:
            self._listeners -= 1

    async def _stream(
        self, request: web.Request, response: web.StreamResponse, cursor: Cursor, follows: bool, has_alarms: bool
    ) -> None:
        """Each listener reads at its own pace from the shared copy, so none holds up another."""
        first, idle = f"id: {cursor.after}\n\n".encode(), 0.0  # so that a client resumes here even without an event
        told: Alarms = {}
        while not self._is_closing and request.transport is not None:
            events = self._client.events(cursor)
            lines = [b"id: %d\ndata: %b\n\n" % (each.number, msgspec.json.encode(as_written(each))) for each in events]
            if has_alarms and cursor.after >= cursor.end:
                raised = self._client.watch.alarms
                changes = alarm_events(told, raised, cursor.after, self._client.time_s)
                lines += [b"event: alarm\nid: %d\ndata: %b\n\n" % (e.number, msgspec.json.encode(e)) for e in changes]
                told = raised
            if first or lines or idle >= ALIVE_S:
                try:
                    await asyncio.wait_for(response.write(first + b"".join(lines) or b":\n\n"), STALLED_S)
                except TimeoutError:
                    return request.transport.abort() if request.transport else None
                first, idle = b"", 0.0
            if not follows and cursor.after >= cursor.end:
                return None
            idle += POLL_S
            await asyncio.sleep(0.0 if events else POLL_S)
        return None


async def _content_of(request: web.Request) -> dict[str, Any]:
    try:
        body = await asyncio.wait_for(request.read(), STALLED_S)
    except (TimeoutError, ConnectionError, web.RequestPayloadError):
        raise InputError(["the body has not arrived whole; repeat the request"]) from None
    return read_task_body(request.match_info["name"], body)


def _switch(request: web.Request, field: str, default: str) -> bool:
    if (text := request.query.get(field, default)) not in ("true", "false"):
        raise InputError([f"{field} is {text!r}, must be true or false"])
    return text == "true"


def _number(field: str, text: str, meaning: str = "the number of an event, or 0 for all") -> int:
    if not re.fullmatch("[0-9]{1,16}", text) or int(text) > LAST:
        raise InputError([f"{field} is {text!r}, must be {meaning}"])
    return int(text)
