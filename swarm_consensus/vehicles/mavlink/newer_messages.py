"""Two messages of PX4 that pymavlink's ArduPilot dialect does not define."""

from __future__ import annotations

import struct
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any

_HEADER = 10  # bytes of a MAVLink 2 frame before its payload


@dataclass(frozen=True, slots=True)
class _Layout:
    name: str
    payload: struct.Struct
    fields: tuple[str, ...]
    crc_extra: int


_LAYOUTS = {
    "UNKNOWN_410": _Layout("EVENT", struct.Struct("<I8xB40s"), ("id", "log_levels", "arguments"), 160),
    "UNKNOWN_436": _Layout("CURRENT_MODE", struct.Struct("<II"), ("custom_mode", "intended_custom_mode"), 193),
}


def decoded(message: Any) -> Any:
    """Return EVENT or CURRENT_MODE for an undecoded frame with a valid checksum, and any other message unchanged."""
    layout = _LAYOUTS.get(message.get_type())
    if layout is None:
        return message
    frame = bytes(message.data)
    end = _HEADER + frame[1]
    if _checksum(frame[1:end] + bytes([layout.crc_extra])) != int.from_bytes(frame[end : end + 2], "little"):
        return message
    values = layout.payload.unpack_from(frame[_HEADER:end].ljust(layout.payload.size, b"\0"))
    return SimpleNamespace(
        get_type=lambda: layout.name,
        get_srcSystem=lambda: frame[5],
        get_srcComponent=lambda: frame[6],
        get_msgbuf=lambda: frame,
        **dict(zip(layout.fields, values, strict=True)),
    )


def _checksum(data: bytes) -> int:
    """Return MAVLink's CRC-16/MCRF4XX."""
    crc = 0xFFFF
    for byte in data:
        low = (byte ^ crc) & 0xFF
        low = (low ^ low << 4) & 0xFF
        crc = crc >> 8 ^ low << 8 ^ low << 3 ^ low >> 4
    return crc
