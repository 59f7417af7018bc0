"""The ground station node: sends an operator's signed requests to the swarm and reports the replies.

======================  =========================  ==============================================================
in ``/goal_pose``       geometry_msgs/PoseStamped  m, world frame; a goal for all robots, from RViz's goal tool
in ``rx``               std_msgs/UInt8MultiArray   the robots' frames
out ``tx``              std_msgs/UInt8MultiArray   a signed request, repeated at 2 Hz until it is answered
out ``ruling``          std_msgs/String            each reply, as text
======================  =========================  ==============================================================

Its parameters are in `PARAMETERS`. Without ``robot``, both ``tx`` and ``rx`` are ``/swarm/air``. The node also
publishes the map, as in `swarm_consensus.ros.scenery`.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, cast, get_args

from geometry_msgs.msg import PoseStamped
from rclpy.clock import Clock, ClockType
from rclpy.node import Node
from std_msgs.msg import String, UInt8MultiArray

from swarm_consensus.errors import SwarmError, nearest
from swarm_consensus.network import key_files
from swarm_consensus.network.frame import Frame, notes_of
from swarm_consensus.ros.environment import client_environment
from swarm_consensus.ros.executor import EventLoop, run_main, session, visit
from swarm_consensus.ros.parameter_services import offer_parameters
from swarm_consensus.ros.parameters import read_parameters
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.wire import WORLD_FRAME, frame_from_ros, frame_to_ros
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.systems.operators.order_syntax import Goto, order
from swarm_consensus.systems.operators.orders import RULING, packet_of, read_answer
from swarm_consensus.systems.operators.roles import ALWAYS, Body, Order, Ruling, sign
from swarm_consensus.systems.operators.station import OperatorStation, Seal, desk, said

AGAIN_S = 0.5
# ms, maximum clock lead of another station; stops a Byzantine robot from exhausting the request numbers
AHEAD = 10 * 365 * 86_400_000
AIR = "/swarm/air"
PARAMETERS = {
    "scenario": (str, "World file with placed robots, the same as on the robots"),
    "operator": (str, "Operator whose private key signs"),
    "keys": (str, "Key folder; default: $SWARM_KEYS, or ~/.swarm/keys"),
    "swarm": (str, "Swarm name for signatures; default: the world's name"),
    "seal": (str, "Frame authentication: identity (default), group, none or simulated"),
    "robot": (str, "In simulation only: the robot whose topics carry the requests"),
}


class GroundStation(Node):
    """Sends one signed request at a time.

    Parameters
    ----------
    side
        The operator's key and the verifier of the robots' frames.
    robot
        The simulated robot or robots whose topics to use; '' for the radio topic.
    on_ruling
        Called with each reply.
    on_frame
        Called with each authenticated frame.
    goals
        Whether to sign every goal on ``/goal_pose``, regardless of its publisher.
    """

    def __init__(
        self,
        side: OperatorStation,
        robot: str | Sequence[str] = "",
        on_ruling: Callable[[Ruling], None] = lambda _: None,
        on_frame: Callable[[Frame], None] = lambda _: None,
        goals: bool = True,
        **node: Any,
    ) -> None:
        super().__init__("ground_station", start_parameter_services=False, **node)
        self._side, self._ruling_callback, self._frame_callback = side, on_ruling, on_frame
        self._number = 0
        self._packet = b""
        self._sending = False
        self._heeded: set[int] = set()  # robots whose reply caused a re-signing; once each, as one may be Byzantine
        robots = [robot] if isinstance(robot, str) else robot
        topics = [(f"/{each}/rx", f"/{each}/tx") if each else (AIR, AIR) for each in robots]
        self._tx = [self.create_publisher(UInt8MultiArray, out, CLOCK.air) for out, _ in topics]
        self._ruling = self.create_publisher(String, "ruling", 10)
        for _, comes in topics:
            self.create_subscription(UInt8MultiArray, comes, self._on_frame, CLOCK.air, raw=True)
        if goals:
            self.create_subscription(PoseStamped, "/goal_pose", self._on_goal, 10)
        # A halt must be repeated even if simulated time stands still.
        self.create_timer(AGAIN_S, self._send, clock=Clock(clock_type=ClockType.STEADY_TIME))
        if side.body is not None:
            self.ask(side.body)

    def ask(self, body: Body, after: int = 0) -> None:
        """Sign a request and repeat it until it is answered. It replaces any pending request.

        `after` is the number of an earlier request by the same operator, possibly from another station.
        """
        self._body = body
        if not after:
            self._heeded.clear()
        self._number = max(self._number + 1, after + 1, _now())  # strictly increasing, also across restarts
        self._packet = frame_to_ros(packet_of(sign(self._side.key, self._number, body, self._side.swarm)))
        self._sending = True
        self._send()

    def _send(self) -> None:
        for air in self._tx if self._sending else ():
            air.publish(self._packet)

    def _on_frame(self, data: bytes) -> None:
        frame = self._side.ears.frame(frame_from_ros(data), int(time.time()))
        if frame is None:
            return
        self._frame_callback(frame)
        for note in notes_of(frame, RULING):
            answer = read_answer(note)
            if answer is None or (answer[0].author, answer[0].number) != (self._side.key.public.raw, self._number):
                continue
            # A request is not signed again above one that another station signed since: that is newer and may be a
            # halt. The exceptions are the stops that cannot lift a halt; otherwise any later order would cancel them.
            stops = isinstance(self._body, Order) and self._body.action in (ALWAYS, "disarm")
            ahead = (self._number if stops else max(self._number, _now())) < answer[0].newest < _now() + AHEAD
            if self._sending and not answer[1].index and ahead and frame.sender not in self._heeded:
                self._heeded.add(frame.sender)
                self.ask(self._body, answer[0].newest)
            elif self._sending:
                self._sending = not answer[1].index
                self._ruling.publish(String(data=said(answer[1])))
                self._ruling_callback(answer[1])

    def _on_goal(self, message: PoseStamped) -> None:
        frame, place = message.header.frame_id, message.pose.position
        if frame not in ("", WORLD_FRAME):
            words = f"a goal in frame '{frame}' is ignored, must be in '{WORLD_FRAME}': set RViz's Fixed Frame"
            self.get_logger().warning(words)
            return
        self.ask(order("goto", Goto([float(place.x), float(place.y)])))


def _now() -> int:
    """Return the Unix time in ms, which numbers the requests."""
    return round(time.time() * 1000.0)


def run(arguments: list[str]) -> None:
    """Run a ground station until SIGINT or SIGTERM."""
    from swarm_consensus.ros.scenery import publish_map  # noqa: PLC0415 - a halt command must not wait for this

    with client_environment(), session(arguments):
        given, _ = read_parameters(arguments, "ground_station", PARAMETERS)
        for name in ("scenario", "operator"):
            if not given.get(name):
                raise SwarmError(f"parameter {name} is missing")
        seal = given.get("seal") or "identity"
        if seal not in get_args(Seal):
            known = ", ".join(get_args(Seal))
            raise SwarmError(f"parameter seal is '{seal}', must be one of {known}{nearest(seal, get_args(Seal))}")
        keys = Path(given["keys"]) if given.get("keys") else None
        robot, swarm = given.get("robot") or "", given.get("swarm") or ""
        side = desk(Path(given["scenario"]), given["operator"], (), cast("Seal", seal), keys, swarm, robot)
        node = GroundStation(side, robot)
        folder = str(key_files.folder(given.get("keys")))
        used = {"keys": folder, "swarm": side.swarm.decode(), "seal": seal, "robot": robot}
        offer_parameters(node, PARAMETERS, given | used)
        name = given["operator"]
        node.get_logger().warning(
            f"any goal published on /goal_pose is signed as {name}; 'swarm console' asks for confirmation"
        )
        publish_map(node, load(Path(given["scenario"])))
        node._ruling_callback = lambda ruling: node.get_logger().info(said(ruling)) and None
        loop = EventLoop()
        loop.add(node)
        try:
            loop.run()
        finally:
            loop.close()


def ask_once(side: OperatorStation, robot: str, wait: float, tell: Callable[[Ruling], None]) -> Ruling | None:
    """Send one request, and return the log's decision, or None if there is none within `wait` s.

    Raises `KeyboardInterrupt` on SIGINT or SIGTERM.
    """
    final: list[Ruling] = []

    def station(end: Callable[[], None]) -> GroundStation:
        def on_ruling(ruling: Ruling) -> None:
            tell(ruling)
            if ruling.index:
                final.append(ruling)
                end()

        node = GroundStation(side, robot, on_ruling, goals=False)
        node.create_timer(wait, end)
        return node

    visit(station)
    return final[0] if final else None


def main() -> int:
    """Console script ``ground_station``."""
    return run_main(run, sys.argv)


if __name__ == "__main__":
    sys.exit(main())
