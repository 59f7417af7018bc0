"""Resolves vehicle names to models, and derives speeds and distances from them."""

from __future__ import annotations

import math
from dataclasses import replace
from functools import lru_cache

import numpy as np
from msgspec.structs import asdict

from swarm_consensus.robot.presets import CAUTIOUS, presets
from swarm_consensus.robot.vehicle import pace
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.vehicle import LEASH, ScannerModel, VehicleModel
from swarm_consensus.scenario import ControlSection, Robot, Scanner, Scenario, Sensors, Vehicle
from swarm_consensus.scenario.partly import Unread
from swarm_consensus.scenario.vehicles import attribute_of

FIELDS = {  # world-file key: attribute of the model
    "radius_m": "radius",
    "speed_m_s": "speed",
    "tracking_m": "tracking",
    "creep_tracking_m": "creep_tracking",
    "lookahead_m": "lookahead",
    "yaw_rate_rad_s": "yaw_rate",
    "height_m": "height",
    "lag_s": "lag",
    "braking_m_s2": "braking",
    "silence_s": "silence",
    "localisation_m": "localisation",
    "wheel_speed_m_s": "wheel_speed",
    "track_m": "track",
}
# Tracking error per metre by which a stopping distance is shorter or longer than a preset's. Wind does not shrink.
_ERROR_PER_M = {"rover": (2.0 / 7.0, 0.15), "multirotor": (0.0, 0.08)}
CALM = 4.0  # m/s, the wind in which the multirotors of the presets have flown
_ERROR_IN_WIND = 0.4  # m per m/s beyond that
IN_DOWNWASH = 0.35  # m, tracking error bound of a Crazyflie below two others
LEAST_SILENCE = 0.3  # s, the shortest command timeout that the MAVLink driver accepts
RECTANGLE_ERROR = 0.05  # m, default position error of a rectangle: in a passage, no tracking error bound covers it


def model_of(scenario: Scenario, vehicle: str) -> VehicleModel:
    """Return the model that the world file defines, or else the preset. Raises `Unread` if there is neither."""
    model = _in_still_air(scenario, vehicle)
    if is_in_downwash(scenario, vehicle):
        return replace(model, tracking=max(model.tracking, IN_DOWNWASH))
    return model


def is_in_downwash(scenario: Scenario, vehicle: str) -> bool:
    """Return whether a vehicle is a Crazyflie that may fly below others, and has no tracking error bound of its own."""
    if not scenario.control.stacked_flight:
        return False
    described = scenario.vehicles.get(vehicle)
    if described is None:
        return vehicle == "crazyflie"
    return described.like == "crazyflie" and described.tracking_m is None


def _in_still_air(scenario: Scenario, vehicle: str) -> VehicleModel:
    described = scenario.vehicles.get(vehicle)
    known = presets()
    if described is None and vehicle in known:
        return known[vehicle]
    if described is None or not (described.like is None or described.like in known):
        raise Unread(vehicle)
    if described.like is not None:
        return _described(described)
    stated = [entry.sensors for entry in scenario.robots if entry.vehicle == vehicle]
    noisy = any(s.position_std_m > Sensors().position_std_m or s.drift_std_m or s.jump_m or s.delay_s for s in stated)
    return _derived(described, scenario.control.rate_hz, noisy)


def tracking_for(model: VehicleModel, preset: VehicleModel, speed: float, wind: float = 0.0) -> float:
    """Return a preset's tracking error bound, m, adapted to a model's stopping distance at a speed, and a wind; m/s."""
    longer = model.stopping(speed) - preset.stopping(preset.speed)
    bound = preset.tracking + _ERROR_PER_M[model.kind][longer > 0.0] * longer + _ERROR_IN_WIND * max(wind - CALM, 0.0)
    return math.ceil(round(100.0 * bound, 6)) / 100.0


@lru_cache(maxsize=256)
def _derived(vehicle: Vehicle, rate: int, noisy: bool) -> VehicleModel:
    """Return the model of a vehicle without `like`. docs/specification/vehicles.md gives the reasons."""
    model, preset = _described(vehicle), presets()[CAUTIOUS[vehicle.kind]]
    if vehicle.tracking_m is None:
        needed = tracking_for(model, preset, model.speed), model.speed / (LEASH * rate), model.creep_tracking or 0.0
        model = replace(model, tracking=max(preset.tracking * noisy, *needed))
        if model.dims == 2 and model.creep_tracking is None:
            creeping = max(preset.tracking, tracking_for(model, preset, model.creep_speed))
            model = replace(model, creep_tracking=min(model.creep_reach, creeping))
    turning = min(preset.yaw_rate, model.speed / model.radius) if model.dims == 2 else preset.yaw_rate
    return replace(model, lookahead=vehicle.lookahead_m or 0.0, yaw_rate=vehicle.yaw_rate_rad_s or turning)


@lru_cache(maxsize=256)
def _described(vehicle: Vehicle) -> VehicleModel:
    base = presets()[vehicle.like or CAUTIOUS[vehicle.kind]]
    given = {name: getattr(vehicle, field) for field, name in FIELDS.items() if getattr(vehicle, field) is not None}
    if vehicle.footprint_m is not None and base.dims == 2:
        given |= {"footprint": vehicle.footprint_m, "radius": 0.5 * math.hypot(*vehicle.footprint_m)}
        given.setdefault("localisation", (RECTANGLE_ERROR, 0.0))
    if vehicle.wheel_speed_m_s is None and (vehicle.speed_m_s or 0.0) > base.speed:  # it has other motors
        given |= {"wheel_speed": math.inf, "track": 0.0}
    return replace(base, **given, scanners=tuple(map(_scanner, scanners_of(vehicle))))


def scanners_of(vehicle: Vehicle) -> tuple[Scanner, ...]:
    """Return a vehicle's scanners, whether the file gives none, one or a list."""
    return (vehicle.scanner,) if isinstance(vehicle.scanner, Scanner) else vehicle.scanner or ()


def _scanner(scanner: Scanner) -> ScannerModel:
    given, base = {attribute_of(key): value for key, value in asdict(scanner).items()}, ScannerModel()
    model = replace(base, **{name: value for name, value in given.items() if value is not None and hasattr(base, name)})
    timeout = scanner.timeout_s or max(0.5, 3.0 / model.rate)
    return replace(model, field_of_view=min(model.field_of_view, math.tau), timeout=timeout)


def blank_scan(scanner: ScannerModel) -> Scan:
    """Return a scan that has the beams of a scanner, and no pose or ranges."""
    view = scanner.field_of_view
    is_cloud = scanner.cloud_heights is not None  # its beams are the centres of equal sectors
    step = view / (scanner.beams if view >= math.tau or is_cloud else scanner.beams - 1)
    return Scan(0, 0.0, np.zeros(scanner.beams), angle_min=0.5 * (step * is_cloud - view), angle_increment=step)


def lands(model: VehicleModel) -> bool:
    """Return whether a vehicle has an autopilot, which lands it where it is after a failure."""
    return model.dims == 3 and model.trails


def has_autopilot(model: VehicleModel) -> bool:
    """Return whether a simulated sortie flies this vehicle through the MAVLink driver."""
    return model.dims == 3 and model.trails and model.silence >= LEAST_SILENCE


def models_of(scenario: Scenario) -> list[VehicleModel]:
    """Return the distinct models in use, in the order of the file."""
    return list(dict.fromkeys(model_of(scenario, entry.vehicle) for entry in scenario.robots))


def pace_of(scenario: Scenario, entry: Robot) -> float:
    """Return the speed limit of a robot or a group, m/s."""
    model = model_of(scenario, entry.vehicle)
    return pace(model, min(entry.speed_m_s or model.speed, model.speed), scenario.control.rate_hz)


def fastest(scenario: Scenario) -> dict[str, float]:
    """Return the highest speed limit for each vehicle name in use, m/s."""
    found: dict[str, float] = {}
    for entry in scenario.robots:
        speed = pace_of(scenario, entry)
        found[entry.vehicle] = max(found.get(entry.vehicle, 0.0), speed)
    return found


def ahead_at(model: VehicleModel, speed: float, control: ControlSection) -> float:
    """Return the free distance, m, that a robot needs ahead to move at a speed in m/s.

    The robot may keep a velocity for one tick plus its command timeout, and then needs its stopping distance. If 1 /
    `control.gain_1_s` is longer than that time, the safety filter slows the robot down earlier.
    """
    return max(1.0 / control.rate_hz + model.silence, 1.0 / control.gain_1_s) * speed + model.stopping(speed)


def speed_of_rest(model: VehicleModel, way: float) -> float:
    """Return the speed, m/s, whose stopping distance is `way` m: the inverse of `VehicleModel.stopping`."""
    # the root of lag v + v^2 / 2a = way, in a form that allows a = inf
    return 2.0 * way / (model.lag + math.sqrt(model.lag * model.lag + 2.0 * way / model.braking))


def widest(scenario: Scenario) -> float:
    """Return the largest minimum separation between two robots of a scenario, m."""
    return max(2.0 * (model.radius + model.reach + model.localisation[0]) for model in models_of(scenario))
