"""Compares this computer's clock with the GNSS time of the autopilot, and lets chrony correct it.

The driver sets no clock itself. It sends each comparison to a reference clock of the kind SOCK in chrony.conf(5).

ArduPilot sets its clock from the receiver, and sends it in SYSTEM_TIME. PX4 corrects its clock only if it is 5 s wrong,
and lets a ground station set it, so its SYSTEM_TIME is never used. From 1.18 on, its GPS_RAW_INT has the fix's UTC.
"""

from __future__ import annotations

import math
import socket
import struct
from collections import deque
from typing import Any

from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.px4 import PX4
from swarm_consensus.vehicles.mavlink.requests import REQUEST_MESSAGE, FlightOrder, Request
from swarm_consensus.vehicles.mavlink.telemetry import FIX_3D, Telemetry

SYSTEM_TIME = 2  # message number
MESSAGES = ("SYSTEM_TIME", "GPS_RAW_INT")
EVERY_S = 1.0  # between two comparisons
WINDOW_S = 4.0  # of PX4's fixes, among which the least delayed one counts
_VALID_S = 5.0  # for which a comparison is reported
_PLAUSIBLE = (1.6e9, 4.1e9)  # s, Unix times from 2020 to 2099; an autopilot without the time sends 0 or its uptime
_SAMPLE = struct.Struct("@lldiiii")  # the system's time in s and us, the offset in s, three zeros, and `_MAGIC`
_MAGIC = 0x534F434B
_NO_TIME = (
    "time_socket gets no GNSS time, since PX4 sends it only from version 1.18 on, and only if its receiver reports "
    "UTC: update PX4, or synchronise the clocks with NTP or PTP and remove time_socket"
)


class GnssClock:
    """`chrony` is the path of that reference clock's socket, or ''.

    Attributes
    ----------
    problem
        Why chrony does not get the GNSS time, or ''.
    """

    def __init__(self, chrony: str = "") -> None:
        self._chrony = chrony
        self._asked = -math.inf  # s, on the steady clock
        self._compared = -math.inf
        self._error = 0.0
        self._fixes: deque[tuple[float, float]] = deque()  # s: arrival on the steady clock, and the lead of UTC
        self.problem = ""

    def requests(self, telemetry: Telemetry, now: float) -> list[Request]:
        """Return the request for ArduPilot's time, if one is due."""
        if telemetry.autopilot is not ARDUPILOT or not telemetry.has_fix or now - self._asked < EVERY_S:
            return []
        self._asked = now
        return [FlightOrder(REQUEST_MESSAGE, (float(SYSTEM_TIME),))]

    def take(self, message: Any, telemetry: Telemetry, now: float, unix: float) -> None:
        """Read one of `MESSAGES` that arrived at `now` by the steady clock, which is `unix` by the system's; s."""
        name = message.get_type()
        if name == "SYSTEM_TIME" and telemetry.autopilot is ARDUPILOT and telemetry.has_fix:
            if _is_date(true := 1e-6 * message.time_unix_usec):
                self._compare(unix - (now - telemetry.local_time(1e-3 * message.time_boot_ms, now)), true, now)
        elif name == "GPS_RAW_INT" and telemetry.autopilot is PX4 and message.fix_type >= FIX_3D:
            self._take_fix(1e-6 * message.time_usec, now, unix)

    def _take_fix(self, true: float, now: float, unix: float) -> None:
        """Compare by the fix that has been delayed least, since PX4 does not tell how long one has waited."""
        fixes = self._fixes
        if not _is_date(true):
            self.problem = _NO_TIME if self._chrony else ""
            return
        fixes.append((now, true - now))
        is_complete = False
        while now - fixes[0][0] > WINDOW_S:
            fixes.popleft()
            is_complete = now - fixes[0][0] > 0.5 * WINDOW_S  # false after a gap
        if is_complete and now - self._compared >= EVERY_S:
            self._compare(unix, now + max(lead for _, lead in fixes), now)

    def _compare(self, own: float, true: float, now: float) -> None:
        """Record the system's time and the GNSS time of one moment, s, and tell chrony."""
        self._compared = now
        self._error = own - true
        if self._chrony:
            self._send(_SAMPLE.pack(*divmod(round(1e6 * own), 1_000_000), true - own, 0, 0, 0, _MAGIC))

    def error(self, now: float) -> float | None:
        """Return by how much the system's clock is ahead of GNSS time, s; None without a recent comparison."""
        return self._error if now - self._compared < _VALID_S else None

    def _send(self, sample: bytes) -> None:
        try:
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
                sender.sendto(sample, socket.MSG_DONTWAIT, self._chrony)
        except OSError as error:
            repair = "start chrony with a 'refclock SOCK' of that path, and let this user write to it"
            self.problem = f"time_socket {self._chrony} takes no GNSS time ({error.strerror or error}): {repair}"
        else:
            self.problem = ""


def _is_date(time: float) -> bool:
    return _PLAUSIBLE[0] < time < _PLAUSIBLE[1]
