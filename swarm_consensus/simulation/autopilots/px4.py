"""A stand-in for PX4 1.16."""

from __future__ import annotations

import math
from collections.abc import Sequence

from swarm_consensus.simulation.autopilots.estimator import ZERO, EstimatorTimes
from swarm_consensus.simulation.autopilots.firmware import (
    ACCEPTED,
    IN_AIR,
    LANDING,
    ON_GROUND,
    REJECTED,
    UNSUPPORTED,
    Firmware,
    FirmwareTraits,
)
from swarm_consensus.simulation.autopilots.guidance import limited
from swarm_consensus.simulation.autopilots.message import MavlinkMessage
from swarm_consensus.simulation.physics.multirotor import Vector
from swarm_consensus.vehicles.mavlink.px4 import PX4
from swarm_consensus.vehicles.mavlink.requests import Fly, Stay, Track

DEFAULTS = {
    "COM_OF_LOSS_T": 1.0, "COM_OBL_RC_ACT": 0, "NAV_RCL_ACT": 2, "NAV_DLL_ACT": 0, "COM_LOW_BAT_ACT": 0,
    "GF_ACTION": 2, "COM_FLTT_LOW_ACT": 3, "MPC_XY_VEL_MAX": 12.0, "MPC_Z_VEL_MAX_UP": 3.0, "MPC_Z_VEL_MAX_DN": 1.5,
    "MPC_LAND_SPEED": 0.7, "MPC_ACC_HOR": 3.0, "MPC_JERK_AUTO": 4.0, "COM_DISARM_LAND": 2.0, "COM_DISARM_PRFLT": 10.0,
}  # fmt: skip
_FLAGS_GOOD, _FLAGS_NO_POSITION, _FLAG_AT_REST = 831, 165, 128  # ESTIMATOR_STATUS_FLAGS
_LAND = 4  # of COM_OBL_RC_ACT


class SimulatedPx4(Firmware):
    """Follows a stream of setpoints in OFFBOARD; a failsafe overrides the intended mode for as long as it lasts."""

    traits = FirmwareTraits(
        protocol=PX4,
        version=0x011000FF,
        parameters=DEFAULTS,
        rates={0: 1.0, 1: 5.0, 24: 5.0, 31: 50.0, 32: 30.0, 230: 1.0, 242: 0.5, 245: 5.0, 436: 0.5},
        estimator=EstimatorTimes(reset=7.0, dead_reckoning=5.0, recovery=1.0),
        boot_mode="HOLD",
        pilot_mode="POSCTL",
        spool_up=1.0,
        land_detection=1.0,
        critical_charge=0.07,
    )

    _setpoint: Fly | Stay | Track | None = None
    _setpoint_at = -math.inf

    @property
    def landed_state(self) -> int:
        """MAV_LANDED_STATE."""
        if not self.airborne:
            return ON_GROUND
        return LANDING if self.mode == "LAND" else IN_AIR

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
        self._monitor()
        return ACCEPTED

    def take_off(self, values: Sequence[float]) -> int:  # noqa: ARG002 - the signature is that of `Firmware`
        """Refuse: the driver takes off with position setpoints."""
        return UNSUPPORTED

    def take_setpoint(self, setpoint: Fly | Stay | Track) -> None:
        """Take a setpoint, in any mode."""
        self._setpoint, self._setpoint_at = setpoint, self.now

    def estimator_status(self) -> MavlinkMessage:
        """Return ESTIMATOR_STATUS."""
        estimator = self.estimator
        flags = _FLAGS_GOOD if estimator.valid else _FLAGS_NO_POSITION
        return MavlinkMessage(
            mavpackettype="ESTIMATOR_STATUS",
            flags=flags | _FLAG_AT_REST * (not self.airborne),
            pos_horiz_ratio=2.0 if estimator.glitching else 0.05,
            pos_horiz_accuracy=0.15,
            pos_vert_accuracy=0.2,
        )

    def _refusal(self) -> str:
        if self.battery_critical:
            return "battery"
        if not self.estimator.valid or not self.estimator.has_fix or self.estimator.glitching:
            return "position"
        return ""

    def arm(self) -> int:
        """Start the motors if the mode and the pre-arm checks allow it."""
        if not self.armed and (self.mode == "LAND" or (self.mode == "OFFBOARD" and not self._has_setpoints)):
            return self._refuse("mode")
        return super().arm()

    def _refuse(self, refusal: str) -> int:  # noqa: ARG002 - the signature is that of `Firmware`
        return REJECTED

    def _monitor(self) -> None:
        self.failsafe, mode = self._failsafe() if self.armed else ("", self.intended_mode)
        if mode != self.mode:
            self._enter(mode)

    def _failsafe(self) -> tuple[str, str]:
        """Return the cause of the most severe failsafe, or '', and the mode in which it flies."""
        intended = self.intended_mode
        if not self.estimator.valid:
            return "position", "LAND"
        if self.battery_critical and self.parameters["COM_LOW_BAT_ACT"] and intended != "POSCTL":
            return "battery", "LAND"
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
            return self.guidance.approach(frame.to_world(*setpoint.position), (east, north, -down)), -setpoint.turn
        target = frame.to_world(setpoint.north, setpoint.east, setpoint.down)
        if not self.airborne and target[2] - self.estimator.position[2] < 0.2:  # noqa: PLR2004 - m, as PX4 has it
            return ZERO, 0.0
        return self.guidance.approach(target), self._turn_to(setpoint.heading)

    def _idle(self, seconds: float, flown: bool) -> None:
        if seconds >= self.parameters["COM_DISARM_LAND" if flown else "COM_DISARM_PRFLT"]:
            self.disarm()
