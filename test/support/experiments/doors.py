"""Random doors, vehicles and scanners, and whether the check and the run agree on them.

See ``bench/campaigns/doors.py``.
"""

from __future__ import annotations

import cmath
import json
import math
import re
from dataclasses import dataclass, replace
from typing import Any

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.robot.presets import SCANNERS, presets
from swarm_consensus.run.api.simulation import Simulation
from swarm_consensus.scenario.checks.vehicles import consequences
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.reading.loading import parse

BAND = 0.02  # m
VEHICLES = ("turtlebot", "turtlebot", "jackal", "jackal", "outdoor_rover", "rover", "crazyflie", "copter_450")
PATIENCE = 10.0  # s, in addition to the way at half the top speed; a robot that should cross has three times as long


@dataclass(frozen=True)
class Door:
    """A wall along the y axis of a frame that is turned and shifted, with a door at its origin."""

    vehicle: dict[str, Any]
    spare: float  # m, by which the door is wider than `swarm check` requires
    known: bool = True
    has_opening: bool = False
    thickness: float = 0.1  # m
    jamb: float = 2.0  # m of wall between the door and the other opening
    aside: tuple[float, float] = (0.0, 0.0)  # m, y of the start and of the goal
    turn: complex = 1.0
    shift: complex = 0.0  # m

    @property
    def expected(self) -> str:
        return "door" if self.spare > 0.0 else "opening" if self.has_opening else "stayed"

    def needed(self) -> float:
        """Return the width that ``swarm check`` prints, m."""
        return self._printed(r"a passage must be (\S+) m wide")[0]

    def width(self) -> float:
        """Return the width of the door, m. What ``swarm check`` prints is rounded up by as much as 1 cm."""
        return self.needed() + self.spare - 0.01 * (self.spare < 0.0)

    def room(self) -> float:
        """Return the width in which ``swarm check`` says that the robot turns, m. It sets the size of the site."""
        return max([self.needed(), *self._printed(r"a circle of (\S+) m")])

    def _printed(self, pattern: str) -> list[float]:
        world = self.world(20.0, 40.0) | {"obstacles": []}
        return [float(each) for each in re.findall(pattern, " ".join(consequences(_parsed(world))))]

    def world(self, needed: float, width: float) -> dict[str, Any]:
        reach, half, top = needed + 0.8, 0.5 * width, 0.5 * width + self.jamb + (needed + 0.6) * self.has_opening
        spans = [(-half - needed - 1.0, -half), (half, half + self.jamb + 0.5 * (not self.has_opening))]
        east, south, north = reach + 1.5, -half - needed - 1.5, top + 1.0  # a scan without any return stops a robot
        outer = [(x, x + 0.2, south, north) for x in (-east, east)] + [
            (-east, east, y, y + 0.2) for y in (south, north)
        ]
        altitude = [1.5] * (self.vehicle["kind"] == "multirotor")
        start, goal = self._placed(0.5 * needed - reach + 0.2, self.aside[0]), self._placed(needed, self.aside[1])
        return {
            "file_version": 1,
            "name": "door",
            "bounds_m": self.box(-reach - 0.5, reach + 0.5, -half - needed - 0.5, top),
            "altitude_m": [0.5, 3.0],
            "radio": {"range_m": 100},
            "vehicles": {"mine": self.vehicle},
            "obstacles": [
                {"polygon_m": self.box(0.0, self.thickness, *span), "height_m": 50, "known": self.known}
                for span in spans
            ]
            + [{"polygon_m": self.box(*side), "height_m": 50, "known": False} for side in outer],
            "robots": [
                {
                    "name": "bot",
                    "vehicle": "mine",
                    "position_m": start + altitude,
                    "heading_rad": cmath.phase(self.turn),
                }
            ],
            "mission": {"behaviour": "go_to", "goal_m": goal},
            "duration_s": 120,
        }

    def _placed(self, x: float, y: float) -> list[float]:
        point = self.shift + self.turn * complex(x, y)
        return [point.real, point.imag]

    def box(self, west: float, east: float, south: float, north: float) -> list[list[float]]:
        return [self._placed(x, y) for x, y in ((west, south), (east, south), (east, north), (west, north))]


def _parsed(world: dict[str, Any]) -> Any:
    return parse(json.dumps(world), "door")


def is_accepted(world: dict[str, Any]) -> bool:
    """Return whether ``swarm check`` accepts that the robot is expected to arrive."""
    try:
        _parsed(world | {"expect": {"arrived_within_m": 0.3}})
    except InputError:
        return False
    return True


def drawn(seed: int) -> Door:
    rng = np.random.default_rng(seed)
    like = str(rng.choice(VEHICLES))
    model = presets()[like]
    vehicle: dict[str, Any] = {"kind": model.kind, "like": like, "radius_m": model.radius * rng.uniform(1.0, 1.3)}
    vehicle["speed_m_s"], vehicle["lag_s"] = min(model.speed, 1.0), max(model.lag, 0.05)
    if rng.random() < 0.5:
        vehicle["localisation_m"] = [float(rng.uniform(0.03, 0.08)), 0.0]
    if (scanner := _scanner(rng)) is not None:
        vehicle["scanner"] = scanner | {"position_m": [float(rng.uniform(-0.2, 0.5) * model.radius), 0.0]}
    return Door(
        vehicle,
        float(rng.choice([-1.0, 1.0]) * rng.uniform(BAND, 0.05 if rng.random() < 0.8 else 0.2)),
        scanner is None or rng.random() < 0.5,
        rng.random() < 0.5,
        thickness=float(rng.uniform(0.08, 0.4)),
        aside=(float(rng.uniform(-0.3, 0.3)), float(rng.uniform(-0.3, 0.3))),
        turn=cmath.rect(1.0, rng.uniform(-math.pi, math.pi)),
        shift=complex(*rng.uniform(-1.0, 1.0, 2)),
    )


def drawn_rectangle(seed: int) -> Door:
    """Return the door and the scanner of `drawn`, for a rectangular rover."""
    door, rng = drawn(seed), np.random.default_rng([seed, 1])
    width = rng.uniform(0.4, 0.8)
    vehicle = {key: value for key, value in door.vehicle.items() if key in ("scanner", "localisation_m")}
    vehicle |= {"kind": "rover", "footprint_m": [width * rng.uniform(1.0, 1.8), width]}
    return replace(door, vehicle=vehicle | {"speed_m_s": rng.uniform(0.6, 1.5)})


def _scanner(rng: np.random.Generator) -> dict[str, Any] | None:
    kind = rng.random()
    if kind < 0.15:
        return None
    if kind < 0.6:
        return {"like": str(rng.choice(list(SCANNERS)))}
    view = float(rng.choice([0.5, 1.0, 1.5, 2.0, 2.0, 2.0])) * math.pi
    return {
        "field_of_view_rad": view,
        "beams": round(view / math.radians(rng.choice([0.5, 1.0, 1.0, 2.0]))),
        "rate_hz": float(rng.choice([5.0, 10.0])),
        "error_m": float(rng.choice([0.05, 0.05, 0.08, 0.12])),
    }


def outcome(door: Door, seed: int = 0) -> str:
    """Return where the robot crosses the wall, "door" or "opening"; or else "stayed", or what went wrong."""
    needed, width = door.room(), door.width()
    world = door.world(needed, width)
    if door.known and not door.has_opening and is_accepted(world) != (door.spare > 0.0):
        return "check contradicts its width"
    with Simulation(world, seed=seed) as simulation:
        speed = model_of(simulation.scenario, "mine").speed
        way = 2.0 * needed + (door.jamb + 2.0 * needed) * (door.expected == "opening")
        limit, found = (PATIENCE + 2.0 * way / speed) * (1 if door.expected == "stayed" else 3), ""
        while simulation.state.time < limit:
            here = (complex(*simulation.step().positions[0, :2]) - door.shift) / door.turn
            if here.real < door.thickness:
                found = "door" if abs(here.imag) < 0.5 * width else "opening"
            elif here.real > door.thickness + 0.25 * needed:
                break
        else:
            found = "stayed"
        return "contact" if simulation.verdict().metrics["contacts"] else found
