"""Small worlds without faults, in which robots keep passing each other at close range."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from random import Random
from typing import Any, NamedTuple

from campaign.draft import rectangle
from swarm_consensus.robot.presets import presets

FLEETS = (  # the vehicles to draw from, the first of which is always there, and their position error bound, m
    (("jackal", "turtlebot", "rover"), 0.0),
    (("jackal",), 0.0),
    (("rover", "multirotor"), 0.0),
    (("jackal",), 2.5),
    (("copter_450", "jackal"), 0.0),
    (("copter_450", "copter_450", "jackal"), 2.5),
)
_WEIGHTS = (3, 3, 1, 3, 2, 1)  # a simulated autopilot takes several times as long as a rover
_ALTITUDES_M = (4.0, 8.0)  # far enough apart for one drone to pass above another
RATE = 10
_TIMEOUTS = ({"max_age_s": 1.0, "lost_after_s": 5.0}, *[{"max_age_s": 0.5, "lost_after_s": 2.5}] * 3)  # short runs


class Pause(NamedTuple):
    """A rectangle stands, and turns within the next seconds."""

    time: float  # s
    position: complex  # m
    heading: float  # rad
    footprint: tuple[float, float]  # m


class Approach(NamedTuple):
    """A robot drives into or out of a station, or is about to leave it."""

    time: float  # s
    robot: int
    position: complex  # m
    heading: float  # rad
    speed: float  # m/s
    gear: float  # 1 if it drives forwards, -1 if it reverses
    others: list[complex]  # m, the positions of all other robots


@dataclass
class Crossing:
    world: dict[str, Any]
    unit: float  # m, the largest minimum separation
    fragile: list[str]  # drones without an autopilot, which would fall without their node
    begins: float  # s, by which all robots are under way
    is_tethered: bool  # the robots pull at their links, so the critical moments are those of the greatest distance
    seed: int = 0  # of its simulation
    pauses: list[Pause] = field(default_factory=list)  # of the run without faults
    approaches: list[Approach] = field(default_factory=list)  # of that run
    joystick_from: float = math.inf  # s
    sticks: list[tuple[float, float]] = field(default_factory=list)  # m/s and rad/s, for one second each
    lasts_until: float = 0.0  # s, at least

    @property
    def names(self) -> list[str]:
        return [each["name"] for each in self.world["robots"]]

    @property
    def lost_after(self) -> float:
        return self.world["control"]["lost_after_s"]

    @property
    def starts_anywhere(self) -> bool:
        return self.world["control"].get("starts") == "anywhere"


def draw_crossing(rng: Random) -> Crossing:
    """Robots start on a circle. They shuttle through its middle, but the second may stop on the way of the first."""
    (kinds, error), *_ = rng.choices(FLEETS, _WEIGHTS)
    vehicles = [kinds[0], *[rng.choice(kinds) for _ in range(rng.choice([2] * 6 + [3, 3, 4]))]]
    unit = 2.0 * (max(presets()[each].radius + presets()[each].reach for each in vehicles) + error)
    radius = unit * rng.uniform(1.7, 2.2) + 2.0
    robots, routes = [], {}
    for index, vehicle in enumerate(vehicles):
        name, angle = f"r{index}", math.tau * (index + rng.uniform(-0.1, 0.1)) / len(vehicles)
        altitude = [rng.choice(_ALTITUDES_M)] if presets()[vehicle].dims == 3 else []
        start, stops = _polar(radius, angle), index == 1 and rng.random() < 0.5
        end = _polar(-radius, angle + rng.uniform(-0.2, 0.2))
        if stops:
            end = [round(0.5 * (a + b), 2) for a, b in zip(*[place[:2] for place in routes["r0"]], strict=True)]
        sensors = {"sensors": {"drift_std_m": round(0.3 * error, 2)}} if error and not altitude else {}
        robots.append({"name": name, "vehicle": f"my_{vehicle}", "position_m": start + altitude} | sensors)
        routes[name] = [end + altitude] if stops else [end + altitude, start + altitude]
    world = {
        "file_version": 1,
        "name": "contacts",
        "bounds_m": rectangle(0.0, 0.0, radius + 1.5 * unit, radius + 1.5 * unit)[::2],
        "altitude_m": [1.0, 11.0],
        "vehicles": {f"my_{each}": vehicle_like(each, error) for each in vehicles},
        "robots": robots,
        "radio": {"range_m": round(6.0 * radius + 20.0), "loss": rng.choice([0.0, 0.05, 0.3])},
        "control": {"rate_hz": RATE, "margin_m": 0.3, "land_after_s": 6} | rng.choice(_TIMEOUTS),
        "mission": {"behaviour": "go_to", "routes_m": routes, "repeat": True},
    }
    has_autopilot = "copter_450" in vehicles
    if has_autopilot:
        world["sortie"] = {"boot_s": 1} | ({"gnss_error_m": [0.4 * error, 0.9 * error]} if error else {})
    _add_site(rng, world, unit, radius)
    is_tethered = not (has_autopilot or error) and rng.random() < 0.2
    if is_tethered:
        _tether(world, unit, radius)
    fragile = [each["name"] for each in robots if each["vehicle"] == "my_multirotor"]
    return Crossing(world, unit, fragile, 14.0 if has_autopilot else 3.0, is_tethered)


def _add_site(rng: Random, world: dict[str, Any], unit: float, radius: float) -> None:
    """Draw the start-up protocol, a parking area on the first robot's way, and a wall."""
    if rng.random() < 0.6:
        world["control"]["starts"] = "anywhere"
        if rng.random() < 0.5:
            far, near = world["mission"]["routes_m"]["r0"]
            x, y = [0.8 * a + 0.2 * b for a, b in zip(far[:2], near[:2], strict=True)]
            world["parking_m"] = [rectangle(x, y, 0.2 * unit, 0.2 * unit)]
    if rng.random() < 0.5:
        wall = rectangle(0.0, radius + 1.2 * unit, radius, 0.2 * unit)
        world["obstacles"] = [{"polygon_m": wall, "height_m": 2.0, "fly_over": False}]


def _tether(world: dict[str, Any], unit: float, radius: float) -> None:
    """Send all robots outwards instead, farther than a short radio range lets them go."""
    world["radio"]["range_m"] = round(2.0 * radius + unit, 1)
    world["bounds_m"] = rectangle(0.0, 0.0, 4.0 * radius, 4.0 * radius)[::2]
    world.pop("obstacles", None)
    for robot in world["robots"]:
        x, y, *altitude = robot["position_m"]
        world["mission"]["routes_m"][robot["name"]] = [[3.0 * x, 3.0 * y, *altitude], robot["position_m"]]


def _polar(radius: float, angle: float) -> list[float]:
    return [round(radius * math.cos(angle), 2), round(radius * math.sin(angle), 2)]


def vehicle_like(preset: str, error: float) -> dict[str, Any]:
    model = presets()[preset]
    fastest = round(0.59 * model.tracking * RATE, 2)  # a setpoint moves at most 0.6 tracking_m per tick
    bounds = {"localisation_m": [error, 0.7 if model.dims == 3 else 0.0]} if error else {}
    return {"kind": model.kind, "like": preset, "speed_m_s": min(model.speed, fastest)} | bounds
