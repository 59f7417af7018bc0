"""Subscription to tf. It needs `tf2_msgs`, which is optional because it has no wheel."""

from __future__ import annotations

from functools import partial
from importlib import import_module
from typing import Any

import numpy as np
from rclpy.node import Node
from rclpy.qos import DurabilityPolicy, QoSProfile, ReliabilityPolicy

from swarm_consensus.ros.conversions import deserialised
from swarm_consensus.ros.robot.transforms import Pose, Transforms

MOST_BYTES = 2**17  # of one message, which holds about a thousand transforms
_MOVING = QoSProfile(depth=100, reliability=ReliabilityPolicy.BEST_EFFORT)
_STATIC = QoSProfile(depth=100, reliability=ReliabilityPolicy.RELIABLE, durability=DurabilityPolicy.TRANSIENT_LOCAL)


def listen(node: Node, transforms: Transforms) -> None:
    """Keep `transforms` up to date from ``/tf`` and ``/tf_static``."""
    try:
        kind = import_module("tf2_msgs.msg").TFMessage
    except ImportError:
        transforms.unavailable = "tf cannot be read: install the ROS package tf2_msgs (ros-$ROS_DISTRO-tf2-msgs)"
        return

    def learn(is_static: bool, data: bytes) -> None:
        message = deserialised(data, kind) if len(data) <= MOST_BYTES else None
        if message is None:
            transforms.incomplete = f"tf had a message that is malformed or above {MOST_BYTES} bytes"
            return
        for each in message.transforms:
            stamp = None if is_static else each.header.stamp.sec + 1e-9 * each.header.stamp.nanosec
            transforms.learn(each.header.frame_id, each.child_frame_id, _pose(each.transform), stamp)

    node.create_subscription(kind, "/tf", partial(learn, False), _MOVING, raw=True)
    node.create_subscription(kind, "/tf_static", partial(learn, True), _STATIC, raw=True)


def _pose(transform: Any) -> Pose:
    where, turn = transform.translation, transform.rotation
    return Pose(np.array([where.x, where.y, where.z]), np.array([turn.x, turn.y, turn.z, turn.w]))
