"""PX4: follows setpoints in OFFBOARD, and enters a failsafe when none has arrived for COM_OF_LOSS_T."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import replace

from swarm_consensus.safety.vehicle import CALM, RESERVE, VehicleModel
from swarm_consensus.utilities.arrays import Vector, dot
from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.frames import px4_projection
from swarm_consensus.vehicles.mavlink.parameters import (
    CROSSES,
    FASTER,
    LATENCY,
    LONGER,
    MEASURE,
    NO_CAMERA,
    PAD,
    SHORTEST,
    WANDERS,
    ParameterRule,
    Stated,
    fence,
    jerking,
    limited,
    top_speed,
)
from swarm_consensus.vehicles.mavlink.requests import Track

NOTICE_S = 0.2  # PX4 enters HOLD up to this long after COM_OF_LOSS_T
HOLD_LAG_S = 0.6  # HOLD then aims at a point HOLD_LAG_S v + v^2 / (2 MPC_ACC_HOR) ahead
QUICKEST_S = SHORTEST + NOTICE_S + HOLD_LAG_S  # least sum of silence_s and lag_s that PX4 can keep
_IDLE = "idle motors must stop by themselves"
_REFERENCE = f"unless EKF2_HGT_REF has been 0 since the boot, the height follows GNSS; {WANDERS}"
_RANGE = "the height would follow whatever is below the range finder, and PX4 would understate its error"
_STICKS = "the pilot could not take over with the sticks"
_OVERWRITES = "it would overwrite the speed limits"
_FLIES_BACK = "in HOLD the vehicle would fly back to where it last heard a ground station"
_WARNING = 4  # MAV_SEVERITY; less severe checks do not prevent arming, except that of the safety switch
# The arming checks of 1.15 to 1.18 by prefix, without those of other modes and the ones for missing setpoints.
_CHECKS = {
    "": "above_wind_limits_warning baro_missing baro_no_data cpuload_too_high distance_sensor_invalid "
    "distance_sensor_missing external_modes_unavailable external_modes_unresponsive flight_time_limit "
    "high_wind_warning imu_accel_inconsistent imu_gyro_inconsistent man_control_landing_gear_up mission_failure "
    "navigator_failure_hagl open_drone_id_missing open_drone_id_unhealthy optical_flow_sensor_invalid "
    "optical_sensor_missing parachute_missing parachute_unhealthy power_oc_hipower power_oc_periph "
    "power_oc_report ram_usage_too_high vtol_fixed_wing_system_failure wind_too_high "
    "companion_computer_temperature_high esc_over_temperature gnss_receiver_no_fix gnss_receiver_offline "
    "gps_position_divergence motor_overcurrent motor_undercurrent rally_point_missing task_watchdog_present "
    "traffic_avoidance_missing",
    "accel_": "missing no_data not_calibrated",
    "airspeed_": "invalid no_data too_high",
    "avionics_power_": "high low missing redundancy",
    "battery_": "critical disconnected emergency fault low missing mode preflight_low rem_flight_time_low unhealthy",
    "escs_": "fault not_all_armed offline telem_missing",
    "estimator_": "gnss_fault gnss_warning_spoofing heading_not_stable hgt_est_err hgt_not_stable high_accel_bias "
    "high_gyro_bias hor_pos_not_stable hor_vel_not_stable low_position_accuracy mag_fault "
    "mag_interference missing_data nav_failure pos_est_err position_failure_imminent vel_est_err "
    "vert_vel_not_stable yaw_est_err gnss_warning_jamming heading_no_source",
    "estimator_gps_": "fix_too_low generic hor_pos_drift_too_high hor_pos_err_too_high hor_speed_drift_too_high "
    "jamming_critical multiple_spoofing_indicated not_fusing num_sats_too_low pdop_too_high "
    "speed_acc_too_low spoofed spoofing_indicated vert_pos_drift_too_high vert_pos_err_too_high "
    "vert_speed_drift_too_high jammed",
    "failure_detector_": "alt arm_esc ext imbalanced_prop motor",
    "gf_": "no_home violation_custom_gf violation_max_alt violation_max_hor_dist",
    "gyro_": "missing no_data not_calibrated",
    "mag_": "consistency fault missing no_data not_calibrated sys_has_mag_missing",
    "missing_": "cpuload fmu_sdcard system_power",
    "modes_": "angular_velocity attitude home_position local_alt",
    "rc_": "dz_too_high max_too_high min_too_small trim_too_high trim_too_small",
    "system_": "arm_auth_failed avoidance_not_ready flight_term_active no_global_pos no_home_pos usb_connected "
    "vtol_in_fw_mode vtol_in_transition uavcan_fw_update_pending",
}
_WORDED = {  # checks whose names do not explain them
    "armable_configuration": "COM_ARMABLE is 0",
    "man_control_kill_engaged": "the kill switch is engaged",
    "man_control_rtl_engaged": "the return switch is engaged",
    "system_safety_button": "the safety switch is engaged",
    "modes_local_pos": "no position estimate",
    "modes_offboard_no_attitude": "no attitude estimate",
    "modes_offboard_no_local_position": "no position estimate",
    "modes_offboard_no_local_velocity": "no velocity estimate",
    "modes_global_pos": "no global position",
    "rc_dl_no_dllink": "no link to a ground station",
    "failure_detector_roll": "the vehicle is tilted",
    "failure_detector_pitch": "the vehicle is tilted",
    "hardfault_present": "a crash dump is on the SD card",
}
LOWERS = {  # PX4 overwrites each of these speeds that is above its limit
    "MPC_XY_VEL_MAX": ("MPC_XY_CRUISE", "MPC_VEL_MANUAL", "MPC_VEL_MAN_BACK", "MPC_VEL_MAN_SIDE"),
    "MPC_Z_VEL_MAX_UP": ("MPC_Z_V_AUTO_UP",),
    "MPC_Z_VEL_MAX_DN": ("MPC_Z_V_AUTO_DN",),
}
_CAUSE_AT = {"commander_failsafe_enter": 5, "commander_failsafe_enter_hold": 7}  # byte of the arguments
_CAUSES = {
    1: "RC link lost",
    2: "ground station link lost",
    3: "low battery",
    4: "critical battery",
    5: "empty battery",
    6: "flight time low",
}
SHORTEST_LAG = 0.3  # s, and
HARDEST_BRAKING = 8.0  # m/s^2: a multirotor cannot follow a more agile model
LONGEST_STEP = 0.2  # s, integrated at once; time beyond that is dropped
CATCH_UP = 0.03  # share of PX4's speed limits that is left for its own corrections


def within_limits(command: Vector, limit: Callable[[str], float]) -> Vector:
    """Cut a velocity, north, east and down in m/s, to PX4's speed limits, which `limit` gives by parameter name.

    A faster `Trajectory` would run ahead of the vehicle, which would then fly that distance after a command to stop.
    """
    names = "MPC_XY_VEL_MAX", "MPC_Z_VEL_MAX_UP", "MPC_Z_VEL_MAX_DN"
    level, climb, sink = [(1.0 - CATCH_UP) * limit(name) for name in names]
    north, east, down = command
    share = min(level / max(math.hypot(north, east), 1e-9), 1.0)
    return share * north, share * east, min(max(down, -climb), sink)


class Trajectory:
    r"""Turns velocity commands into position setpoints for PX4, which holds no position on a velocity setpoint.

    The robot's node steers the rest point r = p + (lag + \|v\| / (2 braking)) v and assumes dr/dt = u, its command.
    This module integrates exactly that model and gives its p, v and acceleration to the autopilot.

    A command of exactly zero means that the node has opened its position loop. This module then closes the same loop
    about the point at which the vehicle would come to rest, so the vehicle stops as stated and holds a fixed position.

    The motion of the ideal vehicle, starting from `position`, m, and `velocity`, m/s, at time `now`, s.

    Vectors are north, east, down, without estimator resets.
    """

    def __init__(self, model: VehicleModel, position: Vector, velocity: Vector, now: float) -> None:
        self._lag, self._braking = max(model.lag, SHORTEST_LAG), min(model.braking, HARDEST_BRAKING)
        self._leash, self._gain = model.tracking, CALM / self._lag
        self._position, self._time = position, now
        self._command: Vector = (0.0, 0.0, 0.0)
        self._rest = self._rest_point(position, velocity)
        self._hold: Vector | None = self._rest  # m, while the command is zero

    def follow(
        self, command: Vector, turn: float, measured: tuple[Vector, Vector] | None, offset: Vector, now: float
    ) -> Track:
        """Advance to a time, s, and return the setpoint for a new command.

        Parameters
        ----------
        command, turn
            Velocity, m/s, and yaw rate, rad/s.
        measured
            Position, m, and velocity, m/s, of the real vehicle, if they are known.
        offset
            Sum of the estimator's resets, m, which is added to the setpoint.
        now
            Present time, s.
        """
        step = min(max(now - self._time, 0.0), LONGEST_STEP)
        self._position, self._rest = self._after(step)
        self._time = now
        if any(command):
            self._hold = None
        elif measured is not None:
            rest = self._rest_point(*measured)
            self._hold = self._hold or rest
            command = _plus(command, _plus(self._hold, rest, -1.0), self._gain)
        self._command = command if measured is None else self._without_windup(command, *measured)
        velocity = self._velocity(self._position, self._rest)
        ahead = 0.05  # s, about the time to the next setpoint
        change = _plus(self._velocity(*self._after(ahead)), velocity, -1.0)
        acceleration = _plus((0.0, 0.0, 0.0), change, 1.0 / ahead)
        return Track(_plus(self._position, offset, 1.0), velocity, acceleration, turn)

    def _rest_point(self, position: Vector, velocity: Vector) -> Vector:
        return _plus(position, velocity, self._lag + 0.5 * math.hypot(*velocity) / self._braking)

    def _after(self, step: float) -> tuple[Vector, Vector]:
        """Return position and rest point after a time, s, by the midpoint rule."""
        position, rest, half = self._position, self._rest, 0.5 * step
        middle = self._velocity(_plus(position, self._velocity(position, rest), half), _plus(rest, self._command, half))
        return _plus(position, middle, step), _plus(rest, self._command, step)

    def _velocity(self, position: Vector, rest: Vector) -> Vector:
        """Return the velocity from which the model comes to rest at a point."""
        gap = _plus(rest, position, -1.0)
        root = math.sqrt(self._lag**2 + 2.0 * math.hypot(*gap) / self._braking)
        return _plus((0.0, 0.0, 0.0), gap, 2.0 / (self._lag + root))

    def _without_windup(self, command: Vector, position: Vector, velocity: Vector) -> Vector:
        """Move away no faster than a vehicle that lags by more than its tracking bound, as at its top airspeed.

        Stopping instead would brake that vehicle too, since it gets the acceleration.
        """
        error = _plus(self._rest, self._rest_point(position, velocity), -1.0)
        length = math.hypot(*error)
        if length <= self._leash:
            return command
        allowed = max(dot(velocity, error) / length - self._gain * (length - self._leash), 0.0)
        return _plus(command, error, -max(dot(command, error) / length - allowed, 0.0) / length)


def _plus(a: Vector, b: Vector, factor: float) -> Vector:
    return a[0] + factor * b[0], a[1] + factor * b[1], a[2] + factor * b[2]


def _timeout(stated: Stated) -> float:
    """Return the longest setpoint timeout, s, with which the vehicle stops as stated when the driver dies."""
    model = stated.model
    return min(model.silence - LATENCY, model.silence + model.lag - NOTICE_S - HOLD_LAG_S)


def _with_reserve(stated: Stated) -> float:
    """Return the speed at which a vehicle catches up with its setpoint, m/s; the limit also applies in OFFBOARD."""
    return RESERVE * stated.speed


RULES = (
    ParameterRule(
        {"COM_OF_LOSS_T": 1.0},
        LONGER,
        most=_timeout,
        limit=SHORTEST,
        instead=(
            f"use the vehicle px4_quad, or state silence_s of {SHORTEST + LATENCY:g} or more "
            f"and silence_s + lag_s of {QUICKEST_S:g} or more in the world file"
        ),
    ),
    ParameterRule(
        {"COM_OBL_RC_ACT": 1.0}, "the vehicle would not stay where its commands stopped", among=(5, 4)
    ),  # hold, land
    # Every version has one of these two. A negative speed is off; its repair is the default, since 0 reacts to jitter.
    ParameterRule({"MAN_OVERRIDE_SPD": 1.0, "COM_RC_OVERRIDE": 1.0}, _STICKS, least=lambda *_: 0.0, usual=1.0),
    ParameterRule({"COM_RC_OVERRIDE": 1.0}, _STICKS, among=(3, 2), optional=True),  # until 1.17
    ParameterRule(
        {"COM_LOW_BAT_ACT": 1.0}, "the vehicle must land where it is before its battery is empty", among=(2,)
    ),
    ParameterRule(
        {"BAT_CRIT_THR": 1.0},
        "the battery failsafe needs a threshold",
        least=lambda *_: 0.05,
        optional=True,
        manual=True,
    ),
    ParameterRule({"NAV_RCL_ACT": 1.0}, CROSSES, among=(3, 1, 7, 0)),  # land, hold, hold without a failsafe, nothing
    ParameterRule({"NAV_DLL_ACT": 1.0}, CROSSES, among=(0, 1, 3)),
    ParameterRule({"GF_ACTION": 1.0}, CROSSES, among=(2, 5, 1, 0)),  # hold, land, warn, nothing
    ParameterRule({"COM_FLT_TIME_MAX": 1.0}, CROSSES, among=(-1, 0), optional=True),  # no limit
    ParameterRule({"COM_FLTT_LOW_ACT": 1.0}, CROSSES, among=(1, 0), optional=True),  # warn, nothing
    ParameterRule({"COM_WIND_MAX_ACT": 1.0}, CROSSES, among=(5, 2, 1, 0), optional=True),  # land, hold, warn, nothing
    ParameterRule({"COM_POS_LOW_ACT": 1.0}, CROSSES, among=(5, 2, 1, 0), optional=True, when=("COM_POS_LOW_EPH",)),
    ParameterRule({"COM_IMB_PROP_ACT": 1.0}, CROSSES, among=(2, 0, -1), optional=True),  # land, warn, nothing
    ParameterRule({"COM_ACT_FAIL_ACT": 1.0}, CROSSES, among=(2, 1, 0), optional=True),  # land, hold, warn
    ParameterRule({"NAV_TRAFF_AVOID": 1.0}, CROSSES, among=(3, 4, 1, 0), optional=True),  # land, hold, warn, nothing
    ParameterRule({"COM_ARM_ODID": 1.0}, CROSSES, among=(4, 2, 1, 0), optional=True),  # land, bar arming, warn, nothing
    ParameterRule({"COM_PARACHUTE": 1.0}, CROSSES, among=(4, 2, 1, 0), optional=True),  # the same
    ParameterRule({"COM_GNSSLOSS_ACT": 1.0}, CROSSES, among=(2, 0), optional=True),  # land, warn
    ParameterRule({"NAV_LTR_LAST_DL": 1.0}, _FLIES_BACK, among=(0,), optional=True),
    ParameterRule({"COM_ARM_ON_BOOT": 1.0}, "the motors would start without an order", among=(0,), optional=True),
    fence("GF_MAX_HOR_DIST", 0, when=("GF_MAX_HOR_DIST",)),
    fence("GF_MAX_VER_DIST", 1, when=("GF_MAX_VER_DIST",)),
    ParameterRule({"NAV_MIN_LTR_ALT": 1.0}, "the vehicle would climb in HOLD", among=(-1, 0), optional=True),
    ParameterRule({"MAV_FWDEXTSP": 1.0}, "PX4 would ignore setpoints", among=(1,), optional=True),
    ParameterRule(
        {"EKF2_HGT_REF": 1.0}, WANDERS, among=(0, 1, 3), optional=True, altitudes=PAD, manual=True
    ),  # 2: terrain
    # Without GNSS height, PX4 falls back to the barometer at once. A new EKF2_HGT_REF would need a reboot.
    ParameterRule({"EKF2_GPS_CTRL": 1.0}, _REFERENCE, clear=2, optional=True, when=("EKF2_HGT_REF",), altitudes=PAD),
    ParameterRule({"EKF2_RNG_CTRL": 1.0}, _RANGE, among=(0,), optional=True, altitudes=("pad", "sea")),
    ParameterRule({"COM_THROW_EN": 1.0}, "the vehicle would wait to be thrown", among=(0,), optional=True),
    ParameterRule({"COM_DISARM_LAND": 1.0}, _IDLE, least=lambda *_: 0.5, limit=20.0, optional=True),
    ParameterRule({"COM_DISARM_PRFLT": 1.0}, _IDLE, least=lambda *_: 5.0, limit=20.0, optional=True),
    ParameterRule({"MPC_XY_VEL_ALL": 1.0}, _OVERWRITES, most=lambda _: -1.0, limit=-1.0, optional=True),
    ParameterRule({"MPC_Z_VEL_ALL": 1.0}, _OVERWRITES, most=lambda _: -1.0, limit=-1.0, optional=True),
    *(replace(limited({name: 1.0}, FASTER, _with_reserve, 0.1), also=lowered) for name, lowered in LOWERS.items()),
    limited({"MPC_LAND_SPEED": 1.0}, FASTER, top_speed, 0.1),
    ParameterRule(
        {"MPC_ACC_HOR": 1.0}, LONGER, least=lambda stated, _: stated.model.braking, limit=15.0, instead=MEASURE
    ),
    jerking({"MPC_JERK_AUTO": 1.0}, "MPC_ACC_HOR", 80.0),
)

PX4 = Autopilot(
    name="PX4",
    number=12,
    versions=((1, 15), (1, 18)),
    modes={
        (1, 0): "MANUAL",
        (2, 0): "ALTCTL",
        (3, 0): "POSCTL",
        (3, 1): "ORBIT",
        (4, 1): "READY",
        (4, 2): "TAKEOFF",
        (4, 3): "HOLD",
        (4, 4): "MISSION",
        (4, 5): "RTL",
        (4, 6): "LAND",
        (4, 8): "FOLLOW",
        (4, 9): "PRECLAND",
        (5, 0): "ACRO",
        (6, 0): "OFFBOARD",
        (7, 0): "STABILIZED",
    },
    sub_modes=True,
    ours="OFFBOARD",
    landing=("LAND", "PRECLAND"),
    returning=("RTL",),
    holding="HOLD",
    streamed=True,
    bytewise=True,
    projection=px4_projection,
    estimator=230,
    rules=RULES,
    camera_rules=(
        ParameterRule({"TRIG_MODE": 1.0}, NO_CAMERA, among=(4, 1), manual=True),
    ),  # the two modes "on command"
    is_fenced=lambda values: values.get("GF_ACTION") != 0,
    link_rate="its MAV_n_RATE and SER_TELn_BAUD",
)


def event_id(name: str) -> int:
    """Return the number of an event of the autopilot: 24 bits of the FNV-1a hash of its name, and component 1.

    PX4 sends STATUSTEXT only to ground stations, and numbered events to everyone.
    """
    value = 0x811C9DC5
    for byte in name.encode():
        value = (value ^ byte) * 0x1000193 & 0xFFFFFFFF
    return 1 << 24 | value & 0xFFFFFF


REPORT = event_id("commander_arming_check_summary")  # begins each complete list of failed checks
SWITCHES = {event_id(f"check_{name}"): text for name, text in _WORDED.items() if "switch" in text}
_NAMES = [prefix + name for prefix, names in _CHECKS.items() for name in names.split()]
_CHECK_IDS = {event_id(f"check_{name}"): _WORDED.get(name, name.replace("_", " ")) for name in (*_NAMES, *_WORDED)}
_CAUSE_IDS = {event_id(name): index for name, index in _CAUSE_AT.items()}


def failed_check(number: int, log_levels: int) -> str:
    """Return the check whose failure an event reports, or '' for any other event."""
    return _CHECK_IDS.get(number, "") if log_levels & 0xF <= _WARNING or number in SWITCHES else ""


def failsafe_cause(number: int, arguments: Sequence[int]) -> str:
    """Return the cause of the failsafe that an event announces, or '' if it names none."""
    index = _CAUSE_IDS.get(number)
    return "" if index is None or index >= len(arguments) else _CAUSES.get(arguments[index], "")
