"""UDP transport for `Member`."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from ipaddress import ip_address

from swarm_consensus.errors import InputError
from swarm_consensus.utilities.datagram import DatagramSocket


class Udp:
    """One member's UDP socket. It does not encrypt; give `Member` keys to authenticate the messages.

    Parameters
    ----------
    own
        Name of this member.
    addresses
        Host and port of each member, by name. The socket binds to this member's address.

    Raises
    ------
    InputError
        If the address cannot be bound.
    """

    def __init__(self, own: str, addresses: Mapping[str, tuple[str, int]]) -> None:
        self._addresses = dict(addresses)
        try:
            self._socket = DatagramSocket(self._addresses[own])
        except (OSError, KeyError) as error:
            where = self._addresses.get(own)
            raise InputError(
                [f"member '{own}' can't listen at {where}: {error}; give it a free port of its own"]
            ) from error

    @property
    def is_loopback(self) -> bool:
        """Whether only this computer can reach the socket."""
        return ip_address(self._socket.getsockname()[0]).is_loopback

    def send(self, to: str, data: bytes) -> None:
        """Send a datagram, or drop it on a socket error."""
        self._socket.transmit(data, self._addresses[to])  # Raft tolerates packet loss

    def receive(self) -> Iterator[bytes]:
        """Yield the pending datagrams without blocking."""
        return (data for data, _ in self._socket.pending())

    def fileno(self) -> int:
        """Return the socket's descriptor, which is readable while a datagram is pending."""
        return self._socket.fileno()

    def close(self) -> None:
        """Close the socket."""
        self._socket.close()
