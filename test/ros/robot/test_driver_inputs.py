"""Real driver output: other frames, missing orientation, clock offsets, batteries in percent, other message types."""

from __future__ import annotations

import math
from types import SimpleNamespace

import numpy as np
import pytest
from fakes import RATE, FakeClock, FakeNode
from geometry_msgs.msg import Twist, TwistStamped
from nav_msgs.msg import Odometry as OdometryMessage
from rclpy.serialization import deserialize_message, serialize_message
from sensor_msgs.msg import BatteryState

from swarm_consensus.robot.messages import TickInput, VelocityCommand
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.robot.battery import BatteryReader
from swarm_consensus.ros.robot.commands import CommandPublisher
from swarm_consensus.ros.robot.frames import FrameNames, RobotFrames
from swarm_consensus.ros.robot.inputs import FromClock, OdometryReader


def message(frame: str = "map", x: float = 1.0, w: float = 1.0) -> bytes:
    told = OdometryMessage()
    told.header.frame_id = frame
    told.pose.pose.position.x, told.pose.pose.orientation.w = x, w
    return serialize_message(told)


def reader() -> OdometryReader:
    return OdometryReader(RATE, RobotFrames(FakeClock(), lambda _: None, FrameNames()))


@pytest.mark.parametrize("frame", ["map", "/map", "world", ""])
def test_world_frame_aliases_are_accepted(frame: str) -> None:
    found = reader().read(message(frame), 0)
    assert not isinstance(found, str)
    assert found.position.tolist() == [1.0, 0.0, 0.0]


def test_without_a_start_position_odometry_must_name_its_frame() -> None:
    odometry = reader()
    odometry.needs_frame = True
    assert "its frame_id is empty, must be 'map'" in odometry.read(message(""), 0)
    assert not isinstance(odometry.read(message("map"), 0), str)


@pytest.mark.parametrize(
    ("sent", "words"),
    [
        (message(w=0.0), "it has no orientation: its quaternion is 0, 0, 0, 0. The robot needs a heading"),
        (message(w=0.5), "its quaternion has the length 0.50, must be 1"),
        (message(x=math.nan), "not all of its numbers are finite"),
        (message(x=3e7), "its position is 30000000 m from the origin, must be at most 1e+07"),
    ],
)
def test_invalid_odometry_is_explained(sent: bytes, words: str) -> None:
    assert str(reader().read(sent, 0)).startswith(words)


def test_odometry_stamped_in_the_future_is_rejected() -> None:
    told = deserialize_message(message(), OdometryMessage)
    told.header.stamp.sec = 100
    read = reader()
    assert read.untimely(serialize_message(told), 40 * 10**9) == "its stamp is 60.0 s ahead of this computer's ROS time"
    assert read.untimely(serialize_message(told), 100 * 10**9) == ""


def test_status_names_the_odometry_fault() -> None:
    node, steady, stimuli = FakeNode(), FakeClock(), list[TickInput]()
    steady.pass_s(100.0)
    FromClock(node, RATE, CLOCK, stimuli.append, steady)
    node.hear("odom", message("utm"))
    node.clock.nanoseconds = 10**9
    node.timers[0]()
    assert stimuli[-1].odometry is None
    assert stimuli[-1].fault.startswith("it is in frame 'utm'")


def battery(percentage: float, *, present: bool = True, **more: float) -> BatteryState:
    return BatteryState(percentage=percentage, present=present, **more)


@pytest.mark.parametrize(
    ("sent", "charge", "words"),
    [
        ([battery(0.5)], 0.5, ""),
        ([battery(0.5, present=False)], 0.5, ""),  # many drivers leave `present` unset
        ([battery(87.0)], 0.87, "battery: percentage is read as 0 to 100"),
        ([battery(2.0), battery(1.0)], 0.01, "battery: percentage is read as 0 to 100"),
        (
            [battery(1.0)],
            1.0,
            "battery: percentage 1 is read as full. If the driver reports 0 to 100, set battery_full",
        ),
        ([battery(math.nan)], None, "battery: percentage is nan: charge unknown"),
        ([battery(math.nan, charge=2.0, capacity=4.0)], 0.5, ""),
        ([battery(0.0, present=False)], None, "battery: the driver reports no battery: charge unknown"),
        ([battery(0.0)], 0.0, ""),
        ([battery(-1.0)], None, "battery: percentage is -1, must be from 0 to 1: charge unknown"),
        ([battery(300.0)], None, "battery: percentage is 300, must be from 0 to 1: charge unknown"),
    ],
)
def test_battery_conventions_are_detected(sent: list[BatteryState], charge: float | None, words: str) -> None:
    batteries = BatteryReader()
    assert [batteries.read(each) for each in sent][-1] == (None if charge is None else pytest.approx(charge))
    assert batteries.text.startswith(words)
    assert bool(batteries.text) == bool(words)


def test_battery_full_overrides_detection() -> None:
    assert BatteryReader(100.0).read(battery(1.0)) == pytest.approx(0.01)
    assert BatteryReader(1.0).read(battery(87.0)) is None


def charges(*sent: float, full: float = 0.0) -> list[float | None]:
    batteries = BatteryReader(full)
    return [batteries.read(battery(each)) for each in sent]


@pytest.mark.parametrize("usual", [0.9, 90.0])
@pytest.mark.parametrize("outlier", [0.0, 0.2, 1.2, 5.0, 24.3, 116.0])
@pytest.mark.parametrize("before", [0, 1, 2, 30])
def test_one_outlier_decides_nothing(usual: float, outlier: float, before: int) -> None:
    found = charges(*[usual] * before, outlier, *[usual] * 3)
    assert found[0 if before else 2 :] == pytest.approx([0.9] * (before + 4 if before else 2))


def test_a_burst_of_outliers_does_not_fix_the_scale() -> None:
    assert charges(*[0.9] * 20, *[24.3] * 5, 0.9, 0.9)[-1] == pytest.approx(0.9)


def test_a_true_jump_is_followed_from_its_second_message() -> None:
    assert charges(0.2, 0.2, 0.95, 0.95, 0.1, 0.1) == pytest.approx([0.2, 0.2, 0.2, 0.95, 0.95, 0.1])


@pytest.mark.parametrize(("sent", "full"), [(116.0, 100.0), (116.0, 0.0), (1.13, 1.0), (1.13, 0.0)])
def test_somewhat_above_full_is_full(sent: float, full: float) -> None:
    assert charges(sent, sent, sent, full=full) == [1.0] * 3
    assert BatteryReader(full).read(battery(math.nan, charge=4.1, capacity=4.0)) == 1.0


@pytest.mark.parametrize("start", [[1.5], [3.0, 2.0], [60.0, 30.0], [*[0.5] * 100, *np.arange(2.0, 12.0).tolist()]])
def test_a_battery_in_percent_stays_empty_below_one_percent(start: list[float]) -> None:
    assert charges(*start, 1.1, *[0.9] * 200)[-200:] == pytest.approx([0.009] * 200)


class Base(FakeNode):
    """A node whose command topic has subscribers of the given types."""

    def __init__(self, *kinds: str) -> None:
        super().__init__()
        self.kinds = kinds

    def resolve_topic_name(self, name: str) -> str:
        return f"/r0/{name}"

    def get_subscriptions_info_by_topic(self, _: str) -> list[SimpleNamespace]:
        deadman = SimpleNamespace(node_name="deadman", topic_type="geometry_msgs/msg/TwistStamped")  # not a base
        bases = [SimpleNamespace(node_name="base", topic_type=f"geometry_msgs/msg/{kind}") for kind in self.kinds]
        return [deadman, *bases]


def commands(base: Base, stamped: bool | None, frame: str = "r0/base_link") -> CommandPublisher:
    return CommandPublisher(base, stamped, CLOCK.command, frame, RATE, usual=False)


def test_command_type_matches_the_base() -> None:
    base = Base("TwistStamped")
    publisher = commands(base, None)
    command = VelocityCommand(np.array([0.5, 0.0, 0.0]), 0.1)
    publisher.send(command, 0)
    assert deserialize_message(base.sent["cmd_vel"][0], Twist).linear.x == 0.5
    assert publisher.check_subscribers() == ""
    publisher.send(command, RATE)
    told = deserialize_message(base.sent["cmd_vel"][1], TwistStamped)
    assert (told.header.stamp.sec, told.header.frame_id, told.twist.angular.z) == (1, "r0/base_link", 0.1)


@pytest.mark.parametrize(
    ("kinds", "stamped", "words"),
    [
        (("TwistStamped",), False, "expects TwistStamped, not Twist: set stamped:=true, or leave it out"),
        (("Twist",), True, "expects Twist, not TwistStamped: set stamped:=false, or leave it out"),
        (("Twist", "TwistStamped"), False, ""),
        ((), None, "no subscriber for Twist on /r0/cmd_vel"),
        (("Accel",), None, "no subscriber for Twist on /r0/cmd_vel, only for geometry_msgs/msg/Accel"),
    ],
)
def test_missing_or_mismatched_subscriber_is_reported(kinds: tuple[str, ...], stamped: bool | None, words: str) -> None:
    assert commands(Base(*kinds), stamped).check_subscribers().endswith(words)


class Shared(Base):
    """A node whose command topic has subscribers with the given names and types. `sensing` publishes the odometry."""

    def __init__(self, sensing: str, **kinds: str) -> None:
        super().__init__()
        self.sensing = sensing
        self.named = kinds

    def get_subscriptions_info_by_topic(self, _: str) -> list[SimpleNamespace]:
        return [
            SimpleNamespace(node_name=name, node_namespace="/", topic_type=f"geometry_msgs/msg/{kind}")
            for name, kind in self.named.items()
        ]

    def get_publishers_info_by_topic(self, topic: str) -> list[SimpleNamespace]:
        return [SimpleNamespace(node_name=self.sensing, node_namespace="/")] if topic == "/r0/odom" else []


@pytest.mark.parametrize(("listener", "sensing"), [("rosbag2_recorder", "ekf"), ("logger", "base")])
@pytest.mark.parametrize(("taken", "other"), [("TwistStamped", "Twist"), ("Twist", "TwistStamped")])
def test_a_listener_does_not_decide_the_command_type(listener: str, sensing: str, taken: str, other: str) -> None:
    node = Shared(sensing, **{listener: other})
    publisher = commands(node, None)
    publisher.check_subscribers()
    node.named["base"] = taken
    assert [publisher.check_subscribers() for _ in range(2)] == ["", ""]
    assert publisher.stamped == (taken == "TwistStamped")


def test_two_possible_drivers_keep_the_type_and_get_a_warning() -> None:
    publisher = commands(Shared("ekf", logger="Twist", base="TwistStamped"), None)
    warning = publisher.check_subscribers()
    assert warning.endswith("/base gets no Twist: if that is the vehicle's driver, set stamped:=true")
    assert not publisher.stamped


def test_world_frame_commands_are_east_and_north() -> None:
    base = Base()
    commands(base, True, "map").send(VelocityCommand(np.array([1.0, 0.5, 0.2]), 0.0), 0, heading=math.pi / 2.0)
    told = deserialize_message(base.sent["cmd_vel"][0], TwistStamped)
    assert told.header.frame_id == "map"
    assert (told.twist.linear.x, told.twist.linear.y, told.twist.linear.z) == pytest.approx((-0.5, 1.0, 0.2))
