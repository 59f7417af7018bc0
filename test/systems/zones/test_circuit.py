"""The quick proof of a way among one-way lanes claims only what the robots' planner finds, and checks stay linear."""

import math

import numpy as np
import pytest
import shapely
from experiments.large_sites import building, warehouse

from swarm_consensus.motion.planning.circuit import Circuit
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.motion.planning.zone_costs import ZoneLayout, ZoneTraffic
from swarm_consensus.motion.planning.zone_routes import ZoneGraph
from swarm_consensus.safety.config import Zone
from swarm_consensus.scenario.checks import paths
from swarm_consensus.scenario.reading.find import load

FENCE = np.array([[0.0, 0.0], [12.0, 0.0], [12.0, 8.0], [0.0, 8.0]])


def corners(*box):
    return shapely.get_coordinates(shapely.box(*box))[:-1]


def test_a_site_without_free_space_has_no_circuit():
    layout = ZoneLayout((Zone("lane", ((0, 0), (2, 0), (2, 2)), direction=0.0),), 1.0, 0.3)
    assert not Circuit(shapely.Polygon(), layout).holds(np.ones(2))


@pytest.mark.slow
@pytest.mark.release_after(3)
@pytest.mark.parametrize("seed", range(100))
def test_the_planner_joins_all_points_on_the_circuit(seed):
    """Two walls divide a hall. Each has an opening at both ends, and each opening is a lane in some direction."""
    rng, walls, zones = np.random.default_rng(seed), [], []
    for west in (3.5, 7.5):
        east = west + rng.uniform(0.1, 1.5)
        walls.append(corners(west, 1.5, east, 6.5))
        for south in (0.0, 6.5):
            lane = tuple(map(tuple, corners(west, south, east, south + 1.5).tolist()))
            zones.append(Zone("lane", lane, direction=math.pi * rng.integers(2) + rng.normal(0.0, 0.3)))
    planner, layout = planner_for(walls, FENCE, 0.3), ZoneLayout(tuple(zones), 1.0, 0.3)
    circuit, directed = Circuit(planner.free, layout), planner.among_zones(ZoneTraffic(layout))
    points = map(planner.nearest_free_point, rng.uniform(0.0, FENCE[2], (40, 2)))
    first, *others = filter(circuit.holds, points)
    assert others
    assert all(directed.leads(first, each) and directed.leads(each, first) for each in others)


@pytest.mark.slow
def test_a_sound_warehouse_is_checked_without_the_whole_graph(tmp_path, monkeypatch):
    monkeypatch.delattr(ZoneGraph, "connect")
    assert len(load(warehouse(tmp_path, 7, "direction_rad")).places) == 7


@pytest.mark.slow
def test_the_places_of_a_building_share_one_index_of_its_walls(tmp_path, monkeypatch):
    shaped, shape = [], paths._shape
    monkeypatch.setattr(paths, "_shape", lambda obstacle: shaped.append(obstacle) or shape(obstacle))
    scenario = load(building(tmp_path, 16))
    assert (len(scenario.places), len(shaped)) == (16, len(scenario.obstacles))
