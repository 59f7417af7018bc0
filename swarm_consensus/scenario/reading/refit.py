"""Command-line overrides of a scenario: the number of robots, the duration, and ``--vehicle``, which scales it."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import combinations
from typing import Any, TypeVar

import msgspec

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.vehicle import pace
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import LARGEST, Pedestrian, Robot, Scenario, Vehicle
from swarm_consensus.scenario.basics import denoised, multiplied
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.checks.visits import clock_limit
from swarm_consensus.scenario.models import model_of, pace_of, scanners_of
from swarm_consensus.scenario.placement import separation, start_gap
from swarm_consensus.scenario.roster import names_of
from swarm_consensus.scenario.systems import systems_of
from swarm_consensus.scenario.world import stop_of
from swarm_consensus.utilities.plugins import guarded

_Part = TypeVar("_Part", bound=msgspec.Struct)

# Lengths that stay: noise and separation belong to the vehicle, and energy is scaled separately.
KEPT = {"position_std_m", "drift_std_m", "jump_m", "min_separation_m", "motion_j_m"}
KEPT |= {"gnss_error_m", "gnss_accuracy_m", "barometer_drift_m", "placement_error_m", "offset_m"}  # of `sortie`
UP = {"altitude_m", "height_m"}  # stay in a world without drones
TIMES = {
    "active_by_s",
    "apart_s",
    "at_s",
    "by_s",
    "chosen_after_s",
    "claim_back_s",
    "crash_s",
    "deaf_s",
    "disarmed_within_s",
    "due_s",
    "duration_s",
    "expires_s",
    "fenced_within_s",
    "flight_time_s",
    "from_s",
    "joins_s",
    "lease_s",
    "makespan_s",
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
SIZES = (1.0, 1.25, 1.5, 2.0, 2.5, 3.0, 4.0, 5.0, 6.0, 8.0, 10.0, 12.0, 15.0, 20.0, 25.0, 30.0, 40.0, 50.0, 100.0)
_NEARLY = 1.05  # factor of additional crowding that is accepted without scaling
_STEPS = 4  # the time factor grows in quarters
_LISTED = 3  # problems that are listed if no scale removes them


def grown(scenario: Scenario, size: float, pace: float, *, upwards: bool) -> Scenario:
    """Return a validated scenario with lengths times `size` and times times `pace` (at least 1).

    All lengths grow by one factor, which preserves every obstruction, range and line of sight. Event times and
    deadlines grow by another. The parameters of the radio, the log and the vehicles stay: a message takes as long in a
    large world.

    A fault that ends before a robot is marked as lost keeps its length. `upwards` also scales altitudes and heights.
    """
    growth = _Growth(size, pace, upwards, scenario.control.lost_after_s)
    larger = growth.part(scenario)
    battery = larger.battery
    if battery is not None:  # keep the state of charge the same at corresponding times
        battery = msgspec.structs.replace(
            battery, capacity_j=battery.capacity_j * pace, motion_j_m=denoised(battery.motion_j_m * pace / size)
        )
    included = scenario.included_map
    if included is not None and size != 1.0:  # only the outline of a scene grows
        included = msgspec.structs.replace(included, surfaces="", clear_height_m=None)
    larger = msgspec.structs.replace(larger, battery=battery, included_map=included)
    for system in systems_of(scenario):
        larger = guarded(f"system {system.name}", system.scaled)(larger, size, pace)
    return larger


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
            times = [denoised(first * self._pace + (time - first) * self._size) for time in part.times_s]
            path, start = multiplied(part.path_m, self._size), denoised(part.from_s * self._pace)
            return msgspec.structs.replace(part, path_m=path, from_s=start, times_s=times)
        changed = {name: self._field(part, name, getattr(part, name)) for name in part.__struct_fields__}
        return msgspec.structs.replace(part, **changed)

    def _field(self, part: msgspec.Struct, name: str, value: Any) -> Any:
        if value is None:
            return value
        if name.endswith("_m") and name not in self._kept:
            return multiplied(value, self._size)
        if name in TIMES:
            return math.ceil(value * self._pace) if isinstance(value, int) else denoised(value * self._pace)
        if name in ENDS:
            begun = next(time for key in ENDS[name] if (time := getattr(part, key, None)) is not None)
            lasts = value - begun
            return denoised(begun * self._pace + (lasts if lasts <= self._brief else lasts * self._pace))
        return self._inner(value)

    def _inner(self, value: Any) -> Any:
        if isinstance(value, msgspec.Struct):
            return self.part(value)
        if isinstance(value, list):
            return [self._inner(each) for each in value]
        return {key: self._inner(each) for key, each in value.items()} if isinstance(value, dict) else value


@dataclass(frozen=True, slots=True)
class Refit:
    """A world with another vehicle."""

    scenario: Scenario
    vehicle: str
    size: float  # factor of its lengths
    pace: float  # factor of its times

    def summary(self, duration: float) -> str:
        """Describe the scaling in one line; `duration` is in s."""
        if self.size > 1.0:
            return f"{self.size:g} times as large, for {duration:g} s: {self.vehicle} needs more space"
        if self.pace > 1.0:
            return f"same size, for {duration:g} s: {self.vehicle} needs more time"
        return f"same size: {self.vehicle} fits"


def with_vehicle(scenario: Scenario, vehicle: str, source: str = "") -> Refit:
    """Return the scenario with every robot of a vehicle's kind replaced by that vehicle.

    Lengths grow by the smallest round factor that covers the growth of separations and wall clearances, and at which
    all checks pass. Times grow with distance over speed. `source` is a file name for the messages. A world with a
    map or a terrain keeps its size.

    Raises `InputError` if the vehicle is unknown, no robot is of its kind, or no scale suits it.
    """
    known, prefix = sorted({*presets(), *scenario.vehicles}), source and f"{source}: "
    if vehicle not in known:
        names = f"{', '.join(known[:-1])} or {known[-1]}"
        raise InputError([f"{prefix}--vehicle is {vehicle!r}, must be {names}{nearest(vehicle.lower(), known)}"])
    asked = f"{prefix}--vehicle is {vehicle}"
    model = model_of(scenario, vehicle)
    before = [model_of(scenario, entry.vehicle) for entry in scenario.robots]
    if all(old.kind != model.kind for old in before):
        raise InputError([f"{asked}, a {model.kind}, but all robots of '{scenario.name}' are {before[0].kind}s"])
    robots = [
        _replaced(entry, old, vehicle, model) if old.kind == model.kind else entry
        for entry, old in zip(scenario.robots, before, strict=True)
    ]
    change = _Change(scenario, _with_scanners(scenario, _cruising(scenario, robots)), vehicle)
    if scenario.included_map is not None or scenario.terrain is not None:  # a real site keeps its size
        fitted = change.at(1.0)
        if problems := check(fitted.scenario):
            raise InputError(f"{asked}, but then {problem}" for problem in problems)
        return fitted
    unmended: list[str] | None = None
    for size in SIZES:
        if size * _NEARLY < change.crowding:
            continue
        fitted = change.at(size)
        problems = check(fitted.scenario)
        if not problems and scenario.origin is not None and size > 1.0:
            raise InputError(
                [f"{asked}, which needs a world {size:g} times as large, but origin ties it to a real site"]
            )
        if not problems:
            return fitted
        if unmended is None:  # a problem of the largest scale exists at every scale
            unmended = check(change.at(SIZES[-1]).scenario)
            if unmended:
                raise InputError(f"{asked}, but then {problem}" for problem in unmended[:_LISTED])
    most = f"must be at most {SIZES[-1]:g}"
    raise InputError([f"{asked}, for which the world would have to be {change.crowding:.0f} times as large, {most}"])


class _Change:
    """The additional space and time that another vehicle needs."""

    def __init__(self, before: Scenario, after: Scenario, vehicle: str) -> None:
        self._before, self._after, self._vehicle = before, after, vehicle
        entries = list(zip(before.robots, after.robots, strict=True))
        self._models = [(model_of(before, old.vehicle), model_of(after, new.vehicle)) for old, new in entries]
        self.crowding = self._crowding()

    def at(self, size: float) -> Refit:
        """Return the world scaled by `size`."""
        slower = self._slower(size)
        upwards = any(new.dims == 3 for _, new in self._models)
        larger = grown(self._after, size, slower, upwards=upwards)
        margin = max(larger.control.margin_m, self._clock_error(larger))
        apart = min(larger.control.apart_s, clock_limit(larger))
        control = msgspec.structs.replace(larger.control, margin_m=margin, apart_s=apart)
        return Refit(msgspec.structs.replace(larger, control=control), self._vehicle, size, slower)

    def _crowding(self) -> float:
        """Return the largest factor by which a separation or a wall clearance has grown."""
        pairs = zip(self._after.robots, self._models, strict=True)
        count = Counter(pair for entry, pair in pairs for _ in names_of(entry)[:2])
        meet = [pair for pair in count for _ in range(min(count[pair], 2))]
        apart = [separation(a, b) / separation(c, d) for (c, a), (d, b) in combinations(meet, 2)]
        return max([*apart, *(start_gap(new) / start_gap(old) for old, new in self._models)])

    def _slower(self, size: float) -> float:
        """Return the factor by which travel times grow."""
        rate, mission = self._after.control.rate_hz, self._after.mission
        longest = 1.0
        for was, entry, (old, new) in zip(self._before.robots, self._after.robots, self._models, strict=True):
            before, now = pace(old, was.speed_m_s or old.speed, rate), pace(new, entry.speed_m_s or new.speed, rate)
            if mission.agreed_speed is not None:
                now = min(now, before)  # the agreed speed depends on the cost per metre, not on the distance
            longest = max(longest, size * before / now)
        if mission.behaviour == "explore" and mission.sight_m is None:
            longest *= size  # the sensing range stays, so covering the area takes more passes
        return math.ceil(round(longest * _STEPS, 6)) / _STEPS

    def _clock_error(self, scenario: Scenario) -> float:
        """Return the smallest link margin, m, for clocks that differ by half a tick."""
        rate = scenario.control.rate_hz
        speeds = [
            pace(new, entry.speed_m_s or new.speed, rate)
            for entry, (_, new) in zip(scenario.robots, self._models, strict=True)
        ]
        return math.ceil(50.0 * max(speeds) / rate) / 100.0


def _cruising(scenario: Scenario, robots: list[Robot]) -> Scenario:
    """Replace the robots, keeping the ratio of the flock's cruise speed to its speed limit."""
    other, mission = msgspec.structs.replace(scenario, robots=robots), scenario.mission
    if mission.cruise_m_s is None:
        return other
    before, now = (min(pace_of(each, entry) for entry in each.robots) for each in (scenario, other))
    cruise = min(float(f"{mission.cruise_m_s / before * now:.4g}"), now)
    return msgspec.structs.replace(other, mission=msgspec.structs.replace(mission, cruise_m_s=cruise))


def _with_scanners(before: Scenario, after: Scenario) -> Scenario:
    """Move the scanners of each replaced vehicle onto the preset that replaces it, in proportion to the radius."""
    vehicles, robots = dict(after.vehicles), []
    for old, new in zip(before.robots, after.robots, strict=True):
        name, was, model = new.vehicle, model_of(before, old.vehicle), model_of(after, new.vehicle)
        if was.scanners and name not in after.vehicles:
            described, size = before.vehicles[old.vehicle], model.radius / was.radius
            scanners = [
                msgspec.structs.replace(each, position_m=multiplied(each.position_m, size))
                for each in scanners_of(described)
            ]
            name = f"{name}_as_{old.vehicle}"
            vehicles[name] = Vehicle(kind=described.kind, like=new.vehicle, scanner=tuple(scanners))
        robots.append(msgspec.structs.replace(new, vehicle=name))
    return msgspec.structs.replace(after, vehicles=vehicles, robots=robots)


def _replaced(entry: Robot, old: VehicleModel, vehicle: str, new: VehicleModel) -> Robot:
    """Replace an entry's vehicle, keeping the ratio of its speed limit to the vehicle's."""
    speed = None if entry.speed_m_s is None else min(float(f"{entry.speed_m_s / old.speed * new.speed:.4g}"), new.speed)
    return msgspec.structs.replace(entry, vehicle=vehicle, speed_m_s=speed)


def with_robots(scenario: Scenario, count: int) -> Scenario:
    """Return the scenario with `count` robots. Groups are scaled in proportion; single robots stay.

    Raises `InputError` if there is no group, the count is too small, or the result is invalid.
    """
    groups = [robot for robot in scenario.robots if robot.group is not None]
    singles = len(scenario.robots) - len(groups)
    if not groups:
        if count == singles:
            return scenario
        raise InputError([f"--robots is {count}, but this world names its {singles} robots one by one"])
    if count < singles + len(groups):
        raise InputError([f"--robots is {count}, must be at least {singles + len(groups)} in this world"])
    shares = iter(_shares([robot.count or 1 for robot in groups], count - singles))
    robots: list[Robot] = [
        robot if robot.group is None else msgspec.structs.replace(robot, count=next(shares))
        for robot in scenario.robots
    ]
    return _checked(msgspec.structs.replace(scenario, robots=robots), f"--robots {count}")


def with_duration(scenario: Scenario, duration: float) -> Scenario:
    """Return the scenario with another duration, or raise `InputError` if that is shorter than a tick or too long.

    Later deadlines move to the end. Later faults, partitions, orders, notices and formation shapes are dropped.
    """
    least = 1.0 / scenario.control.rate_hz
    if not least <= duration <= LARGEST:
        raise InputError([f"--duration is {duration:g}, must be between {least:g} and {LARGEST:.7g} seconds"])
    expect, radio = scenario.expect, scenario.radio
    times = {"by_s": expect.by_s, "active_by_s": expect.active_by_s, "chosen_after_s": expect.chosen_after_s}
    late = {field: float(duration) for field, time in times.items() if time is not None and time > duration}
    expect = msgspec.structs.replace(expect, **late)
    partitions = [partition for partition in radio.partitions if partition.from_s < duration]
    mission = scenario.mission
    shapes = [shape for shape in mission.shapes if shape.at_s < duration]
    return msgspec.structs.replace(
        scenario,
        duration_s=float(duration),
        mission=msgspec.structs.replace(mission, shapes=shapes),
        expect=expect,
        radio=msgspec.structs.replace(radio, partitions=partitions),
        faults=[fault for fault in scenario.faults if stop_of(fault) < duration],
        notices=[notice for notice in scenario.notices if notice.at_s < duration],
        commands=[command for command in scenario.commands if command.at_s < duration],
    )


def _shares(counts: Sequence[int], total: int) -> list[int]:
    """Split a total in proportion, each part at least one, by the largest remainder."""
    whole = sum(counts)
    shares = [total * count // whole for count in counts]
    by_remainder = sorted(range(len(counts)), key=lambda i: -(total * counts[i] % whole))
    for index in by_remainder[: total - sum(shares)]:
        shares[index] += 1
    while 0 in shares:
        shares[shares.index(max(shares))] -= 1
        shares[shares.index(0)] += 1
    return shares


def _checked(scenario: Scenario, source: str) -> Scenario:
    problems = check(scenario)
    if problems:
        raise InputError(f"{source}: {problem}" for problem in problems)
    return scenario
