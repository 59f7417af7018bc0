"""Triggers the autopilot's camera, and reads its feedback.

Both autopilots take one picture on MAV_CMD_DO_DIGICAM_CONTROL. Their acknowledgement proves nothing, since ArduPilot
accepts the command without a camera. Only CAMERA_FEEDBACK (ArduPilot) or CAMERA_IMAGE_CAPTURED (PX4) confirms a
picture. Neither names the command, so feedback counts for the latest trigger.
"""

from __future__ import annotations

import math
from typing import Any

from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.requests import SET_INTERVAL, TAKE_PICTURE, FlightOrder, Request
from swarm_consensus.vehicles.mavlink.tuning import REFRESH_S
from swarm_consensus.vehicles.pictures import CONFIRM_S, PictureTaken

IMAGE_CAPTURED = 263  # message number
_SHOOT = FlightOrder(TAKE_PICTURE, (0.0, 0.0, 0.0, 0.0, 1.0))
_STREAM = FlightOrder(SET_INTERVAL, (float(IMAGE_CAPTURED), 20_000.0))  # PX4 sends it only after a picture


class CameraTrigger:
    """Call `trigger` for each picture, and pass on the result of `confirmed`."""

    def __init__(self) -> None:
        self._number: int | None = None  # of the trigger that awaits feedback
        self._triggered = -math.inf  # s
        self._is_due = False  # its command has not been sent
        self._streamed = -math.inf  # s, when the feedback was last requested
        self._index: int | None = None  # the autopilot's number of the last picture
        self._confirmed: list[PictureTaken] = []

    def trigger(self, number: int, now: float) -> None:
        """Ask for the picture with this number at a time, s."""
        self._number = number
        self._triggered = now
        self._is_due = True

    def requests(self, autopilot: Autopilot, now: float) -> list[Request]:
        """Return the requests that are due. A command is never repeated: the vehicle has moved on by then."""
        requests: list[Request] = []
        if autopilot.streamed and self._triggered > self._streamed + REFRESH_S:  # some link profiles lack the feedback
            self._streamed = now
            requests.append(_STREAM)
        if self._is_due and now - self._triggered < CONFIRM_S:
            requests.append(_SHOOT)
        self._is_due = False
        return requests

    def take(self, message: Any, now: float) -> None:
        """Read a message that has arrived at a time, s."""
        if message.get_type() == "CAMERA_FEEDBACK":
            index, latitude, longitude = message.img_idx, message.lat, message.lng
        elif message.get_type() == "CAMERA_IMAGE_CAPTURED" and message.capture_result == 1:
            index, latitude, longitude = message.image_index, message.lat, message.lon
        else:
            return
        is_new, self._index = index != self._index, index
        if is_new and self._number is not None and not self._is_due and now - self._triggered < CONFIRM_S:
            place = (1e-7 * latitude, 1e-7 * longitude) if latitude or longitude else (None, None)
            self._confirmed.append(PictureTaken(self._number, *place))
            self._number = None

    def confirmed(self) -> list[PictureTaken]:
        """Return the pictures that the autopilot has confirmed since the last call."""
        found, self._confirmed = self._confirmed, []
        return found
