"""A UDP socket that never blocks, for `Member` and for the robots' ``link:=udp``."""

from __future__ import annotations

import socket
import struct
from collections.abc import Iterator

LARGEST = 2000  # bytes; receive buffer, larger than any message
_SO_MEMINFO = 55  # Linux: the memory counters of a socket
_DROPS = struct.Struct("32xI")  # the ninth of them, SK_MEMINFO_DROPS
Address = tuple[str, int]  # host and port


class DatagramSocket(socket.socket):
    """An IPv4 socket that is bound to `address`, or raises `OSError`.

    A `shared` socket may broadcast, and other processes may bind its port too.
    """

    def __init__(self, address: Address, shared: bool = False) -> None:
        super().__init__(socket.AF_INET, socket.SOCK_DGRAM)
        self.setblocking(False)
        try:
            for option in (socket.SO_REUSEADDR, socket.SO_BROADCAST):
                self.setsockopt(socket.SOL_SOCKET, option, shared)
            self.bind(address)
        except OSError:
            self.close()
            raise

    def transmit(self, data: bytes, to: Address) -> str:
        """Send a datagram and return '', or drop it and return the error."""
        try:
            self.sendto(data, to)
        except OSError as error:
            return error.strerror or str(error)
        return ""

    def overflowed(self) -> int:
        """Return how many datagrams the kernel has dropped because the receive buffer was full; 0 if it is unknown."""
        try:
            return int(_DROPS.unpack(self.getsockopt(socket.SOL_SOCKET, _SO_MEMINFO, _DROPS.size))[0])
        except (OSError, struct.error):
            return 0

    def pending(self) -> Iterator[tuple[bytes, Address]]:
        """Yield the datagrams that have arrived, each with its source."""
        while True:
            try:
                yield self.recvfrom(LARGEST)
            except OSError:  # nothing pending, or an earlier datagram went to a closed port
                return
