"""Odometry and tf on their way into a tick: fresh transforms, the world frame and the body frame.

The localisers copy nav2_amcl and slam_toolbox, which stamp a transform with the last scan's stamp plus a tolerance.
AMCL publishes once per scan, and slam_toolbox on a timer, also after its scans have ended.
"""

from __future__ import annotations

import math
import sys
from collections.abc import Callable
from functools import partial
from itertools import pairwise
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest
from fakes import RATE, FakeClock, FakeNode, orders
from geometry_msgs.msg import TransformStamped
from nav_msgs.msg import Odometry
from rclpy.serialization import serialize_message
from scan_rig import START, stamped
from scipy.spatial.transform import Rotation

from swarm_consensus.ground_station.preflight.checks import problems
from swarm_consensus.ground_station.preflight.readiness import OdometryStats, Readiness, decode, encode
from swarm_consensus.ground_station.preflight.report import check_list, page
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import TickInput, VelocityCommand
from swarm_consensus.ros.conversions import command_from_ros
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.robot import tf
from swarm_consensus.ros.robot.frames import DISCOVERY_S, FrameNames, RobotFrames
from swarm_consensus.ros.robot.inputs import DriverSettings, FromClock
from swarm_consensus.ros.robot.robot_node import RobotNode
from swarm_consensus.ros.robot.transforms import DEEPEST, IDENTITY, MOST_FRAMES, OLD_S, Pose, Transforms


class Rig:
    """The inputs of the robot ``r0``, whose odometry is at x = 1 m in `frame` and describes `child`."""

    def __init__(self, frame: str = "odom", child: str = "base_link", **names: str) -> None:
        self.node, self.steady = FakeNode(), FakeClock()
        self.node.clock.pass_s(START)
        self.frames = RobotFrames(self.steady, partial(tf.listen, self.node), FrameNames("r0", **names))
        self.odometry = Odometry(child_frame_id=child)
        self.odometry.pose.pose.position.x = 1.0
        self.frame = frame
        self.inputs: list[TickInput] = []
        FromClock(self.node, RATE, CLOCK, self.inputs.append, self.steady, frames=self.frames)
        self.run()

    @property
    def now(self) -> float:
        return self.node.clock()

    def send(self, parent: str, child: str, x: float = 0.0, stamp: float | None = None, yaw: float = 0.0) -> None:
        """Publish a transform, which is static if it has no stamp."""
        told = stamped(TransformStamped(child_frame_id=child), stamp or 0.0, parent)
        told.transform.translation.x = x
        told.transform.rotation.z, told.transform.rotation.w = math.sin(yaw / 2.0), math.cos(yaw / 2.0)
        self.node.hear("/tf_static" if stamp is None else "/tf", told)

    def run(self, seconds: float = 0.1, each: Callable[[], None] = lambda: None) -> Any:
        """Tick at 10 Hz, each time after `each` and odometry. Return the last x in m, or why there is none."""
        for _ in range(round(10 * seconds)):
            self.node.clock.pass_s(0.1)
            self.steady.pass_s(0.1)
            each()
            self.node.hear("odom", stamped(self.odometry, self.now, self.frame))
            self.node.timers[0]()
        last = self.inputs[-1]
        return last.fault if last.odometry is None else pytest.approx(last.odometry.position[0])

    def localise(self, seconds: float, lead: float) -> Any:
        """Run with a localiser that puts ``odom`` at x = 2 m, and whose stamps lead by a time in s."""
        return self.run(seconds, lambda: self.send("map", "odom", 2.0, self.now + lead))


@pytest.fixture(autouse=True)
def messages(monkeypatch: pytest.MonkeyPatch) -> None:
    """Stand in for tf2_msgs, which has no wheel, with one transform in each message."""
    monkeypatch.setitem(sys.modules, "tf2_msgs.msg", SimpleNamespace(TFMessage=TransformStamped))
    monkeypatch.setattr(TransformStamped, "transforms", property(lambda self: [self]), raising=False)


def test_missing_tf2_msgs_is_named_and_delays_no_robot_that_needs_no_tf(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "tf2_msgs.msg", None)
    assert "not in 'map', and tf cannot be read: install the ROS package tf2_msgs" in Rig().run()
    assert Rig("map", "chassis").run() == 1.0


@pytest.mark.parametrize("lead", [1.0, 0.2, 5.0, -1.5], ids=["amcl", "slam_toolbox", "tolerant", "slow"])
def test_a_working_localiser_is_never_stale(lead: float) -> None:
    rig = Rig()
    assert "tf has no transform for 'odom'. Start the localiser" in rig.run()
    assert rig.localise(2.0 * OLD_S, lead) == 3.0
    assert all(each.odometry is not None for each in rig.inputs[2:])


@pytest.mark.parametrize("repeats", [True, False], ids=["slam_toolbox", "amcl"])
def test_a_localiser_without_scans_stops_the_robot_until_it_has_them_again(repeats: bool) -> None:
    rig = Rig()
    rig.localise(0.5, 1.0)
    without_scans = partial(rig.send, "map", "odom", 2.0, rig.now + 1.0) if repeats else lambda: None
    assert rig.run(OLD_S - 0.1, without_scans) == 3.0
    fault = rig.run(0.2, without_scans)
    assert "tf from 'map' to 'odom' is 2 s old: check that its publisher runs" in fault
    assert "world_frame" not in fault
    assert rig.localise(0.1, 0.2) == 3.0


@pytest.mark.parametrize(("lead", "words"), [(-20.0, "20.0 s behind"), (-2.5, "2.5 s behind"), (20.0, "20.0 s ahead")])
def test_an_advancing_stamp_must_be_near_the_odometry(lead: float, words: str) -> None:
    fault = Rig().localise(0.5, lead)
    assert f"is stamped {words}" in fault
    assert "world_frame" not in fault


def test_a_dynamic_transform_needs_a_stamp() -> None:
    rig = Rig()
    assert "has no stamp" in rig.run(0.1, partial(rig.send, "map", "odom", 2.0, 0.0))


def test_a_late_message_does_not_replace_a_newer_one() -> None:
    rig = Rig()
    rig.localise(0.1, 1.0)
    assert rig.run(0.1, partial(rig.send, "map", "odom", 5.0, rig.now)) == 3.0


def test_one_huge_stamp_does_not_shut_out_the_localiser() -> None:
    rig = Rig()
    assert "ahead of the odometry" in rig.run(0.1, partial(rig.send, "map", "odom", 2.0, 2.0**31 - 1.0))
    assert rig.localise(0.1, 1.0) == 3.0


@pytest.mark.parametrize("back", [1.5, 5.0])
def test_localisation_is_fresh_when_ticks_resume_after_the_clock_was_set_back(back: float) -> None:
    rig = Rig()
    rig.localise(0.5, 1.0)
    rig.node.clock.pass_s(-back)
    rig.localise(back + 0.5, 1.0)
    assert [each.fault for each in rig.inputs[1:]] == [""] * 10


def test_a_stated_world_frame_is_the_only_root() -> None:
    rig = Rig(world="site")
    assert "not in 'site', and tf has no transform for 'map'" in rig.localise(0.1, 1.0)
    rig.send("site", "map", 4.0)
    assert rig.run() == 7.0
    assert "it is in frame 'map', not in 'site'" in Rig("map", world="site").run()
    assert Rig("odom", world="/odom").run() == 1.0


def test_the_world_frame_need_not_be_an_ancestor() -> None:
    rig = Rig(world="site")
    rig.send("earth", "map", 10.0)
    rig.send("earth", "site", 20.0, yaw=math.pi)
    assert rig.localise(0.1, 1.0) == 7.0  # 13 m from the origin of `earth`, and `site` faces back to it


def test_commands_in_map_mean_the_stated_world_frame_unless_tf_has_a_map() -> None:
    rig = Rig("site", world="site", command="map")
    assert "cmd_vel cannot be sent" in rig.run()
    assert rig.run(DISCOVERY_S) == 1.0
    assert rig.frames.place("map") is IDENTITY
    rig.send("map", "odom")
    assert "tf has no transform for 'map'" in rig.run()
    rig.send("site", "map", yaw=0.5)
    assert (rig.run(), rig.frames.command_heading) == (1.0, pytest.approx(0.5))


@pytest.mark.parametrize("child", ["", "base_link", "/r0/base_link", "other/base_footprint", "chassis"])
def test_odometry_of_the_body_needs_no_tf(child: str) -> None:
    rig = Rig("map", child, command="chassis")
    assert rig.run() == 1.0
    assert "/tf" not in rig.node.listeners


@pytest.mark.parametrize("seed", range(3))
def test_pose_and_twist_of_a_sensor_are_moved_to_the_body(seed: int) -> None:
    rng, step = np.random.default_rng(seed), 1e-7  # s
    position, lever, velocity, turning = rng.uniform(-1.0, 1.0, (4, 3))
    body, mount = Rotation.from_rotvec(rng.normal(size=3)), Rotation.from_rotvec(rng.normal(size=3))
    # The sensor's twist is the finite difference of its poses.
    later = body * Rotation.from_rotvec(step * turning)
    sensor, place = body * mount, position + body.apply(lever)
    moved = position + step * body.apply(velocity) + later.apply(lever) - place
    rig = Rig("map", "lidar")
    rig.frames.listen().learn("base_link", "lidar", Pose(lever, mount.as_quat()))
    pose, twist = rig.odometry.pose.pose, rig.odometry.twist.twist
    for field, numbers in (
        (pose.position, place),
        (pose.orientation, sensor.as_quat()),
        (twist.linear, sensor.inv().apply(moved) / step),
        (twist.angular, (sensor.inv() * later * mount).as_rotvec() / step),
    ):
        for axis, number in zip("xyzw", numbers.tolist(), strict=False):
            setattr(field, axis, number)
    rig.run()
    found = rig.inputs[-1].odometry
    assert found.position == pytest.approx(position)
    assert abs(found.orientation @ body.as_quat()) == pytest.approx(1.0)
    assert (*found.velocity, *found.angular_velocity) == pytest.approx((*velocity, *turning), abs=1e-5)


@pytest.mark.parametrize(
    "tree",
    [
        [("base_link", "lidar", -0.6)],
        [("lidar", "r0/base_link", 0.6)],
        [("chassis", "lidar", -0.5), ("chassis", "base_footprint", 0.1)],
    ],
    ids=["child", "parent", "sibling"],
)
def test_a_sensor_is_found_anywhere_on_the_robot_although_it_publishes_its_own_pose(tree: list[Any]) -> None:
    rig = Rig("map", "lidar")
    assert "may be a sensor, and tf may not have arrived yet" in rig.run()
    for parent, child, x in tree:
        rig.send(parent, child, x)
    assert rig.run() == 1.6
    assert rig.run(2.0 * OLD_S, lambda: rig.send("map", "lidar", 1.0, rig.now)) == 1.6


def test_a_stale_mount_stops_the_robot() -> None:
    rig = Rig("map", "lidar")
    assert rig.run(0.1, lambda: rig.send("base_link", "lidar", -0.6, rig.now)) == 1.6
    assert "it describes 'lidar', not 'base_link', and tf from 'base_link' to 'lidar' is 3 s old" in rig.run(3.0)


def test_an_unknown_child_frame_counts_as_the_body_with_a_warning() -> None:
    rig = Rig("map", "marker")
    for parent, child in (("map", "marker"), ("map", "odom"), ("odom", "base_link")):  # motion capture and wheels
        rig.send(parent, child, 0.5)
    assert rig.run(DISCOVERY_S + 0.1) == 1.0
    (warning,) = rig.node.warned
    assert "'marker', which is assumed to be the robot's centre" in warning


def test_a_sensor_on_an_unknown_body_needs_the_parameter() -> None:
    unnamed, named, above = Rig("map", "lidar"), Rig("map", "lidar", body="chassis"), Rig("map", "lidar")
    assert "not 'chassis', and tf has no transform for 'lidar'" in named.run(DISCOVERY_S)
    for rig, x in ((unnamed, -0.6), (named, -0.6), (above, 0.0)):
        rig.send("chassis", "lidar", x)
    assert "tf mounts it on 'chassis'. Set body_frame" in unnamed.run(DISCOVERY_S)
    assert (named.run(), above.run(DISCOVERY_S)) == (1.6, 1.0)


def test_preflight_shows_the_chain_its_age_and_an_assumed_body() -> None:
    rig = Rig(child="lidar", world="site")
    rig.send("site", "map")
    rig.send("base_link", "lidar")
    rig.localise(0.1, 1.0)
    rig.run(0.3)
    measured = Readiness("r0", "", "", "", odometer=OdometryStats(10.0), transforms=rig.frames.measured())
    measured = decode(encode(measured))
    chain = "tf site -> map (static), map -> odom (0.3 s old), base_link -> lidar (static)"
    assert f"r0: {chain}" in map(str, page({"r0": measured}, {"r0": []}, {})[1])
    assert (True, chain) in check_list(measured, None, [])
    assumed = Readiness("r0", "", "", "", odometer=OdometryStats(10.0), assumed_body="marker")
    assert [each.red for each in problems(assumed, orders()) if "set body_frame:=marker" in each.text] == [False]


@pytest.mark.parametrize("frames", [["odom", "a", "odom"], ["odom", *map(str, range(DEEPEST)), "map"]])
def test_a_cycle_or_an_endless_chain_is_reported(frames: list[str]) -> None:
    rig = Rig()
    for child, parent in pairwise(frames):
        rig.send(parent, child)
    assert "tf has a cycle through" in rig.run()


def test_a_transform_without_two_names_is_ignored() -> None:
    rig = Rig()
    rig.localise(0.1, 1.0)
    for parent in ("", "odom"):
        rig.send(parent, "odom", 5.0)
    assert rig.run() == 3.0


@pytest.mark.parametrize(("x", "w"), [(math.nan, 1.0), (1e308, 1.0), (0.0, 0.0), (0.0, 1e308), (0.0, math.nan)])
def test_an_invalid_transform_stops_the_robot_until_the_next_one(x: float, w: float) -> None:
    rig = Rig()
    rig.frames.listen().learn("map", "odom", Pose(np.array([x, 0.0, 0.0]), np.array([0.0, 0.0, 0.0, w])), rig.now)
    assert "tf from 'map' to 'odom' is invalid" in rig.run()
    assert rig.localise(0.1, 1.0) == 3.0


def test_odometry_that_tf_puts_out_of_range_is_refused() -> None:
    rig = Rig()
    rig.send("map", "odom", 1.5e7)
    assert "its position is 15000001 m from the origin" in rig.run()


def test_a_flood_of_frames_is_bounded_and_displaces_only_what_has_expired() -> None:
    steady = FakeClock()
    transforms = Transforms(steady)
    transforms.learn("map", "odom", IDENTITY, 1.0)
    for number in range(MOST_FRAMES):
        transforms.learn("map", f"object_{number}", IDENTITY, 1.0)
    assert f"more than {MOST_FRAMES} frames" in transforms.chain(f"object_{MOST_FRAMES - 1}", "map")
    steady.pass_s(OLD_S + 1.0)
    transforms.learn("map", "odom", IDENTITY, 4.0)
    transforms.learn("map", "late", IDENTITY, 4.0)
    assert [len(transforms.above(frame)) for frame in ("odom", "late", "object_0")] == [1, 1, 0]


@pytest.mark.parametrize("data", [b"", b"\0\1\0\0\1", bytes(tf.MOST_BYTES + 1)], ids=len)
def test_no_body_is_assumed_after_tf_was_dropped(data: bytes) -> None:
    rig = Rig("map", "lidar")
    rig.node.hear("/tf_static", data)
    assert "may be a sensor, and tf had a message that is malformed" in rig.run(DISCOVERY_S)


@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.release) for seed in range(1, 20))])
def test_altered_messages_raise_nothing_and_give_finite_commands(seed: int) -> None:
    rng, rig, agent = np.random.default_rng(seed), Rig(child="lidar"), Agent(orders(kind="rover"))
    patterns = [np.float64(each).tobytes() for each in (math.nan, math.inf, 1e308, 5e-324, 0.0, 1e9)] + [b"\xff" * 8]
    hear = rig.node.hear

    def altered(topic: str, message: Any) -> None:
        data = bytearray(serialize_message(message))
        if rng.random() < 0.3:
            # The stamp, or a number counted from the end; odometry has two covariances of 288 bytes.
            ends = range(8, 64, 8) if topic != "odom" else (*range(296, 344, 8), *range(632, 688, 8))
            at = rng.choice([4, *(len(data) - end for end in ends)])
            data[at : at + 8] = patterns[rng.integers(len(patterns))]
        hear(topic, bytes(data).replace(b"lidar", b"li\xff\xfer" if rng.random() < 0.05 else b"lidar"))

    rig.node.hear = altered
    rig.odometry.pose.pose.position.x = -2.6
    for _ in range(100):
        rig.send("base_link", "lidar", -0.6)
        rig.localise(0.1, 1.0)
        assert np.isfinite(agent.tick(rig.inputs[-1], report=True).command.linear).all()
    assert len({each.fault[:40] for each in rig.inputs}) > 3


def test_a_velocity_in_map_is_sent_along_the_axes_of_that_frame(ros: int) -> None:
    robot = RobotNode(
        Agent(orders()), "clock", True, "map", DriverSettings("site"), namespace="r0", enable_rosout=False
    )
    try:
        sent: list[bytes] = []
        robot._commands.publisher = SimpleNamespace(publish=sent.append)
        robot.frames.listen().learn("site", "map", Pose(np.zeros(3), Rotation.from_euler("z", math.pi / 2).as_quat()))
        robot._inputs._on_odometry(serialize_message(stamped(Odometry(), 0.0, "site")))
        robot._send_command(VelocityCommand(np.array([1.0, 0.0, 0.0]), 0.0), 1)
        assert command_from_ros(sent[0], RATE)[1].linear == pytest.approx((0.0, -1.0, 0.0))
    finally:
        robot.destroy_node()
