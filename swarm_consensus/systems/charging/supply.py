"""Detects that a docked robot's charge has stopped rising, and remembers which docks supplied no power."""

from __future__ import annotations

from math import ceil

from swarm_consensus.robot.config import BatteryModel
from swarm_consensus.systems.charging.docks import DockConfig

FULL = 0.95  # state of charge at which a robot leaves
AGAIN = 0.6  # state of charge at which a robot that could not leave, e.g. when halted, charges again
RISE = 0.005  # least increase of the state of charge that counts
WINDOW = 0.1  # a dock gets the time in which its rated power adds this much; many gauges count in steps of 0.01
WINDOW_S = 10.0  # and at least this long
RETRY, FORGET = 3, 60  # windows for which a failed dock is avoided: if no other is usable, and otherwise


class SupplyMonitor:
    def __init__(self, battery: BatteryModel, config: DockConfig, rate: int) -> None:
        power = min(*(dock.power for dock in config.docks), battery.charge) - battery.idle
        self._window = ceil(rate * max(WINDOW * battery.capacity / max(power, 1e-9), WINDOW_S))  # ticks
        self._docks = len({dock for _, berths in config.queues for dock, _ in berths})
        self.failed: dict[int, int] = {}  # by dock, oldest first: tick at which this robot gave it up
        self.full = FULL  # state of charge at which charging last ended by itself
        self._first = self._best = 0.0  # state of charge at its lowest on this dock, and at the last rise
        self._since = 0  # tick of that rise

    @property
    def all_failed(self) -> bool:
        return len(self.failed) >= self._docks

    def forget(self, tick: int, has_usable_dock: bool) -> None:
        """Give the dock that failed first another try, if it has been avoided for long enough."""
        oldest = next(iter(self.failed), None)
        if oldest is not None and tick - self.failed[oldest] > self._window * (FORGET if has_usable_dock else RETRY):
            del self.failed[oldest]

    def has_stalled(self, tick: int, dock: int | None, charge: float) -> bool:
        """Update once per tick; `dock` is the one from which the robot expects power, if any."""
        self.full = min(max(self.full, charge), FULL)
        self._first = charge if dock is None else min(self._first, charge)
        if dock is None or charge >= self._best + RISE:
            self._best, self._since = charge, tick
        if dock is None or tick - self._since <= self._window:
            return False
        if charge >= max(AGAIN, self._first + RISE):  # the charger's own limit
            self.full = min(charge, FULL)
        else:
            self.failed[dock] = tick
        return True
