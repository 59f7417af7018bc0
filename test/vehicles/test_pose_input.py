"""The poses of vrpn_mocap, and those of motion_capture_tracking 64d3af2, whose messages are stand-ins."""

from __future__ import annotations

import sys
from types import SimpleNamespace
from typing import Any

import pytest

pytest.importorskip("rclpy", reason="rclpy is not installed: pip install '.[ros]'")

from geometry_msgs.msg import Point, Pose, PoseStamped
from ros.fakes import FakeNode
from std_msgs.msg import Header

from swarm_consensus.ros.drivers.pose_input import INTERFACES, PoseInput

ARRAY = f"{INTERFACES}/msg/NamedPoseArray"


class Robot(FakeNode):
    """The node of the rigid body tb3. `offered` lists the types of the topic's publishers."""

    def __init__(self, *offered: str) -> None:
        super().__init__()
        self.offered = list(offered)
        self.taken: list[tuple[str, float]] = []
        self.input = PoseInput(self, "tb3", lambda header, pose: self.taken.append((header.frame_id, pose.position.x)))
        self.input.look()
        self.input.look()  # a change of the type takes two calls

    def resolve_topic_name(self, _: str) -> str:
        return "/poses"

    def get_publishers_info_by_topic(self, _: str) -> list[Any]:
        return [SimpleNamespace(topic_type=each) for each in self.offered]


def poses(**places: float) -> Any:
    named = [SimpleNamespace(name=name, pose=Pose(position=Point(x=x))) for name, x in places.items()]
    return SimpleNamespace(header=Header(frame_id="world"), poses=named)


@pytest.fixture(autouse=True)
def _interfaces(monkeypatch: pytest.MonkeyPatch) -> None:
    messages = SimpleNamespace(NamedPoseArray=object, NamedPoseArrayV2=object)
    monkeypatch.setitem(sys.modules, f"{INTERFACES}.msg", messages)


def test_single_poses_are_taken_from_a_client_that_starts_later() -> None:
    robot = Robot()
    assert "no pose on /poses: start the motion-capture client" in robot.input.take_trouble()
    robot.offered = ["geometry_msgs/msg/PoseStamped"]
    robot.input.look()
    robot.hear("pose", PoseStamped(header=Header(frame_id="world"), pose=Pose(position=Point(x=1.0))))
    assert robot.taken == [("world", 1.0)]
    assert robot.input.take_trouble() == ""


@pytest.mark.parametrize("kind", [ARRAY, f"{ARRAY}V2"])
def test_only_the_robots_own_entry_is_taken_and_none_while_it_is_lost(kind: str) -> None:
    robot = Robot(kind)
    for message in (poses(tb1=1.0, tb3=3.0), poses(tb1=1.0, tb30=30.0), poses(tb3=3.5)):
        robot.hear("pose", message)
    assert robot.taken == [("world", 3.0), ("world", 3.5)]


def test_body_of_another_name_is_reported() -> None:
    robot = Robot(ARRAY)
    robot.hear("pose", poses(tb03=3.0))
    assert "lack the rigid body 'tb3'; did you mean 'tb03'?" in robot.input.take_trouble()


def test_missing_message_package_and_unknown_type_are_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, f"{INTERFACES}.msg", None)
    assert f"install {INTERFACES}" in Robot(ARRAY).input.take_trouble()
    assert "it is a nav_msgs/msg/Odometry, must be" in Robot("nav_msgs/msg/Odometry").input.take_trouble()
