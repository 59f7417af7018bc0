"""A child process that connects a node to the radio topic, and has no other topic.

A DDS participant announces all of its endpoints to every computer that it reaches, and only under the addresses that it
had when it was created. In a process of its own, the radio can have another discovery range than the node, and can be
started again on a new address without holding up a tick.
"""

from __future__ import annotations

import os
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import closing, suppress

from rclpy.node import Node
from std_msgs.msg import UInt8MultiArray

from swarm_consensus.ros.environment import radio_variables
from swarm_consensus.ros.executor import EventLoop, run_main, session
from swarm_consensus.ros.link.udp import PER_POLL
from swarm_consensus.ros.participant_guard import hidden_node
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.wire import frame_from_ros, frame_to_ros
from swarm_consensus.utilities.datagram import LARGEST

FLUSH_S = 1.0  # for the child to publish the last packets


class DdsProcess:
    """Starts the child, which publishes on the topic `tx` and subscribes to `rx`. It ends when its parent does."""

    def __init__(self, node: Node, tx: str, rx: str) -> None:
        own = (node.get_name(), node.get_namespace())
        enclave = next((each[2] for each in node.get_node_names_and_namespaces_with_enclaves() if each[:2] == own), "/")
        topics = map(node.resolve_topic_name, (tx, rx))
        command = [sys.executable, "-m", __name__, *topics, "--ros-args", "--enclave", enclave]
        variables = radio_variables() | {"ROS_DOMAIN_ID": str(node.context.get_domain_id())}
        self._socket, other = socket.socketpair(type=socket.SOCK_SEQPACKET)
        self._socket.setblocking(False)
        with other:  # in its own session, since it must outlive a Ctrl-C until the robot has left the swarm
            self.process = subprocess.Popen(command, stdin=other.fileno(), env=variables, start_new_session=True)

    def send(self, packet: bytes) -> None:
        with suppress(OSError):  # the child is starting or has ended
            self._socket.send(packet)

    def receive(self) -> Iterator[bytes]:
        """Yield the pending packets."""
        with suppress(OSError):
            for _ in range(PER_POLL):
                if not (packet := self._socket.recv(LARGEST)):
                    return
                yield packet

    def close(self, wait: float = FLUSH_S) -> None:
        """End the child, by force after `wait` s."""
        with suppress(OSError, subprocess.TimeoutExpired):
            self._socket.shutdown(socket.SHUT_WR)
            self.process.wait(wait)
        self.process.kill()
        self.process.wait()
        self._socket.close()


def _run(arguments: list[str]) -> None:
    def hear(data: bytes) -> None:
        with suppress(OSError):  # the node is busy, and the packet is lost
            if packet := frame_from_ros(data):
                parent.send(packet, socket.MSG_DONTWAIT)

    def publish() -> None:
        with suppress(OSError):
            while packet := parent.recv(LARGEST):
                publisher.publish(frame_to_ros(packet))
        loop.end()

    with socket.socket(fileno=os.dup(0)) as parent, session(arguments):
        node = hidden_node("radio")
        publisher = node.create_publisher(UInt8MultiArray, arguments[1], CLOCK.air)
        node.create_subscription(UInt8MultiArray, arguments[2], hear, CLOCK.air, raw=True)
        with closing(EventLoop(node)) as loop:
            threading.Thread(target=publish, daemon=True).start()
            loop.run()


if __name__ == "__main__":
    sys.exit(run_main(_run, sys.argv))
