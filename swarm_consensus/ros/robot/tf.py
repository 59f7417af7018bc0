"""Subscription to tf. It needs `tf2_msgs`, which is optional because it has no wheel."""

from __future__ import annotations

import math
from collections.abc import Callable
from importlib import import_module
from typing import Any

import numpy as np
from rclpy.node import Node
from rclpy.qos import DurabilityPolicy, QoSProfile, ReliabilityPolicy

from swarm_consensus.ros.robot.transforms import OLD_S, Pose, Transforms

_MOVING = QoSProfile(depth=100, reliability=ReliabilityPolicy.BEST_EFFORT)
_STATIC = QoSProfile(depth=100, reliability=ReliabilityPolicy.RELIABLE, durability=DurabilityPolicy.TRANSIENT_LOCAL)


def listen(node: Node, transforms: Transforms, steady: Callable[[], float]) -> None:
    """Keep `transforms` up to date from ``/tf`` and ``/tf_static``. `steady` is a monotonic clock in s."""
    try:
        kind = import_module("tf2_msgs.msg").TFMessage
    except ImportError:
        transforms.unavailable = "tf cannot be read: install the ROS package tf2_msgs (ros-$ROS_DISTRO-tf2-msgs)"
        return

    def learn(message: Any, until: Callable[[], float]) -> None:
        for each in message.transforms:
            transforms.learn(each.header.frame_id, each.child_frame_id, _pose(each.transform), until())

    node.create_subscription(kind, "/tf", lambda message: learn(message, lambda: steady() + OLD_S), _MOVING)
    node.create_subscription(kind, "/tf_static", lambda message: learn(message, lambda: math.inf), _STATIC)


def _pose(transform: Any) -> Pose:
    where, turn = transform.translation, transform.rotation
    return Pose(np.array([where.x, where.y, where.z]), np.array([turn.x, turn.y, turn.z, turn.w]))
