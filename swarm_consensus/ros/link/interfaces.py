"""The computer's network interfaces, as Linux reports them (netdevice(7))."""

from __future__ import annotations

import socket
from contextlib import suppress
from fcntl import ioctl
from struct import pack, unpack_from
from typing import NamedTuple

_SIOCGIFFLAGS, _SIOCGIFADDR = 0x8913, 0x8915
_LOOPBACK, _RUNNING = 0x8, 0x40


class NetworkInterface(NamedTuple):
    name: str
    number: int  # the kernel's index, which changes when an adapter is plugged in again
    address: str  # the primary IPv4 address


def interfaces(only: str = "") -> frozenset[NetworkInterface]:
    """Return the interfaces that have a carrier and an address: the one named `only`, or all but loopback."""
    found = set()
    with suppress(OSError), socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        for number, name in socket.if_nameindex():
            request = pack("40s", name.encode(errors="surrogateescape"))
            with suppress(OSError):  # it has no address, or has just been removed
                (flags,) = unpack_from("H", ioctl(probe, _SIOCGIFFLAGS, request), 16)
                if flags & _RUNNING and (name == only if only else not flags & _LOOPBACK):
                    address = socket.inet_ntoa(ioctl(probe, _SIOCGIFADDR, request)[20:24])
                    found.add(NetworkInterface(name, number, address))
    return frozenset(found)
