"""The screenshots of the console, at two widths, light and dark, and of the replay. Needs Chromium."""

from __future__ import annotations

import asyncio
import io
import tempfile
from contextlib import closing
from pathlib import Path

import _support  # noqa: F401
import numpy as np
from ground_station.console.browser import CHROMIUM, Browser
from ground_station.console.operating import CODE, click_map, select, visit
from PIL import Image
from scipy.spatial import KDTree
from support.parting_world import parting_world

from swarm_consensus.ground_station.console.server import ConsoleServer
from swarm_consensus.ground_station.console.station import ConsoleStation
from swarm_consensus.ground_station.play.session import Session
from swarm_consensus.run.options import Options
from swarm_consensus.runner import run
from swarm_consensus.scenario.placement import as_placed
from swarm_consensus.systems.operators.station import desk

IMAGES = Path(__file__).resolve().parents[2] / "docs" / "images"
EXACT = 64  # colours
TASKS_S = 64.0  # in the world warehouse, when all robots run
GAP = 24  # px between screenshots in one image
STARTS = [(-36, -18), (-36, 0), (-36, 18), (-20, -18), (-20, 0), (-20, 18)]
FENCE = [[-46, -29], [32, -29], [46, -12], [46, 29], [-46, 29]]
WORLD = {
    "file_version": 1,
    "name": "survey",
    "bounds_m": [[-50, -34], [50, 34]],
    "altitude_m": [1.5, 20],
    "radio": {"range_m": 150, "loss": 0.05},
    "vehicles": {"copter": {"kind": "multirotor", "like": "copter_450", "localisation_m": [2.5, 0.7]}},
    "obstacles": [{"polygon_m": [[14, -6], [26, -6], [26, 3], [14, 3]], "height_m": 25}],
    "robots": [{"name": f"drone_{i + 1}", "vehicle": "copter", "position_m": [*at, 6]} for i, at in enumerate(STARTS)],
    "mission": {"behaviour": "go_to", "goals_m": {f"drone_{i + 1}": [*at, 6] for i, at in enumerate(STARTS)}},
    "armed": False,
    "agreement": {},
    "security": {"seal": "identity"},
    "operators": [{"name": "alice", "role": "administrator"}, {"name": "bob", "role": "commander"}],
    "sortie": {"autopilot": "ardupilot", "faults": [{"robot": "drone_3", "kind": "gnss_loss", "at_s": 38}]},
    "commands": [{"at_s": 7, "operator": "bob", "order": "fence", "polygon_m": FENCE, "heard_by": ["drone"]}],
    "duration_s": 100,
}
ORDERS = {  # by simulated second
    10: ("arm", "drone_1 drone_3 drone_4 drone_5 drone_6"),
    24: ("route 0,20,10 34,20,10 38,-4,10", "drone_6"),
    26: ("goto 22 -20 8", "drone_4"),
    28: ("goto 2 2", "drone_5"),
    33: ("halt", "drone_1"),
    36: ("goto -30 -8", "drone_1"),
}
END_S = 41
REPLAY_S = 17  # in the world `docks`, one rover has failed and another is cut off


def with_palette(image: Image.Image) -> Image.Image:
    """Reduce an image to 256 colours. The most frequent ones stay exact; Pillow's own methods tint the panels."""
    pixels = np.asarray(image).reshape(-1, 3)
    _, first, inverse, counts = np.unique(pixels @ [65536, 256, 1], True, True, True)
    others = image.quantize(256 - EXACT, Image.Quantize.MAXCOVERAGE).getpalette()
    palette = np.vstack((pixels[first[np.argsort(-counts)[:EXACT]]], np.reshape(others, (-1, 3))))
    nearest = KDTree(palette).query(pixels[first])[1].astype(np.uint8)
    result = Image.fromarray(nearest[inverse].reshape(image.height, image.width))
    result.putpalette(palette.ravel().tolist())
    return result


def save(name: str, shots: list[bytes]) -> None:
    """Write screenshots side by side."""
    images = [Image.open(io.BytesIO(shot)).convert("RGB") for shot in shots]
    width, height = images[0].size
    sheet = Image.new("RGB", ((width + GAP) * len(images) - GAP, height), "#888")
    for number, image in enumerate(images):
        sheet.paste(image, ((width + GAP) * number, 0))
    with_palette(sheet).save(IMAGES / name, optimize=True)


async def shoot(session: Session) -> None:
    engine = session.engine
    world = as_placed(engine.scenario, engine.robots)
    side = desk(world, "alice", (), "simulated")
    # As on a real site: a named operator, and none of the simulation's actions.
    station = session.station = ConsoleStation(world, engine.robots, side, "alice", lambda: engine.time)
    async with Browser() as browser, visit(browser, ConsoleServer(station.picture.map, station, CODE)):
        await browser.size(1360, 850)
        for second in range(END_S):
            if second in ORDERS:
                words, robots = ORDERS[second]
                refusal = station.give(words.split(), robots.split())
                assert not refusal, refusal
            session.advance(1.0)
            await asyncio.sleep(0.5)  # one update of the lists, for the plots
        await select(browser, 5)
        save("console.png", [await browser.screenshot()])
        await browser.size(390, 800, touch=True)
        shots = [await browser.screenshot()]
        await browser.click("[data-do=route]")
        await browser.fill("[name=points]", "10,12 -8,10")
        shots.append(await browser.screenshot(dark=True))
        await browser.click("#cancel")
        await browser.value("document.getElementById('roster').scrollIntoView(); scrollBy(0, -150)")
        save("console-phone.png", [*shots, await browser.screenshot()])


async def shoot_tasks(session: Session) -> None:
    station = session.station
    session.advance(TASKS_S)
    async with Browser() as browser, visit(browser, ConsoleServer(station.picture.map, station, CODE)):
        await browser.size(1360, 850)
        for _ in range(4):  # the queue is read only while a page asks for it
            await asyncio.sleep(0.6)
            session.advance(0.5)
        await browser.click("[data-task=stops]")
        for number, (place, action) in enumerate({(12.5, 2.4): "load", (18.5, 5.0): "unload"}.items(), 1):
            await click_map(browser, *place)
            await browser.fill(f"#each-point li:nth-child({number}) input", action)
        save("console-tasks.png", [await browser.screenshot()])


async def shoot_territories(session: Session) -> None:
    station = session.station
    station.actions = []
    session.advance(12.0)
    session.engine.radio_cut = frozenset({0})  # this station would hear it anywhere
    session.advance(6.0)
    station.give(["halt"], [])
    session.advance(2.0)
    async with Browser() as browser, visit(browser, ConsoleServer(station.picture.map, station, CODE)):
        await browser.size(1360, 850)
        save("console-territories.png", [await browser.screenshot(dark=True)])


async def shoot_replay(report: Path) -> None:
    async with Browser() as browser:
        await browser.size(900, 620)
        await browser.open(report.as_uri())
        await browser.shows(".player output")
        section = "document.querySelector('.player').closest('section')"
        await browser.value(f"{section}.player.seek({REPLAY_S}); {section}.scrollIntoView()")
        save("replay.png", [await browser.screenshot()])


def main() -> None:
    """Fly the sortie and write docs/images/console*.png, then the replay.png of a report."""
    if CHROMIUM is None:
        raise SystemExit("the screenshots need Chromium; install it")
    with closing(Session(Options(WORLD, physics="kinematic"))) as session:
        asyncio.run(shoot(session))
    with closing(Session(Options("warehouse", physics="kinematic"))) as session:
        asyncio.run(shoot_tasks(session))
    with closing(Session(Options(parting_world(), physics="kinematic"))) as session:
        asyncio.run(shoot_territories(session))
    with tempfile.TemporaryDirectory() as folder:
        result = run(Options("docks", physics="kinematic", duration=25.0, out=Path(folder) / "run"))
        asyncio.run(shoot_replay(result.folder / "report.html"))


if __name__ == "__main__":
    main()
