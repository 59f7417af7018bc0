"""The latest valid telemetry of one autopilot.

Messages are duck-typed: ``get_type()`` and these fields, named as in pymavlink.

==========================  ==========================================================================================
HEARTBEAT                   type, autopilot, base_mode, custom_mode, system_status (5 during a failsafe)
CURRENT_MODE (PX4)          custom_mode, intended_custom_mode (they differ during a failsafe)
EXTENDED_SYS_STATE          landed_state
ATTITUDE_QUATERNION         q1 to q4, rollspeed, pitchspeed, yawspeed
LOCAL_POSITION_NED          time_boot_ms, x, y, z, vx, vy, vz
GPS_RAW_INT                 fix_type, lat, lon, h_acc, v_acc
GPS_GLOBAL_ORIGIN           latitude, longitude, altitude; requested with command 512
HOME_POSITION               z
EKF_STATUS_REPORT           flags (ArduPilot)
ESTIMATOR_STATUS (PX4)      flags, pos_horiz_ratio, pos_horiz_accuracy, pos_vert_accuracy
SYS_STATUS                  onboard_control_sensors_enabled and _health (bit 28: pre-arm checks), battery_remaining,
                            voltage_battery, current_battery
AUTOPILOT_VERSION           flight_sw_version; requested with command 512
COMMAND_ACK                 command, result
STATUSTEXT (ArduPilot)      text
EVENT (PX4)                 id, log_levels, arguments
PARAM_VALUE                 param_id, param_value, param_type
TIMESYNC                    tc1, ts1; optional
==========================  ==========================================================================================
"""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.frames import GeoPlace
from swarm_consensus.vehicles.mavlink.measured import Measured
from swarm_consensus.vehicles.mavlink.px4 import PX4

AUTOPILOTS = {each.number: each for each in (ARDUPILOT, PX4)}
MULTIROTORS = {
    2,
    3,
    4,
    13,
    14,
    15,
    29,
    35,
}  # MAV_TYPE: quadrotor, coaxial, helicopter, hexa-, octo-, tri-, deca-, dodeca-
ARMED = 128  # of MAV_MODE_FLAG
ON_GROUND, IN_AIR = 1, 2  # of MAV_LANDED_STATE; 3 and 4 are on the way up and down
SILENT_S = 1.0
OLD_S = 0.3  # of an attitude that goes with a position
ALARMS = ("failsafe", "fence", "battery")
REFUSALS = ("prearm", "arm:", "arming denied", "preflight fail")
_ESTIMATES = {1: "attitude", 2: "horizontal velocity", 32: "altitude"}  # flags of an estimator
_HORIZONTAL = 8 | 16  # relative or absolute position
_CONSTANT = 128  # it holds a position that it does not know

Quaternion = tuple[float, float, float, float]


@dataclass(frozen=True, slots=True)
class MotionReport:
    """Where a vehicle is and how it moves, in its estimator's frame: north, east, down."""

    position: tuple[float, float, float]  # m
    velocity: tuple[float, float, float]  # m/s
    attitude: Quaternion  # w, x, y, z
    rates: tuple[float, float, float]  # rad/s, about forward, right, down
    time: float  # s, when it was measured, on the clock of `Telemetry.hear`


class Telemetry:
    """Listens to one vehicle."""

    def __init__(self) -> None:
        self.heard = -math.inf  # when the last message came
        self.kind = 0  # MAV_TYPE
        self.number = 0  # MAV_AUTOPILOT
        self.armed = False
        self.mode = ""
        self.landed = 0  # MAV_LANDED_STATE; 0: not told
        self.motion: MotionReport | None = None
        self.origin: GeoPlace | None = None  # of the estimator
        self.home: float | None = None  # m down in the estimator's frame, of the place where it was armed
        self.charge = math.nan  # share of the battery's capacity
        self.voltage = math.nan  # V
        self.current = math.nan  # A
        self.alarm = ("", -math.inf)  # what the autopilot said last of a failsafe, and when
        self.refusal = ("", -math.inf)  # why it does not arm, and when it said so
        self.restarts = 0
        self.names: set[str] = set()  # of messages that came
        self._flags: int | None = None  # of the estimator
        self._attitude: tuple[Quaternion, tuple[float, float, float], float] | None = None
        self._clock = Measured()

    @property
    def autopilot(self) -> Autopilot | None:
        """The kind of autopilot, if it is a known one."""
        return AUTOPILOTS.get(self.number)

    @property
    def ours(self) -> bool:
        """Whether the vehicle is in the mode in which it obeys velocities."""
        return self.autopilot is not None and self.mode == self.autopilot.ours

    @property
    def airborne(self) -> bool:
        """Whether it has left the ground."""
        return self.armed and self.landed > ON_GROUND

    def silent(self, now: float) -> bool:
        """Tell whether nothing was heard for a while."""
        return now - self.heard > SILENT_S

    def unsure(self) -> str:
        """Say what the estimator does not know yet, or ''."""
        if self._flags is None:
            return "it says nothing so far"
        missing = [name for flag, name in _ESTIMATES.items() if not self._flags & flag]
        if not self._flags & _HORIZONTAL or self._flags & _CONSTANT:
            missing.append("position")
        if missing:
            return f"no {', no '.join(missing)}"
        return "" if self.motion is not None else "no position"

    def update(self, message: Any, now: float) -> None:
        """Take in a message of pymavlink that came at a time, s."""
        name = message.get_type()
        self.heard = now
        self.names.add(name)
        read = _READERS.get(name)
        if read is not None:
            read(self, message, now)

    def _on_heartbeat(self, message: Any, _: float) -> None:
        self.kind, self.number = message.type, message.autopilot
        self.armed = bool(message.base_mode & ARMED)
        self.mode = "" if self.autopilot is None else self.autopilot.mode(message.custom_mode)

    def _on_state(self, message: Any, _: float) -> None:
        self.landed = message.landed_state

    def _on_attitude(self, message: Any, now: float) -> None:
        attitude = (message.q1, message.q2, message.q3, message.q4)
        rates = (message.rollspeed, message.pitchspeed, message.yawspeed)
        size = math.hypot(*attitude)
        if _finite(*rates) and abs(size - 1.0) < 0.01:  # nor is a nan
            w, x, y, z = (each / size for each in attitude)
            self._attitude = ((w, x, y, z), rates, now)

    def _on_position(self, message: Any, now: float) -> None:
        place, velocity = (message.x, message.y, message.z), (message.vx, message.vy, message.vz)
        boot = message.time_boot_ms / 1000.0
        if self._clock.restarted(boot):
            self.restarts += 1
            self.origin = self.home = self._flags = self._attitude = None
        time = self._clock.at(boot, now)
        self.motion = None
        if _finite(*place, *velocity) and self._attitude is not None and now - self._attitude[2] < OLD_S:
            self.motion = MotionReport(place, velocity, *self._attitude[:2], time)

    def _on_origin(self, message: Any, _: float) -> None:
        self.origin = GeoPlace(message.latitude * 1e-7, message.longitude * 1e-7, message.altitude * 1e-3)

    def _on_home(self, message: Any, _: float) -> None:
        self.home = message.z if _finite(message.z) else None

    def _on_estimator(self, message: Any, _: float) -> None:
        self._flags = message.flags

    def _on_battery(self, message: Any, _: float) -> None:
        self.charge = message.battery_remaining / 100.0 if 0 <= message.battery_remaining <= 100 else math.nan
        self.voltage = message.voltage_battery / 1000.0 if message.voltage_battery != 0xFFFF else math.nan
        self.current = message.current_battery / 100.0 if message.current_battery >= 0 else math.nan

    def _on_time(self, message: Any, now: float) -> None:
        if message.tc1 > 0:  # else it asks for ours
            self._clock.answered(message.tc1 * 1e-9, message.ts1 * 1e-9, now)

    def _on_text(self, message: Any, now: float) -> None:
        text = message.text if isinstance(message.text, str) else bytes(message.text).decode("ascii", "replace")
        text = " ".join(text.replace("\0", " ").split())
        low = text.lower()
        if low.startswith(REFUSALS):
            self.refusal = (text, now)
        elif any(word in low for word in ALARMS) and "cleared" not in low:
            self.alarm = (low, now)


_READERS: dict[str, Callable[[Telemetry, Any, float], None]] = {
    "HEARTBEAT": Telemetry._on_heartbeat,
    "EXTENDED_SYS_STATE": Telemetry._on_state,
    "ATTITUDE_QUATERNION": Telemetry._on_attitude,
    "LOCAL_POSITION_NED": Telemetry._on_position,
    "GPS_GLOBAL_ORIGIN": Telemetry._on_origin,
    "HOME_POSITION": Telemetry._on_home,
    "EKF_STATUS_REPORT": Telemetry._on_estimator,
    "ESTIMATOR_STATUS": Telemetry._on_estimator,
    "SYS_STATUS": Telemetry._on_battery,
    "STATUSTEXT": Telemetry._on_text,
    "TIMESYNC": Telemetry._on_time,
}


def _finite(*numbers: float) -> bool:
    return all(map(math.isfinite, numbers))
