"""The speed limit of real vehicles whose deceleration the world file does not state."""

from __future__ import annotations

import math
from dataclasses import replace
from pathlib import Path

import numpy as np
import pytest
from cart import Cart

from swarm_consensus.flight_record.folder import RecordFolder
from swarm_consensus.flight_record.reader import read_sessions
from swarm_consensus.flight_record.recorded_agent import RecordedAgent
from swarm_consensus.flight_record.recorder import FlightRecorder
from swarm_consensus.flight_record.replay import replay
from swarm_consensus.ground_station.fleet.folders import make
from swarm_consensus.ground_station.fleet.starter import Starting
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import ControllerReport, ExternalInput, VelocityCommand
from swarm_consensus.ros.robot.robot_parameters import RobotParameters, load_agent
from swarm_consensus.scenario.assumed_brakes import WEAKEST_BRAKING, on_hardware, speed_limit
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import placed_roster
from swarm_consensus.scenario.reading.loading import parse

LOADED = "kind: rover, radius_m: 0.4, speed_m_s: 1.5"
WALL = 5.0  # m
FORWARD = VelocityCommand(np.array([1.5, 0.0, 0.0]), 0.0)
DRIVERS = {
    "behaviour": ("go_to, goal_m: [4.3, 0]", None),
    "joystick": ("external", ExternalInput(command=FORWARD)),
    "nav2": ("go_to, goal_m: [4.3, 0]", ExternalInput(controller=ControllerReport(FORWARD))),
}


def world(vehicle: str, mission: str = "wait", others: str = "") -> str:
    return f"""
file_version: 1
name: site
bounds_m: [[-9, -9], [9, 9]]
altitude_m: [0.5, 9]
obstacles: [{{polygon_m: [[{WALL}, -5], [6, -5], [6, 5], [{WALL}, 5]]}}]
vehicles: {{cart: {{{vehicle}}}}}
robots: [{{name: bot, vehicle: cart, position_m: [0, 0{", 3" * ("multirotor" in vehicle)}]}}{others}]
radio: {{range_m: 40}}
mission: {{behaviour: {mission}}}
duration_s: 30
"""


def real(text: str, index: int = 0) -> AgentConfig:
    scenario = parse(text, "site")
    robots = placed_roster(scenario)
    return on_hardware(agent_configs(scenario, robots)[index], scenario, robots, None)


@pytest.mark.parametrize(
    ("vehicle", "limit"),
    [
        ("kind: rover, radius_m: 0.2, speed_m_s: 0.4", 0.29),  # v^2 / 2 (1 / 0.3 - 1) = 0.1
        (LOADED, 0.46),  # = 0.25
        ("kind: rover, footprint_m: [0.9, 0.6], speed_m_s: 1", 0.24),  # = 0.05 + 0.02 * 0.54 + 0.01
        ("kind: rover, like: rover", 0.16),  # 0.2 v + v^2 / 0.6 = 0.08
        ("kind: multirotor, radius_m: 0.4, speed_m_s: 3", 1.23),  # v^2 / 2 (1 - 1 / 2.9) = 0.5
        ("kind: multirotor, like: multirotor", 0.29),  # 0.53 v + v^2 / 2 = 0.2
        ("kind: rover, like: jackal, speed_m_s: 1.5", 1.0),
        ("kind: rover, like: turtlebot, radius_m: 0.3", math.inf),
        (f"{LOADED}, braking_m_s2: 0.4", math.inf),
    ],
)
def test_only_assumed_brakes_limit_the_speed(vehicle: str, limit: float) -> None:
    assert speed_limit(parse(world(vehicle), "site"), "cart") == pytest.approx(limit)


@pytest.mark.parametrize("driver", DRIVERS)
def test_a_cart_with_the_weakest_brakes_stays_clear_of_a_wall(driver: str) -> None:
    mission, external = DRIVERS[driver]
    cart = Cart(Agent(real(world(LOADED, mission))), WEAKEST_BRAKING["rover"])
    cart.external = external
    assert not cart.run(14.0, lambda: cart.position.real + 0.4 >= WALL)
    assert cart.position.real > 3.8
    assert 0.4 < cart.fastest <= 1.3 * 0.46  # the tracking controller may catch up


@pytest.mark.slow
@pytest.mark.parametrize("gap", [0.4, 0.6, 0.8, 1.0])
def test_so_it_does_if_its_node_dies_on_the_way(gap: float) -> None:
    cart = Cart(Agent(real(world(LOADED, "external"))), WEAKEST_BRAKING["rover"])
    cart.external = ExternalInput(command=FORWARD)
    assert cart.run(14.0, lambda: cart.position.real + 0.4 >= WALL - gap)
    cart.is_driven = False
    assert not cart.run(4.0, lambda: cart.position.real + 0.4 >= WALL)


def test_robots_plan_with_the_limit_of_another_but_do_not_rely_on_it() -> None:
    text = world(LOADED, others=", {name: other, vehicle: jackal, position_m: [0, 3]}")
    slow, other = real(text), real(text, 1)
    assert [peer.speed for peer in slow.roster] == pytest.approx([0.46, 1.0])
    assert [peer.speed for peer in other.roster] == [1.5, 1.0]
    assert slow.planned_speeds == other.planned_speeds == pytest.approx((0.46, 1.0))
    assert slow.task.cruise == other.task.cruise == pytest.approx(0.46)
    slow, other = (replace(each, max_age=60) for each in (slow, other))
    assert slow.linked_travel(0) == other.linked_travel(0)


@pytest.mark.parametrize(
    ("version", "seal", "speed", "words"),
    [(4, "identity", 0.46, "it keeps to 0.46 m/s"), (3, "identity", 1.5, "would be safer"), (4, "simulated", 1.5, "")],
)
def test_a_real_robot_of_a_new_fleet_keeps_the_limit_and_says_so(
    tmp_path: Path, version: int, seal: str, speed: float, words: str
) -> None:
    (tmp_path / "site.yaml").write_text(world(LOADED))
    made = make(str(tmp_path / "site.yaml"), tmp_path / "fleet", Starting())
    assert "0.46 m/s instead of 1.5; measure them with 'swarm calibrate', or state" in "".join(made.warnings)
    own = tmp_path / "fleet" / "bot"
    (own / "fleet.json").write_text(f'{{"version": {version}}}')
    agent = load_agent(RobotParameters(own / "world.yaml", "bot", seal=seal, keys=own / "keys"))
    agent.close()
    assert agent.config.roster[0].speed == pytest.approx(speed)
    assert words in agent.config.speed_warning
    assert bool(words) == bool(agent.config.speed_warning)


def test_the_record_of_a_limited_robot_with_a_reported_error_replays(tmp_path: Path) -> None:
    text = world(LOADED, "consensus, goal_m: [4.3, 0]")
    cart = Cart(RecordedAgent(real(text), sink=FlightRecorder(RecordFolder(tmp_path, 10**8)), world=text))
    cart.deviation = 1.1
    cart.run(8.0)
    cart.agent.close()
    result = replay(read_sessions(tmp_path)[0][0])
    assert cart.travelled > 1.0
    assert (result.ticks, result.difference, result.frames) == (160, "", "")
