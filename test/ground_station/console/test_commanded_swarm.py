"""Simulated robots commanded from the console's page in Chromium, and judged by the ground truth."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

import numpy as np
import pytest

pytest.importorskip("aiohttp")

from aiohttp.test_utils import TestServer
from ground_station.console.browser import CHROMIUM, Browser, element
from ground_station.console.operating import CODE, MAP, click_map, reload, row, select, visit

from swarm_consensus.evaluation.replay import replay
from swarm_consensus.evaluation.report import read_run
from swarm_consensus.ground_station.console import server
from swarm_consensus.ground_station.console.server import ConsoleServer
from swarm_consensus.ground_station.console.station import ConsoleStation
from swarm_consensus.ground_station.play.session import Session
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.options import Options
from swarm_consensus.runner import run
from swarm_consensus.scenario.placement import as_placed
from swarm_consensus.systems.operators.station import desk
from swarm_consensus.utilities.arrays import Array

pytestmark = [pytest.mark.slow, pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")]

COMMON = {
    "file_version": 1,
    "bounds_m": [[-12, -8], [12, 8]],
    "radio": {"range_m": 60, "loss": 0.1},
    "agreement": {},
    "security": {"seal": "identity"},
    "operators": [{"name": "bob", "role": "administrator"}, {"name": "carol", "role": "operator"}],
    "duration_s": 600,
}
STARTS = {"a": [-8, -4], "b": [-8, 0], "c": [-8, 4]}
SORTIE = COMMON | {
    "name": "field",
    "altitude_m": [1.0, 6.0],
    "vehicles": {"quad": {"kind": "multirotor", "like": "crazyflie"}},
    "robots": [{"name": name, "vehicle": "quad", "position_m": [*at, 2]} for name, at in STARTS.items()],
    "mission": {"behaviour": "go_to", "goals_m": {name: [*at, 2] for name, at in STARTS.items()}},
    "armed": False,
    "sortie": {"boot_s": 0.5},
}
PATROL = COMMON | {
    "name": "yard",
    "obstacles": [{"polygon_m": [[6, -7], [10, -7], [10, -3], [6, -3]]}],
    "robots": [{"name": name, "vehicle": "rover", "position_m": at} for name, at in STARTS.items()],
    "mission": {"behaviour": "patrol", "points_m": [[4, -4], [4, 4], [-4, 4], [-4, -4]]},
}
BY_BOB = {"at_s": 2, "operator": "bob", "heard_by": ["a"]}
FENCE = BY_BOB | {"order": "fence", "polygon_m": [[-11, -7.5], [11, -7.5], [11, 7], [-11, 7]]}
NEAR = 0.4  # m, a tenth of the distance between any two places that the sortie visits


@pytest.fixture(autouse=True)
def _lists_with_each_picture(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "LISTS_S", server.PICTURES_S)


class Flight:
    """A simulation that advances only while the test waits for something."""

    def __init__(self, world: dict[str, Any]) -> None:
        self.session = Session(Options(world, physics="kinematic"))
        self.session.advance(0.5)

    @property
    def positions(self) -> Array:
        return self.session.engine.world.truth().position

    def console(self) -> ConsoleServer:
        return ConsoleServer(self.session.station.picture.map, self.session.station, CODE)

    def start_station(self, operator: str) -> None:
        """Replace the ground station with a new one, and let it receive the robots."""
        engine = self.session.engine
        world = as_placed(engine.scenario, engine.robots)
        side = desk(world, operator, (), "simulated")
        self.session.station = ConsoleStation(world, engine.robots, side, operator, lambda: engine.time)
        self.session.advance(1.0)

    def close(self) -> None:
        self.session.close()

    async def until(self, condition: Callable[[], object], most_s: float = 60.0) -> None:
        end = self.session.engine.time + most_s
        while not condition():
            assert self.session.engine.time < end, (self.positions, self.session.station.lists())
            self.session.step()
            await asyncio.sleep(0)

    async def run_for(self, seconds: float) -> None:
        end = self.session.engine.time + seconds
        await self.until(lambda: self.session.engine.time >= end)

    async def until_rows(self, key: str, value: str) -> None:
        await self.until(lambda: all(each[key] == value for each in self.session.station.lists()["robots"]))

    async def order(self, browser: Browser, button: str, words: str, outcome: str = "under_way") -> None:
        """Click the button that sends an order, and wait until a robot has this outcome."""
        await browser.click(button)
        await browser.until(f"{element('#given li')}?.textContent.startsWith({json.dumps(words)})")
        await self.until(lambda: self.session.station.lists()["orders"][0][outcome])
        await browser.shows("#given li", outcome.replace("_", " "))


@pytest.mark.release
def test_a_whole_sortie_is_flown_from_the_page(in_browser: Any) -> None:
    with closing(Flight(SORTIE)) as flight:

        @in_browser
        async def _(browser: Browser) -> None:
            async with visit(browser, flight.console()):
                await flight.until_rows("state", "ready")
                await flight.run_for(6.0)  # the preflight checks measure for some seconds
                await select(browser, 0)
                await browser.until(f"{element('#checks [data-level=ok]')} && !{element('#checks [data-level=error]')}")
                await browser.shows(f"{row(0)} .activity", "on the ground")
                ground = flight.positions.copy()
                assert (ground[:, 2] < 0.2).all()

                await browser.click("#select-none")
                await browser.click("[data-do=arm]")
                await flight.order(browser, "#confirm", "arm for all robots")
                await flight.until_rows("state", "in_swarm")
                assert (flight.positions[:, 2] > 1.0).all()

                await select(browser, 1)
                await browser.click("[data-do=altitude]")
                await browser.fill("[name=altitude]", "4")
                await flight.order(browser, "#confirm", "altitude 4 for b")
                await flight.until(lambda: abs(flight.positions[1, 2] - 4.0) < 0.04)
                assert (flight.positions[[0, 2], 2] < 3.0).all()
                await browser.until(f"Math.abs({element(f'{row(1)} .value')}.textContent - 4) < {NEAR}")

                route = [(-4.0, 3.0), (-1.0, -2.0)]
                await browser.click("[data-do=route]")
                for point in route:
                    await click_map(browser, *point)
                await flight.order(browser, "#confirm", "route")
                await browser.shows("#in-force", "route of 2 pointsby player for b")
                for point in route:
                    await flight.until(lambda at=point: np.linalg.norm(flight.positions[1] - [*at, 4.0]) < NEAR)

                await browser.click("#select-none")
                await browser.click("[data-do=home]")
                await flight.order(browser, "#confirm", "home for all robots")
                await flight.until_rows("state", "landed")
                await browser.shows(f"{row(1)} .state", "landed")
                assert np.linalg.norm(flight.positions - ground, axis=1).max() < NEAR
                assert (flight.positions[:, 2] < 0.2).all()


@pytest.mark.release
def test_the_page_tells_who_is_halted_and_who_is_pulled_along(in_browser: Any) -> None:
    world = {key: value for key, value in PATROL.items() if key != "mission"} | {"control": {"rate_hz": 10}}
    with closing(Flight(world)) as flight:

        @in_browser
        async def _(browser: Browser) -> None:
            async with visit(browser, flight.console()):
                await flight.run_for(2.0)
                await browser.shows("#mission", "No mission: by default the robots gather. Behaviour: rendezvous.")
                await browser.click("#legend summary")
                await browser.shows("#legend ul", "Home")
                await browser.click("#halt")
                await browser.shows("#given", "halt")
                await flight.run_for(2.0)
                await browser.shows("#halted", "HALTED: all 3 robots.")
                rows, drawn = await browser.value(f"(async () => [{MAP}.rows, {MAP}.moment.robots])()")
                assert np.array([each["home"] for each in rows]) == pytest.approx(np.array([*STARTS.values()]), abs=0.1)
                true = [heading_of(each) for each in flight.session.engine.world.truth().orientation]
                assert [each[3] for each in drawn] == pytest.approx(true, abs=0.1)

                await select(browser, 0)
                await browser.click("[data-do=goto]")
                await click_map(browser, 0.0, 0.0)  # the others are halted, so nothing is asked
                await browser.shows("#given", "goto")
                await flight.run_for(2.0)
                await browser.shows("#reply[data-level=warning]", "not carried out by a (halted by player)")

                await select(browser, 1)
                await flight.order(browser, "[data-do=resume]", "resume for b", "obeyed")
                await browser.until(f"{element('#halted')}.textContent === 'HALTED: a, c.'")
                await select(browser, 0)
                await browser.click("[data-do=goto]")
                await click_map(browser, 1.0, 1.0)
                await browser.shows("#hint", "This may pull b along (behaviour rendezvous, the default without a")
                assert len(flight.session.station.lists()["orders"]) == 3

                flight.session.engine.radio_cut = frozenset({2})
                await flight.run_for(3.5)
                await browser.shows("#halted", "HALTED: a. Not heard, may be moving: c.")
                await browser.shows("#given", "accepted by c, not heard since")
                assert await browser.value(f"(async () => {MAP}.moment.robots[2][3])()") is None


def test_halt_all_after_a_reload_stops_every_robot_within_two_ticks(in_browser: Any) -> None:
    with closing(Flight(PATROL)) as flight:

        def speeds() -> list[float]:
            return [float(np.linalg.norm(output.status.velocity)) for output in flight.session.outputs]

        @in_browser
        async def _(browser: Browser) -> None:
            async with visit(browser, flight.console()):
                await flight.until(lambda: min(speeds()) > 0.1)
                await select(browser, 0)
                await reload(browser)
                await browser.click("#halt")
                await browser.shows("#given", "halt for all robots")
                flight.session.step()
                flight.session.step()
                assert speeds() == [0.0, 0.0, 0.0]


@pytest.mark.release
def test_another_operators_fence_is_shown_and_a_goal_in_a_wall_is_refused(in_browser: Any) -> None:
    with closing(Flight(PATROL | {"commands": [FENCE]})) as flight:
        flight.session.advance(4.0)
        flight.start_station("carol")  # which has not seen the order

        @in_browser
        async def _(browser: Browser) -> None:
            async with visit(browser, flight.console()):
                await browser.shows("#in-force", "fence of 4 cornersby bob for all robots")
                await select(browser, 0)
                await browser.click("[data-do=goto]")
                await click_map(browser, 8.0, -5.0)
                await browser.shows("#reply[data-level=error]", "obstacle")


@pytest.mark.release
def test_the_replay_lists_the_orders_in_force_at_its_time(in_browser: Any, tmp_path: Path) -> None:
    world = PATROL | {"commands": [FENCE], "duration_s": 4}
    played = replay(*read_run(run(Options(world, physics="kinematic", out=tmp_path / "run")).folder))

    @in_browser
    async def _(browser: Browser) -> None:
        async with TestServer(ConsoleServer(played["map"], None, run=played).app()) as running:
            await browser.open(f"http://127.0.0.1:{running.port}/")
            await browser.shows("#verdict", "fence")
            assert await browser.text("#was-in-force") == ""
            await browser.value(f"{element('#player input')}.value = 4; {element('#player input')}.oninput()")
            await browser.shows("#was-in-force", "fence of 4 cornersby bob for all robots")


@pytest.mark.release
@pytest.mark.parametrize(
    ("who", "why"),
    [("mallory", "is not known"), ("carol", "key carol (dismissed) has no role")],
    ids=["stranger", "dismissed"],
)
def test_a_denied_operator_sees_the_reason(in_browser: Any, who: str, why: str) -> None:
    with closing(Flight(PATROL | {"commands": [BY_BOB | {"order": "revoke", "who": "carol"}]})) as flight:
        flight.session.advance(4.0)
        flight.start_station(who)

        @in_browser
        async def _(browser: Browser) -> None:
            async with visit(browser, flight.console()):
                await browser.click("#halt")
                await browser.shows("#given", "halt")
                await flight.run_for(2.0)
                await browser.shows("#reply", why)
                assert all(output.status.velocity.any() for output in flight.session.outputs)
