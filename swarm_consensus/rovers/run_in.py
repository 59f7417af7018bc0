"""The last metres before an approach corridor: an arc onto its axis, so that a rover enters it without a stop."""

from __future__ import annotations

import cmath
import math
from typing import Final

import numpy as np

from swarm_consensus.motion.planning.path_guide import PathGuide
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.robot.tracking.following import EASE, VehiclePose
from swarm_consensus.rovers.positioning import UnicycleSteering
from swarm_consensus.safety.rules.rovers.corridor import SPEED
from swarm_consensus.safety.settings.corridor import MOUTH, ApproachCorridor

RANGE: Final = 3.0  # m from the entrance, within which a rover runs in
_STRAIGHT: Final = 0.3  # m before the entrance, at which the arc ends
_TURNING: Final = 0.85  # share of the yaw rate that the arc takes
_LEAST_RADIUS: Final = 0.25  # m
_INSIDE: Final = 0.6  # share of the radius from its centre, within which the arc is missed
_AT_ARC: Final = 0.15  # m before the arc, from which a rover keeps its course; the tangent is too sensitive there
_LOOKAHEAD: Final = 0.14  # m, over which a small lateral error is corrected
_ON_AXIS: Final = 0.04  # m
_ALONG_AXIS: Final = 0.2  # rad
_WIDEST: Final = 2.9  # rad, of an arc
_ROLLING: Final = 0.9  # rad from its course, up to which a rover turns without a stop
_BRAKING: Final = 1.0  # m/s^2, at most


def run_in(
    config: AgentConfig, corridor: ApproachCorridor, pose: VehiclePose, speed: float, guide: PathGuide
) -> VelocityCommand | None:
    """Return the command of a differential drive under a `speed` limit, m/s.

    None if the rover has reached the axis at the entrance, or if there is no room for the arc.
    """
    vehicle = config.vehicle
    delay = config.vehicle.lag + config.period
    position = complex(*pose.position[:2]) + delay * complex(*pose.velocity[:2])  # when the command takes effect
    heading = pose.heading + delay * float(pose.odometry.angular_velocity[2])
    ahead, left = corridor.coordinates(position.real, position.imag)
    side = math.copysign(1.0, left)
    radius = max(SPEED / (_TURNING * vehicle.yaw_rate), _LEAST_RADIUS)
    here = complex(ahead + corridor.length + _STRAIGHT, abs(left))  # from the end of the arc, mirrored to the left
    inward = side * math.remainder(corridor.heading - heading, math.tau)  # rad by which it heads for the axis
    from_centre = here - 1j * radius
    is_aligned = here.imag < _ON_AXIS and abs(inward) < _ALONG_AXIS
    finish = _STRAIGHT - 0.5 * MOUTH if is_aligned else _STRAIGHT  # m from the end of the arc
    is_past = here.real > finish and here.imag < radius
    if is_past or abs(from_centre) < _INSIDE * radius:
        return None
    before = math.sqrt(max(abs(from_centre) ** 2 - radius * radius, 0.0))  # m to the arc
    on_arc = min(math.acos(max(1.0 - here.imag / radius, -1.0)), here.imag / _LOOKAHEAD)
    tangent = (math.atan2(radius, before) - cmath.phase(-from_centre)) % math.tau
    if before < _AT_ARC or (here.real > -_AT_ARC and here.imag < radius):
        before = 0.0
        tangent = max(inward, min(on_arc, _ROLLING))
    elif tangent > math.tau - _ALONG_AXIS:  # it is on the axis
        tangent = 0.0
    if before and not (tangent < _WIDEST and _has_room(corridor, position, side * tangent, before, guide)):
        return None
    error = math.remainder(min(tangent, on_arc) - inward, math.tau)
    braking = EASE * min(vehicle.braking, _BRAKING)
    fastest = min(math.sqrt(SPEED * SPEED + 2.0 * braking * before), speed)
    forward = fastest * max(1.0 - (error / _ROLLING) ** 2, 0.0)
    curving = forward / radius * min(max(inward, 0.0) / _ROLLING, 1.0) if on_arc <= tangent else 0.0
    rate = side * (curving - UnicycleSteering(config).gain * error)
    return VelocityCommand(np.array((forward, 0.0, 0.0)), min(max(rate, -vehicle.yaw_rate), vehicle.yaw_rate))


def _has_room(corridor: ApproachCorridor, position: complex, angle: float, before: float, guide: PathGuide) -> bool:
    """Return whether the way to the arc is free. It is `before` long, m, and at an `angle` to the corridor, rad."""
    start = np.array((position.real, position.imag))
    begins = start + before * np.array((math.cos(corridor.heading - angle), math.sin(corridor.heading - angle)))
    return guide.is_direct(start, begins) and guide.sees(begins, np.array(corridor.point(-corridor.length)))
