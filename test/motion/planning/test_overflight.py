"""Aerial robots cross a wall that no path leads around, and wait for their linked neighbours."""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pytest

from swarm_consensus.flight.overflight import Overflight, part_of
from swarm_consensus.motion.planning.budget import Budget
from swarm_consensus.motion.planning.free_space import free_parts
from swarm_consensus.motion.planning.level_paths import PlanningSpace
from swarm_consensus.motion.planning.robot_planners import RobotPlanners
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.safety.obstacles import Prism, fence_corners
from swarm_consensus.scenario.reading.find import load

FENCE = fence_corners([[-5, -3], [5, 3]])
CLEAR, ROOM = 0.3, 0.35  # m, from a wall's top to what must be kept, and on to where it flies


def wall(height: float, south: float = -3, x: float = 0.0) -> Prism:
    return Prism(np.array([[x - 0.2, south], [x + 0.2, south], [x + 0.2, 3], [x - 0.2, 3]]), height)


def ways(*walls: Prism, altitude: float = 1.0, ceiling: float = 4.0) -> Overflight:
    return Overflight(PlanningSpace(altitude, ceiling, walls, (), FENCE, CLEAR, RobotPlanners(Budget())))


HERE, GOAL = np.array([-2.0, 0.0, 1.0]), np.array([3.0, 0.0, 1.0])


def test_without_a_wall_the_goal_is_ahead() -> None:
    assert ways().waypoint(HERE, GOAL) is GOAL


def test_wall_with_a_gap_is_passed_at_the_goal_altitude() -> None:
    ahead = ways(wall(1.5, south=-1.0)).waypoint(HERE, GOAL)
    assert ahead[1] < -1.0
    assert ahead[2] == GOAL[2]


def test_robot_climbs_crosses_and_descends_at_a_closed_wall() -> None:
    over, top = ways(wall(1.5)), 1.5 + CLEAR + ROOM
    np.testing.assert_allclose(over.waypoint(HERE, GOAL), [-2, 0, top])
    np.testing.assert_allclose(over.waypoint(np.array([-2.0, 0, top]), GOAL), [3, 0, top])
    assert over.waypoint(np.array([0.1, 0, top]), GOAL)[2] == pytest.approx(top)  # still above the wall
    assert over.waypoint(np.array([1.0, 0, top]), GOAL) is GOAL


def test_robot_climbs_only_to_the_lowest_level_with_a_path() -> None:
    high, low = wall(3.0, south=-1.0, x=1.0), wall(1.5, x=-1.0)
    assert ways(high, low).waypoint(HERE, GOAL)[2] == pytest.approx(1.5 + CLEAR + ROOM)


def test_wall_above_the_ceiling_is_not_crossed() -> None:
    assert ways(wall(1.5), ceiling=1.7).waypoint(HERE, GOAL)[2] == GOAL[2]


def test_under_a_low_ceiling_it_passes_as_high_as_it_may() -> None:
    assert ways(wall(1.5), ceiling=1.9).waypoint(HERE, GOAL)[2] == pytest.approx(1.9)


def test_it_stays_up_until_its_followers_are_across() -> None:
    over, beyond = ways(wall(1.5)), np.array([2.0, 0, 2.2])
    assert over.waypoint(beyond, GOAL, followers=np.array([HERE]))[2] > 1.5
    assert over.waypoint(beyond, GOAL, followers=np.array([[1.0, 1, 1.9]])) is GOAL


@pytest.mark.parametrize(
    ("other", "own", "rise"),
    [
        (1.0, 1.0, 0.0),  # both low
        (1.6, 1.0, 1.15),  # on its way up past the wall's top
        (3.0, 1.0, 1.15),  # higher than it need be
        (2.1, 2.12, 0.0),  # within the tolerance
        (1.9, 2.5, 0.0),
        (1.0, 2.5, 0.0),  # it stays up
    ],
)
def test_follower_climbs_over_the_walls_that_its_leader_is_above(other: float, own: float, rise: float) -> None:
    over = ways(wall(1.5), wall(3.9, x=2.0), altitude=0.0)
    assert over.rise(np.array([-2.0, 0, own]), np.array([-1.0, 0, other])) == pytest.approx(rise)


def test_wall_with_a_gap_needs_no_climb() -> None:
    assert ways(wall(1.5, south=-1.0), altitude=0.0).rise(HERE, np.array([-1.0, 0, 3.0])) == 0.0


def test_free_parts_are_the_connected_components() -> None:
    parts = free_parts([wall(1).polygon], FENCE, CLEAR)
    assert len(parts) == 2
    assert part_of(parts, np.array([-4.0, 0])) == part_of(parts, np.array([-0.3, 0])) != part_of(parts, GOAL)
    assert free_parts([], FENCE, 9.0) == []


WORLD = """
file_version: 1
name: over
bounds_m: [[-8, -3], [8, 3]]
altitude_m: [0.5, 4]
obstacles: [{polygon_m: [[-0.5, -3.5], [0.5, -3.5], [0.5, 3.5], [-0.5, 3.5]], height_m: 1.5}]
radio: {range_m: 6.0, walls: block, loss: 0.1, delay_s: 0.05}
robots:
  - {group: d, vehicle: multirotor, count: 5, spawn: {polygon_m: [[-7, -2.5], [-3, -2.5], [-3, 2.5], [-7, 2.5]],
     spacing_m: 1.0, altitude_m: 1}}
mission: {behaviour: rendezvous, goal_m: [5, 0, 1]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 2, by_s: 30}
duration_s: 30
"""
SLOW = WORLD.replace("loss: 0.1, delay_s: 0.05", "loss: 0.2, delay_s: 0.2")


def missed(folder: Path, world: str = WORLD, seed: int = 0) -> list[str]:
    (folder / "over.yaml").write_text(world)
    verdict = judged_run(load(folder / "over.yaml"), seed)
    return [each.name for each in verdict.expectations if not each.held]


@pytest.mark.release
def test_a_swarm_passes_over_a_wall_that_blocks_the_radio(tmp_path: Path) -> None:
    assert missed(tmp_path) == []


@pytest.mark.release
@pytest.mark.parametrize(
    ("mission", "walls"),
    [
        ("behaviour: formation, slots_m: [[0, 0], [1, 1], [1, -1], [-1, 1], [-1, -1]]", "block"),
        ("behaviour: flocking", "block"),
        ("behaviour: follow, leader: d_1", "pass"),
        ("behaviour: go_to, informed: [d_1]", "pass"),
    ],
)
def test_every_swarm_with_a_goal_passes_over(mission: str, walls: str, tmp_path: Path) -> None:
    world = WORLD.replace("behaviour: rendezvous", mission).replace("walls: block", f"walls: {walls}")
    assert (
        missed(tmp_path, world.replace("within_m: 2, by_s: 30", "within_m: 3, by_s: 60").replace("_s: 30", "_s: 60"))
        == []
    )


@pytest.mark.release
@pytest.mark.parametrize("mission", ["behaviour: follow, leader: d_1", "behaviour: go_to, informed: [d_1]"])
def test_uninformed_robots_climb_with_the_robot_they_follow(mission: str, tmp_path: Path) -> None:
    """The leader waits at altitude, since over a radio-blocking wall it sees only robots that have climbed too."""
    world = WORLD.replace("behaviour: rendezvous", mission).replace("within_m: 2", "within_m: 3")
    assert missed(tmp_path, world) == []


@pytest.mark.release
def test_line_of_sight_over_the_wall_holds_with_stale_data(tmp_path: Path) -> None:
    assert missed(tmp_path, SLOW) == []


@pytest.mark.release
def test_if_the_first_come_down_at_once_the_last_can_not_follow(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    waypoint = Overflight.waypoint
    monkeypatch.setattr(
        Overflight, "waypoint", lambda self, position, goal, followers=(): waypoint(self, position, goal)
    )
    assert any(missed(tmp_path, SLOW, seed) == ["arrived_within_m"] for seed in range(1, 6))
