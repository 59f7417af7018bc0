"""Packet types, identified by their first two bytes."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TypeAlias

FRAME = b"SC"  # a robot's frame
SEALED = b"SS"  # an authenticated frame
SEVERAL = b"SB"  # a batch of one tick's frames, between processes on one machine
ORDER = b"SO"  # an operator's signed order, from a ground station
RULING = b"SJ"  # an executor's reply about a job
TASK = b"SK"  # an executor's reply about the action of a task, or a detector's find
DOCK = b"SD"  # a reply from a dock that arbitrates its own access
DOOR = b"SG"  # an executor's reply about a door
NOTICE = b"SF"  # a change of the fleet, signed by the fleet key
SITE = b"SU"  # a part of a signed update of the site, from a ground station
REPORTS = b"SR"  # calls of ground stations, and the reports that answer them
ASKED = b"SA"  # a question about the log, to one robot
TOLD = b"ST"  # the page that answers it
OTHER_LINK = b"SL"  # the reply to a datagram from a node whose link is not udp
PacketHandler: TypeAlias = Callable[[bytes], None]


class Demultiplexer:
    """Dispatches packets to handlers by packet type. Frames and invalid packets have no handler."""

    def __init__(self, packet_handlers: Mapping[bytes, PacketHandler]) -> None:
        self._takers = dict(packet_handlers)

    def hand_over(self, packets: Sequence[bytes]) -> Sequence[bytes]:
        """Dispatch the packets that have a handler and return the rest. Packets may contain arbitrary bytes."""
        if not self._takers:
            return packets
        rest = []
        for packet in packets:
            taker = self._takers.get(bytes(packet[:2]))
            if taker is None:
                rest.append(packet)
            else:
                taker(bytes(packet))
        return rest
