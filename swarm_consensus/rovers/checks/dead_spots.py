"""Checks of ``radio.access_points_m`` and ``control.separation``, and warnings of work that the radio holds back."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import replace
from operator import itemgetter

import numpy as np
import shapely

from swarm_consensus.rovers.checks.coverage import coverage_warnings
from swarm_consensus.rovers.site.teammates import movers, teammates_of
from swarm_consensus.safety.rules.rovers.teammates.floor import NOISE
from swarm_consensus.safety.rules.rovers.teammates.hiding_places import HidingPlaces
from swarm_consensus.safety.rules.scans.view import ScanView
from swarm_consensus.safety.scan import ScanError, cleaned
from swarm_consensus.safety.settings.teammates import VISIBLE, TeammateModel, shape_of
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.access_points import access_points_of, are_covered, radios_at
from swarm_consensus.scenario.checks.fields import point_problems
from swarm_consensus.scenario.checks.robots import LIKELY
from swarm_consensus.scenario.models import blank_scan, model_of, scanners_of
from swarm_consensus.scenario.roster import names_of

MOST_SHAPES = 4  # each costs one pass over a scan
_LEAST_GAP = 0.5  # m to the nearest hiding place in open space, below which a robot would only creep
_SAMPLED = 200  # stops
_SCANNER = "control.separation is scanner, but"


def access_point_problems(scenario: Scenario) -> Iterator[str]:
    points = scenario.radio.access_points_m
    for index, point in enumerate(points):
        yield from point_problems(f"radio.access_points_m[{index}]", point, spatial=True)
    if scenario.control.redundancy > 1 and (points or scenario.control.separation == "scanner"):
        key = "radio.access_points_m" if points else "control.separation: scanner"
        yield f"control.redundancy is {scenario.control.redundancy}, but robots keep no links with {key}; remove one"


def separation_problems(scenario: Scenario) -> Iterator[str]:
    """Report a fleet whose scanners cannot keep it apart."""
    if scenario.control.separation != "scanner":
        return
    if scenario.control.apart_s:
        yield f"{_SCANNER} control.apart_s is given: such rovers need no territories; use control.unheard_s instead"
    problems = [*_equipment_problems(scenario)] or [*_sight_problems(scenario)]
    yield from [f"{_SCANNER} {problem}" for problem in problems]


def _equipment_problems(scenario: Scenario) -> Iterator[str]:
    for index, entry in enumerate(scenario.robots):
        model, path = model_of(scenario, entry.vehicle), f"robots[{index}].vehicle is '{entry.vehicle}'"
        if model.dims == 3:
            yield f"{path}, a drone, which leaves the scan plane; use separation: radio, with control.apart_s"
        elif not model.scanners and entry in movers(scenario):
            yield f"{path}, which has no scanner; give it one, or use separation: radio"
        elif (near := max([0.0, *[e.min_range + math.hypot(*e.position) for e in model.scanners]])) > model.radius:
            yield (
                f"{path}, whose scanner is blind up to {near:.2f} m from its centre, beyond its radius of "
                f"{model.radius:.2f} m; mount the scanner further in, or use one with a shorter min_range_m"
            )


def _sight_problems(scenario: Scenario) -> Iterator[str]:
    fleet = teammates_of(scenario, with_added=True)
    assert fleet is not None
    if fleet != teammates_of(scenario):
        yield (
            "an added robot is of another size, faster or slower to stop than the running robots assume; remove "
            "added: true, and restart all robots with the new file"
        )
    if len(fleet.shapes) > MOST_SHAPES:
        yield f"the vehicles have {len(fleet.shapes)} sizes, must have at most {MOST_SHAPES}"
        return
    models = {entry.vehicle: model_of(scenario, entry.vehicle) for entry in movers(scenario)}
    for name, model in models.items():
        other = max(models, key=lambda each: abs(models[each].height - model.height))
        if shape_of(replace(model, footprint=None), [*models.values()]).solid < VISIBLE * model.radius:
            yield (
                f"the scanner of a {other}, at {models[other].height:g} m, hardly meets a {name}, whose height_m is "
                f"{model.height:g} and radius_m {model.radius:g}; mount all scanners at one height_m"
            )
            return
    for name, model in models.items():
        noise = max(each.noise_std_m for each in scanners_of(scenario.vehicles[name]))
        if scenario.people is None and LIKELY * noise > NOISE:
            yield (
                f"vehicles.{name}.scanner has a noise_std_m of {noise:g}, must be below {NOISE / LIKELY:.4f} to tell "
                "teammates from unmapped walls; or add 'people: {}', with which only mapped walls count"
            )
        if (gap := _open_gap(model, fleet)) < _LEAST_GAP:
            yield (
                f"a teammate can hide {max(gap, 0.0):.2f} m from a {name} in open space, must be at least "
                f"{_LEAST_GAP:g} m; its scanners must cover a full turn together, so add one or narrow its mask_rad; "
                "or use separation: radio, with control.apart_s for work out of range"
            )


def _open_gap(vehicle: VehicleModel, fleet: TeammateModel) -> float:
    """Return the gap that the scanners show without any obstacle, m."""
    views = []
    for index, scanner in enumerate(vehicle.scanners):
        scan = replace(blank_scan(scanner), scanner=index, ranges=np.full(scanner.beams, math.inf))
        scan = replace(scan, position=(*scanner.position, 0.0), heading=scanner.heading)
        try:
            views.append(ScanView(cleaned(scan, scanner), scanner, scanner.range, [], []))
        except ScanError:  # another check reports it
            return math.inf
    places = HidingPlaces(views, vehicle, fleet.speed, max(each.range for each in vehicle.scanners))
    return min(places.nearest(shape, None, shapely.Polygon()).gap for shape in fleet.shapes)


def dead_spot_warnings(scenario: Scenario) -> Iterator[str]:
    """Warn of places where robots need the radio and have none, and of links that hold deliveries back."""
    control, access_points = scenario.control, access_points_of(scenario)
    is_fleet = sum(len(names_of(entry)) for entry in scenario.robots) > 1
    stops = {
        f"tasks[{task}].stops[{index}]": stop.at_m
        for task, spec in enumerate(scenario.tasks)
        for index, stop in enumerate(spec.stops)
        if stop.at_m
    } | {f"places[{index}]": place.at_m for index, place in enumerate(scenario.places) if not place.parking}
    if (
        is_fleet
        and control.redundancy
        and scenario.mission.behaviour == "tasks"
        and _strain_links(scenario, [*stops.values()])
    ):
        yield (
            f"control.redundancy is {control.redundancy}, so robots stay in radio range of each other, which can hold "
            "deliveries back; give radio.access_points_m, or set control.separation: scanner or control.redundancy: 0"
        )
    if access_points is None or not is_fleet:
        return
    needed = {f"robots[{index}]": entry.position_m for index, entry in enumerate(scenario.robots) if entry.position_m}
    needed |= {f"places[{index}]": place.at_m for index, place in enumerate(scenario.places) if place.parking}
    needed |= {f"docks[{index}]": dock.position_m for index, dock in enumerate(scenario.docks) if dock.position_m}
    repair = "robots need radio contact there; add an access point"
    if control.separation == "radio" and not control.apart_s:
        needed |= stops | {f"mission.goals_m.{name}": goal for name, goal in scenario.mission.goals_m.items()}
        repair = "a robot stops there for good; add an access point, or set control.separation: scanner"
    for (path, point), is_covered in zip(needed.items(), are_covered(access_points, [*needed.values()]), strict=True):
        if not is_covered:
            yield f"{path} is at [{point[0]:g}, {point[1]:g}], out of reach of radio.access_points_m: {repair}"
    yield from coverage_warnings(scenario, access_points, stops)


def _strain_links(scenario: Scenario, stops: list[list[float]]) -> bool:
    """Return whether some stop has no direct radio path to one of the outermost, in a world that has no relays."""
    if not stops or scenario.control.apart_s or scenario.mission.relays:
        return False
    outermost = [extreme(stops, key=itemgetter(axis)) for extreme in (min, max) for axis in (0, 1)]
    return not all(are_covered(radios_at(scenario, [each]), stops[:_SAMPLED]).all() for each in outermost)
