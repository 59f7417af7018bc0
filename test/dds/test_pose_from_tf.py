"""A real node takes its pose from odometry in the frame `odom` and from real tf messages, as with AMCL."""

from __future__ import annotations

import pytest
from experiments.flight_recorder import world, yard
from geometry_msgs.msg import TransformStamped
from nav2 import import_nav2
from rclpy.duration import Duration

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
