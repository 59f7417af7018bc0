"""The UDP ports on which the participants of a ROS domain listen on this machine, as the kernel lists them."""

from __future__ import annotations

import re
import sys
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import IPv4Address
from pathlib import Path

OF_EACH_PARTICIPANT = "ros_discovery_info"  # a topic that each participant of ROS publishes
_SOCKET = re.compile(r"socket:\[(\d+)\]")
_FIRST, _PER_DOMAIN = 7400, 250  # RTPS 2.5, section 9.6.2.4
_FIRST_UNICAST = 10  # offset within a domain's ports


@dataclass(frozen=True, slots=True)
class Listener:
    """One socket."""

    address: IPv4Address
    port: int
    inode: int


def listeners(domain: int) -> set[Listener]:
    """Return the sockets on a domain's unicast ports. Each participant has at least one."""
    first = _FIRST + _PER_DOMAIN * domain
    found = set()
    for line in Path("/proc/thread-self/net/udp").read_text(encoding="ascii").splitlines()[1:]:
        fields = line.split()
        address, port = (int(each, 16) for each in fields[1].split(":"))
        if first + _FIRST_UNICAST <= port < first + _PER_DOMAIN:
            found.add(Listener(IPv4Address(address.to_bytes(4, sys.byteorder)), port, int(fields[9])))
    return found


def participant_count(domain: int) -> int:
    """Return how many participants a domain has on this machine. Each has one even port, for discovery."""
    return len({each.port for each in listeners(domain) if each.port % 2 == 0})


def own_listeners(domain: int) -> set[Listener]:
    """Return those of the `listeners` that belong to this process."""
    own = socket_inodes("self")
    return {each for each in listeners(domain) if each.inode in own}


def socket_inodes(process: str) -> set[int]:
    """Return the inodes of the sockets of a process in ``/proc``; none if it has ended or is another user's."""
    found = set()
    with suppress(OSError):
        for descriptor in Path("/proc", process, "fd").iterdir():
            with suppress(OSError):  # it was closed meanwhile
                if socket := _SOCKET.fullmatch(str(descriptor.readlink())):
                    found.add(int(socket[1]))
    return found
