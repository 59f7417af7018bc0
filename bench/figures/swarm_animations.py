"""The README's pictures of swarms, each with seed 0 in PyBullet. Writes docs/images/WORLD.webp.

``python bench/figures/swarm_animations.py [WORLD...]``. The frames are drawn like those of ``swarm run WORLD --video``.
"""

from __future__ import annotations

import sys
from pathlib import Path

import numpy as np
from _animation import save_animation
from PIL import Image

import swarm_consensus as sc
from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import judge
from swarm_consensus.evaluation.video_frame import SwarmView
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.scenery import Scenery
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

FOLDER = Path(__file__).resolve().parents[2] / "docs" / "images"
SIZE = (900, 400)  # pixels
TIMES = {  # simulated s of the frames, by world
    # slowly while the barrier pulls the stretched links in, then up to the goal
    "consensus": np.concatenate((np.arange(0.0, 4.0, 0.2), np.arange(4.0, 8.0, 0.4), np.arange(8.0, 33.0, 0.7))),
    "table_top": np.arange(0.0, 42.0, 0.7),
}
FRAME_S = 0.11  # s for which each frame is shown


class Frames:
    """An observer of the engine that keeps a picture of each of `TIMES`."""

    def __init__(self, engine: Engine) -> None:
        scenario, robots = engine.scenario, engine.robots
        self.pictures: list[Image.Image] = []
        self._ticks = set(np.round(TIMES[scenario.name] * scenario.control.rate_hz).tolist())
        self._view = SwarmView(scenario, Scenery(scenario, robots), [robot.name for robot in robots], SIZE)

    def observe(self, path: Array) -> None:
        """Physics steps are not drawn."""

    def record(self, record: TickRecord) -> None:
        """Draw a frame if one is due."""
        if record.tick in self._ticks:
            self.pictures.append(self._view.picture(record.time, record.truth, record.alive))


def animate(world: str) -> None:
    """Run a world and write the animation, if every expectation holds."""
    options = sc.Options(world, physics="pybullet")
    scenario = resolve(options)
    engine = make_engine(options, scenario)
    monitor, frames = Monitor(scenario, engine.robots, engine.world.substeps), Frames(engine)
    engine.observers += [monitor, frames]
    run_in_memory(engine)
    engine.world.close()
    if not (verdict := judge(monitor, engine.world.contacts, options.seed, {})):
        raise SystemExit(str(verdict))
    save_animation(FOLDER / f"{world}.webp", frames.pictures, FRAME_S)


def main() -> None:
    """Write the pictures of the worlds that are named, or all."""
    for world in sys.argv[1:] or TIMES:
        animate(world)


if __name__ == "__main__":
    main()
