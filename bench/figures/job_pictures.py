"""The pictures of the manual's job pages: ``python bench/figures/job_pictures.py [PAGE ...]``, such as ``patrol``.

Saves the files at the start of each page, runs its commands, and draws the report's map of that run into docs/images.
Each picture stores the blocks that it was made from, so that a test notices when it is out of date.
"""

from __future__ import annotations

import argparse
import contextlib
import io
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from PIL import Image, ImageChops, ImageDraw, ImageFont, ImageOps
from PIL.PngImagePlugin import PngInfo

from swarm_consensus.evaluation.report import map_png, read_run

ROOT = Path(__file__).resolve().parents[2]
PAGES = ("deliveries", "building", "survey", "explore", "patrol", "formation", "external", "learning")
BLOCK = re.compile(r"^```(\w+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
COLOURS = 128
GAP = 24  # pixels


def run(blocks: list[tuple[str, str]], folder: Path) -> Path:
    """Save and run the blocks of a page in an empty folder, and return the run folder."""
    (folder / "examples").symlink_to(ROOT / "examples")
    environment = os.environ | {"PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"}
    for kind, text in blocks:
        if kind == "bash":
            subprocess.run(["bash", "-ec", text], cwd=folder, env=environment, check=True)
        else:
            (folder / text.split()[1]).write_text(text, encoding="utf-8")
    (verdict,) = folder.glob("runs/*/verdict.json")
    return verdict.parent


def beside(paths: Image.Image, discovered: Image.Image) -> Image.Image:
    """Return the picture of the paths with the discovered map on its right, without the map's unknown border."""
    unknown = Image.new(discovered.mode, discovered.size, discovered.getpixel((0, 0)))
    seen = discovered.crop(ImageChops.difference(discovered, unknown).getbbox())
    seen = ImageOps.scale(seen, int(0.7 * paths.height / seen.height), Image.Resampling.NEAREST)
    both = Image.new("RGB", (paths.width + seen.width + 2 * GAP, paths.height), "white")
    left, top = paths.width + GAP, (paths.height - seen.height) // 2
    both.paste(paths)
    both.paste(seen, (left, top))
    ImageDraw.Draw(both).text((left, top - GAP), "discovered map", "black", ImageFont.load_default(size=14))
    return both


def draw(page: str) -> Path:
    """Write the picture of a page, and return its path."""
    blocks = BLOCK.findall((ROOT / "docs" / "how-to" / f"{page}.md").read_text(encoding="utf-8").split("\n## ")[0])
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):  # a behaviour's module is there
        results = run(blocks, Path(folder))
        scenario, verdict, series = read_run(results)
        if not verdict.held:
            sys.exit(f"{page}: {verdict}")
        picture = Image.open(io.BytesIO(map_png(scenario, series))).convert("RGB")
        if (results / "map.pgm").exists():
            picture = beside(picture, Image.open(results / "map.pgm"))
    source = PngInfo()
    source.add_text("Source", "".join(text for _, text in blocks), zip=True)
    target = ROOT / "docs" / "images" / f"{page}.png"
    picture.quantize(COLOURS, method=Image.Quantize.MAXCOVERAGE).save(target, optimize=True, pnginfo=source)
    return target


def main() -> None:
    """Draw the pages that the command line names, or all."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pages", nargs="*", default=PAGES, metavar="PAGE")
    for page in parser.parse_args().pages:
        print(draw(page))


if __name__ == "__main__":
    main()
