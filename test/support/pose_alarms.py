"""Recognises the alarms of the pose monitor in a robot's status."""

from __future__ import annotations

from swarm_consensus.robot.messages import Status
from swarm_consensus.robot.tracking.tracking import STALLED

_SIGNS = (STALLED.text, "does not follow its commands", "order resume if it is right")


def is_pose_alarm(status: Status | None) -> bool:
    return status is not None and any(sign in status.text for sign in _SIGNS)
