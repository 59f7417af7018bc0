"""What the robot knows of Nav2 without ROS: conflicting parameters, and the option ``navigation``."""

from __future__ import annotations

import json

import pytest
from experiments.nav2_site import nav2_site
from nav2_runs import SiteRun

from swarm_consensus.errors import SwarmError
from swarm_consensus.ground_station.fleet.folders import make
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.ground_station.preflight.checks import CHECKS
from swarm_consensus.ground_station.preflight.readiness import Nav2Stats, Readiness
from swarm_consensus.rovers.nav2.parameters import is_read, parameter_problems

# From nav2_params.yaml of nav2_bringup 1.3.13
CONTROLLER = {
    "controller_frequency": 20.0,
    "controller_plugins": ["FollowPath"],
    "goal_checker_plugins": ["general_goal_checker"],
    "progress_checker_plugins": ["progress_checker"],
    "progress_checker.required_movement_radius": 0.5,
    "progress_checker.movement_time_allowance": 10.0,
    "general_goal_checker.xy_goal_tolerance": 0.25,
    "FollowPath.vx_max": 0.5,
    "FollowPath.wz_max": 1.9,
    "FollowPath.motion_model": "DiffDrive",
    "enable_stamped_cmd_vel": False,
}
DOCKING = {
    "dock_backwards": False,
    "simple_charging_dock.docking_threshold": 0.05,
    "simple_charging_dock.staging_x_offset": -0.7,
    "controller.v_linear_max": 0.15,
}


@pytest.fixture(scope="module")
def config():
    return SiteRun().agent.config


def test_nav2s_default_parameters_and_those_of_unused_plugins_do_not_conflict(config):
    assert not parameter_problems(config, CONTROLLER | {"Fast.vx_max": 2.0}, DOCKING)
    assert all(map(is_read, CONTROLLER | DOCKING))


@pytest.mark.parametrize(
    ("server", "name", "value", "repair"),
    [
        (0, "FollowPath.vx_max", 1.0, "must be at most 0.7"),
        (0, "FollowPath.wz_max", 2.5, "must be at most 1.9"),
        (0, "FollowPath.motion_model", "Omni", "must be DiffDrive"),
        (0, "FollowPath.max_vel_y", 0.2, "no sideways motion"),
        (0, "controller_frequency", 2.0, "must be at least 4"),
        (0, "general_goal_checker.xy_goal_tolerance", 1.0, "must be at most 0.5"),
        (0, "progress_checker.movement_time_allowance", 2.0, "must be at least 4"),  # 0.5 m at 0.27 m/s, and a turn
        (0, "speed_limit_topic", "limits", "must be 'speed_limit'"),
        (1, "controller.v_linear_max", 0.3, "must be at most 0.285"),
        (1, "simple_charging_dock.docking_threshold", 0.3, "must be at most 0.12"),
        (1, "simple_charging_dock.staging_x_offset", -1.5, "lengthen its approach_m"),
        (1, "dock_backwards", True, "the place west_1 has backwards: false"),
        (1, "enable_stamped_cmd_vel", True, "set the same on all its nodes"),
    ],
)
def test_a_parameter_that_would_fight_the_shield_is_named(config, server, name, value, repair):
    parameters = [dict(CONTROLLER), dict(DOCKING)]
    parameters[server][name] = value
    (problem,) = parameter_problems(config, *parameters)
    assert name in problem
    assert repair in problem
    assert is_read(name)


def test_preflight_fails_without_nav2_and_warns_of_its_parameters(config):
    measured = Readiness("r0", "", "", "", nav2=Nav2Stats("no server", ("too fast",)))
    found = [(each.text, each.red) for each in CHECKS["vehicle"](measured, config)]
    assert found == [("no server", True), ("too fast", False)]


def made(folder, world, *arguments):
    (folder / "site.yaml").write_text(json.dumps(world))
    return make(str(folder / "site.yaml"), folder / "fleet", Starting(arguments))


def test_fleet_make_passes_the_option_on_and_says_if_no_robot_would_use_a_docking_controller(tmp_path):
    assert any("dock by themselves: give navigation:=nav2" in each for each in made(tmp_path, nav2_site(0)).warnings)
    assert not any("dock by themselves" in each for each in made(tmp_path, nav2_site(0), "navigation:=nav2").warnings)
    assert "navigation:=nav2" in (tmp_path / "fleet/r1/start").read_text()


@pytest.mark.parametrize(
    ("value", "text"), [("nav2", "drives only rovers, but drone is none"), ("Nav2", "must be own or nav2")]
)
def test_fleet_make_refuses_a_drone_and_an_unknown_value(tmp_path, value, text):
    drone = {"name": "drone", "vehicle": "multirotor", "position_m": [-3, 0, 2]}
    world = nav2_site(0, places=[], zones=[], obstacles=[], control={}, altitude_m=[1, 4]) | {"robots": [drone]}
    with pytest.raises(SwarmError, match=text):
        made(tmp_path, world, f"navigation:={value}")
    assert not (tmp_path / "fleet").exists()
