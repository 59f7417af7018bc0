"""A client of one ROS action that has at most one goal, and is polled.

It uses the action's three services directly. rclpy's ActionClient would also deserialise all feedback, 50 messages per
second while a robot docks, and would keep the requests to a server that has died.
"""

from __future__ import annotations

from typing import Any
from uuid import uuid4

from action_msgs.msg import GoalInfo, GoalStatus
from action_msgs.srv import CancelGoal
from rclpy.node import Node
from unique_identifier_msgs.msg import UUID

from swarm_consensus.ros.polled_service import PolledService
from swarm_consensus.rovers.nav2.results import REJECTED


class ActionChannel:
    """Call `poll` in each tick, and `look` now and then.

    Attributes
    ----------
    is_ready
        The server exists, and has cancelled the goals that an earlier start of this node may have left.
    """

    def __init__(self, node: Node, kind: Any, name: str) -> None:
        self._send = PolledService(node, kind.Impl.SendGoalService, f"{name}/_action/send_goal")
        self._result = PolledService(node, kind.Impl.GetResultService, f"{name}/_action/get_result")
        self._cancel = PolledService(node, CancelGoal, f"{name}/_action/cancel_goal")
        self._id: UUID | None = None  # of the goal that may be running
        self._is_wanted = False
        self.is_ready = False

    def look(self) -> None:
        is_offered = self._send.is_offered and self._result.is_offered and self._cancel.is_offered
        self.is_ready = is_offered and (self.is_ready or self._cancel.take() is not None)
        if is_offered and not self.is_ready:
            self._cancel.call()  # without an ID it means all goals

    def send(self, goal: Any) -> None:
        """Send a goal. Nav2's servers let it replace the last one."""
        self._id = UUID(uuid=list(uuid4().bytes))
        self._is_wanted = True
        self._result.drop()
        self._send.call(goal_id=self._id, goal=goal)

    def cancel(self) -> None:
        """Cancel the goal, as soon as the server knows it."""
        self._is_wanted = False
        self._result.drop()
        if self._id is not None and not self._send.is_open:
            self._cancel.call(goal_info=GoalInfo(goal_id=self._id))
            self._id = None

    def poll(self) -> tuple[bool, int] | None:
        """Return whether the goal has succeeded, and its error code, once it has ended; otherwise None."""
        if (response := self._send.take()) is not None:
            if not self._is_wanted:
                self.cancel()
            elif response.accepted:
                self._result.call(goal_id=self._id)
            else:
                self._id = None
                self._cancel.call()  # the goal that it was to replace may be running
                return False, REJECTED
        if (response := self._result.take()) is None:
            return None
        self._id = None
        return response.status == GoalStatus.STATUS_SUCCEEDED, int(response.result.error_code)
