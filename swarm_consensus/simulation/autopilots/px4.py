"""A stand-in for PX4, with the timings and flags that version 1.16.0 showed in its built-in simulator.

The reaction to a GNSS glitch and the height source follow the source code of 1.15 and 1.16.
"""

from __future__ import annotations

import math
import struct
from collections.abc import Sequence

from swarm_consensus.simulation.autopilots.estimator import ZERO, EstimatorTraits
from swarm_consensus.simulation.autopilots.firmware import (
    ACCEPTED,
    ACTIVE,
    CRITICAL,
    IN_AIR,
    LANDING,
    ON_GROUND,
    REJECTED,
    STANDBY,
    TERMINATED,
    UNINITIALISED,
    UNSUPPORTED,
    Firmware,
    FirmwareTraits,
    MavlinkMessage,
    limited,
)
from swarm_consensus.utilities.arrays import Vector
from swarm_consensus.vehicles.mavlink.px4 import PX4
from swarm_consensus.vehicles.mavlink.requests import Fly, Stay, Track

DEFAULTS = {
    "TRIG_MODE": 0,
    "COM_OF_LOSS_T": 1.0, "COM_OBL_RC_ACT": 0, "COM_RC_OVERRIDE": 1, "COM_RC_IN_MODE": 3, "NAV_RCL_ACT": 2,
    "NAV_DLL_ACT": 0, "COM_LOW_BAT_ACT": 3, "BAT_LOW_THR": 0.15, "BAT_CRIT_THR": 0.07, "BAT_EMERGEN_THR": 0.05,
    "COM_FAIL_ACT_T": 5.0, "COM_FLTT_LOW_ACT": 3, "COM_FLT_TIME_MAX": -1, "COM_WIND_MAX": -1.0, "COM_WIND_MAX_ACT": 0,
    "COM_POS_LOW_ACT": 3, "COM_POS_LOW_EPH": -1.0, "COM_IMB_PROP_ACT": 0, "COM_ACT_FAIL_ACT": 0, "GF_ACTION": 2,
    "GF_MAX_HOR_DIST": 0.0, "GF_MAX_VER_DIST": 0.0, "NAV_TRAFF_AVOID": 1, "NAV_MIN_LTR_ALT": -1.0,
    "MPC_XY_VEL_MAX": 12.0, "MPC_Z_VEL_MAX_UP": 3.0, "MPC_Z_VEL_MAX_DN": 1.5, "MPC_XY_VEL_ALL": -10.0,
    "MPC_Z_VEL_ALL": -3.0, "MPC_LAND_SPEED": 0.7, "MPC_ACC_HOR": 3.0, "MPC_JERK_AUTO": 4.0, "MPC_XY_P": 0.95,
    "MPC_XY_VEL_P_ACC": 1.8, "MPC_TILTMAX_AIR": 45.0, "COM_DISARM_LAND": 2.0, "COM_DISARM_PRFLT": 10.0,
    "COM_SPOOLUP_TIME": 1.0, "MAV_FWDEXTSP": 1, "COM_THROW_EN": 0, "EKF2_HGT_REF": 1, "EKF2_GPS_CTRL": 7,
    "EKF2_RNG_CTRL": 1, "COM_ARM_ODID": 0, "COM_PARACHUTE": 0,
    "MPC_XY_CRUISE": 5.0, "MPC_VEL_MANUAL": 10.0, "MPC_VEL_MAN_BACK": -1.0, "MPC_VEL_MAN_SIDE": -1.0,
    "MPC_Z_V_AUTO_UP": 3.0, "MPC_Z_V_AUTO_DN": 1.5,
}  # fmt: skip
_FLAGS_GOOD, _FLAGS_COASTING, _FLAGS_NO_POSITION = 0x37F, 0x365, 0x65  # ESTIMATOR_STATUS_FLAGS
_FLAG_AT_REST, _FLAG_GLITCH = 0x80, 0x400
_FLAGS_GLITCHES = 0x01100000  # version; 1.15 rejects a fix without setting the flag
_COASTS_S = 7.3  # from the loss of GNSS until the flags of a predicted position clear
_DEVIATION, _DEVIATION_GROWTH = 0.29, 0.055  # m, and m/s^2 without GNSS: 0.55 m after 2 s, 1.1 m after 4 s
_RANGE_M, _RANGE_DEVIATION = 5.0, 0.04  # m: below that height 1.15.4 claimed that accuracy, and was 1.8 m off
_LAND = 4  # of COM_OBL_RC_ACT
_CHECK_SUMMARY, _FAILSAFE_HOLD, _FAILSAFE = 27825120, 30481910, 26528394  # event numbers
_CHECKS = {"battery": 19404811, "position": 30612409, "kill": 25855193, "button": 17054001}
_ARMABLE = 0x807F7BB0  # the modes that can be armed; every check but that of the position bars them all
_ERROR, _INFO, _OFFBOARD_MASK, _ACTION_LAND, _CRITICAL_BATTERY = 3, 6, 0x4000, 7, 4  # in events


class SimulatedPx4(Firmware):
    """Follows a stream of setpoints in OFFBOARD; a failsafe overrides the intended mode for as long as it lasts."""

    traits = FirmwareTraits(
        protocol=PX4,
        version=0x011000FF,
        parameters=DEFAULTS,
        camera="TRIG_MODE",
        rates={0: 1.0, 1: 5.0, 24: 5.0, 31: 50.0, 32: 30.0, 49: 1.0, 230: 1.0, 242: 0.5, 245: 5.0, 436: 0.5},
        estimator=EstimatorTraits(
            flag_delay=0.0, flag_hold=0.0, reset=7.0, fix_delay=0.1, dead_reckoning=5.1, recovery=1.1, bias=0.2
        ),
        boot_mode="HOLD",
        pilot_mode="POSCTL",
        arming_delay=0.0,
        spool_up=1.5,
        lift_off=3.2,
        land_detection=3.8,
        critical_charge=0.07,
        battery_delay=0.0,
    )

    _setpoint: Fly | Stay | Track | None = None
    _setpoint_at = _released_at = -math.inf
    _armable_mode = "HOLD"  # the last intended mode that allows arming; restored on disarming
    _battery_since = math.inf  # s, start of the battery failsafe
    _battery_overridden = False
    _reference = 1.0  # EKF2_HGT_REF at the boot

    @property
    def landed_state(self) -> int:
        """MAV_LANDED_STATE."""
        if not self.airborne:
            return ON_GROUND
        return LANDING if self.mode == "LAND" and self.estimator.valid else IN_AIR  # DESCEND is reported as LAND

    @property
    def system_status(self) -> int:
        """MAV_STATE."""
        if self.armed and not self.switch_engaged:
            return CRITICAL if self.failsafe else ACTIVE
        is_killed = self.switch_engaged and self._released_at > self.booted  # 1.15.4 acts only when the switch moves
        return TERMINATED if is_killed else UNINITIALISED if self.refusal() else STANDBY

    @property
    def sends_position(self) -> bool:
        """Always, also when the position is invalid."""
        return True

    @property
    def _has_setpoints(self) -> bool:
        return self.now - self._setpoint_at <= self.parameters["COM_OF_LOSS_T"]

    def select(self, mode: str) -> int:
        """Change the intended mode; while it is armed, only to one whose requirements are met."""
        if self.armed and mode != "LAND" and not self.estimator.valid:
            return REJECTED
        if self.armed and mode == "OFFBOARD" and not self._has_setpoints:
            return REJECTED
        self.intended_mode = mode
        self._battery_overridden |= self.failsafe == "battery"  # any change of mode counts as a pilot's takeover
        if mode != "LAND":
            self._armable_mode = mode
        self._monitor()
        return ACCEPTED

    def take_off(self, values: Sequence[float]) -> int:
        """Refuse: the driver takes off with position setpoints."""
        return UNSUPPORTED

    def take_setpoint(self, setpoint: Fly | Stay | Track) -> None:
        """Store a setpoint, in any mode."""
        self._setpoint, self._setpoint_at = setpoint, self.now

    def disarm(self) -> None:
        """Stop the motors, and leave LAND."""
        if self.armed:
            self.intended_mode = self._armable_mode
        super().disarm()

    def estimator_status(self) -> MavlinkMessage:
        """Return ESTIMATOR_STATUS."""
        estimator = self.estimator
        flags = (
            _FLAGS_GOOD if estimator.valid else _FLAGS_COASTING if estimator.outage < _COASTS_S else _FLAGS_NO_POSITION
        )
        uses_range = self.parameters["EKF2_RNG_CTRL"] and self.airborne and estimator.position[2] < _RANGE_M
        has_flag = self.traits.version >= _FLAGS_GLITCHES
        outage = estimator.outage if self.airborne else 0.0
        return MavlinkMessage(
            mavpackettype="ESTIMATOR_STATUS",
            flags=flags | _FLAG_AT_REST * (not self.armed) | _FLAG_GLITCH * (estimator.glitch and has_flag),
            pos_horiz_ratio=estimator.test_ratio if flags != _FLAGS_NO_POSITION else math.nan,
            pos_horiz_accuracy=_DEVIATION + _DEVIATION_GROWTH * outage * outage,
            pos_vert_accuracy=_RANGE_DEVIATION if uses_range else _DEVIATION,
        )

    def refusal(self) -> str:
        """Return the pre-arm check that fails, or ''."""
        if self.switch_engaged or self.awaits_button:
            return "kill" if self.switch_engaged else "button"
        if self.battery_critical:
            return "battery"
        if not self.estimator.valid or not self.estimator.has_fix or self.estimator.glitch:
            return "position"
        return ""

    def arm(self) -> int:
        """Start the motors if the mode and the pre-arm checks allow it."""
        if not self.armed and (self.mode == "LAND" or (self.mode == "OFFBOARD" and not self._has_setpoints)):
            return self._refuse("mode")
        return super().arm()

    def _refuse(self, refusal: str) -> int:
        return REJECTED

    def _monitor(self) -> None:
        self._released_at = self._released_at if self.switch_engaged else self.now
        if self.now < self.booted + self.sortie.boot_s:  # the reference is chosen when the sensors start
            self._reference = self.parameters["EKF2_HGT_REF"]
        self.estimator.gnss_height = self._reference == 1 and bool(int(self.parameters["EKF2_GPS_CTRL"]) & 2)
        self.failsafe, mode = self._failsafe() if self.armed else ("", self.intended_mode)
        if mode != self.mode:
            self._enter(mode)
            if self.failsafe == "battery":
                self._report_battery()
        if not self.armed and (refusal := self.refusal()) != self.reported:
            self.reported = refusal
            self._event(_CHECK_SUMMARY, struct.pack("<B3I", 0, 0, 0, _ARMABLE * (refusal in ("", "position"))))
            if refusal:
                level = _INFO if refusal == "button" else _ERROR
                self._event(_CHECKS[refusal], struct.pack("<IB", _OFFBOARD_MASK, 0), level)

    def _report_battery(self) -> None:
        if self.mode == "HOLD":
            delay = round(self.parameters["COM_FAIL_ACT_T"])
            self._event(_FAILSAFE_HOLD, struct.pack("<IBHB", _OFFBOARD_MASK, _ACTION_LAND, delay, _CRITICAL_BATTERY))
        else:
            self._event(_FAILSAFE, struct.pack("<IBB", _OFFBOARD_MASK, _ACTION_LAND, _CRITICAL_BATTERY))

    def _event(self, number: int, arguments: bytes, level: int = _ERROR) -> None:
        padded = list(arguments.ljust(40, b"\0"))
        self.outbox.append(MavlinkMessage(mavpackettype="EVENT", id=number, log_levels=level, arguments=padded))

    def _failsafe(self) -> tuple[str, str]:
        """Return the cause of the most severe failsafe, or '', and the mode in which it flies."""
        intended = self.intended_mode
        if not self.estimator.valid:
            return "position", "LAND"
        if self.battery_critical and self.parameters["COM_LOW_BAT_ACT"] and not self._battery_overridden:
            self._battery_since = min(self._battery_since, self.now)
            waits = intended != "LAND" and self.now - self._battery_since < self.parameters["COM_FAIL_ACT_T"]
            return "battery", "HOLD" if waits else "LAND"
        if intended == "OFFBOARD" and not self._has_setpoints:
            return "offboard", "LAND" if self.parameters["COM_OBL_RC_ACT"] == _LAND else "HOLD"
        return "", intended

    def _fly(self) -> tuple[Vector, float]:
        parameters = self.parameters
        if self.mode == "LAND":
            return self._vertically(-parameters["MPC_LAND_SPEED"]), 0.0
        if self.mode == "POSCTL":
            return self._piloted(), 0.0
        if self.mode == "OFFBOARD":
            velocity, turn = self._offboard()
        else:
            velocity, turn = self._hover() if self.airborne else ZERO, 0.0
        most = parameters["MPC_XY_VEL_MAX"], parameters["MPC_Z_VEL_MAX_UP"], parameters["MPC_Z_VEL_MAX_DN"]
        return limited(velocity, *most), turn

    def _offboard(self) -> tuple[Vector, float]:
        setpoint, frame = self._setpoint, self.frame
        if setpoint is None or frame is None:
            return ZERO, 0.0
        if isinstance(setpoint, Fly):
            return (setpoint.east, setpoint.north, -setpoint.down), -setpoint.turn
        if isinstance(setpoint, Track):
            north, east, down = setpoint.velocity
            a, b, c = setpoint.acceleration
            target = frame.to_world(*setpoint.position)
            return self.guidance.approach(target, (east, north, -down), (b, a, -c)), -setpoint.turn
        target = frame.to_world(setpoint.north, setpoint.east, setpoint.down)
        return self.guidance.approach(target), self._turn_to(setpoint.heading)

    def _idle(self, seconds: float, flown: bool) -> None:
        parameters = self.parameters
        waits = parameters["COM_SPOOLUP_TIME"] + parameters["COM_DISARM_PRFLT"]
        if seconds >= (parameters["COM_DISARM_LAND"] if flown else waits):
            self.disarm()
