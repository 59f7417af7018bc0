"""An obstacle without a height reaches above every flight."""

import json
import math

import pytest
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.evaluation.ground_map import ground_of
from swarm_consensus.scenario.fingerprint import fingerprint_of
from swarm_consensus.scenario.ground import wall_height
from swarm_consensus.scenario.placement import placed_roster, prisms, solids
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.systems.site_updates.content import pack_site, read_site, site_of

HOUSE = {"polygon_m": [[-1, -1], [1, -1], [1, 1], [-1, 1]]}
DRONE = {"name": "drone", "vehicle": "multirotor", "position_m": [-2.5, 0, 5]}
ROVER = {"name": "rover", "vehicle": "rover", "position_m": [-2.5, 0]}


def world(robot=DRONE, **house):
    keys = {"bounds_m": [[-6, -6], [6, 6]], "altitude_m": [1, 8], "duration_s": 3, "obstacles": [HOUSE | house]}
    return small_world(robots=[robot], mission={"behaviour": "go_to", "goal_m": [2.5, 0]}, expect={}, **keys)


def scenario(robot=DRONE, **house):
    return parse(json.dumps(world(robot, **house)), "site")


def digest(found):
    return fingerprint_of(found, placed_roster(found)).digest


def test_robots_and_their_radio_take_it_for_higher_than_the_altitude_band():
    assert prisms(scenario())[0].height == math.inf
    assert solids(scenario())[0].height > 8
    assert parse(dump(scenario()), "copy") == scenario()


@pytest.mark.slow
@pytest.mark.parametrize(("house", "crosses"), [({}, False), ({"height_m": 3}, True)])
def test_drone_crosses_only_an_obstacle_with_a_height(house, crosses):
    simulation = sc.Simulation(world(**house))
    assert simulation.run().held
    assert (abs(simulation.series()["path"][:, 0, :2]) < 1).all(axis=1).any() == crosses


@pytest.mark.slow
@pytest.mark.parametrize("physics", ["kinematic", "pybullet", "mujoco"])
def test_drone_hits_one_that_is_not_on_its_map_and_so_fails_the_run(physics):
    if physics != "kinematic":
        pytest.importorskip(physics)
    with sc.Simulation(world(known=False), physics=physics) as simulation:
        verdict = simulation.run()
    assert [each.name for each in verdict.expectations if not each.held][:1] == ["contacts"]


def test_it_is_drawn_up_to_the_ceiling():
    assert 8 < wall_height(scenario()) < 9
    assert ground_of(scenario()) == ground_of(scenario(height_m=wall_height(scenario())))
    assert ground_of(scenario(ROVER)) == ground_of(scenario(ROVER, height_m=3))


def test_drones_tell_it_from_a_low_obstacle_and_rovers_keep_their_fingerprint():
    assert digest(scenario()) != digest(scenario(height_m=3))
    assert digest(scenario(ROVER)) == digest(scenario(ROVER, height_m=3))


@pytest.mark.parametrize("house", [{}, {"height_m": 3}, {"height_m": 2}])
def test_a_site_update_keeps_the_height_or_its_lack(house):
    site = site_of(scenario(**house))
    assert read_site(pack_site(site)) == site
