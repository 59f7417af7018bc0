"""Mass and geometry of the simulated multirotors.

Sources: J. Foerster, "System identification of the Crazyflie 2.0 nano quadrocopter", ETH Zurich 2015 (thrust, torque,
drag); B. Landry, "Planning and control for quadrotor flight through cluttered environments", MIT 2015 (inertia);
Bitcraze's data sheet (mass, size). docs/physics.md has the others.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Final

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Vector

GRAVITY: Final = 9.81  # m/s^2
_AIR_DENSITY = 1.225  # kg/m^3

# The default `multirotor`. Its torque-to-thrust ratio is four times that in Bitcraze's firmware, and mass, arm and
# inertia are those of an older model. Changing them would change every published run that uses this vehicle.
MASS = 0.027  # kg
ARM = 0.0397  # m, from the centre to each rotor's axis
INERTIA = (1.4e-5, 1.4e-5, 2.17e-5)  # kg m^2, about the body's axes
THRUST = 3.16e-10 * (60.0 / (2.0 * math.pi)) ** 2  # N per (rad/s)^2, of one rotor
TORQUE = 7.94e-12 * (60.0 / (2.0 * math.pi)) ** 2  # N m per (rad/s)^2
THRUST_TO_WEIGHT = 2.25
DRAG = (9.1785e-7, 9.1785e-7, 10.311e-7)  # N per m/s and per rad/s of all rotors together, body axes
ROTOR_RADIUS = 0.02313  # m
HULL = (0.06, 0.025)  # m, radius and height of the bounding cylinder, rotors included

# A Crazyflie 2.x, with the values in Bitcraze's firmware.
_RADIUS = 0.075  # m, of the bounding sphere
_MASS = 0.029  # kg
_ARM = 0.046  # m
_INERTIA = (16.57e-6, 16.66e-6, 29.26e-6)  # kg m^2
_TORQUE = 0.005964552  # m, torque-to-thrust ratio of a rotor
_GROWTH = 2.5  # mass grows with size to this power: five times as wide (a 450 mm frame) gives about 1.5 kg


@dataclass(frozen=True, slots=True)
class Airframe:
    """A rigid quadrotor in X layout, and its attitude control gains."""

    mass: float = MASS  # kg
    arm: float = ARM  # m, from the centre to each rotor's axis
    inertia: Vector = INERTIA  # kg m^2, about the body's axes
    torque: float = TORQUE / THRUST  # m, torque-to-thrust ratio of a rotor
    thrust: float = THRUST  # N per (rad/s)^2, of one rotor
    drag: Vector = DRAG  # N per m/s and per rad/s of all rotors together, body axes
    rotor_radius: float = ROTOR_RADIUS  # m
    attitude_gain: float = 14.0  # 1/s
    rate_gain: float = 35.0  # 1/s

    @property
    def side(self) -> float:
        """Distance from each rotor to the body's axes, m."""
        return self.arm / math.sqrt(2.0)

    @property
    def induced_speed(self) -> float:
        """Speed of the air through the rotors in hover, by momentum theory, m/s."""
        return math.sqrt(self.mass * GRAVITY / (2.0 * _AIR_DENSITY * 4.0 * math.pi * self.rotor_radius**2))

    @property
    def most_thrust(self) -> float:
        """Maximum thrust of one rotor, N."""
        return THRUST_TO_WEIGHT * self.mass * GRAVITY / 4.0


DEFAULT = Airframe()
CRAZYFLIE: Final = Airframe(mass=_MASS, arm=_ARM, inertia=_INERTIA, torque=_TORQUE)


def airframe_of(model: VehicleModel) -> Airframe:
    """Return the airframe of a multirotor.

    A model with inertia is a Crazyflie scaled to the model's radius. Lengths scale with the radius, forces with the
    weight, and attitude time constants with the square root of the radius, as for a pendulum.
    """
    if not model.trails:
        return DEFAULT
    size = model.radius / _RADIUS
    heavier, slower = size**_GROWTH, math.sqrt(max(size, 1.0))
    return Airframe(
        mass=_MASS * heavier,
        arm=_ARM * size,
        inertia=_scaled(_INERTIA, heavier * size**2),
        torque=_TORQUE * size,
        thrust=THRUST * heavier,
        drag=_scaled(DRAG, heavier),
        rotor_radius=ROTOR_RADIUS * size,
        attitude_gain=DEFAULT.attitude_gain / slower,
        rate_gain=DEFAULT.rate_gain / slower,
    )


def hull_of(model: VehicleModel) -> tuple[float, float]:
    """Return radius and height of a multirotor's collision cylinder, m, which fits inside its bounding sphere."""
    if not model.trails:
        return HULL
    half = min(max(model.height, 0.1 * model.radius), 0.6 * model.radius)
    return math.sqrt(model.radius**2 - half**2), 2.0 * half


def _scaled(vector: Vector, factor: float) -> Vector:
    x, y, z = vector
    return factor * x, factor * y, factor * z
