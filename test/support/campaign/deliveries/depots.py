"""Draws a small depot: three or four rovers, two stations against walls, open places, orders, and faults."""

from __future__ import annotations

import math
from random import Random
from typing import Any

from campaign.draft import between, rectangle
from swarm_consensus.robot.presets import presets

CALM_S = 40.0  # all faults have ended by then
_VEHICLES = ("rover", "jackal", "jackal")
_HALF_X, _HALF_Y = 4.0, 3.5  # m


def draw_depot(seed: int) -> dict[str, Any]:
    rng = Random(f"{seed} depot")
    preset = rng.choice(_VEHICLES)
    names = [f"r{index}" for index in range(rng.choice([3, 3, 3, 4]))]
    starts = [[-_HALF_X + 0.9, round(1.6 * (index - 1.5), 2)] for index in range(len(names))]
    stations = [_station(rng, "north", 1.0), _station(rng, "south", -1.0)]
    shelves = [{"name": f"shelf_{side}", "at_m": [between(rng, 2.2, 3.0), 0.9 * side]} for side in (-1, 1)]
    shelves[0] |= {"heading_rad": between(rng, -3.1, 3.1), "within_m": 0.05}
    bays = [{"name": f"bay_{index}", "at_m": start, "parking": True} for index, start in enumerate(starts)]
    world = {
        "file_version": 1,
        "name": "depot",
        "bounds_m": [[-_HALF_X, -_HALF_Y], [_HALF_X, _HALF_Y]],
        "obstacles": [_conveyor(each, presets()[preset].radius) for each in stations],
        "places": stations + shelves + bays * (rng.random() < 0.5),
        "vehicles": {
            "cart": {"kind": "rover", "like": preset, "speed_m_s": min(0.59 * presets()[preset].tracking * 10, 0.85)}
        },
        "robots": [{"name": name, "vehicle": "cart", "position_m": at} for name, at in zip(names, starts, strict=True)],
        "radio": {"range_m": 30, "loss": rng.choice([0.0, 0.1, 0.2])},
        "control": {"rate_hz": 10, "starts": rng.choice(["file", "anywhere"])},
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [_order(rng, index, [each["name"] for each in stations + shelves]) for index in range(3)],
        "duration_s": CALM_S + 200.0,
    }
    if rng.random() < 0.25:
        world |= {"security": {"seal": "group"}, "operators": [{"name": "ada", "role": "administrator"}]}
    return world | {"faults": _faults(rng, names, world["control"]["starts"] == "anywhere")}


def _station(rng: Random, name: str, side: float) -> dict[str, Any]:
    at, heading = [between(rng, -1.0, 1.0), side * (_HALF_Y - 1.1)], round(side * math.pi / 2, 4)
    return {"name": name, "at_m": at, "heading_rad": heading, "within_m": 0.03, "approach_m": between(rng, 0.5, 0.8)}


def _conveyor(station: dict[str, Any], radius: float) -> dict[str, Any]:
    """Return an obstacle 5 cm in front of a docked rover."""
    x, y = station["at_m"]
    return {"polygon_m": rectangle(x, y + math.copysign(radius + 0.35, y), 0.6, 0.3)}


def _order(rng: Random, index: int, places: list[str]) -> dict[str, Any]:
    actions = rng.choice([("load", "unload"), ("pick", "drop"), ("Load", "Unload")])
    stops = [{"place": place, "action": action} for place, action in zip(rng.sample(places, 2), actions, strict=True)]
    return {"name": f"order_{index}", "at_s": between(rng, 0.0, 12.0) * (index > 0), "stops": stops}


def _faults(rng: Random, names: list[str], starts_anywhere: bool) -> list[dict[str, Any]]:
    """Return a restart, which may come with a blank disk if the robot can then start where it is."""
    if rng.random() < 0.4:
        return []
    begin = between(rng, 8.0, CALM_S - 8.0)
    fault = {"robot": rng.choice(names), "crash_s": begin, "restart_s": round(begin + rng.uniform(0.5, 7.0), 2)}
    return [fault | ({"new_computer": True} if rng.random() < 0.3 and starts_anywhere else {})]
