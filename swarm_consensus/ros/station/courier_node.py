"""Sends the words of ``swarm fleet retire`` and ``swarm fleet away`` on the radio.

=======================  =========================  ==================================================
in, out ``/swarm/air``   std_msgs/UInt8MultiArray   the robots' frames; notices, repeated at 4 Hz
=======================  =========================  ==================================================
"""

from __future__ import annotations

import time
from collections.abc import Callable

from rclpy.node import Node

from swarm_consensus.ground_station.fleet.courier import AGAIN_S, Courier
from swarm_consensus.network.link_settings import LinkSettings
from swarm_consensus.ros.executor import visit
from swarm_consensus.ros.link.radio_link import station_radio


class CourierNode(Node):
    """Connects a courier to the radio, and calls `end` once it has finished or after `wait` s."""

    def __init__(self, courier: Courier, wait: float, end: Callable[[], None], link: LinkSettings | None) -> None:
        super().__init__("fleet", start_parameter_services=False, enable_rosout=False)
        self._courier, self._until, self._end = courier, time.monotonic() + wait, end
        self._radio = station_radio(self, lambda packet: courier.take(packet, time.time()), link)
        self.create_timer(AGAIN_S, self._send)

    def _send(self) -> None:
        if self._courier.is_finished(time.time()) or time.monotonic() >= self._until:
            self._end()
            return
        for packet in self._courier.packets(time.time()):
            self._radio.send(packet)


def deliver(courier: Courier, wait: float, link: LinkSettings | None = None) -> None:
    """Run a courier for at most `wait` s. Raises `KeyboardInterrupt` on SIGINT or SIGTERM."""
    visit(lambda end: CourierNode(courier, wait, end, link))
