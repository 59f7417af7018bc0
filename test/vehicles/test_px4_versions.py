"""The driver sets up PX4 1.18, which has other parameters and more failsafes than the simulated 1.16."""

from __future__ import annotations

from dataclasses import replace

import pytest
from mavlink_crew import Crew

from swarm_consensus.robot.messages import LifeState
from swarm_consensus.simulation.autopilots.px4 import DEFAULTS, SimulatedPx4
from swarm_consensus.vehicles.mavlink.parameters import ParameterValue, untold
from swarm_consensus.vehicles.mavlink.px4 import PX4

# The differences from 1.16 are those in the source code of 1.18.0.
REMOVED = ("COM_RC_OVERRIDE", "COM_FLTT_LOW_ACT", "COM_IMB_PROP_ACT")
ADDED = {"MAN_OVERRIDE_SPD": 1.0, "COM_GNSSLOSS_ACT": 0, "NAV_LTR_LAST_DL": 0, "COM_ARM_ON_BOOT": 0}
DEFAULTS_1_18 = {name: value for name, value in DEFAULTS.items() if name not in REMOVED} | ADDED
REPAIRS = {  # a value that conflicts with the swarm, and its repair
    "COM_ARM_ODID": (3, 4),  # return, land
    "COM_PARACHUTE": (3, 4),
    "COM_GNSSLOSS_ACT": (1, 2),
    "NAV_LTR_LAST_DL": (1, 0),
    "COM_ARM_ON_BOOT": (1, 0),
    "MAN_OVERRIDE_SPD": (-1.0, 1.0),
}


class Px4Release118(SimulatedPx4):
    traits = replace(SimulatedPx4.traits, version=0x011200FF, parameters=DEFAULTS_1_18)


@pytest.mark.slow
def test_1_18_flies_once_no_failsafe_leaves_its_place() -> None:
    crew = Crew(Px4Release118)
    crew.firmware.parameters |= {name: wrong for name, (wrong, _) in REPAIRS.items()}
    crew.until(LifeState.ARMED)
    assert {name: crew.firmware.parameters[name] for name in REPAIRS} == {n: right for n, (_, right) in REPAIRS.items()}
    crew.until(LifeState.IN_SWARM)


def test_one_of_the_parameters_for_the_sticks_is_required() -> None:
    found = {name: ParameterValue(value, 9) for name, value in DEFAULTS_1_18.items()}
    assert untold(PX4.rules, found) == []
    del found["MAN_OVERRIDE_SPD"]
    assert untold(PX4.rules, found) == ["MAN_OVERRIDE_SPD"]
