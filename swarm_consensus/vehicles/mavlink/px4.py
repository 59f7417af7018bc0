"""PX4: follows setpoints in OFFBOARD, and enters a failsafe when none has arrived for COM_OF_LOSS_T."""

from __future__ import annotations

from collections.abc import Sequence

from swarm_consensus.safety.vehicle import RESERVE
from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.frames import px4_projection
from swarm_consensus.vehicles.mavlink.parameters import (
    CROSSES,
    FASTER,
    LATENCY,
    LONGER,
    MEASURE,
    SHORTEST,
    Rule,
    Stated,
    fence,
    jerking,
    limited,
    top_speed,
)

NOTICE_S = 0.2  # PX4 enters HOLD up to this long after COM_OF_LOSS_T
HOLD_LAG_S = 0.6  # HOLD then aims at a point HOLD_LAG_S v + v^2 / (2 MPC_ACC_HOR) ahead
QUICKEST_S = SHORTEST + NOTICE_S + HOLD_LAG_S  # least sum of silence_s and lag_s that PX4 can keep
_IDLE = "idle motors must stop by themselves"
_OVERWRITES = "it would overwrite the speed limits"
_ERROR = 3  # MAV_SEVERITY; a failed check that is this severe prevents arming
_CHECKS = {
    "check_armable_configuration": "COM_ARMABLE is 0",
    "check_battery_low": "low battery",
    "check_battery_preflight_low": "low battery",
    "check_battery_critical": "critical battery",
    "check_battery_emergency": "empty battery",
    "check_battery_unhealthy": "unhealthy battery",
    "check_system_usb_connected": "USB is connected",
    "check_system_safety_button": "the safety button has not been pressed",
    "check_system_no_global_pos": "no global position",
    "check_system_no_home_pos": "no home position",
    "check_man_control_kill_engaged": "the kill switch is engaged",
    "check_man_control_rtl_engaged": "the return switch is engaged",
    "check_modes_manual_control": "no RC input",
    "check_modes_local_pos": "no position estimate",
    "check_rc_dl_no_dllink": "no link to a ground station",
    "check_estimator_heading_not_stable": "unstable heading estimate",
    "check_estimator_hor_vel_not_stable": "unstable horizontal velocity estimate",
    "check_estimator_vert_vel_not_stable": "unstable vertical velocity estimate",
    "check_estimator_hor_pos_not_stable": "unstable position estimate",
    "check_estimator_hgt_not_stable": "unstable altitude estimate",
    "check_estimator_high_accel_bias": "high accelerometer bias",
    "check_estimator_high_gyro_bias": "high gyro bias",
    "check_estimator_mag_interference": "magnetic interference",
    "check_imu_accel_inconsistent": "inconsistent accelerometers",
    "check_imu_gyro_inconsistent": "inconsistent gyros",
    "check_mag_consistency": "inconsistent compasses",
    "check_accel_not_calibrated": "an accelerometer is not calibrated",
    "check_gyro_not_calibrated": "a gyro is not calibrated",
    "check_mag_not_calibrated": "a compass is not calibrated",
    "check_failure_detector_roll": "the vehicle is tilted",
    "check_failure_detector_pitch": "the vehicle is tilted",
    "check_missing_fmu_sdcard": "no SD card",
    "check_hardfault_present": "a crash dump is on the SD card",
    "check_avionics_power_low": "low avionics voltage",
    "check_avionics_power_missing": "no power module",
    "check_cpuload_too_high": "high CPU load",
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


def _timeout(stated: Stated) -> float:
    """Return the longest setpoint timeout, s, with which the vehicle stops as stated when the driver dies."""
    model = stated.model
    return min(model.silence - LATENCY, model.silence + model.lag - NOTICE_S - HOLD_LAG_S)


def _with_reserve(stated: Stated) -> float:
    """Return the speed at which a vehicle catches up with its setpoint, m/s; the limit also applies in OFFBOARD."""
    return RESERVE * stated.speed


RULES = (
    Rule(
        {"COM_OF_LOSS_T": 1.0},
        LONGER,
        most=_timeout,
        limit=SHORTEST,
        instead=(
            f"use the vehicle px4_quad, or state silence_s of {SHORTEST + LATENCY:g} or more "
            f"and silence_s + lag_s of {QUICKEST_S:g} or more in the world file"
        ),
    ),
    Rule({"COM_OBL_RC_ACT": 1.0}, "the vehicle would not stay where its commands stopped", among=(5, 4)),  # hold, land
    Rule({"COM_RC_OVERRIDE": 1.0}, "the pilot could not take over with the sticks", among=(3, 2)),
    Rule({"COM_LOW_BAT_ACT": 1.0}, "the vehicle must land where it is before its battery is empty", among=(2,)),
    Rule({"NAV_RCL_ACT": 1.0}, CROSSES, among=(3, 1, 0)),  # land, hold, nothing
    Rule({"NAV_DLL_ACT": 1.0}, CROSSES, among=(0, 1, 3)),
    Rule({"GF_ACTION": 1.0}, CROSSES, among=(2, 5, 1, 0)),  # hold, land, warn, nothing
    Rule({"COM_FLT_TIME_MAX": 1.0}, CROSSES, among=(-1, 0), optional=True),  # no limit
    Rule({"COM_FLTT_LOW_ACT": 1.0}, CROSSES, among=(1, 0), optional=True),  # warn, nothing
    Rule({"COM_WIND_MAX_ACT": 1.0}, CROSSES, among=(5, 2, 1, 0), optional=True),  # land, hold, warn, nothing
    Rule({"COM_POS_LOW_ACT": 1.0}, CROSSES, among=(5, 2, 1, 0), optional=True, when=("COM_POS_LOW_EPH",)),
    Rule({"COM_IMB_PROP_ACT": 1.0}, CROSSES, among=(2, 0, -1), optional=True),  # land, warn, nothing
    Rule({"COM_ACT_FAIL_ACT": 1.0}, CROSSES, among=(2, 1, 0), optional=True),  # land, hold, warn
    Rule({"NAV_TRAFF_AVOID": 1.0}, CROSSES, among=(3, 4, 1, 0), optional=True),  # land, hold, warn, nothing
    fence("GF_MAX_HOR_DIST", 0, when=("GF_MAX_HOR_DIST",)),
    fence("GF_MAX_VER_DIST", 1, when=("GF_MAX_VER_DIST",)),
    Rule({"NAV_MIN_LTR_ALT": 1.0}, "the vehicle would climb in HOLD", among=(-1, 0), optional=True),
    Rule({"MAV_FWDEXTSP": 1.0}, "PX4 would ignore setpoints", among=(1,), optional=True),
    Rule({"COM_THROW_EN": 1.0}, "the vehicle would wait to be thrown", among=(0,), optional=True),
    Rule({"COM_DISARM_LAND": 1.0}, _IDLE, least=lambda *_: 0.5, limit=20.0, optional=True),
    Rule({"COM_DISARM_PRFLT": 1.0}, _IDLE, least=lambda *_: 5.0, limit=20.0, optional=True),
    Rule({"MPC_XY_VEL_ALL": 1.0}, _OVERWRITES, most=lambda _: -1.0, limit=-1.0, optional=True),
    Rule({"MPC_Z_VEL_ALL": 1.0}, _OVERWRITES, most=lambda _: -1.0, limit=-1.0, optional=True),
    limited({"MPC_XY_VEL_MAX": 1.0}, FASTER, _with_reserve, 0.1),
    limited({"MPC_Z_VEL_MAX_UP": 1.0}, FASTER, _with_reserve, 0.1),
    limited({"MPC_Z_VEL_MAX_DN": 1.0}, FASTER, _with_reserve, 0.1),
    limited({"MPC_LAND_SPEED": 1.0}, FASTER, top_speed, 0.1),
    Rule({"MPC_ACC_HOR": 1.0}, LONGER, least=lambda stated, _: stated.model.braking, limit=15.0, instead=MEASURE),
    jerking({"MPC_JERK_AUTO": 1.0}, "MPC_ACC_HOR", 80.0),
)

PX4 = Autopilot(
    name="PX4",
    number=12,
    versions=((1, 15), (1, 17)),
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
_CHECK_IDS = {event_id(name): text for name, text in _CHECKS.items()}
_CAUSE_IDS = {event_id(name): index for name, index in _CAUSE_AT.items()}


def failed_check(number: int, log_levels: int) -> str:
    """Return the check whose failure an event reports, or '' for any other event."""
    return _CHECK_IDS.get(number, "") if log_levels & 0xF <= _ERROR else ""


def failsafe_cause(number: int, arguments: Sequence[int]) -> str:
    """Return the cause of the failsafe that an event announces, or '' if it names none."""
    index = _CAUSE_IDS.get(number)
    return "" if index is None or index >= len(arguments) else _CAUSES.get(arguments[index], "")
