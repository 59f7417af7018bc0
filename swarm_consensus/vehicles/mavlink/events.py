"""Text for PX4's events. PX4 sends STATUSTEXT only to ground stations, and numbered events to everyone."""

from __future__ import annotations

from collections.abc import Sequence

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


def event_id(name: str) -> int:
    """Return the number of an event of the autopilot: 24 bits of the FNV-1a hash of its name, and component 1."""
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
