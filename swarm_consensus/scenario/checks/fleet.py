"""Checks of a fleet that changes: faults, added robots, parking areas and notices; and warnings for real robots."""

from __future__ import annotations

import math
from collections.abc import Iterator

import shapely

from swarm_consensus.robot.admission.membership import LEAVE_S
from swarm_consensus.robot.presets import CAUTIOUS
from swarm_consensus.safety.clearances import CLEARANCE
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Fault, Scenario, Vehicle
from swarm_consensus.scenario.checks.fields import (
    angle_problems,
    label_problems,
    late_problems,
    unknown_problems,
    until_problems,
)
from swarm_consensus.scenario.checks.missions import gathers, mission_summary
from swarm_consensus.scenario.checks.vehicles import speed_warnings
from swarm_consensus.scenario.models import model_of, models_of
from swarm_consensus.scenario.partly import Harmless, each_sure
from swarm_consensus.scenario.placement import start_gap
from swarm_consensus.scenario.roster import is_listed, names_of, robot_names, roster_names
from swarm_consensus.scenario.systems import systems_of
from swarm_consensus.scenario.world import FAULT_STARTS, starts_of, stop_of
from swarm_consensus.utilities.plugins import PluginError, guarded

_ANYWHERE = "control.starts is 'file'; set it to 'anywhere'"
_MEASURES = "your robot's outer radius R in m and its top speed V in m/s"
_IMPORTED = ("drone", Vehicle("multirotor", like=CAUTIOUS["multirotor"]))  # as `swarm import` writes it for a survey
_POWER_KEYS = ("restart_s", "removed_s", "placed_s", "position_m", "heading_rad", "new_computer", "new_battery")
_REPAIR = "list the robot without 'added', and restart all robots with that world file"


def deployment_warnings(scenario: Scenario) -> Iterator[str]:
    """Yield what is valid in a simulation, but probably not meant for real robots."""
    yield from (*placeholders(scenario), *speed_warnings(scenario), *[mission_summary(scenario)] * gathers(scenario))
    yield from map_warnings(scenario)


def map_warnings(scenario: Scenario) -> list[str]:
    """Return what the reader of the world's map has asked the user to repair."""
    return [f"map: {warning}" for warning in scenario.included_map.warnings] if scenario.included_map else []


def placeholders(scenario: Scenario) -> Iterator[str]:
    """Yield the vehicles that describe no real robot, and the starts that are random."""
    for name in dict.fromkeys(entry.vehicle for entry in scenario.robots):
        vehicle, model = scenario.vehicles.get(name), model_of(scenario, name)
        repair = f"write 'vehicles: {{{name}: {{kind: {model.kind}, radius_m: R, speed_m_s: V}}}}' with {_MEASURES}"
        if not model.trails:
            yield f"the vehicle '{name}' is a placeholder that stops at once, as no real one does; {repair}"
        elif vehicle is not None and (
            None in (vehicle.radius_m or vehicle.footprint_m, vehicle.speed_m_s)
            if vehicle.like is None
            else (name, vehicle) == _IMPORTED
        ):
            yield f"the vehicle '{name}' is a placeholder of radius {model.radius:g} m at {model.speed:g} m/s; {repair}"
    for index, entry in enumerate(scenario.robots):
        if entry.spawn is not None and scenario.control.starts != "anywhere":
            yield (
                f"robots[{index}].spawn draws random starts, and a robot that stands elsewhere does not move; write "
                "'control: {starts: anywhere}', or list each robot with its name and position_m"
            )


def fleet_problems(scenario: Scenario) -> Iterator[str]:
    return each_sure((_fault_problems, _added_problems, _parking_problems, _notice_problems), scenario)


def _fault_problems(scenario: Scenario) -> Iterator[str]:
    unclear = False
    for index, fault in enumerate(scenario.faults):
        if len(starts_of(fault)) != 1:
            unclear, has = True, " and ".join(starts_of(fault)) or "no start time"
            yield f"faults[{index}] has {has}, must have one of {', '.join(FAULT_STARTS)}; write one entry per fault"
    if unclear:
        return
    restarts: dict[str, float] = {}  # when each robot restarts after its faults so far
    joins = {name: entry.joins_s for entry in scenario.robots if entry.added for name in names_of(entry)}
    for index, fault in sorted(enumerate(scenario.faults), key=lambda pair: stop_of(pair[1])):
        path, stop = f"faults[{index}]", stop_of(fault)
        begins = f"{path}.{next(iter(starts_of(fault)))} is {stop:g}"
        if stop >= scenario.duration_s:
            yield f"{begins}, must be before duration_s, which is {scenario.duration_s:g}"
        if fault.of_radio:
            yield from _radio_problems(path, fault)
            continue
        if fault.until_s is not None:
            yield f"{path}.until_s is given, but it ends only mute_s or deaf_s; use restart_s"
        yield from _order_problems(scenario, path, fault)
        if stop < restarts.get(fault.robot, 0.0):
            yield (
                f"{begins}, but {fault.robot!r} is still down after an earlier crash; "
                f"give that fault a restart_s of at most {stop:g}"
            )
        if stop < joins.get(fault.robot, 0.0):
            yield f"{begins}, must be at least {joins[fault.robot]:g}, the joins_s at which {fault.robot!r} is added"
        restarts[fault.robot] = math.inf if fault.restart_s is None else fault.restart_s
        yield from _carrying_problems(scenario, path, fault)


def _radio_problems(path: str, fault: Fault) -> Iterator[str]:
    [start] = starts_of(fault)
    yield from until_problems(path, fault, start)
    for key in _POWER_KEYS:
        if getattr(fault, key) is not getattr(Fault(fault.robot), key):
            yield f"{path}.{key} is given, but {start} leaves the robot running; remove it (until_s ends the fault)"


def _order_problems(scenario: Scenario, path: str, fault: Fault) -> Iterator[str]:
    """A robot is off before it is removed, put down and restarted, in this order."""
    rate, stop = scenario.control.rate_hz, stop_of(fault)
    if fault.shutdown_s is None:
        if fault.restart_s is not None and round(fault.restart_s * rate) <= round(stop * rate):
            least = f"a tick, {1.0 / rate:g} s, after crash_s, which is {stop:g}"
            yield f"{path}.restart_s is {fault.restart_s:g}, must be at least {least}"
            return
        earliest, why = stop, "crash_s"
    else:
        earliest, why = stop + LEAVE_S, f"shutdown_s plus the {LEAVE_S:g} s that a shutdown may take"
    for key, time in (("removed_s", fault.removed_s), ("placed_s", fault.placed_s), ("restart_s", fault.restart_s)):
        if time is None:
            continue
        if round(time * rate) < round(earliest * rate):
            yield f"{path}.{key} is {time:g}, must be at least {earliest:g} ({why})"
        else:
            earliest, why = time, key


def _carrying_problems(scenario: Scenario, path: str, fault: Fault) -> Iterator[str]:
    for key in ("new_computer", "new_battery"):
        if getattr(fault, key) and fault.restart_s is None:
            yield f"{path}.{key} is true, but the robot never restarts; add restart_s"
    if fault.position_m is None:
        for key, value in (("placed_s", fault.placed_s), ("heading_rad", fault.heading_rad)):
            if value is not None and fault.removed_s is None:
                yield f"{path}.{key} is given, but the robot is not carried; add position_m or removed_s"
    elif fault.placed_s is None and fault.restart_s is None:
        yield f"{path}.position_m is given, but not when the robot is put there; add placed_s or restart_s"
    elif len(fault.position_m) != 2:
        yield f"{path}.position_m has {len(fault.position_m)} numbers, must be [x, y]: robots are put on the ground"
    yield from angle_problems(f"{path}.heading_rad", fault.heading_rad or 0.0)


def _added_problems(scenario: Scenario) -> Iterator[str]:
    added = [entry.added for entry in scenario.robots]
    if not any(added):
        return
    first = added.index(True)
    if scenario.control.starts != "anywhere":
        yield f"robots[{first}].added is true, but {_ANYWHERE}, or remove the key"
    elif all(added):
        yield "robots[0].added is true, but the fleet needs a founder; remove the key from the first robots"
    elif not all(added[first:]):
        later = added.index(False, first)
        yield f"robots[{first}].added is true, but robots[{later}] is a founder; list added robots last"


def _parking_problems(scenario: Scenario) -> Iterator[str]:
    if not scenario.parking_m:
        return
    if scenario.control.starts != "anywhere":
        yield f"parking_m is given, but {_ANYWHERE}, or remove the key"
    fence = shapely.Polygon(fence_corners(scenario.bounds_m))
    least = min([start_gap(model) - CLEARANCE for model in models_of(scenario)], default=0.0)
    walls = [shapely.Polygon(each.polygon_m) for each in scenario.obstacles if each.known]
    too_near = shapely.union_all(walls).buffer(least)
    for index, corners in enumerate(scenario.parking_m):
        if not fence.intersection(shapely.Polygon(corners)).area:
            yield f"parking_m[{index}] is outside the geofence, where no robot can start; move it inside bounds_m"
        elif shapely.Polygon(corners).within(too_near):
            yield Harmless(  # a robot without that clearance stands
                f"parking_m[{index}] has no place that is {least:.2f} m from all obstacles, as a robot needs to start "
                "with its tracking and position errors; enlarge or move it"
            )


def _notice_problems(scenario: Scenario) -> Iterator[str]:
    if scenario.notices and scenario.control.starts != "anywhere":
        yield f"notices is given, but {_ANYWHERE}, or remove the key"
    names = robot_names(scenario)
    for index, notice in enumerate(scenario.notices):
        path = f"notices[{index}]"
        yield from unknown_problems(f"{path}.robot is", notice.robot, roster_names(scenario), "robot")
        yield from label_problems(f"{path}.heard_by", notice.heard_by, names)
        yield from late_problems(f"{path}.at_s", notice.at_s, scenario.duration_s)
        yield from until_problems(path, notice, "at_s")
        if notice.word == "parked" and not scenario.parking_m:
            yield f"{path}.word is 'parked', but the world has no parking area; add parking_m"


def addition_problems(scenario: Scenario) -> Iterator[str]:
    """Report why the robots that are running could not take in each entry with ``added: true``."""
    founders = [model_of(scenario, entry.vehicle) for entry in scenario.robots if not entry.added]
    for index, entry in enumerate(scenario.robots):
        if entry.added and founders:
            model = model_of(scenario, entry.vehicle)
            reasons = [*_roles(scenario, names_of(entry)), *_vehicles(scenario, founders, model), *_systems(scenario)]
            yield from [f"robots[{index}].added is true, but {reason}; {_REPAIR}" for reason in reasons]


def _roles(scenario: Scenario, names: list[str]) -> Iterator[str]:
    for field, name in (("leader", scenario.mission.leader), ("base", scenario.mission.base)):
        if name in names:
            yield f"the robot is mission.{field}, which the others must know from their start"
    if any(is_listed(name, scenario.mission.relays) for name in names):
        yield "the robot is in mission.relays, which the others must know from their start"


def _vehicles(scenario: Scenario, founders: list[VehicleModel], model: VehicleModel) -> Iterator[str]:
    if model.scanners and not any(each.scanners for each in founders):
        yield "it has the first scanner of the swarm, and the others keep no map"
    if scenario.radio.walls != "block":
        return
    if scenario.control.redundancy and all(each.scanners and each.dims == 2 for each in founders):
        yield "rovers that keep line of sight past unmapped walls (radio.walls: block) need a fixed roster"
    elif _error(model) > (widest := max(map(_error, founders))):
        yield (
            f"its tracking and position errors are {_error(model):.2f} m, and with radio.walls: block the others keep "
            f"a margin from walls for at most {widest:.2f} m"
        )


def _error(model: VehicleModel) -> float:
    """Return how far a vehicle may be from its setpoint, m."""
    return model.reach + math.hypot(*model.localisation[: model.dims - 1])


def _systems(scenario: Scenario) -> Iterator[str]:
    try:
        systems = systems_of(scenario)
    except PluginError:  # `plugin_problems` reports it
        return
    for system in systems:
        try:
            yield from guarded(f"system {system.name}", system.fixed_roster)(scenario)
        except PluginError as fault:
            yield str(fault)
