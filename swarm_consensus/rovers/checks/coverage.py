"""Warnings of doors, stations and chargers that a robot could not use because of the access points' coverage."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

import numpy as np
import shapely

from swarm_consensus.network.access_points import AccessPoints
from swarm_consensus.rovers.site.places import corridor_of
from swarm_consensus.rovers.site.teammates import movers
from swarm_consensus.safety.rules.rovers.zones import zone_clearance
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.access_points import are_covered
from swarm_consensus.scenario.checks.paths import free_regions
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.syntax.form import spell
from swarm_consensus.utilities.arrays import Array, length

_BEFORE: Final = 0.5  # m from where the shield would stop it, at which a robot waits for a zone or gives it up
_ALONG: Final = (0.5, 0.1, 0.3, 0.7, 0.9)  # shares of a side of a zone, at which it is examined
_GRID: Final = 60  # points along each axis of the site
_OUT: Final = "out of reach of radio.access_points_m"


def coverage_warnings(
    scenario: Scenario, access_points: AccessPoints, stops: Mapping[str, Sequence[float]]
) -> Iterator[str]:
    """Examine the site for its largest vehicle. `stops` has the places that robots must visit, m, by their keys."""
    models = [model_of(scenario, entry.vehicle) for entry in movers(scenario) or scenario.robots]
    model, control = max(models, key=zone_clearance), scenario.control
    drives_on = control.separation == "scanner"
    yield from _zone_warnings(scenario, access_points, model, drives_on)
    yield from _entrance_warnings(scenario, access_points, model, drives_on or bool(control.apart_s))
    if drives_on:
        yield from _depth_warnings(scenario, access_points, stops, max(each.speed for each in models))


def _zone_warnings(
    scenario: Scenario, access_points: AccessPoints, model: VehicleModel, drives_on: bool
) -> Iterator[str]:
    """A robot obtains a lease on one side of a zone, and gives it up on another."""
    gated = [(index, zone) for index, zone in enumerate(scenario.zones) if zone.capacity or zone.door]
    free = shapely.union_all(free_regions(scenario, model)) if gated else shapely.Polygon()
    for index, zone in gated:
        polygon, path = shapely.Polygon(zone.polygon_m), f"zones[{index}] ({spell(zone.name)})"
        sides = _sides(polygon.buffer(zone_clearance(model) + _BEFORE), polygon, free)
        dead = [side[0] for side in sides if not are_covered(access_points, side.tolist()).any()]
        if not dead:
            continue
        if not drives_on:
            outcome = "a robot that comes or leaves that way stops there"
        elif len(dead) == len(sides):
            outcome = "so is every other side, and no robot can ask for the zone there"
        else:
            outcome = "no robot can ask for the zone there, and one that leaves that way keeps it until it is back"
        yield f"{path} has a side at {_spelled(dead[0])}, {_OUT}: {outcome}; add an access point"


def _sides(around: shapely.Geometry, zone: shapely.Polygon, free: shapely.Geometry) -> list[Array]:
    """Return points on each stretch of the outline `around` a zone from which a robot can enter it, (k, 2) m."""
    parts = [part for part in shapely.get_parts(around.intersection(free)) if part.intersects(zone)]
    outline = shapely.line_merge(shapely.union_all(parts).buffer(0.01).intersection(around.boundary))
    lines = [line for line in shapely.get_parts(outline) if line.length]
    return [shapely.get_coordinates(shapely.line_interpolate_point(line, _ALONG, normalized=True)) for line in lines]


def _entrance_warnings(
    scenario: Scenario, access_points: AccessPoints, model: VehicleModel, drives_on: bool
) -> Iterator[str]:
    """A robot lines up in front of a station. In front of a charger it also renews its permit."""
    chargers = {dock.place for dock in scenario.docks}
    for index, place in enumerate(scenario.places):
        corridor = corridor_of(place, model)
        if corridor is None or (drives_on and place.name not in chargers):
            continue
        entrance = corridor.point(-corridor.length)
        if are_covered(access_points, [place.at_m, entrance]).tolist() == [True, False]:
            yield (
                f"places[{index}] ({spell(place.name)}) is entered from {_spelled(entrance)}, {_OUT}: robots need "
                "radio contact there; add an access point"
            )


def _depth_warnings(
    scenario: Scenario, access_points: AccessPoints, stops: Mapping[str, Sequence[float]], speed: float
) -> Iterator[str]:
    """A robot turns back after a third of ``unheard_s``. The straight line at full `speed`, m/s, is the least way."""
    is_covered = are_covered(access_points, [*stops.values()])
    dead = {path: point for (path, point), has in zip(stops.items(), is_covered, strict=True) if not has}
    if not dead:
        return
    corners = np.array(scenario.bounds_m)[:, :2]
    low, high = corners.min(axis=0), corners.max(axis=0)
    grid = np.stack(np.meshgrid(*np.linspace(low, high, _GRID).T), axis=-1).reshape(-1, 2)
    covered = np.vstack(
        (grid[are_covered(access_points, grid.tolist())], [e[:2] for e in scenario.radio.access_points_m])
    )
    unheard, cell = scenario.control.unheard_s, math.dist(low, high) / (_GRID - 1)
    for path, point in dead.items():
        depth = float(length(covered - point[:2]).min()) - cell
        if depth / speed > unheard / 3.0:
            yield (
                f"{path} is at {_spelled(point)}, at least {depth / speed:.0f} s {_OUT}, but robots turn back after a "
                f"third of control.unheard_s, {unheard:g}; raise that, or add an access point"
            )


def _spelled(point: Sequence[float] | Array) -> str:
    return f"[{round(point[0], 1):g}, {round(point[1], 1):g}]"
