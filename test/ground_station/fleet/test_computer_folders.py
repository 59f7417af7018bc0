"""A computer gets a fleet folder like a robot's, without what concerns a vehicle."""

from __future__ import annotations

import json
import time
from pathlib import Path

import numpy as np
import pytest
from office_site import office_site

from swarm_consensus.cli import main
from swarm_consensus.ground_station.fleet.changes import add
from swarm_consensus.ground_station.fleet.check import check
from swarm_consensus.ground_station.fleet.folders import make
from swarm_consensus.ground_station.fleet.starter import Starting, gateway_script
from swarm_consensus.ground_station.fleet.together import launches
from swarm_consensus.ground_station.preflight.checks import problems, reason_to_wait
from swarm_consensus.ground_station.preflight.readiness import Readiness
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.life.local_orders import may_rejoin
from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.ros.robot.robot_parameters import RobotParameters, load_agent
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import placed_roster


@pytest.fixture
def world(tmp_path: Path) -> str:
    (tmp_path / "site.yaml").write_text(json.dumps(office_site(control={"starts": "anywhere"})))
    return str(tmp_path / "site.yaml")


def test_the_start_script_of_a_computer_has_the_link_and_no_vehicle(world: str, tmp_path: Path, capsys) -> None:
    fleet = tmp_path / "fleet"
    assert main(["fleet", "make", world, "link:=udp", "base:=clearpath", "odom:=/o{number}", "--out", str(fleet)]) == 0
    assert f"{fleet / 'office'}: computer" in capsys.readouterr().out
    assert check(fleet, int(time.time()))["office"] == []
    assert 'rejoin:=$rejoin link:=udp "$@"' in (fleet / "office" / "start").read_text()
    assert (fleet / "cart_1" / "keys" / "office.pub").exists()
    odometry = {each.arguments["robot"]: each.arguments.get("odom") for each in launches(fleet)}
    assert odometry == {"cart_1": "/o1", "cart_2": "/o2", "office": None}


@pytest.mark.parametrize(("peers", "warns"), [("multicast", False), ("10.0.0.1,10.0.0.2", True)])
def test_a_list_of_addresses_rules_out_a_gateway_beside_it(world: str, tmp_path: Path, peers: str, warns: bool) -> None:
    made = make(world, tmp_path / "fleet", Starting(("link:=udp", f"peers:={peers}")))
    assert any("run the gateway" in each for each in made.warnings) == warns


def test_the_gateway_script_carries_the_link_to_the_computer_that_it_is_copied_to() -> None:
    script = gateway_script("ada", Starting(("link:=udp", "peers:=broadcast", "interface:=wlan0")))
    assert '--operator ada --link udp --peers broadcast "$@"' in script


def test_preflight_asks_a_computer_for_its_disk_but_for_no_odometry() -> None:
    scenario = parse_values(office_site())
    robot, _, config = agent_configs(scenario, placed_roster(scenario))
    assert any("from the computer office" in each.text for each in problems(Readiness("cart_1", "", "", ""), robot))
    assert problems(Readiness("office", "", "", "", free=1e9, store=0.01), config) == []
    assert "not writable" in reason_to_wait(Readiness("office", "", "", ""), config)


def test_a_computer_that_has_run_restarts_with_rejoin() -> None:
    scenario, disk = parse_values(office_site()), MemoryDisk()
    assert not may_rejoin(disk, asked=False)
    Agent(agent_configs(scenario, placed_roster(scenario))[2], disk=disk).tick(TickInput(0, None, ()))
    assert may_rejoin(disk, asked=True)


@pytest.mark.slow
def test_an_added_robot_follows_the_computer_in_the_roster_and_is_admitted(world: str, tmp_path: Path) -> None:
    fleet = tmp_path / "fleet"
    make(world, fleet, Starting())

    def boot(name: str):
        folder = fleet / name
        return load_agent(RobotParameters(folder / "world.yaml", name, "lockstep", keys=folder / "keys"))

    agents = [boot(name) for name in ("cart_1", "cart_2", "office")]
    add(fleet, "cart_3", "cart")
    agents.append(boot("cart_3"))
    frames, level, still = [], np.array([0.0, 0.0, 0.0, 1.0]), np.zeros(3)
    for tick in range(100):
        poses = [
            Odometry(tick, np.array([2.0 * row, 0.001 * (tick % 2), 0.1]), level, still, still) for row in range(4)
        ]
        poses[2] = None
        outputs = [each.tick(TickInput(tick, pose, tuple(frames))) for each, pose in zip(agents, poses, strict=True)]
        frames = [output.frame for output in outputs if output.frame]
        if agents[3].parts.admission.out:
            break
    assert agents[3].parts.admission.out
    assert {agent.names for agent in agents} == {("cart_1", "cart_2", "office", "cart_3")}
    for agent in agents:
        agent.close()
