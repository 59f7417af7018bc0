"""State of charge from sensor_msgs/BatteryState: as a fraction, in percent, or from charge and capacity.

The message defines `percentage` from 0 to 1, but many drivers send 0 to 100.
"""

from __future__ import annotations

import math

from sensor_msgs.msg import BatteryState

PERCENT = 100.0


class BatteryReader:
    """Reads one robot's battery messages. `full` is the `percentage` of a full battery, 1 or 100; 0 detects it."""

    def __init__(self, full: float = 0.0) -> None:
        self._full = full
        self.words = ""  # warning about the last message, if any

    def read(self, message: BatteryState) -> float | None:
        """Return the state of charge from 0 to 1, or None if it is unknown, with the reason in `words`."""
        reported, self.words = float(message.percentage), ""
        if math.isnan(reported) or (reported == 0.0 and not message.present):  # an unset field is 0
            return self._by_content(message)
        if not self._full and 1.0 < reported <= PERCENT:
            self._full = PERCENT
        full = self._full or 1.0
        if not 0.0 <= reported <= full:
            self.words = f"battery: percentage is {reported:g}, must be from 0 to {full:g}: charge unknown"
            return None
        if not self._full and reported == 1.0:
            self.words = (
                "battery: percentage 1 is read as full. If the driver reports 0 to 100, set battery_full:=100.0"
            )
        elif self._full == PERCENT:
            self.words = "battery: percentage is read as 0 to 100"
        return reported / full

    def _by_content(self, message: BatteryState) -> float | None:
        """Return the state of charge from `charge` and `capacity`, both in Ah."""
        left, most = float(message.charge), float(message.capacity)
        if most > 0.0 and 0.0 <= left <= most and message.present:
            return left / most
        why = "percentage is nan" if message.present else "the driver reports no battery"
        self.words = f"battery: {why}: charge unknown"
        return None
