"""The README's animation, docs/images/deliveries.webp, from a run of the world in docs/how-to/deliveries.md.

    swarm run deliveries.yaml --transport memory --physics pybullet --video-size 720x440
    python bench/figures/deliveries_animation.py runs/deliveries-seed0

The frames are those of the run's video. Orders have no body in the physics, so this script draws each one where the
run's task timeline puts it: at its shelf, on its robot, or at the packing station.
"""

from __future__ import annotations

import argparse
from pathlib import Path
from typing import get_args

import imageio_ffmpeg
import numpy as np
from _animation import save_animation
from PIL import Image, ImageDraw, ImageFont

from swarm_consensus.evaluation.plots import BLUE, GREEN, Series
from swarm_consensus.evaluation.report import read_run
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.physics.camera import Camera
from swarm_consensus.simulation.physics.scenery import Scenery
from swarm_consensus.systems.tasks.model.status import Activity

TARGET = Path(__file__).resolve().parents[2] / "docs" / "images" / "deliveries.webp"
EVERY = 14  # frames of the video for each one of the animation
SPEED = 7.0  # playback speed relative to simulated time
AFTER = 3.0  # simulated s from the last delivery to the last frame
INK = (30, 30, 30)


def annotated(frame: Image.Image, camera: Camera, scenario: Scenario, series: Series, time: float) -> Image.Image:
    """Return a frame of the video with the packing station and the orders at a time, s."""
    pen, font = ImageDraw.Draw(frame), ImageFont.load_default(size=16)
    spans = series["task_spans"]
    actions = spans[spans[:, 2] == get_args(Activity).index("acting")]
    x, y = camera.pixels(np.array([*scenario.tasks[0].stops[-1].at_m, 0.0]))
    pen.ellipse((x - 20, y - 13, x + 20, y + 13), outline=GREEN, width=2)
    delivered = 0
    for task in scenario.tasks:
        load, unload = actions[actions[:, 1] == series["task_names"].tolist().index(task.name)]
        if time >= unload[4]:
            left, top = x + 24, y - 16 + 14 * delivered
            delivered += 1
        else:
            carried = series["path"][np.searchsorted(series["time"], time), int(load[0])] + (0.0, 0.0, 0.3)
            at = carried if time >= load[4] else np.array([*task.stops[0].at_m, 0.1])
            left, top = camera.pixels(at) - 5
        pen.rectangle((left, top, left + 10, top + 10), fill=BLUE, outline="white")
    caption = f"{delivered} of {len(scenario.tasks)} orders delivered"
    pen.text((frame.width / 2, 6), caption, fill=INK, font=font, anchor="ma")
    return frame


def main() -> None:
    """Write the animation of the run folder that the command line names."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("run", type=Path)
    folder = parser.parse_args().run
    scenario, verdict, series = read_run(folder)
    video = imageio_ffmpeg.read_frames(str(folder / "video.mp4"))
    header = next(video)
    camera = Camera.showing(Scenery(scenario, place(scenario, np.random.default_rng(0))).whole(), *header["size"])
    frames = [
        annotated(Image.frombytes("RGB", header["size"], pixels), camera, scenario, series, number / header["fps"])
        for number, pixels in enumerate(video)
        if number % EVERY == 0 and number / header["fps"] <= verdict.metrics["makespan_s"] + AFTER
    ]
    save_animation(TARGET, frames, EVERY / header["fps"] / SPEED)
    print(f"{TARGET}: every expectation held: {verdict.held}")


if __name__ == "__main__":
    main()
