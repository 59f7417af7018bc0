"""Corrects ArduPilot's state of charge by the battery's voltage at rest.

With a power module, ArduPilot subtracts the consumption since its boot from BATT_CAPACITY, so any battery reads full
at power-on. PX4 starts from the voltage by itself.
"""

from __future__ import annotations

import math
from collections import deque

import numpy as np

from swarm_consensus.vehicles.mavlink.ardupilot import FULL_VOLTAGE
from swarm_consensus.vehicles.mavlink.requests import RESET_BATTERY, FlightOrder, Request
from swarm_consensus.vehicles.mavlink.telemetry import Telemetry

# The typical voltage of a lithium-polymer cell at rest, V, from empty to full in steps of a tenth. A cylindrical
# lithium-ion cell holds more at the same voltage, so its charge is underestimated.
_CELL = (3.3, 3.68, 3.73, 3.77, 3.8, 3.84, 3.87, 3.95, 4.02, 4.11, 4.2)
_PLAUSIBLE = (3.2, 4.45)  # V per cell; outside of this, the number of cells or the measurement is wrong
_UNPLUGGED = 1.0  # V, below which the autopilot runs on USB power
REST_S = 2.0  # the highest voltage within this time counts, so that a brief load or a loose plug lowers no charge
TOLERANCE = 0.03  # of the capacity; a count that exceeds the voltage's estimate by no more than this is kept
ATTEMPTS = 3  # to correct the autopilot's count, for each battery
_AGAIN_S = 1.0
_FIRST_BATTERY = 1.0  # bit mask; SYS_STATUS reports that battery
_MEASURING = "measuring the battery's voltage"


class BatteryGauge:
    """Compares the counted charge with the voltage, from the boot or a battery change until the motors start.

    If the count is too high, the gauge lowers it in the autopilot, where it outlasts a restart of the driver. Whatever
    the autopilot does not correct is subtracted here. The voltage is not used after a flight, since it needs minutes
    to recover.
    """

    def __init__(self) -> None:
        self._voltages: deque[tuple[float, float]] = deque()  # s and V, of the last `REST_S` and one before them
        self._has_run = False  # the motors, on this battery
        self._doubt = _MEASURING  # why the voltage does not tell the charge, or ''
        self._resting = math.nan  # the state of charge by the voltage
        self._excess = 0.0  # of the count over that
        self._attempts = 0
        self._attempted = -math.inf  # s

    def charge(self, telemetry: Telemetry) -> float:
        """Return the state of charge as a fraction of the capacity; nan if it is unknown."""
        return math.nan if math.isnan(telemetry.charge) else max(telemetry.charge - self._excess, 0.0)

    def problem(self, now: float) -> str:
        """Return why the motors must not start at a time, s, or ''. A correction in flight would count twice."""
        if self._has_run:
            return ""
        if self._doubt:
            return self._doubt
        if self._excess and (self._attempts < ATTEMPTS or now - self._attempted < _AGAIN_S):
            return f"lowering the autopilot's state of charge to {self._resting:.0%}, by the battery's voltage"
        return ""

    def update(self, telemetry: Telemetry, full: float, now: float) -> None:
        """Process a SYS_STATUS that arrived at a time, s. `full` is `FULL_VOLTAGE`, V; infinite if it is unknown."""
        voltages = self._voltages
        is_plugged = telemetry.voltage > _UNPLUGGED
        self._has_run = telemetry.armed or (self._has_run and is_plugged)
        if self._has_run:
            return
        self._excess = 0.0
        if not is_plugged:
            voltages.clear()
            self._attempts = 0
            self._doubt = "the autopilot measures no voltage: connect the battery"
            return
        voltages.append((now, telemetry.voltage))
        while len(voltages) > 1 and now - voltages[1][0] >= REST_S:
            voltages.popleft()
        voltage = max(each for _, each in voltages)
        cells = round(full / _CELL[-1]) if math.isfinite(full) else 0
        self._doubt = _implausible(voltage, full, cells)
        if self._doubt:
            return
        self._resting = round(float(np.interp(voltage / cells, _CELL, np.linspace(0.0, 1.0, len(_CELL)))), 2)
        if round(telemetry.charge - self._resting, 2) > TOLERANCE:
            self._excess = telemetry.charge - self._resting
        if now - voltages[0][0] < REST_S:
            self._doubt = _MEASURING

    def requests(self, now: float) -> list[Request]:
        """Return the correction of the autopilot's count, if one is due at a time, s."""
        is_wrong = self._excess and not (self._has_run or self._doubt)
        if not is_wrong or self._attempts >= ATTEMPTS or now - self._attempted < _AGAIN_S:
            return []
        self._attempts += 1
        self._attempted = now
        return [FlightOrder(RESET_BATTERY, (_FIRST_BATTERY, 100.0 * self._resting))]


def _implausible(voltage: float, full: float, cells: int) -> str:
    """Return why a battery's voltage, V, does not tell its charge, or ''."""
    if not math.isfinite(full):
        return f"ArduPilot does not report its parameter {FULL_VOLTAGE}"
    if cells < 1:
        return (
            f"parameter {FULL_VOLTAGE} is {full:g}, must be {_CELL[-1]:g} V times the battery's number of cells: "
            "ArduPilot counts every battery as full at its boot, so the driver checks the voltage"
        )
    least, most = (cells * each for each in _PLAUSIBLE)
    if least <= voltage <= most:
        return ""
    return (
        f"the battery has {voltage:.1f} V, must be {least:.1f} to {most:.1f} V with {cells} cells: "
        f"connect a charged battery, or correct {FULL_VOLTAGE} or BATT_VOLT_MULT"
    )
