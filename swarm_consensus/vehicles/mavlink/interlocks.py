"""Notices that a person handles a vehicle on the ground: a safety or kill switch, a battery change or a reboot."""

from __future__ import annotations

import math
from typing import Any

from swarm_consensus.vehicles.mavlink.px4 import PX4, REPORT, SWITCHES
from swarm_consensus.vehicles.mavlink.telemetry import STANDBY, TERMINATED, Telemetry

BOOT = 1  # MAV_STATE; ArduPilot holds its safety switch on until it has booted
MOTORS = 1 << 15  # MAV_SYS_STATUS_SENSOR_MOTOR_OUTPUTS
POWER_S = 5.0  # both autopilots report their battery within this time after the boot
SHOWN_S = 1.0  # for which a momentary event is reported


class Interlocks:
    """Reads the switches directly, since an autopilot whose own check is off arms with its safety switch on.

    PX4's heartbeat shows a kill switch only if it was moved after the boot; its checks always show it.
    """

    def __init__(self, event: str = "", now: float = -math.inf) -> None:
        self.bars_arming: bool | None = None  # PX4's checks allow arming in no mode; None: not reported yet
        self._status, self._booted = BOOT, math.inf
        self._switch, self._powered = "", False
        self._event = event, now

    def take(self, message: Any, telemetry: Telemetry, now: float) -> None:
        """Process a message that `telemetry` has processed at a time, s."""
        name = message.get_type()
        if name == "HEARTBEAT":
            self._status = message.system_status
            self._booted = math.inf if self._status == BOOT else min(self._booted, now)
            if telemetry.autopilot is PX4 and self._status == STANDBY:  # the last report may have been lost
                self._switch, self.bars_arming = "", False
        elif name == "SYS_STATUS":
            sensors = message.onboard_control_sensors_enabled
            if telemetry.autopilot is not PX4 and self._status != BOOT:
                self._switch = "" if sensors & MOTORS else "the safety switch is engaged"
            if self._powered != (telemetry.voltage > 1.0) and now - self._booted > POWER_S:  # it runs on USB power
                self._event = "the battery was changed", now
            self._powered = telemetry.voltage > 1.0
        elif name == "EVENT" and message.id == REPORT:
            self._switch, self.bars_arming = "", not any(message.arguments[9:13])
        elif name == "EVENT" and message.id in SWITCHES:
            self._switch = SWITCHES[message.id]

    def why(self, now: float) -> str:
        """Return what cancels every order to arm at a time, s, or ''."""
        if self._switch or self._status == TERMINATED:
            return self._switch or "the kill switch is engaged"
        return self._event[0] if now - self._event[1] < SHOWN_S else ""
