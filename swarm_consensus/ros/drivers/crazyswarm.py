"""Client for the Crazyswarm2 topics and services of one Crazyflie, in the namespace of its name.

=============================  =========================================  ========================================
in ``status``                  crazyflie_interfaces/Status                flying, armed, tumbled; battery, V
in ``odom``                    nav_msgs/Odometry                          m, m/s
out ``cmd_velocity_world``     crazyflie_interfaces/VelocityWorld         m/s east, north, up
service ``takeoff``, ``land``  crazyflie_interfaces/Takeoff, Land         high-level commands; m, s
``notify_setpoints_stop``      crazyflie_interfaces/NotifySetpointsStop   re-enables high-level commands
``arm``                        crazyflie_interfaces/Arm
``set_parameters``             rcl_interfaces/SetParameters               on the server: selects the controller
=============================  =========================================  ========================================
"""

from __future__ import annotations

import math
from collections.abc import Callable
from importlib import import_module
from typing import Any

import numpy as np
from nav_msgs.msg import Odometry
from rcl_interfaces.msg import Parameter, ParameterType, ParameterValue
from rcl_interfaces.srv import SetParameters
from rclpy.node import Node

from swarm_consensus.errors import SwarmError
from swarm_consensus.robot.tracking.following import in_world
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.cdr import WORLD_FRAME
from swarm_consensus.vehicles.crazyflie.messages import (
    Ascend,
    CrazyflieMotion,
    CrazyflieRequest,
    CrazyflieState,
    HandBack,
    Land,
    SelectVelocityController,
    SetMotors,
    Supervisor,
    WorldVelocity,
)

INTERFACES = "crazyflie_interfaces"
SERVICES = {
    Ascend: ("Takeoff", "takeoff"),
    Land: ("Land", "land"),
    HandBack: ("NotifySetpointsStop", "notify_setpoints_stop"),
    SetMotors: ("Arm", "arm"),
}
SERVER = "/crazyflie_server"
CONTROLLER = "stabilizer.controller"
PID = 1  # the only firmware controller that follows velocity commands
_KNOWN = sum(Supervisor)


def interfaces() -> tuple[Any, Any]:
    """Return Crazyswarm2's message and service modules, or raise `SwarmError` if they are not installed."""
    try:
        return import_module(f"{INTERFACES}.msg"), import_module(f"{INTERFACES}.srv")
    except ImportError as error:
        raise SwarmError(
            f"{INTERFACES} can't be imported ({error}): it comes with Crazyswarm2, so source the workspace"
            " in which that was built (. install/setup.sh) before this node starts"
        ) from error


def _pitch_inverted(orientation: Array) -> Array:
    """Return the quaternion (x, y, z, w) with the same roll and yaw and the opposite pitch, in the Z-Y-X convention."""
    x, y, z, w = orientation.tolist()
    yaw = math.atan2(2.0 * (w * z + x * y), w * w + x * x - y * y - z * z)
    pitch = math.asin(min(max(2.0 * (w * y - x * z), -1.0), 1.0))
    # Rotate by -2 pitch about the pitch axis, which is the world's y axis turned by the yaw.
    a, b, c = math.sin(pitch) * math.sin(yaw), -math.sin(pitch) * math.cos(yaw), math.cos(pitch)
    return np.array([c * x + a * w + b * z, c * y + b * w - a * z, c * z + a * y - b * x, c * w - a * x - b * y])


def _is_from_cpp(message: Odometry) -> bool:
    """Return whether the C++ back end has sent an odometry message, and not that of cflib.

    Both name the same frames. The C++ back end leaves the angular velocity empty (`on_logging_odom`). That of cflib
    copies the gyroscope's floating-point readings, whose noise keeps them from being zero on all three axes.
    """
    rates = message.twist.twist.angular
    return not message.child_frame_id or not (rates.x or rates.y or rates.z)


class Crazyswarm:
    """Exchanges messages with one Crazyflie.

    Parameters
    ----------
    name
        The Crazyflie's name in crazyflies.yaml.
    kinds
        The result of `interfaces`.
    take_state
        Called with each status.
    take_motion
        Called with each odometry, its stamp in ns and the name of its world frame.
    take_controller
        Called once the controller that follows velocity commands is selected.
    """

    def __init__(
        self,
        node: Node,
        name: str,
        kinds: tuple[Any, Any],
        take_state: Callable[[CrazyflieState], None],
        take_motion: Callable[[CrazyflieMotion, int, str], None],
        take_controller: Callable[[], None],
    ) -> None:
        messages, self._services = kinds
        self._kind, self._take_state, self._take_motion = messages.VelocityWorld, take_state, take_motion
        self._velocity = node.create_publisher(self._kind, f"/{name}/cmd_velocity_world", CLOCK.command)
        self._clients = {
            request: node.create_client(getattr(self._services, kind), f"/{name}/{service}")
            for request, (kind, service) in SERVICES.items()
        }
        self._clients[SelectVelocityController] = node.create_client(SetParameters, f"{SERVER}/set_parameters")
        self._take_controller = take_controller
        value = ParameterValue(type=ParameterType.PARAMETER_INTEGER, integer_value=PID)
        self._controller = Parameter(name=f"{name}.params.{CONTROLLER}", value=value)
        self._asked: dict[type, Any] = {}  # the last call of each service
        node.create_subscription(messages.Status, f"/{name}/status", self._on_status, CLOCK.report)
        node.create_subscription(Odometry, f"/{name}/odom", self._on_odometry, CLOCK.control)

    def send(self, request: CrazyflieRequest) -> None:
        """Publish a velocity, or call the service for any other request."""
        if isinstance(request, WorldVelocity):
            message = self._kind()
            message.vel.x, message.vel.y, message.vel.z = request.east, request.north, request.up
            self._velocity.publish(message)
            return
        kind = type(request)
        client = self._clients[kind]
        if kind in self._asked:  # a call made while the server was absent is never answered
            client.remove_pending_request(self._asked[kind])
        self._asked[kind] = client.call_async(self._call(request))
        if kind is SelectVelocityController:
            self._asked[kind].add_done_callback(self._on_parameter)

    def _call(self, request: CrazyflieRequest) -> Any:
        """Convert a request to its service request type."""
        if isinstance(request, SelectVelocityController):
            return SetParameters.Request(parameters=[self._controller])
        call = getattr(self._services, SERVICES[type(request)][0]).Request()
        match request:
            case Ascend(height, duration) | Land(height, duration):
                call.height = height
                call.duration.sec, call.duration.nanosec = int(duration), int(duration % 1.0 * 1e9)
            case SetMotors(on):
                call.arm = on
        return call

    def _on_parameter(self, asked: Any) -> None:
        if all(each.successful for each in asked.result().results):
            self._take_controller()

    def _on_status(self, message: Any) -> None:
        info = Supervisor(message.supervisor_info & _KNOWN)
        self._take_state(CrazyflieState(info, message.pm_state, message.battery_voltage))

    def _on_odometry(self, message: Odometry) -> None:
        place, turn, speed = message.pose.pose.position, message.pose.pose.orientation, message.twist.twist.linear
        position, velocity = np.array([place.x, place.y, place.z]), np.array([speed.x, speed.y, speed.z])
        orientation = np.array([turn.x, turn.y, turn.z, turn.w])
        if not math.isfinite(sum(position) + sum(velocity) + sum(orientation)):
            return
        # Up to release 1.0.7, the C++ back end names no child frame, and gives the Crazyflie's name as the frame.
        stamp, frame = message.header.stamp, message.header.frame_id if message.child_frame_id else WORLD_FRAME
        if _is_from_cpp(message):  # its velocity is in the world frame
            velocity = in_world(orientation * [-1.0, -1.0, -1.0, 1.0], velocity)
        else:
            # The cflib back end builds its quaternion from the firmware's `stabilizer.pitch`, which is positive nose
            # up, without changing the sign (`_log_odom_data_callback`). Its velocity is in the body frame.
            orientation = _pitch_inverted(orientation)
        self._take_motion(
            CrazyflieMotion(position, orientation, velocity), stamp.sec * 1_000_000_000 + stamp.nanosec, frame
        )
