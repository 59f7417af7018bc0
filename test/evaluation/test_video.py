"""Pictures and videos show the vehicles, their trails, links and goals, and do not change the run."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from numpy.typing import NDArray
from PIL import Image

import swarm_consensus as sc
from swarm_consensus.cli import main
from swarm_consensus.evaluation.drawn_links import backbone, link_lengths_at
from swarm_consensus.evaluation.video_frame import INFORMED, STRETCHED_LINK, TRAIL_S, SwarmView
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.scenario.placement import distances, place
from swarm_consensus.simulation.physics.camera import Camera
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.physics.looks import DARK, ORANGE, STONE
from swarm_consensus.simulation.physics.rotation import upright
from swarm_consensus.simulation.physics.scenery import FINE, Scenery, ink

PAIR: dict[str, Any] = {
    "file_version": 1,
    "name": "pair",
    "bounds_m": [[-30, -30], [30, 30]],
    "radio": {"range_m": 5},
    "robots": [
        {"name": "a", "vehicle": "rover", "position_m": [-1.5, 0]},
        {"name": "b", "vehicle": "rover", "position_m": [1.5, 0]},
    ],
    "duration_s": 0.3,
}
WALL = {"polygon_m": [[-0.2, -1], [0.2, -1], [0.2, 1], [-0.2, 1]]}
BOTH = np.ones(2, dtype=bool)


class Studio:
    """Draws the pair of rovers wherever a test puts them."""

    def __init__(self, **keys: Any) -> None:
        self.scenario = parse_values(PAIR | keys)
        robots = place(self.scenario, np.random.default_rng(0))
        self.truth = KinematicWorld(self.scenario, robots).truth()
        self.view = SwarmView(self.scenario, Scenery(self.scenario, robots), "ab", (640, 400))

    def shoot(self, time: float = 0.0, b: tuple[float, float] = (1.5, 0.0), heading: float = 0.0) -> None:
        position = np.array([self.truth.position[0], (*b, self.truth.position[1, 2])])
        truth = replace(self.truth, position=position, orientation=np.array([upright(heading)] * 2))
        self.pixels = np.asarray(self.view.picture(time, truth, BOTH)).astype(int)

    def around(self, x: float, y: float, reach: int = 2) -> NDArray[np.int_]:
        column, row = (self.view.camera.pixels(np.array([x, y, 0.06])) / FINE).astype(int)
        return self.pixels[row - reach : row + reach + 1, column - reach : column + reach + 1]


def has(pixels: NDArray[np.int_], colour: tuple[int, ...]) -> NDArray[np.bool_]:
    return np.abs(pixels - colour[:3]).max(axis=-1) < 25


@pytest.mark.parametrize("size", [(1280, 720), (400, 900)])
@pytest.mark.parametrize("extent", [(40, 2, 0), (2, 40, 3), (1, 1, 30)])
def test_the_camera_fills_the_picture_with_its_subject(size: tuple[int, int], extent: tuple[int, int, int]) -> None:
    points = np.random.default_rng(0).random((30, 3)) * extent + (100, -50, 0)
    shares = Camera.showing(points, *size).pixels(points) / size
    assert shares.min() > 0.03
    assert shares.max() < 0.97
    assert np.ptp(shares, axis=0).max() == pytest.approx(0.92)


@pytest.mark.parametrize("radio_range", [1.2, 2.0, 20.0])
def test_the_drawn_links_are_few_and_connect_what_the_radio_connects(radio_range: float) -> None:
    from scipy.sparse.csgraph import minimum_spanning_tree

    lengths = distances(np.random.default_rng(0).random((60, 3)) * (10, 10, 0))
    lengths[(lengths > radio_range) | np.eye(60, dtype=bool)] = np.inf
    drawn = backbone(lengths)
    assert drawn[minimum_spanning_tree(np.where(np.isfinite(lengths), lengths, 0)).nonzero()].all()
    assert np.isfinite(lengths[drawn]).all()
    assert drawn.sum() / 2 <= 3 * 60  # as in a planar graph; the complete one has 1770


def test_no_link_leads_to_a_dead_robot_or_through_a_wall() -> None:
    studio = Studio()
    scenario, position = studio.scenario, studio.truth.position
    assert link_lengths_at(scenario, position, BOTH)[0, 1] == 3
    assert np.isinf(link_lengths_at(scenario, position, np.array([True, False]))).all()
    walled = PAIR | {"obstacles": [WALL], "radio": {"range_m": 5, "walls": "block"}, "control": {"starts": "anywhere"}}
    assert np.isinf(link_lengths_at(parse_values(walled), position, BOTH)).all()


@pytest.mark.parametrize(("x", "is_drawn", "is_red"), [(1.5, True, False), (2.6, True, True), (3.6, False, False)])
def test_a_link_stands_out_near_the_edge_of_the_range(x: float, is_drawn: bool, is_red: bool) -> None:
    studio = Studio()
    studio.shoot(b=(x, 0.0))  # 3, 4.1 and 5.1 m from the other, in a range of 5 m
    between = studio.around(0.5, 0.0)
    assert (between.min() < 180, has(between, STRETCHED_LINK).any()) == (is_drawn, is_red)


def test_the_dark_links_follow_a_switching_graph() -> None:
    graph = {"switch_s": 1, "graphs": [{"edges": [["b", "a"]], "directed": True}, {"edges": []}]}
    studio = Studio(mission={"behaviour": "consensus", "graph": graph})
    is_dark = []
    for time in (0.5, 1.5, 2.5):
        studio.shoot(time)
        is_dark.append(studio.around(0.5, 0.0).min() < 180)
    assert is_dark == [True, False, True]


@pytest.mark.slow
def test_a_trail_follows_a_robot_and_fades() -> None:
    studio = Studio()
    studio.shoot(0.0, b=(1.5, -1.0))
    warmth = []
    for time in (1.0, 1.0 + TRAIL_S):
        studio.shoot(time)
        warmth.append((studio.around(1.5, -0.5) @ (1, 0, -1)).max())  # red less blue
    assert warmth[0] > 60
    assert warmth[1] < 20


@pytest.mark.parametrize(("heading", "ahead"), [(0.0, 1), (np.pi, -1)])
def test_a_rover_has_wheels_and_a_front(heading: float, ahead: int) -> None:
    studio = Studio(radio={"range_m": 2}, control={"starts": "anywhere"})
    studio.shoot(heading=heading)
    rover = studio.around(1.5, 0.0, reach=16)
    body, wheels, arrow = (np.argwhere(has(rover, ink(each))) for each in (ORANGE, DARK, (1.0, 1.0, 1.0)))
    assert wheels[:, 0].min() < body[:, 0].min() < body[:, 0].max() < wheels[:, 0].max()
    arrow = arrow[((arrow > body.min(axis=0)) & (arrow < body.max(axis=0))).all(axis=1)]
    assert ahead * (arrow[:, 1].mean() - body[:, 1].mean()) > 2


def test_the_goal_and_only_the_informed_robot_are_marked() -> None:
    studio = Studio(mission={"behaviour": "go_to", "goal_m": [0, 4], "informed": ["b"]})
    studio.shoot()
    marked = [has(studio.around(*at, reach=8), ink(INFORMED)).any() for at in ((0, 4), (1.5, 0), (-1.5, 0))]
    assert marked == [True, True, False]


def test_an_obstacle_is_drawn_while_it_is_there() -> None:
    studio = Studio(obstacles=[WALL | {"known": False, "from_s": 0.1, "until_s": 0.2}], bounds_m=[[-3, -3], [3, 3]])
    seen = []
    for time in (0.0, 0.15, 0.25):
        studio.shoot(time)
        seen.append(has(studio.around(0.0, 0.6), ink(STONE)).all())
    assert seen == [False, True, False]


@pytest.mark.slow
@pytest.mark.release
def test_the_camera_starts_close_and_keeps_a_leaving_robot_in_view() -> None:
    studio = Studio()
    assert studio.view.camera.scale(np.zeros(3)) / FINE > 80  # pixels per metre; the whole world would have 7
    for step in range(25):
        at = (1.5 + 0.1 * step, -0.1 * step)
        studio.shoot(0.05 * step, b=at)
        assert has(studio.around(*at, reach=4), ink(ORANGE)).any()


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("physics", ["pybullet", "mujoco"])
def test_a_video_has_its_size_and_does_not_change_the_run(physics: Any, tmp_path: Path) -> None:
    pytest.importorskip(physics)
    ffmpeg = pytest.importorskip("imageio_ffmpeg")
    options = sc.Options(PAIR, physics=physics, out=tmp_path / "filmed", video=True, video_size=(322, 202))
    filmed = sc.run_world(options)
    with sc.Simulation(PAIR, physics=physics) as plain:
        assert plain.run().metrics["trajectory_sha256"] == filmed.verdict.metrics["trajectory_sha256"]
    header, *frames = ffmpeg.read_frames(str(filmed.folder / "video.mp4"))
    assert (header["size"], header["fps"], len(frames)) == ((322, 202), 20, 6)
    assert has(np.asarray(Image.open(filmed.folder / "world.png")).astype(int), ink(ORANGE)).any()


@pytest.mark.slow
def test_the_vehicles_of_pybullets_window_have_all_their_parts() -> None:
    pybullet = pytest.importorskip("pybullet")
    from swarm_consensus.simulation.physics import bodies
    from swarm_consensus.simulation.physics.bullet_rover import add_rover
    from swarm_consensus.simulation.physics.rover import Build

    drone = {"name": "b", "vehicle": "multirotor", "position_m": [1, 0, 1]}
    robots = place(parse_values(PAIR | {"robots": [PAIR["robots"][0], drone]}), np.random.default_rng(0))
    client = pybullet.connect(pybullet.DIRECT)
    try:
        added = add_rover(client, robots[0], Build()), bodies.add_multirotor(client, robots[1], bodies.WINDOW_RADIUS)
        assert [len(pybullet.getVisualShapeData(each, physicsClientId=client)) for each in added] == [
            7,
            12,
        ]  # with hubs
    finally:
        pybullet.disconnect(client)


@pytest.mark.parametrize("size", ["1281x720", "0x0", "8000x600"])
def test_a_size_that_cannot_be_encoded_is_refused(size: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", "swap", "--transport", "memory", "--video-size", size]) == 2
    assert "must be a width and a height, each an even number from 120 to 3840" in capsys.readouterr().err
