"""On a large map, PyBullet gets only the walls that robots come near."""

import numpy as np
import pytest

from swarm_consensus.scenario import Obstacle, Radio, Robot, Scenario
from swarm_consensus.scenario.placement import place

pytestmark = pytest.mark.bullet
pytest.importorskip("pybullet")

from swarm_consensus.simulation.physics.bullet import FEW, BulletWorld, NearbyWalls  # noqa: E402

# a row of posts along the x axis, 1 m apart, of which the first is a no-fly zone
POSTS = [
    Obstacle(polygon_m=[[x, -0.3], [x + 0.2, -0.3], [x + 0.2, 0.3], [x, 0.3]], keep_out=x == 0) for x in range(FEW + 2)
]


def test_each_solid_piece_is_handed_out_once_and_before_it_can_be_touched() -> None:
    walls, given = NearbyWalls(POSTS, [0.2]), []
    for x in np.arange(0.0, 20.0, 0.05).tolist():
        given += [index for index, _ in walls.reached([[x, 0.0]])]
        assert set(range(1, int(x + 0.2 + 0.05) + 1)) <= set(given)  # within the radius and one more step
    assert len(given) < 25
    assert given + [index for index, _ in walls.rest()] == list(range(1, len(POSTS)))


def test_rover_hits_a_wall_that_was_far_from_its_start() -> None:
    scenario = Scenario(
        file_version=1,
        name="posts",
        bounds_m=[[-5.0, -5.0], [400.0, 5.0]],
        radio=Radio(range_m=5.0),
        robots=[Robot(name="r", vehicle="rover", position_m=[-1.0, 0.0])],
        obstacles=POSTS,
        duration_s=10.0,
    )
    world = BulletWorld(scenario, place(scenario, np.random.default_rng(0)))
    for _ in range(100):  # 2.5 m
        world.step(np.array([[0.5, 0.0, 0.0, 0.0]]))
    assert [(contact.first, contact.second) for contact in world.contacts] == [("r", "obstacle_1")]
    assert world.truth().position[0, 0] < 1.0
    world.close()
