"""Searches that stop at the end of a tick's budget and resume give the same results as unbounded ones."""

from __future__ import annotations

import math

import numpy as np
import pytest
import shapely

from swarm_consensus import Simulation
from swarm_consensus.motion.planning.budget import PER_TICK, Budget
from swarm_consensus.systems.right_of_way.reservations import Reservations
from swarm_consensus.systems.right_of_way.roadmap import DistanceField, Roadmap, RoadmapTiles, Vertex
from swarm_consensus.systems.right_of_way.search import Search
from swarm_consensus.systems.right_of_way.trajectory import Trajectory, timed
from swarm_consensus.utilities.work import Work

CELL, SPEED = 0.435, 0.6  # m, m/s: those of a rover
FREE = shapely.box(-6.0, -0.15, 6.0, 0.15) | shapely.box(-3.1, 0.0, -2.9, 1.5)  # a lane with a bay
ONCOMING = timed([[5.0, 0.0], [-5.8, 0.0]], 0.0, SPEED, math.inf)
STEP = 1100  # units of the most expensive step: 1,000 for classifying a tile's cells, and one per corner


def _search(roadmap: Roadmap) -> tuple[Trajectory, list[int]]:
    """Return the trajectory past the oncoming robot, and the units spent in each tick."""
    reserved, budget = Reservations(0.0, -1.0, 0.0), roadmap.budget
    reserved.add_trajectory(0, ONCOMING, True, 0.87)
    found, spent = [], []

    def searching() -> Work[None]:
        yield from roadmap.building(5.0, 0.0)
        yield from roadmap.building(-1.0, 0.0)
        field = DistanceField(roadmap, roadmap.attach(5.0, 0.0), Vertex(-1.0, 0.0))
        found.append((yield from Search(roadmap, field, reserved, SPEED).fastest(True)))

    for _ in budget.paced(searching()):
        spent.append(budget.spent)
        budget.spent = 0
    return found[0].trajectory, [*spent, budget.spent]


@pytest.mark.parametrize("limit", [20, 300, PER_TICK])
def test_resumed_search_finds_the_same_trajectory_within_its_budget(limit: int) -> None:
    found, spent = _search(Roadmap(RoadmapTiles(FREE, CELL), Budget(limit)))
    assert found == _search(Roadmap(RoadmapTiles(FREE, CELL), Budget()))[0]
    assert len(spent) > 1
    assert max(spent) < limit + STEP


def test_robot_pays_the_same_for_tiles_that_another_has_built() -> None:
    tiles = RoadmapTiles(FREE, CELL)
    assert _search(Roadmap(tiles, Budget(300))) == _search(Roadmap(tiles, Budget(300)))


def test_search_on_a_prebuilt_roadmap_ends_within_its_tick() -> None:
    roadmap = Roadmap(RoadmapTiles(FREE, CELL), Budget(PER_TICK))
    roadmap.prebuild()
    assert len(_search(roadmap)[1]) == 1


def test_tile_of_a_large_map_has_the_vertices_of_the_same_place_on_a_small_one() -> None:
    """Beyond 1,000 corners, a tile is cut from the nearby rings. One of them is a room inside a hole."""

    def vertices(posts: int) -> list[list[tuple[float, float]]]:
        holes = shapely.buffer(shapely.points([(2.0 * k, 2.0) for k in range(posts)]), 0.5)
        ring = shapely.Point(2.0, 4.5).buffer(1.0).boundary.buffer(0.3)
        free = shapely.box(-1.0, -1.0, 99.0, 7.0).difference(shapely.union_all([*holes, ring]))
        roadmap = Roadmap(RoadmapTiles(free, CELL), Budget())
        cells = [roadmap.vertices(column, row) for column in range(12) for row in range(12)]
        return [sorted((round(vertex.x, 6), round(vertex.y, 6)) for vertex in cell) for cell in cells]

    assert vertices(40) == vertices(6)


@pytest.mark.slow
def test_robots_pass_a_door_when_every_search_takes_several_ticks() -> None:
    walls = [shapely.box(5.9, 0.0, 6.1, 3.5), shapely.box(5.9, 4.5, 6.1, 8.0)]
    starts, goals = {"east": [4, 4], "west": [8, 4]}, {"east": [9, 4], "west": [3, 4]}
    simulation = Simulation(
        {
            "file_version": 1,
            "name": "door",
            "bounds_m": [[0, 0], [12, 8]],
            "obstacles": [{"polygon_m": shapely.get_coordinates(wall)[:-1]} for wall in walls],
            "radio": {"range_m": 40},
            "robots": [{"name": name, "vehicle": "rover", "position_m": at} for name, at in starts.items()],
            "mission": {"behaviour": "go_to", "goals_m": goals},
            "duration_s": 22,
        }
    )
    agents, spent = simulation._loop.agents, []
    for agent in agents:
        agent.parts.planner.budget.limit = 200
    while not simulation.done:
        simulation.step()
        spent += [agent.parts.planner.budget.spent for agent in agents]
    assert 200 <= max(spent) < 400  # the last step, and smoothing its result
    assert np.allclose([agent.parts.shield.setpoint[:2] for agent in agents], list(goals.values()), atol=0.3)
