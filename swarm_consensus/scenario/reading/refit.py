"""The option ``--vehicle``: any world with another vehicle, scaled as that vehicle needs."""

from __future__ import annotations

import math
from collections import Counter
from dataclasses import dataclass
from itertools import combinations

import msgspec

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.vehicle import pace
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Robot, Scenario, Vehicle
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.models import model_of, pace_of, scanners_of
from swarm_consensus.scenario.placement import room, separation
from swarm_consensus.scenario.reading.growth import grown, multiplied
from swarm_consensus.scenario.roster import names_of

SIZES = (1.0, 1.25, 1.5, 2.0, 2.5, 3.0, 4.0, 5.0, 6.0, 8.0, 10.0, 12.0, 15.0, 20.0, 25.0, 30.0, 40.0, 50.0, 100.0)
_NEARLY = 1.05  # factor of additional crowding that is accepted without scaling
_STEPS = 4  # the time factor grows in quarters
_LISTED = 3  # problems that are listed if no scale removes them


@dataclass(frozen=True, slots=True)
class Refit:
    """A world with another vehicle."""

    scenario: Scenario
    vehicle: str
    size: float  # factor of its lengths
    pace: float  # factor of its times

    def words(self, duration: float) -> str:
        """Describe the scaling in one line; `duration` is in s."""
        if self.size > 1.0:
            return f"{self.size:g} times as large, for {duration:g} s: {self.vehicle} needs more space"
        if self.pace > 1.0:
            return f"same size, for {duration:g} s: {self.vehicle} needs more time"
        return f"same size: {self.vehicle} fits"


def with_vehicle(scenario: Scenario, vehicle: str, source: str = "") -> Refit:
    """Return the scenario with every robot of a vehicle's kind replaced by that vehicle.

    Lengths grow by the smallest round factor that covers the growth of separations and wall clearances, and at which
    all checks pass. Times grow with distance over speed. `source` is a file name for the messages.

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
        least = self._clock_error(larger)
        if larger.control.margin_m < least:
            larger = msgspec.structs.replace(larger, control=msgspec.structs.replace(larger.control, margin_m=least))
        return Refit(larger, self._vehicle, size, slower)

    def _crowding(self) -> float:
        """Return the largest factor by which a separation or a wall clearance has grown."""
        pairs = zip(self._after.robots, self._models, strict=True)
        count = Counter(pair for entry, pair in pairs for _ in names_of(entry)[:2])
        meet = [pair for pair in count for _ in range(min(count[pair], 2))]
        apart = [separation(a, b) / separation(c, d) for (c, a), (d, b) in combinations(meet, 2)]
        return max([*apart, *(room(new) / room(old) for old, new in self._models)])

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
