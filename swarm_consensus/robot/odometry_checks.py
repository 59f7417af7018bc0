"""Where odometry has a robot, and whether that can be: a robot that is not where its links were counted from stands."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Final

from swarm_consensus.arrays import Array
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.following import VehiclePose, heading_of
from swarm_consensus.robot.state import Odometry

TURNED: Final = 0.35  # rad, 20 degrees: a robot is put down more exactly by hand
UNUSED: Final = "odometry not used"  # before what is wrong with it
DEADMAN_S: Final = 0.5  # s, odometry older than this, on the steady clock or by its stamp, is none
ASTRAY: Final = 1.0  # m, above or below the altitudes of the scenario, or from its reference: a small robot holds still


@dataclass(frozen=True, slots=True)
class Off:
    """That a vehicle is too far from its reference to go back by itself."""

    words: str
    regains: bool = False  # the reference is to go to where the body is said to be


def usable(odometry: Odometry | None) -> VehiclePose | None:
    """Odometry that isn't finite is none: a robot that doesn't know where it is stops."""
    pose = None if odometry is None else VehiclePose(odometry)
    return pose if pose is not None and pose.is_known else None


def start_tolerance(reach: float, error: float) -> float:
    """Return how far from its start a robot's odometry may have it, m, given its reach and horizontal error bound.

    The error counts twice: the place was marked with a receiver like the robot's.
    """
    return reach + 2.0 * error


def astray(odometry: Odometry, config: AgentConfig) -> str:
    """Say that a robot is not where its links were counted from, or that its odometry is in another frame; or ''.

    A multirotor may be on the ground below its start. One that joins again may be anywhere up to its ceiling.
    """
    (x, y, z), start = odometry.position.tolist(), config.start
    tolerance = start_tolerance(config.vehicle.reach, config.vehicle.localisation[0])
    if start is not None and math.dist((x, y), start[:2]) > tolerance:
        return f"odom says {x:.1f}, {y:.1f}, the scenario {start[0]:.1f}, {start[1]:.1f}"
    if start is not None and config.heading is not None:
        faces = heading_of(odometry.orientation)
        if abs(math.remainder(faces - config.heading, 2.0 * math.pi)) > TURNED:
            return f"odom says it faces {faces:.1f} rad, the scenario {config.heading:.1f}"
    highest = config.altitude[1] if start is None else float(start[2])
    if config.vehicle.dims == 3 and not -ASTRAY <= z <= highest + ASTRAY:
        return f"odom says {z:.1f} m up, the scenario {'at most ' if start is None else ''}{highest:.1f}"
    return ""


def first_reference(position: Array, config: AgentConfig) -> Array:
    """Return where the reference of a robot begins that is at a position, (3,), m.

    Rovers are on the ground, whatever their odometry counts altitude from: a difference between two is no distance.
    What their tracking allows for is noise, and stays.
    """
    reference, model = position.copy(), config.vehicle
    if model.dims == 2 and abs(reference[2] - model.height) > model.tracking:
        reference[2] = model.height
    return reference


def farthest(reach: float) -> float:
    """Return how far from where it should be a robot still goes back by itself, m: a large one may stray farther."""
    return max(ASTRAY, 2.0 * reach)


def carried_off(away: float, config: AgentConfig) -> Off | None:
    """Tell that a vehicle is far from its reference, or None; `away` is how far, m.

    It was steered by hand or carried by the wind, or its odometry jumped: the straight way back may lead through walls
    and others. So the reference comes to it, if it is a vehicle that says when somebody else steers it.
    """
    if away <= farthest(config.vehicle.reach):
        return None
    if not config.vehicle.trails:
        return Off(f"{away:.1f} m off its reference: bring it back, or start it anew")
    return Off(f"{away:.1f} m off its reference: stands until that is there", regains=True)
