"""What every robot assumes of its teammates if their scanners keep them apart."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from swarm_consensus.safety.vehicle import RESERVE, VehicleModel

_LATENCY = 0.2  # s from the end of a sweep to its first use, beyond which a robot stops between scans
_RESIDUE = 0.005  # m that a vehicle may still creep when it counts as being at rest


class TeammateShape(NamedTuple):
    radius: float  # m, of the disc that contains the body
    solid: float  # m, of the disc that every scan plane shows (A19)


@dataclass(frozen=True, slots=True)
class TeammateModel:
    """The same on all robots of a fleet."""

    shapes: tuple[TeammateShape, ...]
    speed: float  # m/s, the highest speed limit
    window: float  # s, H: the longest time from the start of a sweep to the end of the motion that it has allowed
    ratio: float  # k of S19
    unheard: float  # s for which a robot may move out of contact
    base: int | None = None  # the robot that never moves
    access_points: tuple[tuple[float, float], ...] = ()  # m


def shape_of(vehicle: VehicleModel, fleet: Sequence[VehicleModel]) -> TeammateShape:
    """Return how a vehicle shows to a fleet. Each scanner cuts its bounding sphere at the height of its own centre."""
    rise = max(abs(each.height - vehicle.height) for each in fleet)
    solid = math.sqrt(max(vehicle.radius**2 - rise**2, 0.0))
    return TeammateShape(vehicle.radius, min(solid, 0.5 * min(vehicle.footprint or (math.inf,))))


def with_inertia(vehicle: VehicleModel) -> VehicleModel:
    """Give a model without inertia the lag that puts its stopping distance at its tracking error bound."""
    return vehicle if vehicle.trails else replace(vehicle, lag=vehicle.tracking / vehicle.speed)


def scan_period(vehicle: VehicleModel) -> float:
    """Return the time between two scans of the slowest scanner, s."""
    return max((1.0 / each.rate for each in vehicle.scanners), default=0.0)


def oldest_sweep(vehicle: VehicleModel) -> float:
    """Return for how long after its start a sweep may allow a command, s."""
    return 2.0 * scan_period(vehicle) + _LATENCY


def window_of(vehicle: VehicleModel, speed: float, period: float) -> float:
    """Return one vehicle's H, s, for its speed limit, m/s, and the duration of a tick, s."""
    lag, braking, fastest = with_inertia(vehicle).lag, vehicle.braking, RESERVE * speed
    settling = lag * (1.0 + math.log(max(lag * fastest / _RESIDUE, 1.0)))
    return oldest_sweep(vehicle) + period + vehicle.silence + fastest / braking + settling


def ratio_of(vehicle: VehicleModel, window: float, period: float) -> float:
    """Return the k that gives a vehicle the highest steady speed. Any value is safe if the whole fleet uses it."""
    response = scan_period(vehicle) + period + vehicle.silence + with_inertia(vehicle).lag
    return math.sqrt(1.0 + window / response)
