"""The contents of the reports that `swarm_consensus.ground_station.relay` carries: compressed JSON."""

from __future__ import annotations

import zlib
from collections.abc import Iterator
from itertools import count

import msgspec
from diagnostic_msgs.msg import DiagnosticArray, DiagnosticStatus, KeyValue

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.robot.messages import Status
from swarm_consensus.ros.conversions import status_from_ros

LONGEST = 2**16  # bytes of an expanded report
TERRITORIES = 400  # bytes of JSON with territories in a report, unless the first is longer
# Text that most statuses contain. It is part of the wire format.
_DICTIONARY = (
    b'"vehicle_state":"ready","fix":"good","localisation_m":"","members":"","awaited":"","errand":"","mode":"arrived",'
    b'"charge":"0.","ordered_goal_m":"",[true,false,"moving",{"state":"in_swarm","reason":"","reason_detail":"",'
    b'"reference_m":"","desired_m_s":"0.0 0.0 0.0","velocity_m_s":"","held":"","lost":"","active":"link ",'
    b'"frames_dropped":"0","lambda2":"unknown","reception":"1.0","altitude_m":"0.0","speed_m_s":"0.",'
    b'"longest_tick_s":"0.00","recorder":"recording","armed":"armed","tail_m":"","fence":"","orders_denied":"",'
    b'"behaviour":"rendezvous go_to patrol tasks","home_m":"","heading_rad":"'
    b'"orders_obeyed":"","orders_details":"[]","journal_lines":"0","refused own":"'
)
_decoder = msgspec.json.Decoder(tuple[bool, bool, str, dict[str, str]])


def compress(data: bytes) -> bytes:
    packer = zlib.compressobj(zdict=_DICTIONARY)
    return packer.compress(data) + packer.flush()


def expand(report: bytes) -> bytes:
    """Undo `compress`, up to `LONGEST` bytes; empty if the report is malformed."""
    try:
        return zlib.decompressobj(zdict=_DICTIONARY).decompress(report, LONGEST)
    except zlib.error:
        return b""


def status_to_report(message: DiagnosticArray, is_placed: bool, turns: Iterator[int] | None = None) -> bytes:
    """Return a message of the topic ``status`` as a report. `is_placed` is whether the robot has a position.

    A report lists all claims, but only a few territories, from the index that `turns` yields next. It omits who is
    overdue, which a station derives, and the steps of a motion law.
    """
    entry = message.status[0]
    values = {pair.key: pair.value for pair in entry.values if not pair.key.startswith("overdue ")}
    values.pop("law", None)
    if territories := msgspec.json.decode(values.get("territories", "[]"), type=list[msgspec.Raw]):
        first = next(turns or count()) % len(territories)
        chosen = territories[first:] + territories[:first]
        while len(chosen) > 1 and sum(map(len, chosen)) > TERRITORIES:
            chosen.pop()
        values["territories"] = msgspec.json.encode(chosen).decode()
    return compress(msgspec.json.encode((is_placed, entry.level == DiagnosticStatus.ERROR, entry.message, values)))


def status_from_report(report: bytes) -> tuple[Status | None, bool]:
    """Return what `status_to_report` wrote; the status is None for any other bytes."""
    try:
        is_placed, is_faulty, text, values = _decoder.decode(expand(report))
    except UNREADABLE:
        return None, False
    level = DiagnosticStatus.ERROR if is_faulty else DiagnosticStatus.OK
    pairs = [KeyValue(key=key, value=value) for key, value in values.items()]
    return status_from_ros(
        DiagnosticArray(status=[DiagnosticStatus(level=level, message=text, values=pairs)])
    ), is_placed
