"""Checks of the section ``places``."""

from __future__ import annotations

from collections.abc import Iterator

import shapely

from swarm_consensus.motion.planning.passage import clearances, passages_of
from swarm_consensus.safety.corridor import HALF_WIDTH, ApproachCorridor
from swarm_consensus.safety.filter import uses_passages
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.rectangle.shape import Rectangle
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import NamedPlace, Scenario
from swarm_consensus.scenario.checks.fields import angle_problems, point_problems
from swarm_consensus.scenario.checks.paths import SiteConfig, blocked, free_regions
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
    spaces = {model: shapely.union_all(free_regions(scenario, model)) for model in models_of(scenario)}
    for index, place in enumerate(scenario.places):
        for found in sure(lambda place: [[objection(scenario, place, *each) for each in spaces.items()]], place):
            if all(found):
                yield f"places[{index}]{found[0]}"


def objection(scenario: Scenario, place: NamedPlace, model: VehicleModel, free: shapely.Geometry) -> str:
    """Return why a vehicle cannot arrive at a place or leave it, as the end of the place's path and a sentence; or ''.

    `free` is where its setpoint may be outside a corridor.
    """
    (x, y, *z), corridor = place.at_m, corridor_of(place, model)
    if z and z[0] and model.dims == 2:
        return f".at_m is {place.at_m}, but a rover has no altitude; give [x, y], and a heading as heading_rad"
    if place.within_m and place.within_m < model.localisation[0] and not place.controller:
        error = f"the vehicle's localisation error of {model.localisation[0]:g} m"
        return f".within_m is {place.within_m:g}, must be at least {error}; raise it, or set controller: true"
    if why := next(blocked(scenario, (x, y), float("inf") if model.dims == 3 else 0.0), ""):
        return f".at_m is [{x:g}, {y:g}], {why}"
    if model.footprint is not None and place.heading_rad is not None and uses_passages(SiteConfig(scenario, model)):
        roomy, spot = passages_of(SiteConfig(scenario, model)).roomy, shapely.Point(x, y)
        if corridor is None and free.distance(spot) + _ROOM < roomy.distance(spot):
            return ".heading_rad is given, but the rover cannot turn there; remove it, or add approach_m"
        free = roomy
    if corridor is not None:
        return _corridor_objection(scenario, corridor, model, free)
    return _clearance_objection(place, model, free)


def _clearance_objection(place: NamedPlace, model: VehicleModel, free: shapely.Geometry) -> str:
    x, y = place.at_m[:2]
    nearest = shapely.shortest_line(free, shapely.Point(x, y))
    if nearest is None or nearest.length <= (0.0 if place.within_m else SLACK):
        return ""
    (u, v), repair = nearest.coords[0], ", or give it heading_rad and approach_m" * (model.dims == 2)
    return f".at_m is [{x:g}, {y:g}], too near an obstacle or the geofence; move it to [{u:.2f}, {v:.2f}]{repair}"


def _corridor_objection(
    scenario: Scenario, corridor: ApproachCorridor, model: VehicleModel, free: shapely.Geometry
) -> str:
    entrance = corridor.point(-corridor.length)
    if not free.contains(shapely.Point(entrance).buffer(_ROOM + model.offset)):
        where = f"so the rover lines up at [{entrance[0]:.2f}, {entrance[1]:.2f}], which is too near a wall"
        return f".approach_m is {corridor.length:g}, {where}; change it, or check heading_rad"
    walls = [shapely.Polygon(each.polygon_m) for each in scenario.obstacles if each.known]
    walls.append(shapely.LinearRing(fence_corners(scenario.bounds_m)))
    if model.footprint is not None and uses_passages(config := SiteConfig(scenario, model)):
        shape = Rectangle(model)
        ends = [shape.at(complex(*end), corridor.heading) for end in (entrance, (corridor.x, corridor.y))]
        gap = float(shapely.distance(walls, shapely.union_all(ends).convex_hull).min())
        needed = clearances(config).beside - shape.half_width
        sentence = f" or its approach leaves {gap:.2f} m between the rover's footprint and a wall"
        return f"{sentence}, must leave {needed:.2f} m; move it back" * (gap < needed)
    gap = float(shapely.distance(walls, shapely.LineString([entrance, (corridor.x, corridor.y)])).min())
    needed = model.radius + 0.1 * HALF_WIDTH + max([2.0 * each.error for each in model.scanners], default=0.0)
    if gap >= needed:
        return ""
    why = "its radius and the error of its scanner" if model.scanners else "its radius"
    return f" or its approach is {gap:.2f} m from a wall, must be {needed:.2f} m for the rover, by {why}; move it back"
