"""Small buildings without faults, in which rectangles and discs share a narrow door and a station.

A wall at x = 0 has the door. The station is the eastern end of a conveyor that stands at the western wall.
"""

from __future__ import annotations

import math
from random import Random
from typing import Any

from experiments.conveyors import LIDARS, WAYS
from experiments.rectangles import DRIFT, END_LIDARS

from campaign.contacts.crossings import RATE, Crossing
from campaign.draft import between, rectangle

_HALF_X, _HALF_Y = 6.5, 3.5  # m
_FACE = -5.7  # m, x of the conveyor's end
_ROUNDS = 3
PLACED_S = 10.0  # for which a robot stands after its admission, if scanners keep the robots apart
_SCANNING = {"kind": "rover", "localisation_m": [0.03, 0.0], "scanner": {"range_m": 8}}
VEHICLES = {
    "amr": _SCANNING | {"footprint_m": [0.89, 0.58], "speed_m_s": 1.2},
    "long": _SCANNING | {"footprint_m": [1.2, 0.6], "speed_m_s": 1.0},
    "lidars": _SCANNING | {"footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "scanner": LIDARS},
    "ends": _SCANNING | {"footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "scanner": END_LIDARS},
    "low": _SCANNING | {"like": "jackal", "speed_m_s": 0.85},
    "tall": _SCANNING | {"radius_m": 0.45, "speed_m_s": 1.0, "height_m": 0.38},
}
_FLEETS = {  # with their weights; two real lidars take several times as long
    ("amr",): 4,
    ("long",): 2,
    ("lidars",): 1,
    ("amr", "low"): 2,
    ("long", "low"): 1,
    ("tall", "low"): 3,
    ("amr", "tall"): 1,
    ("low", "ends"): 1,
}
_DOORS_M = {"amr": 1.0, "long": 1.05, "lidars": 1.0, "ends": 1.0, "low": 1.15, "tall": 1.4}  # the narrowest drawn
_STARTS_M = ([-3.8, -0.4], [1.6, 0.3], [4.4, -2.0])


def draw_hall(rng: Random) -> Crossing:
    """The first robot begins at the station. The others come through the door to it, and all go back and forth."""
    (kinds,) = rng.choices([*_FLEETS], [*_FLEETS.values()])
    vehicles = [*rng.sample(kinds, len(kinds)), kinds[0], kinds[-1]][: rng.choice([2, 2, 2, 3])]
    robots = [
        {"name": f"r{index}", "vehicle": vehicle, "position_m": start, "heading_rad": between(rng, -3.1, 3.1)}
        | ({"sensors": DRIFT} if rng.random() < 0.5 else {})
        for index, (vehicle, start) in enumerate(zip(vehicles, _STARTS_M, strict=False))
    ]
    door = max(_DOORS_M[each] for each in vehicles) + rng.choice([0.0, 0.1, 0.4])
    world = {
        "file_version": 1,
        "name": "contacts",
        "bounds_m": [[-_HALF_X, -_HALF_Y], [_HALF_X, _HALF_Y]],
        "vehicles": {each: VEHICLES[each] for each in kinds},
        "robots": robots,
        "obstacles": [{"polygon_m": each} for each in _walls(door)],
        "places": [_station(rng, vehicles)],
        "radio": {"range_m": 30, "loss": rng.choice([0.0, 0.05, 0.2])},
        "control": {"rate_hz": RATE, "redundancy": 0, "max_age_s": 0.5, "lost_after_s": 2.5, "absent_after_s": 3},
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [_round_trips(rng, index) for index in range(len(robots))],
    }
    _add_rules(rng, world, door)
    is_late = world["control"].get("separation") == "scanner" and "starts" in world["control"]
    return Crossing(world, unit=1.8, fragile=[], begins=4.0 + PLACED_S * is_late, is_tethered=False)


def size_of(vehicle: str) -> list[float]:
    """Return the length and the width, m."""
    return VEHICLES[vehicle].get("footprint_m") or [2.0 * {"low": 0.334, "tall": 0.45}[vehicle]] * 2


def gap_at_station(world: dict[str, Any]) -> float:
    """Return the distance between the conveyor and the largest robot that has docked, m."""
    (station,) = world["places"]
    is_alongside = abs(math.cos(station["heading_rad"])) < 0.5
    half = 0.5 * max(size_of(each["vehicle"])[is_alongside] for each in world["robots"])
    return round(station["at_m"][0] - _FACE - half, 2)


def _walls(door: float) -> list[list[list[float]]]:
    """Return the conveyor, both sides of the door, and the outer walls."""
    side = 0.5 * (_HALF_Y - 0.5 * door)
    return [
        rectangle(0.5 * (_FACE - _HALF_X), 0.0, 0.5 * (_FACE + _HALF_X), 0.4),
        *[rectangle(0.0, sign * (_HALF_Y - side), 0.1, side) for sign in (-1, 1)],
        *[rectangle(sign * (_HALF_X + 0.1), 0.0, 0.1, _HALF_Y) for sign in (-1, 1)],
        *[rectangle(0.0, sign * (_HALF_Y + 0.1), _HALF_X, 0.1) for sign in (-1, 1)],
    ]


def _station(rng: Random, vehicles: list[str]) -> dict[str, Any]:
    """The largest vehicle has the gap. Without one, it touches the conveyor on purpose."""
    way, gap = rng.choice(WAYS), rng.choice([0.0, 0.07, 0.07, 0.15])
    half = 0.5 * max(size_of(each)[way == "alongside"] for each in vehicles)
    pose = {"at_m": [round(_FACE + half + gap, 3), 0.0], "heading_rad": round(math.pi, 4), "approach_m": 0.7}
    if way == "backwards":
        pose |= {"heading_rad": 0.0, "backwards": True}
    elif way == "alongside":
        pose |= {"heading_rad": round(0.5 * math.pi, 4), "approach_m": 1.7}
    return {"name": "station", "within_m": 0.05} | pose


def _round_trips(rng: Random, index: int) -> dict[str, Any]:
    away = {"at_m": [between(rng, 1.8, 4.0), (-2.0, 2.0, 0.0)[index]], "stay_s": 1}
    stops = [{"place": "station", "stay_s": 2}, away] * _ROUNDS
    return {"name": f"trips_{index}", "robots": [f"r{index}"], "stops": stops}


def _add_rules(rng: Random, world: dict[str, Any], door: float) -> None:
    """Draw the start-up protocol, dead spots, zones and people."""
    if rng.random() < 0.6:
        world["control"]["starts"] = "anywhere"
    if rng.random() < 0.4 and "ends" not in world["vehicles"]:  # the far corners of the eastern room have no coverage
        world["control"]["separation"] = "scanner"
        world["radio"] |= {"range_m": 4, "access_points_m": [[-3.5, 0.0], [0.0, 0.0]]}
    zones = []
    if rng.random() < 0.5:
        slow = rectangle(rng.choice([-4.0, 2.5]), 0.0, 1.5, 2.5)
        zones.append({"name": "slow", "polygon_m": slow, "speed_m_s": rng.choice([0.3, 0.5])})
    if rng.random() < 0.2:
        zones.append({"name": "door", "polygon_m": rectangle(0.0, 0.0, 0.1, 0.5 * door), "door": True})
    world["zones"] = zones
    if rng.random() < 0.25:
        x = rng.choice([-1, 1]) * between(rng, 1.5, 3.5)
        walk = {"path_m": [[x, -3.1], [x + between(rng, -0.5, 0.5), 3.1]], "from_s": between(rng, 2.0, 14.0)}
        world |= {"people": {}, "pedestrians": [walk | {"speed_m_s": between(rng, 0.5, 1.6)}]}
