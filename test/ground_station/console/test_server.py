"""The console's server: which requests are accepted, and which clients may give orders."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager
from typing import Any

import pytest

pytest.importorskip("aiohttp")

from aiohttp import ClientSession, WSServerHandshakeError, web
from aiohttp.test_utils import TestServer

from swarm_consensus.errors import SwarmError
from swarm_consensus.ground_station.console import server
from swarm_consensus.ground_station.console.actions import ActionRequest
from swarm_consensus.ground_station.console.server import TRIES, ConsoleServer, new_code

CODE = "1234-5678"
RELEASED = threading.Event()


class NotedStation:
    """Notes what the page wants of it."""

    def __init__(self, given: list[Any]) -> None:
        self.given, self.operator, self.actions = given, "alice", []

    def moment(self) -> dict[str, Any]:
        return {"robots": []}

    def lists(self) -> dict[str, Any]:
        return {"status": []}

    def give(self, words: Sequence[str], to: Sequence[str]) -> str:
        self.given.append((words, to))
        return "" if words[0] == "halt" else "no"

    def act(self, request: ActionRequest) -> str:
        self.given.append(request)
        if request.action == "slow":
            RELEASED.wait(60.0)
        if request.action == "impossible":
            raise SwarmError("not here")
        return "done"

    def acknowledge(self, alarms: Sequence[int]) -> None:
        self.given.append(alarms)

    def dismiss(self, place: Sequence[float]) -> None:
        self.given.append(place)

    def read_journal(self, robot: str) -> None:
        self.given.append(robot)


@asynccontextmanager
async def served(given: list[Any], code: str = CODE) -> AsyncIterator[tuple[ClientSession, str]]:
    console = ConsoleServer({"name": "<b>x</b>"}, NotedStation(given), code)
    async with TestServer(console.app()) as running, ClientSession() as session:
        yield session, f"127.0.0.1:{running.port}"


def run(test: Callable[[ClientSession, str, list[Any]], Awaitable[None]]) -> None:
    async def whole() -> None:
        given: list[Any] = []
        async with served(given) as (session, host):
            await test(session, host, given)

    asyncio.run(whole())


async def answer(page: Any, key: str) -> Any:
    while True:
        told = await page.receive_json()
        if key in told:
            return told


def test_orders_need_a_login(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "TRY_S", 0.0)

    async def test(session: ClientSession, host: str, given: list[Any]) -> None:
        async with session.ws_connect(f"http://{host}/air", origin=f"http://{host}") as page:
            assert (await answer(page, "plan"))["plan"] == {"name": "<b>x</b>"}
            await page.send_json({"order": ["halt"]})
            assert (await answer(page, "refused"))["refused"] == "log in first"
            await page.send_json({"code": "0000-0000"})
            assert not (await answer(page, "known"))["known"]
            await page.send_json({"code": f" {CODE}\n"})
            assert (await answer(page, "known"))["known"]
            for order in (["halt"], ["goto", "1", "2"]):
                await page.send_json({"order": order, "to": ["a"]})
                assert (await answer(page, "refused"))["refused"] == ("" if order == ["halt"] else "no")
            for nonsense in ("halt", [1], []):
                await page.send_json({"order": nonsense})
                assert (await answer(page, "refused"))["refused"].startswith("an order ")
            await page.send_str("no json")
            await page.send_json(["a list"])
        assert given == [(["halt"], ["a"]), (["goto", "1", "2"], ["a"])]

    run(test)


def test_dismissing_a_proposal_needs_a_login_and_the_journal_does_not() -> None:
    async def test(session: ClientSession, host: str, given: list[Any]) -> None:
        async with session.ws_connect(f"http://{host}/air", origin=f"http://{host}") as page:
            await page.send_json({"dismiss": [1, 2]})
            await page.send_json({"journal": "a"})
            await page.send_json({"code": CODE})
            await page.send_json({"dismiss": [3, 4]})
            await page.send_json({"order": ["halt"]})
            await answer(page, "refused")
        assert given == ["a", [3, 4], (["halt"], [])]

    run(test)


def test_the_token_of_a_login_logs_in_again_but_not_on_another_console() -> None:
    async def log_in(session: ClientSession, host: str, **secret: str) -> Any:
        async with session.ws_connect(f"http://{host}/air", origin=f"http://{host}") as page:
            assert "token" not in await answer(page, "plan")
            await page.send_json(secret)
            return await answer(page, "known")

    async def test(session: ClientSession, host: str, _: list[Any]) -> None:
        token = (await log_in(session, host, code=CODE))["token"]
        assert (await log_in(session, host, token=token))["known"]
        async with served([]) as restarted:
            for wrong in (token, CODE, ""):
                reply = await log_in(*restarted, token=wrong)
                assert (reply["known"], "token" in reply) == (False, False)

    run(test)


def test_actions_and_acknowledgements_need_a_login_and_a_slow_action_does_not_delay_a_halt() -> None:
    async def test(session: ClientSession, host: str, given: list[Any]) -> None:
        async with session.ws_connect(f"http://{host}/air", origin=f"http://{host}") as page:

            async def outcome(**request: Any) -> tuple[bool, str]:
                await page.send_json(request)
                reply = (await answer(page, "outcome"))["outcome"]
                return reply["ok"], reply["text"]

            await page.send_json({"acknowledge": [1]})
            assert await outcome(action="drop") == (False, "log in first")
            assert not given
            await page.send_json({"code": CODE})
            await page.send_json({"acknowledge": [2]})
            assert await outcome(action="drop", point=[1, 2]) == (True, "done")
            assert await outcome(action="impossible") == (False, "not here")
            assert not (await outcome(action="drop", point=[1e99, "x"]))[0]
            assert given[:2] == [[2], ActionRequest("drop", point=(1.0, 2.0))]
            await page.send_json({"action": "slow"})
            await page.send_json({"order": ["halt"]})
            assert (await answer(page, "refused"))["refused"] == ""
            assert (await outcome(action="drop"))[1].startswith("another action is still under way")
            RELEASED.set()
            assert (await answer(page, "outcome"))["outcome"] == {"action": "slow", "ok": True, "text": "done"}

    run(test)


def test_a_read_only_console_accepts_no_code(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "TRY_S", 0.0)

    async def whole() -> None:
        async with (
            served([], code="") as (session, host),
            session.ws_connect(f"http://{host}/air", origin=f"http://{host}") as page,
        ):
            assert not (await answer(page, "plan"))["commands"]
            await page.send_json({"code": ""})
            assert not (await answer(page, "known"))["known"]

    asyncio.run(whole())


def test_a_client_that_guesses_codes_is_disconnected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "TRY_S", 0.0)

    async def test(session: ClientSession, host: str, _: list[Any]) -> None:
        async with session.ws_connect(f"http://{host}/air", origin=f"http://{host}") as page:
            for _ in range(TRIES):
                await page.send_json({"code": "no"})
            while not page.closed:
                await page.receive()

    run(test)


@pytest.mark.parametrize("origin", ["http://evil.example", "null", ""])
def test_a_page_of_another_origin_gets_nothing(origin: str) -> None:
    async def test(session: ClientSession, host: str, _: list[Any]) -> None:
        with pytest.raises(WSServerHandshakeError) as refused:
            await session.ws_connect(f"http://{host}/air", origin=origin)
        assert refused.value.status == web.HTTPForbidden.status_code

    run(test)


def test_a_name_that_somebody_points_here_opens_nothing() -> None:
    async def test(session: ClientSession, host: str, _: list[Any]) -> None:
        for name, status in (("evil.example", 404), (f"evil.example:{host.rpartition(':')[2]}", 404), (host, 200)):
            async with session.get(f"http://{host}/", headers={"Host": name}) as page:
                assert page.status == status
        with pytest.raises(WSServerHandshakeError):
            await session.ws_connect(
                f"http://{host}/air", origin="http://evil.example", headers={"Host": "evil.example"}
            )

    run(test)


def test_files_are_the_packages_own_and_load_nothing_from_elsewhere() -> None:
    async def test(session: ClientSession, host: str, _: list[Any]) -> None:
        for name in ("", "page.js", "map.js", "style.css"):
            async with session.get(f"http://{host}/{name}") as page:
                assert page.status == 200
                assert "default-src 'none'" in page.headers["Content-Security-Policy"]
                text = await page.text()
                assert "http://" not in text
                assert "https://" not in text
                assert "innerHTML" not in text
        for name in ("server.py", "..%2fserver.py", "page/index.html"):
            async with session.get(f"http://{host}/{name}") as page:
                assert page.status == 404

    run(test)


def test_codes_differ() -> None:
    assert len({new_code() for _ in range(20)}) > 18
