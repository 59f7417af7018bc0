"""The latest valid telemetry of one autopilot.

Messages are duck-typed: ``get_type()`` and these fields, named as in pymavlink.

==========================  ==========================================================================================
HEARTBEAT                   type, autopilot, base_mode, custom_mode, system_status (failsafe; PX4: checks)
CURRENT_MODE (PX4)          custom_mode, intended_custom_mode (they differ during a failsafe)
EXTENDED_SYS_STATE          landed_state
ATTITUDE_QUATERNION         q1 to q4, rollspeed, pitchspeed, yawspeed
LOCAL_POSITION_NED          time_boot_ms, x, y, z, vx, vy, vz
GPS_RAW_INT                 time_usec, fix_type, lat, lon, alt, h_acc, v_acc
GPS_GLOBAL_ORIGIN           latitude, longitude, altitude; requested with command 512
HOME_POSITION               z
ALTITUDE (PX4)              altitude_monotonic (the raw barometer), altitude_local
EKF_STATUS_REPORT           flags, pos_horiz_variance (ArduPilot)
ESTIMATOR_STATUS (PX4)      flags, pos_horiz_ratio, pos_horiz_accuracy, pos_vert_accuracy
SYS_STATUS                  battery_remaining, voltage_battery, current_battery, onboard_control_sensors_enabled and
                            onboard_control_sensors_health
AUTOPILOT_VERSION           flight_sw_version; requested with command 512
COMMAND_ACK                 command, result, target_component
STATUSTEXT (ArduPilot)      text
EVENT (PX4)                 id, log_levels, arguments
PARAM_VALUE                 param_id, param_value, param_type
TIMESYNC                    tc1, ts1; optional
==========================  ==========================================================================================
"""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from swarm_consensus.utilities.arrays import Vector
from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.frames import GeoPlace, from_origin
from swarm_consensus.vehicles.mavlink.jumps import Jumps
from swarm_consensus.vehicles.mavlink.link import COMPANION
from swarm_consensus.vehicles.mavlink.px4 import PX4, REPORT, failed_check, failsafe_cause
from swarm_consensus.vehicles.mavlink.requests import ARM, SET_MODE

AUTOPILOTS = {each.number: each for each in (ARDUPILOT, PX4)}
MULTIROTORS = {2, 13, 14, 15, 29, 35, 43}  # MAV_TYPE: 3 to 12 rotors, and the generic multirotor
ARMED = 128  # MAV_MODE_FLAG
STANDBY, CRITICAL, TERMINATED = 3, 5, 8  # MAV_STATE
PREARM = 1 << 28  # MAV_SYS_STATUS_PREARM_CHECK
ON_GROUND, IN_AIR, TAKING_OFF = 1, 2, 3  # MAV_LANDED_STATE
IN_PROGRESS = 5  # MAV_RESULT; the final answer follows
FIX_3D = 3  # GPS_FIX_TYPE
SILENT_S = 1.0  # time without any message after which contact is lost
OLD_S = 0.3  # maximum age of the attitude that is paired with a position
STALE_S = 1.0  # maximum age of a position or a GNSS fix
CAUSE_S = 1.5  # an alarm within this time of a mode change counts as its cause
ALARMS = ("failsafe", "fence", "battery")
REFUSALS = ("prearm", "arm:", "arming denied", "preflight fail", "mode change to guided failed")
UNEXPLAINED = "a pre-arm check fails; a ground station shows which"
_ESTIMATES = {1: "attitude", 2: "horizontal velocity", 32: "altitude"}  # estimator flags
_HORIZONTAL = 8 | 16  # relative or absolute position
_CONSTANT, _PREDICTED = 128, 256  # PX4 sets both at rest; the first alone means that there is no position source

Quaternion = tuple[float, float, float, float]
DRIFT = 2e-4  # s/s, maximum clock drift; ten times that of a crystal
RESTART = 1.0  # s, backward step of the clock that indicates a reboot
RECENT_S = 2.0  # lifetime of a TIMESYNC reply


class ClockSync:
    """Maps the autopilot's time since boot to this computer's monotonic clock.

    The autopilot reads its clock between a TIMESYNC request and the reply, so the midpoint is wrong by at most half the
    round-trip time. The recent reply with the shortest round trip sets the offset. Queueing delays, whether brief or
    lasting, then appear as the age of messages.

    Without TIMESYNC replies, the offset is the smallest difference between arrival time and timestamp. This assumes
    that some messages arrive with little delay.
    """

    def __init__(self) -> None:
        self._answers: deque[tuple[float, float, float]] = deque()  # arrival, round-trip time, clock offset
        self._least = math.inf
        self._last = (-math.inf, 0.0)  # the autopilot's time and the local time

    def restarted(self, boot: float) -> bool:
        """Return whether a timestamp, s, shows a reboot since the last message."""
        return boot < self._last[0] - RESTART

    def answered(self, boot: float, asked: float, arrived: float) -> None:
        """Record a TIMESYNC reply: the autopilot's time, and the local times of request and reply, s."""
        if arrived >= asked:
            self._answers.append((arrived, arrived - asked, 0.5 * (asked + arrived) - boot))

    def at(self, boot: float, arrived: float) -> float:
        """Return the local time, s, of a measurement stamped `boot` s after boot, whose message `arrived` locally."""
        if self.restarted(boot):
            self._least = math.inf
            self._answers.clear()
        passed = max(arrived - self._last[1], 0.0)
        self._least = min(self._least + DRIFT * passed, arrived - boot)
        self._last = (boot, arrived)
        while self._answers and self._answers[0][0] < arrived - RECENT_S:
            self._answers.popleft()
        if self._answers:
            return min(boot + min(self._answers, key=lambda answer: answer[1])[2], arrived)
        return boot + self._least


@dataclass(frozen=True, slots=True)
class MotionReport:
    """The state of a vehicle in its estimator's frame: north, east, down."""

    position: Vector  # m
    velocity: Vector  # m/s
    attitude: Quaternion  # w, x, y, z
    rates: Vector  # rad/s, about forward, right, down
    time: float  # s, of the measurement, on the clock of `Telemetry.update`


@dataclass(frozen=True, slots=True)
class GnssReport:
    """A 3D fix of the receiver."""

    latitude: float  # deg
    longitude: float  # deg
    altitude: float  # m above mean sea level
    horizontal: float  # m, RMS error that the receiver claims; 0: not reported
    vertical: float  # m


class Telemetry:
    """Collects the messages of one autopilot. Values that are not finite are discarded."""

    def __init__(self) -> None:
        self.heard = -math.inf  # when the last message arrived
        self.kind = 0  # MAV_TYPE
        self.number = 0  # MAV_AUTOPILOT
        self.armed = False
        self.mode = ""
        self.failsafe = False  # the autopilot, not a person or this driver, chose the mode
        self.cause = ""  # of the failsafe, if the autopilot named one
        self.landed = 0  # MAV_LANDED_STATE; 0: not reported
        self.charge = math.nan  # fraction of the battery's capacity
        self.voltage = math.nan  # V
        self.current = math.nan  # A
        self.refused = -math.inf  # when the autopilot last refused to arm, or to change its mode on the ground
        self.accepted: dict[int, float] = {}  # when each command was last accepted
        self.restarts = 0
        self._status = 0  # MAV_STATE
        self._changed = self._alarmed = -math.inf  # when the mode changed, and when the last alarm was raised
        self._forget()

    def _forget(self) -> None:
        """Reset the state that an autopilot reboot invalidates."""
        self.version: tuple[int, int, int] | None = None
        self.motion: MotionReport | None = None
        self.origin: GeoPlace | None = None  # of the estimator
        self.home: float | None = None  # m, down coordinate of the arming position in the estimator's frame
        self.home_place: tuple[float, float] | None = None  # m, its north and east coordinates
        self.gnss: GnssReport | None = None  # the last one
        self.deviation = (0.0, 0.0)  # m, horizontal and vertical standard deviation of the estimate; PX4 only
        self.altitudes: tuple[float, float] | None = None  # m, of the barometer and of `position` at one time; PX4 only
        self.resets = Jumps()
        self.names: set[str] = set()  # of the messages that have arrived
        self._latest_origin: GeoPlace | None = None
        self._flags: int | None = None  # of the estimator
        self._attitude: tuple[Quaternion, Vector, float] | None = None
        self._located = self._fixed = self._glitched = self._current_mode = -math.inf  # time of the last report of each
        self._checks: list[str] = []  # failed pre-arm checks in PX4's last report
        self._objection = ""  # ArduPilot's last text about a failed check
        self._prearm_fails = True  # according to SYS_STATUS
        self._uptimes: dict[str, float] = {}
        self._clock = ClockSync()

    @property
    def autopilot(self) -> Autopilot | None:
        """The kind of autopilot, if it is a known one."""
        return AUTOPILOTS.get(self.number)

    @property
    def follows_setpoints(self) -> bool:
        """Whether the vehicle is in the mode in which it follows setpoints."""
        autopilot = self.autopilot
        return autopilot is not None and self.mode == autopilot.ours

    @property
    def airborne(self) -> bool:
        """Whether the vehicle has left the ground."""
        return self.armed and self.landed > ON_GROUND

    @property
    def terminated(self) -> bool:
        """Whether PX4's kill switch or flight termination has stopped the motors; it still reports being armed."""
        return self._status == TERMINATED

    @property
    def has_fix(self) -> bool:
        """Whether the GNSS receiver has a 3D fix at present."""
        return self.heard - self._fixed <= STALE_S

    @property
    def glitch(self) -> bool:
        """Whether the estimator has rejected GNSS measurements recently."""
        return self.heard - self._glitched <= STALE_S

    @property
    def position(self) -> Vector | None:
        """The position without any of the estimator's resets in this flight: north, east, down, m."""
        if self.motion is None:
            return None
        (north, east, down), offset = self.motion.position, self.resets.offset
        return north - offset[0], east - offset[1], down - offset[2]

    @property
    def fails_checks(self) -> bool:
        """Whether the autopilot's own pre-arm checks are known to fail.

        PX4 reports them for its present mode. They tell about OFFBOARD only in HOLD with GNSS: other modes need sticks
        or setpoints. Its kill switch shows in every mode.
        """
        if self.autopilot is not PX4:
            return self._prearm_fails
        is_telling = self.mode == PX4.holding and self.origin is not None and self.has_fix
        return self.terminated or (is_telling and self._status != STANDBY)

    @property
    def refusal(self) -> str:
        """Why the autopilot does not arm, if it does not."""
        return f"arming refused: {', '.join(self._checks) or self._objection or UNEXPLAINED}"

    def silent(self, now: float) -> bool:
        """Return whether contact with the autopilot is lost."""
        return now - self.heard > SILENT_S

    def local_time(self, boot: float, arrived: float) -> float:
        """Return the steady clock's time, s, of a message that was stamped `boot` s after the boot."""
        return self._clock.at(boot, arrived)

    def unsure(self) -> str:
        """Return which estimates are invalid, as text, or ''."""
        flags = self._flags
        if flags is None:
            return "no status"
        missing = [name for flag, name in _ESTIMATES.items() if not flags & flag]
        if not flags & _HORIZONTAL or flags & (_CONSTANT | _PREDICTED) == _CONSTANT or self.motion is None:
            missing.append("position")
        return f"no {', no '.join(missing)}" if missing else ""

    def update(self, message: Any, now: float) -> None:
        """Process a message that arrived at a time, s."""
        name = message.get_type()
        self.heard = now
        self.names.add(name)
        if now - self._located > STALE_S:  # ArduPilot stops sending positions when it has none
            self.motion = None
        read = _READERS.get(name)
        if read is not None:
            read(self, message, now)
        uses_gnss = self.airborne and self.origin is not None and self.gnss is not None
        if uses_gnss and (not self.has_fix or (self.resets.recovers(now) and self.unsure())):
            self.resets.blind(now)

    def _on_heartbeat(self, message: Any, now: float) -> None:
        self.kind, self.number = message.type, message.autopilot
        self.armed = bool(message.base_mode & ARMED)
        if not self.armed:
            self.resets.clear()
            self.origin = self._latest_origin
        critical = message.system_status == CRITICAL
        if critical and self._status != CRITICAL:
            self._alarmed = now
        self._status = message.system_status
        autopilot = self.autopilot
        if autopilot is None or now - self._current_mode < CAUSE_S:
            return
        self._set_mode(autopilot.mode(message.custom_mode), now)
        alarmed = abs(self._alarmed - self._changed) < CAUSE_S
        if self.mode in autopilot.automatic and (alarmed or (critical and self.mode in autopilot.landing)):
            self.failsafe = True  # latched until the mode changes: ArduPilot keeps the mode after the cause ends

    def _on_current_mode(self, message: Any, now: float) -> None:
        if self.autopilot is PX4:
            self._current_mode = now
            self._set_mode(PX4.mode(message.custom_mode), now)
            self.failsafe = message.custom_mode != message.intended_custom_mode and self.mode in PX4.automatic

    def _set_mode(self, mode: str, now: float) -> None:
        if mode != self.mode:
            self.mode, self._changed, self.failsafe = mode, now, False
            if now - self._alarmed > CAUSE_S:
                self.cause = ""

    def _on_state(self, message: Any, _: float) -> None:
        self.landed = message.landed_state

    def _on_attitude(self, message: Any, now: float) -> None:
        attitude = (message.q1, message.q2, message.q3, message.q4)
        rates = (message.rollspeed, message.pitchspeed, message.yawspeed)
        size = math.hypot(*attitude)
        if _finite(*rates) and abs(size - 1.0) < 0.01:  # false for nan
            w, x, y, z = (each / size for each in attitude)
            self._attitude = ((w, x, y, z), rates, now)

    def _on_position(self, message: Any, now: float) -> None:
        position, velocity = (message.x, message.y, message.z), (message.vx, message.vy, message.vz)
        boot = message.time_boot_ms / 1000.0
        self._notice_reboot("position", boot)
        time = self._clock.at(boot, now)
        self.motion, self._located = None, now
        if _finite(*position, *velocity) and self._attitude is not None and now - self._attitude[2] < OLD_S:
            self.motion = MotionReport(position, velocity, *self._attitude[:2], time)
            if self.airborne:
                self.resets.take_estimate((boot, position, velocity), now)

    def _on_time(self, message: Any, now: float) -> None:
        if message.tc1 > 0:  # otherwise the message is a request, not a reply
            self._notice_reboot("timesync", message.tc1 * 1e-9)
            self._clock.answered(message.tc1 * 1e-9, message.ts1 * 1e-9, now)

    def _notice_reboot(self, source: str, uptime: float) -> None:
        if uptime < self._uptimes.get(source, 0.0) - RESTART:
            self.restarts += 1
            self._forget()
        self._uptimes[source] = uptime

    def _on_gnss(self, message: Any, now: float) -> None:
        self._fixed = -math.inf
        if message.fix_type >= FIX_3D:
            self._fixed = now
            place = (message.lat * 1e-7, message.lon * 1e-7, message.alt * 1e-3)
            self.gnss = gnss = GnssReport(*place, message.h_acc * 1e-3, message.v_acc * 1e-3)
            if (self.armed or self.resets.fix) and self.origin is not None and self.motion is not None:
                east, north = from_origin(self.origin, gnss.latitude, gnss.longitude)
                sample = (message.time_usec * 1e-6, (north, east, 0.0), self.motion.velocity)
                self.resets.take_fix(sample, gnss.horizontal, now)

    def _on_origin(self, message: Any, _: float) -> None:
        self._latest_origin = GeoPlace(message.latitude * 1e-7, message.longitude * 1e-7, message.altitude * 1e-3)
        if self.origin is None or not self.airborne:  # in flight, `resets` absorbs a change of the origin
            self.origin = self._latest_origin

    def _on_home(self, message: Any, _: float) -> None:
        self.home = message.z if _finite(message.z) else None
        self.home_place = (message.x, message.y) if _finite(message.x, message.y) else None

    def _on_altitude(self, message: Any, _: float) -> None:
        if _finite(message.altitude_monotonic, message.altitude_local):
            self.altitudes = message.altitude_monotonic, message.altitude_local + self.resets.offset[2]

    def _on_ekf_status(self, message: Any, now: float) -> None:
        self._flags = message.flags
        # pos_horiz_variance is a test ratio, and shows a glitch a second earlier than the flag
        if message.flags & 1 << 15 or message.pos_horiz_variance > 1.0:
            self._glitched = now

    def _on_estimator_status(self, message: Any, now: float) -> None:
        self._flags = message.flags
        if message.flags & 1 << 10 or message.pos_horiz_ratio > 1.0:  # 1.15 sets no flag while its compass is healthy
            self._glitched = now
        deviation = (message.pos_horiz_accuracy, message.pos_vert_accuracy)
        if _finite(*deviation):
            self.deviation = deviation

    def _on_system(self, message: Any, _: float) -> None:
        fails = bool(message.onboard_control_sensors_enabled & ~message.onboard_control_sensors_health & PREARM)
        if self._prearm_fails and not fails:
            self._objection = ""
        self._prearm_fails = fails
        self.charge = message.battery_remaining / 100.0 if 0 <= message.battery_remaining <= 100 else math.nan
        self.voltage = message.voltage_battery / 1000.0 if message.voltage_battery != 0xFFFF else math.nan
        self.current = message.current_battery / 100.0 if message.current_battery >= 0 else math.nan

    def _on_version(self, message: Any, _: float) -> None:
        number = message.flight_sw_version
        self.version = (number >> 24, number >> 16 & 0xFF, number >> 8 & 0xFF)

    def _on_ack(self, message: Any, now: float) -> None:
        if message.result == IN_PROGRESS or message.target_component not in (0, COMPANION):  # 0: not addressed
            return
        if not message.result:
            self.accepted[message.command] = now
        elif message.command in (ARM, SET_MODE) and not self.armed:
            self.refused = now

    def _on_event(self, message: Any, now: float) -> None:
        if message.id == REPORT:
            self._checks = []
        check = failed_check(message.id, message.log_levels)
        if check and check not in self._checks:
            self._checks.append(check)
        cause = failsafe_cause(message.id, message.arguments)
        if cause:
            self.cause, self._alarmed = cause, now

    def _on_text(self, message: Any, now: float) -> None:
        text = message.text if isinstance(message.text, str) else bytes(message.text).decode("ascii", "replace")
        text = " ".join(text.replace("\0", " ").split())
        low = text.lower()
        if low.startswith(REFUSALS):
            self._objection = text
        elif any(word in low for word in ALARMS) and "cleared" not in low:
            self.cause, self._alarmed = text, now


_READERS: dict[str, Callable[[Telemetry, Any, float], None]] = {
    "HEARTBEAT": Telemetry._on_heartbeat,
    "CURRENT_MODE": Telemetry._on_current_mode,
    "EXTENDED_SYS_STATE": Telemetry._on_state,
    "ATTITUDE_QUATERNION": Telemetry._on_attitude,
    "LOCAL_POSITION_NED": Telemetry._on_position,
    "GPS_RAW_INT": Telemetry._on_gnss,
    "GPS_GLOBAL_ORIGIN": Telemetry._on_origin,
    "HOME_POSITION": Telemetry._on_home,
    "ALTITUDE": Telemetry._on_altitude,
    "EKF_STATUS_REPORT": Telemetry._on_ekf_status,
    "ESTIMATOR_STATUS": Telemetry._on_estimator_status,
    "SYS_STATUS": Telemetry._on_system,
    "AUTOPILOT_VERSION": Telemetry._on_version,
    "COMMAND_ACK": Telemetry._on_ack,
    "EVENT": Telemetry._on_event,
    "STATUSTEXT": Telemetry._on_text,
    "TIMESYNC": Telemetry._on_time,
}


def _finite(*numbers: float) -> bool:
    return all(map(math.isfinite, numbers))
