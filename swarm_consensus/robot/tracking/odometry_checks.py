"""Plausibility checks of odometry: the start pose, and the distance from the setpoint."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Final

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.robot.tracking.following import Traits, VehiclePose, heading_of
from swarm_consensus.safety.config import start_tolerance
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.safety.tracking_monitor import farthest
from swarm_consensus.safety.vehicle import OLDEST_ODOMETRY_S, VehicleModel
from swarm_consensus.utilities.arrays import Array, norm, spatial

TURNED: Final = 0.35  # rad (20 degrees), tolerance of the start heading
UNUSED: Final = "odometry not used"  # start of the status text; the fault follows
DEADMAN_S: Final[float] = OLDEST_ODOMETRY_S  # s; older odometry is stale, by arrival or by its stamp
ASTRAY: Final = 1.0  # m, tolerance of the altitude


@dataclass(frozen=True, slots=True)
class Off:
    """A vehicle is too far from its setpoint to return by itself."""

    text: str
    regains: bool = False  # the setpoint moves to the measured position


def usable(odometry: Odometry | None) -> VehiclePose | None:
    """Return the pose, or None if the odometry is missing or not finite. A robot without a pose stops."""
    pose = None if odometry is None else VehiclePose(odometry)
    return pose if pose is not None and pose.is_known else None


def twist_fault(pose: VehiclePose, traits: Traits, most: float) -> str:
    """Return why the measured velocity gives a vehicle with inertia no stopping point; '' if it gives one.

    `most` is the highest plausible speed, m/s. Gazebo, for one, reports over 100 m/s in its first messages.
    """
    if not traits.trails:
        return ""
    u, v, w = spatial(pose.odometry.velocity)
    speed = norm(u, v, w)
    if not math.isfinite(speed):
        return "its twist is not finite"
    return "" if speed <= most else f"its twist is {speed:.1f} m/s, must be at most {most:.1f} at the start"


def astray(odometry: Odometry, config: AgentConfig) -> str:
    """Return the status text for a start pose that contradicts the world file, or ''.

    The initial links rest on that pose, and a mismatch may mean that odometry uses another frame. A multirotor may be
    on the ground below its start. One with an autopilot may stand on a slope, as far below the ground as its start is
    above it. A robot that rejoins may be anywhere up to its ceiling.
    """
    (x, y, z), start = odometry.position.tolist(), config.start
    tolerance = start_tolerance(config.vehicle.reach, config.vehicle.localisation[0])
    if start is not None and math.dist((x, y), start[:2]) > tolerance:
        return f"odometry reports {x:.1f}, {y:.1f}, but the world file has {start[0]:.1f}, {start[1]:.1f}"
    if start is not None and config.heading is not None:
        faces = heading_of(odometry.orientation)
        if abs(math.remainder(faces - config.heading, 2.0 * math.pi)) > TURNED:
            return f"odometry reports a heading of {faces:.1f} rad, but the world file has {config.heading:.1f}"
    highest = config.altitude[1] if start is None else float(start[2])
    ground = ground_at(config.terrain, x, y)
    lowest = 2.0 * ground - highest if config.vehicle.trails else ground
    if config.vehicle.dims == 3 and not lowest - ASTRAY <= z <= highest + ASTRAY:
        expected = f"{'at most ' if start is None else ''}{highest:.1f}"
        return f"odometry reports an altitude of {z:.1f} m, but the world file has {expected}"
    return ""


def first_reference(position: Array, config: AgentConfig) -> Array:
    """Return the first setpoint of a robot at this position, (3,) m.

    A rover is on the ground whatever its odometry's altitude origin is, so that an offset between two rovers does not
    count as distance. An offset within the tracking error bound is noise, and is kept.
    """
    setpoint, model = position.copy(), config.vehicle
    if model.dims == 2 and abs(setpoint[2] - model.height) > model.tracking:
        setpoint[2] = model.height
    return setpoint


def responds_late(delay: float, flies: bool) -> Off:
    """Return why a vehicle that executes its commands `delay` s late must stop."""
    link = "autopilot (ArduPilot: SERIALn_BAUD, PX4: MAV_n_RATE)" if flies else "base"
    text = f"the vehicle responds {delay:.1f} s later than its lag_s: check the link to its {link}"
    return Off(f"{text}, and odometry latency", regains=True)


def carried_off(away: float, config: AgentConfig) -> Off | None:
    """Return why a vehicle that is `away` m from its setpoint must stop, or None.

    It was steered by hand or carried by the wind, or its odometry jumped, so the straight line back may cross walls and
    robots. If the vehicle reports manual control, the setpoint moves to it instead.
    """
    if away <= farthest(config.vehicle.reach):
        return None
    if config.vehicle.dims == 3 and not config.vehicle.trails:
        return Off(f"tracking error {away:.1f} m: bring it back, or restart its node")
    return Off(f"tracking error {away:.1f} m: stopped until the setpoint is back at the vehicle", regains=True)


def position_error(vehicle: VehicleModel) -> float:
    """Return the bound on the horizontal position error, m. Without one, the tracking error bound covers that error."""
    return vehicle.localisation[0] or vehicle.tracking
