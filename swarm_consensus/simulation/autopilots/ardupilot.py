"""A stand-in for ArduCopter 4.7."""

from __future__ import annotations

import math
from collections.abc import Sequence

from swarm_consensus.simulation.autopilots.estimator import ZERO, EstimatorTimes
from swarm_consensus.simulation.autopilots.firmware import (
    ACCEPTED,
    FAILED,
    IN_AIR,
    LANDING,
    ON_GROUND,
    TAKING_OFF,
    Firmware,
    FirmwareTraits,
)
from swarm_consensus.simulation.autopilots.guidance import limited
from swarm_consensus.simulation.autopilots.message import MavlinkMessage
from swarm_consensus.simulation.physics.multirotor import Vector
from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.requests import Fly, Stay, Track

DEFAULTS = {
    "GUID_TIMEOUT": 3.0, "GUID_OPTIONS": 0, "FS_THR_ENABLE": 1, "FS_GCS_ENABLE": 0, "FS_DR_ENABLE": 2,
    "FS_EKF_ACTION": 1, "BATT_FS_LOW_ACT": 0, "BATT_FS_CRT_ACT": 0, "FENCE_ACTION": 1, "WP_SPD": 10.0,
    "WP_SPD_UP": 2.5, "WP_SPD_DN": 1.5, "RTL_SPEED_MS": 0.0, "LAND_SPD_MS": 0.5, "LAND_SPD_HIGH_MS": 0.0,
    "WP_ACC": 2.5, "PSC_NE_JERK": 5.0, "WP_ACC_Z": 1.0, "PSC_D_JERK": 5.0, "DISARM_DELAY": 10,
}  # fmt: skip
_NEEDS_POSITION = ("GUIDED", "LOITER", "RTL", "BRAKE", "POSHOLD", "AUTO")
_FLAGS_GOOD, _FLAGS_NO_POSITION, _FLAG_GLITCH = 831, 167, 1 << 15  # EKF_STATUS_FLAGS
_ARRIVED = 0.1  # of the take-off height: within it the take-off is complete


class SimulatedArduPilot(Firmware):
    """Takes off on a command, follows velocities in GUIDED, and lands on a battery or an EKF failsafe."""

    traits = FirmwareTraits(
        protocol=ARDUPILOT,
        version=0x040700FF,
        parameters=DEFAULTS,
        rates={0: 1.0},
        estimator=EstimatorTimes(reset=9.0, dead_reckoning=8.0, recovery=1.0),
        boot_mode="STABILIZE",
        pilot_mode="LOITER",
        spool_up=2.0,
        land_detection=1.0,
        critical_charge=0.1,
    )

    _climb: tuple[float, float] | None = None  # m, altitudes of the estimate at the start and the end of a take-off
    _setpoint: Fly | Stay | None = None
    _setpoint_at = -math.inf
    _glitch_reported = _battery_reported = False

    @property
    def landed_state(self) -> int:
        """MAV_LANDED_STATE."""
        if not self.airborne:
            return ON_GROUND
        if self.mode == "LAND":
            return LANDING
        return IN_AIR if self._climb is None else TAKING_OFF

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
        """Take a setpoint in GUIDED; it ends a take-off."""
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
        flags = _FLAGS_GOOD if estimator.valid else _FLAGS_NO_POSITION
        return MavlinkMessage(mavpackettype="EKF_STATUS_REPORT", flags=flags | _FLAG_GLITCH * estimator.glitching)

    def _enter(self, mode: str) -> None:
        super()._enter(mode)
        self._climb = self._setpoint = None

    def _refusal(self) -> str:
        if self.battery_critical:
            return "Battery 1 low voltage failsafe"
        if self.estimator.glitching:
            return "GPS glitching"
        if not self.estimator.valid or not self.estimator.has_fix:
            return "Need Position Estimate"
        return ""

    def arm(self) -> int:
        """Start the motors if the mode and the pre-arm checks allow it."""
        if not self.armed and self.mode in ("LAND", "RTL"):
            return self._refuse(f"{self.mode} mode not armable")
        return super().arm()

    def _refuse(self, refusal: str) -> int:
        self._say(f"Arm: {refusal}")
        return FAILED

    def _monitor(self) -> None:
        estimator = self.estimator
        if estimator.glitching != self._glitch_reported:
            self._glitch_reported = estimator.glitching
            self._say("GPS Glitch or Compass error" if estimator.glitching else "Glitch cleared")
        if self.armed and not estimator.valid and self.failsafe != "position":
            self.failsafe = "position"
            if self.mode in _NEEDS_POSITION:
                self._say("EKF Failsafe: changed to Land Mode")
                self._enter("LAND")
        elif self.failsafe == "position" and estimator.valid:
            self.failsafe, self._hold = "battery" if self._battery_reported else "", None
            self._say("EKF Failsafe Cleared")
        if self.armed and self.battery_critical and not self._battery_reported:
            self._battery_reported, self.failsafe = True, "battery"
            self._say("Battery Failsafe")
            if not self.airborne:
                self.disarm()
            elif self.parameters["BATT_FS_LOW_ACT"]:
                self._enter("LAND")

    def _fly(self) -> tuple[Vector, float]:
        parameters = self.parameters
        if self.mode == "LAND":
            return self._vertically(-parameters["LAND_SPD_MS"]), 0.0
        if self.mode == "LOITER":
            return self._piloted(), 0.0
        velocity, turn = self._guided() if self.mode == "GUIDED" else (self._hover(), 0.0)
        return limited(velocity, math.inf, parameters["WP_SPD_UP"], parameters["WP_SPD_DN"]), turn

    def _guided(self) -> tuple[Vector, float]:
        setpoint = self._setpoint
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
        elif not self.airborne:
            return ZERO, 0.0
        return self._hover(), 0.0

    def _idle(self, seconds: float, flown: bool) -> None:
        if self.mode == "LAND" or (flown and self.pilot_lands) or seconds >= self.parameters["DISARM_DELAY"]:
            self.disarm()

    def _say(self, text: str) -> None:
        self.outbox.append(MavlinkMessage(mavpackettype="STATUSTEXT", text=text))
