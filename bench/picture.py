"""The moving picture of the README: the world `corridor`, seed 0, in PyBullet. Writes docs/images/corridor.gif."""

from __future__ import annotations

import tempfile
from pathlib import Path

import numpy as np
from matplotlib.axes import Axes
from matplotlib.backends.backend_agg import FigureCanvasAgg
from matplotlib.figure import Figure
from matplotlib.patches import Polygon
from PIL import Image
from swarm_consensus.run.run import run

from swarm_consensus.evaluation import plots
from swarm_consensus.evaluation.diagram import Curve, Dash, Diagram, Patch, Symbol, Symbols
from swarm_consensus.evaluation.plots import Series
from swarm_consensus.evaluation.series import load_series
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.find import load

TARGET = Path(__file__).resolve().parents[1] / "docs" / "images" / "corridor.gif"
STEP = 0.5  # s, of the run, from one picture to the next
SPEED = 5.0  # of the film, to the run
AFTER = 6.0  # s, of the run, from the last arrival to the last picture
LAST = 3000  # ms, for which the last picture stands
COLOURS = 32
LINES: dict[Dash, str] = {"solid": "-", "dashed": "--", "dotted": ":"}
MARKERS: dict[Symbol, str] = {"circle": "o", "square": "s", "star": "*", "cross": "X", "x": "x"}


def draw(diagram: Diagram, axes: Axes) -> None:
    """Draw a map on axes of matplotlib, which makes pixels of it."""
    for part in diagram.parts:
        if isinstance(part, Patch):
            look = {"facecolor": part.fill, "edgecolor": part.edge, "linestyle": LINES[part.dash]}
            axes.add_patch(Polygon(part.corners, **look))
        elif isinstance(part, Curve):
            line = {"linestyle": LINES[part.dash], "linewidth": 0.75 * part.width, "alpha": part.opacity}
            axes.plot(part.x, part.y, color=part.colour, label=part.label or None, **line)
        elif isinstance(part, Symbols):
            inside, rim = ("white", part.colour) if part.hollow else (part.colour, "white")
            look = {"markerfacecolor": inside, "markeredgecolor": rim, "markersize": 1.5 * part.radius}
            axes.plot(part.x, part.y, MARKERS[part.kind], label=part.label or None, **look)
    axes.legend(loc="lower left", bbox_to_anchor=(0.0, 1.0), fontsize=8, ncols=6, frameon=False, columnspacing=1.0)
    axes.set(xlabel=diagram.x, ylabel=diagram.y, aspect="equal")


def moment(scenario: Scenario, series: Series, tick: int) -> Image.Image:
    """Draw the run as if it had ended at a tick."""
    figure = Figure(figsize=(8.0, 5.2), dpi=100, layout="constrained")
    axes = figure.add_subplot()
    axes.spines[["top", "right"]].set_visible(False)
    draw(plots.ground_plan(scenario, {**series, **{key: series[key][: tick + 1] for key in ("path", "goal")}}), axes)
    axes.set_title(f"{series['time'][tick]:.0f} s", loc="right")
    canvas = FigureCanvasAgg(figure)
    canvas.draw()
    return Image.fromarray(np.asarray(canvas.buffer_rgba())).convert("RGB")


def main() -> None:
    """Run the world and draw it."""
    with tempfile.TemporaryDirectory() as folder:
        result = run(Options(world="corridor", physics="pybullet", out=Path(folder) / "run"))
        scenario, series = load(result.folder / "world.yaml"), load_series(result.folder)
    arrived = max(result.verdict.metrics["arrival_s"].values()) + AFTER
    ticks = range(0, round(arrived * scenario.control.rate_hz), round(STEP * scenario.control.rate_hz))
    pictures = [moment(scenario, series, tick) for tick in ticks]
    # one palette for all, so that only what moves is written
    palette = pictures[-1].quantize(COLOURS, method=Image.Quantize.MAXCOVERAGE)
    frames = [picture.quantize(palette=palette, dither=Image.Dither.NONE) for picture in pictures]
    times = [round(1000 * STEP / SPEED)] * (len(frames) - 1) + [LAST]
    TARGET.parent.mkdir(parents=True, exist_ok=True)
    frames[0].save(TARGET, save_all=True, append_images=frames[1:], duration=times, loop=0, optimize=True)
    print(f"{TARGET}: every expectation held: {result.verdict.held}")


if __name__ == "__main__":
    main()
