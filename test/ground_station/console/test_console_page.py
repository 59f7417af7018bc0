"""The console's page in Chromium, operated with real input events, in front of a scripted station."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest

pytest.importorskip("aiohttp")

from aiohttp.test_utils import TestServer
from ground_station.console.browser import CHROMIUM, CTRL, PATIENCE_S, SHIFT, Browser, element
from ground_station.console.operating import CODE, LOGGED_IN, MAP, click_map, log_in, reload, row, select, visit
from ground_station.console.scripted_station import ALARM, GIVEN, HALT, BusyStation, ScriptedStation

from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.console import server as serving
from swarm_consensus.ground_station.console.actions import Action, ActionField, ActionRequest
from swarm_consensus.ground_station.console.server import ConsoleServer

pytestmark = [pytest.mark.slow, pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")]

HALT_ALL: tuple[str, list[str]] = ("halt", [])


@pytest.fixture(autouse=True)
def _lists_with_every_picture(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(serving, "LISTS_S", serving.PICTURES_S)


@pytest.fixture
def station() -> ScriptedStation:
    return ScriptedStation(["one", "two", "three"])


def console(station: ScriptedStation, code: str = CODE) -> ConsoleServer:
    return ConsoleServer(station.plan, station, code)


async def received(station: ScriptedStation, count: int) -> list[tuple[str, list[str]]]:
    """Wait for a number of orders, and return all."""
    async with asyncio.timeout(PATIENCE_S):
        while len(station.given) < count:
            await asyncio.sleep(0.005)
    return station.given


async def is_visible(browser: Browser, selector: str) -> bool:
    return bool(await browser.value(f"{element(selector)}.checkVisibility()"))


def numbers(words: str) -> list[float]:
    return [float(each) for word in words.split()[1:] for each in word.replace("..", ",").split(",")]


@pytest.mark.release
def test_100_of_100_clicks_land_while_states_alarms_and_orders_change(in_browser: Any) -> None:
    station = BusyStation(6)

    @in_browser
    async def _(browser: Browser) -> None:
        async def click_across_an_update(place: list[float]) -> None:
            await browser.mouse("mousePressed", place)
            await browser.until(f"Number({element('#notice')}.textContent) > {station.updates}")
            await browser.mouse("mouseReleased", place)

        async with visit(browser, console(station)):
            # The places are measured once, so a control that moves is missed.
            rows = [await browser.centre(row(robot)) for robot in range(6)]
            buttons = {order: await browser.centre(f"[data-do={order}]") for order in ("halt", "land", "home")}
            expected = []
            for turn in range(50):
                robot, order = turn % 6, list(buttons)[turn // 6 % 3]
                await click_across_an_update(rows[robot])
                await click_across_an_update(buttons[order])
                expected.append((order, [f"robot_{robot}"]))
                assert await received(station, len(expected)) == expected


@pytest.mark.release
def test_an_order_for_all_robots_names_its_scope_and_needs_confirmation(
    in_browser: Any, station: ScriptedStation
) -> None:
    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)):
            for order in ("arm", "goto", "route", "altitude", "halt", "resume", "home", "disarm", "fence", "land"):
                await browser.click(f"[data-do={order}]")
                assert "all 3 robots" in await browser.text("#question")
                if order == "goto":
                    await click_map(browser, 1.0, 1.0)
                await browser.click("#cancel")
            await browser.click("#select-all")
            await browser.click("[data-do=land]")
            assert await browser.text("#question") == "Land all 3 robots?"
            await browser.click("#confirm", count=2)  # the rest of a double click
            await browser.shows("#prompt")
            await browser.click("#confirm")
            assert await received(station, 1) == [("land", [])]


@pytest.mark.release
def test_arm_and_disarm_need_confirmation_which_a_new_selection_cancels(
    in_browser: Any, station: ScriptedStation
) -> None:
    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)):
            await select(browser, 0)
            await browser.click("[data-do=arm]")
            assert await browser.text("#question") == "Arm one and take off?"
            await browser.click(row(1), SHIFT)
            assert not await is_visible(browser, "#prompt")
            await browser.click("[data-do=disarm]")
            assert await browser.text("#question") == "Disarm one, two?"
            await browser.click("#confirm")
            assert await received(station, 1) == [("disarm", ["one", "two"])]


def test_goals_routes_altitudes_and_fences_are_sent_as_entered(in_browser: Any, station: ScriptedStation) -> None:
    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)):
            await click_map(browser, *station.places[0])
            await click_map(browser, *station.places[1], CTRL)
            await browser.click("[data-do=goto]")
            await browser.fill("[name=altitude]", "4")
            await click_map(browser, 2.0, -1.0)
            await browser.click("[data-do=route]")
            for point in ((-4, 4), (0, 1), (4, 4)):
                await click_map(browser, *point)
            await browser.click("#undo")
            await browser.click("#confirm")
            await browser.click("[data-do=altitude]")
            await browser.click("#confirm")  # without a value
            await browser.fill("[name=altitude]", "3.5")
            await browser.click("#confirm")
            await browser.click("[data-do=fence]")
            await browser.fill("[name=high]", "6")
            for corner in ((-4, -2), (4, -2), (0, 4), (-4, -2)):
                await click_map(browser, *corner)
            await browser.press("Enter")
            await received(station, 4)

    both = ["one", "two"]
    assert [(words.split()[0], numbers(words), to) for words, to in station.given] == [
        ("goto", pytest.approx([2, -1, 4], abs=0.05), both),
        ("route", pytest.approx([-4, 4, 0, 1], abs=0.05), both),
        ("altitude", [3.5], both),
        ("fence", pytest.approx([-4, -2, 4, -2, 0, 4, 1, 6], abs=0.05), []),  # the floor is the site's
    ]


@pytest.mark.release
def test_a_robot_is_selected_and_sent_with_the_keyboard(in_browser: Any, station: ScriptedStation) -> None:
    @in_browser
    async def _(browser: Browser) -> None:
        async def tab_to(selector: str) -> None:
            for _ in range(40):
                await browser.press("Tab")
                if await browser.value(f"document.activeElement === {element(selector)}"):
                    return
            pytest.fail(f"Tab does not reach {selector}")

        async with visit(browser, console(station)):
            await tab_to("#robots input")
            await browser.press("ArrowDown")
            await browser.press(" ")
            await tab_to("[data-do=goto]")
            await browser.press("Enter")
            await tab_to("[name=points]")
            await browser.ask("Input.insertText", text="-1.5,2")
            await browser.press("Enter")
            assert await received(station, 1) == [("goto -1.5 2", ["two"])]


@pytest.mark.release
@pytest.mark.parametrize("size", [(1280, 800), (1024, 768), (820, 1180), (360, 740), (844, 390)], ids=str)
def test_halt_all_is_in_reach_after_scrolling_and_during_a_confirmation(
    in_browser: Any, station: ScriptedStation, size: tuple[int, int]
) -> None:
    @in_browser
    async def _(browser: Browser) -> None:
        await browser.size(*size, touch=True)
        async with visit(browser, console(station)):
            await select(browser, 1)
            await browser.value("scrollTo(0, 0)")
            await browser.click("[data-do=arm]")
            await browser.value("scrollTo(0, document.body.scrollHeight)")
            await browser.centre("#confirm", scroll=False)
            assert await browser.value("document.documentElement.scrollWidth") == size[0]
            x, y = await browser.centre("#halt", scroll=False)
            await browser.ask("Input.dispatchTouchEvent", type="touchStart", touchPoints=[{"x": x, "y": y}])
            await browser.ask("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[])
            assert await received(station, 1) == [HALT_ALL]
            assert not await is_visible(browser, "#prompt")


def test_a_reload_keeps_the_login_and_a_halt_pressed_while_loading_is_sent(
    in_browser: Any, station: ScriptedStation
) -> None:
    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)):
            assert "token" not in await browser.value("location.href")
            await reload(browser)
            await browser.until(LOGGED_IN)
            await browser.click("#halt")
            await received(station, 1)
            await browser.until("!haltRequest.pending")

            await browser.ask("Network.enable")
            await browser.ask("Network.setBlockedURLs", urls=["*/page.js"])  # the modules never arrive
            await reload(browser)
            await browser.ask("Network.disable")
            await browser.click("#halt")
            await browser.shows("#unsent", "HALT ALL is not sent yet")
            await reload(browser)
            await browser.until(f"{LOGGED_IN} && !haltRequest.pending")
            assert station.given == [HALT_ALL, HALT_ALL]

            await browser.click("#log-out")
            await reload(browser)
            await browser.shows("#login")


@pytest.mark.release
def test_a_halt_waits_for_the_station_and_the_login_and_says_so(in_browser: Any, station: ScriptedStation) -> None:
    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)) as port:
            await select(browser, 0)
        await browser.shows("#outdated", "No data from the station")
        await browser.click("[data-do=land]")  # not kept for later
        await browser.click("#halt")
        await browser.shows("#unsent", "as soon as the station is connected")
        async with TestServer(console(station).app(), port=port):  # restarted, with another token
            await browser.shows("#unsent", "Log in")
            assert station.given == []
            await log_in(browser)
            await browser.until("!haltRequest.pending")
            assert station.given == [HALT_ALL]
            assert not await is_visible(browser, "#unsent")
            assert "code" not in await browser.text("#reply")
            await browser.until(f"{element('#outdated')}.hidden")


@pytest.mark.release
def test_without_a_login_nothing_is_ordered_but_the_journal_is_public(
    in_browser: Any, station: ScriptedStation
) -> None:
    station.panels |= {"proposal": [1.5, 2.0], "alarms": [ALARM]}

    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station), token=False):
            await select(browser, 1)
            await browser.click("#read-journal")
            await browser.shows("#journal", "as two signed it")
            assert not await is_visible(browser, "#proposal")
            assert not await is_visible(browser, "#acknowledge")
            await browser.click("#halt")
            await browser.fill("#code", "0000-0000")
            await browser.press("Enter")
            await browser.shows("#reply", "wrong code")
            await browser.click("#withdraw")
            await log_in(browser)
            await browser.click("[data-do=home]")
            assert await received(station, 1) == [("home", ["two"])]
        async with visit(browser, console(station, code=""), token=False):
            await browser.click("#halt")
            await browser.shows("#unsent", "read-only")
            assert not await is_visible(browser, "#login")


@pytest.mark.release
def test_a_refused_order_shows_the_reason_and_a_refused_halt_stays_unsent(
    in_browser: Any, station: ScriptedStation
) -> None:
    station.refusal = "<b>no</b>"

    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)):
            await select(browser, 0)
            await browser.click("[data-do=home]")
            await browser.shows("#reply", "Not sent: <b>no</b>")
            await browser.click("#halt")
            await browser.shows("#unsent", "<b>no</b>")


@pytest.mark.release
def test_a_second_halt_is_sent_although_the_first_is_unanswered(in_browser: Any, station: ScriptedStation) -> None:
    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)):
            await browser.value(f"{element('#halt')}.click(); {element('#halt')}.click()")  # no reply fits between
            assert await received(station, 2) == [HALT_ALL, HALT_ALL]


@pytest.mark.release
def test_a_proposed_goal_needs_confirmation(in_browser: Any, station: ScriptedStation) -> None:
    station.panels["proposal"] = [1.5, 2.0]

    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)):
            await browser.click("#dismiss")
            await browser.until(f"{element('#proposal')}.hidden")
            station.panels["proposal"] = [-1.0, 3.0]
            await browser.shows("#proposal", "-1, 3")
            await browser.click("#review")
            station.panels["proposal"] = [4.0, 4.0]  # does not replace the goal under review
            await browser.shows("#proposal", "4, 4")
            await browser.click("#confirm")
            assert await received(station, 1) == [("goto -1 3", [])]


@pytest.mark.release
def test_an_alarm_is_acknowledged_only_if_it_was_shown_and_stays_listed(
    in_browser: Any, station: ScriptedStation
) -> None:
    station.panels["alarms"] = [ALARM | {"level": "warning", "robot": "two", "text": "battery at 9%"}]

    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)):
            await browser.shows("#banner.open", "two: battery at 9%")
            place = await browser.centre("#acknowledge")
            await browser.mouse("mousePressed", place)
            station.panels["alarms"].insert(0, ALARM | {"id": 2})
            await browser.shows("#banner.open[data-level=error]", "no fix")
            await browser.mouse("mouseReleased", place)
            await browser.shows("#alarms li:not(.open)", "battery at 9%")
            assert "no fix" in await browser.text("#alarms li")  # the urgent one is on top
            assert [alarm["acknowledged"] for alarm in station.panels["alarms"]] == [False, True]
            await browser.click("#alarms .open button")
            await browser.shows("#banner:not(.open)", "2 alarms")
            station.panels["alarms"] = [ALARM | {"active": False}]
            await browser.shows("#banner:not(.open)", "Cleared: no fix")
            await browser.shows("#acknowledge")
            station.panels["alarms"] = []
            await browser.shows("#banner", "No alarms")
            assert await browser.text("#alarms") == ""


@pytest.mark.release
def test_telemetry_preflight_and_every_operators_orders_are_shown(in_browser: Any, station: ScriptedStation) -> None:
    one, two, three = station.panels["robots"]
    one["preflight"] = [{"passed": True, "text": "keys"}, {"passed": False, "text": "clock is 9 s off"}]
    two |= {"age": 12.0, "stale": True, "via": "one"}
    three["stale"] = True
    three |= dict.fromkeys(("age", "altitude", "speed", "charge", "gnss", "lambda2", "state", "reason"))
    fence = {"index": 8, "author": "carol", "action": "fence", "all": True, "robots": [0, 1, 2], "altitude": [1, 4]}
    station.panels["in_force"] = [HALT, fence | {"points": [[-4, -4], [4, -4], [0, 4]]}]
    texts = "[...document.querySelectorAll('{}')].map((each) => each.textContent)".format

    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station), token=False):
            assert await browser.value(texts(f"{row(0)} .value")) == ["2.5", "1.2", "50%", "±1.5", "90%"]
            assert await browser.value(texts(f"{row(2)} .value")) == [*"\N{EN DASH}" * 4, "90%"]
            assert (await browser.value(texts(f"{row(1)} .value")))[-1] == "12 s"  # the age of a relayed position
            assert await browser.value(texts("#robots .stale th")) == ["two", "three"]
            await select(browser, 0)
            assert await browser.value(texts("#checks li")) == ["clock is 9 s off", "keys"]
            assert await browser.value(texts("#in-force li > *")) == [
                *("fence of 3 corners, 1.0 to 4.0 m", "by carol for all robots"),
                *("halt", "by bob for one"),
            ]
            assert await browser.value(f"(async () => {MAP}.inForce)()") == station.panels["in_force"]


@pytest.mark.release
def test_actions_get_their_target_fields_and_confirmation(in_browser: Any, station: ScriptedStation) -> None:
    requests: list[ActionRequest] = []

    def run(request: ActionRequest) -> str:
        requests.append(request)
        if request.action == "retire":
            raise InputError(["it is a voter"])
        return f"done: {request.action}"

    station.actions = [
        Action("drop", "Drop", "World", run, "point"),
        Action("cut", "Cut radio", "World", run, "robots"),
        Action(
            "add", "Add", "Fleet", run, fields=(ActionField("name", "Name"), ActionField("kind", "Kind", ("a", "b")))
        ),
        Action("retire", "Retire", "Fleet", run, "robot", question="Its key is revoked."),
    ]

    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)):
            await browser.click("[data-action=drop]")
            await click_map(browser, 1.0, 2.0)
            await browser.shows("#reply", "done: drop")
            await browser.click("[data-action=cut]")
            assert await browser.text("#question") == "Cut radio: all 3 robots?"
            await browser.click("[data-action=retire]")
            await browser.shows("#reply", "select exactly one robot")
            await browser.click("[data-action=add]")
            await browser.fill("[name=name]", "four")
            await browser.click("#confirm")
            await browser.shows("#reply", "done: add")
            await select(browser, 2)
            await browser.click("[data-action=retire]")
            await browser.shows("#prompt", "Its key is revoked.")
            await browser.click("#confirm")
            await browser.shows("#reply[data-level=error]", "it is a voter")

    assert requests[0].point == pytest.approx((1.0, 2.0), abs=0.05)
    assert requests[1:] == [
        ActionRequest("add", values={"name": "four", "kind": "a"}),
        ActionRequest("retire", ("three",)),
    ]


@pytest.mark.release
def test_an_added_robot_keeps_the_selection_and_cancels_an_order_for_all(
    in_browser: Any, station: ScriptedStation
) -> None:
    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)):
            await browser.click("#select-all")
            await browser.click("[data-do=land]")
            station.plan["robots"].append({"name": "four", "flies": False, "radius": 0.1})
            station.plan["revision"] = 1
            await browser.shows(row(3), "four")
            assert not await is_visible(browser, "#prompt")
            await browser.click("[data-do=land]")
            assert await received(station, 1) == [("land", ["one", "two", "three"])]


@pytest.mark.release
def test_buttons_fit_the_selected_vehicles(in_browser: Any, station: ScriptedStation) -> None:
    station.plan["robots"][2]["flies"] = False
    offered = "[...document.querySelectorAll('[data-do]:enabled:not([hidden])')].map((each) => each.textContent)"

    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)):
            await browser.click("[data-do=land]")
            assert await browser.text("#question") == "Land all 2 drones?"
            await browser.click("#confirm")
            await select(browser, 1, 2)
            await browser.click("[data-do=land]")
            assert await received(station, 2) == [("land", ["one", "two"]), ("land", ["two"])]
            await select(browser, 1)
            of_drones = set(await browser.value(offered))
            await select(browser, 2)
            assert of_drones ^ set(await browser.value(offered)) == {"Take off", "Altitude", "Land", "Arm"}
            await browser.click("[data-do=goto]")
            assert not await browser.value(element("[name=altitude]"))
            station.plan["robots"] = [each | {"flies": False} for each in station.plan["robots"]]
            await reload(browser)
            await browser.shows(row(2), "three")
            assert not await is_visible(browser, "[data-do=land]")


@pytest.mark.release
@pytest.mark.parametrize("typed", ["12345678", " 1234 5678 ", "1234-5678"])
def test_the_login_code_can_be_typed_on_a_phone(in_browser: Any, station: ScriptedStation, typed: str) -> None:
    @in_browser
    async def _(browser: Browser) -> None:
        await browser.size(390, 800, touch=True)
        async with visit(browser, console(station), token=False):
            await log_in(browser, typed)


def test_text_from_robots_and_files_stays_text(in_browser: Any) -> None:
    used: list[str] = []

    def markup(field: str) -> str:
        used.append(f"<b>{field}</b>")
        return used[-1]

    station = ScriptedStation([markup("name"), "other"])
    station.operator, station.plan["name"] = markup("operator"), markup("world")
    station.panels["robots"][0] |= {key: markup(key) for key in ("activity", "state", "reason", "behaviour")} | {
        "gnss": {"fix": markup("fix"), "horizontal": None, "vertical": None},
        "preflight": [{"passed": False, "text": markup("check")}],
    }
    station.panels |= {
        "alarms": [ALARM | {"robot": markup("robot"), "text": markup("alarm")}],
        "in_force": [HALT | {"author": markup("author"), "action": markup("action")}],
        "orders": [
            GIVEN | {"words": markup("words"), "why": markup("why"), "hindered": {markup("cause"): [markup("who")]}}
        ],
        "notice": markup("notice"),
    }
    field, outcome = ActionField("field", markup("field"), (markup("choice"),)), "<b>outcome</b>"
    station.actions = [
        Action("act", markup("label"), markup("group"), lambda _: outcome, "robot", (field,), markup("ask"))
    ]

    @in_browser
    async def _(browser: Browser) -> None:
        async with visit(browser, console(station)):
            await select(browser, 0)
            await browser.click("#read-journal")
            await browser.shows("#lines", "3.5 s, <b>bob</b>: arm: denied<b>role</b>")
            await browser.shows("#operator", "operator")
            await browser.click("[data-action=act]")
            shown = await browser.text("body")
            assert [text for text in used if text not in shown] == []
            await browser.click("#confirm")
            await browser.shows("#reply", outcome)
            assert await browser.value("document.querySelectorAll('b').length") == 0
