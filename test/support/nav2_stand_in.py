"""The ROS interface of the stand-in for Nav2: its messages and services, on a node that needs no middleware.

Time advances only in `StandInNode.advance`, which also delivers the responses.
"""

from __future__ import annotations

import logging
from types import SimpleNamespace as Fields

import numpy as np
from action_msgs.msg import GoalStatus
from geometry_msgs.msg import Twist, Vector3
from lifecycle_msgs.msg import State
from nav2_model import SUCCEEDED, Failing, Following, docking, undocking
from nav_msgs.msg import Path
from rclpy.parameter import Parameter
from rclpy.task import Future

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import ExternalInput
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.ros.robot.frames import FrameNames, RobotFrames
from swarm_consensus.ros.robot.nav2_client import Nav2Client

NAMESPACE = "/robot"
SPEED = 0.5  # m/s


def _action(goal):
    service = Fields(Request=Fields)
    return Fields(Goal=goal, Impl=Fields(SendGoalService=service, GetResultService=service))


def nav2_msgs(*more_ids):
    """Return the modules of nav2_msgs by name. Lyrical's FollowPath has the further field ``path_handler_id``."""
    ids = dict.fromkeys(("controller_id", "goal_checker_id", "progress_checker_id", *more_ids), "")
    actions = Fields(
        FollowPath=_action(lambda: Fields(path=Path(), **ids)), DockRobot=_action(Fields), UndockRobot=_action(Fields)
    )
    return {"nav2_msgs": Fields(), "nav2_msgs.action": actions, "nav2_msgs.msg": Fields(SpeedLimit=Fields)}


class Servers:
    """The controller server and the docking server. `requests` lists the goals and cancellations that they got."""

    def __init__(self):
        self.state = "active"
        self.parameters = {
            "controller_server": {
                "controller_plugins": ["FollowPath"],
                "goal_checker_plugins": ["general_goal_checker", "precise_goal_checker"],
                "path_handler_plugins": ["handler", "other"],  # after Jazzy
                "FollowPath.desired_linear_vel": SPEED,
            },
            "docking_server": {"controller.v_linear_max": 0.15, "station.stall_joint_names": None},
        }
        self.docks = {}  # x, y and yaw, by name
        self.limit = 0.0
        self.requests = []
        self.running = {}  # by action: goal ID and `Run`
        self._results = {}  # status and error code, by goal ID
        self.pose = (0.0, 0.0, 0.0)

    def answer(self, name, request):
        """Return the response of a service; None if there is none yet."""
        server, *_, service = name.split("/")
        return getattr(self, f"_{service}")(server, request)

    def _get_state(self, *_):
        number = State.PRIMARY_STATE_ACTIVE if self.state == "active" else State.PRIMARY_STATE_INACTIVE
        return Fields(current_state=State(id=number, label=self.state))

    def _list_parameters(self, server, _):
        return Fields(result=Fields(names=list(self.parameters[server])))

    def _get_parameter_types(self, server, request):
        return Fields(types=[Parameter("", value=self.parameters[server][name]).type_.value for name in request.names])

    def _get_parameters(self, server, request):
        values = [self.parameters[server][name] for name in request.names]
        return Fields(values=[] if None in values else [Parameter("", value=e).get_parameter_value() for e in values])

    def _send_goal(self, action, request):
        self.requests.append((action, request.goal))
        if self.state == "active":
            run = self._run_for(action, request.goal)
            self._end(action, GoalStatus.STATUS_ABORTED, 0)
            self.running[action] = bytes(request.goal_id.uuid), run
        return Fields(accepted=self.state == "active")

    def _run_for(self, action, goal):
        if action == "undock_robot":
            return undocking(*self.pose)
        if action == "dock_robot" and goal.use_dock_id:
            return docking(*self.docks[goal.dock_id]) if goal.dock_id in self.docks else Failing(901)
        if action == "dock_robot":
            pose = goal.dock_pose.pose
            return docking(pose.position.x, pose.position.y, 2.0 * np.arctan2(pose.orientation.z, pose.orientation.w))
        if goal.goal_checker_id not in self.parameters["controller_server"]["goal_checker_plugins"]:
            return Failing(100)
        _, run = self.running.get(action, (None, None))
        run = run if isinstance(run, Following) else Following(SPEED, 1.8)
        run.path = np.array([(each.pose.position.x, each.pose.position.y) for each in goal.path.poses])
        return run

    def _cancel_goal(self, action, request):
        self.requests.append((action, "cancel"))
        named = bytes(request.goal_info.goal_id.uuid)
        if action in self.running and named in (bytes(16), self.running[action][0]):
            self._end(action, GoalStatus.STATUS_CANCELED, 0)
        return Fields()

    def _get_result(self, _, request):
        status, code = self._results.get(bytes(request.goal_id.uuid), (None, 0))
        return status and Fields(status=status, result=Fields(error_code=code))

    def _end(self, action, status, code):
        if action in self.running:
            self._results[self.running.pop(action)[0]] = status, code

    def commands(self, time):
        """Yield the commands of the running goals."""
        for action, (_, run) in list(self.running.items()):
            run.limit = self.limit
            yield run.step(*self.pose, time)
            if run.has_ended:
                status = GoalStatus.STATUS_SUCCEEDED if run.outcome is SUCCEEDED else GoalStatus.STATUS_ABORTED
                self._end(action, status, run.outcome or 0)


class StandInNode:
    """What the client uses of a node. With `servers` None, Nav2 is dead, and stays in the graph while `is_listed`."""

    def __init__(self):
        self.servers = Servers()
        self.is_listed = True
        self.publishers = {f"{NAMESPACE}/cmd_vel_in": "collision_monitor"}  # their nodes' names, by topic
        self.limits = []
        self.open_requests = {}  # by future: the service's name, the request, and the servers that have got it
        self.time = 0.0
        self._timers = []
        self._on_command = None

    def advance(self, time, pose):
        self.time = time
        for future, (name, request, servers) in list(self.open_requests.items()):
            if servers is self.servers is not None and (response := servers.answer(name, request)) is not None:
                future.set_result(response)
                del self.open_requests[future]
        if self.servers is not None:
            self.servers.pose = pose
            for forward, _, turn in self.servers.commands(time):
                self._on_command(Twist(linear=Vector3(x=float(forward)), angular=Vector3(z=float(turn))))
        for timer in [each for each in self._timers if time >= each.due]:
            timer.due = time + timer.period - 1e-6
            timer.callback()

    def create_client(self, kind, name):
        def call_async(request):
            future = Future()
            self.open_requests[future] = name.removeprefix(f"{NAMESPACE}/"), request, self.servers
            return future

        return Fields(
            srv_type=kind,
            service_is_ready=lambda: self.is_listed and name.startswith(f"{NAMESPACE}/"),
            call_async=call_async,
            remove_pending_request=self.open_requests.pop,
        )

    def create_publisher(self, kind, *_):
        return Fields(msg_type=kind, publish=self._on_limit)

    def _on_limit(self, message):
        assert not message.percentage
        self.limits.append(message.speed_limit)
        if self.servers is not None:
            self.servers.limit = message.speed_limit

    def create_subscription(self, _, __, callback, ___):
        self._on_command = callback
        return callback

    def create_timer(self, period, callback, **_):
        self._timers.append(Fields(period=period, callback=callback, due=self.time + period))

    def get_publishers_info_by_topic(self, topic):
        names = [self.publishers[topic]] if topic in self.publishers else []
        return [Fields(node_namespace=NAMESPACE, node_name=e, topic_type="geometry_msgs/msg/Twist") for e in names]

    def resolve_topic_name(self, name):
        return name if name.startswith("/") else f"{NAMESPACE}/{name}"

    def get_clock(self):
        return Fields(now=lambda: Fields(nanoseconds=round(1e9 * (1.0 + self.time))))

    def get_parameter(self, _):
        return Fields(value=True)  # use_sim_time

    def get_logger(self):
        return logging.getLogger(__name__)

    def get_name(self):
        return "robot"

    def get_namespace(self):
        return NAMESPACE


class ClientAgent(Agent):
    """A rover whose node's real client talks to the stand-in."""

    def __init__(self, *arguments, **named):
        super().__init__(*arguments, **named)
        self.node = StandInNode()
        frames = RobotFrames(lambda: self.node.time, lambda _: None, FrameNames())
        self.client = Nav2Client(self.node, self, frames, "")

    def tick(self, tick_input, *, report=True):
        heading = heading_of(tick_input.odometry.orientation)
        self.node.advance(tick_input.tick / self.config.rate, (*tick_input.odometry.position[:2].tolist(), heading))
        tick_input.external = ExternalInput(controller=self.client.take(tick_input.tick, heading))
        output = super().tick(tick_input, report=report)
        self.client.follow()
        return output
