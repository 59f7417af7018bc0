"""The ground station node: sends an operator's signed requests to the swarm and reports the replies.

======================  =========================  ==============================================================
in ``/goal_pose``       geometry_msgs/PoseStamped  m, world frame; a goal for all robots, from RViz's goal tool
in ``rx``               std_msgs/UInt8MultiArray   the robots' frames
out ``tx``              std_msgs/UInt8MultiArray   a signed request, repeated at 2 Hz until it is answered
out ``ruling``          std_msgs/String            each reply, as text
======================  =========================  ==============================================================

Its parameters are in `PARAMETERS`. Without ``robot``, both ``tx`` and ``rx`` are ``/swarm/air``. The node also
publishes the map, as in `swarm_consensus.ros.scenery`. It signs every goal, so only programs on this computer can
reach it, unless ``on_board`` is false.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any, cast, get_args

from geometry_msgs.msg import PoseStamped
from rclpy.clock import Clock, ClockType
from std_msgs.msg import String

from swarm_consensus.errors import SwarmError, nearest
from swarm_consensus.ground_station.client.requester import AGAIN_S, Requester
from swarm_consensus.ground_station.fleet.record import station_link
from swarm_consensus.network import key_files
from swarm_consensus.network.link_settings import DESCRIPTIONS, LinkSettings
from swarm_consensus.ros.confinement import node_session
from swarm_consensus.ros.environment import robot_environment
from swarm_consensus.ros.executor import EventLoop, run_main, visit
from swarm_consensus.ros.guarded_node import GuardedNode
from swarm_consensus.ros.link.radio_link import station_radio
from swarm_consensus.ros.parameter_services import offer_parameters
from swarm_consensus.ros.reach import ON_BOARD, with_link_default
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.systems.operators.public import Body, Goto, OperatorStation, Ruling, Seal, desk, order, said
from swarm_consensus.utilities.cdr import WORLD_FRAME

PARAMETERS = {
    "scenario": (str, "World file with placed robots, the same as on the robots"),
    "operator": (str, "Operator whose private key signs"),
    "keys": (str, "Key folder; default: $SWARM_KEYS, or ~/.swarm/keys"),
    "swarm": (str, "Swarm name for signatures; default: the world's name"),
    "seal": (str, "Frame authentication: identity (default), group, none or simulated"),
    "robot": (str, "In simulation only: the robot whose topics carry the requests"),
    **{name: (str, text) for name, text in DESCRIPTIONS.items()},
}
_OWN = PARAMETERS | {"on_board": ON_BOARD}  # the console shows the others too


class GroundStation(GuardedNode):
    """Sends one signed request at a time.

    Parameters
    ----------
    side
        The operator's key and the verifier of the robots' frames.
    robot
        The simulated robot whose topics to use; '' for the radio topic.
    on_ruling
        Called with each reply.
    goals
        Whether to sign every goal on ``/goal_pose``, regardless of its publisher.
    link
        The link to real robots; None for only the radio topic.
    """

    def __init__(
        self,
        side: OperatorStation,
        robot: str = "",
        on_ruling: Callable[[Ruling], None] = lambda _: None,
        goals: bool = True,
        link: LinkSettings | None = None,
        **node: Any,
    ) -> None:
        super().__init__("ground_station", start_parameter_services=False, **node)
        self._ears, self._ruling_callback = side.ears, on_ruling
        self.requester = Requester(side.key, side.swarm)
        self._radio = station_radio(self, self.guarded("a packet", self._on_packet), link, [robot] if robot else [])
        self._ruling = self.create_publisher(String, "ruling", 10)
        if goals:
            self.create_subscription(PoseStamped, "/goal_pose", self._on_goal, 10)
        # A halt must be repeated even if simulated time stands still.
        self.create_timer(AGAIN_S, self._send, clock=Clock(clock_type=ClockType.STEADY_TIME))
        if side.body is not None:
            self.ask(side.body)

    def ask(self, body: Body) -> None:
        """Sign a request and repeat it until it is answered. It replaces any pending request."""
        self.requester.ask(body)
        self._send()

    def _send(self) -> None:
        self._radio.send(self.requester.packet)

    def _on_packet(self, packet: bytes) -> None:
        frame, number = self._ears.frame(packet, int(time.time())), self.requester.number
        for ruling in () if frame is None else self.requester.rulings(frame):
            self._ruling.publish(String(data=said(ruling)))
            self._ruling_callback(ruling)
        if self.requester.number != number:  # signed again
            self._send()

    def _on_goal(self, message: PoseStamped) -> None:
        frame, place = message.header.frame_id, message.pose.position
        if frame not in ("", WORLD_FRAME):
            text = f"a goal in frame '{frame}' is ignored, must be in '{WORLD_FRAME}': set RViz's Fixed Frame"
            self.get_logger().warning(text)
            return
        self.ask(order("goto", Goto([float(place.x), float(place.y)])))


def run(arguments: list[str]) -> None:
    """Run a ground station until SIGINT or SIGTERM."""
    from swarm_consensus.ros.scenery import publish_map  # noqa: PLC0415 - a halt command must not wait for this

    with robot_environment(), node_session(arguments, _OWN, "ground_station") as (given, _):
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
        link = station_link(Path(given["scenario"]), given)
        link = replace(link, on_board=with_link_default(given).get("on_board", False))
        node = GroundStation(side, robot, link=link)
        folder = str(key_files.folder(given.get("keys")))
        used = {"keys": folder, "swarm": side.swarm.decode(), "seal": seal, "robot": robot}
        used |= {name: getattr(link, name) for name in DESCRIPTIONS}
        offer_parameters(node, _OWN, given | used)
        name = given["operator"]
        node.get_logger().warning(
            f"any goal published on /goal_pose is signed as {name}; 'swarm console' asks for confirmation"
        )
        publish_map(node, load(Path(given["scenario"])))
        node._ruling_callback = lambda ruling: node.get_logger().info(said(ruling)) and None
        with closing(EventLoop(node)) as loop:
            loop.run()


def ask(
    side: OperatorStation, robot: str, wait: float, tell: Callable[[Ruling], None], link: LinkSettings | None = None
) -> Ruling | None:
    """Send the request of `side`, and return the log's ruling; None if there is none within `wait` s.

    Raises `KeyboardInterrupt` on SIGINT or SIGTERM.
    """
    final: list[Ruling] = []

    def station(end: Callable[[], None]) -> GroundStation:
        def on_ruling(ruling: Ruling) -> None:
            tell(ruling)
            if ruling.index:
                final.append(ruling)
                end()

        node = GroundStation(side, robot, on_ruling, goals=False, link=link)
        node.create_timer(wait, end)
        return node

    visit(station)
    return final[0] if final else None


def main() -> int:
    """Console script ``ground_station``."""
    return run_main(run, sys.argv)


if __name__ == "__main__":
    sys.exit(main())
