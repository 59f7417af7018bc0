"""An autopilot's parameters must agree with the vehicle data in the world file."""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from mavlink_crew import MODEL

from swarm_consensus.robot.presets import presets
from swarm_consensus.simulation.autopilots.ardupilot import DEFAULTS as COPTER_DEFAULTS
from swarm_consensus.simulation.autopilots.px4 import DEFAULTS as PX4_DEFAULTS
from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.parameters import ParameterValue, Stated, check, untold
from swarm_consensus.vehicles.mavlink.px4 import PX4
from swarm_consensus.vehicles.mavlink.requests import decode, encode

STATED = Stated(1.0, MODEL, extent=(50.0, 10.0))
BOTH = pytest.mark.parametrize(("autopilot", "defaults"), [(ARDUPILOT, COPTER_DEFAULTS), (PX4, PX4_DEFAULTS)])


def found(values: Mapping[str, Any]) -> dict[str, ParameterValue]:
    return {name: ParameterValue(float(value), 9) for name, value in values.items()}


def faults(autopilot: Autopilot, values: Mapping[str, Any], stated: Stated = STATED) -> dict[str, float | None]:
    return {fault.name: fault.repair for fault in check(autopilot.rules, found(values), stated)}


@BOTH
def test_defaults_pass_after_their_repairs(autopilot: Autopilot, defaults: dict[str, float]) -> None:
    repairs = faults(autopilot, defaults)
    assert repairs
    assert faults(autopilot, defaults | repairs) == {}
    assert untold(autopilot.rules, found(defaults)) == []
    assert untold(autopilot.rules, {})


def test_old_arducopter_names_are_in_centimetres() -> None:
    assert faults(ARDUPILOT, {"WPNAV_SPEED": 1000}) == {"WPNAV_SPEED": 100}
    assert faults(ARDUPILOT, {"WP_SPD": 10.0}) == {"WP_SPD": 1.0}


def test_arducopters_fence_must_contain_the_world_and_is_never_changed() -> None:
    fence = {"FENCE_RADIUS": 30, "FENCE_ALT_MAX": 100, "AVOID_ENABLE": 3}
    assert faults(ARDUPILOT, fence | {"FENCE_ENABLE": 0}) == {}
    assert faults(ARDUPILOT, fence | {"FENCE_ENABLE": 1}) == {"FENCE_RADIUS": None, "AVOID_ENABLE": None}


@pytest.mark.parametrize(
    ("values", "repairs"),
    [
        ({"COM_FLT_TIME_MAX": 600}, {"COM_FLT_TIME_MAX": -1}),
        ({"COM_WIND_MAX_ACT": 3}, {"COM_WIND_MAX_ACT": 5}),
        ({"COM_POS_LOW_ACT": 3, "COM_POS_LOW_EPH": -1}, {}),
        ({"COM_POS_LOW_ACT": 3, "COM_POS_LOW_EPH": 5}, {"COM_POS_LOW_ACT": 5}),
        ({"COM_IMB_PROP_ACT": 1}, {"COM_IMB_PROP_ACT": 2}),
        ({"COM_ACT_FAIL_ACT": 3}, {"COM_ACT_FAIL_ACT": 2}),
        ({"NAV_TRAFF_AVOID": 2}, {"NAV_TRAFF_AVOID": 3}),
        ({"COM_RC_OVERRIDE": 1}, {"COM_RC_OVERRIDE": 3}),
        ({"COM_RC_OVERRIDE": 0}, {"COM_RC_OVERRIDE": 3}),
        ({"MAN_OVERRIDE_SPD": -1}, {"MAN_OVERRIDE_SPD": 1}),
        ({"MAN_OVERRIDE_SPD": 2.5, "NAV_RCL_ACT": 7}, {}),
        ({"COM_ARM_ODID": 2, "COM_PARACHUTE": 1, "COM_GNSSLOSS_ACT": 0}, {}),
        ({"MPC_XY_VEL_ALL": 5}, {"MPC_XY_VEL_ALL": -1}),
        ({"GF_MAX_HOR_DIST": 30, "GF_MAX_VER_DIST": 0}, {"GF_MAX_HOR_DIST": None}),
    ],
)
def test_px4_settings_that_conflict_with_the_swarm_are_found(values: dict[str, float], repairs: dict[str, Any]) -> None:
    assert faults(PX4, values) == repairs


def test_px4_keeps_the_data_of_px4_quad_but_not_those_of_copter_450() -> None:
    assert faults(PX4, PX4_DEFAULTS, Stated(3.0, presets()["px4_quad"]))["COM_OF_LOSS_T"] == 0.4
    fault = check(PX4.rules, found(PX4_DEFAULTS), Stated(3.0, presets()["copter_450"]))[0]
    assert fault.repair is None
    assert "use the vehicle px4_quad" in str(fault)


def test_data_that_no_value_can_keep_are_repaired_in_the_world_file() -> None:
    eager = Stated(1.0, replace(MODEL, silence=0.0, lag=0.0, braking=math.inf))
    told = {fault.name: str(fault) for fault in check(ARDUPILOT.rules, found(COPTER_DEFAULTS), eager)}
    assert "state silence_s of 0.3 or more in the world file" in told["GUID_TIMEOUT"]
    assert "state the measured lag_s and braking_m_s2 in the world file" in told["WP_ACC"]


@pytest.mark.release
@settings(deadline=None)
@given(speed=st.floats(0.3, 10.0), lag=st.floats(0.3, 1.5), braking=st.floats(1.0, 8.0))
def test_accepted_parameters_keep_the_stated_stopping_distance(speed: float, lag: float, braking: float) -> None:
    """Checked with a jerk-limited body, for which the bounds are tight."""
    stated = Stated(speed, replace(MODEL, lag=lag, braking=braking))
    least = stated.deceleration()
    jerk = stated.jerk(least)
    for start in (speed, speed / 3.0):
        deceleration = moved = time = 0.0
        now, step = start, 1e-3
        while now > 0.0 and time < 60.0:
            left = deceleration**2 / (2.0 * jerk)  # speed lost while the deceleration ramps down to zero
            rate = -jerk if now <= left else jerk
            deceleration = min(max(deceleration + rate * step, 1e-3), least)
            now -= deceleration * step
            moved += max(now, 0.0) * step
            time += step
        assert moved <= stated.model.stopping(start) * 1.01


@pytest.mark.parametrize("value", [0, 3, 5, -1, 1 << 20])
def test_whole_numbers_survive_as_bits_of_a_float(value: int) -> None:
    assert decode(encode(value, 6), 6) == value
