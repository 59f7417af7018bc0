"""Opens Open-RMF's doors for a fleet: python rmf_doors.py ROBOT [ROBOT ...]

Run one bridge per fleet, beside Open-RMF's door supervisor. A zone with `door: true` has the name of its door.

Subscribes: ROBOT/door/action (std_msgs/String), door_states (rmf_door_msgs/DoorState)
Publishes: ROBOT/door/action_result (std_msgs/String), adapter_door_requests (rmf_door_msgs/DoorRequest)
Parameter: requester_id (text), which no other fleet may use

Open-RMF's doors do not acknowledge requests, so safety rests on the first three times below: measure them on your
doors. If the bridge or a robot fails, the door stays open until a robot next closes it.
"""  # noqa: D400

import json
import math
import sys
import time
from collections import defaultdict
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from typing import Literal

import msgspec

FRESH_S = 2.0  # for which a door's state counts; Open-RMF's doors report once a second
SETTLES_S = 3.0  # longest time from a request until the door's state shows its effect
HELD_S = 10.0  # a door that has stayed open for this long after a `close` is held by another fleet
FORGETS_S = 60.0  # tokens are clock ticks, which may start again
CLOSED, MOVING, OPEN, OFFLINE, UNKNOWN = range(5)  # rmf_door_msgs/DoorMode


class RobotRequest(msgspec.Struct):
    key: str
    door: str
    action: Literal["open", "close"]
    token: int


@dataclass
class BridgedDoor:
    """Decides which requests for one door are passed on and answered. Times are of a monotonic clock, s."""

    mode: int = UNKNOWN
    reported: float = -math.inf  # time of that mode
    token: int = 0  # the highest
    accepted: float = -math.inf  # time of the last request that was passed on
    opening: float = math.inf  # since when all of these have been `open`
    closing: float = -math.inf  # time of the last `close`, until the door is seen to leave the open state

    def report(self, mode: int, now: float) -> None:
        if mode == CLOSED or (self.mode, mode) == (OPEN, MOVING):
            self.closing = -math.inf
        self.mode = mode
        self.reported = now

    def accept(self, request: RobotRequest, now: float) -> bool:
        """Return whether to pass a request on. One of an earlier holder of the lease is ignored."""
        if request.token < self.token and now - self.accepted < FORGETS_S:
            return False
        if request.action == "close":
            self.closing = now if self.mode == OPEN or self.opening < math.inf else self.closing
            self.opening = math.inf
        elif self.opening == math.inf or now - self.accepted > FRESH_S:
            self.opening = now  # the supervisor closes a door that nobody holds, so a close may be under way
        self.token = request.token
        self.accepted = now
        return True

    def answer(self, request: RobotRequest, now: float) -> dict[str, str] | None:
        """Return the result of an accepted request, or None if there is none yet."""
        if now - self.reported > FRESH_S:
            return None
        if self.mode == OFFLINE:
            return {"key": request.key, "error": "the door is offline"}
        if request.action == "close":
            is_done = self.mode in (CLOSED, MOVING)
        else:
            is_done = self.mode == OPEN and self.reported >= max(self.opening + SETTLES_S, self.closing + HELD_S)
        return {"key": request.key} if is_done else None


def main() -> None:
    import rclpy  # noqa: PLC0415 - the rules above need no ROS
    from rclpy.executors import ExternalShutdownException  # noqa: PLC0415
    from rclpy.qos import QoSProfile, ReliabilityPolicy  # noqa: PLC0415
    from rclpy.utilities import remove_ros_args  # noqa: PLC0415
    from rmf_door_msgs.msg import DoorRequest, DoorState  # noqa: PLC0415
    from std_msgs.msg import String  # noqa: PLC0415

    def on_state(state: DoorState) -> None:
        doors[state.door_name].report(state.current_mode.value, time.monotonic())

    def on_action(robot: str, message: String) -> None:
        try:
            request = msgspec.json.decode(message.data, type=RobotRequest)
        except msgspec.DecodeError as error:
            node.get_logger().warning(f"{robot}/door/action: {error}", throttle_duration_sec=5.0)
            return
        door, now = doors.get(request.door), time.monotonic()
        if door is None or not requests.get_subscription_count():
            missing = f"state of the door {request.door!r}" if door is None else "door supervisor"
            node.get_logger().warning(f"{robot} waits: there is no {missing}", throttle_duration_sec=5.0)
        elif door.accept(request, now):
            passed = DoorRequest(requester_id=fleet, door_name=request.door)
            passed.request_time = node.get_clock().now().to_msg()
            passed.requested_mode.value = OPEN if request.action == "open" else CLOSED
            requests.publish(passed)
            if result := door.answer(request, now):
                results[robot].publish(String(data=json.dumps(result)))

    if not (robots := remove_ros_args()[1:]):
        sys.exit(__doc__)
    rclpy.init()
    node = rclpy.create_node("rmf_doors")
    fleet = node.declare_parameter("requester_id", "swarm_consensus").value
    doors: dict[str, BridgedDoor] = defaultdict(BridgedDoor)
    requests = node.create_publisher(DoorRequest, "adapter_door_requests", 100)
    results = {robot: node.create_publisher(String, f"{robot}/door/action_result", 10) for robot in robots}
    unrepeated = QoSProfile(depth=100, reliability=ReliabilityPolicy.BEST_EFFORT)  # a state that is sent again is stale
    node.create_subscription(DoorState, "door_states", on_state, unrepeated)
    for robot in robots:
        node.create_subscription(String, f"{robot}/door/action", partial(on_action, robot), 10)
    with suppress(KeyboardInterrupt, ExternalShutdownException):
        rclpy.spin(node)


if __name__ == "__main__":
    main()
