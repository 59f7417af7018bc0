"""The MAVLink connection to one vehicle: decodes its autopilot's messages and encodes requests."""

from __future__ import annotations

import math
import struct
from collections import deque
from dataclasses import dataclass
from types import ModuleType, SimpleNamespace
from typing import Any

from swarm_consensus.errors import SwarmError
from swarm_consensus.vehicles.mavlink.requests import (
    FENCE,
    TRANSFERS,
    FlightOrder,
    Fly,
    ParameterRead,
    Request,
    Stay,
    Track,
    Write,
    encode,
)
from swarm_consensus.vehicles.mavlink.transport import Transport

AUTOPILOT, COMPANION = 1, 191  # components
INVALID = 8  # MAV_AUTOPILOT of a component that is not an autopilot
ONBOARD = 18  # MAV_TYPE_ONBOARD_CONTROLLER
BEAT_S = 1.0
CLOCK_S = 0.2  # between two TIMESYNC requests
MOST = 256  # reads in one poll, so that a flood of packets cannot starve the node
LOCAL = 1  # MAV_FRAME_LOCAL_NED
ONLY_VELOCITY, ONLY_PLACE, ALL_BUT_YAW = 0b0101_1100_0111, 0b1001_1111_1000, 0b0100_0000_0000  # fields to ignore
OBSTACLES = "OBSTACLE_DISTANCE"
CAMERA = 30  # MAV_TYPE
_HEADER = 10  # bytes of a MAVLink 2 frame before its payload


def dialect() -> ModuleType:
    """Return pymavlink's ArduPilot dialect, or raise `SwarmError` if pymavlink is not installed."""
    try:
        from pymavlink.dialects.v20 import ardupilotmega  # noqa: PLC0415 - an extra
    except ImportError:
        problem = "the MAVLink driver needs pymavlink, which is not installed: pip install pymavlink"
        raise SwarmError(problem) from None
    module: ModuleType = ardupilotmega
    return module


class Link:
    """Encodes requests for one vehicle and decodes its messages.

    `system` is the vehicle's MAVLink system ID. 0 selects the first autopilot that sends a heartbeat.
    """

    def __init__(self, transport: Transport, system: int = 0) -> None:
        self.system = system
        self.others: set[int] = set()  # systems of all autopilots, if there are several and none was chosen
        self._chosen = system > 0
        self._transport = transport
        self._beat = self._clock = -math.inf  # when each was last sent
        self._asked: deque[int] = deque(maxlen=20)  # ns, times of the recent TIMESYNC requests
        self._unanswered: dict[int, tuple[FlightOrder, int]] = {}  # by command: the last, and its repetitions
        self._mav: Any = dialect().MAVLink(None, srcSystem=system or 1, srcComponent=COMPANION)
        self._mav.robust_parsing = True

    def poll(self, now: float) -> list[Any]:
        """Return the vehicle's new messages, and send a heartbeat or TIMESYNC if one is due at a time, s."""
        if now - self._beat >= BEAT_S:
            self._beat = now
            self._send(self._mav.heartbeat_encode(ONBOARD, INVALID, 0, 0, 4))
        if now - self._clock >= CLOCK_S:
            self._clock = now
            self._asked.append(round(now * 1e9))
            self._send(self._mav.timesync_encode(0, self._asked[-1]))
        messages: list[Any] = []
        for _ in range(MOST):
            data = self._transport.read()
            if not data:
                break
            selected = [message for message in self._parse(data) if self._is_selected(message)]
            if any(message.get_srcComponent() == AUTOPILOT for message in selected):
                self._transport.keep()
            messages += selected
        for message in messages:
            if message.get_type() == "COMMAND_ACK":
                self._unanswered.pop(message.command, None)
        return messages

    def send(self, request: Request) -> None:
        """Send a request to the autopilot."""
        mav, to = self._mav, (self.system, AUTOPILOT)
        if isinstance(request, FlightOrder):
            values = (*request.values, *(0.0,) * (7 - len(request.values)))
            last, repeats = self._unanswered.get(request.number, (None, 0))
            confirmation = min(repeats + 1, 255) if request == last else 0
            self._unanswered[request.number] = request, confirmation
            self._send(mav.command_long_encode(*to, request.number, confirmation, *values))
        elif isinstance(request, Fly):
            velocity = (request.north, request.east, request.down)
            place, push, yaw = (0.0, 0.0, 0.0), (0.0, 0.0, 0.0), 0.0
            self._aim(to, ONLY_VELOCITY, (*place, *velocity, *push, yaw, request.turn))
        elif isinstance(request, Stay):
            place, rest = (request.north, request.east, request.down), (0.0,) * 6
            self._aim(to, ONLY_PLACE, (*place, *rest, request.heading, 0.0))
        elif isinstance(request, Track):
            self._aim(to, ALL_BUT_YAW, (*request.position, *request.velocity, *request.acceleration, 0.0, request.turn))
        elif isinstance(request, ParameterRead):
            self._send(mav.param_request_read_encode(*to, request.name.encode(), -1))
        elif isinstance(request, Write):
            value = encode(request.value, request.kind) if request.bytewise else request.value
            self._send(mav.param_set_encode(*to, request.name.encode(), value, request.kind))
        elif request.is_last:
            self._send(mav.mission_ack_encode(*to, 0, FENCE))
        elif request.item is None:
            self._send(mav.mission_request_list_encode(*to, FENCE))
        else:
            self._send(mav.mission_request_int_encode(*to, request.item, FENCE))

    def close(self) -> None:
        """Close the transport."""
        self._transport.close()

    def _aim(self, to: tuple[int, int], ignored: int, numbers: tuple[float, ...]) -> None:
        self._send(self._mav.set_position_target_local_ned_encode(0, *to, LOCAL, ignored, *numbers))

    def _send(self, message: Any) -> None:
        self._transport.write(message.pack(self._mav))
        self._mav.seq = (self._mav.seq + 1) % 256

    def _parse(self, data: bytes) -> list[Any]:
        return [decoded(message) for message in self._mav.parse_buffer(data) or ()]

    def _is_selected(self, message: Any) -> bool:
        """Return whether a message is from the selected autopilot, or from its vehicle's range sensor or camera."""
        name, system = message.get_type(), message.get_srcSystem()
        if name == "BAD_DATA":
            return False
        if (component := message.get_srcComponent()) != AUTOPILOT:
            is_camera = name == "CAMERA_IMAGE_CAPTURED" or (name == "HEARTBEAT" and message.type == CAMERA)
            return bool((name == OBSTACLES or (is_camera and component)) and system == self.system and system)
        if name == "TIMESYNC" and message.ts1 not in self._asked:  # a reply to another client
            return False
        if name in TRANSFERS and message.target_component != COMPANION:
            return False
        if not self._chosen and name == "HEARTBEAT" and message.autopilot != INVALID:
            if not self.system:
                self.system = self._mav.srcSystem = system
            elif system != self.system:
                self.others |= {system, self.system}
        return bool(system == self.system and system)


@dataclass(frozen=True, slots=True)
class _Layout:
    """A message of PX4 that pymavlink's ArduPilot dialect does not define."""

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
        get_msgId=lambda: int.from_bytes(frame[7:10], "little"),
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
