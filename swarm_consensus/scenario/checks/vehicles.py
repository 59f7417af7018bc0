"""Checks of vehicle models, and of the robots' references to them."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping

import numpy as np
import shapely

from swarm_consensus.errors import nearest
from swarm_consensus.motion.planning.wall_distances import passage_width, scan_margin, turning_distance
from swarm_consensus.robot.presets import CAUTIOUS, presets
from swarm_consensus.robot.vehicle import pace
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.rules import uses_passages, wall_clearance
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.safety.wall_margin import SPENT
from swarm_consensus.scenario import Robot, Scenario, Vehicle
from swarm_consensus.scenario.checks.paths import SiteConfig
from swarm_consensus.scenario.models import CALM, FIELDS, ahead_at, fastest, model_of, speed_of_rest, tracking_for
from swarm_consensus.scenario.partly import sure
from swarm_consensus.scenario.placement import link_length, separation, start_gap
from swarm_consensus.utilities.arrays import length

_MAX_YAW_RATE = 20.0  # rad/s, about three turns per second: no real vehicle is faster
_TOLERANCE = 1e-9  # m, rounding tolerance
_ASSUMED = ("lag_s", "braking_m_s2", "silence_s", "tracking_m")
_ROVERS = {  # fields that mean nothing for a multirotor, and why
    "lookahead_m": "only a rover has a lookahead point",
    "creep_tracking_m": "a multirotor's bound covers wind, which does not shrink with speed",
    "footprint_m": "only a rover can be rectangular",
    "wheel_speed_m_s": "only a rover has wheels",
    "track_m": "only a rover has wheels",
    "body": "only a rover has wheels",
}


def vehicle_problems(scenario: Scenario) -> Iterator[str]:
    for name in scenario.vehicles:
        yield from sure(_form_problems, f"vehicles.{name}", scenario.vehicles[name], scenario.vehicles)
        yield from sure(_speed_problems, scenario, f"vehicles.{name}", name)
        yield from sure(_creep_problems, scenario, f"vehicles.{name}", name)
        yield from sure(_body_problems, scenario, f"vehicles.{name}", name)
        yield from sure(_wheel_problems, scenario, f"vehicles.{name}", name)
    for index, entry in enumerate(scenario.robots):
        yield from sure(_name_problems, scenario, f"robots[{index}]", entry)


def _name_problems(scenario: Scenario, path: str, entry: Robot) -> Iterator[str]:
    vehicle, known = entry.vehicle, sorted({*presets(), *scenario.vehicles})
    if vehicle not in known:
        yield f"{path}.vehicle is {vehicle!r}, must be {', '.join(known[:-1])} or {known[-1]}{nearest(vehicle, known)}"


def _form_problems(path: str, vehicle: Vehicle, described: Mapping[str, Vehicle]) -> Iterator[str]:
    known = presets()
    if vehicle.like is not None and vehicle.like not in known:
        hint = "; it cannot name a vehicle of this file" if vehicle.like in described else nearest(vehicle.like, known)
        yield f"{path}.like is {vehicle.like!r}, must be one of {', '.join(sorted(known))}{hint}"
    elif vehicle.like is not None and known[vehicle.like].kind != vehicle.kind:
        same = ", ".join(sorted(name for name, model in known.items() if model.kind == vehicle.kind))
        given = f"{path}.like is {vehicle.like!r}, which is a {known[vehicle.like].kind}"
        yield f"{given}, but kind is {vehicle.kind}; use one of {same}"
    if vehicle.kind == "multirotor":
        for field, why in _ROVERS.items():
            if getattr(vehicle, field) is not None:
                yield f"{path}.{field} is given, but {why}; remove it"
    elif vehicle.footprint_m is not None and vehicle.radius_m is not None:
        yield f"{path} has both footprint_m and radius_m, must have one: the radius follows from it; remove radius_m"
    if vehicle.yaw_rate_rad_s is not None and vehicle.yaw_rate_rad_s > _MAX_YAW_RATE:
        rate = vehicle.yaw_rate_rad_s
        yield (
            f"{path}.yaw_rate_rad_s is {rate:g}, must be at most {_MAX_YAW_RATE:g}; if you meant degrees per second, "
            f"write {math.radians(rate):.3g}"
        )


def _speed_problems(scenario: Scenario, path: str, name: str) -> Iterator[str]:
    """In one tick, a setpoint may lead by only a share of the tracking error bound, which limits the speed."""
    model, rate = model_of(scenario, name), scenario.control.rate_hz
    reached = pace(model, model.speed, rate)
    if reached < model.speed and not math.isclose(reached, model.speed):
        least = model.tracking * model.speed / reached
        yield (
            f"{path}.speed_m_s is {model.speed:g}, but tracking_m {model.tracking:g} at control.rate_hz {rate} "
            f"limits the speed to {rounded_down(reached):g} m/s; set speed_m_s to that, or increase tracking_m "
            f"to {rounded_up(least):g}"
        )


def _creep_problems(scenario: Scenario, path: str, name: str) -> Iterator[str]:
    model = model_of(scenario, name)
    if model.kind == "rover" and model.creep_tracking is not None and model.creep_tracking > model.tracking:
        yield (
            f"{path}.creep_tracking_m is {model.creep_tracking:g}, must be at most tracking_m {model.tracking:g}, "
            "which holds at every speed; increase tracking_m"
        )


def _body_problems(scenario: Scenario, path: str, name: str) -> Iterator[str]:
    """Report a stated size that does not contain the body of a URDF file."""
    body, model = scenario.vehicles[name].body, model_of(scenario, name)
    if body is None:
        return
    corners = np.array(body.corners)
    extent = 2.0 * np.abs(corners[:, :2]).max(axis=0)
    if model.footprint is not None and (extent > np.add(model.footprint, _TOLERANCE)).any():
        least = f"[{rounded_up(extent[0]):g}, {rounded_up(extent[1]):g}]"
        yield f"{path}.footprint_m is {list(model.footprint)}, must be at least {least} to contain {body.file}"
    elif model.footprint is None and model.radius < body.radius - 0.001:
        yield f"{path}.radius_m is {model.radius:g}, must be at least {body.radius:g} to contain {body.file}; remove it"
    elif any(model_of(scenario, entry.vehicle).dims == 3 for entry in scenario.robots):
        sphere = float(length(corners - (0.0, 0.0, model.height)).max())
        if model.radius < sphere - _TOLERANCE:
            why = f"drones keep clear of a sphere of {model.radius:g} m, out of which {body.file} stands"
            yield f"{path} shares its world with drones, and {why}; give it radius_m: {rounded_up(sphere):g}"


def _wheel_problems(scenario: Scenario, path: str, name: str) -> Iterator[str]:
    vehicle, model = scenario.vehicles[name], model_of(scenario, name)
    if vehicle.kind != "rover":
        return
    if vehicle.wheel_speed_m_s is not None and not model.track:
        yield f"{path}.wheel_speed_m_s is given without track_m; add the distance between the wheels"
    elif vehicle.track_m is not None and math.isinf(model.wheel_speed):
        yield f"{path}.track_m is given without wheel_speed_m_s; add the top speed of a wheel, or remove it"
    elif vehicle.track_m is not None and model.track > 2.0 * model.radius:
        yield f"{path}.track_m is {model.track:g}, must be at most the body's diameter of {2.0 * model.radius:.3g} m"


def stopping_problems(scenario: Scenario) -> Iterator[str]:
    """Report vehicles whose stopping distance is longer than the fence allows."""
    shape = shapely.Polygon(fence_corners(scenario.bounds_m)).minimum_rotated_rectangle
    corners = np.array(shape.exterior.coords)
    long = float(length(np.diff(corners[:3], axis=0)).max())
    for name, speed in fastest(scenario).items():
        model = model_of(scenario, name)
        braking, free = model.stopping(speed), long - 2.0 * start_gap(model)
        if model.trails and 0.0 < free < braking - _TOLERANCE:
            yield (
                f"bounds_m leaves a {name} {free:.2f} m of travel, but its stopping distance from {speed:g} "
                f"m/s is {braking:.2f} m; make the geofence at least {rounded_up(long - free + braking):g} m long, or "
                f"set speed_m_s to at most {rounded_down(speed_of_rest(model, free)):g}"
            )


def rounded_up(value: float) -> float:
    """Round up to two decimals, so that a suggested value satisfies its bound."""
    return math.ceil(round(value * 100.0, 6)) / 100.0


def rounded_down(value: float) -> float:
    """Round down to two decimals."""
    return math.floor(round(value * 100.0, 6)) / 100.0


def _assumed(name: str, vehicle: Vehicle | None, model: VehicleModel) -> Iterator[str]:
    """List the omitted values that a real vehicle may not meet, unless it is a preset of unchanged size and speed."""
    if vehicle is not None and (not vehicle.like or vehicle.radius_m or vehicle.footprint_m or vehicle.speed_m_s):
        values = [f"{key} {getattr(model, FIELDS[key]):.3g}" for key in _ASSUMED if getattr(vehicle, key) is None]
        if values:
            yield f"{name}: assumes {', '.join(values)}; 'swarm calibrate' measures your vehicle"


def speed_warnings(scenario: Scenario) -> Iterator[str]:
    """Warn of vehicles whose assumed tracking error bound is for a shorter stopping distance, or for less wind."""
    wind = 0.0 if scenario.sortie is None else math.hypot(*scenario.sortie.wind_m_s)
    for name, speed in fastest(scenario).items():
        vehicle, model = scenario.vehicles.get(name), model_of(scenario, name)
        if model.dims == 3 and model.trails and wind > CALM and (vehicle is None or vehicle.tracking_m is None):
            preset = presets()[name if vehicle is None else vehicle.like or CAUTIOUS[model.kind]]
            yield (
                f"sortie.wind_m_s is {wind:.3g} m/s, in which a {name} may exceed its tracking_m of {model.tracking:g};"
                f" give it 'tracking_m: {tracking_for(model, preset, speed, wind):g}', or run 'swarm calibrate' in wind"
            )
        elif vehicle is not None and vehicle.like is not None and vehicle.tracking_m is None:
            needed = tracking_for(model, presets()[vehicle.like], speed)
            if needed > model.tracking + _TOLERANCE:
                yield (
                    f"vehicles.{name} needs longer to stop than a {vehicle.like}, whose tracking_m of "
                    f"{model.tracking:g} it may exceed; add 'tracking_m: {needed:g}', or run 'swarm calibrate'"
                )


def _rectangle_remark(config: SiteConfig) -> str:
    """Return the end of the sentence about passages."""
    if config.vehicle.footprint is None:
        return ""
    if uses_passages(config):
        error = f"at a position error of {config.vehicle.uncertainty:g} m (localisation_m)"
        return f" and straight, {error}; it turns where a circle of {2.0 * turning_distance(config):.2f} m is free"
    if config.senses_walls:
        return "; its bounding circle counts, because its links keep line of sight past unmapped walls"
    return "; its bounding circle counts, because the rectangle with its margins and min_range_m is no narrower"


def consequences(scenario: Scenario) -> Iterator[str]:
    """Yield the distances that follow from the models of vehicles with inertia or a scanner, for ``swarm check``."""
    control = scenario.control
    for name, speed in fastest(scenario).items():
        model = model_of(scenario, name)
        config = SiteConfig(scenario, model)
        width, margin = rounded_up(passage_width(config)), scan_margin(config)
        more = f"and {margin:.2f} m more from what its scanner sees, " if margin else ""
        passage = f"{name}: clearance from walls and the geofence is {wall_clearance(config):.2f} m, {more}"
        passage += f"so a passage must be {width:.2f} m wide"
        passage += _rectangle_remark(config)
        if not model.trails:
            if model.scanners or model.footprint:
                yield passage
            continue
        apart, braking = separation(model, model), model.stopping(speed)
        head_on = apart + 2.0 * ahead_at(model, speed, control)
        # it trails by its stopping distance on a power failure, and keeps its last command if only the node fails
        overrun = model.reach + max(braking, (1.0 / control.rate_hz + model.silence) * speed)
        yield from _assumed(name, scenario.vehicles.get(name), model)
        yield f"{name}: stopping distance from {speed:g} m/s is {braking:.2f} m"
        yield (
            f"{name}: minimum separation is {apart:.2f} m between centres at rest; two that approach head-on "
            f"at {speed:g} m/s need {head_on:.1f} m to stop in time"
        )
        if model.on_axle and model.lookahead:
            yield f"{name}: with 'lookahead_m: 0' in its definition, they may be {2.0 * model.lookahead:.2f} m closer"
        yield passage
        if model.on_axle and model.creep_reach < model.tracking:
            wide = 2.0 * turning_distance(config) + 2.0 * (model.tracking - model.creep_reach) / SPENT
            yield f"{name}: it slows to {model.creep_speed:.2f} m/s there; {model.speed:g} m/s need {wide:.2f} m"
        yield f"{name}: longest link between two of them is {link_length(scenario, model, model):.2f} m"
        yield f"{name}: after a failure it may come to rest up to {overrun:.2f} m from its last setpoint"
