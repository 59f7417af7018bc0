"""Draws a small site: two rooms with a door between them, stations, chargers, an aisle, the radio, and a plan."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from itertools import permutations
from random import Random
from typing import Any

from campaign.cases import Case
from campaign.draft import between, rectangle, turned
from campaign.judge import with_guarantees
from campaign.sites.plan import GATEWAY, Plan, PowerCut
from campaign.sites.script import SiteScript
from swarm_consensus.errors import InputError
from swarm_consensus.rovers.checks.dead_spots import dead_spot_warnings

_ATTEMPTS = 200
_LONGEST_S = 900.0
_LIDAR = {"beams": 180, "range_m": 5, "rate_hz": 5, "thinnest_m": 0.2}


@dataclass(frozen=True)
class _Vehicle:
    keys: dict[str, Any]
    nose: float  # m from its centre to its front
    door: float  # m, the narrowest that is drawn
    half: tuple[float, float]  # m, of the smallest site


_RECTANGLE = {"footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "localisation_m": [0.03, 0.0]}
_JACKAL = {"like": "jackal", "speed_m_s": 0.85}
_VEHICLES = {
    "small": _Vehicle({"radius_m": 0.25, "speed_m_s": 1.0, "localisation_m": [0.03, 0.0]}, 0.25, 1.3, (5.5, 3.8)),
    "jackal": _Vehicle(_JACKAL, 0.334, 1.3, (5.5, 3.8)),
    "rectangle": _Vehicle(_RECTANGLE, 0.445, 1.3, (6.5, 4.6)),
    "jackal with lidar": _Vehicle(_JACKAL | {"localisation_m": [0.03, 0.0], "scanner": _LIDAR}, 0.334, 1.5, (6.0, 4.0)),
    "rectangle with lidar": _Vehicle(_RECTANGLE | {"scanner": _LIDAR}, 0.445, 1.5, (6.5, 4.6)),
}
_KINDS = ("small", "jackal with lidar", "rectangle", "jackal", "rectangle with lidar", "small", "jackal")  # by seed


def site_case(seed: int, tell: Callable[[str], None] | None = None) -> Case:
    """Return a site that `swarm check` accepts without a warning about its coverage."""
    refusal = ""
    for attempt in range(_ATTEMPTS):
        case = _drawn(seed, attempt, tell)
        try:
            refusal = next(dead_spot_warnings(case.scenario), "")
        except InputError as error:
            refusal = str(error)
        if not refusal:
            return case
    raise AssertionError(f"seed {seed} finds no site; last refusal: {refusal}")


def _drawn(seed: int, attempt: int, tell: Callable[[str], None] | None) -> Case:
    rng, vehicle = Random(f"{seed} {attempt} site"), _VEHICLES[_KINDS[seed % len(_KINDS)]]
    has_lidar = "scanner" in vehicle.keys
    names = [f"r{index}" for index in range(3 if has_lidar else rng.choice([3, 3, 4]))]
    floor = _Floor(rng, vehicle, len(names))
    has_computer = rng.random() < (0.75 if has_lidar else 0.5)
    separation = {"separation": "scanner", "unheard_s": rng.choice([60, 90])} if has_lidar else {}
    world = {
        "file_version": 1,
        "name": "site",
        "bounds_m": rectangle(0.0, 0.0, floor.x, floor.y),
        "obstacles": [{"polygon_m": each} for each in floor.walls],
        "places": floor.stations + floor.chargers + floor.bays * (rng.random() < 0.7),
        "zones": floor.zones,
        "doors": [{"zone": "door", "opens_s": rng.choice([1.0, 3.0])}],
        "docks": [each | {"reach_m": 0.6, "power_w": 1000} for each in floor.docks],
        "battery": _battery(rng, names),
        "vehicles": {"cart": {"kind": "rover", **vehicle.keys}},
        "robots": [
            {"name": name, "vehicle": "cart", "position_m": bay["at_m"], "heading_rad": between(rng, -3.1, 3.1)}
            for name, bay in zip(names, floor.bays, strict=True)
        ],
        "radio": {"loss": rng.choice([0.0, 0.05, 0.15])} | floor.coverage(has_dead_spot=has_lidar),
        "control": {"rate_hz": 10, "starts": rng.choice(["file", "anywhere"]), **separation},
        "mission": {"behaviour": "tasks"},
        "agreement": {"permits": {}} | ({"computers": ["server"]} if has_computer else {}),
        "security": {"seal": "none"},
        "operators": [{"name": GATEWAY, "role": "administrator"}],
        "duration_s": _LONGEST_S,
    }
    plan = _plan(rng, len(names))
    world = turned(world, rng.choice([0.0, between(rng, -3.1, 3.1)])) | {"faults": plan.computer_faults(world)}
    routes = [(a["name"], b["name"]) for a, b in permutations(floor.stations, 2) if a["at_m"][0] * b["at_m"][0] < 0.0]
    script = partial(SiteScript, plan=plan, routes=routes, tell=tell)
    return Case(with_guarantees(world), seed, attempt=attempt, script=script)


class _Floor:
    """The wall between the rooms is at x = 0. Each room has two berths at its end, and one at each side."""

    def __init__(self, rng: Random, vehicle: _Vehicle, robots: int) -> None:
        self._rng = rng
        self._vehicle = vehicle
        x, y = self.x, self.y = [each + between(rng, 0.0, 1.0) for each in vehicle.half]
        self.walls = [rectangle(side * (x + 0.1), 0.0, 0.1, y + 0.2) for side in (-1, 1)]
        self.walls += [rectangle(0.0, side * (y + 0.1), x, 0.1) for side in (-1, 1)]
        self.zones: list[dict[str, Any]] = []
        self._divide()
        ends = [[(side * x, e * y * between(rng, 0.3, 0.45), side, 0) for e in (-1, 1)] for side in (-1, 1)]
        sides = [(side * x * between(rng, 0.48, 0.56), e * y, 0, e) for side in (-1, 1) for e in (-1, 1)]
        self._remote = rng.choice([-1, 1])  # the side whose end may be a dead spot
        remote, near = [rng.sample(each, 2) for each in ends[:: -self._remote]]
        rng.shuffle(sides)
        berths = [remote[0], near[0], remote[1]][: rng.choice([2, 2, 3])]
        self.stations = [self._station(f"station_{index}", *berth) for index, berth in enumerate(berths)]
        chargers = 1 if robots > 3 else rng.choice([1, 2, 2])
        self.chargers: list[dict[str, Any]] = []  # the places of those with an approach
        self.docks = [self._dock(f"charger_{index}", *sides.pop()) for index in range(chargers)]
        self.bays = [
            {"name": f"bay_{index}", "at_m": self._berth("", *berth, gap=0.75)["at_m"], "parking": True}
            for index, berth in enumerate([*sides, near[1]][:robots])
        ]

    def _divide(self) -> None:
        """The aisle is a second passage through the wall, or else a strip of a room."""
        rng, least = self._rng, self._vehicle.door
        kind = rng.choice(["wide", "slow", "single", "one way", "strip"])
        side = rng.choice([-1, 1])
        gaps = [(side * between(rng, 0.0 if kind == "strip" else 1.3, 1.9), 0.5 * (least + between(rng, 0.0, 0.4)))]
        self.zones.append({"name": "door", "polygon_m": rectangle(0.0, gaps[0][0], 0.1, gaps[0][1]), "door": True})
        if kind == "strip":
            aisle = rectangle(rng.choice([-1, 1]) * 0.55 * self.x, between(rng, -0.5, 0.5), 0.4, 0.5)
        else:
            half = 0.5 * least + (between(rng, 0.4, 0.7) if kind in ("wide", "slow") else between(rng, 0.0, 0.2))
            gaps.append((-side * (self.y - half - between(rng, 0.3, 0.8)), half))
            aisle = rectangle(0.0, gaps[1][0], 0.4, half)
        rules = {
            "single": {"capacity": 1},
            "one way": {"direction_rad": rng.choice([0.0, 3.1416])},
            "slow": {"speed_m_s": 0.5},
        }
        self.zones.append({"name": "aisle", "polygon_m": aisle, **rules.get(kind, {})})
        ends = [-self.y, *sorted(at + sign * half for at, half in gaps for sign in (-1, 1)), self.y]
        spans = zip(ends[::2], ends[1::2], strict=True)
        self.walls += [rectangle(0.0, 0.5 * (low + high), 0.1, 0.5 * (high - low)) for low, high in spans]

    def _station(self, name: str, x: float, y: float, east: int, north: int) -> dict[str, Any]:
        """Return a pose at a conveyor, or a plain place."""
        if self._rng.random() < 0.3:
            return {"name": name, "at_m": self._berth(name, x, y, east, north, gap=0.75)["at_m"]}
        self.walls.append(rectangle(x - 0.15 * east, y, 0.15, 0.4))
        return self._berth(name, x - 0.3 * east, y, east, north, gap=0.2)

    def _dock(self, name: str, x: float, y: float, east: int, north: int) -> dict[str, Any]:
        """Return a charger at a wall, or a pad on the floor."""
        if self._rng.random() < 0.3:
            gap = between(self._rng, 0.9, 1.8)
            return {"name": name, "position_m": self._berth(name, x, y, east, north, gap)["at_m"]}
        self.chargers.append(self._berth(name, x, y, east, north, gap=0.25))
        return {"name": name, "place": name}

    def _berth(self, name: str, x: float, y: float, east: int, north: int, gap: float) -> dict[str, Any]:
        """Return a pose that faces a point of a wall in a direction."""
        back = self._vehicle.nose + gap
        at = [round(x - back * east, 3), round(y - back * north, 3)]
        return {"name": name, "at_m": at, "heading_rad": math.atan2(north, east), "within_m": 0.05, "approach_m": 0.8}

    def coverage(self, has_dead_spot: bool) -> dict[str, Any]:
        """A dead spot contains the stations at the remote end."""
        if not has_dead_spot:
            return {"range_m": 30, "access_points_m": [[0.5, 0.0]]}
        edge = self._remote * (self.x - between(self._rng, 1.6, 2.6))  # of the coverage, on the middle line
        points = [[x, side * 0.6 * self.y] for x in (edge - 3.0 * self._remote, 0.0) for side in (-1, 1)]
        points += [[-0.6 * self._remote * self.x, side * 0.5 * self.y] for side in (-1, 1)]
        return {"range_m": 3.2, "access_points_m": [[round(x, 2), round(y, 2)] for x, y in points]}


def _battery(rng: Random, names: list[str]) -> dict[str, Any]:
    """A battery lasts for 200 to 300 m, or at rest for 35 to 70 minutes. Some robots begin near their reserve."""
    capacity = between(rng, 10_000.0, 15_000.0)
    starts = [between(rng, 0.2, 0.4), between(rng, 0.25, 0.6), *[between(rng, 0.4, 1.0) for _ in names[2:]]]
    return {
        "capacity_j": capacity,
        "idle_w": round(capacity / rng.uniform(2100.0, 4200.0), 2),
        "motion_j_m": 50,
        "charge_w": rng.choice([500, 1000]),
        "start": dict(zip(rng.sample(names, len(names)), starts, strict=True)),
    }


def _plan(rng: Random, robots: int) -> Plan:
    failing, other = rng.sample(range(robots), 2)
    closure, cut = between(rng, 3.0, 30.0), between(rng, 10.0, 70.0)
    kind = rng.choice(["robot", "mains", "all"])
    return Plan(
        order_every_s=between(rng, 4.0, 20.0),
        jam_s=rng.choice([0.0, between(rng, 0.0, 30.0)]),
        aisle="aisle",
        closed_s=(closure, closure + between(rng, 10.0, 40.0)),
        power_cuts=(PowerCut(kind, cut, math.inf if kind == "robot" else cut + between(rng, 2.0, 20.0), other),),
        failing=failing,
        failure_s=between(rng, 8.0, 60.0),
        retires=rng.random() < 0.5,
        reaction_s=between(rng, 2.0, 10.0),
        due_s=rng.choice([(), (30, 90, 300)]),
    )
