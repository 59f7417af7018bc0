"""The MAVLink driver starts no motor unless something will end the flight before the battery is empty."""

from __future__ import annotations

import pytest
from mavlink_crew import MODEL, Crew

from swarm_consensus.robot.messages import LifeState
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.parameters import ParameterValue, Rule, Stated, check
from swarm_consensus.vehicles.mavlink.px4 import PX4

THRESHOLDS = ("BATT_LOW_VOLT", "BATT_LOW_MAH", "BATT_CRT_VOLT", "BATT_CRT_MAH")


def faults(rules: tuple[Rule, ...], values: dict[str, float]) -> list[tuple[str, float | None]]:
    found = {name: ParameterValue(value, 9) for name, value in values.items()}
    return [(fault.name, fault.repair) for fault in check(rules, found, Stated(1.0, MODEL))]


@pytest.mark.parametrize("name", THRESHOLDS)
def test_ardupilot_needs_any_one_threshold_which_only_the_user_can_choose(name: str) -> None:
    none = dict.fromkeys(THRESHOLDS, 0.0)
    assert faults(ARDUPILOT.rules, none) == [("BATT_LOW_VOLT", None)]
    assert faults(ARDUPILOT.rules, none | {name: 14.0}) == []


def test_px4_needs_its_critical_threshold() -> None:
    assert faults(PX4.rules, {"BAT_CRIT_THR": 0.0}) == [("BAT_CRIT_THR", None)]
    assert faults(PX4.rules, {"BAT_CRIT_THR": 0.05}) == []


@pytest.mark.slow
@pytest.mark.parametrize("needs_charge", [True, False])
def test_an_unknown_charge_keeps_a_drone_that_returns_by_it_on_the_ground(needs_charge: bool) -> None:
    def without_charge(message: object) -> bool:
        if hasattr(message, "battery_remaining"):
            message.battery_remaining = -1  # as with a monitor that measures only the voltage
        return True

    crew = Crew(SimulatedArduPilot, needs_charge=needs_charge)
    crew.vehicle.passes = without_charge
    while crew.vehicle.time < 20.0:
        crew.step()
    assert crew.state is (LifeState.PREFLIGHT if needs_charge else LifeState.IN_SWARM)
    assert ("reports no state of charge" in crew.report.why) == needs_charge
