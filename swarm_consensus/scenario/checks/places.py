"""Checks of the section ``places``."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property

import shapely

from swarm_consensus.motion.planning.passage import clearances, passages_of
from swarm_consensus.safety.corridor import HALF_WIDTH, ApproachCorridor
from swarm_consensus.safety.filter import uses_passages
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.rectangle.shape import Rectangle
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import NamedPlace, Scenario
from swarm_consensus.scenario.checks.fields import angle_problems, point_problems
from swarm_consensus.scenario.checks.paths import ObstacleIndex, SiteConfig, blocked, free_regions
from swarm_consensus.scenario.models import models_of
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.places import SLACK, corridor_of
from swarm_consensus.scenario.syntax.form import spell

MOST = 1000
LONGEST_NAME = 64
_ROOM = 0.05  # m around the entrance, in which a rover lines up


def form_problems(scenario: Scenario) -> Iterator[str]:
    if len(scenario.places) > MOST:
        yield f"places has {len(scenario.places)} entries, must have at most {MOST}"
        return
    yield from sure(_controller_problems, scenario)
    owners: dict[str, int] = {}
    for index, place in enumerate(scenario.places):
        yield from sure(_form_problems, place, index, owners)


def _controller_problems(scenario: Scenario) -> Iterator[str]:
    for index in [index for index, place in enumerate(scenario.places) if place.controller][:1]:
        if not scenario.external.takeover:
            yield f"places[{index}].controller is true, but no robot takes your commands; set external.takeover"


def name_problems(path: str, name: str) -> Iterator[str]:
    if not (0 < len(name) <= LONGEST_NAME and name.isprintable()) or {*name} & {",", ":"}:
        yield f"{path} is {spell(name)}, must be 1 to {LONGEST_NAME} printable characters without , and :"


def _form_problems(place: NamedPlace, index: int, owners: dict[str, int]) -> Iterator[str]:
    path, name = f"places[{index}]", place.name
    yield from name_problems(f"{path}.name", name)
    if owners.setdefault(name, index) != index:
        yield f"{path}.name is {spell(name)}, which places[{owners[name]}] already uses; rename one of them"
    yield from point_problems(f"{path}.at_m", place.at_m, spatial=True)
    if place.heading_rad is not None:
        yield from angle_problems(f"{path}.heading_rad", place.heading_rad)
    elif place.approach_m:
        yield f"{path}.approach_m is given, but heading_rad is missing: it is the direction of the approach"
    if place.controller and not place.approach_m:
        yield f"{path}.controller is true, but approach_m is missing: it is the stretch that your controller drives"


def site_problems(scenario: Scenario) -> Iterator[str]:
    """Report each place that no vehicle of the world can use, with the reason for the first."""
    if not scenario.places:
        return
    checks = [
        PlaceCheck(scenario, model, shapely.union_all(free_regions(scenario, model))) for model in models_of(scenario)
    ]
    for index, place in enumerate(scenario.places):
        for found in sure(lambda place: [[check.objection(place) for check in checks]], place):
            if all(found):
                yield f"places[{index}]{found[0]}"


class PlaceCheck:
    """Checks places for one vehicle, whose setpoint may be in the `free` space outside a corridor."""

    def __init__(self, scenario: Scenario, model: VehicleModel, free: shapely.Geometry) -> None:
        self._scenario = scenario
        self._model = model
        self._free = free
        shapely.prepare(free)

    @cached_property
    def _config(self) -> SiteConfig:
        return SiteConfig(self._scenario, self._model)

    @cached_property
    def _roomy(self) -> shapely.Geometry | None:
        """Where a rectangular rover can turn; None if the vehicle can turn wherever it fits."""
        is_rectangle = self._model.footprint is not None and uses_passages(self._config)
        return passages_of(self._config).roomy if is_rectangle else None

    def objection(self, place: NamedPlace) -> str:
        """Return why the vehicle cannot arrive at a place or leave it, as the end of its path and a sentence; or ''."""
        model, free = self._model, self._free
        (x, y, *z), corridor = place.at_m, corridor_of(place, model)
        if z and z[0] and model.dims == 2:
            return f".at_m is {place.at_m}, but a rover has no altitude; give [x, y], and a heading as heading_rad"
        if place.within_m and place.within_m < model.localisation[0] and not place.controller:
            error = f"the vehicle's localisation error of {model.localisation[0]:g} m"
            return f".within_m is {place.within_m:g}, must be at least {error}; raise it, or set controller: true"
        if why := next(blocked(self._scenario, (x, y), float("inf") if model.dims == 3 else 0.0), ""):
            return f".at_m is [{x:g}, {y:g}], {why}"
        if place.heading_rad is not None and (roomy := self._roomy) is not None:
            spot = shapely.Point(x, y)
            if corridor is None and not roomy.intersects(spot) and free.distance(spot) + _ROOM < roomy.distance(spot):
                return ".heading_rad is given, but the rover cannot turn there; remove it, or add approach_m"
            free = roomy
        if corridor is not None:
            return self._corridor_objection(corridor, free)
        return _clearance_objection(place, model, free)

    def _corridor_objection(self, corridor: ApproachCorridor, free: shapely.Geometry) -> str:
        model, entrance = self._model, corridor.point(-corridor.length)
        if not free.contains(shapely.Point(entrance).buffer(_ROOM + model.offset)):
            where = f"so the rover lines up at [{entrance[0]:.2f}, {entrance[1]:.2f}], which is too near a wall"
            return f".approach_m is {corridor.length:g}, {where}; change it, or check heading_rad"
        if self._roomy is not None:
            shape = Rectangle(model)
            ends = [shape.at(complex(*end), corridor.heading) for end in (entrance, (corridor.x, corridor.y))]
            needed = clearances(self._config).beside - shape.half_width
            gap = self._gap(shapely.union_all(ends).convex_hull, needed)
            sentence = f" or its approach leaves {gap:.2f} m between the rover's footprint and a wall"
            return f"{sentence}, must leave {needed:.2f} m; move it back" * (gap < needed)
        needed = model.radius + 0.1 * HALF_WIDTH + max([2.0 * each.error for each in model.scanners], default=0.0)
        gap = self._gap(shapely.LineString([entrance, (corridor.x, corridor.y)]), needed)
        if gap >= needed:
            return ""
        why = "its radius and the error of its scanner" if model.scanners else "its radius"
        found = f" or its approach is {gap:.2f} m from a wall"
        return f"{found}, must be {needed:.2f} m for the rover, by {why}; move it back"

    def _gap(self, shape: shapely.Geometry, needed: float) -> float:
        """Return the distance from a shape to the known walls and the geofence, m. It is exact up to `needed`."""
        fence = shapely.LinearRing(fence_corners(self._scenario.bounds_m))
        return float(shapely.distance([*ObstacleIndex(self._scenario).shapes_near(shape, needed), fence], shape).min())


def _clearance_objection(place: NamedPlace, model: VehicleModel, free: shapely.Geometry) -> str:
    x, y = place.at_m[:2]
    nearest = None if shapely.intersects_xy(free, x, y) else shapely.shortest_line(free, shapely.Point(x, y))
    if nearest is None or nearest.length <= (0.0 if place.within_m else SLACK):
        return ""
    (u, v), repair = nearest.coords[0], ", or give it heading_rad and approach_m" * (model.dims == 2)
    return f".at_m is [{x:g}, {y:g}], too near an obstacle or the geofence; move it to [{u:.2f}, {v:.2f}]{repair}"
