"""World-file validation of docks, permits, claims and batteries: geometry, lease timing and energy reserve."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import combinations
from math import ceil, dist, hypot

import numpy as np
import shapely

from swarm_consensus.agreement.errors import SettingsError
from swarm_consensus.errors import nearest
from swarm_consensus.motion.behaviours.patrol import NEAR, POINTS
from swarm_consensus.robot.devices import dock_device
from swarm_consensus.robot.vehicle import pace
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Battery, Scenario
from swarm_consensus.scenario.checks.fields import (
    label_problems,
    name_problems,
    position_problems,
    size_problems,
    unknown_problems,
)
from swarm_consensus.scenario.checks.paths import is_reachable, start_regions
from swarm_consensus.scenario.configuration import battery_of
from swarm_consensus.scenario.models import model_of, models_of, widest
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.placement import start_gap
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.systems.charging.configuration import claims_of, permits_of, ring
from swarm_consensus.systems.charging.reserve import AWAY, SLACK, leave_s, reserve
from swarm_consensus.systems.charging.schema import Claims, Dock
from swarm_consensus.systems.charging.supply import FULL
from swarm_consensus.systems.shared_log.configuration import lease_of
from swarm_consensus.systems.shared_log.schema import Agreement, Permits

MOST = 256  # docks with claims, since a reply identifies its dock in one byte
_EXPECTATIONS = ("over_places", "stale_charges", "permit_back_s", "claim_back_s", "tours_done")


def problems(scenario: Scenario) -> Iterator[str]:
    """Check docks, permits and claims, except for the docks' positions."""
    agreement, docks, expect, claims = scenario.agreement, scenario.docks, scenario.expect, scenario.claims
    given = None if agreement is None else agreement.permits
    if expect.patrol_within_s is not None and not scenario.mission.points_m:
        yield "expect.patrol_within_s is given, but mission.points_m is missing: there are no patrol points"
    if not docks:
        for field in _EXPECTATIONS:
            if getattr(expect, field) is not None:
                yield f"expect.{field} is given, but docks is missing"
        if given is not None:
            yield "agreement.permits is given, but docks is missing"
        if claims is not None:
            yield "claims is given, but docks is missing"
        return
    if claims is not None:
        yield from _claim_problems(scenario, claims)
    elif agreement is None:
        yield "docks is given, but agreement is missing: access to docks needs agreement.permits or claims"
    elif given is None:
        yield "docks is given, but agreement.permits is missing: access to docks needs permits or claims"
    if claims is None and expect.claim_back_s is not None:
        yield "expect.claim_back_s is given, but claims is missing"
    if scenario.battery is None:
        yield "docks is given, but battery is missing: there is nothing to charge"
    if agreement is not None and given is not None:
        yield from _permit_problems(scenario, agreement, given)


def dock_problems(scenario: Scenario) -> Iterator[str]:
    """Check the docks' names and the form of their positions, on which the later stages rely."""
    owners: dict[str, str] = {}
    for index, dock in enumerate(scenario.docks):
        yield from sure(lambda path, dock: name_problems(path, dock.name, owners), f"docks[{index}].name", dock)
        yield from sure(_position_problems, f"docks[{index}]", dock)


def _position_problems(path: str, dock: Dock) -> Iterator[str]:
    yield from position_problems(f"{path}.position_m", dock.position_m)
    if dock.place and dock.places > 1:
        yield f"{path}.places is {dock.places}, must be 1 at a named place; give each robot a dock of its own"


def _permit_problems(scenario: Scenario, agreement: Agreement, given: Permits) -> Iterator[str]:
    places = [dock.places for dock in scenario.docks]
    most = min(places) if given.per == "dock" else sum(places)
    if given.count is not None and given.count > most:
        yield (
            f"agreement.permits.count is {given.count}, must be at most {most}, the number of charging slots (places)"
        )
    yield from _lease_problems(scenario, "agreement.permits", given, agreement.clock_drift)
    if scenario.expect.tours_done is not None and not given.tours:
        yield "expect.tours_done is given, but agreement.permits.tours is missing"
    queues, robots = [dock.name for dock in scenario.docks], robot_names(scenario)
    for robot, tour in given.tours.items():
        path = f"agreement.permits.tours.{robot}"
        if given.per == "swarm":
            yield f"{path} is given, but agreement.permits.per is swarm: tours need one queue per dock"
        if robot not in robots:
            yield f"{path} is given, but there is no such robot{nearest(robot, robots)}"
        for name in tour:
            yield from unknown_problems(f"{path} has", name, queues, "dock")
        if len(set(tour)) < len(tour):
            yield f"{path} lists a dock twice, must list each at most once"


def _claim_problems(scenario: Scenario, given: Claims) -> Iterator[str]:
    """Check self-arbitrating docks: no competing permits, feasible lease times, and no walls that block radio."""
    agreement = scenario.agreement
    if agreement is not None and agreement.permits is not None:
        yield "claims is given, and so is agreement.permits: only one may control access to docks; remove the other"
    for field in ("permit_back_s", "tours_done"):
        if getattr(scenario.expect, field) is not None:
            yield f"expect.{field} is given, but agreement.permits is missing"
    yield from _lease_problems(scenario, "claims", given, given.clock_drift)
    others = {*robot_names(scenario), *(operator.name for operator in scenario.operators)}
    for index, dock in enumerate(scenario.docks):
        key = dock_device(dock.name)
        if key in others:
            yield (
                f"docks[{index}].name is {dock.name!r}, so its key is named {key!r}, like a robot or an operator; "
                "rename one of them"
            )
    if scenario.radio.walls == "block" and scenario.obstacles:
        without = "" if scenario.radio.wall_loss_db is None else ", without radio.wall_loss_db, which implies block"
        repair = f"with claims it must be pass{without}"
        yield f"radio.walls is block, so obstacles may cut a robot off from a dock; {repair}"


def _range_problems(scenario: Scenario) -> Iterator[str]:
    """Check that each dock is in radio range everywhere inside the geofence, since claims are not relayed."""
    corners = np.array(fence_corners(scenario.bounds_m))
    high = scenario.altitude_m[1] if any(model.dims == 3 for model in models_of(scenario)) else 0.0
    for index, dock in enumerate(scenario.docks):
        farthest = float(np.hypot(*(corners - dock.position_m[:2]).T).max())
        far = hypot(farthest, high)
        if far > scenario.radio.range_m:
            yield (
                f"docks[{index}] is up to {far:.2f} m from a robot, farther than radio.range_m, "
                f"{scenario.radio.range_m:g}: claims need a direct link; use agreement.permits"
            )


def _lease_problems(scenario: Scenario, path: str, given: Permits | Claims, drift: float) -> Iterator[str]:
    """Check that a lease's timing is feasible, and leaves enough time to enter a dock and leave it again."""
    rate = scenario.control.rate_hz
    try:
        lease = lease_of(given, drift, rate)
        lease.validate()
    except SettingsError as error:
        for problem in error.problems:
            yield f"{path} has infeasible timing, in ticks of 1/{rate} s: {problem}; adjust lease_s, renew_s or delay_s"
        return
    reach = max(dock.reach_m for dock in scenario.docks)
    kinds = [(model_of(scenario, entry.vehicle), entry.speed_m_s) for entry in scenario.robots]
    paces = [(model.reach, pace(model, speed or model.speed, rate)) for model, speed in kinds]
    least = max((leave_s(reach, tracking_error, speed) for tracking_error, speed in paces), default=0.0)
    if lease.hold_ticks <= lease.renew_ticks + lease.delay_ticks + least * rate:
        used = lease.hold_ticks / rate
        yield (
            f"{path}.lease_s is {given.lease_s:g}, of which a robot may use {used:.2f} s; that must exceed "
            f"renew_s + delay_s + the {least:.2f} s needed to leave a dock, so increase lease_s"
        )


def place_problems(scenario: Scenario) -> Iterator[str]:
    """Check the docks' positions; the world's polygons must already be valid."""
    for index, dock in enumerate(scenario.docks):
        yield from _place_problems(scenario, f"docks[{index}]", dock)
        there = [
            entry.name or "" for entry in scenario.robots if entry.position_m and _is_on(dock, entry.position_m[:2])
        ]
        if len(there) > dock.places:
            yield (
                f"docks[{index}] has places: {dock.places}, but {len(there)} robots start on it "
                f"({', '.join(there)}); increase places or move a robot"
            )
    reach = _reach(scenario)
    for (i, first), (j, second) in combinations(enumerate(scenario.docks), 2):
        gap = hypot(*(a - b for a, b in zip(first.position_m, second.position_m, strict=True)))
        least = first.reach_m + second.reach_m + 2.0 * (reach + SLACK + AWAY)
        if gap < least:
            yield (
                f"docks[{i}] and [{j}] are {gap:.2f} m apart, must be at least {least:.2f} m: a robot that "
                f"leaves one would enter the other; move them apart, or reduce their reach_m, which is "
                f"{first.reach_m:g} and {second.reach_m:g}"
            )
    if scenario.claims is not None:
        yield from _range_problems(scenario)
    if scenario.docks and scenario.battery is not None:
        yield from _reserve_problems(scenario, scenario.battery)


def _is_on(dock: Dock, place: Sequence[float]) -> bool:
    return dist(dock.position_m, place) < dock.reach_m


def _reach(scenario: Scenario) -> float:
    return max(model.reach for model in models_of(scenario))


def _place_problems(scenario: Scenario, path: str, dock: Dock) -> Iterator[str]:
    """Check that a dock is clear of walls, fits its robots, and has an exit."""
    fence = shapely.Polygon(fence_corners(scenario.bounds_m))
    centre = shapely.Point(dock.position_m)
    known = {number: shapely.Polygon(each.polygon_m) for number, each in enumerate(scenario.obstacles) if each.known}
    walls = known.values()
    if not fence.contains(centre):
        yield f"{path}.position_m is {dock.position_m}, outside the geofence; move it inside bounds_m"
        return
    inside = next((number for number, wall in known.items() if wall.intersects(centre)), None)
    if inside is not None:
        yield f"{path}.position_m is {dock.position_m}, inside obstacles[{inside}]; move it into free space"
        return
    apart, reach = widest(scenario) + 0.1, _reach(scenario)
    radius, clear = ring(dock.places, apart), max(map(start_gap, models_of(scenario)))
    if radius + reach + SLACK > dock.reach_m:
        least = ceil(100.0 * (radius + reach + SLACK)) / 100.0  # rounded up, so the suggested value passes
        yield (
            f"{path}.reach_m is {dock.reach_m:g}, must be at least {least:.2f} to fit {dock.places} robots "
            f"that keep {apart:.2f} m apart"
        )
    radius = max(radius, 0.0 if dock.places == 1 else dock.reach_m - reach - SLACK)
    gap = min([fence.exterior.distance(centre), *(wall.distance(centre) for wall in walls)])
    has_corridor = any(each.name == dock.place and each.approach_m for each in scenario.places)
    if gap < radius + clear and not has_corridor:
        yield (
            f"{path} is {gap:.2f} m from a wall or the geofence, must be at least {radius + clear:.2f} m so that "
            "robots can reach its charging slots"
        )
        return
    free = fence.buffer(-clear).difference(shapely.union_all([wall.buffer(clear) for wall in walls]))
    edge = centre.buffer(dock.reach_m + reach + SLACK + AWAY).exterior
    if edge.intersection(free).length <= 0.0:
        yield f"{path} has no exit: walls or the geofence are too close on all sides; move it or reduce its reach_m"


def _reserve_problems(scenario: Scenario, battery: Battery) -> Iterator[str]:
    """Check that the charge at which a robot requests a permit is below the charge at which it leaves a dock."""
    config, battery_model = permits_of(scenario) or claims_of(scenario), battery_of(scenario)
    assert config is not None
    assert battery_model is not None
    weakest = min(min(dock.power_w, battery.charge_w) for dock in scenario.docks)
    if weakest <= battery.idle_w:
        yield (
            f"docks charge at only {weakest:g} W, must exceed battery.idle_w, which is {battery.idle_w:g}; "
            "increase the docks' power_w or battery.charge_w"
        )
        return
    corners = np.array(fence_corners(scenario.bounds_m))
    farthest = max(float(np.hypot(*(corners - dock.position).T).max()) for dock in config.docks)
    control = scenario.control
    frozen = control.lost_after_s + control.max_age_s + config.lease.lease_ticks / control.rate_hz
    kinds = [(model_of(scenario, entry.vehicle), entry.speed_m_s) for entry in scenario.robots]
    speed = min(pace(model, speed or model.speed, control.rate_hz) for model, speed in kinds)
    permits = sum(config.counts.values())
    least = reserve(battery_model, config.docks, len(robot_names(scenario)), speed, farthest, frozen, permits=permits)
    if least >= FULL * battery.capacity_j:
        yield (
            f"battery.capacity_j is {battery.capacity_j:g}: a robot needs a reserve of {least:.0f} J to reach "
            f"a dock and wait behind all others, but charges only to {FULL:.0%}; increase the capacity"
        )


def battery_problems(scenario: Scenario) -> Iterator[str]:
    """Check the batteries and the expectations about them."""
    battery = scenario.battery
    if battery is None:
        if scenario.expect.run_dry is not None:
            yield "expect.run_dry is given, but battery is missing: there is no battery that could run empty"
        return
    names = robot_names(scenario)
    for label, share in battery.start.items():
        yield from label_problems("battery.start", [label], names)
        if share <= 0.0:
            yield f"battery.start.{label} is {share:g}, must be above 0: a robot with an empty battery never starts"


def path_problems(scenario: Scenario) -> Iterator[str]:
    """Check that every robot has a path to every dock; otherwise its battery could run empty on the trip."""
    regions = start_regions(scenario) if scenario.docks else []
    for number, dock in enumerate(scenario.docks):
        place = shapely.Point(dock.position_m)
        for index, (divided, parts) in enumerate(regions):
            if not is_reachable(place, dock.reach_m, divided, parts):
                where = "part of the spawn area" if divided else "the start"
                yield (
                    f"docks[{number}] is unreachable from {where} of robots[{index}]: walls block every path; move "
                    "the dock or widen a passage"
                )
                break


def patrol_problems(scenario: Scenario) -> Iterator[str]:
    """Check that every patrol point is reachable, if the scenario expects visits."""
    if scenario.expect.patrol_within_s is None:
        return
    regions = start_regions(scenario)
    for index, point in enumerate(scenario.mission.points_m):
        if not any(is_reachable(shapely.Point(point[:2]), NEAR, *each) for each in regions):
            yield (
                f"mission.points_m[{index}] is [{point[0]:g}, {point[1]:g}], but no robot is certain to get "
                f"within {NEAR:g} m of it, as expect.patrol_within_s requires: it is behind walls, or too "
                "close to a wall or the geofence; move it"
            )


def count_problems(scenario: Scenario) -> Iterator[str]:
    """Report too many patrol points, and too many docks for claims."""
    yield from sure(lambda: size_problems("mission.points_m", len(scenario.mission.points_m), POINTS, "points"))
    if scenario.claims is not None:
        yield from size_problems("docks", len(scenario.docks), MOST, "entries", " with claims; remove some")
