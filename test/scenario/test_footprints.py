"""``footprint_m`` in world files, in ``swarm check`` and in the simulators."""

from __future__ import annotations

import json
import math
import re
from dataclasses import replace
from importlib import import_module
from typing import Any

import numpy as np
import pytest
import shapely
from experiments.rectangles import AMR, BLIND, LENGTH, WIDTH, NarrowSite

from swarm_consensus.errors import InputError
from swarm_consensus.ground_station.preflight.scan_meter import ScanMeter
from swarm_consensus.run.api.simulation import Simulation
from swarm_consensus.run.gazebo.sdf import chassis_of
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.paths import free_regions
from swarm_consensus.scenario.checks.vehicles import consequences
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse


def level(layout: str, **sizes: Any) -> NarrowSite:
    site = NarrowSite(layout, **sizes)
    site.turn, site.heading = 1.0, 0.0
    return site


def parsed(world: dict[str, Any]) -> Scenario:
    return parse(json.dumps(world), "site")


def leads(site: NarrowSite, goal: complex) -> bool:
    scenario = parsed(site.world(BLIND))
    ends = shapely.MultiPoint([site.placed(site.start), site.placed(goal)])
    return any(part.covers(ends) for part in free_regions(scenario, model_of(scenario, "amr")))


@pytest.mark.parametrize(
    ("change", "sentence"),
    [
        ({"radius_m": 0.5}, "vehicles.amr has both footprint_m and radius_m"),
        ({"kind": "multirotor"}, "footprint_m is given, but only a rover can be rectangular"),
        ({"footprint_m": [890, 580]}, "footprint_m[0] is 890"),
        ({"footprint_m": [0.89]}, "vehicles.amr.footprint_m"),
        ({"localisation_m": [0.01, 0]}, "set vehicles.amr.localisation_m to [0.03, 0]"),
    ],
)
def test_a_wrong_rectangle_is_refused(change: dict[str, Any], sentence: str) -> None:
    with pytest.raises(InputError, match=re.escape(sentence)):
        parsed(level("door").world(BLIND | change))


@pytest.mark.parametrize(
    ("vehicle", "sentence"),
    [
        (BLIND, "must be 0.83 m wide and straight"),  # 0.58 + 2 (0.03 + 0.02 * 0.53 + 0.01 + 0.03 + 0.04)
        (AMR, "must be 0.88 m wide and straight"),  # 0.057 for the scan instead of 0.03 for noise
        (BLIND | {"localisation_m": None}, "at a position error of 0.05 m"),
        (BLIND | {"scanner": {"like": "velodyne_vlp16"}}, "its bounding circle counts"),
    ],
)
def test_check_states_the_width(vehicle: dict[str, Any], sentence: str) -> None:
    assert sentence in " ".join(consequences(parsed(level("door").world(vehicle))))


@pytest.mark.parametrize("layout", ["door", "aisle", "beside a wall", "from a corridor"])
@pytest.mark.parametrize(("width", "passes"), [(0.81, False), (0.83, True)])
def test_a_straight_passage_is_offered_from_the_stated_width(layout: str, width: float, passes: bool) -> None:
    site = NarrowSite(layout, 3, width)
    assert leads(site, site.route[0]) == passes


@pytest.mark.parametrize(
    ("width", "onward", "passes"), [(0.9, 0.9, False), (1.1, 1.1, False), (0.9, 1.3, False), (1.3, 1.3, True)]
)
def test_a_bend_is_offered_only_with_room_to_turn(width: float, onward: float, passes: bool) -> None:
    site = NarrowSite("bend", 3, width, onward=onward)
    assert leads(site, site.route[0]) == passes


def test_no_path_turns_where_two_narrow_aisles_cross() -> None:
    site = level("aisle")
    site.boxes = [(x, y, x + 1.55, y + 1.05) for x in (0.0, 2.45) for y in (0.45, -1.5)]
    site.boxes += [(x, y, x + 0.1, y + 3.0) for x in (0.0, 3.9) for y in (1.2, -4.2)]
    assert leads(site, 6.0)
    assert not leads(site, 2.0 + 3.0j)


def test_a_dead_end_is_offered_as_far_as_the_front_fits_and_without_a_heading() -> None:
    site = level("dead end")
    assert leads(site, 2.2)
    assert not leads(site, 2.42)  # the end is at 2.9 m
    shelf = {"name": "shelf", "at_m": [2.0, 0.0]}
    parsed(site.world(BLIND) | {"places": [shelf]})
    with pytest.raises(InputError, match=r"places\[0\].heading_rad is given, but the rover cannot turn"):
        parsed(site.world(BLIND) | {"places": [shelf | {"heading_rad": 1.57}]})


@pytest.mark.parametrize("name", ["kinematic.KinematicWorld", "bullet.BulletWorld", "mujoco_world.MujocoWorld"])
def test_a_simulated_rover_touches_an_aisle_when_its_corner_does(name: str) -> None:
    module, kind = name.split(".")
    pytest.importorskip({"bullet": "pybullet", "mujoco_world": "mujoco"}.get(module, "numpy"))
    scenario = parsed(level("aisle").world(BLIND))
    (robot,) = place(scenario, np.random.default_rng(0))
    robots = [replace(robot, position=np.array((1.5, 0.0, robot.position[2])))]
    world = getattr(import_module(f"swarm_consensus.simulation.physics.{module}"), kind)(scenario, robots)
    for _ in range(40):
        if not world.contacts:
            world.step(np.array([[0.0, 0.0, 0.0, 0.2]]))
    heading = 2.0 * math.asin(world.truth().orientation[0, 2])
    world.close()
    assert world.contacts
    assert LENGTH * math.sin(heading) + WIDTH * math.cos(heading) == pytest.approx(0.9, abs=0.02)


def test_a_scanner_sees_the_side_of_a_rectangle_and_a_person_passes_it() -> None:
    site = level("door")
    world = site.world(AMR) | {"robots": [site.robot("a", -3 - 1j), site.robot("b", -3 + 1j)], "duration_s": 1}
    # their sides pass the centre of b at 0.4 m and 0.2 m
    people = [{"path_m": [[-3.8, y], [-2.8, y]], "times_s": [0, 1]} for y in (1.6, 1.4)]
    with Simulation(world | {"mission": {"behaviour": "wait"}, "pedestrians": people}) as simulation:
        metrics = simulation.run().metrics
        assert simulation.state.scans[0][0].ranges[270] == pytest.approx(2.0 - 0.5 * WIDTH, abs=0.03)
    assert metrics["pedestrian_contacts"] == 1


def test_the_footprint_survives_the_option_vehicle_and_the_export_to_gazebo() -> None:
    world = level("door").world(BLIND)
    world["robots"][0]["vehicle"] = "outdoor_rover"
    with Simulation(world, vehicle="amr") as simulation:
        model = model_of(simulation.scenario, simulation.scenario.robots[0].vehicle)
    assert chassis_of(model).hull[:2] == model.footprint == (LENGTH, WIDTH)


@pytest.mark.parametrize(("beside", "is_own"), [(0.45, False), (0.2, True)])
def test_preflight_does_not_take_a_door_jamb_for_the_robot_itself(beside: float, is_own: bool) -> None:
    meter, ranges = ScanMeter(ScannerModel(), 0.53, (0.89, 0.58)), np.full(360, 5.0)
    ranges[85:96] = beside
    for time in (0.0, 0.1, 0.2):
        meter.arrived(time, time)
        meter.take(time, Scan(0, time, ranges, (0.0, 0.0, 0.1), 0.0, -math.pi, math.tau / 360, 0.05, 12.0), (0.0, 0.0))
    assert bool(meter.measured(0.2).body) == is_own


CORNERS = [[0.445, 0.29], [0.445, -0.29], [-0.3, -0.29], [-0.3, 0.29]]


@pytest.mark.parametrize("given", [CORNERS, json.dumps(CORNERS)], ids=["list", "text"])
def test_the_corners_of_a_nav2_footprint_become_the_rectangle_about_the_axle(given: Any) -> None:
    assert model_of(parsed(level("door").world(AMR | {"footprint_m": given})), "amr").footprint == (LENGTH, WIDTH)


@pytest.mark.parametrize("given", [CORNERS[:2], [*CORNERS, [1, "x"]], [*CORNERS, 1], "[[1, 2], [3]]"])
def test_a_faulty_list_of_corners_is_refused_once(given: Any) -> None:
    with pytest.raises(InputError, match="or 3 to 1000 corners") as refusal:
        parsed(level("door").world(AMR | {"footprint_m": given}))
    assert str(refusal.value).count("footprint_m") == 1
