"""Renders the world: a still image for the report and, on request, a video."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol, runtime_checkable

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.errors import SwarmError
from swarm_consensus.evaluation.drawing import place_labels
from swarm_consensus.evaluation.ground_map import MovingScenery
from swarm_consensus.scenario import Scenario
from swarm_consensus.simulation.physics.scenery import seen_at
from swarm_consensus.simulation.physics.world import World
from swarm_consensus.simulation.record import TickRecord

if TYPE_CHECKING:
    from PIL import Image

_STILL = (960, 600)  # pixels
_FILM = (640, 400)  # pixels
_INK, _PEDESTRIAN = (30, 30, 30), (204, 121, 167)
_MOST_NAMED = 30  # robots; more labels would be illegible
_FILM_HZ = 10  # approximate, since frames are a whole number of ticks apart


@runtime_checkable
class Visible(World, Protocol):
    """A world that can render itself."""

    def render(self, width: int, height: int) -> NDArray[np.uint8]:
        """Return an RGB image, shape (height, width, 3)."""
        ...


class Film:
    """An `Observer` of the engine that writes ``world.png`` and, if `moving`, ``video.mp4`` into the run folder.

    It does nothing for a world that cannot render itself. Raises `SwarmError` if the video encoder is missing.
    """

    def __init__(self, world: World, folder: Path, scenario: Scenario, names: Sequence[str], *, moving: bool) -> None:
        rate = scenario.control.rate_hz
        self._bounds, self._names = np.array(scenario.bounds_m), names
        self._world = world if isinstance(world, Visible) else None
        self._folder, self._crowd = folder, MovingScenery(scenario).crowd
        self._every = max(1, rate // _FILM_HZ)
        self._writer: Any = _writer(folder / "video.mp4", rate / self._every) if moving and self._world else None

    def observe(self, path: Array) -> None:
        """Physics steps are not rendered."""

    def record(self, record: TickRecord) -> None:
        """Add a video frame if one is due."""
        if self._writer is not None and record.tick % self._every == 0:
            self._writer.send(np.asarray(self._picture(*_FILM, record.time, record.truth.position)))

    def finish(self, time: float) -> None:
        """Close the video and save the image of the world as it is at `time`, s."""
        if self._writer is not None:
            self._writer.close()
        if self._world is not None:
            still = self._picture(*_STILL, time, self._world.truth().position, spread=True)
            still.save(self._folder / "world.png")

    def _picture(self, width: int, height: int, time: float, positions: Array, *, spread: bool = False) -> Image.Image:
        """Render the world with the time, and with the robots' names at their positions, (n, 3) m.

        `spread` moves the names apart. In a video they would jump from frame to frame.
        """
        from PIL import Image, ImageDraw, ImageFont  # noqa: PLC0415 - not needed for kinematic worlds

        assert self._world is not None
        picture = Image.fromarray(np.ascontiguousarray(self._world.render(width, height)))
        pen, font = ImageDraw.Draw(picture), ImageFont.load_default(size=height // 36)
        pen.text((8, 6), f"{time:.1f} s", fill=_INK, font=ImageFont.load_default(size=height // 22))
        if self._crowd is not None:  # pedestrians have no body in the physics
            places, tall = self._crowd.at(time), self._crowd.height
            tips = [np.column_stack((places, up))[~np.isnan(places[:, 0])] for up in (0.0 * tall, tall)]
            for line in np.hstack([seen_at(self._bounds, each, width, height) for each in tips]).tolist():
                pen.line(line, fill=_PEDESTRIAN, width=height // 80)
        if len(self._names) <= _MOST_NAMED:
            points = seen_at(self._bounds, positions, width, height)
            if spread:
                sizes = np.array([(font.getlength(name) + 4, height // 32) for name in self._names])
                centres, ends = place_labels(points, sizes, np.array([(0, 0), (width, height)]), height / 80)
                for point, end in zip(points.tolist(), ends.tolist(), strict=True):
                    pen.line([*point, *end], fill=_INK)
                corners = centres - sizes / 2.0
            else:
                corners = np.add(points, (8, -16))
            for name, (x, y) in zip(self._names, corners.tolist(), strict=True):
                pen.text((x, y), name, fill=_INK, font=font)
        return picture


def _writer(path: Path, frame_rate: float) -> Any:
    try:
        import imageio_ffmpeg  # noqa: PLC0415 - optional dependency
    except ImportError:
        raise SwarmError("--video needs imageio-ffmpeg: pip install imageio-ffmpeg") from None
    writer = imageio_ffmpeg.write_frames(str(path), _FILM, fps=frame_rate)
    writer.send(None)
    return writer
