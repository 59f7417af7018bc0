"""Compares this computer's clock with the GNSS time of the autopilot, and lets chrony correct it.

The driver sets no clock itself. It sends each comparison to a reference clock of the kind SOCK in chrony.conf(5).
"""

from __future__ import annotations

import math
import socket
import struct
from typing import Any

from swarm_consensus.vehicles.mavlink.requests import REQUEST_MESSAGE, FlightOrder, Request
from swarm_consensus.vehicles.mavlink.telemetry import Telemetry

SYSTEM_TIME = 2  # message number
EVERY_S = 1.0  # between two requests
_VALID_S = 5.0  # for which a comparison is reported
_PLAUSIBLE = (1.6e9, 4.1e9)  # s, Unix times from 2020 to 2099; an autopilot without the time sends 0 or its uptime
_SAMPLE = struct.Struct("@lldiiii")  # the system's time in s and us, the offset in s, three zeros, and `_MAGIC`
_MAGIC = 0x534F434B


class GnssClock:
    """`chrony` is the path of that reference clock's socket, or ''.

    Attributes
    ----------
    problem
        Why chrony has not received the last comparison, or ''.
    """

    def __init__(self, chrony: str = "") -> None:
        self._chrony = chrony
        self._asked = -math.inf  # s, on the steady clock
        self._compared = -math.inf
        self._error = 0.0
        self.problem = ""

    def requests(self, telemetry: Telemetry, now: float) -> list[Request]:
        """Return the request for the autopilot's time, if one is due."""
        if not telemetry.has_fix or now - self._asked < EVERY_S:
            return []
        self._asked = now
        return [FlightOrder(REQUEST_MESSAGE, (float(SYSTEM_TIME),))]

    def take(self, message: Any, telemetry: Telemetry, now: float, unix: float) -> None:
        """Read a SYSTEM_TIME that arrived at `now` by the steady clock, which is `unix` by the system's clock; s."""
        true = 1e-6 * message.time_unix_usec
        if not telemetry.has_fix or not _PLAUSIBLE[0] < true < _PLAUSIBLE[1]:
            return
        own = unix - (now - telemetry.local_time(1e-3 * message.time_boot_ms, now))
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
