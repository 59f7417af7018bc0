"""PX4: follows setpoints in OFFBOARD, and enters a failsafe when none has arrived for COM_OF_LOSS_T."""

from __future__ import annotations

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
