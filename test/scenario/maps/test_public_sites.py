"""Runs on the unchanged sample sites of Open-RMF and Nav2.

``SWARM_SITES`` names a folder with ``rmf/office`` from rmf_demos_maps/maps, and ``nav2`` from nav2_bringup/maps.
"""

from __future__ import annotations

import math
import os
from pathlib import Path

import numpy as np
import pytest
import shapely
import yaml
from engines import BULLET, MUJOCO
from PIL import Image

from swarm_consensus import Simulation
from swarm_consensus.scenario.reading.loading import parse

SITES = Path(os.environ.get("SWARM_SITES", "")).absolute()
pytestmark = [pytest.mark.release, pytest.mark.skipif("SWARM_SITES" not in os.environ, reason="SWARM_SITES is not set")]

OFFICE = f"""\
file_version: 1
name: office
map: {SITES}/rmf/office/office.building.yaml
radio: {{range_m: 40, loss: 0.1}}
control: {{rate_hz: 10, redundancy: 0}}
agreement: {{}}
robots:
  - {{name: a, vehicle: turtlebot, position_m: [10.4, -5.6]}}
  - {{name: b, vehicle: turtlebot, position_m: [20.4, -5.3]}}
  - {{name: c, vehicle: turtlebot, position_m: [6.5, -3.2]}}
mission: {{behaviour: tasks}}
expect: {{contacts: 0, inside_fence: true}}
duration_s: 3600
"""
SPEED = 1.0  # m/s
DEPOT = f"""\
file_version: 1
name: depot
map:
  file: {SITES}/nav2/depot.yaml
  keep_out: [{SITES}/nav2/depot_keepout.yaml]
  speed_mask: {SITES}/nav2/depot_speed.yaml
radio: {{range_m: 40, loss: 0.1}}
control: {{redundancy: 0}}
robots:
  - {{name: a, vehicle: jackal, position_m: [10, 10], speed_m_s: {SPEED}}}
  - {{name: b, vehicle: jackal, position_m: [10, 2], speed_m_s: {SPEED}}}
  - {{name: c, vehicle: jackal, position_m: [10, 6.9], speed_m_s: {SPEED}}}
external: {{takeover: [c]}}
mission:
  behaviour: go_to
  repeat: true
  routes_m: {{a: [[19.1, 11], [10, 10]], b: [[16.5, 4.3], [10, 2]], c: [[17, 6.9], [10, 6.9]]}}
expect: {{contacts: 0, inside_fence: true}}
duration_s: 120
"""


def test_three_robots_make_thirty_deliveries_through_the_doors_of_the_office() -> None:
    assert len(OFFICE.splitlines()) <= 20
    scenario = parse(OFFICE, "office")
    doors = {zone.name: shapely.Polygon(zone.polygon_m) for zone in scenario.zones if zone.door}
    sources, rooms = ("pantry", "supplies", "lounge", "patrol_B", "patrol_D2"), ("coe", "hardware_2")
    passed = set()
    with Simulation(scenario) as simulation:
        for number in range(30):  # each ends behind a door
            stops = [{"place": sources[number % 5], "action": "load"}, {"place": rooms[number % 2], "action": "unload"}]
            simulation.submit({"name": f"order_{number}", "stops": stops})
        while not simulation.done and any(row.state != "done" for row in simulation.tasks()):
            x, y, _ = simulation.step().positions.T
            passed |= {name for name, door in doors.items() if shapely.contains_xy(door, x, y).any()}
        states, verdict = [row.state for row in simulation.tasks()], simulation.verdict()
        assert states == ["done"] * 30, [status.text for status in simulation.state.status]
    assert [each for each in verdict.expectations if not each.held] == []
    assert passed >= {"coe_door", "hardware_door"}


def test_a_robot_delivers_in_the_offices_lidar_map_with_the_places_and_doors_of_its_building(tmp_path) -> None:
    office = SITES / "rmf" / "office"
    (tmp_path / "scan.yaml").write_text(f"image: {office}/office_scan.png\nresolution: 0.05\norigin: [-7.5, -12.25, 0]")
    given = {"file": str(tmp_path / "scan.yaml"), "building": str(office / "office.building.yaml"), "tolerance_m": 0.03}
    stops = [{"place": "patrol_A1", "action": "load"}, {"place": "coe", "action": "unload"}]
    robots = [{"name": "a", "vehicle": "turtlebot", "position_m": [-1.3, -4]}]
    world = yaml.safe_load(OFFICE) | {"map": given, "robots": robots, "tasks": [{"name": "order", "stops": stops}]}
    with Simulation(world | {"duration_s": 120}) as simulation:
        notes = "\n".join(simulation.scenario.included_map.notes)
        while not simulation.done and [row.state for row in simulation.tasks()] != ["done"]:
            simulation.step()
        assert [row.state for row in simulation.tasks()] == ["done"], simulation.state.status[0].text
        assert simulation.verdict().metrics["zones"]["entries"]["coe_door"] == 1
    assert "99 % of the building's walls" in notes


def highest_speeds(world: dict, physics: str) -> list[dict[int, float]]:
    """Return each robot's highest true speed by the value of the mask's cell. The last one is driven at full stick."""
    cells = np.rint(100.0 * (1.0 - np.asarray(Image.open(SITES / "nav2" / "depot_speed.pgm"))[::-1] / 255.0))
    targets = [(17.0, 6.9), (15.8, 7.0), (15.8, 10.0), (10.0, 6.9)]
    highest: list[dict[int, float]] = [{}, {}, {}]
    with Simulation(world, physics=physics) as simulation:
        while not simulation.done:
            east, north = targets[0] - simulation.state.positions[2, :2]
            targets = targets[1:] + targets[:1] if math.hypot(east, north) < 0.2 else targets
            turn = math.remainder(math.atan2(north, east) - simulation.state.headings[2], math.tau)
            state = simulation.step(commands={"c": [SPEED * (abs(turn) < 0.3), 0.0, 0.0, 2.0 * turn]})
            for seen, (x, y, _), velocity in zip(highest, state.positions, state.velocities, strict=True):
                value = int(cells[int(y / 0.05), int(x / 0.05)])
                seen[value] = max(seen.get(value, 0.0), math.hypot(*velocity[:2]))
        assert simulation.verdict().held
    return highest


@pytest.mark.parametrize("physics", ["kinematic", BULLET, MUJOCO])
def test_no_robot_exceeds_a_limit_of_the_depots_mask(physics: str) -> None:
    one, two, driven = highest_speeds(yaml.safe_load(DEPOT), physics)
    assert driven.keys() & (one.keys() | two.keys()) >= {25, 50}
    for seen in (one, two, driven):
        assert seen.pop(0) > 0.9 * SPEED
        assert all(speed <= SPEED * (100 - value) / 100 for value, speed in seen.items()), seen


def test_without_the_mask_the_joystick_exceeds_its_limits() -> None:
    world = yaml.safe_load(DEPOT) | {"duration_s": 15}
    del world["map"]["speed_mask"]
    assert highest_speeds(world, "kinematic")[2][50] > 0.9 * SPEED
