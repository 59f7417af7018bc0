"""A ground station as a ROS 2 node: an operator's signed requests to the swarm, and what robots answer.

===================  ==============================  =======================================================
in ``/goal_pose``    geometry_msgs/PoseStamped       m, world frame; RViz's goal tool: all are to go there
in ``rx``            std_msgs/UInt8MultiArray        frames of robots
out ``tx``           std_msgs/UInt8MultiArray        a signed request, twice a second until it is answered
out ``ruling``       std_msgs/String                 each answer, a sentence
===================  ==============================  =======================================================

``tx`` and ``rx`` are ``/swarm/air``; with the parameter ``robot`` those of one robot of a simulated world. The
parameters are those of `TYPES`.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, cast, get_args

from geometry_msgs.msg import PoseStamped
from rclpy.node import Node
from std_msgs.msg import String, UInt8MultiArray

from swarm_consensus.errors import SwarmError, nearest
from swarm_consensus.network.frame import Frame, notes_of
from swarm_consensus.ros.environment import visiting
from swarm_consensus.ros.executor import EventLoop, run_main, session, visit
from swarm_consensus.ros.parameters import read_parameters
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.wire import WORLD_FRAME, frame_from_ros, frame_to_ros
from swarm_consensus.scenario.find import load
from swarm_consensus.systems.operators.order_syntax import Goto, order
from swarm_consensus.systems.operators.orders import RULING, packet_of, read_answer
from swarm_consensus.systems.operators.roles import ALWAYS, Body, Order, Ruling, sign
from swarm_consensus.systems.operators.station import OperatorStation, Seal, desk, said

AGAIN_S = 0.5
AHEAD = 10 * 365 * 86_400_000  # ms, by which another station may have been fast: a liar must not use up all numbers
AIR = "/swarm/air"
TYPES = {
    "scenario": str,  # the placed scenario, the same that the robots have
    "operator": str,  # whose private key signs
    "keys": str,  # folder of keys; default: $SWARM_KEYS, or ~/.swarm/keys
    "swarm": str,  # for which swarm signatures are; default: the scenario's name
    "seal": str,  # identity, group, none, or simulated
    "robot": str,  # of a simulated world, by whose topics it talks; default: over the air
}


class GroundStation(Node):
    """Sends one request at a time.

    Parameters
    ----------
    side
        Who speaks, and how it knows the robots.
    robot
        See above; also several.
    told
        Called with each answer.
    heard
        Called with each frame that is proven.
    goals
        Whether it signs what is said on ``/goal_pose``, whoever says it.
    node
        Further arguments of rclpy's Node.
    """

    def __init__(
        self,
        side: OperatorStation,
        robot: str | Sequence[str] = "",
        told: Callable[[Ruling], None] = lambda _: None,
        heard: Callable[[Frame], None] = lambda _: None,
        goals: bool = True,
        **node: Any,
    ) -> None:
        super().__init__("ground_station", start_parameter_services=False, **node)
        self._side, self._told, self._heard = side, told, heard
        self._number = 0
        self._packet = b""
        self._sending = False
        self._heeded: set[int] = set()  # robots by whose word the request was signed again: each once, for one may lie
        robots = [robot] if isinstance(robot, str) else robot
        topics = [(f"/{each}/rx", f"/{each}/tx") if each else (AIR, AIR) for each in robots]
        self._tx = [self.create_publisher(UInt8MultiArray, out, CLOCK.air) for out, _ in topics]
        self._ruling = self.create_publisher(String, "ruling", 10)
        for _, comes in topics:
            self.create_subscription(UInt8MultiArray, comes, self._on_frame, CLOCK.air, raw=True)
        if goals:
            self.create_subscription(PoseStamped, "/goal_pose", self._on_goal, 10)
        self.create_timer(AGAIN_S, self._send)
        if side.body is not None:
            self.ask(side.body)

    def ask(self, body: Body, after: int = 0) -> None:
        """Sign a request and send it until it is answered; one before it is given up.

        Parameters
        ----------
        body
            What is asked for.
        after
            Number of a request that its operator signed before, maybe at another station.
        """
        self._body = body
        if not after:
            self._heeded.clear()
        self._number = max(self._number + 1, after + 1, _now())  # grows for ever, also over restarts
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
        self._heard(frame)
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
                self._told(answer[1])

    def _on_goal(self, message: PoseStamped) -> None:
        frame, place = message.header.frame_id, message.pose.position
        if frame not in ("", WORLD_FRAME):
            words = f"a goal in frame '{frame}' is ignored, must be in '{WORLD_FRAME}': set RViz's Fixed Frame"
            self.get_logger().warning(words)
            return
        self.ask(order("goto", Goto([float(place.x), float(place.y)])))


def _now() -> int:
    """Number of a request that is signed now, ms since 1970."""
    return round(time.time() * 1000.0)


def run(arguments: list[str]) -> None:
    """Run a ground station until SIGINT or SIGTERM."""
    from swarm_consensus.ros.scenery import show_ground  # noqa: PLC0415 - who only halts a swarm waits for no markers

    with visiting(), session(arguments):
        given, _ = read_parameters(arguments, "ground_station", TYPES)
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
        name = given["operator"]
        node.get_logger().warning(
            f"whoever publishes on /goal_pose sends the swarm there in the name of {name}; swarm console asks first"
        )
        show_ground(node, load(Path(given["scenario"])))
        node._told = lambda ruling: node.get_logger().info(said(ruling)) and None
        loop = EventLoop()
        loop.add(node)
        try:
            loop.run()
        finally:
            loop.close()


def ask_once(side: OperatorStation, robot: str, wait: float, tell: Callable[[Ruling], None]) -> Ruling | None:
    """Send one request; return the ruling of the log, or None if there was none in so many seconds.

    Raises
    ------
    KeyboardInterrupt
        On SIGINT or SIGTERM.
    """
    final: list[Ruling] = []

    def station(end: Callable[[], None]) -> GroundStation:
        def told(ruling: Ruling) -> None:
            tell(ruling)
            if ruling.index:
                final.append(ruling)
                end()

        node = GroundStation(side, robot, told, goals=False)
        node.create_timer(wait, end)
        return node

    visit(station)
    return final[0] if final else None


def main() -> int:
    """Console script ``ground_station``."""
    return run_main(run, sys.argv)


if __name__ == "__main__":
    sys.exit(main())
