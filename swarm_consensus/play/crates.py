"""The obstacles that the user drops into a simulation."""

from __future__ import annotations

import math

import shapely

from swarm_consensus.errors import InputError
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario.placement import room
from swarm_consensus.scenario.world import is_present
from swarm_consensus.simulation.engine import Engine

SIDE, HEIGHT = 0.8, 0.6  # m, the least


class Crates:
    """Square obstacles that are not on the robots' map, large and high enough for every scanner in the world.

    Attributes
    ----------
    present : dict
        The corners of each, m, by its index in the scenario. It is replaced, never modified.
    """

    def __init__(self, engine: Engine) -> None:
        self._engine = engine
        self.present: dict[int, list[list[float]]] = {}
        models = [robot.model for robot in engine.robots]
        thinnest = [2.0 * scanner.thinnest for model in models for scanner in model.scanners]
        self._side = max(SIDE, *thinnest, *(2.0 * model.radius for model in models))
        ceiling = engine.scenario.altitude_m[1] + HEIGHT
        planes = [ceiling if model.dims == 3 else 2.0 * model.height for model in models if model.scanners]
        self._height = max([HEIGHT, *planes])

    def drop(self, x: float, y: float) -> str:
        """Put one down at a place, m, and return who cannot see it, as a sentence; or raise `InputError`."""
        engine, point, half = self._engine, shapely.Point(x, y), 0.5 * self._side
        if not shapely.Polygon(fence_corners(engine.scenario.bounds_m)).covers(point):
            raise InputError([f"{at(x, y)} is outside the geofence; click inside it"])
        solid = [each for each in engine.scenario.obstacles if is_present(each, engine.time) and not each.keep_out]
        if any(shapely.Polygon(each.polygon_m).covers(point) for each in solid):
            raise InputError([f"there is an obstacle at {at(x, y)} already; click on free ground"])
        corners = [[round(x + i * half, 2), round(y + j * half, 2)] for i, j in ((-1, -1), (1, -1), (1, 1), (-1, 1))]
        self._require_clearance(shapely.Polygon(corners))
        self.present = self.present | {engine.put_down(corners, self._height): corners}
        return self._warning()

    def remove(self, x: float, y: float) -> None:
        """Take away the one at or nearest to a place, m; or raise `InputError`."""
        away = {index: shapely.Polygon(each).distance(shapely.Point(x, y)) for index, each in self.present.items()}
        if min(away.values(), default=math.inf) > self._side:
            raise InputError([f"you have dropped no obstacle at {at(x, y)}; the world's own ones stay"])
        nearest = min(away, key=away.__getitem__)
        self._engine.take_away(nearest)
        self.present = {index: each for index, each in self.present.items() if index != nearest}

    def _require_clearance(self, crate: shapely.Polygon) -> None:
        """Refuse a place that a robot could reach before it has scanned it and stopped."""
        engine = self._engine
        for robot, (x, y, z), on in zip(engine.robots, engine.world.truth().position, engine.alive, strict=True):
            model = robot.model
            unseen = max((scanner.timeout for scanner in model.scanners), default=0.0)  # s, age of a usable scan
            needed = room(model) + (robot.speed * unseen + model.stopping(robot.speed) if on else 0.0)
            distance = math.hypot(crate.distance(shapely.Point(x, y)), max(z - self._height, 0.0))
            if distance < needed:
                found = f"the obstacle would be {distance:.1f} m from {robot.name}"
                raise InputError([f"{found}, which needs {needed:.1f} m to stop clear of it; click further away"])

    def _warning(self) -> str:
        floor = self._engine.scenario.altitude_m[0]
        blind = [robot for robot in self._engine.robots if not robot.model.scanners]
        low = [each.name for each in blind if each.model.dims == 2 or floor - each.model.radius < self._height]
        if low:
            who = "The robots have" if len(low) == len(self._engine.robots) else f"{listed(low)}:"
            return f"{who} no scanner and will not see it, so expect a contact."
        return "Rovers find it with their scanners; drones fly above it." if blind else "Scanners will find it."


def listed(names: list[str], most: int = 3) -> str:
    """Join names for a sentence, and count those beyond `most`."""
    return ", ".join(names[:most]) + (f" and {len(names) - most} more" if len(names) > most else "")


def at(x: float, y: float) -> str:
    """Format a place, m, without a negative zero."""
    return f"[{round(x, 1) + 0.0:.1f}, {round(y, 1) + 0.0:.1f}]"
