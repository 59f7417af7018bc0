"""The pictures of docs/how-to/agree.md: ``python bench/figures/agreement_pictures.py [WORLD ...]``, such as ``policy``.

Runs the page's command for each shipped world, and plots what the robots agree on into docs/images. Each picture
stores the command and the world file that it was made from, so that a test notices when it is out of date.
"""

from __future__ import annotations

import argparse
import io
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy as np
from matplotlib.axes import Axes
from matplotlib.figure import Figure
from PIL import Image
from PIL.PngImagePlugin import PngInfo

from swarm_consensus.evaluation.plots import BLUE, GREY, RED, Series
from swarm_consensus.evaluation.report import read_run
from swarm_consensus.scenario import Scenario
from swarm_consensus.utilities.arrays import Array

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs" / "how-to" / "agree.md"
SIZE = (6.4, 2.6)  # inches
DPI = 110
COLOURS = 128


def robots(axes: Axes, time: Array, values: Array, colour: str, label: str) -> None:
    """Draw a line for each column of `values`, (t, n), with one entry in the legend."""
    lines = axes.plot(time, values, color=colour, linewidth=1.0)
    lines[0].set_label(label)


def thermometer(axes: Axes, _: Scenario, series: Series) -> None:
    """Draw the estimates of the temperature against the true mean of the readings."""
    time = series["time"]
    robots(axes, time, series["value_temperature"][:, :, 0], BLUE, "each robot's estimate")
    axes.plot(time, series["mean_temperature"], "k--", linewidth=1.0, label="true mean of the readings")
    axes.set(ylabel="temperature, °C", xlim=(-0.2, 14))


def traitors(axes: Axes, scenario: Scenario, series: Series) -> None:
    """Draw the x coordinate of the meeting point: the honest values, their initial range, and the lies."""
    time = series["time"]
    honest = series["value_meeting"][:, series["honest_meeting"].astype(bool), 0]
    lies = [lie.value[0] + time * (lie.rate_per_s[0] if lie.kind == "ramp" else 0.0) for lie in scenario.lies]
    robots(axes, time, honest, BLUE, "honest robots")
    axes.axhspan(honest[0].min(), honest[0].max(), color=GREY, alpha=0.2, linewidth=0, label="range of their proposals")
    robots(axes, time, np.column_stack(lies), RED, "what the liars send")
    axes.set(ylabel="x of the meeting point, m", xlim=(0, 0.6), ylim=(-7, 11))


def policy(axes: Axes, scenario: Scenario, series: Series) -> None:
    """Draw the robots' cruise speeds against the optimum of a central solver."""
    time = series["time"]
    (fault,) = scenario.faults
    robots(axes, time, series["choice_cruise"][:, :, 0], BLUE, "each robot's value")
    axes.plot(time, series["best_cruise"], "k--", linewidth=1.0, label="central optimum")
    axes.axvline(fault.crash_s, color=RED, linewidth=1.0, linestyle=":", label="a hauler fails")
    axes.set(ylabel="cruise speed, m/s", xlim=(-0.3, 30))


PLOTS = {"thermometer": thermometer, "traitors": traitors, "policy": policy}


def draw(world: str) -> Path:
    """Write the picture of a world, and return its path."""
    (command,) = (line for line in PAGE.read_text("utf-8").splitlines() if line.startswith(f"swarm run {world} "))
    figure = Figure(figsize=SIZE, layout="constrained")
    axes = figure.add_subplot(xlabel="time, s")
    with tempfile.TemporaryDirectory() as folder:
        arguments = [*shlex.split(command)[1:], "--out", folder]
        subprocess.run([sys.executable, "-m", "swarm_consensus.cli", *arguments], check=True)
        scenario, _, series = read_run(Path(folder))
        PLOTS[world](axes, scenario, series)
    axes.spines[["top", "right"]].set_visible(False)
    figure.legend(loc="outside upper center", ncols=3, frameon=False)
    image = io.BytesIO()
    figure.savefig(image, format="png", dpi=DPI)
    source = PngInfo()
    source.add_text("Source", f"{command}\n{(ROOT / 'worlds' / f'{world}.yaml').read_text('utf-8')}", zip=True)
    target = ROOT / "docs" / "images" / f"{world}.png"
    picture = Image.open(image).convert("RGB").quantize(COLOURS, method=Image.Quantize.MAXCOVERAGE)
    picture.save(target, optimize=True, pnginfo=source)
    return target


def main() -> None:
    """Draw the worlds that the command line names, or all."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("worlds", nargs="*", default=list(PLOTS), metavar="WORLD")
    worlds = parser.parse_args().worlds
    if unknown := set(worlds) - set(PLOTS):
        parser.error(f"the page does not show {', '.join(sorted(unknown))}; choose from {', '.join(PLOTS)}")
    for world in worlds:
        print(draw(world))


if __name__ == "__main__":
    main()
