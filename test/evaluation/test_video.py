"""Rendered images of a world show each robot's name and the time."""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pytest
from numpy.typing import NDArray
from PIL import Image

from swarm_consensus.evaluation.video import Film
from swarm_consensus.scenario import Radio, Robot, Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.physics.scenery import VIEW, Canvas, camera, seen_at

BOUNDS = np.array([[-6.0, -4.0], [6.0, 4.0]])
SIZE = (480, 300)
PAIR = Scenario(
    file_version=1,
    name="pair",
    bounds_m=BOUNDS.tolist(),
    radio=Radio(range_m=9.0),
    robots=[
        Robot(vehicle="rover", name=name, position_m=at) for name, at in (("west", [-4.0, 1.0]), ("i", [3.0, -2.0]))
    ],
    duration_s=1.0,
)


class White(KinematicWorld):
    """A world that is all white."""

    def render(self, width: int, height: int) -> NDArray[np.uint8]:
        return np.full((height, width, 3), 255, dtype=np.uint8)


@pytest.mark.parametrize("at", [(0.0, 0.0, 0.5), (-4.0, 2.5, 0.1), (5.0, -3.0, 2.0)])
def test_a_place_is_where_the_camera_sees_it(at: tuple[float, float, float]) -> None:
    eye, middle, _ = camera(BOUNDS, *SIZE)
    canvas = Canvas(eye, middle, VIEW, *SIZE, np.ones(3))
    square = 0.1 * np.array([[-1.0, -1, 0], [1, -1, 0], [1, 1, 0], [-1, 1, 0]])
    canvas.paint(square + at, np.zeros(3))
    rows, columns = np.nonzero(canvas.picture()[:, :, 0] < 128)
    found = seen_at(BOUNDS, np.array([at]), *SIZE)[0]
    np.testing.assert_allclose(found, (columns.mean() + 0.5, rows.mean() + 0.5), atol=1.0)


def test_names_stand_beside_their_robots_and_the_time_in_the_corner(tmp_path: Path) -> None:
    robots = place(PAIR, np.random.default_rng(0))
    world = White(PAIR, robots)
    Film(world, tmp_path, PAIR, ["west", "i"], moving=False).finish(0.0)
    picture = np.asarray(Image.open(tmp_path / "world.png").convert("L")) < 128
    height, width = picture.shape
    inked = 0
    for x, y in seen_at(BOUNDS, world.truth().position, width, height).astype(int):
        near = picture[y - 20 : y + 20, x : x + 60]
        assert near.any()
        inked += near.sum()
    assert picture[:50, :100].any()
    assert picture.sum() == inked + picture[:50, :100].sum()  # and nothing else
