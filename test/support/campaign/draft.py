"""A world under construction: its site, its robots, and the random draws that features share."""

from __future__ import annotations

import cmath
import math
from collections import defaultdict
from collections.abc import Sequence
from random import Random
from typing import Any, TypeVar

from swarm_consensus.robot.presets import presets

CALM_S = 24.0  # all faults have ended by then
PATIENCE_S = 70.0  # after that, for work to resume
SURVEY = "field"  # the name of that task
_Item = TypeVar("_Item")


class UnsuitableDrawError(Exception):
    """The draws so far leave no room for a feature, so the world must be drawn again."""


def pick(rng: Random, candidates: Sequence[_Item]) -> _Item:
    if not candidates:
        raise UnsuitableDrawError
    return rng.choice(candidates)


def between(rng: Random, low: float, high: float) -> float:
    return round(rng.uniform(low, high), 2)


def interval(rng: Random) -> tuple[float, float]:
    """Draw the start and end of a fault, s. The lengths lie on both sides of each timeout."""
    begin = between(rng, 1.0, CALM_S - 6.0)
    length = rng.choice([0.3, 1.5, 3.0, 5.5, 8.0, 14.0]) * rng.uniform(0.8, 1.2)
    return begin, round(min(begin + length, CALM_S), 2)


def rectangle(x: float, y: float, half_x: float, half_y: float) -> list[list[float]]:
    return [[round(x + a * half_x, 2), round(y + b * half_y, 2)] for a, b in ((-1, -1), (1, -1), (1, 1), (-1, 1))]


def turned(part: Any, angle: float) -> Any:
    """Rotate all points and directions of a world about its origin."""
    if isinstance(part, dict):
        rotated = {key: value if key == "vehicles" else turned(value, angle) for key, value in part.items()}
        angles = sorted(part.keys() & {"direction_rad", "heading_rad"})
        return rotated | {key: math.remainder(part[key] + angle, math.tau) for key in angles}
    if isinstance(part, list) and part and isinstance(part[0], float):
        point = complex(*part) * cmath.rect(1.0, angle)
        return [round(point.real, 3), round(point.imag, 3)]
    return [turned(each, angle) for each in part] if isinstance(part, list) else part


class Site:
    """A rectangle around the origin, whose size follows from the number and size of the vehicles.

    On a divided site, a strip along the north-south axis stays free for zones, a wall or a ridge. The robots start west
    of it, and the first of any further places lies east of it.
    """

    def __init__(self, rng: Random, vehicles: Sequence[str], is_divided: bool) -> None:
        widest = max(presets()[each].radius + presets()[each].reach for each in vehicles)
        self.unit = 2.0 * widest + 0.15  # m, a little more than the largest minimum separation
        self.strip = 1.2 * self.unit if is_divided else 0.0  # m, to each side of the axis
        self.half_x = round(self.unit * (rng.uniform(3.0, 4.5) + 0.25 * len(vehicles)) + 0.5 * self.strip, 2)
        self.half_y = round(0.7 * self.half_x, 2)
        self.ceiling = round(1.0 + 3.0 * self.unit, 2)
        self._kept_free: list[list[float]] = []

    def starts(self, rng: Random, count: int) -> list[list[float]]:
        reach = self.half_x - self.unit
        western = (-reach, -self.strip if self.strip else 0.1 * reach)
        return self._spaced(rng, count, western, western)

    def places(self, rng: Random, count: int) -> list[list[float]]:
        """Draw places that robots can occupy at once, and keep them free."""
        reach = self.half_x - self.unit
        return self._spaced(rng, count, (self.strip or -reach, reach), (-reach, reach))

    def _spaced(
        self, rng: Random, count: int, first_x: tuple[float, float], other_x: tuple[float, float]
    ) -> list[list[float]]:
        found: list[list[float]] = []
        reach_y = self.half_y - self.unit
        for _ in range(50 * count):
            place = [between(rng, *(other_x if found else first_x)), between(rng, -reach_y, reach_y)]
            if abs(place[0]) < self.strip:
                continue
            if all(math.dist(place, other) >= 1.3 * self.unit for other in found):
                found.append(place)
            if len(found) == count:
                self._kept_free += found
                return found
        raise UnsuitableDrawError

    def free_area(self, rng: Random, half_x: float, half_y: float, inset: float = 0.0) -> list[float]:
        """Draw the centre of a rectangle that is clear of all places so far, at least `inset` inside the site, m."""
        reach_x, reach_y = self.half_x - inset, self.half_y - inset
        centres = [[between(rng, -reach_x, reach_x), between(rng, -reach_y, reach_y)] for _ in range(40)]
        clear_x, clear_y = half_x + 0.9 * self.unit, half_y + 0.9 * self.unit
        free = [
            [x, y]
            for x, y in centres
            if not self.strip or abs(x) > self.strip + half_x
            if all(abs(x - east) > clear_x or abs(y - north) > clear_y for east, north in self._kept_free)
        ]
        return pick(rng, free)

    def keep_free(self, place: list[float]) -> None:
        self._kept_free.append(place)


class Draft:
    """The content of a world file, which each feature extends in turn."""

    def __init__(self, rng: Random, features: frozenset[str], vehicles: Sequence[str], is_divided: bool) -> None:
        self.features = features
        self.site = Site(rng, vehicles, is_divided)
        self.names = [f"r{index}" for index in range(len(vehicles))]
        self.models = {name: presets()[each] for name, each in zip(self.names, vehicles, strict=True)}
        self.drones = [name for name in self.names if self.models[name].dims == 3]
        self.workers = list(self.names)  # neither the base nor a relay
        self.starts = dict(zip(self.names, self.site.starts(rng, len(vehicles)), strict=True))
        self.interventions: set[str] = set()  # faults that no world file can express
        self._off: dict[str, list[tuple[float, float]]] = defaultdict(list)
        self.robots = {
            name: {"name": name, "vehicle": f"my_{each}", "position_m": self.at_altitude(rng, name, self.starts[name])}
            for name, each in zip(self.names, vehicles, strict=True)
        }
        rate = rng.choice([10] * 9 + [20])
        self.world: dict[str, Any] = {
            "file_version": 1,
            "name": "mixed",
            "bounds_m": rectangle(0.0, 0.0, self.site.half_x, self.site.half_y)[::2],
            "altitude_m": [0.5, self.site.ceiling],
            "vehicles": {f"my_{each}": _vehicle(each, rate) for each in vehicles},
            "robots": list(self.robots.values()),
            "radio": {"range_m": round(3.0 * self.site.half_x, 1)},
            "control": {"rate_hz": rate, "margin_m": 0.15},
            "expect": {},
            "duration_s": CALM_S + PATIENCE_S,
        }

    def set(self, section: str, **keys: Any) -> None:
        self.world.setdefault(section, {}).update(keys)

    def append(self, section: str, **keys: Any) -> None:
        self.world.setdefault(section, []).append(keys)

    def at_altitude(self, rng: Random, robot: str, place: list[float]) -> list[float]:
        """Return a copy of a place, with a random altitude if the robot flies."""
        margin = 0.7 * self.site.unit
        lowest = 1.1 if "terrain" in self.features else 0.5  # over terrain, the product asks for more room
        altitude = between(rng, lowest + margin, self.site.ceiling - margin)
        return [*place, altitude] if robot in self.drones else list(place)

    def require_working_rover(self) -> None:
        """The first worker has the first goal, and is never retired."""
        if self.workers[0] in self.drones:
            raise UnsuitableDrawError

    def allow_stranded_load(self) -> None:
        """A robot stops for good, and may carry the only delivery's load."""
        if "tasks" in self.world:
            self.set("expect", tasks_done=len(self.world["tasks"]) - 1)

    def switch_off(self, rng: Random, begin: float, end: float, among: Sequence[str] = ()) -> str:
        """Choose a robot that can be without power in this interval, s. A drone without an autopilot would fall."""
        candidates = [
            name
            for name in among or self.names
            if name not in self.drones or ("sortie" in self.features and self.models[name].trails)
            if all(end + 0.5 < first or last + 0.5 < begin for first, last in self._off[name])
        ]
        robot = pick(rng, candidates)
        self._off[robot].append((begin, end))
        return robot


def _vehicle(preset: str, rate: int) -> dict[str, Any]:
    model = presets()[preset]
    fastest = round(0.59 * model.tracking * rate, 2)  # a setpoint moves at most 0.6 tracking_m per tick
    return {"kind": model.kind, "like": preset, "speed_m_s": min(model.speed, fastest)}
