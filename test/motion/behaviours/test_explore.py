"""Exploration: grids merge in any order, walls occlude, and robots visit the frontier and then return."""

from __future__ import annotations

import msgspec
import numpy as np
import pytest
import shapely
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import Raw
from msgspec.structs import replace
from situations import SQUARE, brief, seen

from swarm_consensus.evaluation.exploration import Exploration
from swarm_consensus.motion.behaviour import PreferredVelocity, Task
from swarm_consensus.motion.behaviours.common.home import HOME
from swarm_consensus.motion.behaviours.common.search_grid import SIGHT, SearchGrid, in_sight
from swarm_consensus.motion.behaviours.explore import Explore
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.network.decoded_frame import WORDS
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.scenario import Mission
from swarm_consensus.scenario.reading.loading import parse

WALL = Prism(np.array([[0.9, -4.0], [1.1, -4.0], [1.1, 4.0], [0.9, 4.0]]), 2.0)
TASK = Task("explore", base=0)
PLAIN = """
file_version: 1
name: plain
bounds_m: [[-5, -5], [5, 5]]
radio: {range_m: 9}
robots: [{name: a, vehicle: rover, position_m: [0, 0]}]
duration_s: 1
"""


def note(words: object) -> tuple[int, Raw]:
    return 3, Raw(msgspec.msgpack.encode(words))


def everything() -> tuple[int, Raw]:
    grid = SearchGrid(SQUARE, (), 0.3)
    grid.seen[:] = True
    return note(grid.encode())


def asked(law: Explore, position: np.ndarray, places: np.ndarray, **changes: object) -> PreferredVelocity:
    """Call the behaviour at a tick at which robot 1 senses and plans."""
    return law(seen(position, places, own=1, tick=19, **changes))  # type: ignore[arg-type]


def test_what_is_behind_a_wall_is_not_in_sight() -> None:
    wall = shapely.Polygon(WALL.polygon)
    places = np.array([[0.5, 0.0], [1.5, 0.0], [-3.0, 0.0]])
    np.testing.assert_array_equal(in_sight(np.zeros(2), places, 2.0, wall), [True, False, False])


@pytest.mark.release
@given(st.permutations(list(range(4))), st.lists(st.integers(0, 3), max_size=6))
@settings(max_examples=30, deadline=None)
def test_grids_merge_alike_in_any_order_and_with_duplicates(order: list[int], again: list[int]) -> None:
    spots = np.array([[-3.0, -3.0], [3.0, 3.0], [0.0, 0.0], [3.0, -3.0]])
    words = []
    for spot in spots:
        grid = SearchGrid(SQUARE, (), 0.3)
        grid.observe(spot, SIGHT)
        words.append(grid.encode())
    whole = SearchGrid(SQUARE, (), 0.3)
    for spot in spots:
        whole.observe(spot, SIGHT)
    merged = SearchGrid(SQUARE, (), 0.3)
    for index in [*again, *order]:
        assert merged.merge(words[index])
    np.testing.assert_array_equal(merged.seen, whole.seen)


@pytest.mark.parametrize("words", [b"", b"\xff", b"\xff" * 900])
def test_bitmap_of_another_grid_is_ignored(words: bytes) -> None:
    grid = SearchGrid(SQUARE, (), 0.3)
    assert not grid.merge(words)
    assert not grid.seen.any()


def test_the_survey_of_a_large_area_fits_into_a_note() -> None:
    # 5600 cells at most are 700 bytes; msgpack adds 3
    grid = SearchGrid(60.0 * SQUARE, (), 0.3)
    assert len(msgspec.msgpack.encode(grid.encode())) <= WORDS


def test_grid_distance_accounts_for_walls() -> None:
    grid = SearchGrid(SQUARE, (WALL,), 0.3)
    cell = grid.nearest_traversable(np.array([3.0, 0.0]))
    # the wall's end, (1, 4), and back: at least 2 sqrt(1 + 16) less what the grid's middles differ
    assert grid.distances(np.zeros((1, 2)))[0, cell] > 8.0


def test_grid_distances_of_any_number_of_robots_take_two_rows() -> None:
    grid, places = SearchGrid(SQUARE, (), 0.3), np.random.default_rng(0).uniform(-4.0, 4.0, (9, 2))
    own, *others = [grid.distances(place[None])[0] for place in places]
    np.testing.assert_array_equal(grid.distances(places), [own, np.min(others, axis=0)])


def test_robot_passes_a_door_narrower_than_a_cell() -> None:
    """The door is 1 cm wider than the robot and lies between cell centres."""
    walls = [Prism(np.array([[1.0, a], [1.2, a], [1.2, b], [1.0, b]]), 2.0) for a, b in ((-5, 0.0), (0.61, 5))]
    ways = planner_for([wall.polygon for wall in walls], SQUARE, 0.3)
    briefing = replace(brief(TASK, index=1, obstacles=tuple(walls)), guidance=ways, way=ways.waypoint)
    grid = SearchGrid(SQUARE, walls, 0.3)
    grid.seen[grid.centres[:, 0] < 1.2] = True
    here = np.array([-3.0, 4.0])
    assert np.isinf(grid.distances(here[None], grid.viewpoints())[0, grid.viewpoints()]).all()
    preferred = asked(Explore(briefing), here, np.array([[-4.0, 0.0]]), notes=(note(grid.encode()),))
    door = np.array([1.1, 0.305]) - here
    assert preferred.velocity @ door > 0.99 * np.linalg.norm(preferred.velocity) * np.linalg.norm(door) > 0.1


def test_base_stays_and_reports_what_it_sees() -> None:
    preferred = Explore(brief(TASK))(seen(np.zeros(2), np.zeros((0, 2))))
    assert not preferred.velocity.any()
    assert preferred.note is not None
    grid = SearchGrid(SQUARE, (), 0.3)
    assert grid.merge(msgspec.msgpack.decode(preferred.note, type=bytes))
    assert grid.seen.any()


def test_robot_returns_to_the_base_when_done() -> None:
    law = Explore(brief(TASK, index=1))
    away = asked(law, np.array([4.0, 0.0]), np.array([[-4.0, 0.0]]), notes=(everything(),))
    assert away.velocity[0] < -0.5
    home = asked(law, np.array([-4.0 + 0.9 * HOME, 0.0]), np.array([[-4.0, 0.0]]))
    assert home.arrived
    assert not home.velocity.any()


@pytest.mark.parametrize(("speed", "stays"), [(0.0, True), (0.5, False)])
def test_returning_robot_queues_behind_a_nearer_one(speed: float, stays: bool) -> None:
    base, other = [-4.0, 0.0], [-1.2, 0.0]
    moves = np.array([[0.0, 0.0], [-speed, 0.0]])
    preferred = asked(
        Explore(brief(TASK, index=1)),
        np.array([-0.4, 0.0]),
        np.array([base, other]),
        notes=(everything(),),
        other_velocity=moves,
    )
    assert preferred.arrived == stays
    assert preferred.velocity.any() != stays


def test_robot_stays_when_done_if_the_base_is_lost() -> None:
    preferred = asked(Explore(brief(TASK, index=1)), np.zeros(2), np.zeros((0, 2)), notes=(everything(),))
    assert not preferred.velocity.any()


def test_two_robots_take_their_nearer_sides() -> None:
    base = np.array([0.0, -4.0])
    left, right = np.array([-1.0, 0.0]), np.array([1.0, 0.0])
    grid = SearchGrid(SQUARE, (), 0.3)
    grid.observe(np.zeros(2), 3.5)
    known = note(grid.encode())
    west = asked(Explore(brief(TASK, index=1)), left, np.array([base, right]), notes=(known,))
    east = asked(Explore(brief(TASK, index=1)), right, np.array([base, left]), notes=(known,))
    assert west.velocity[0] < 0 < east.velocity[0]


def test_a_place_that_cannot_be_reached_is_left_for_a_while() -> None:
    law = Explore(brief(TASK, index=1))
    here, base = np.zeros(2), np.array([[0.0, -4.0]])
    wishes = [law(seen(here, base, own=1, tick=tick)).velocity for tick in range(400)]  # the robot stays blocked
    directions = {tuple(np.round(preferred / np.linalg.norm(preferred), 1)) for preferred in wishes if preferred.any()}
    assert len(directions) > 1


@pytest.mark.parametrize("dims", [2, 3])
@pytest.mark.parametrize("words", [None, b"\x01", "no bytes", 7])
def test_preferred_velocity_is_valid_for_any_note(dims: int, words: object) -> None:
    law = Explore(brief(TASK, index=1, dims=dims, obstacles=(WALL,)))
    for places in (np.zeros((0, dims)), np.zeros((4, dims)), np.full((2, dims), 40.0)):
        preferred = asked(law, np.zeros(dims), places, notes=(note(words),))
        assert preferred.velocity.shape == (dims,)
        assert np.linalg.norm(preferred.velocity) <= 0.6 + 1e-9
        assert preferred.note is None or len(preferred.note) <= WORDS


def test_robot_follows_the_path_planner() -> None:
    law = Explore(replace(brief(TASK, index=1), way=lambda position, _: position + np.array([0.0, 1.0])))
    preferred = asked(law, np.zeros(2), np.zeros((0, 2)))
    assert preferred.velocity[0] == 0.0
    assert preferred.velocity[1] > 0.1


def test_paths_avoid_lost_robots_where_possible() -> None:
    """A wall has two doors, and a lost robot blocks the nearer one."""
    walls = [Prism(np.array([[0, a], [0.2, a], [0.2, b], [0, b]]), 2.0) for a, b in ((-5, -4), (-2.5, 2.5), (4, 5))]
    grid, places = SearchGrid(SQUARE, walls, 0.3), np.array([[-2.0, 3.0]])
    cell = np.array([grid.nearest_traversable(np.array([2.0, 3.0]))])
    straight = grid.distances(places, cell)[0, cell[0]]
    doors = [Prism(np.array([[-1, y], [1, y], [1, y + 2.5], [-1, y + 2.5]], dtype=float), 2.0) for y in (2.0, -4.5)]
    grid.avoid(doors[:1])
    assert grid.distances(places, cell)[0, cell[0]] > straight + 5.0
    grid.avoid(doors)
    assert grid.distances(places, cell)[0, cell[0]] == straight


@pytest.mark.parametrize("sight", [1.2, 2.0, 4.0])
def test_explored_area_matches_the_sensing_range_and_the_evaluator(sight: float) -> None:
    words = Explore(brief(Task("explore", base=0, sight=sight)))(seen(np.zeros(2), np.zeros((0, 2)))).note
    assert words is not None
    grid = SearchGrid(SQUARE, (), 0.3)
    assert grid.merge(msgspec.msgpack.decode(words, type=bytes))
    # of 100 m^2 in cells of 0.4 m, less the tracking error allowance of 0.25 m
    assert grid.seen.mean() == pytest.approx(np.pi * (sight - 0.25) ** 2 / 100.0, abs=0.015)
    judge = Exploration(replace(parse(PLAIN, "plain"), mission=Mission(behaviour="explore", base="a", sight_m=sight)))
    judge.see(np.zeros((1, 3)))
    assert judge.share == pytest.approx(np.pi * sight**2 / 100.0, abs=0.005)
