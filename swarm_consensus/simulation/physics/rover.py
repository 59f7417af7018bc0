"""Mass, geometry and motors of the simulated rovers: a chassis on two driven wheels, with casters that slide.

docs/physics.md names the sources of the published values.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.vehicles import RoverBody
from swarm_consensus.simulation.physics.airframe import GRAVITY
from swarm_consensus.simulation.physics.hardware import hardware_of
from swarm_consensus.utilities.arrays import Vector

GRIP = 1.0  # friction coefficient of a tyre on the ground
_RADIUS = 0.18  # m, of the default rover's bounding sphere
_GROWTH = 2.5  # mass grows with size to this power
_GEAR_FRICTION = 0.15  # share of the motor's torque: an unpowered rover coasts to a stop in well under a metre


@dataclass(frozen=True, slots=True)
class Build:
    """Dimensions, m, and masses, kg, of a rover. Its frame has its origin at the vehicle's centre, above the axle.

    The defaults are those of the placeholder `rover`.
    """

    chassis: Vector = (0.11, 0.09, 0.025)  # half extents of a box about the origin
    chassis_mass: float = 1.54  # of all but the wheels
    mass_centre: Vector = (0.0, 0.0, 0.0)  # of the chassis
    inertia: Vector = (0.0045, 0.0069, 0.0104)  # kg m^2, of the chassis about its centre of mass
    hulls: tuple[tuple[Vector, ...], ...] = ()  # corners of convex shapes, in place of the box and the casters
    wheel_radius: float = 0.05
    wheel_width: float = 0.02
    wheel_mass: float = 0.1
    track: float = 0.22  # between the wheels
    wheel_drop: float = 0.01  # of the axle below the origin
    caster_ahead: float = 0.085  # in front of and behind the axle
    caster_lift: float = 0.001  # ground clearance of the casters when level, so that the wheels carry the weight
    torque: float = 0.4  # N m, maximum per motor
    wheel_speed: float = 30.0  # rad/s, maximum
    acceleration: tuple[float, float] = (math.inf, math.inf)  # m/s^2 and rad/s^2, limits of its drive controller
    is_described: bool = False  # its maker's values or a URDF file give its motors and its drive controller

    @property
    def mass(self) -> float:
        """Total mass, kg."""
        return self.chassis_mass + 2.0 * self.wheel_mass

    @property
    def gear_friction(self) -> float:
        """Torque that an unpowered motor resists, N m."""
        return _GEAR_FRICTION * self.torque

    @property
    def caster_radius(self) -> float:
        return 0.4 * self.wheel_radius

    @property
    def casters(self) -> list[Vector]:
        """Centres of the spherical casters."""
        low = self.caster_radius + self.caster_lift - self.wheel_drop - self.wheel_radius
        return [] if self.hulls else [(self.caster_ahead, 0.0, low), (-self.caster_ahead, 0.0, low)]

    @property
    def wheels(self) -> list[Vector]:
        """Centres of the left and the right wheel."""
        return [(0.0, side * self.track, -self.wheel_drop) for side in (0.5, -0.5)]


class Published(NamedTuple):
    """What a maker publishes of a rover."""

    mass: float  # kg, of the whole robot
    wheel_radius: float  # m
    track: float  # m
    acceleration: tuple[float, float]  # m/s^2 and rad/s^2
    torque: float | None = None  # N m; None: not published, so the tyres' grip is the limit


PUBLISHED = {
    "turtlebot": Published(2.8, 0.03575, 0.233, (0.9, 7.725)),
    "turtlebot3": Published(1.0, 0.033, 0.16, (math.inf, math.inf), 1.4),
    "jackal": Published(18.4, 0.098, 0.37559, (2.0, 4.0)),
    "outdoor_rover": Published(56.6, 0.1651, 0.555, (1.0, 1.0)),
}


def builds_of(scenario: Scenario, robots: Sequence[PlacedRobot]) -> dict[int, Build]:
    """Return the build of each rover, by robot index."""
    builds = {}
    for row, robot in enumerate(robots):
        described = scenario.vehicles.get(robot.vehicle)
        if described is not None and described.body is not None:
            builds[row] = _from_urdf(described.body, robot.model.height)
        elif robot.model.dims == 2:
            builds[row] = build_of(robot.model)
    return builds


def build_of(model: VehicleModel) -> Build:
    """Return the build of a rover that has no URDF file.

    A model with inertia is the default rover, scaled to the model's radius and height, with the same acceleration.
    The chassis of a rectangular one is its footprint, and its wheels are within that.
    """
    usual = Build()
    if model.footprint is not None:
        length, width = model.footprint
        build = _scaled(model, min(0.5 * length / usual.chassis[0], width / (usual.track + 2.0 * usual.wheel_width)))
        ahead = 0.5 * length * usual.caster_ahead / usual.chassis[0]
        return _as_box(replace(build, chassis=(0.5 * length, 0.5 * width, build.chassis[2]), caster_ahead=ahead))
    if not model.trails:
        return usual
    build, name = _scaled(model, model.radius / _RADIUS), hardware_of(model)
    return _as_box(_as_published(build, PUBLISHED[name], model.height) if name else build)


def _scaled(model: VehicleModel, size: float) -> Build:
    usual, height = Build(), max(model.height, 0.1 * model.radius)
    heavier = size**_GROWTH
    wheel = usual.wheel_radius * min(size, height / (usual.wheel_radius + usual.wheel_drop))
    return Build(
        chassis=(size * usual.chassis[0], size * usual.chassis[1], min(size * usual.chassis[2], 0.4 * height)),
        chassis_mass=heavier * usual.chassis_mass,
        wheel_radius=wheel,
        wheel_width=size * usual.wheel_width,
        wheel_mass=heavier * usual.wheel_mass,
        track=size * usual.track,
        wheel_drop=height - wheel,
        caster_ahead=size * usual.caster_ahead,
        torque=heavier * usual.torque * wheel / usual.wheel_radius,
        wheel_speed=math.inf,
    )


def _as_published(build: Build, values: Published, height: float) -> Build:
    """Return a build with a maker's values. Its centre of mass is on the axle, where the motors and the battery are."""
    heavier, drop = values.mass / build.mass, height - values.wheel_radius
    return replace(
        build,
        chassis_mass=heavier * build.chassis_mass,
        mass_centre=(0.0, 0.0, -drop),
        wheel_radius=values.wheel_radius,
        wheel_mass=heavier * build.wheel_mass,
        track=values.track,
        wheel_drop=drop,
        torque=values.torque or _slipping_torque(values.mass, values.wheel_radius),
        acceleration=values.acceleration,
        is_described=True,
    )


def _as_box(build: Build) -> Build:
    """Return a build whose chassis has the inertia of a filled box."""
    (x, y, z), third = build.chassis, build.chassis_mass / 3.0
    return replace(build, inertia=(third * (y * y + z * z), third * (x * x + z * z), third * (x * x + y * y)))


def _slipping_torque(mass: float, wheel_radius: float) -> float:
    return 0.5 * GRIP * mass * GRAVITY * wheel_radius


def _from_urdf(body: RoverBody, height: float) -> Build:
    hulls = tuple(tuple((x, y, z - height) for x, y, z in hull) for hull in body.hulls_m)
    x, y, z = (max(abs(corner[axis]) for hull in hulls for corner in hull) for axis in range(3))
    ahead, left, above = body.mass_centre_m
    return Build(
        chassis=(x, y, z),
        chassis_mass=body.mass_kg,
        mass_centre=(ahead, left, above - height),
        inertia=body.inertia_kg_m2,
        hulls=hulls,
        wheel_radius=body.wheel_radius_m,
        wheel_width=body.wheel_width_m,
        wheel_mass=body.wheel_mass_kg,
        track=body.track_m,
        wheel_drop=height - body.wheel_radius_m,
        torque=body.torque_n_m or _slipping_torque(body.mass_kg + 2.0 * body.wheel_mass_kg, body.wheel_radius_m),
        wheel_speed=body.wheel_speed_rad_s or math.inf,
        is_described=True,
    )
