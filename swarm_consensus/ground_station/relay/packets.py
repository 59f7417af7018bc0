"""The packets between ground stations and robots, and the signatures of reports. See docs/specification/frames.md.

A station broadcasts a call, which robots repeat. Reports travel back in parts, each signed by its author. Calls and
acknowledgements are not signed, since a read-only station has no private key.
"""

from __future__ import annotations

from typing import Annotated, TypeAlias

import msgspec
from msgspec import Meta
from msgspec.structs import replace

from swarm_consensus.errors import try_decode
from swarm_consensus.network import seal
from swarm_consensus.network.frame import MTU, ROBOTS, Bitmap, Count, Index
from swarm_consensus.network.kinds import REPORTS
from swarm_consensus.robot.identity import Trust

STATUS, MEASURED = 0, 1  # kinds of report
STATIONS = 3  # that a robot serves at a time
PART = 600  # bytes; one part and the calls of all stations fit a packet at the smallest MTU
PARTS = 16  # of one report
CALL_S = 0.25  # between two calls of a station
OFFER = 3  # periods for which a route or a link is remembered
LIFE = 15  # periods for which a call is valid
Address: TypeAlias = Annotated[int, Meta(ge=0, lt=2**32)]  # a robot's index, or a station's random ID from `ROBOTS` on


class StationCall(msgspec.Struct, array_like=True, frozen=True):
    """A station's request for reports, and the sender's route to that station."""

    station: Annotated[int, Meta(ge=ROBOTS, lt=2**32)]
    number: Count  # increases with each call
    life: Count  # ticks for which it remains valid
    asked: tuple[Bitmap, Bitmap]  # robots that should report, by kind
    cost: Annotated[int, Meta(ge=0, le=255)] = 0  # hops to the station, and more for those that lose packets
    parent: Address | None = None  # the next hop


class ReportPart(msgspec.Struct, array_like=True, frozen=True, omit_defaults=True):
    """One part of a report. Its first four fields alone acknowledge it."""

    robot: Index  # the author
    kind: Annotated[int, Meta(ge=STATUS, le=MEASURED)]
    index: Annotated[int, Meta(ge=0, lt=PARTS)]
    tick: Count  # of the author's clock
    count: Annotated[int, Meta(ge=0, le=PARTS)] = 0  # of the report's parts
    answers: Annotated[tuple[tuple[Address, Count], ...], Meta(max_length=STATIONS)] = ()  # station and call number
    data: Annotated[bytes, Meta(max_length=PART)] = b""
    proof: Annotated[bytes, Meta(max_length=64)] = b""  # signature or MAC of the fields above
    age: Count = 0  # ticks that it has waited in robots

    @property
    def signed(self) -> bytes:
        """The bytes that `proof` covers. Their prefix differs from that of a frame, which the same key signs."""
        return REPORTS + msgspec.msgpack.encode(replace(self, proof=b"", age=0))


class RelayPacket(msgspec.Struct, array_like=True, frozen=True):
    sender: Address
    calls: Annotated[tuple[StationCall, ...], Meta(max_length=STATIONS)]
    parts: tuple[ReportPart, ...] = ()
    hears: Bitmap = b""  # of a station, whose transmitter is often stronger: the robots that it has heard lately

    def pack(self) -> bytes:
        return REPORTS + msgspec.msgpack.encode(self)


_decoder = msgspec.msgpack.Decoder(RelayPacket)


def unpack(packet: bytes) -> RelayPacket | None:
    """Decode any bytes; None if they are not such a packet."""
    return try_decode(_decoder, packet[2:]) if packet[:2] == REPORTS and len(packet) <= MTU else None


def period_of(robots: int, rate: int) -> int:
    """Return the ticks between two statuses of a robot: 1 s, or more to keep the fleet at two statuses per tick."""
    return max(rate, (robots + 1) // 2)


def is_authentic(part: ReportPart, trust: Trust | None, group: bytes, now: int) -> bool:
    """Return whether a part is its author's, by the rules for frames. `now` is Unix time in s, for key expiry."""
    if trust is None or trust.seal == "none":
        return True
    if part.robot >= len(trust.roster) or 0 < trust.roster[part.robot].expires <= now:
        return False
    check = seal.checks_identity(trust.swarm) if trust.seal == "identity" else seal.checks_group(group, trust.swarm)
    return check(trust.roster[part.robot], part.signed, part.proof)
