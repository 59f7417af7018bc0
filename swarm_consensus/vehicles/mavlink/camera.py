"""Triggers the autopilot's camera, and reads the reports of its pictures.

Both autopilots take one picture on MAV_CMD_DO_DIGICAM_CONTROL. Their acknowledgement proves nothing, since ArduPilot
accepts the command without a camera. They report a picture with CAMERA_FEEDBACK (ArduPilot) or CAMERA_IMAGE_CAPTURED
(PX4); without a feedback pin they do so at the trigger, whether or not the camera takes it. A MAVLink camera sends a
CAMERA_IMAGE_CAPTURED of its own later, with its own index and the true result, so that report decides.
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from msgspec.structs import replace

from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.requests import SET_INTERVAL, TAKE_PICTURE, FlightOrder, Request
from swarm_consensus.vehicles.mavlink.tuning import REFRESH_S
from swarm_consensus.vehicles.pictures import CONFIRM_S, PictureTaken

IMAGE_CAPTURED = 263  # message number
HELD_S = CONFIRM_S - 0.5  # after a trigger, for which a camera that has never reported may contradict the autopilot
_PRESENT_S = 5.0  # after a camera's heartbeat
_SHOOT = FlightOrder(TAKE_PICTURE, (0.0, 0.0, 0.0, 0.0, 1.0))
_STREAM = FlightOrder(SET_INTERVAL, (float(IMAGE_CAPTURED), 20_000.0))  # PX4 sends it only after a picture


@dataclass(slots=True)
class _Shot:
    number: int
    triggered: float  # s
    feedback: PictureTaken | None = None  # the autopilot's


class CameraTrigger:
    """Call `trigger` for each picture, and pass on the result of `confirmed`. No report names its trigger."""

    def __init__(self) -> None:
        self._due: _Shot | None = None  # its command has not been sent
        self._pending: list[_Shot] = []  # sent and not yet decided, the oldest first
        self._latest: _Shot | None = None  # sent
        self._streamed = -math.inf  # s, when the feedback was last requested
        self._index: int | None = None  # the autopilot's number of the last picture
        self._camera_heard = -math.inf  # s
        self._camera: int | None = None  # the component whose reports decide
        self._latency = CONFIRM_S  # s, from a trigger to that camera's last report
        self._reported: deque[tuple[int, ...]] = deque(maxlen=4096)  # a ground station may ask for a report again
        self._confirmed: list[PictureTaken] = []

    def trigger(self, number: int, now: float) -> None:
        """Ask for the picture with this number at a time, s."""
        self._due = _Shot(number, now)

    def requests(self, autopilot: Autopilot, now: float) -> list[Request]:
        """Return the requests that are due. A command is never repeated: the vehicle has moved on by then."""
        self._settle(now)
        shot, self._due = self._due, None
        if shot is None or now - shot.triggered >= CONFIRM_S:
            return []
        self._pending.append(shot)
        self._latest = shot
        if autopilot.streamed and now > self._streamed + REFRESH_S:  # some link profiles lack the feedback
            self._streamed = now
            return [_STREAM, _SHOOT]
        return [_SHOOT]

    def take(self, message: Any, now: float, altitude: Callable[[], float | None] = lambda: None) -> None:
        """Read a message of the autopilot that has arrived at a time, s. It counts for the latest trigger.

        `altitude` returns that of the vehicle above sea level, m, if it is better known than from the odometry.
        """
        if message.get_type() == "CAMERA_FEEDBACK":
            index, longitude = message.img_idx, message.lng
        elif message.get_type() == "CAMERA_IMAGE_CAPTURED" and message.capture_result == 1:
            index, longitude = message.image_index, message.lon
        else:
            return
        is_new, self._index = index != self._index, index
        if is_new and self._latest is not None and self._latest.feedback is None:
            self._latest.feedback = replace(_picture(self._latest.number, message.lat, longitude), altitude=altitude())
            self._settle(now)

    def take_own(self, message: Any, now: float) -> None:
        """Read a HEARTBEAT or a CAMERA_IMAGE_CAPTURED that a camera itself has sent, and that arrived at a time, s.

        Of several cameras, the one with the lowest component ID decides. Its report may come after the next trigger,
        so it counts for the trigger whose age is nearest to that of its last report.
        """
        self._camera_heard, component = now, message.get_srcComponent()
        if message.get_type() == "HEARTBEAT" or message.capture_result not in (0, 1):
            return
        if message.capture_result:
            if (report := (component, message.image_index, message.time_boot_ms, message.time_utc)) in self._reported:
                return
            self._reported.append(report)
        self._settle(now)
        if self._latest is None or now - self._latest.triggered >= CONFIRM_S or component > (self._camera or component):
            return
        self._camera = component
        shot = min(self._pending, key=lambda each: abs(now - each.triggered - self._latency), default=None)
        if shot is not None:
            self._latency = now - shot.triggered
            del self._pending[: self._pending.index(shot) + 1]
            if message.capture_result:
                self._confirmed.append(shot.feedback or _picture(shot.number, message.lat, message.lon))

    def confirmed(self) -> list[PictureTaken]:
        """Return the pictures that have been confirmed since the last call."""
        found, self._confirmed = self._confirmed, []
        return found

    def _settle(self, now: float) -> None:
        """Forget the triggers that are too old, and confirm the autopilot's feedback unless a camera decides."""
        held = CONFIRM_S if self._camera else HELD_S if now - self._camera_heard < _PRESENT_S else 0.0
        self._pending = [shot for shot in self._pending if now - shot.triggered < CONFIRM_S]
        for shot in self._pending[:]:
            if shot.feedback is not None and now - shot.triggered >= held:
                self._confirmed.append(shot.feedback)
                self._pending.remove(shot)


def _picture(number: int, latitude: int, longitude: int) -> PictureTaken:
    """Return a confirmation, with the position in 1e-7 degrees unless that is zero or is not on the earth."""
    if (latitude or longitude) and abs(latitude) <= 90e7 and abs(longitude) <= 180e7:
        return PictureTaken(number, latitude / 1e7, longitude / 1e7)
    return PictureTaken(number)
