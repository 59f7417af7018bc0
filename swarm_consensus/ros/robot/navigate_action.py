"""The action ``navigate_to_pose``. It needs `nav2_msgs`, which is optional because it has no wheel."""

from __future__ import annotations

from importlib import import_module
from typing import Any

from lifecycle_msgs.msg import State
from lifecycle_msgs.srv import GetState
from rclpy.action import ActionServer, CancelResponse, GoalResponse
from rclpy.duration import Duration
from rclpy.node import Node
from rclpy.task import Future

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Goal
from swarm_consensus.ros.robot.goal_input import GoalInput
from swarm_consensus.ros.robot.velocity_input import other_publishers
from swarm_consensus.ros.ticks import write_stamp
from swarm_consensus.systems.external.public import GoalState

ACTION = "navigate_to_pose"
NAVIGATOR = "bt_navigator"  # the name of Nav2's node that offers this action
FEEDBACK_HZ = 5
UNKNOWN = 9000  # `error_code` of an aborted goal: NavigateToPose.Result.UNKNOWN, which Jazzy does not name


def action_type() -> Any:
    """Return nav2_msgs/NavigateToPose, or None if it is not installed."""
    try:
        return import_module("nav2_msgs.action").NavigateToPose
    except ImportError:
        return None


def other_navigator(node: Node) -> str:
    """Return the name of another node that serves this robot's goals or is about to, or ''."""
    if (NAVIGATOR, node.get_namespace()) in node.get_node_names_and_namespaces():  # it exists before its server does
        return f"{node.get_namespace().rstrip('/')}/{NAVIGATOR}"
    return next(iter(other_publishers(node, f"{node.resolve_topic_name(ACTION)}/_action/status")), "")


class ActionGoal:
    """One accepted goal of the action: a `GoalClient` that sends feedback and the result through rclpy's handle.

    `world` is the name of the world frame.
    """

    def __init__(self, kind: Any, handle: Any, agent: Agent, world: str) -> None:
        self._kind = kind
        self._handle = handle
        self._agent = agent
        self._world = world
        self._ticks = 0
        self.outcome = Future()

    def advance(self, remaining: float) -> None:
        config, sensed = self._agent.config, self._agent.sensed
        ticks, self._ticks = self._ticks, self._ticks + 1
        if sensed is None or ticks % max(1, config.rate // FEEDBACK_HZ):
            return
        feedback = self._kind.Feedback(distance_remaining=float(remaining))
        feedback.navigation_time = Duration(seconds=ticks / config.rate).to_msg()
        feedback.estimated_time_remaining = Duration(seconds=remaining / config.roster[config.index].speed).to_msg()
        header, pose = feedback.current_pose.header, feedback.current_pose.pose
        header.frame_id = self._world
        write_stamp(header.stamp, sensed.tick, config.rate)
        pose.position.x, pose.position.y, pose.position.z = sensed.position.tolist()
        pose.orientation.x, pose.orientation.y, pose.orientation.z, pose.orientation.w = sensed.orientation.tolist()
        self._handle.publish_feedback(feedback)

    def end(self, state: GoalState, reason: str) -> None:
        self.outcome.set_result((state, reason))

    async def finish(self) -> Any:
        """Wait for the outcome without blocking the executor, and return the action's result."""
        state, reason = await self.outcome
        handle, result = self._handle, self._kind.Result()
        if handle.is_cancel_requested:
            handle.canceled()
        elif state is GoalState.SUCCEEDED:
            handle.succeed()
        else:
            handle.abort()
            for name, value in (("error_code", UNKNOWN), ("error_msg", reason)):
                if hasattr(result, name):  # early releases for Jazzy have no `error_msg`
                    setattr(result, name, value)
        return result


class NavigateServer:
    """Offers the action, and the life cycle state that `nav2_simple_commander` waits for, until it is closed.

    `kind` is the result of `action_type`.
    """

    def __init__(self, node: Node, kind: Any, agent: Agent, goals: GoalInput) -> None:
        self._node, self._kind, self._agent, self._goals = node, kind, agent, goals
        self._checked: Goal | None = None  # between the two callbacks of one request
        self._running: dict[bytes, ActionGoal] = {}  # by goal ID, until the result is sent
        self._server = ActionServer(
            node,
            kind,
            node.resolve_topic_name(ACTION),  # rclpy does not remap the names of actions
            self._execute,
            goal_callback=self._on_request,
            handle_accepted_callback=self._on_accepted,
            cancel_callback=self._on_cancel,
        )
        self._state = node.create_service(GetState, f"{NAVIGATOR}/get_state", self._on_state)

    def _on_request(self, request: Any) -> GoalResponse:
        self._checked = None if self._goals.navigator else self._goals.check(request.pose)
        return GoalResponse.REJECT if self._checked is None else GoalResponse.ACCEPT

    def _on_accepted(self, handle: Any) -> None:
        assert self._checked is not None
        client = ActionGoal(self._kind, handle, self._agent, self._goals.world)
        self._running[bytes(handle.goal_id.uuid)] = client
        self._goals.begin(self._checked, client)
        handle.execute()

    async def _execute(self, handle: Any) -> Any:
        key = bytes(handle.goal_id.uuid)
        try:
            return await self._running[key].finish()
        finally:
            del self._running[key]

    def _on_cancel(self, handle: Any) -> CancelResponse:
        client = self._running.get(bytes(handle.goal_id.uuid))
        if client is None or client.outcome.done():  # the robot may have a newer goal
            return CancelResponse.REJECT
        self._goals.end(GoalState.CANCELED)
        return CancelResponse.ACCEPT

    def _on_state(self, _: Any, answer: Any) -> Any:
        if self._agent.sensed is None or self._agent.unready:
            answer.current_state = State(id=State.PRIMARY_STATE_INACTIVE, label="inactive")
        else:
            answer.current_state = State(id=State.PRIMARY_STATE_ACTIVE, label="active")
        return answer

    @property
    def is_busy(self) -> bool:
        """Whether a client still waits for a result."""
        return bool(self._running)

    def close(self) -> None:
        """Withdraw the action and the service."""
        self._node.destroy_service(self._state)
        self._server.destroy()
