"""Makes Nav2 a rover's external controller; see `swarm_consensus.robot.controller`.

Names are relative to Nav2's namespace, except ``cmd_vel_in``.

==========================  =================================  ====================================================
action ``follow_path``      nav2_msgs/FollowPath               the next metres of the robot's path
action ``dock_robot``       nav2_msgs/DockRobot                at a place with ``controller: true``
action ``undock_robot``     nav2_msgs/UndockRobot              likewise
out ``speed_limit``         nav2_msgs/SpeedLimit               of a zone, m/s; 0: none
in ``cmd_vel_in``           geometry_msgs/Twist, TwistStamped  Nav2's commands
==========================  =================================  ====================================================

It also calls ``get_state``, ``list_parameters`` and ``get_parameters`` of the two servers.
"""

from __future__ import annotations

from importlib import import_module
from types import ModuleType

from rclpy.clock import Clock, ClockType
from rclpy.node import Node

from swarm_consensus.errors import SwarmError
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.controller import ControllerAction, ControllerGoal
from swarm_consensus.robot.messages import ControllerReport, ControllerResult
from swarm_consensus.ros.nav2.action_channel import ActionChannel
from swarm_consensus.ros.nav2.goals import GoalWriter
from swarm_consensus.ros.nav2.server_watch import ServerWatch
from swarm_consensus.ros.robot import commands
from swarm_consensus.ros.robot.frames import RobotFrames
from swarm_consensus.ros.robot.velocity_input import TOPIC, VelocityInput, other_publishers
from swarm_consensus.ros.stopwatch import Stopwatch
from swarm_consensus.ros.ticks import tick_nanoseconds
from swarm_consensus.rovers.nav2.parameters import CONTROLLER, DOCKING, parameter_problems
from swarm_consensus.rovers.nav2.results import ACTIONS, NOT_IN_DATABASE, result_of

LOOK_S = 0.5  # between two checks of the servers
_TYPES = {
    ControllerAction.FOLLOW: "FollowPath",
    ControllerAction.DOCK: "DockRobot",
    ControllerAction.UNDOCK: "UndockRobot",
}
_SERVERS = {CONTROLLER: (ControllerAction.FOLLOW,), DOCKING: (ControllerAction.DOCK, ControllerAction.UNDOCK)}
_PUBLISHERS = {*_SERVERS, "velocity_smoother", "collision_monitor", "behavior_server", "following_server"}


def nav2_messages() -> tuple[ModuleType, ModuleType]:
    """Return the actions and the messages of ``nav2_msgs``, or raise `SwarmError`."""
    try:
        actions, messages = import_module("nav2_msgs.action"), import_module("nav2_msgs.msg")
    except ImportError as error:
        repair = "install ros-$ROS_DISTRO-nav2-msgs, and source the workspace of Nav2 before this node starts"
        raise SwarmError(f"navigation is nav2, but nav2_msgs cannot be imported ({error}): {repair}") from error
    if missing := [name for name in _TYPES.values() if not hasattr(actions, name)]:
        raise SwarmError(f"navigation is nav2, but nav2_msgs has no {missing[0]}: install Nav2 of Jazzy or later")
    return actions, messages


class Nav2Client:
    """Call `take` before each tick, and `follow` after it. `namespace` is Nav2's; '' for that of the node."""

    def __init__(self, node: Node, agent: Agent, frames: RobotFrames, namespace: str) -> None:
        actions, messages = nav2_messages()
        self._node = node
        self._agent = agent
        self._prefix = f"{namespace.rstrip('/')}/" if namespace else ""
        self._steady = Stopwatch.of(node)
        self._velocity = VelocityInput(node, frames)
        self._writer = GoalWriter(actions, frames.worlds[0])
        self._channels = {
            action: ActionChannel(node, getattr(actions, _TYPES[action]), self._name(name))
            for action, name in ACTIONS.items()
        }
        self._servers = {name: ServerWatch(node, self._name(name), self._steady()) for name in _SERVERS}
        self._limits = node.create_publisher(messages.SpeedLimit, self._name("speed_limit"), 1)
        self._limit: float | None = None  # m/s, as last published
        self._goal: ControllerGoal | None = None  # as last sent
        self._by_name = False  # that goal names a dock of Nav2's database
        self.unavailable = ""
        self._look()
        node.create_timer(LOOK_S, self._look, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def _name(self, name: str) -> str:
        return str(self._node.resolve_topic_name(self._prefix + name))

    def _look(self) -> None:
        self._velocity.look()
        for channel in self._channels.values():
            channel.look()
        for server in self._servers.values():
            server.look(self._steady())
        self.unavailable = self._bypass() or self._missing_server()
        if self.unavailable or self._limit:  # a server that has restarted knows no limit, or that of an earlier node
            self._limit = None

    def _bypass(self) -> str:
        """A goal must not start commands that reach the base without the shield."""
        output = self._node.resolve_topic_name(commands.TOPIC)
        for name in other_publishers(self._node, output):
            if name.rpartition("/")[2] in _PUBLISHERS:
                repair = f"start Nav2 with nav2.launch.py, or remap it to {self._node.resolve_topic_name(TOPIC)}"
                return f"{name} publishes on {output}, past the safety filter: {repair}"
        return ""

    def _missing_server(self) -> str:
        docks = any(place.is_controlled for place in self._agent.config.places.values())
        for name in (CONTROLLER, DOCKING) if docks else (CONTROLLER,):
            if trouble := self._servers[name].trouble:
                return f"Nav2's {name} {trouble}"
            for action in _SERVERS[name]:
                if not self._channels[action].is_ready:
                    return f"no server offers {self._name(ACTIONS[action])}: start Nav2, or set nav2_namespace"
        return ""

    def take(self, tick: int, heading: float) -> ControllerReport:
        """Return what has arrived for a tick of a robot with a heading in rad."""
        command = self._velocity.take(tick_nanoseconds(tick, self._agent.config.rate), heading)
        return ControllerReport(command, self._result(), self.unavailable)

    def _result(self) -> ControllerResult | None:
        goal, outcomes = self._goal, {action: channel.poll() for action, channel in self._channels.items()}
        if goal is None or (outcome := outcomes[goal.action]) is None:
            return None
        has_succeeded, code = outcome
        if code == NOT_IN_DATABASE and self._by_name:
            self._send(goal, by_name=False)
            return None
        return result_of(goal, None if has_succeeded else code)

    def follow(self) -> None:
        """Send or cancel the robot's goal, and publish its speed limit."""
        state, sent = self._agent.parts.intents.controller, self._goal
        goal = None if self.unavailable else state.goal
        if state.speed_limit != self._limit and not self.unavailable:
            self._limit = state.speed_limit
            self._limits.publish(self._limits.msg_type(percentage=False, speed_limit=state.speed_limit))
        if sent is not None and (goal is None or goal.action is not sent.action):
            self._channels[sent.action].cancel()
        self._goal = goal
        if goal is not None and goal is not sent:
            self._send(goal, by_name=True)

    def _send(self, goal: ControllerGoal, by_name: bool) -> None:
        self._by_name = by_name
        if goal.path is not None:
            message = self._writer.follow_path(goal.path, self._servers[CONTROLLER].parameters)
        elif goal.action is ControllerAction.DOCK and goal.place is not None:
            message = self._writer.dock_robot(goal.place, by_name)
        else:
            message = self._writer.undock_robot()
        self._channels[goal.action].send(message)

    def discard(self) -> None:
        """Forget the last velocity while ticks have stopped, so that it does not count as fresh when they resume."""
        self._velocity.discard()

    def faults(self) -> str:
        """Return why the last velocity was refused, or ''."""
        return f"{TOPIC}: {self._velocity.fault}" if self._velocity.fault else ""

    def problems(self) -> list[str]:
        """Return the parameters of Nav2 that conflict with the robot's settings."""
        return parameter_problems(self._agent.config, *(self._servers[name].parameters for name in _SERVERS))
