"""The README's recording of `swarm play`: the real page in Chromium, operated by mouse clicks."""

from __future__ import annotations

import argparse
import asyncio
import base64
import io
import sys
from contextlib import closing
from pathlib import Path

import _support  # noqa: F401
from ground_station.console.browser import CHROMIUM, Browser
from PIL import Image, ImageDraw, ImageFont

from swarm_consensus.ground_station.play.serving import serving
from swarm_consensus.ground_station.play.session import Session
from swarm_consensus.run.options import Options

ROOT = Path(__file__).parents[2]

SIZE, CAPTION = (1200, 800), 48  # px, of the page and of the line below it
FRAME_S, SHOWN_MS = 0.4, 100  # simulated time per frame, and for how long it is shown
CLICK_MS = 500


class Film:
    """Operates the page and collects its pictures. The simulation advances only between them."""

    def __init__(self, session: Session, browser: Browser) -> None:
        self.session, self.browser = session, browser
        self.caption = ""
        self.frames: list[Image.Image] = []
        self.durations: list[int] = []  # ms

    async def shoot(self, duration: int, pointer: tuple[float, float] | None = None) -> None:
        await asyncio.sleep(0.12)  # the page is updated ten times per second
        shot = await self.browser.ask("Page.captureScreenshot", format="png", optimizeForSpeed=True)
        frame = Image.new("RGB", (SIZE[0], SIZE[1] + CAPTION), "#1b2430")
        frame.paste(Image.open(io.BytesIO(base64.b64decode(shot["data"]))))
        pen = ImageDraw.Draw(frame)
        pen.text((SIZE[0] / 2, SIZE[1] + CAPTION / 2), self.caption, "white", ImageFont.load_default(26), "mm")
        if pointer is not None:
            x, y = pointer
            pen.ellipse((x - 22, y - 22, x + 22, y + 22), outline="#e69f00", width=5)
        self.frames.append(frame)
        self.durations.append(duration)

    async def watch(self, seconds: float) -> None:
        for _ in range(round(seconds / FRAME_S)):
            self.session.advance(FRAME_S)
            await self.shoot(SHOWN_MS)

    async def press(self, selector: str) -> None:
        await self._click(*await self.browser.centre(selector))

    async def point(self, east: float, north: float) -> None:
        """Click a place on the map, m."""
        box = await self.browser.value("document.querySelector('#map').getBoundingClientRect().toJSON()")
        x, y = await self.browser.value(f"import('./page.js').then(({{ map }}) => map.pixel({east}, {north}))")
        await self._click(box["x"] + x, box["y"] + y)

    async def select(self, robot: int) -> None:
        await self.press(f"#robots tr:nth-child({robot + 1})")

    async def _click(self, x: float, y: float) -> None:
        await self.shoot(CLICK_MS, (x, y))
        await self.browser.click((x, y))
        await asyncio.sleep(0.3)


async def perform(film: Film) -> None:
    """Give an order and cause three faults."""
    film.caption = "swarm play: four rovers and two drones on patrol (4x speed)"
    await film.watch(3)
    film.caption = "Send them somewhere"
    await film.press("[data-do=goto]")
    await film.point(8, 0)
    await film.press("#confirm")
    await film.watch(2)
    film.caption = "Drop an obstacle: the rovers' scanners find a way around it"
    await film.press("[data-action=drop_obstacle]")
    await film.point(4.4, -0.2)
    await film.browser.until("document.querySelector('#reply').textContent.startsWith('Dropped')")
    await film.watch(13)
    film.caption = "Back to the patrol"
    await film.press("[data-action=back_to_mission]")
    await film.watch(4)
    film.caption = "Cut a radio: the others stop, then go on without that robot"
    await film.select(0)
    await film.press("[data-action=cut_radio]")
    await film.watch(9)
    film.caption = "Restore it, and the robot rejoins"
    await film.press("[data-action=restore_radio]")
    await film.watch(4)
    await film.press("#acknowledge")
    await film.watch(3)


async def record(session: Session, url: str) -> Film:
    async with Browser() as browser:
        await browser.size(*SIZE)
        await browser.open(url)
        await browser.until("document.querySelector('#robots tr') && !document.querySelector('#orders').disabled")
        film = Film(session, browser)
        await perform(film)
        return film


def main() -> None:
    """Play the world `playground`, and write docs/images/play.webp."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--out", type=Path, default=ROOT / "docs" / "images" / "play.webp")
    out = parser.parse_args().out
    if CHROMIUM is None:
        sys.exit("this needs Chromium")
    with closing(Session(Options("playground"))) as session, serving(session, "unused", 0) as url:
        session.advance(18)  # until the drones have taken off
        film = asyncio.run(record(session, url))
    first, *others = film.frames
    first.save(out, save_all=True, append_images=others, duration=film.durations, loop=0, quality=35, kmax=0)
    contacts = len(session.engine.world.contacts)
    print(f"{out}: {len(film.frames)} frames, {out.stat().st_size / 1e6:.2f} MB; contacts: {contacts}")


if __name__ == "__main__":
    main()
