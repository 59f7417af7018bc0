"""UDP, TCP and serial connections to an autopilot. No call blocks for long.

=======================  ============================================================================
``udpin:HOST:PORT``      listen on this address, and reply to the autopilot that sends to it
``udpout:HOST:PORT``     send to this address
``tcp:HOST:PORT``        connect, and reconnect if the connection is lost
``/dev/NAME[,BAUD]``     a serial port; 57600 baud by default
=======================  ============================================================================
"""

from __future__ import annotations

import socket
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, Protocol

from swarm_consensus.errors import InputError, nearest

EXAMPLES = "udpin:0.0.0.0:14550, udpout:192.168.1.7:14550, tcp:127.0.0.1:5760 or /dev/ttyACM0,115200"
BAUD = 57600
MOST = 65536  # bytes per read
_AGAIN_S = 1.0  # between connection attempts
_CONNECT_S = 0.1


class Transport(Protocol):
    """A non-blocking byte channel to an autopilot."""

    def read(self) -> bytes:
        """Return the received bytes, or b'' if there are none."""

    def write(self, data: bytes) -> None:
        """Send the data, or drop it if sending would block."""

    def keep(self) -> None:
        """Record that the last data came from the autopilot, so that replies go to its sender."""

    def close(self) -> None:
        """Close the connection."""


class Datagrams:
    """UDP transport."""

    def __init__(self, address: tuple[str, int], listens: bool) -> None:
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.setblocking(False)
        self._peer = None if listens else address
        self._sender: tuple[str, int] | None = None
        if listens:
            self._socket.bind(address)

    def read(self) -> bytes:
        """Return a datagram."""
        try:
            data, self._sender = self._socket.recvfrom(MOST)
        except OSError:  # no data, or the last datagram was refused
            return b""
        return data

    def write(self, data: bytes) -> None:
        """Send a datagram."""
        if self._peer is not None:
            try:
                self._socket.sendto(data, self._peer)
            except OSError:  # no route, or a full queue
                return

    def keep(self) -> None:
        """Send all further data to the last sender."""
        self._peer = self._sender or self._peer

    def close(self) -> None:
        """Close the socket."""
        self._socket.close()


class Stream:
    """TCP client transport."""

    def __init__(self, address: tuple[str, int]) -> None:
        self._address = address
        self._tried = time.monotonic()
        self._socket: socket.socket | None = self._connect()

    def _connect(self) -> socket.socket:
        connected = socket.create_connection(self._address, timeout=_CONNECT_S)
        connected.setblocking(False)
        connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return connected

    def read(self) -> bytes:
        """Return the received bytes, and reconnect if the connection was lost."""
        if self._socket is None:
            if time.monotonic() - self._tried < _AGAIN_S:
                return b""
            self._tried = time.monotonic()
            try:
                self._socket = self._connect()
            except OSError:
                return b""
        try:
            data = self._socket.recv(MOST)
        except BlockingIOError:
            return b""
        except OSError:
            data = b""
        if not data:
            self.close()
        return data

    def write(self, data: bytes) -> None:
        """Send the data. A connection that blocks is closed, because a partial message would corrupt the stream."""
        if self._socket is not None:
            try:
                if self._socket.send(data) < len(data):
                    self.close()
            except BlockingIOError:
                return
            except OSError:
                self.close()

    def keep(self) -> None:
        """Do nothing: there is only one peer."""

    def close(self) -> None:
        """Close the socket."""
        if self._socket is not None:
            self._socket.close()
        self._socket = None


class Line:
    """Serial transport, using pyserial."""

    def __init__(self, device: str, baud: int) -> None:
        try:
            import serial  # noqa: PLC0415 - optional dependency
        except ImportError:
            problem = f"connection {device}: a serial line needs pyserial: pip install pyserial"
            raise InputError([problem]) from None
        self._port: Any = serial.Serial(device, baud, timeout=0, write_timeout=0)

    def read(self) -> bytes:
        """Return the received bytes."""
        return bytes(self._port.read(MOST))

    def write(self, data: bytes) -> None:
        """Send the data."""
        self._port.write(data)

    def keep(self) -> None:
        """Do nothing: there is only one peer."""

    def close(self) -> None:
        """Close the port."""
        self._port.close()


_KINDS: dict[str, Callable[[tuple[str, int]], Transport]] = {
    "udpin": lambda address: Datagrams(address, listens=True),
    "udpout": lambda address: Datagrams(address, listens=False),
    "tcp": Stream,
}


def connect(connection: str) -> Transport:
    """Open a connection, given as in the table above.

    Raises
    ------
    InputError
        If it is none of these, or can't be opened.
    """
    try:
        if connection.startswith("/"):
            device, _, baud = connection.partition(",")
            if baud and not (baud.isascii() and baud.isdigit() and int(baud)):
                raise InputError(
                    [f"connection {connection}: '{baud}' is not a baud rate, must be a number such as 57600"]
                )
            if not Path(device).exists():
                raise InputError([f"connection {connection}: there is no {device}"])
            return Line(device, int(baud or BAUD))
        kind, _, rest = connection.partition(":")
        host, _, port = rest.rpartition(":")
        if kind not in _KINDS:
            raise InputError(
                [f"connection '{connection}' is not valid: must be like {EXAMPLES}{nearest(kind, _KINDS)}"]
            )
        if not (host and port.isascii() and port.isdigit() and 0 < int(port) < 65536):
            raise InputError([f"connection '{connection}' has no host and port, must be like {EXAMPLES}"])
        return _KINDS[kind]((host, int(port)))
    except OSError as error:
        raise InputError([f"connection {connection} can't be opened: {error.strerror or error}"]) from error
