"""The map in one shared browser, behind the console's server and its Content-Security-Policy."""

from __future__ import annotations

import asyncio
import io
import json
import math
from collections.abc import Iterator
from itertools import combinations
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest

pytest.importorskip("aiohttp")

from aiohttp import ClientSession, web
from aiohttp.test_utils import TestServer
from ground_station.console.browser import CHROMIUM, Browser
from ground_station.console.map_files import ORIGIN, floor_plan, site, tile_file
from msgspec import structs
from PIL import Image

from swarm_consensus.evaluation.ground_map import map_of
from swarm_consensus.evaluation.replay import own_part, replay, replay_section
from swarm_consensus.ground_station.console.background import Background
from swarm_consensus.ground_station.console.server import ConsoleServer
from swarm_consensus.motion.mapping.grid import grid_of
from swarm_consensus.scenario import Robot, Scenario
from swarm_consensus.scenario.maps.worlds import imported
from swarm_consensus.scenario.reading.loading import parse

pytestmark = [pytest.mark.release, pytest.mark.skipif(CHROMIUM is None, reason="there is no Chromium")]

START = """(async () => {
  window.violations = [];
  addEventListener("securitypolicyviolation", (event) => violations.push(event.violatedDirective));
  const element = document.body.appendChild(document.createElement("div"));
  Object.assign(element.style, { position: "fixed", left: 0, top: 0, width: "800px", height: "600px" });
  window.touches = [];
  window.map = new (await import("./map.js")).GroundMap(element, (touch, more) => touches.push({ ...touch, more }));
  await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));
})()"""
FRAME = "new Promise(requestAnimationFrame)"


class MapPage:
    """A page of 800 x 600 px that holds nothing but the map."""

    def __init__(self, runner: asyncio.Runner, browser: Browser) -> None:
        self.run, self.browser = runner.run, browser
        self.servers: list[TestServer] = []

    def serve(self, app: web.Application) -> str:
        self.servers.append(TestServer(app))
        self.run(self.servers[-1].start_server())
        return f"http://127.0.0.1:{self.servers[-1].port}"

    def open(self, scenario: Scenario, background: Background | None = None, count: int = 0) -> None:
        background = background or Background()
        robots = [{"name": f"drone_{number}", "flies": True, "radius": 0.2} for number in range(count)]
        plan = {**map_of(scenario, []), "robots": robots, "background": background.describe()}
        app = ConsoleServer(plan, None, background=background).app()

        async def bare(_: web.Request) -> web.Response:
            async with ClientSession() as session, session.get(f"{address}/") as console:
                headers = {"Content-Security-Policy": console.headers["Content-Security-Policy"]}
            text = '<!doctype html><link rel="icon" href="data:,"><link rel="stylesheet" href="map.css"><body>'
            return web.Response(text=text, content_type="text/html", headers=headers)

        app.router.add_get("/bare", bare)
        address = self.serve(app)
        self.run(self.browser.open(f"{address}/bare"))
        self.until(f"location.origin === '{address}' && document.readyState === 'complete'")
        self.value(START)
        self.value(f"map.show({json.dumps(plan)})")

    def value(self, expression: str) -> Any:
        return self.run(self.browser.value(expression))

    def until(self, expression: str) -> Any:
        return self.run(self.browser.until(expression))

    def take(self, places: Any, **more: Any) -> None:
        robots = [[x, y, 2.5, 0, 0, 0] for x, y in np.asarray(places, float).tolist()]
        self.value(f"map.take({json.dumps({'robots': robots, 'links': [], **more})})")

    def opacity(self, layer: str, x: float, y: float) -> int:
        return int(self.value(f"map.draw(), map.{layer}.context.getImageData(...map.pixel({x}, {y}), 1, 1).data[3]"))

    def mouse(self, kind: str, left: float, top: float, **more: Any) -> None:
        given = {"button": "left", "buttons": int(kind != "Released"), "clickCount": 1} | more
        self.run(self.browser.ask("Input.dispatchMouseEvent", type=f"mouse{kind}", x=left, y=top, **given))

    def drag(self, left: float, top: float, right: float, down: float, **more: Any) -> None:
        self.mouse("Pressed", left, top, **more)
        self.mouse("Moved", left + right, top + down, **more)
        self.mouse("Released", left + right, top + down, **more)


@pytest.fixture(scope="module")
def page() -> Iterator[MapPage]:
    with asyncio.Runner() as runner:
        made = MapPage(runner, runner.run(Browser().__aenter__()))
        yield made
        runner.run(made.browser.__aexit__())
        for server in made.servers:
            runner.run(server.close())


def png(colour: str) -> bytes:
    data = io.BytesIO()
    Image.new("RGB", (256, 256), colour).save(data, "PNG")
    return data.getvalue()


def test_clicks_land_on_moving_robots_and_when_the_hand_slips(page: MapPage) -> None:
    page.open(site(), count=2)
    page.take([[0, 0], [10, 5]])
    left, top = page.value("map.pixel(0, 0)")
    page.drag(left + 8, top + 6, 5, -4)  # beside the robot, and slipping
    page.mouse("Pressed", left, top)
    page.take([[5, 0], [10, 5]])  # it moves on while the button is down
    page.mouse("Released", left, top)
    page.value("performance.now = () => 1e9")  # the clock stands, so the next click comes within the reaction time
    page.take([[-5, 0], [10, 5]])
    page.drag(*page.value("map.pixel(5, 0)"), 0, 0)  # where it just was
    label = next(label for label in page.value("map.labels()") if label["robot"] == 1)
    page.drag(label["left"] + label["width"] - 2, label["top"] + 8, 0, 0, modifiers=8)
    page.value("performance.now = () => 2e9")
    page.drag(*page.value("map.pixel(5, 0)"), 0, 0)
    touches = page.value("touches")
    assert [(touch["robot"], touch["more"]) for touch in touches] == [(0, False)] * 3 + [(1, True), (None, False)]
    assert touches[-1]["place"] == pytest.approx([5, 0], abs=0.06)  # a pixel
    assert page.value("map.pixel(0, 0)") == [left, top]


def test_dragging_pans_shift_selects_and_a_new_robot_keeps_the_view(page: MapPage) -> None:
    page.open(site(), count=3)
    page.take([[0, 0], [2, 2], [10, 5]])
    assert page.value("map.pixel(0, 0)") == pytest.approx([400, 300], abs=1)
    page.drag(380, 320, 80, -80, modifiers=8)
    assert page.value("[...map.chosen]") == [0, 1]
    page.drag(200, 200, 100, 50)
    page.value("map.show({...map.plan, robots: [...map.plan.robots, map.plan.robots[0]]})")
    assert page.value("map.pixel(0, 0)") == pytest.approx([500, 350], abs=1)
    page.value("map.centre(2)")
    assert page.value("map.pixel(10, 5)") == pytest.approx([400, 300], abs=1.5)
    page.drag(*page.value("(({x, y}) => [x + 9, y + 9])(document.querySelector('.fit').getBoundingClientRect())"), 0, 0)
    assert page.value("map.pixel(0, 0)") == pytest.approx([400, 300], abs=1.5)
    assert page.value("touches") == [{"robot": None, "place": None, "more": True}]
    assert page.value("violations") == []


def test_a_tap_selects_and_a_pinch_only_zooms(page: MapPage) -> None:
    def touch(kind: str, *lefts: float) -> None:
        points = [{"x": left, "y": 300, "id": number} for number, left in enumerate(lefts)]
        page.run(page.browser.ask("Input.dispatchTouchEvent", type=f"touch{kind}", touchPoints=points))
        page.value(f"{FRAME}.then(() => {FRAME})")

    page.run(page.browser.ask("Emulation.setTouchEmulationEnabled", enabled=True, maxTouchPoints=2))
    page.open(site(), count=1)
    page.take([[0, 0]])
    before = page.value("map.view.scale")
    for kind, *lefts in (("Start", 405), ("Move", 411), ("End",), ("Start", 350, 450), ("Move", 300, 500), ("End",)):
        touch(kind, *lefts)
    page.run(page.browser.ask("Emulation.setTouchEmulationEnabled", enabled=False))
    assert [touch["robot"] for touch in page.value("touches")] == [0]
    assert page.value("map.view.scale") == pytest.approx(2 * before, rel=0.01)


@pytest.mark.parametrize("version", ["present", "older"])
def test_the_replay_shows_altitude_and_the_orders_of_each_moment(page: MapPage, tmp_path: Path, version: str) -> None:
    scenario = structs.replace(site(), robots=[Robot(name="a", vehicle="multirotor", position_m=[0, 0, 1])])
    series = {"time": np.arange(61) / 20, "path": np.linspace([[0, 0, 1]], [[3, 0, 4]], 61), "goal": np.zeros((61, 1))}
    series["sent"] = np.array([[20, 0, 5, 5], [40, 0, np.nan, np.nan]])
    goal = {"index": 1, "author": "ada", "action": "goto", "all": False, "robots": [0], "points": [[5, 5]]}
    halt = {"index": 2, "author": "<i>", "action": "halt", "all": True, "robots": [0], "points": []}
    if version == "present":
        lines = "".join(json.dumps({"time": order["index"], "orders": [order]}) + "\n" for order in (goal, halt))
        series |= {"in_force": np.frombuffer(lines.encode(), np.uint8), "label": np.array("<b>estimates")}
    section = replay_section(replay(scenario, SimpleNamespace(expectations=[], events=[]), series))
    (tmp_path / "page.html").write_text(
        f'<!doctype html><meta charset="utf-8"><style>{own_part("map.css")}{own_part("report.css")}</style>{section}'
    )
    page.run(page.browser.open((tmp_path / "page.html").as_uri()))
    page.until(f"location.href.includes('{tmp_path.name}') && !!(window.player = window.replay?.player)")
    shown = [
        page.value(f"player.seek({time}), player.map.labels().map(({{text}}) => text).sort()") for time in (0, 1.5, 3)
    ]
    if version == "present":
        assert shown == [["a · 1.0 m"], ["a · 2.5 m", "goal (ada)"], ["a · 4.0 m", "halt all (<i>)"]]
        texts = page.value("['.caption', '.in-force'].map((each) => document.querySelector(each).textContent)")
        assert texts == ["<b>estimates", "In force: halt all (<i>)"]
    else:
        assert shown == [["a · 1.0 m"], ["a · 2.5 m", "goal"], ["a · 4.0 m"]]


def overlapping(labels: list[dict[str, Any]]) -> bool:
    sides = (("left", "width"), ("top", "height"))
    return any(
        all(a[edge] < b[edge] + b[size] and b[edge] < a[edge] + a[size] for edge, size in sides)
        for a, b in combinations(labels, 2)
    )


@pytest.mark.parametrize(("count", "least"), [(12, 12), (100, 2)])
def test_labels_do_not_overlap_or_flicker_where_robots_gather(page: MapPage, count: int, least: int) -> None:
    page.open(site(), count=count)
    side, rng = math.ceil(math.sqrt(count)), np.random.default_rng(0)
    grid = 0.6 * (np.column_stack(np.divmod(np.arange(count), side)) - side / 2)
    middle = side * (side // 2) + side // 2
    page.value(f"map.chosen.add({middle}), map.levels[{middle - 1}] = 'error'")
    for spread in (4, 3, 2, 1.5, 1, 1):
        page.take(spread * grid)
        assert not overlapping(page.value("map.labels()"))
    layouts = []
    for _ in range(10):
        page.take(grid + rng.uniform(-0.02, 0.02, grid.shape))
        layouts.append({label["robot"]: label for label in page.value("map.labels()")})
        assert not overlapping(list(layouts[-1].values()))
    first, last = layouts[4], layouts[-1]
    assert len(last) >= least
    assert (last[middle]["text"], last[middle - 1]["text"]) == (
        f"drone_{middle} · 2.5 m",
        f"!! drone_{middle - 1} · 2.5 m",
    )
    assert first.keys() == last.keys()
    assert all(abs(first[robot][edge] - last[robot][edge]) < 2 for robot in last for edge in ("left", "top"))


def test_orders_in_force_are_drawn_with_their_operator(page: MapPage) -> None:
    page.open(site(), count=2)
    orders = [
        {"action": "fence", "author": "ada", "points": [[-15, -10], [15, -10], [15, 10], [-15, 10]], "robots": [0, 1]},
        {"action": "route", "author": "<b>", "points": [[0, 5], [8, 5, 3]], "robots": [0]},
        {"action": "halt", "author": "eve", "points": [], "robots": [1]},
    ]
    places = [(15, 0), (4, 5), (-8, -5), (11, -6)]  # on the fence, the route, the draft and a dropped obstacle
    page.take([[0, 0], [-5, 3]])
    assert not any(page.opacity("scene", *place) for place in places)
    orders = [{"index": index, "all": False, "altitude": None, **order} for index, order in enumerate(orders)]
    page.value(f"map.inForce = {json.dumps(orders)}, map.draft = {{kind: 'route', points: [[-8, -5], [0, -5]]}}")
    page.take([[0, 0], [-5, 3]], obstacles=[[[10, -7], [12, -7], [12, -5], [10, -5]]])
    assert all(page.opacity("scene", *place) for place in places)
    assert {label["text"] for label in page.value("map.labels()")} > {"fence (ada)", "route 3 m (<b>)", "halt (eve)"}


def test_a_rotated_floor_plan_lies_under_the_walls_imported_from_it(page: MapPage, tmp_path: Path) -> None:
    scenario = parse(imported(floor_plan(tmp_path, yaw=0.5), 0.05)[0], "room")
    page.open(scenario, Background(scenario))
    page.until("map.floor.complete")
    page.value(FRAME)

    def opacity(along: float, across: float) -> int:
        place = complex(-3, -2) + complex(along, across) * complex(math.cos(0.5), math.sin(0.5))
        return page.opacity("ground", place.real, place.imag)

    # The imported pillar alone is translucent.
    assert [opacity(*at) for at in ((7.05, 4.05), (7.95, 4.95), (6.85, 4.5), (7.5, 5.15), (7.5, 1.5))] == [
        255,
        255,
        0,
        0,
        0,
    ]


def test_the_discovered_map_follows_the_station_also_after_its_restart(page: MapPage) -> None:
    background, free = Background(), np.ones((32, 32), np.uint8)
    page.open(site(), background)
    wall = free.copy()
    wall[:8, :16] = 2
    seen = []
    for tiles in ({(0, 0): free}, {(0, 0): wall, (-2, 1): free}, {(-2, 1): free}):
        background.show(grid_of(tiles))
        page.value(f"map.setDiscovered({json.dumps(background.update())})")
        seen.append([page.opacity("ground", *at) for at in ((0.4, 1.2), (1.2, 0.4), (-5, 5))])
    assert seen == [[70, 70, 0], [255, 70, 70], [0, 0, 70]]
    page.value("map.setDiscovered(null)")
    assert page.opacity("ground", -5, 5) == 0


@pytest.mark.parametrize("reach", [40.0, 3000.0])
def test_tiles_line_up_with_the_world_frame(page: MapPage, tmp_path: Path, reach: float) -> None:
    """The small site enlarges the deepest tiles. The reference is the series of the tangent plane, to second order."""
    zoom = 19 if reach < 100 else 14
    count, phi = 2**zoom, math.radians(ORIGIN.latitude_deg)
    column = int(count * (ORIGIN.longitude_deg + 180) / 360) + 1
    row = int(count * (1 - math.log(math.tan(math.pi / 4 + phi / 2)) / math.pi) / 2) - (reach > 100)
    path = tile_file(tmp_path / "site.mbtiles", {(zoom, column, count - 1 - row): png("red")})
    scenario = site(bounds_m=[[-reach, -reach], [reach, reach]])
    page.open(scenario, Background(scenario, tiles=str(path)))
    tile = "[...document.querySelectorAll('.leaflet-tile-loaded')].find((tile) => tile.naturalWidth)"
    box = page.until(f"{tile}?.getBoundingClientRect().toJSON()")
    squared = 1 - 0.00669438 * math.sin(phi) ** 2
    normal, meridian = 6378137 / squared**0.5, 6378137 * (1 - 0.00669438) / squared**1.5
    for step, corner in enumerate([[box["left"], box["top"]], [box["right"], box["bottom"]]]):
        latitude = math.atan(math.sinh(math.pi * (1 - 2 * (row + step) / count)))
        east = normal * math.cos(latitude) * math.radians(360 * (column + step) / count - 180 - ORIGIN.longitude_deg)
        north = meridian * (latitude - phi) + east**2 * math.tan(phi) / (2 * normal)
        assert page.value(f"map.pixel({east}, {north})") == pytest.approx(corner, abs=1.0)
    assert page.value("document.querySelector('.credit').innerHTML") == "© Mappers &lt;i&gt;"
    requested = "performance.getEntriesByType('resource').map(({name}) => new URL(name).origin)"
    assert set(page.value(requested)) == {page.value("location.origin")}
    assert page.value("violations") == []


def test_a_named_tile_server_is_asked_for_no_deeper_level_than_it_has(page: MapPage) -> None:
    levels = set()

    async def tile(request: web.Request) -> web.Response:
        levels.add(request.match_info["z"])
        return web.Response(body=png("blue"), content_type="image/png")

    server = web.Application()
    server.router.add_get("/{z}/{x}/{y}.png", tile)
    page.open(site(), Background(site(), tiles=page.serve(server) + "/{z}/{x}/{y}.png", zoom=17))
    page.until("document.querySelector('.leaflet-tile-loaded')?.naturalWidth")
    assert (levels, page.value("violations")) == ({"17"}, [])
