"""Writes a still image of the world for the report and, on request, a video."""

from __future__ import annotations

import math
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Protocol, runtime_checkable

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.errors import SwarmError
from swarm_consensus.evaluation.video_frame import SwarmView
from swarm_consensus.scenario import Scenario
from swarm_consensus.simulation.physics.scenery import Scenery
from swarm_consensus.simulation.physics.world import World
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

_STILL = (960, 600)  # pixels
_FILM_HZ = 20  # at most, since frames are a whole number of ticks apart


@runtime_checkable
class Visible(World, Protocol):
    """A world that can be drawn."""

    scenery: Scenery


class Film:
    """An `Observer` of the engine that writes ``world.png`` and, if `moving`, ``video.mp4`` into the run folder.

    `names` are those of the robots, and `size` is the video's width and height in pixels. It does nothing for a world
    that cannot be drawn. Raises `SwarmError` if the video encoder is missing.
    """

    def __init__(
        self,
        world: World,
        folder: Path,
        scenario: Scenario,
        names: Sequence[str],
        *,
        moving: bool,
        size: tuple[int, int] = _STILL,
    ) -> None:
        rate = scenario.control.rate_hz
        self._world = world if isinstance(world, Visible) else None
        self._folder = folder
        self._scenario = scenario
        self._names = names
        self._every = math.ceil(rate / _FILM_HZ)  # ticks
        self._alive: NDArray[np.bool_] | None = None  # in the last tick
        self._view: SwarmView | None = None
        self._writer: Any = None
        if moving and self._world is not None:
            self._view = SwarmView(scenario, self._world.scenery, names, size)
            self._writer = _writer(folder / "video.mp4", size, rate / self._every)

    def observe(self, path: Array) -> None:
        """Physics steps are not drawn."""

    def record(self, record: TickRecord) -> None:
        """Add a video frame if one is due."""
        self._alive = record.alive
        if self._view is not None and record.tick % self._every == 0:
            self._writer.send(self._view.picture(record.time, record.truth, record.alive).tobytes())

    def finish(self, time: float) -> None:
        """Close the video and save the image of the world as it is at `time`, s."""
        if self._writer is not None:
            self._writer.close()
        if self._world is not None:
            view = SwarmView(self._scenario, self._world.scenery, self._names, _STILL)
            view.picture(time, self._world.truth(), self._alive, still=True).save(self._folder / "world.png")


def _writer(path: Path, size: tuple[int, int], frame_rate: float) -> Any:
    try:
        import imageio_ffmpeg  # noqa: PLC0415 - optional dependency
    except ImportError:
        raise SwarmError("--video needs imageio-ffmpeg: pip install imageio-ffmpeg") from None
    encoder = ["-preset", "veryfast", "-crf", "20"]  # thin lines stay sharp
    writer = imageio_ffmpeg.write_frames(
        str(path.absolute()), size, fps=frame_rate, quality=None, macro_block_size=2, output_params=encoder
    )
    writer.send(None)
    return writer
