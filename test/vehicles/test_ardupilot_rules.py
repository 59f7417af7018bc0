"""The parameter rules match the names, units and values in the source of ArduCopter 4.5 to 4.7."""

from __future__ import annotations

import pytest
from mavlink_crew import MODEL

from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.parameters import ParameterValue, Stated, check, untold

FAILSAFES = {"GUID_TIMEOUT": 0.4, "FS_THR_ENABLE": 3, "FS_GCS_ENABLE": 0, "FS_EKF_ACTION": 1}
CENTIMETRES = {
    "WPNAV_SPEED": 100, "WPNAV_SPEED_UP": 100, "WPNAV_SPEED_DN": 100, "LAND_SPEED": 50, "LAND_SPEED_HIGH": 0,
    "WPNAV_ACCEL": 250, "WPNAV_ACCEL_Z": 250,
}  # fmt: skip
METRES = {
    "WP_SPD": 1, "WP_SPD_UP": 1, "WP_SPD_DN": 1, "LAND_SPD_MS": 0.5, "LAND_SPD_HIGH_MS": 0, "WP_ACC": 2.5,
    "WP_ACC_Z": 2.5,
}  # fmt: skip


def found(values: dict[str, float]) -> dict[str, ParameterValue]:
    return {name: ParameterValue(float(value), 9) for name, value in values.items()}


def repairs(values: dict[str, float]) -> dict[str, float | None]:
    return {fault.name: fault.repair for fault in check(ARDUPILOT.rules, found(values), Stated(1.0, MODEL))}


@pytest.mark.parametrize(
    ("limits", "jerks"),
    [
        pytest.param(CENTIMETRES, ("PSC_JERK_XY", "PSC_JERK_Z"), id="4.5 and 4.6"),
        pytest.param(METRES, ("PSC_JERK_NE", "PSC_JERK_D"), id="4.7.0"),
        pytest.param(METRES, ("PSC_NE_JERK", "PSC_D_JERK"), id="after 4.7.0"),
    ],
)
def test_jerk_limits_are_checked_under_the_names_of_each_version(
    limits: dict[str, float], jerks: tuple[str, str]
) -> None:
    values = FAILSAFES | limits | dict.fromkeys(jerks, 10.0)
    assert untold(ARDUPILOT.rules, found(values)) == []
    assert repairs(values) == {}
    assert set(repairs(values | dict.fromkeys(jerks, 1.0))) == set(jerks)


@pytest.mark.parametrize("name", ["BATT_FS_LOW_ACT", "BATT_FS_CRT_ACT"])
@pytest.mark.parametrize("action", range(8))
def test_battery_failsafe_must_land_in_place(name: str, action: int) -> None:
    assert repairs({name: action}) == ({} if action == 1 else {name: 1})


@pytest.mark.parametrize("bit", range(8))
def test_guided_options_that_change_tracking_are_refused(bit: int) -> None:
    assert repairs({"GUID_OPTIONS": 1 << bit}) == ({} if bit in (0, 2, 3) else {"GUID_OPTIONS": 0})
