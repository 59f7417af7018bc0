"""Checks of the section ``places``."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property

import shapely

from swarm_consensus.motion.planning.passage import clearances, passages_of
from swarm_consensus.rovers.site.places import SLACK, corridor_of
from swarm_consensus.safety.obstacles import decomposed
from swarm_consensus.safety.rules import uses_passages
from swarm_consensus.safety.rules.rovers.body.shape import BodyShape
from swarm_consensus.safety.rules.rovers.body.station import StationSurface, free_margin
from swarm_consensus.safety.rules.rovers.clearances import corridor_clearance
from swarm_consensus.safety.rules.rovers.corridor import SPEED
from swarm_consensus.safety.settings.corridor import ApproachCorridor
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import NamedPlace, Scenario
from swarm_consensus.scenario.checks.fields import angle_problems, point_problems
from swarm_consensus.scenario.checks.paths import SiteConfig, blocked, free_regions
from swarm_consensus.scenario.checks.site_names import name_problems
from swarm_consensus.scenario.models import models_of
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.syntax.form import spell

_LENGTHS = [round(0.05 * step, 2) for step in range(6, 101)]  # m, the values of `approach_m` that are suggested
_TOUCHING = 0.001  # m
_ROOM = 0.05  # m around the entrance, in which a rover lines up


def form_problems(scenario: Scenario) -> Iterator[str]:
    owners: dict[str, int] = {}
    for index, place in enumerate(scenario.places):
        yield from sure(_form_problems, place, index, owners)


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
    if place.backwards and not place.approach_m:
        yield f"{path}.backwards is true, but approach_m is missing: it is the stretch over which the rover reverses"
    if place.controller and not place.approach_m:
        yield f"{path}.controller is true, but approach_m is missing: it is the stretch that your controller drives"


def site_problems(scenario: Scenario) -> Iterator[str]:
    """Report each place that no vehicle of the world can use, with all reasons of the first."""
    if not scenario.places:
        return
    checks = [
        PlaceCheck(scenario, model, shapely.union_all(free_regions(scenario, model))) for model in models_of(scenario)
    ]
    for index, place in enumerate(scenario.places):
        for found in sure(lambda place: [[check.objections(place) for check in checks]], place):
            if all(found):
                yield from [f"places[{index}]{each}" for each in found[0]]


def station_notes(scenario: Scenario) -> Iterator[str]:
    """Name the first place that leaves a gap to its station, which a vehicle's errors may close."""
    for model in models_of(scenario):
        corridors = [corridor_of(place, model) for place in scenario.places]
        if not any(corridors):
            continue
        config = SiteConfig(scenario, model)
        site, shape = decomposed(config.obstacles, config.fence), BodyShape(model, uses_passages(config))
        for index, corridor in enumerate(corridors):
            station = None if corridor is None else StationSurface(corridor, model, shape, site)
            if station is not None and max(model.uncertainty, _TOUCHING) < station.gap < station.safe_gap:
                yield (
                    f"places[{index}] leaves {station.gap:.2f} m to its station, which a rover may touch at up to "
                    f"{SPEED:g} m/s within its position error; a gap of {station.safe_gap:.2f} m rules that out"
                )
                return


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

    def objections(self, place: NamedPlace) -> list[str]:
        """Return why the vehicle cannot arrive at a place or leave it, each as the end of its path and a sentence."""
        model, (x, y, *z), found = self._model, place.at_m, []
        if z and z[0] and model.dims == 2:
            found.append(
                f".at_m is {place.at_m}, but a rover has no altitude; give [x, y], and a heading as heading_rad"
            )
        if place.within_m and place.within_m < model.localisation[0] and not place.controller:
            error = f"the vehicle's localisation error of {model.localisation[0]:g} m"
            found.append(
                f".within_m is {place.within_m:g}, must be at least {error}; raise it, or set controller: true"
            )
        corridor = corridor_of(place, model)
        if why := next(blocked(self._scenario, (x, y), float("inf") if model.dims == 3 else 0.0), ""):
            found.append(f".at_m is [{x:g}, {y:g}], {why}")
        elif corridor is not None:
            found += [self._entrance_objection(corridor), *self._approach_objections(corridor)]
        else:
            found.append(self._stop_objection(place))
        return [each for each in found if each]

    def _stop_objection(self, place: NamedPlace) -> str:
        roomy, spot = None if place.heading_rad is None else self._roomy, shapely.Point(place.at_m[:2])
        if roomy is None:
            return _clearance_objection(place, self._model, self._free)
        if not roomy.intersects(spot) and self._free.distance(spot) + _ROOM < roomy.distance(spot):
            needed = f"which needs {clearances(self._config).turning:.2f} m from walls"
            return f".heading_rad is given, but the rover cannot turn there, {needed}; remove it, or add approach_m"
        return _clearance_objection(place, self._model, roomy)

    def _entrance_objection(self, corridor: ApproachCorridor) -> str:
        free, room = self._free if self._roomy is None else self._roomy, _ROOM + self._model.offset

        def has_room(length: float) -> bool:
            return bool(free.contains(shapely.Point(corridor.point(-length)).buffer(room)))

        if has_room(corridor.length):
            return ""
        (x, y), needed = corridor.point(-corridor.length), clearances(self._config).turning + room
        lengths = [each for each in _LENGTHS if has_room(each)]
        best = min(lengths, key=lambda each: abs(each - corridor.length), default=None)
        repair = "check heading_rad, or move the place" if best is None else f"set it to {best:g}, or check heading_rad"
        where = f"so the rover lines up at [{x:.2f}, {y:.2f}], which is too near a wall"
        return f".approach_m is {corridor.length:g}, {where}: it needs {needed:.2f} m to turn; {repair}"

    def _approach_objections(self, corridor: ApproachCorridor) -> Iterator[str]:
        """The body may touch the station's surface, and needs its usual margin from all other walls."""
        config, model, end = self._config, self._model, complex(corridor.x, corridor.y)
        site, body = decomposed(config.obstacles, config.fence), BodyShape(model, covers_scanners=False)
        shape = BodyShape(model, covers_scanners=uses_passages(config))
        station = StationSurface(corridor, model, shape, site)
        docked = body.at(end, corridor.docked_heading)
        way = docked.union(body.at(complex(*corridor.point(-corridor.length)), corridor.docked_heading)).convex_hull
        needed = shape.half_width - body.half_width + free_margin(model, shape)
        near: dict[int, list[shapely.Geometry]] = {}
        for piece in site.tree.query(way, "dwithin", needed).tolist():
            near.setdefault(site.sources[piece], []).append(site.pieces[piece])
        for source, pieces in sorted(near.items()):
            wall, name = shapely.union_all(pieces), self._name_of(source)
            if source not in station.sources:
                left = f"{way.distance(wall):.2f} m between the rover's body and {name}, which is not the station"
                yield f" or its approach leaves {left}, must leave {needed:.2f} m; move the place, or turn it"
            elif (depth := _depth(way, wall)) > 0.0:
                yield f" or its approach puts the rover's body {depth:.2f} m into {name}; move it back by as much"
        sight = corridor_clearance(config)
        line = shapely.LineString([corridor.point(-corridor.length), corridor.point(0.0)])
        gap = min([line.distance(site.pieces[each]) for each in site.tree.query(line, "dwithin", sight)], default=sight)
        if config.blocking and model.inner_radius - _TOUCHING <= gap < sight - _TOUCHING:
            why = "for the line of sight of its links (radio.walls: block)"
            yield f" or its approach is {gap:.2f} m from a wall, must be {sight:.2f} m {why}; move it back"

    def _name_of(self, source: int) -> str:
        known = [index for index, each in enumerate(self._scenario.obstacles) if each.known]
        return f"obstacles[{known[source]}]" if source < len(known) else "the geofence"


def _depth(body: shapely.Geometry, wall: shapely.Geometry) -> float:
    """Return by how much a convex body must shrink until it touches a wall at most, m, rounded up to a centimetre."""
    depth = 0.0
    while body.buffer(-depth - _TOUCHING).intersects(wall):
        depth += 0.01
    return depth


def _clearance_objection(place: NamedPlace, model: VehicleModel, free: shapely.Geometry) -> str:
    x, y = place.at_m[:2]
    nearest = None if shapely.intersects_xy(free, x, y) else shapely.shortest_line(free, shapely.Point(x, y))
    if nearest is None or nearest.length <= (0.0 if place.within_m else SLACK):
        return ""
    u, v = nearest.coords[0]
    repair = ", or give it heading_rad and approach_m" if model.dims == 2 else ""
    return f".at_m is [{x:g}, {y:g}], too near an obstacle or the geofence; move it to [{u:.2f}, {v:.2f}]{repair}"
