"""A real node takes its pose from odometry in the frame `odom` and from real tf messages, as with AMCL."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from diagnostic_msgs.msg import DiagnosticArray
from experiments.flight_recorder import Yard, world, yard
from geometry_msgs.msg import TransformStamped
from nav2 import import_nav2
from rclpy.duration import Duration
from rclpy.qos import DurabilityPolicy, QoSProfile

from swarm_consensus.ground_station.preflight.readiness import decode

ORIGIN = complex(-4, 2)  # m, of the frame `odom`
GOAL = complex(-4.5, -3)


@pytest.mark.release
def test_a_rover_follows_late_and_jumping_corrections_and_stops_without_them(tmp_path, monkeypatch) -> None:
    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")
    messages = import_nav2("tf2_msgs.msg", monkeypatch)
    described = world(1, scanner=False, mission={"behaviour": "go_to", "goal_m": [GOAL.real, GOAL.imag]})
    described["control"]["rate_hz"] = 10
    errors = []  # m, of the corrections that are sent; the last one is repeated

    def correct() -> None:
        if errors:
            told = TransformStamped(child_frame_id="odom")
            told.header.frame_id = "map"
            told.header.stamp = (site.node.get_clock().now() - Duration(seconds=0.8)).to_msg()
            told.transform.translation.x, told.transform.translation.y = ORIGIN.real, ORIGIN.imag + errors[-1]
            told.transform.rotation.w = 1.0
            publisher.publish(messages.TFMessage(transforms=[told]))

    def reason() -> str | None:
        return site.statuses["rover_0"].get("reason")

    with yard(described, tmp_path) as site:
        site.odom_origin, start = ORIGIN, site.places["rover_0"]
        publisher = site.node.create_publisher(messages.TFMessage, "/tf", 10)
        site.node.create_timer(0.5, correct)
        site.start("rover_0")
        site.until(lambda: reason() == "no_odometry" and publisher.get_subscription_count())
        assert site.places["rover_0"] == start
        for error in (0.0, 0.04, -0.04):
            errors.append(error)
            site.moves("rover_0")
            site.moves("rover_0")

        errors.clear()  # the localisation fails
        site.until(lambda: reason() == "no_odometry")
        assert abs(site.places["rover_0"] - GOAL) > 0.5
        errors.append(0.3)  # it comes back with a jump beyond the tracking error bound
        site.until(lambda: reason() == "arrived" and abs(site.places["rover_0"] + 0.3j - GOAL) < 0.1)


class Localised:
    """A rover whose localiser puts ``odom`` at the origin of ``map``, and leads by 1 s as AMCL does."""

    def __init__(self, site: Yard, kind: Any) -> None:
        self.site, self._kind = site, kind
        self.has_scans = True  # without them, it repeats its last transform as slam_toolbox does
        self._stamp = site.node.get_clock().now()
        self._moving = site.node.create_publisher(kind, "/tf", 10)
        latched = QoSProfile(depth=1, durability=DurabilityPolicy.TRANSIENT_LOCAL)
        self._static = site.node.create_publisher(kind, "/tf_static", latched)
        site.odom_origin = 0j
        site.node.create_timer(0.1, self._localise)

    def _message(self, parent: str, child: str, x: float) -> Any:
        told = TransformStamped(child_frame_id=child)
        told.header.frame_id, told.header.stamp = parent, self._stamp.to_msg()
        told.transform.translation.x = x
        return self._kind(transforms=[told])

    def _localise(self) -> None:
        if self.has_scans:
            self._stamp = self.site.node.get_clock().now() + Duration(seconds=1.0)
        self._moving.publish(self._message("map", "odom", 0.0))

    def fix(self, parent: str, child: str, x: float) -> None:
        self._static.publish(self._message(parent, child, x))

    def until(self, reason: str) -> complex:
        """Wait for a reason in the status, and return the body's true position in the world frame, m."""
        self.site.until(lambda: self.site.statuses["rover_0"].get("reason") == reason)
        return self.site.places["rover_0"]


@pytest.fixture
def rover(tmp_path, monkeypatch) -> Iterator[Localised]:
    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")
    messages = import_nav2("tf2_msgs.msg", monkeypatch)
    described = world(1, scanner=False, mission={"behaviour": "go_to", "goal_m": [GOAL.real, GOAL.imag]})
    described["control"]["rate_hz"] = 10
    with yard(described, tmp_path) as site:
        yield Localised(site, messages.TFMessage)


@pytest.mark.release
def test_a_rover_stops_while_its_localiser_repeats_one_stamp(rover: Localised) -> None:
    rover.site.start("rover_0")
    rover.site.moves("rover_0")
    rover.has_scans = False
    assert abs(rover.until("no_odometry") - GOAL) > 0.5
    rover.has_scans = True
    assert abs(rover.until("arrived") - GOAL) < 0.1


@pytest.mark.release
def test_a_rover_reaches_its_goal_in_the_stated_world_frame(rover: Localised) -> None:
    rover.site.odom_origin = complex(2, 0)
    rover.fix("site", "map", 2.0)
    rover.site.start("rover_0", "world_frame:=site")
    assert abs(rover.until("arrived") - GOAL) < 0.1


@pytest.mark.release
def test_odometry_of_a_sensor_brings_the_body_to_the_goal_and_preflight_shows_the_chain(rover: Localised) -> None:
    site, reports = rover.site, []
    site.sensor, site.headings["rover_0"] = ("lidar", -0.6), 1.0  # rad, so that it must turn
    rover.fix("base_link", "lidar", -0.6)
    site.node.create_subscription(DiagnosticArray, "/rover_0/preflight", reports.append, 1)
    site.start("rover_0")
    assert abs(rover.until("arrived") - GOAL) < 0.1
    site.until(lambda: reports)
    measured = decode(next(pair.value for pair in reports[-1].status[0].values if pair.key == "measured"))
    chain = [(each.parent, each.child, each.age is None) for each in measured.transforms]
    assert chain == [("map", "odom", False), ("base_link", "lidar", True)]
