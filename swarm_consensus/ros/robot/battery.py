"""A battery's charge as drivers tell it: as a share, in percent, or by what it holds; or unknown, in a sentence why.

sensor_msgs/BatteryState wants `percentage` from 0 to 1, and many drivers send 0 to 100 all the same.
"""

from __future__ import annotations

import math

from sensor_msgs.msg import BatteryState

PERCENT = 100.0


class BatteryReader:
    """Reads what the driver of one robot sends.

    Parameters
    ----------
    full
        What it sends as `percentage` of a full battery, 1 or 100; 0: that is found out.
    """

    def __init__(self, full: float = 0.0) -> None:
        self._full = full
        self.words = ""  # what a person should know of the last message, if anything

    def read(self, message: BatteryState) -> float | None:
        """Return the charge, a share of the capacity; None: not known, and `words` say why."""
        told, self.words = float(message.percentage), ""
        if math.isnan(told) or (told == 0.0 and not message.present):  # a field that was not filled in is 0
            return self._by_content(message)
        if not self._full and 1.0 < told <= PERCENT:
            self._full = PERCENT
        full = self._full or 1.0
        if not 0.0 <= told <= full:
            self.words = f"battery: its percentage is {told:g}, must be from 0 to {full:g}: its charge is not known"
            return None
        if not self._full and told == 1.0:
            self.words = (
                "battery: a percentage of 1 is taken for full. If its driver counts to 100: battery_full:=100.0"
            )
        elif self._full == PERCENT:
            self.words = "battery: its percentage is taken from 0 to 100"
        return told / full

    def _by_content(self, message: BatteryState) -> float | None:
        """Return the charge by what is left in it and what it can hold, Ah."""
        left, most = float(message.charge), float(message.capacity)
        if most > 0.0 and 0.0 <= left <= most and message.present:
            return left / most
        why = "its percentage is nan" if message.present else "its driver says that there is none"
        self.words = f"battery: {why}: its charge is not known"
        return None
