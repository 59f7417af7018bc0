"""The last metres before an approach corridor: an arc onto its axis, so that a rover enters it without a stop."""

from __future__ import annotations

import cmath
import math
from typing import Final

import numpy as np

from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.robot.tracking.following import APPROACH
from swarm_consensus.safety.corridor import SPEED, ApproachCorridor
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Array

RANGE: Final = 3.0  # m from the entrance, within which a rover runs in
_STRAIGHT: Final = 0.2  # m before the entrance, at which the arc ends
_TURNING: Final = 0.85  # share of the yaw rate that the arc takes
_LEAST_RADIUS: Final = 0.25  # m
_INSIDE: Final = 0.7  # share of the radius from its centre, within which the arc is missed
_ON_AXIS: Final = 0.03  # m
_WIDEST: Final = 2.2  # rad, of an arc
_BRAKING: Final = 1.0  # m/s^2, at most


def run_in(
    vehicle: VehicleModel, corridor: ApproachCorridor, setpoint: Array, speed: float, guide: PathGuide
) -> Array | None:
    """Return the velocity of a `setpoint`, (2,) m, under a `speed` limit, m/s.

    None if the setpoint has reached the axis at the entrance, or if there is no room for the arc.
    """
    ahead, left = corridor.coordinates(setpoint[0], setpoint[1])
    side, radius = math.copysign(1.0, left), max(SPEED / (_TURNING * vehicle.yaw_rate), _LEAST_RADIUS)
    here = complex(ahead + corridor.length + _STRAIGHT, abs(left))  # from the end of the arc, mirrored to the left
    from_centre = here - 1j * radius
    if abs(from_centre) < _INSIDE * radius or (here.real > 0.0 and here.imag < radius):
        return None
    before = math.sqrt(max(abs(from_centre) ** 2 - radius * radius, 0.0))  # m to the arc
    course = cmath.phase(-from_centre) - math.atan2(radius, before)  # of the tangent
    arc = -math.remainder(course, math.tau) if before else 2.0 * math.atan2(here.imag, -here.real)  # a tighter one
    if not -_ON_AXIS / radius < arc < _WIDEST:
        return None
    way = cmath.rect(1.0, corridor.heading - side * arc)
    direction = np.array((way.real, way.imag))
    begins, entrance = setpoint + before * direction, np.array(corridor.point(-corridor.length))
    if not (guide.is_direct(setpoint, begins) and guide.sees(begins, entrance)):
        return None
    braking = APPROACH * min(vehicle.braking, _BRAKING)
    return np.asarray(direction * min(math.sqrt(SPEED * SPEED + 2.0 * braking * before), speed))
