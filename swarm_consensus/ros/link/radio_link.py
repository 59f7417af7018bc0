"""A node's connection to the radio, which follows the computer's network interfaces and says why it fails."""

from __future__ import annotations

import math
import time
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any

from rclpy.clock import Clock, ClockType
from rclpy.node import Node
from std_msgs.msg import UInt8MultiArray

from swarm_consensus.errors import SwarmError
from swarm_consensus.network.kinds import FRAME, OTHER_LINK, SEALED, PacketHandler
from swarm_consensus.network.link_settings import LinkSettings
from swarm_consensus.ros.environment import reaches_network
from swarm_consensus.ros.link.dds_process import DdsProcess
from swarm_consensus.ros.link.interfaces import interfaces
from swarm_consensus.ros.link.udp import UdpCarrier, port_of
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.wire import frame_from_ros, frame_to_ros

AIR = "/swarm/air"
OWN_TOPICS = (("tx", "rx"),)  # of a robot; on hardware both are remapped to `AIR`
POLL_S = 0.01  # between two calls of `RadioLink.poll` at a ground station
REVIEW_S = 0.25  # between two reads of the interfaces
SILENT_S = 2.0  # without a packet from another node, after which the link has a fault
FORGOTTEN_S = 15.0  # of silence; soon after, Fast DDS's lease of 20 s expires, possibly at only one end
WARN_S = 10.0  # between two warnings of a ground station, which has no status; an overflow is a fault for as long
RESTART_S = 2.0  # at least, between two starts of the DDS process


class RadioLink:
    """Sends and receives packets.

    Parameters
    ----------
    on_packet
        The first of the `listeners`, which are called with each packet that arrives, including the node's own.
    settings
        None in a simulation, in which only `topics` are used.
    topics
        With DDS, pairs of a topic to publish on and one to subscribe to.
    steady
        Monotonic clock, s.

    Raises
    ------
    SwarmError
        If the link is udp and another program has its port.
    """

    def __init__(
        self,
        node: Node,
        on_packet: PacketHandler | None = None,
        settings: LinkSettings | None = None,
        topics: Sequence[tuple[str, str]] = ((AIR, AIR),),
        steady: Callable[[], float] = time.monotonic,
    ) -> None:
        self.listeners = [] if on_packet is None else [on_packet]
        self._node, self._topics, self._steady = node, topics, steady
        self._settings = settings or LinkSettings()
        self._is_udp = self._settings.link == "udp"
        self._is_watched = settings is not None and (self._is_udp or settings.on_board or reaches_network())
        self._udp: UdpCarrier | None = None  # with dds, it only detects robots that use udp
        self._process: DdsProcess | None = None
        self._publishers: list[Any] = []
        self._subscriptions: list[Any] = []
        self._sent: deque[bytes] = deque(maxlen=16)  # to recognise their echo
        self._heard = self._started = steady()
        self._other, self._other_at, self._told = "", -math.inf, -math.inf  # a robot with the other link; times in s
        self._overflow = ""
        self._overflow_at = -math.inf  # s
        if not self._is_udp and not self._settings.on_board:
            for tx, rx in topics:
                self._publishers.append(node.create_publisher(UInt8MultiArray, tx, CLOCK.air))
                self._subscriptions.append(
                    node.create_subscription(UInt8MultiArray, rx, self._on_message, CLOCK.air, raw=True)
                )
        if self._is_watched:
            self._watch()

    def _watch(self) -> None:
        node, port = self._node, port_of(self._node.context.get_domain_id())
        self._interfaces = self._announced = interfaces(self._settings.interface)
        try:
            self._udp = UdpCarrier(port, self._settings.destinations)
            self._udp.review(self._interfaces)
        except OSError as error:
            if self._is_udp:
                repair = "end the program that has it, or use another ROS_DOMAIN_ID on all computers"
                raise SwarmError(f"link is udp, but port {port} cannot be used: {error.strerror}; {repair}") from error
        node.create_timer(REVIEW_S, self.review, clock=Clock(clock_type=ClockType.STEADY_TIME))
        if self._settings.on_board and not self._is_udp:
            self._start_process()
        node.context.on_shutdown(self.close)

    def send(self, packet: bytes | None) -> None:
        """Transmit a packet, if there is one. It never blocks, and may be called from any thread."""
        if not packet:
            return
        self._sent.append(packet)
        if self._process is not None:
            self._process.send(packet)
        elif self._is_udp and self._udp is not None:
            self._udp.send(packet)
        else:
            for publisher in self._publishers:
                publisher.publish(frame_to_ros(packet))

    def poll(self) -> None:
        """Pass on the packets that wait in a socket. Call this often: an executor cannot wait for one."""
        for packet in () if self._process is None else self._process.receive():
            self._deliver(packet)
        for packet, source in () if self._udp is None else self._udp.receive():
            if packet[:2] in ((OTHER_LINK,) if self._is_udp else (FRAME, SEALED)):
                self._other, self._other_at = source, self._steady()
            elif self._is_udp:
                self._deliver(packet)

    def _on_message(self, data: bytes) -> None:
        self._deliver(frame_from_ros(data))

    def _deliver(self, packet: bytes) -> None:
        if packet not in self._sent:
            self._heard = self._steady()
        for listener in self.listeners:
            listener(packet)

    def review(self) -> None:
        """Follow the interfaces, and tell robots that use udp if this node does not."""
        now, self._interfaces = self._steady(), interfaces(self._settings.interface)
        if self._udp is not None:
            self._udp.review(self._interfaces)
            if self._is_udp and self._udp.overflow:
                self._overflow = self._udp.overflow
                self._overflow_at = now
            if not self._is_udp and self._told + 0.5 * SILENT_S < self._other_at:
                self._told = now
                self._udp.answer(OTHER_LINK, self._other)
        # A further interface, such as a service cable, is no reason to interrupt a link that works.
        is_cut = bool(self._announced - self._interfaces) or now - self._heard >= 0.5 * SILENT_S
        has_ended = self._process is not None and self._process.process.poll() is not None
        is_forgotten = self._started < self._heard < now - FORGOTTEN_S  # all discover a new participant afresh
        is_due = has_ended or is_forgotten or (is_cut and self._interfaces - self._announced)
        if not self._is_udp and is_due and now - self._started >= RESTART_S:
            with suppress(OSError):  # out of memory: the next review tries again
                self._start_process()

    def _start_process(self) -> None:
        old, self._process = self._process, DdsProcess(self._node, *self._topics[0])
        self._announced, self._started = self._interfaces, self._steady()
        if old is not None:
            old.close(wait=0.0)
        while self._subscriptions:
            self._node.destroy_subscription(self._subscriptions.pop())

    @property
    def fault(self) -> str | None:
        """Why packets do not flow; '' if they do, and None if the link does not leave this computer."""
        if not self._is_watched:
            return None
        now, own = self._steady(), self._settings.link
        if now - self._other_at < SILENT_S:
            return f"{self._other} uses link:={'dds' if self._is_udp else 'udp'}, not {own}; give all the same link"
        if self._is_udp and self._udp is not None and self._udp.fault and self._interfaces:
            return self._udp.fault
        if now - self._heard < SILENT_S and (self._interfaces or not self._settings.interface):
            return self._overflow if now - self._overflow_at < WARN_S else ""
        if not self._interfaces:
            return f"no network: {self._settings.interface or 'every interface'} is down or has no IPv4 address"
        where = ", ".join(f"{each.name} ({each.address})" for each in sorted(self._interfaces))
        return f"nothing received on {where}: the others are off, out of range, or differ in link or ROS_DOMAIN_ID"

    @property
    def dropped(self) -> tuple[tuple[str, int], ...]:
        """The numbers of datagrams that were not passed on, by cause."""
        return tuple(self._udp.dropped.items()) if self._is_udp and self._udp is not None else ()

    def close(self) -> None:
        """Release the sockets and the process. This happens when ROS shuts down."""
        for each in (self._udp, self._process):
            if each is not None:
                each.close()


def station_radio(
    node: Node, on_packet: PacketHandler, settings: LinkSettings | None, simulated: Sequence[str] = ()
) -> RadioLink:
    """Connect a ground station to the topics of the `simulated` robots, or to real robots if there are none."""
    if simulated:
        return RadioLink(node, on_packet, None, [(f"/{each}/rx", f"/{each}/tx") for each in simulated])
    link, steady = RadioLink(node, on_packet, settings), Clock(clock_type=ClockType.STEADY_TIME)
    node.create_timer(POLL_S, link.poll, clock=steady)
    node.create_timer(WARN_S, lambda: link.fault and node.get_logger().warning(link.fault), clock=steady)
    return link
