"""``link:=udp``: each packet is one datagram, without a header and without discovery."""

from __future__ import annotations

import socket
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from ipaddress import IPv4Address
from itertools import islice
from struct import pack

from swarm_consensus.network.link_settings import BROADCAST
from swarm_consensus.network.tick_batch import is_bundle
from swarm_consensus.ros.link.interfaces import NetworkInterface
from swarm_consensus.utilities.datagram import Address, DatagramSocket

PER_POLL = 256  # datagrams read at a time; the kernel drops what overflows its buffer
# 100 robots at 20 Hz send 1000 frames in 0.5 s, the longest tick that preflight accepts. Linux charges up to 2304 bytes
# for each. It limits the request to net.core.rmem_max, and then doubles it.
RECEIVE_BYTES = 1_250_000
PER_SOURCE = 128  # datagrams accepted from one socket between two calls of `UdpCarrier.review`


def port_of(domain: int) -> int:
    """Return the UDP port for a ROS domain: the first of the domain's range that DDS leaves unused."""
    return 7402 + 250 * domain


class UdpCarrier:
    """Sends each packet to all `destinations`, and receives on every interface. Raises `OSError` if `port` is taken.

    Attributes
    ----------
    dropped
        Datagrams by cause: ``foreign`` is no packet of a swarm, ``flood`` exceeds `PER_SOURCE`, and ``overflow`` did
        not fit into the receive buffer.
    overflow
        The cause and the repair if the receive buffer overflowed before the last `review`; otherwise ''.
    fault
        Why the last packet could not be sent anywhere, or why a multicast group cannot be joined; otherwise ''.
    """

    def __init__(self, port: int, destinations: Sequence[str]) -> None:
        self.dropped: Counter[str] = Counter()
        self.fault = self._unusable = ""
        self.overflow = ""
        self._port, self._destinations = port, destinations
        self._interfaces: Collection[NetworkInterface] | None = None
        self._receiver = DatagramSocket(("", port), shared=True)
        self._receiver.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, RECEIVE_BYTES)
        self._senders: list[tuple[DatagramSocket, str]] = []
        self._received: Counter[Address] = Counter()

    def review(self, interfaces: Collection[NetworkInterface]) -> None:
        """Count overflow, renew each source's allowance, and the sending sockets if the interfaces have changed."""
        self._count_overflow()
        self._received.clear()
        if interfaces == self._interfaces and not self._unusable:
            return
        for sender, _ in self._senders:
            sender.close()
        self._interfaces, self._senders, self._unusable = interfaces, [], ""
        # One socket per destination: datagrams that wait for an absent peer's ARP reply would fill a common buffer.
        for to in self._destinations:
            is_group = IPv4Address(to).is_multicast
            for each in interfaces if is_group or to == BROADCAST else [NetworkInterface("any interface", 0, "")]:
                try:
                    # Linux sends multicast and broadcast through the interface of the source address, without a route.
                    sender = DatagramSocket((each.address, 0), shared=True)
                    self._senders.append((sender, to))
                    if is_group:  # for the computer, and so for the receiver, until this socket is closed
                        group = socket.inet_aton(to) + pack("4xi", each.number)
                        sender.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, group)
                except OSError as error:
                    self._unusable = f"cannot use {each.name} for {to}: {error.strerror}"

    def _count_overflow(self) -> None:
        total = self._receiver.overflowed()
        self.overflow = ""
        if total == self.dropped["overflow"]:
            return
        self.dropped["overflow"] = total
        is_limited = self._receiver.getsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF) < 2 * RECEIVE_BYTES
        enlarge = f"run 'sudo sysctl net.core.rmem_max={RECEIVE_BYTES}', and restart the node"
        repair = enlarge if is_limited else "stop other programs that load this computer or send to its port"
        self.overflow = f"the receive buffer overflowed: {repair}"

    def answer(self, packet: bytes, host: str) -> None:
        """Send a packet to one computer only."""
        self._receiver.transmit(packet, (host, self._port))

    def send(self, packet: bytes) -> None:
        errors = [(sender.transmit(packet, (to, self._port)), to) for sender, to in self._senders]
        failed = errors and all(error for error, _ in errors)
        self.fault = f"cannot send to {errors[0][1]}: {errors[0][0]}" if failed else self._unusable

    def receive(self) -> Iterator[tuple[bytes, str]]:
        """Yield the pending packets, each with the address of its sender."""
        for data, source in islice(self._receiver.pending(), PER_POLL):
            self._received[source] += 1
            if not data.startswith(b"S") or is_bundle(data):  # see `network.kinds`; a batch would evade the limit
                self.dropped["foreign"] += 1
            elif self._received[source] > PER_SOURCE:
                self.dropped["flood"] += 1
            else:
                yield data, source[0]

    def close(self) -> None:
        for each in (self._receiver, *(sender for sender, _ in self._senders)):
            each.close()
