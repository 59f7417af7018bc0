"""The animation in docs/concepts.md: the world `corridor`, seed 0, in PyBullet. Writes docs/images/corridor.gif."""

from __future__ import annotations

import tempfile
from pathlib import Path

import numpy as np
from matplotlib.backends.backend_agg import FigureCanvasAgg
from PIL import Image

from swarm_consensus.evaluation import plots
from swarm_consensus.evaluation.drawing import figure_of
from swarm_consensus.evaluation.plots import Series
from swarm_consensus.evaluation.series import SeriesFile
from swarm_consensus.run.options import Options
from swarm_consensus.runner import run
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.find import load

TARGET = Path(__file__).resolve().parents[2] / "docs" / "images" / "corridor.gif"
STEP = 0.5  # simulated s between two frames
SPEED = 5.0  # playback speed relative to simulated time
AFTER = 6.0  # simulated s from the last arrival to the last frame
LAST = 3000  # ms for which the last frame is shown
COLOURS = 32


def moment(scenario: Scenario, series: Series, tick: int) -> Image.Image:
    """Draw the run as if it had ended at a tick."""
    so_far = {**series, **{key: series[key][: tick + 1] for key in ("path", "goal")}}
    with figure_of(lambda axes: plots.ground_plan(axes, scenario, so_far), 8.0, 5.2) as figure:
        figure.axes[0].set_title(f"{series['time'][tick]:.0f} s", loc="right")
        canvas = FigureCanvasAgg(figure)
        canvas.draw()
    return Image.fromarray(np.asarray(canvas.buffer_rgba())).convert("RGB")


def main() -> None:
    """Run the world and write the animation."""
    with tempfile.TemporaryDirectory() as folder:
        result = run(Options(world="corridor", physics="pybullet", out=Path(folder) / "run"))
        scenario, series = load(result.folder / "world.yaml"), dict(SeriesFile(result.folder))
    arrived = max(result.verdict.metrics["arrival_s"].values()) + AFTER
    ticks = range(0, round(arrived * scenario.control.rate_hz), round(STEP * scenario.control.rate_hz))
    pictures = [moment(scenario, series, tick) for tick in ticks]
    # A shared palette lets the GIF store only the pixels that change.
    palette = pictures[-1].quantize(COLOURS, method=Image.Quantize.MAXCOVERAGE)
    frames = [picture.quantize(palette=palette, dither=Image.Dither.NONE) for picture in pictures]
    times = [round(1000 * STEP / SPEED)] * (len(frames) - 1) + [LAST]
    TARGET.parent.mkdir(parents=True, exist_ok=True)
    frames[0].save(TARGET, save_all=True, append_images=frames[1:], duration=times, loop=0, optimize=True)
    print(f"{TARGET}: every expectation held: {result.verdict.held}")


if __name__ == "__main__":
    main()
