"""Mass and geometry of the simulated rover: a box on two driven wheels and two sliding casters."""

from __future__ import annotations

from dataclasses import dataclass, replace

from swarm_consensus.safety.vehicle import VehicleModel

# the default `rover`

CHASSIS = (0.11, 0.09, 0.025)  # m, half extents
CHASSIS_MASS = 1.5  # kg
WHEEL_RADIUS = 0.05  # m
WHEEL_WIDTH = 0.02  # m
WHEEL_MASS = 0.1  # kg
TRACK = 0.22  # m, between the wheels
WHEEL_DROP = 0.01  # m, of the axle below the centre of the chassis
CASTER_RADIUS = 0.02  # m
CASTER_LIFT = 0.001  # m, ground clearance of the casters when level, so that the wheels carry the weight
CASTER_AHEAD = 0.085  # m, in front of and behind the axle
TORQUE = 0.4  # N m, maximum per motor
GEAR_FRICTION = 0.06  # N m, of an unpowered motor: the rover coasts to a stop in well under a metre
WHEEL_SPEED = 30.0  # rad/s, maximum

_RADIUS = 0.18  # m, of the default rover's bounding sphere
_GROWTH = 2.5  # mass grows with size to this power


@dataclass(frozen=True, slots=True)
class Build:
    """Dimensions, m, and masses, kg, of a rover."""

    chassis: tuple[float, float, float] = CHASSIS
    chassis_mass: float = CHASSIS_MASS
    wheel_radius: float = WHEEL_RADIUS
    wheel_width: float = WHEEL_WIDTH
    wheel_mass: float = WHEEL_MASS
    track: float = TRACK
    wheel_drop: float = WHEEL_DROP
    caster_radius: float = CASTER_RADIUS
    caster_mass: float = 0.02
    caster_lift: float = CASTER_LIFT
    caster_ahead: float = CASTER_AHEAD
    torque: float = TORQUE  # N m

    @property
    def mass(self) -> float:
        """Total mass, kg."""
        return self.chassis_mass + 2.0 * (self.wheel_mass + self.caster_mass)

    @property
    def inertia(self) -> tuple[float, float, float]:
        """Moments about the chassis' axes, kg m^2; wheels count as discs, casters as points."""
        x, y, z = self.chassis
        aside, low = 0.5 * self.track, self.caster_radius + self.caster_lift - self.wheel_drop - self.wheel_radius
        box, disc = self.chassis_mass / 3.0, 0.5 * self.wheel_mass * self.wheel_radius**2  # of one wheel, upright
        wheels, casters = 2.0 * self.wheel_mass, 2.0 * self.caster_mass
        return (
            box * (y * y + z * z) + disc + wheels * (aside**2 + self.wheel_drop**2) + casters * low**2,
            box * (x * x + z * z) + wheels * self.wheel_drop**2 + casters * (self.caster_ahead**2 + low**2),
            box * (x * x + y * y) + disc + wheels * aside**2 + casters * self.caster_ahead**2,
        )


def build_of(model: VehicleModel) -> Build:
    """Return the build of a rover.

    A model with inertia is the default rover, scaled to the model's radius and height, with the same acceleration.
    The chassis of a rectangular one is its footprint, and its wheels are within that.
    """
    if model.footprint is None:
        return _scaled(model, model.radius / _RADIUS) if model.trails else Build()
    length, width = model.footprint
    build = _scaled(model, min(0.5 * length / CHASSIS[0], width / (TRACK + 2.0 * WHEEL_WIDTH)))
    ahead = 0.5 * length * CASTER_AHEAD / CHASSIS[0]
    return replace(build, chassis=(0.5 * length, 0.5 * width, build.chassis[2]), caster_ahead=ahead)


def _scaled(model: VehicleModel, size: float) -> Build:
    height = max(model.height, 0.1 * model.radius)
    heavier, wheel = size**_GROWTH, min(size * WHEEL_RADIUS, height * WHEEL_RADIUS / (WHEEL_RADIUS + WHEEL_DROP))
    return Build(
        chassis=(size * CHASSIS[0], size * CHASSIS[1], min(size * CHASSIS[2], 0.4 * height)),
        chassis_mass=heavier * CHASSIS_MASS,
        wheel_radius=wheel,
        wheel_width=size * WHEEL_WIDTH,
        wheel_mass=heavier * WHEEL_MASS,
        track=size * TRACK,
        wheel_drop=height - wheel,
        caster_radius=0.4 * wheel,
        caster_mass=heavier * 0.02,
        caster_ahead=size * CASTER_AHEAD,
        torque=heavier * TORQUE * wheel / WHEEL_RADIUS,
    )


def wheel_speeds(forward: float, turn: float) -> tuple[float, float]:
    """Return left and right wheel speed, rad/s, for a forward speed, m/s, and a yaw rate, rad/s: (v -+ w b / 2) / r.

    If a wheel exceeds its limit, both are scaled equally to preserve the curvature.
    """
    aside = 0.5 * TRACK * turn
    left, right = (forward - aside) / WHEEL_RADIUS, (forward + aside) / WHEEL_RADIUS
    share = min(1.0, WHEEL_SPEED / max(abs(left), abs(right), 1e-9))
    return share * left, share * right
