"""The DDS security policy must allow everything that each node does, or the node would not start."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import cast
from xml.etree import ElementTree as ET

import pytest
from fakes import orders
from rclpy.node import Node

from swarm_consensus.robot.agent import Agent
from swarm_consensus.ros.robot.preflight_probe import PreflightProbe
from swarm_consensus.ros.robot.robot_node import RobotNode
from swarm_consensus.ros.robot.robot_parameters import RobotParameters
from swarm_consensus.ros.station.preflight import PreflightNode
from swarm_consensus.ros.station.queries import QueryNode
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.systems.shared_log.live import Call

POLICY = Path(__file__).parents[2] / "config" / "security" / "policy.xml"
AIR = {"/scout/tx": "/swarm/air", "/scout/rx": "/swarm/air"}  # as on hardware


def allowed(profile: ET.Element, what: str, way: str) -> set[str]:
    """Return the full names of the topics or services that a node may use in one role."""
    namespace = "/" + profile.attrib["ns"].strip("/")
    own = f"{namespace.rstrip('/')}/{profile.attrib['node']}"
    texts = [each.text or "" for rule in profile.iter(what) if way in rule.attrib for each in rule]
    return {
        text.replace("~", own, 1) if text[0] == "~" else text if text[0] == "/" else f"{namespace}/{text}"
        for text in texts
    }


@pytest.fixture(params=["robot", "asker", "preflight"])
def node(ros: int, request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Node]:
    if request.param == "robot":
        config = orders()
        config = replace(config, roster=(replace(config.roster[0], sees=True),))
        agent = Agent(replace(config, vehicle=replace(config.vehicle, scanners=(ScannerModel(), ScannerModel()))))
        made: Node = RobotNode(agent, "clock", namespace="scout")
        (tmp_path / "world.yaml").touch()
        PreflightProbe(made, agent, RobotParameters(tmp_path / "world.yaml", "scout"))
    elif request.param == "preflight":
        made = PreflightNode(["scout"], 1.0, lambda: None)
    else:
        call = SimpleNamespace(asker=None, robot="scout")
        made = QueryNode(cast("Call", call), 1.0, lambda: None)
    yield made
    made.destroy_node()


def test_policy_allows_every_topic_and_service_of_each_node(node: Node) -> None:
    named = (node.get_name(), node.get_namespace())
    (profile,) = (each for each in ET.parse(POLICY).iter("profile") if each.attrib["node"] == node.get_name())
    for what, way, found in (
        ("topics", "publish", node.get_publisher_names_and_types_by_node(*named)),
        ("topics", "subscribe", node.get_subscriber_names_and_types_by_node(*named)),
        ("services", "reply", node.get_service_names_and_types_by_node(*named)),
    ):
        names = {AIR.get(name, name) for name, _ in found}
        assert names <= allowed(profile, what, way), (what, way)
    assert f"{named[1].rstrip('/')}/{named[0]}/get_type_description" in allowed(profile, "services", "reply")
