"""ArduCopter: follows velocity setpoints in GUIDED, and stops when none has arrived for GUID_TIMEOUT.

Parameter names are listed from the newest firmware to the oldest. Version 4.7 renamed the speeds and accelerations and
changed them to SI units. Only 4.7.0 calls the jerk limits PSC_JERK_NE and PSC_JERK_D.
"""

from __future__ import annotations

from dataclasses import replace

from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.frames import ardupilot_projection
from swarm_consensus.vehicles.mavlink.parameters import (
    CROSSES,
    FASTER,
    NO_CAMERA,
    PAD,
    WANDERS,
    ParameterRule,
    braking,
    fence,
    jerking,
    limited,
    patient,
    top_speed,
)

CENTI = 0.01
FULL_VOLTAGE = "MOT_BAT_VOLT_MAX"  # the only parameter that tells the battery's number of cells
_FENCE_ON = ("FENCE_ENABLE", "FENCE_AUTOENABLE")
_EMPTY = "the vehicle must land where it is before its battery is empty"
# GUID_OPTIONS bits that do not affect tracking: arming by transmitter (1), ignore pilot yaw (4), thrust as thrust (8).
_HARMLESS_OPTIONS = (0, 1, 4, 5, 8, 9, 12, 13)
_NUMBERS = {
    0: "STABILIZE", 1: "ACRO", 2: "ALT_HOLD", 3: "AUTO", 4: "GUIDED", 5: "LOITER", 6: "RTL", 7: "CIRCLE", 9: "LAND",
    11: "DRIFT", 13: "SPORT", 14: "FLIP", 15: "AUTOTUNE", 16: "POSHOLD", 17: "BRAKE", 18: "THROW", 19: "AVOID_ADSB",
    20: "GUIDED_NOGPS", 21: "SMART_RTL", 22: "FLOWHOLD", 23: "FOLLOW", 24: "ZIGZAG", 25: "SYSTEMID", 26: "AUTOROTATE",
    27: "AUTO_RTL", 28: "TURTLE",
}  # fmt: skip


def _off(name: str, why: str, when: tuple[str, ...] = ()) -> ParameterRule:
    return ParameterRule({name: 1.0}, why, among=(0,), optional=True, when=when, manual=True)


RULES = (
    patient({"GUID_TIMEOUT": 1.0}),
    ParameterRule(
        {"GUID_OPTIONS": 1.0},
        "the other options turn off position control or change how setpoints are followed",
        among=_HARMLESS_OPTIONS,
        optional=True,
    ),
    ParameterRule({"FS_THR_ENABLE": 1.0}, CROSSES, among=(3, 0, 7)),  # land, nothing, brake
    ParameterRule({"FS_GCS_ENABLE": 1.0}, CROSSES, among=(5, 0, 7)),
    ParameterRule({"FS_DR_ENABLE": 1.0}, CROSSES, among=(1, 0), optional=True),
    ParameterRule({"FS_EKF_ACTION": 1.0}, "it would drift, not land, if it lost its position estimate", among=(1, 3)),
    ParameterRule(
        {"BATT_MONITOR": 1.0},
        "set up a battery monitor",
        least=lambda *_: 1.0,
        optional=True,
        manual=True,
        also=(FULL_VOLTAGE,),
    ),
    ParameterRule({"BATT_FS_LOW_ACT": 1.0}, _EMPTY, among=(1,), optional=True),  # 0 and 7 (brake) keep hovering
    ParameterRule({"BATT_FS_CRT_ACT": 1.0}, _EMPTY, among=(1,), optional=True),
    ParameterRule(
        {"BATT_LOW_VOLT": 1.0},
        "the battery failsafe has no threshold; set this one or BATT_LOW_MAH for your battery",
        least=lambda *_: 1.0,
        optional=True,
        unless=("BATT_LOW_MAH", "BATT_CRT_VOLT", "BATT_CRT_MAH"),
        manual=True,
    ),
    ParameterRule(
        {"EK3_SRC1_POSZ": 1.0}, WANDERS, among=(1, 4, 6), optional=True, altitudes=PAD
    ),  # or beacons, or vision
    ParameterRule(
        {"EK3_OGN_HGT_MASK": 1.0}, WANDERS, clear=1, optional=True, altitudes=PAD
    ),  # GNSS corrects the barometer
    ParameterRule({"FENCE_ACTION": 1.0}, CROSSES, among=(2, 0, 4), optional=True),
    replace(fence("FENCE_RADIUS", 0, when=_FENCE_ON), also=("FENCE_TYPE",)),
    fence("FENCE_ALT_MAX", 1, when=_FENCE_ON),
    _off("AVOID_ENABLE", "avoidance would change velocity commands without notice", (*_FENCE_ON, "PRX1_TYPE")),
    _off("AVD_ENABLE", "ADS-B avoidance would cross the paths of other robots"),
    _off("PLND_ENABLED", "a precision landing would leave the column that other robots keep clear"),
    ParameterRule(
        {"FS_EKF_THRESH": 1.0}, "0 turns the estimator's failsafe off", least=lambda *_: 0.1, optional=True, manual=True
    ),
    ParameterRule(
        {"DISARM_DELAY": 1.0}, "idle motors must stop by themselves", least=lambda *_: 5.0, limit=127.0, optional=True
    ),
    limited({"WP_SPD": 1.0, "WPNAV_SPEED": CENTI}, FASTER, top_speed, 0.1),
    limited({"WP_SPD_UP": 1.0, "WPNAV_SPEED_UP": CENTI}, FASTER, top_speed, 0.1),
    limited({"WP_SPD_DN": 1.0, "WPNAV_SPEED_DN": CENTI}, FASTER, top_speed, 0.1),
    limited({"RTL_SPEED_MS": 1.0, "RTL_SPEED": CENTI}, FASTER, top_speed, optional=True),
    limited({"LAND_SPD_MS": 1.0, "LAND_SPEED": CENTI}, FASTER, top_speed, 0.1),
    limited({"LAND_SPD_HIGH_MS": 1.0, "LAND_SPEED_HIGH": CENTI}, FASTER, top_speed),
    braking({"WP_ACC": 1.0, "WPNAV_ACCEL": CENTI}, 5.0),
    jerking({"PSC_NE_JERK": 1.0, "PSC_JERK_NE": 1.0, "PSC_JERK_XY": 1.0}, "WP_ACC", 20.0),
    braking({"WP_ACC_Z": 1.0, "WPNAV_ACCEL_Z": CENTI}, 5.0),
    jerking({"PSC_D_JERK": 1.0, "PSC_JERK_D": 1.0, "PSC_JERK_Z": 1.0}, "WP_ACC_Z", 50.0),
)

ARDUPILOT = Autopilot(
    name="ArduPilot",
    number=3,
    versions=((4, 5), (4, 7)),
    modes={(number, 0): name for number, name in _NUMBERS.items()},
    sub_modes=False,
    ours="GUIDED",
    landing=("LAND",),
    returning=("RTL", "SMART_RTL", "AUTO_RTL"),
    holding="BRAKE",
    streamed=False,
    bytewise=False,
    projection=ardupilot_projection,
    estimator=193,
    rules=RULES,
    camera_rules=(
        ParameterRule({"CAM1_TYPE": 1.0}, NO_CAMERA, least=lambda *_: 1.0, manual=True),
        ParameterRule(
            {"CAM1_TRIGG_DIST": 1.0}, "the autopilot would take pictures of its own", among=(0,), optional=True
        ),
    ),
    # The bit of value 4 enables polygons. A value that is not finite counts as having it.
    is_fenced=lambda values: any(map(values.get, _FENCE_ON)) and not values.get("FENCE_TYPE", 4) % 8 < 4,
    link_rate="its SERIALn_BAUD",
)
