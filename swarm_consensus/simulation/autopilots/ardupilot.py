"""A simulated ArduCopter, with the timings and flags that version 4.7.0-dev (b1571a08d7) showed in SITL.

Its state of charge follows the source code of 4.7.3, for a power module.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from swarm_consensus.simulation.autopilots.estimator import ZERO, EstimatorTraits
from swarm_consensus.simulation.autopilots.firmware import (
    ACCEPTED,
    ACTIVE,
    BOOTING,
    CRITICAL,
    FAILED,
    IN_AIR,
    LANDING,
    ON_GROUND,
    STANDBY,
    TAKING_OFF,
    Firmware,
    FirmwareTraits,
    MavlinkMessage,
    limited,
)
from swarm_consensus.utilities.arrays import Vector
from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.requests import Fly, Stay, Track

DEFAULTS = {
    "GUID_TIMEOUT": 3.0, "GUID_OPTIONS": 0, "DISARM_DELAY": 10, "ARMING_SKIPCHK": 0, "FLTMODE_GCSBLOCK": 0,
    "FS_THR_ENABLE": 1, "FS_GCS_ENABLE": 0, "FS_DR_ENABLE": 2, "FS_EKF_ACTION": 1, "FS_EKF_THRESH": 0.8,
    "CAM1_TYPE": 0, "MOT_BAT_VOLT_MAX": 12.8,
    "FS_OPTIONS": 16, "BATT_MONITOR": 4, "BATT_FS_LOW_ACT": 0, "BATT_FS_CRT_ACT": 0, "BATT_LOW_VOLT": 10.5,
    "BATT_LOW_MAH": 0.0, "BATT_CRT_VOLT": 0.0, "BATT_CRT_MAH": 0.0, "FENCE_ENABLE": 0, "FENCE_AUTOENABLE": 0,
    "FENCE_TYPE": 7, "FENCE_ACTION": 1, "FENCE_RADIUS": 150.0, "FENCE_ALT_MAX": 100.0, "FENCE_ALT_MIN": -10.0,
    "FENCE_MARGIN": 2.0, "FENCE_TOTAL": 0, "AVOID_ENABLE": 3, "PRX1_TYPE": 0, "AVD_ENABLE": 0, "PLND_ENABLED": 0,
    "EK3_SRC1_POSXY": 3, "EK3_SRC1_POSZ": 1, "EK3_OGN_HGT_MASK": 0,
    "WP_SPD": 10.0, "WP_SPD_UP": 2.5, "WP_SPD_DN": 1.5, "RTL_SPEED_MS": 0.0, "LAND_SPD_MS": 0.5,
    "LAND_SPD_HIGH_MS": 0.0, "WP_ACC": 2.5, "PSC_JERK_NE": 5.0, "WP_ACC_Z": 1.0, "PSC_JERK_D": 5.0,
}  # fmt: skip
_NEEDS_POSITION = ("GUIDED", "LOITER", "RTL", "BRAKE", "POSHOLD", "AUTO")
_FLAGS_GOOD, _FLAGS_COASTING, _FLAGS_NO_POSITION, _FLAG_GLITCH = 831, 37, 167, 1 << 15  # EKF_STATUS_FLAGS
_ARRIVED = 0.1  # of the take-off height: within it the take-off is complete
_CLIMB_GAIN = 2.0  # over that of the position loop: a take-off to 3 m took 2.4 s, and one to 5 m 3.8 s
_BOOT_S = 1.5  # for which it reports that it boots
_EKF_FAILSAFE_S, _COASTS_S = 8.2, 15.2  # from the loss of GNSS until it lands, and until it sends no position
_PAUSE_S = 4.0  # before the descent of a failsafe, for the pilot to take over
_DISARM_S = 0.5  # from the detection of the ground until it disarms in LAND


class SimulatedArduPilot(Firmware):
    """Takes off on a command, follows velocities in GUIDED, and lands on a battery or an EKF failsafe."""

    traits = FirmwareTraits(
        protocol=ARDUPILOT,
        version=0x04070000,
        parameters=DEFAULTS,
        camera="CAM1_TYPE",
        rates={0: 1.0},
        estimator=EstimatorTraits(
            flag_delay=1.5, flag_hold=10.2, reset=10.05, fix_delay=0.5, dead_reckoning=7.3, recovery=1.0, bias=0.04
        ),
        boot_mode="STABILIZE",
        pilot_mode="LOITER",
        arming_delay=1.0,
        spool_up=2.3,
        lift_off=2.3,
        land_detection=1.6,
        critical_charge=0.1,
        battery_delay=10.0,
    )

    _climb: tuple[float, float] | None = None  # m, altitudes of the estimate at the start and the end of a take-off
    _setpoint: Fly | Stay | None = None
    _setpoint_at = _descends_at = -math.inf
    _drifts = False  # in LAND: the position has been lost, and position control stays off until the mode changes
    _glitch_reported = _battery_reported = False

    @property
    def landed_state(self) -> int:
        """MAV_LANDED_STATE."""
        if not self.airborne:
            return ON_GROUND
        if self.mode == "LAND":
            return LANDING
        return IN_AIR if self._climb is None else TAKING_OFF

    @property
    def system_status(self) -> int:
        """MAV_STATE."""
        if self.now - self.booted < _BOOT_S:
            return BOOTING
        return CRITICAL if self.failsafe else ACTIVE if self.airborne else STANDBY

    @property
    def sends_position(self) -> bool:
        """Whether the autopilot sends LOCAL_POSITION_NED."""
        return self.estimator.valid or self.estimator.outage < _COASTS_S

    def boot(self, now: float) -> None:
        """Power on at a time, s, and count the battery as full."""
        super().boot(now)
        self.uncounted = 1.0 - self.charge

    def reset_battery(self, values: Sequence[float]) -> int:
        """Count on from the percentage in the second parameter, if the first selects the first battery."""
        if round(values[0]) & 1:
            self.uncounted = min(max(values[1] / 100.0, 0.0), 1.0) - self.charge
        return ACCEPTED

    def select(self, mode: str) -> int:
        """Change the mode; while it is disarmed, any mode is accepted."""
        if self.armed and mode in _NEEDS_POSITION and not self.estimator.valid:
            self._say(f"Mode change to {mode} failed: requires position")
            return FAILED
        if mode != self.mode:
            self._enter(mode)
        return ACCEPTED

    def take_off(self, values: Sequence[float]) -> int:
        """Climb to the height above home that the seventh parameter gives."""
        if not self.armed or self.airborne or self.mode != "GUIDED" or self.home is None:
            return FAILED
        start, end = self.estimator.position[2], self.home[2] + values[6]
        if end <= start:
            return FAILED
        self._climb, self._setpoint, self._hold = (start, end), None, None
        return ACCEPTED

    def take_setpoint(self, setpoint: Fly | Stay | Track) -> None:
        """Handle a setpoint in GUIDED, which ends a take-off."""
        if self.mode == "GUIDED" and not isinstance(setpoint, Track):
            self._setpoint, self._setpoint_at, self._climb, self._hold = setpoint, self.now, None, None

    def disarm(self) -> None:
        """Stop the motors."""
        if self.armed:
            self._say("Disarming motors")
        self._climb = self._setpoint = None
        super().disarm()

    def estimator_status(self) -> MavlinkMessage:
        """Return EKF_STATUS_REPORT."""
        estimator = self.estimator
        coasts = self.frame is not None and self.sends_position
        flags = _FLAGS_GOOD if estimator.valid else _FLAGS_COASTING if coasts else _FLAGS_NO_POSITION
        return MavlinkMessage(
            mavpackettype="EKF_STATUS_REPORT",
            flags=flags | _FLAG_GLITCH * estimator.glitch,
            pos_horiz_variance=estimator.test_ratio,
        )

    def _enter(self, mode: str) -> None:
        super()._enter(mode)
        self._climb = self._setpoint = None
        self._descends_at, self._drifts = -math.inf, False

    def refusal(self) -> str:
        """Return the pre-arm check that fails, or ''."""
        if self.switch_engaged:
            return "Hardware safety switch"
        if self.battery_critical:
            return "Battery failsafe"
        if self.estimator.glitch:
            return "GPS glitching"
        if not self.estimator.valid or not self.estimator.has_fix:
            return "Need Position Estimate"
        return ""

    def arm(self) -> int:
        """Start the motors if the mode and the pre-arm checks allow it."""
        if not self.armed and self.mode in ("LAND", "RTL"):
            return self._refuse(f"{self.mode.title()} mode not armable")
        return super().arm()

    def _refuse(self, refusal: str) -> int:
        self._say(f"Arm: {refusal}")
        return FAILED

    def _monitor(self) -> None:
        estimator = self.estimator
        estimator.gnss_height = self.parameters["EK3_SRC1_POSZ"] == 3
        if not self.armed and (refusal := self.refusal()) != self.reported:
            self.reported = refusal
            if refusal:
                self._say(f"PreArm: {refusal}")
        if estimator.glitch != self._glitch_reported:
            self._glitch_reported = estimator.glitch
            self._say("GPS Glitch or Compass error" if estimator.glitch else "Glitch cleared")
        if self.armed and estimator.outage >= _EKF_FAILSAFE_S and self.failsafe != "position":
            self.failsafe = "position"
            if self.mode in _NEEDS_POSITION:
                self._say("EKF Failsafe: changed to Land Mode")
                self._land_after_pause()
        elif self.failsafe == "position" and estimator.valid:
            self.failsafe, self._hold = "battery" if self._battery_reported else "", None
            self._say("EKF Failsafe Cleared")
        if self.armed and self.battery_critical and not self._battery_reported:
            self._battery_reported, self.failsafe = True, "battery"
            self._say("Battery Failsafe")
            if not self.airborne:
                self.disarm()
            elif self.parameters["BATT_FS_LOW_ACT"]:
                self._land_after_pause()

    def _land_after_pause(self) -> None:
        if self.mode != "LAND":
            self._enter("LAND")
            self._descends_at = self.now + _PAUSE_S

    def _fly(self) -> tuple[Vector, float]:
        parameters = self.parameters
        if self.mode == "LAND":
            self._drifts = self._drifts or not self.estimator.valid
            up = -parameters["LAND_SPD_MS"] * (self.now >= self._descends_at)
            return (*self.sortie.wind_m_s, up) if self._drifts else self._vertically(up), 0.0
        if self.mode == "LOITER":
            return self._piloted(), 0.0
        velocity, turn = self._guided() if self.mode == "GUIDED" else (self._hover(), 0.0)
        return limited(velocity, math.inf, parameters["WP_SPD_UP"], parameters["WP_SPD_DN"]), turn

    def _guided(self) -> tuple[Vector, float]:
        setpoint = self._setpoint if self.airborne else None
        if isinstance(setpoint, Fly):
            if self.now - self._setpoint_at > self.parameters["GUID_TIMEOUT"]:
                return self.guidance.follow(ZERO), 0.0
            return self.guidance.follow((setpoint.east, setpoint.north, -setpoint.down)), -setpoint.turn
        if setpoint is not None and self.frame is not None:
            velocity = self.guidance.approach(self.frame.to_world(setpoint.north, setpoint.east, setpoint.down))
            return limited(velocity, self.parameters["WP_SPD"], math.inf, math.inf), self._turn_to(setpoint.heading)
        if self._climb is not None:
            start, end = self._climb
            x, y, z = self.estimator.position
            if self._hold is None or not self.airborne:
                self._hold = (x, y, end)
            if end - z <= _ARRIVED * (end - start):
                self._climb = None
            east, north, up = self._hover()
            return (east, north, _CLIMB_GAIN * up), 0.0
        return self._hover() if self.airborne else ZERO, 0.0

    def _idle(self, seconds: float, flown: bool) -> None:
        lands = self.mode == "LAND" or (flown and self.pilot_lands)
        if seconds >= (_DISARM_S if lands else self.parameters["DISARM_DELAY"]):
            self.disarm()

    def _say(self, text: str) -> None:
        self.outbox.append(MavlinkMessage(mavpackettype="STATUSTEXT", text=text))
