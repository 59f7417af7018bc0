"""The README's first picture: the world `consensus`, seed 0, in PyBullet. Writes docs/images/consensus.webp.

The frames are drawn like those of ``swarm run consensus --video``.
"""

from __future__ import annotations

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

TARGET = Path(__file__).resolve().parents[2] / "docs" / "images" / "consensus.webp"
SIZE = (900, 400)  # pixels
# Simulated s of the frames: slowly while the barrier pulls the stretched links in, then up to the goal.
TIMES = np.concatenate((np.arange(0.0, 4.0, 0.2), np.arange(4.0, 8.0, 0.4), np.arange(8.0, 33.0, 0.7)))
FRAME_S = 0.11  # s for which each frame is shown


class Frames:
    """An observer of the engine that keeps a picture of each of `TIMES`."""

    def __init__(self, engine: Engine) -> None:
        scenario, robots = engine.scenario, engine.robots
        self.pictures: list[Image.Image] = []
        self._ticks = set(np.round(TIMES * scenario.control.rate_hz).tolist())
        self._view = SwarmView(scenario, Scenery(scenario, robots), [robot.name for robot in robots], SIZE)

    def observe(self, path: Array) -> None:
        """Physics steps are not drawn."""

    def record(self, record: TickRecord) -> None:
        """Draw a frame if one is due."""
        if record.tick in self._ticks:
            self.pictures.append(self._view.picture(record.time, record.truth, record.alive))


def main() -> None:
    """Run the world and write the animation, if every expectation holds."""
    options = sc.Options("consensus", physics="pybullet")
    scenario = resolve(options)
    engine = make_engine(options, scenario)
    monitor, frames = Monitor(scenario, engine.robots, engine.world.substeps), Frames(engine)
    engine.observers += [monitor, frames]
    run_in_memory(engine)
    engine.world.close()
    if not (verdict := judge(monitor, engine.world.contacts, options.seed, {})):
        raise SystemExit(str(verdict))
    save_animation(TARGET, frames.pictures, FRAME_S)


if __name__ == "__main__":
    main()
