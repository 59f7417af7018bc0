"""Which subscribers of a robot's commands count as reachable. test/dds/test_reach.py has real ones."""

from __future__ import annotations

from dataclasses import dataclass, field
from ipaddress import IPv4Address
from types import SimpleNamespace
from typing import Any

import pytest

from swarm_consensus.ros.ports import Listener
from swarm_consensus.ros.robot import driver_exposure
from swarm_consensus.ros.robot.command_watch import NAMING_S
from swarm_consensus.ros.robot.commands import UNNAMED
from swarm_consensus.ros.robot.driver_exposure import DriverExposure

LOOPBACK, ANY = IPv4Address("127.0.0.1"), IPv4Address(0)


@dataclass
class Computer:
    """The ROS graph and the sockets of one computer. GUIDs are as those of Fast DDS 2.14."""

    now: float = 0.0
    participants: list[Any] = field(default_factory=list)
    subscribers: list[Any] = field(default_factory=list)
    owners: dict[Listener, int | None] = field(default_factory=dict)  # None: the process cannot be inspected

    def start(self, name: str, pid: int, address: IPv4Address, subscribes: bool = True, hidden: bool = False) -> Any:
        number = len(self.participants)
        guid = [1, 15, 127, 1, *pid.to_bytes(2, "little"), number, *bytes(9)]
        endpoint = SimpleNamespace(node_name=name, node_namespace="/", endpoint_gid=guid)
        self.participants.append(endpoint)
        self.owners[Listener(address, 7410 + 2 * number, number)] = None if hidden else pid
        if subscribes:
            self.subscribers.append(endpoint)
        return endpoint

    def held_by(self, short_ids: set[int], sockets: set[Listener]) -> set[Listener]:
        return {each for each in sockets if self.owners[each] in short_ids}


@pytest.fixture
def computer(monkeypatch: pytest.MonkeyPatch) -> Computer:
    made = Computer()
    made.start("robot", 7, LOOPBACK, subscribes=False)
    made.start("_radio_8", 8, ANY, subscribes=False)
    monkeypatch.setattr(driver_exposure, "listeners", lambda _: set(made.owners))
    monkeypatch.setattr(driver_exposure, "_held_by", made.held_by)
    return made


@pytest.fixture
def exposure(computer: Computer) -> DriverExposure:
    node = SimpleNamespace(
        context=SimpleNamespace(get_domain_id=lambda: 0),
        get_subscriptions_info_by_topic=lambda _: computer.subscribers,
        get_publishers_info_by_topic=lambda *_, **__: computer.participants,
    )
    return DriverExposure(node, "/cmd_vel", lambda: computer.now)


@pytest.mark.parametrize("hidden", [False, True])
def test_a_driver_on_loopback_passes_beside_the_radio_and_tools(
    computer: Computer, exposure: DriverExposure, hidden: bool
) -> None:
    computer.start("base", 20, LOOPBACK, hidden=hidden)
    computer.start("_ros2cli_21", 21, ANY)
    assert exposure.fault() == ""
    computer.start("of_another_user", 22, ANY, subscribes=False, hidden=True)
    assert exposure.fault() == ""


@pytest.mark.parametrize("name", ["base", UNNAMED])
def test_a_reachable_driver_is_named(computer: Computer, exposure: DriverExposure, name: str) -> None:
    computer.start(name, 20, ANY)
    assert f"through /{name}: start it through on_board.launch.py" in exposure.fault()


@pytest.mark.parametrize("pid", [20, 7], ids=["another user", "a container, with the ID of the robot's node"])
def test_an_open_port_without_a_known_owner_counts_against_a_driver_that_cannot_be_inspected(
    computer: Computer, exposure: DriverExposure, pid: int
) -> None:
    computer.start("base", pid, ANY, hidden=True)
    assert "UDP port 7414 is open to the network, and may be that of /base" in exposure.fault()


def test_a_further_subscriber_gets_time_to_tell_its_name(computer: Computer, exposure: DriverExposure) -> None:
    computer.start("base", 20, LOOPBACK)
    assert exposure.fault() == ""
    newcomer = computer.start(UNNAMED, 21, ANY)
    assert exposure.fault() == ""
    computer.now += NAMING_S
    assert UNNAMED in exposure.fault()
    newcomer.node_name = "_ros2cli_21"
    assert exposure.fault() == ""
