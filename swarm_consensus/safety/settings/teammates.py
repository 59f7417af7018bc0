"""What every robot assumes of its teammates if their scanners keep them apart."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

import shapely

from swarm_consensus.safety.vehicle import RESERVE, VehicleModel

VISIBLE = 0.5  # share of its radius that a teammate must have in the scan plane
_LATENCY = 0.2  # s from the end of a sweep to its first use, beyond which a robot stops between scans
_RESIDUE = 0.005  # m that a vehicle may still creep when it counts as being at rest


class TeammateShape(NamedTuple):
    radius: float  # m, of the disc that contains the body
    solid: float  # m, of the disc that every scan plane shows (A19)
    inner: float  # m, of the disc that the body fills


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
    passages: tuple[shapely.Geometry, ...] = ()  # the mapped bands in which rectangles pass and their circles do not
    promise: float = 0.0  # s for which a promised area lasts at most; 0 if robots promise none

    @property
    def hidden(self) -> float:
        """How far a teammate's body may extend beyond what a scan shows of it, m."""
        return max(shape.radius - shape.solid for shape in self.shapes)


def section(radius: float, rise: float) -> float:
    """Return the radius of a sphere in a plane at a distance from its centre, m."""
    return math.sqrt(max(radius * radius - rise * rise, 0.0))


def shape_of(vehicle: VehicleModel, fleet: Sequence[VehicleModel]) -> TeammateShape:
    """Return how a vehicle shows to a fleet. Each scanner cuts its bounding sphere at the height of its own centre."""
    rise = max(abs(each.height - vehicle.height) for each in fleet)
    return TeammateShape(vehicle.radius, min(section(vehicle.radius, rise), vehicle.inner_radius), vehicle.inner_radius)


def scan_period(vehicle: VehicleModel) -> float:
    """Return the time between two scans of the slowest scanner, s."""
    return max((1.0 / each.rate for each in vehicle.scanners), default=0.0)


def oldest_sweep(vehicle: VehicleModel) -> float:
    """Return for how long after its start a sweep may allow a command, s."""
    return 2.0 * scan_period(vehicle) + _LATENCY


def window_of(vehicle: VehicleModel, speed: float, period: float) -> float:
    """Return one vehicle's H, s, for its speed limit, m/s, and the duration of a tick, s."""
    lag, braking, fastest = vehicle.with_inertia().lag, vehicle.braking, RESERVE * speed
    settling = lag * (1.0 + math.log(max(lag * fastest / _RESIDUE, 1.0)))
    return oldest_sweep(vehicle) + period + vehicle.silence + fastest / braking + settling


def ratio_of(vehicle: VehicleModel, window: float, period: float) -> float:
    """Return the k that gives a vehicle the highest steady speed. Any value is safe if the whole fleet uses it."""
    response = scan_period(vehicle) + period + vehicle.silence + vehicle.with_inertia().lag
    return math.sqrt(1.0 + window / response)
