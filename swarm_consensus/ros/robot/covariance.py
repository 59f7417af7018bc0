"""The error that a robot's source of position reports in its covariance.

Behind a localiser's transform, the covariance of ``odom`` describes only the wheels, and may grow without bound or be
a placeholder. That of the localiser's own pose counts then.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from geometry_msgs.msg import PoseWithCovarianceStamped
from rclpy.node import Node

from swarm_consensus.ros.conversions import deserialised
from swarm_consensus.ros.qos import CLOCK, LATCHED
from swarm_consensus.ros.wire import read_numbers
from swarm_consensus.utilities.cdr import PLANAR_COVARIANCE

TOPIC = "amcl_pose"


def deviation_of(covariance: Sequence[float]) -> float:
    """Return the standard deviation in the worst direction, m, of a planar covariance xx, xy, yx, yy in m^2.

    Zero and negative variances mean that none is reported. A number that is not finite gives infinity.
    """
    if not all(map(math.isfinite, covariance)):
        return math.inf
    xx, xy, _, yy = covariance
    xx, yy = max(xx, 0.0), max(yy, 0.0)
    xy = min(abs(xy), math.sqrt(xx) * math.sqrt(yy))  # some drivers fill the whole matrix with -1
    return math.sqrt(0.5 * xx + 0.5 * yy + math.hypot(0.5 * (xx - yy), xy))


class PositionCovariance:
    """Reads the covariance for one node. It subscribes to the localiser's pose once a localiser is in use."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self._localiser: float | None = None  # m; None until it has subscribed

    def deviation(self, odometry: bytes, is_localised: bool) -> float:
        """Return the position's standard deviation, m. `is_localised`: a moving transform places this odometry."""
        if not is_localised:
            return deviation_of(read_numbers(odometry, PLANAR_COVARIANCE)[1])
        if self._localiser is None:
            self._localiser = 0.0
            # AMCL publishes only after motion, and keeps its last pose for late joiners. Other localisers keep none.
            for quality in (LATCHED, CLOCK.control):
                self._node.create_subscription(PoseWithCovarianceStamped, TOPIC, self._on_pose, quality, raw=True)
        return self._localiser

    def _on_pose(self, data: bytes) -> None:
        message = deserialised(data, PoseWithCovarianceStamped)
        if message is not None:
            self._localiser = deviation_of(message.pose.covariance[[0, 1, 6, 7]].tolist())
