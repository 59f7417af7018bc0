"""Which covariance a robot's node takes as the error of its position."""

from __future__ import annotations

import math

import pytest
from fakes import RATE, FakeClock, FakeNode
from geometry_msgs.msg import PoseWithCovarianceStamped
from nav_msgs.msg import Odometry
from test_frames import Rig, messages  # noqa: F401 - a fixture

from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.robot.covariance import deviation_of
from swarm_consensus.ros.robot.inputs import DriverSettings, FromClock


@pytest.mark.parametrize(
    ("covariance", "deviation"),
    [
        ((0.0, 0.0, 0.0, 0.0), 0.0),
        ((-1.0, -1.0, -1.0, -1.0), 0.0),
        ((0.01, 0.0, 0.0, 0.04), 0.2),
        ((0.125, 0.125, 0.125, 0.125), 0.5),  # along the diagonal
        ((1e6, 0.0, 0.0, 1e6), 1e3),
        ((math.nan, 0.0, 0.0, 0.0), math.inf),
    ],
)
def test_the_worst_direction_counts(covariance: tuple[float, ...], deviation: float) -> None:
    assert deviation_of(covariance) == pytest.approx(deviation)


@pytest.mark.parametrize("frame", ["map", "odom"])
def test_without_a_localiser_the_covariance_of_the_odometry_counts(frame: str) -> None:
    rig = Rig(frame)
    rig.send("map", "odom")
    rig.odometry.pose.covariance[7] = 0.64
    rig.run()
    assert rig.inputs[-1].odometry.deviation == pytest.approx(0.8)
    assert "amcl_pose" not in rig.node.listeners


def test_behind_a_localiser_only_its_own_covariance_counts() -> None:
    rig, pose = Rig(), PoseWithCovarianceStamped()
    rig.odometry.pose.covariance[0] = 1e6
    rig.localise(0.2, 1.0)
    assert rig.inputs[-1].odometry.deviation == 0.0
    pose.pose.covariance[0] = 0.09
    rig.node.hear("amcl_pose", pose)
    rig.localise(10.0, 1.0)  # AMCL publishes no pose at rest
    assert rig.inputs[-1].odometry.deviation == pytest.approx(0.3)


def test_a_parameter_declares_the_covariance_meaningless() -> None:
    node, inputs, odometry = FakeNode(), [], Odometry()
    FromClock(node, RATE, CLOCK, inputs.append, FakeClock(), drivers=DriverSettings(use_covariance=False))
    odometry.pose.covariance[0] = 1e6
    node.hear("odom", odometry)
    node.clock.pass_s(1.0)
    node.timers[0]()
    assert inputs[-1].odometry.deviation == 0.0
