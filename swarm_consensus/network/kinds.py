"""What goes over the swarm's air, told apart by its first two bytes."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TypeAlias

FRAME = b"SC"  # what a robot says
SEALED = b"SS"  # a frame with a proof of who said it
SEVERAL = b"SB"  # frames of one tick together, between processes of one machine
ORDER = b"SO"  # a person's signed request, from a ground station
RULING = b"SJ"  # an executor's answer about a job
DOCK = b"SD"  # what a dock that arbitrates alone answers
PacketHandler: TypeAlias = Callable[[bytes], None]


class Demultiplexer:
    """Hands packets to who takes their kind.

    Parameters
    ----------
    takers
        By kind; what nobody takes is a frame, or nothing.
    """

    def __init__(self, takers: Mapping[bytes, PacketHandler]) -> None:
        self._takers = dict(takers)

    def hand_over(self, packets: Sequence[bytes]) -> Sequence[bytes]:
        """Hand over what has a taker, and return the rest; packets may hold anything at all."""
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
