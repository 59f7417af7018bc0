"""The MAVLink driver starts no motor unless something will end the flight before the battery is empty."""

from __future__ import annotations

import pytest
from mavlink_crew import MODEL, Crew

from swarm_consensus.robot.messages import LifeState
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.firmware import Firmware
from swarm_consensus.simulation.autopilots.px4 import SimulatedPx4
from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.battery import ATTEMPTS, TOLERANCE, BatteryGauge
from swarm_consensus.vehicles.mavlink.parameters import ParameterRule, ParameterValue, Stated, check
from swarm_consensus.vehicles.mavlink.px4 import PX4
from swarm_consensus.vehicles.mavlink.requests import ARM, RESET_BATTERY
from swarm_consensus.vehicles.mavlink.telemetry import Telemetry

THRESHOLDS = ("BATT_LOW_VOLT", "BATT_LOW_MAH", "BATT_CRT_VOLT", "BATT_CRT_MAH")


def faults(rules: tuple[ParameterRule, ...], values: dict[str, float]) -> list[tuple[str, float | None]]:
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


def booted_with(charge: float, kind: type[Firmware] = SimulatedArduPilot) -> Crew:
    crew = Crew(kind)
    crew.firmware.charge = charge
    crew.vehicle.boot()
    return crew


def gauged(voltages: list[float], full: float = 25.2, armed: range = range(0)) -> tuple[BatteryGauge, Telemetry]:
    """Return a gauge that has got a voltage and a count of 100 % twice a second. `armed` lists those of a flight."""
    gauge = BatteryGauge()
    telemetry = Telemetry()
    telemetry.charge = 1.0
    for index, voltage in enumerate(voltages):
        telemetry.voltage = voltage
        telemetry.armed = index in armed
        gauge.update(telemetry, full, 0.5 * index)
    return gauge, telemetry


@pytest.mark.slow
def test_arducopter_counts_on_from_the_voltage_also_for_a_driver_that_restarts_in_flight() -> None:
    crew = booted_with(0.5)
    crew.wait(1.0)
    assert crew.pilot.heard.charge == 1.0
    crew.until(LifeState.IN_SWARM)
    crew.restart_driver(after=1.0)
    crew.until(LifeState.IN_SWARM)
    assert crew.pilot.charge == pytest.approx(crew.firmware.charge, abs=TOLERANCE)
    assert crew.vehicle.commands.count(RESET_BATTERY) == 1


@pytest.mark.slow
def test_count_that_the_autopilot_does_not_correct_is_lowered_by_the_driver() -> None:
    crew = booted_with(0.5)
    crew.vehicle.passes = lambda each: getattr(each, "number", 0) != RESET_BATTERY
    crew.until(LifeState.IN_SWARM)
    assert crew.pilot.heard.charge > 0.95
    assert crew.pilot.charge == pytest.approx(crew.firmware.charge, abs=TOLERANCE)
    commands = crew.vehicle.commands
    assert commands[: commands.index(ARM)].count(RESET_BATTERY) == commands.count(RESET_BATTERY) == ATTEMPTS


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "charge"), [(SimulatedArduPilot, 1.0), (SimulatedPx4, 0.5)])
def test_true_charge_is_left_alone(kind: type[Firmware], charge: float) -> None:
    crew = booted_with(charge, kind)
    crew.until(LifeState.ARMED)
    assert crew.pilot.charge == charge
    assert RESET_BATTERY not in crew.vehicle.commands


@pytest.mark.slow
def test_arducopter_stays_on_the_ground_without_its_number_of_cells() -> None:
    crew = booted_with(0.5)
    crew.firmware.parameters["MOT_BAT_VOLT_MAX"] = 0.0  # the firmware's default
    crew.wait(15.0)
    assert crew.report.why.startswith("parameter MOT_BAT_VOLT_MAX is 0, must be 4.2 V times")
    assert crew.vehicle.commands == []


@pytest.mark.parametrize("voltage", [0.0, 16.8, 29.4, float("nan")])  # none, and full ones of four and seven cells
def test_voltage_that_six_cells_cannot_have_bars_the_motors_and_changes_no_count(voltage: float) -> None:
    gauge, _ = gauged([voltage] * 6)
    assert "connect" in gauge.problem(3.0)
    assert gauge.requests(3.0) == []


@pytest.mark.parametrize(
    ("voltages", "armed", "charge"),
    [
        ([23.04] * 6, range(0), 0.5),  # 3.84 V per cell
        ([25.2] * 5 + [23.04], range(0), 1.0),  # a brief load
        ([25.2] * 6 + [23.04] * 12, range(6, 9), 1.0),  # it has not recovered from a flight
        ([25.2] * 9 + [0.0] + [23.04] * 6, range(6, 9), 0.5),  # another battery, while USB powers the autopilot
    ],
)
def test_only_the_voltage_at_rest_lowers_the_charge(voltages: list[float], armed: range, charge: float) -> None:
    gauge, telemetry = gauged(voltages, armed=armed)
    assert gauge.charge(telemetry) == pytest.approx(charge)
