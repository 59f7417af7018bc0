"""A rectangular rover in doors and aisles, judged by ground truth. See ``bench/campaigns/rectangles.py``.

Each site is drawn in its own frame, in which a wall at x = 0 has an opening about y = 0. The seed turns that frame, and
chooses the start, the goal and the wall's thickness. Points are complex numbers, m.
"""

from __future__ import annotations

import cmath
import math
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, NamedTuple

import numpy as np
import shapely
from shapely import affinity

from swarm_consensus.run.api.simulation import Simulation
from swarm_consensus.run.api.state import SwarmState

LENGTH, WIDTH = 0.89, 0.58
BLIND = {"kind": "rover", "footprint_m": [LENGTH, WIDTH], "speed_m_s": 1.2, "localisation_m": [0.03, 0.0]}
AMR = BLIND | {"scanner": {}}
FRONT = BLIND | {"scanner": {"like": "sick_tim", "position_m": [0.35, 0.0]}}  # it does not see behind itself
END_LIDARS = [  # of 180 degrees: a full turn together, but blind beside the body
    {"field_of_view_rad": 3.142, "beams": 180, "range_m": 8, "position_m": [x, 0.0], "heading_rad": heading}
    for x, heading in ((0.44, 0.0), (-0.44, 3.142))
]
DRIFT = {"drift_std_m": 0.01, "drift_s": 5.0}  # up to 3 cm, besides the default noise of 1 cm
LAYOUTS = ("door", "beside a wall", "from a corridor", "aisle", "dead end", "bend", "automatic door")
_DEPTH = 3.0  # m, of an aisle
_ARRIVED = 0.25  # m


class Passing(NamedTuple):
    time: float  # s until the last goal; infinite if a robot has not reached it
    gap: float  # m, the least between a footprint and a wall
    contacts: int  # by the verdict


@dataclass
class NarrowSite:
    layout: str
    seed: int = 0
    width: float = 0.9
    known: bool = True
    onward: float = 1.7  # m, the width behind a bend

    def __post_init__(self) -> None:
        rng, half = np.random.default_rng(self.seed), 0.5 * self.width
        self.turn = cmath.rect(1.0, rng.uniform(-math.pi, math.pi))
        self.heading = rng.uniform(-math.pi, math.pi)
        self.depth = depth = _DEPTH if self.layout in ("aisle", "dead end", "bend") else rng.uniform(0.1, 0.3)
        least = 0.5 if self.layout == "beside a wall" else -2.5
        self.start = complex(-rng.uniform(0.9, 3.0), rng.uniform(least, 2.5))
        self.route = [complex(depth + rng.uniform(1.0, 2.0), rng.uniform(least, 2.5))]
        self.boxes = [(0.0, half, depth, 4.2), (0.0, -4.2, depth, -half)]
        if self.layout == "beside a wall":
            self.boxes[1] = (-5.0, -4.2, depth + 5.0, -half)
        elif self.layout == "from a corridor":
            self.boxes.append((-1.8, -4.2, -1.6, 4.2))
            self.start = complex(-0.8, self.start.imag)
        elif self.layout == "bend":
            wide = self.onward
            self.boxes = [(0.0, half, 1.5, 4.2), (0.0, -4.2, 1.5 + wide, -half), (1.5 + wide, -4.2, 3.4, 2.0)]
            self.route = [5.0 + 3.0j]
        elif self.layout == "dead end":
            self.boxes.append((depth - 0.1, -half, depth, half))
            self.route = [complex(depth - 0.9), self.start]

    def placed(self, point: complex) -> list[float]:
        return [(self.turn * point).real, (self.turn * point).imag]

    def polygon(self, west: float, south: float, east: float, north: float) -> list[list[float]]:
        return [self.placed(complex(*each)) for each in ((west, south), (east, south), (east, north), (west, north))]

    def robot(self, name: str, start: complex) -> dict[str, Any]:
        place = {"position_m": self.placed(start), "heading_rad": self.heading}
        return {"name": name, "vehicle": "amr", "sensors": DRIFT} | place

    def world(self, vehicle: dict[str, Any] = AMR) -> dict[str, Any]:
        east = self.depth + 5.0
        outer = [(-5.2, -4.2, -5, 4.2), (east, -4.2, east + 0.2, 4.2), (-5, 4, east, 4.2), (-5, -4.2, east, -4)]
        world: dict[str, Any] = {
            "file_version": 1,
            "name": "narrow",
            "bounds_m": self.polygon(-5.1, -4.1, east + 0.1, 4.1),
            "radio": {"range_m": 100},
            "control": {"rate_hz": 10, "redundancy": 0},
            "vehicles": {"amr": vehicle},
            "obstacles": [{"polygon_m": self.polygon(*box), "known": self.known} for box in self.boxes]
            + [{"polygon_m": self.polygon(*box)} for box in outer],
            "robots": [self.robot("a", self.start)],
            "mission": {"behaviour": "go_to", "routes_m": {"a": [*map(self.placed, self.route)]}},
            "duration_s": 90,
        }
        if self.layout == "automatic door":
            leaf = self.polygon(0.0, -0.5 * self.width, self.depth, 0.5 * self.width)
            world |= {"zones": [{"name": "gate", "polygon_m": leaf, "door": True}], "agreement": {}}
        return world

    def traffic(self, count: int, vehicle: dict[str, Any] = AMR) -> dict[str, Any]:
        """Return a world in which up to four robots change sides, at 10 % packet loss."""
        east = self.depth + 3.5
        ends = [
            (-2 + 1j, east + 2.5j),
            (east - 1.5 - 1j, -3.5 - 2.5j),
            (-2 - 2j, east - 2.5j),
            (east + 1j, -3.5 + 2.5j),
        ]
        ways = dict(zip("abcd", ends[:count], strict=False))
        return self.world(vehicle) | {
            "radio": {"range_m": 100, "loss": 0.1},
            "robots": [self.robot(name, start) for name, (start, _) in ways.items()],
            "mission": {"behaviour": "go_to", "routes_m": {name: [self.placed(way[1])] for name, way in ways.items()}},
            "duration_s": 90 * count,
        }

    def restart(self, place: complex, heading: float, vehicle: dict[str, Any] = AMR) -> dict[str, Any]:
        """Return the world in which the robot is carried to a pose in the site's frame, and restarts there."""
        heading = math.remainder(heading + cmath.phase(self.turn), math.tau)
        fault = {"robot": "a", "crash_s": 0.1, "restart_s": 1.5, "position_m": self.placed(place)}
        return self.world(vehicle) | {"faults": [fault | {"heading_rad": heading}]}

    def joystick(self) -> Callable[[SwarmState], list[float]]:
        """Return a driver who heads for the opening, and in between spins, reverses and rams its sides."""
        rng = np.random.default_rng(self.seed)
        sticks = rng.choice([-2.0, -0.1, 0.0, 0.1, 2.0], (64, 2)).tolist()

        def command(state: SwarmState) -> list[float]:
            here, phase = complex(*state.positions[0, :2]) / self.turn, int(state.time / 2.0)
            forward, turn = sticks[phase % len(sticks)]
            if phase % 3 == 2:
                way = math.copysign(1.0, 0.5 * self.depth - here.real)
                aim = cmath.phase(self.turn) - way * math.atan2(here.imag, 0.4)
                forward, turn = 0.3 * way, 2.0 * math.remainder(aim - state.headings[0], math.tau)
            return [forward, 0.0, 0.0, turn]

        return command

    def hostile(self, vehicle: dict[str, Any] = AMR, duration: float = 30.0) -> dict[str, Any]:
        """Return the world for the `joystick`. The robot is put into the opening, and its node dies now and then."""
        world = self.restart(complex(0.5 * self.depth), 0.0, vehicle)
        crashes = np.arange(9.0, duration - 5.0, 11.0) + np.random.default_rng(self.seed).integers(20) / 10.0
        world["faults"] += [{"robot": "a", "crash_s": time, "restart_s": time + 2.0} for time in crashes.tolist()]
        return world | {"mission": {"behaviour": "external"}, "duration_s": duration}


def explores(site: NarrowSite, vehicle: dict[str, Any]) -> bool:
    """Return whether a robot that explores the site gets behind its wall."""
    world = site.world(vehicle) | {"mission": {"behaviour": "explore", "base": "b"}, "control": {}, "duration_s": 120}
    world["vehicles"]["base"] = {"kind": "rover", "like": "turtlebot"}
    world["robots"].append(site.robot("b", -4.4 - 3.4j) | {"vehicle": "base"})
    with Simulation(world, seed=site.seed) as simulation:
        while not simulation.done:
            if (complex(*simulation.step().positions[0, :2]) / site.turn).real > site.depth + 0.3:
                return not simulation.verdict().metrics["contacts"]
    return False


def driven(
    world: dict[str, Any],
    seed: int = 0,
    physics: Any = "kinematic",
    driver: Callable[[SwarmState], list[float]] | None = None,
) -> Passing:
    """Run a world until every robot has passed the points of its route, or to its end if there are no routes."""
    walls = shapely.union_all([shapely.Polygon(each["polygon_m"]) for each in world["obstacles"]])
    routes = {name: [*route] for name, route in world["mission"].get("routes_m", {}).items()}
    length, width = world["vehicles"]["amr"]["footprint_m"]
    body, gap, time = shapely.box(-0.5 * length, -0.5 * width, 0.5 * length, 0.5 * width), math.inf, math.inf
    with Simulation(world, seed=seed, physics=physics) as simulation:
        while not simulation.done and time == math.inf:
            state = simulation.step(commands=None if driver is None else [driver(simulation.state)])
            for name, (x, y, _), heading in zip(state.names, state.positions, state.headings, strict=True):
                cosine, sine = math.cos(heading), math.sin(heading)
                gap = min(gap, walls.distance(affinity.affine_transform(body, (cosine, -sine, sine, cosine, x, y))))
                route = routes.get(name, [])
                if route and math.dist(route[0], (x, y)) < _ARRIVED * len(route):
                    del route[0]
            time = state.time if routes and not any(routes.values()) else math.inf
        return Passing(time, gap, simulation.verdict().metrics["contacts"])
