"""The map and ground-truth topics, and that the shipped viewer configurations subscribe to them."""

from __future__ import annotations

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import numpy as np
import pytest
import yaml
from fakes import simulation
from rclpy.node import Node
from rclpy.serialization import serialize_message
from visualization_msgs.msg import MarkerArray

from swarm_consensus.ros import scenery
from swarm_consensus.ros.executor import EventLoop
from swarm_consensus.ros.qos import LATCHED
from swarm_consensus.ros.scenery import publish_map, transforms

CONFIG = Path(__file__).parents[2] / "config"
SHOWN = {"/swarm/map", "/swarm/markers", "/swarm/moving", "/swarm/discovered_map"}


def test_late_subscriber_receives_the_map(ros: int) -> None:
    world, viewer, loop = Node("world", enable_rosout=False), Node("viewer", enable_rosout=False), EventLoop()
    publish_map(world, simulation().scenario)
    heard: list[MarkerArray] = []

    def hear(message: MarkerArray) -> None:
        heard.append(message)
        loop.end()

    viewer.create_subscription(MarkerArray, "/swarm/map", hear, LATCHED)
    viewer.create_timer(20.0, loop.end)
    loop.add(viewer)
    loop.run()
    loop.close()
    assert [marker.ns for marker in heard[0].markers] == ["ground/fence"]
    for node in (world, viewer):
        node.destroy_node()


def test_each_body_has_a_frame_in_the_world() -> None:
    truth = simulation().world.truth()
    found = transforms(["a", "b", "c"], truth, 41, 20)
    assert [one.child_frame_id for one in found] == ["a/base_link", "b/base_link", "c/base_link"]
    for one, place, turn in zip(found, truth.position, truth.orientation, strict=True):
        where, rotation = one.transform.translation, one.transform.rotation
        np.testing.assert_array_equal([where.x, where.y, where.z], place)
        np.testing.assert_array_equal([rotation.x, rotation.y, rotation.z, rotation.w], turn)
        assert (one.header.frame_id, one.header.stamp.sec, one.header.stamp.nanosec) == ("map", 2, 50_000_000)
        serialize_message(one)


def test_shipped_views_use_the_published_topics() -> None:
    rviz = yaml.safe_load((CONFIG / "swarm.rviz").read_text())["Visualization Manager"]
    assert {each["Topic"]["Value"] for each in rviz["Displays"] if "Topic" in each} == SHOWN
    assert rviz["Global Options"]["Fixed Frame"] == "map"
    layout = json.loads((CONFIG / "foxglove.json").read_text())
    panels = layout["configById"]
    assert set(panels["3D!swarm"]["topics"]) == SHOWN
    assert panels["DiagnosticSummary!swarm"]["topicToRender"] == "/diagnostics"
    assert {layout["layout"][side] for side in ("first", "second")} == set(panels)


def test_world_publishes_tf_while_subscribed_if_tf2_msgs_is_installed(monkeypatch: pytest.MonkeyPatch) -> None:
    """`tf2_msgs` has no wheel, so a stand-in shows what would be published."""
    said: list[Any] = []
    publisher = SimpleNamespace(get_subscription_count=lambda: 1, publish=said.append)
    node = SimpleNamespace(create_publisher=lambda *_: publisher)
    monkeypatch.setattr(scenery, "find_spec", lambda _: True)
    monkeypatch.setattr(scenery, "import_module", lambda _: SimpleNamespace(TFMessage=SimpleNamespace))
    world = simulation()
    world.observers.append(scenery.WorldView(cast("Node", node), world))
    world.begin()
    world.finish([None] * 3)
    _, message = said  # after the map
    assert [one.child_frame_id for one in message.transforms] == ["a/base_link", "b/base_link", "c/base_link"]
