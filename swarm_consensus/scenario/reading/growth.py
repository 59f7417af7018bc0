"""Scales a scenario's lengths and times, for larger or slower robots.

All lengths grow by one factor, which preserves every obstruction, range and line of sight. Event times and deadlines
grow by another. The parameters of the radio, the log and the vehicles stay: a message takes as long in a large world.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any, TypeVar

import msgspec

from swarm_consensus.scenario import Choice, Pedestrian, Scenario, Vehicle
from swarm_consensus.scenario.numbers import READERS
from swarm_consensus.scenario.systems import scaled_by_systems

_Part = TypeVar("_Part", bound=msgspec.Struct)

# Lengths that stay: noise and separation belong to the vehicle, and energy is scaled separately.
KEPT = {"position_std_m", "drift_std_m", "jump_m", "min_separation_m", "motion_j_m"}
KEPT |= {"gnss_error_m", "gnss_accuracy_m", "barometer_drift_m", "placement_error_m", "offset_m"}  # of `sortie`
UP = {"altitude_m", "height_m"}  # stay in a world without drones
TIMES = {
    "active_by_s",
    "at_s",
    "by_s",
    "chosen_after_s",
    "claim_back_s",
    "crash_s",
    "deaf_s",
    "disarmed_within_s",
    "duration_s",
    "expires_s",
    "fenced_within_s",
    "flight_time_s",
    "from_s",
    "joins_s",
    "lease_s",
    "mute_s",
    "patrol_within_s",
    "permit_back_s",
    "shutdown_s",
    "spread_s",
    "stay_s",
}
# end times, each with the keys that may hold its start time
ENDS: dict[str, tuple[str, ...]] = dict.fromkeys(("restart_s", "removed_s", "placed_s"), ("crash_s", "shutdown_s"))
ENDS["until_s"] = ("from_s", "at_s", "mute_s", "deaf_s")
_DIGITS = 9  # decimals kept, to remove floating-point noise


def grown(scenario: Scenario, size: float, pace: float, *, upwards: bool) -> Scenario:
    """Return a validated scenario with lengths times `size` and times times `pace` (at least 1).

    A fault that ends before a robot is marked as lost keeps its length. `upwards` also scales altitudes and heights.
    """
    growth = _Growth(size, pace, upwards, scenario.control.lost_after_s)
    larger = growth.part(scenario)
    battery = larger.battery
    if battery is not None:  # keep the state of charge the same at corresponding times
        battery = msgspec.structs.replace(
            battery, capacity_j=battery.capacity_j * pace, motion_j_m=_rounded(battery.motion_j_m * pace / size)
        )
    return scaled_by_systems(msgspec.structs.replace(larger, battery=battery), size, pace)


class _Growth:
    """Scales the sections of a scenario by the names of their fields."""

    def __init__(self, size: float, pace: float, upwards: bool, brief: float) -> None:
        self._size, self._pace, self._brief = size, pace, brief
        self._kept = KEPT if upwards else KEPT | UP

    def part(self, part: _Part) -> _Part:
        """Return a section with all nested fields scaled."""
        if isinstance(part, Vehicle):
            return part
        if isinstance(part, Pedestrian):  # a person keeps their size and speed
            first = part.times_s[0] if part.times_s else 0.0
            times = [_rounded(first * self._pace + (time - first) * self._size) for time in part.times_s]
            path, start = multiplied(part.path_m, self._size), _rounded(part.from_s * self._pace)
            return msgspec.structs.replace(part, path_m=path, from_s=start, times_s=times)
        changed = {name: self._field(part, name, getattr(part, name)) for name in part.__struct_fields__}
        return msgspec.structs.replace(part, **changed)

    def _field(self, part: msgspec.Struct, name: str, value: Any) -> Any:
        if value is None or (isinstance(part, Choice) and part.kind not in READERS.get(name, (part.kind,))):
            return value  # an unused field must keep its default
        if name.endswith("_m") and name not in self._kept:
            return multiplied(value, self._size)
        if name in TIMES:
            return math.ceil(value * self._pace) if isinstance(value, int) else _rounded(value * self._pace)
        if name in ENDS:
            begun = next(time for key in ENDS[name] if (time := getattr(part, key, None)) is not None)
            lasts = value - begun
            return _rounded(begun * self._pace + (lasts if lasts <= self._brief else lasts * self._pace))
        return self._inner(value)

    def _inner(self, value: Any) -> Any:
        if isinstance(value, msgspec.Struct):
            return self.part(value)
        if isinstance(value, list):
            return [self._inner(each) for each in value]
        return {key: self._inner(each) for key, each in value.items()} if isinstance(value, dict) else value


def _rounded(value: float) -> float:
    return round(value, _DIGITS)


def multiplied(value: Any, factor: float) -> Any:
    """Multiply a number, or all numbers in lists and mappings."""
    if isinstance(value, Mapping):
        return {key: multiplied(each, factor) for key, each in value.items()}
    if isinstance(value, (list, tuple)):
        return type(value)(multiplied(each, factor) for each in value)
    return _rounded(value * factor)
