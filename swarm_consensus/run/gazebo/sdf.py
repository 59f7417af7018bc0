"""Converts a world file to SDF: its obstacles and pedestrians, and each rover as a differential drive.

Each robot has these Gazebo topics:

=========================  =================  ===============================================================
in ``/<robot>/cmd_vel``    gz.msgs.Twist      m/s, rad/s; Gazebo keeps the last command, without a timeout
out ``/<robot>/odom``      gz.msgs.Odometry   the true pose in the frame ``map``, the twist in the body frame
out ``/<robot>/wheels``    gz.msgs.Odometry   wheel odometry from the start pose, which drifts
out ``/<robot>/contacts``  gz.msgs.Contacts   contacts of the hull
out ``/<robot>/scan``      gz.msgs.LaserScan  if the vehicle has a scanner; ``scan_2`` and so on for more
=========================  =================  ===============================================================
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from xml.etree.ElementTree import Element, SubElement, indent, tostring

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.safety.vehicle import ScannerModel, VehicleModel
from swarm_consensus.scenario import Pedestrian, Scenario
from swarm_consensus.scenario.ground import wall_height
from swarm_consensus.scenario.models import scanners_of
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.world import is_temporary
from swarm_consensus.simulation.pedestrians import Crowd
from swarm_consensus.vehicles.scanners import scan_topic

STEP_S = 0.0125  # of the physics; the period of the highest control rate, 80 Hz
WORLD = "swarm"  # the world's name in Gazebo's services
_SYSTEMS = ("physics", "contact", "user-commands", "scene-broadcaster")
_SEEN, _UNSEEN = 1, 2  # visibility flags for lidars
_STRIDE_S = 0.05  # longest time between two waypoints of a walking pedestrian
_NEVER_S = 1e6  # Gazebo counts milliseconds in 32 bits


@dataclass(frozen=True, slots=True)
class Chassis:
    """The body and drive of a simulated rover. The robot's node knows only its `VehicleModel`."""

    hull: tuple[float, ...]  # m: (radius, height) of a cylinder, or (length, width, height) of a box
    mass: float  # kg
    wheel: float  # m, radius
    track: float  # m, between the left and the right wheels
    wheelbase: float = 0.0  # m, between the two axles of a skid-steered base; 0: one axle and two casters
    skid: float = 1.0  # effective track over true track
    limits: tuple[float, float, float, float] = (math.inf,) * 4  # m/s, m/s^2, rad/s, rad/s^2


def chassis_of(model: VehicleModel) -> Chassis:
    """Return a chassis with the shape, braking and yaw rate of a vehicle model."""
    radius = model.radius
    limits = (math.inf, model.braking, model.yaw_rate, math.inf)
    if model.footprint is not None:
        (length, width), half = model.footprint, 0.5 * min(model.footprint)
        return Chassis((length, width, 0.6 * radius), 100.0 * radius**2, 0.25 * half, 0.7 * width, limits=limits)
    return Chassis((radius, 0.6 * radius), 100.0 * radius**2, 0.25 * radius, 1.4 * radius, limits=limits)


def scan_topics(robot: PlacedRobot) -> list[str]:
    """Return the topic of each of a robot's scanners, in Gazebo and in ROS."""
    return [f"/{robot.name}/{scan_topic(i)}" for i in range(len(robot.model.scanners))]


def world_sdf(
    scenario: Scenario,
    robots: Sequence[PlacedRobot],
    chassis: Mapping[str, Chassis] | None = None,
    *,
    lockstep: bool = False,
) -> str:
    """Return the SDF of a world with its robots at their starts. The geofence and keep-out zones are not solid.

    Parameters
    ----------
    chassis
        By vehicle name; the default is `chassis_of`.
    lockstep
        For a program that steps Gazebo itself: no real-time limit, no user interface, and odometry after each step.

    Raises
    ------
    InputError
        If a robot is not a rover, or if an obstacle is temporary.
    """
    flying = [robot.name for robot in robots if robot.model.dims == 3]
    if flying:
        raise InputError([f"robots: {flying[0]} is a multirotor, but only rovers are exported to Gazebo: remove it"])
    for number, obstacle in enumerate(scenario.obstacles):
        if is_temporary(obstacle):
            raise InputError([f"obstacles[{number}] is temporary, but Gazebo's are not: remove from_s and until_s"])
    root = Element("sdf", version="1.9")
    world = SubElement(root, "world", name=WORLD)
    physics = SubElement(world, "physics", name="physics", type="dart")
    _fill(physics, max_step_size=STEP_S, real_time_factor=0 if lockstep else 1)
    for name in _SYSTEMS[:2] if lockstep else _SYSTEMS:
        _system(world, name)
    if any(robot.model.scanners for robot in robots):
        _fill(_system(world, "sensors"), render_engine="ogre2")
    _fill(SubElement(world, "light", name="sun", type="directional"), direction=(-0.4, 0.2, -0.9), diffuse=(1, 1, 1, 1))
    ground = Element("plane")
    _fill(ground, normal=(0, 0, 1), size=(2.0 * max(abs(x) for corner in scenario.bounds_m for x in corner),) * 2)
    _fixture(world, "site-ground", ground, (0.8, 0.8, 0.8))  # robot names cannot contain a hyphen
    highest = wall_height(scenario)
    for number, obstacle in enumerate(scenario.obstacles):
        if obstacle.keep_out:
            continue
        prism = Element("polyline")
        for corner in obstacle.polygon_m:
            _fill(prism, point=tuple(corner))
        _fill(prism, height=obstacle.height_m or highest)
        _fixture(world, f"obstacle-{number}", prism, (0.4, 0.4, 0.45))
    for number, pedestrian in enumerate(scenario.pedestrians):
        _actor(world, f"pedestrian-{number}", pedestrian)
    for robot in robots:
        own = (chassis or {}).get(robot.vehicle) or chassis_of(robot.model)
        body = _rover(world, robot, own, 2.0 / STEP_S if lockstep else max(50.0, scenario.control.rate_hz))
        given = scanners_of(scenario.vehicles[robot.vehicle]) if robot.model.scanners else ()
        for topic, scanner, entry in zip(scan_topics(robot), robot.model.scanners, given, strict=True):
            _lidar(body, topic, scanner, robot.model.height, entry.noise_std_m)
    indent(root)
    return f'<?xml version="1.0"?>\n{tostring(root, encoding="unicode")}\n'


def _actor(world: Element, name: str, pedestrian: Pedestrian) -> None:
    """Add a cylinder that lidars see, and that passes through everything. While absent it is below the ground."""
    actor, shape = SubElement(world, "actor", name=name), Element("cylinder")
    _fill(shape, radius=pedestrian.radius_m, length=pedestrian.height_m)
    link = SubElement(actor, "link", name="link")
    link.remove(_solid(link, "body", shape, (0, 0, 0.5 * pedestrian.height_m), (0.9, 0.5, 0.1)))
    if pedestrian.times_s:
        start, end = max(pedestrian.times_s[0] - _STRIDE_S, 0.0), max(pedestrian.times_s[-1], 0.0) + _STRIDE_S
    else:
        way = sum(map(math.dist, pedestrian.path_m, pedestrian.path_m[1:])) * (2 if pedestrian.repeat else 1)
        start, end = pedestrian.from_s, pedestrian.from_s + max(way / pedestrian.speed_m_s, _STRIDE_S)
    times = np.linspace(start, end, math.ceil((end - start) / _STRIDE_S) + 1).tolist()
    # Every script loops, because Gazebo 8.10 hangs on one that does not and has no delay.
    times += [] if pedestrian.repeat and not pedestrian.times_s else [_NEVER_S]
    script = SubElement(actor, "script")
    _fill(script, loop="true", delay_start=start)
    trajectory = SubElement(script, "trajectory", id="0", type="walk", tension="1")  # straight between waypoints
    places = Crowd([pedestrian]).at(np.minimum(times, end))[:, 0].tolist()
    for time, (x, y) in zip(times, places, strict=True):
        at = (0, 0, -1e4) if math.isnan(x) else (x, y, 0)
        _fill(SubElement(trajectory, "waypoint"), time=time - start, pose=(*at, 0, 0, 0))


def _rover(world: Element, robot: PlacedRobot, chassis: Chassis, rate: float) -> Element:
    """Add a robot that publishes odometry at up to `rate` Hz, and return the link of its body."""
    name = robot.name
    model = SubElement(world, "model", name=name)
    _fill(model, pose=(*robot.position[:2].tolist(), 0, 0, 0, robot.heading))
    body = SubElement(model, "link", name="base_link")
    _body(body, name, chassis)
    drive = _system(model, "diff-drive")
    axles = {"front_": 0.5 * chassis.wheelbase, "rear_": -0.5 * chassis.wheelbase} if chassis.wheelbase else {"": 0.0}
    for axle, ahead in axles.items():
        for side, left in (("left", 0.5 * chassis.track), ("right", -0.5 * chassis.track)):
            _wheel(model, f"{axle}{side}", (ahead, left, chassis.wheel), chassis)
            _fill(drive, **{f"{side}_joint": f"{axle}{side}_joint"})
    _fill(drive, wheel_separation=chassis.skid * chassis.track, wheel_radius=chassis.wheel)
    _fill(drive, topic=f"/{name}/cmd_vel", odom_topic=f"/{name}/wheels", odom_publish_frequency=rate)
    limited = ("linear_velocity", "linear_acceleration", "angular_velocity", "angular_acceleration")
    for quantity, limit in zip(limited, chassis.limits, strict=True):
        if math.isfinite(limit):
            _fill(drive, **{f"max_{quantity}": limit, f"min_{quantity}": -limit})
    truth = _system(model, "odometry-publisher")
    _fill(truth, odom_topic=f"/{name}/odom", odom_frame="map", robot_base_frame=f"{name}/base_link")
    _fill(truth, odom_publish_frequency=rate)
    return body


def _lidar(body: Element, topic: str, scanner: ScannerModel, height: float, noise: float) -> None:
    """Add a lidar `height` m above the ground, whose frame is named like its topic. `noise` is in m."""
    sensor = SubElement(body, "sensor", name=topic.rpartition("/")[2], type="gpu_lidar")
    _fill(sensor, pose=(*scanner.position, height, 0, 0, scanner.heading), update_rate=scanner.rate)
    _fill(sensor, topic=topic, gz_frame_id=topic[1:])
    lidar = SubElement(sensor, "lidar")
    # in a full turn, the last beam does not repeat the first
    half = 0.5 * min(scanner.field_of_view, math.tau * (1.0 - 1.0 / scanner.beams))
    _fill(SubElement(SubElement(lidar, "scan"), "horizontal"), samples=scanner.beams, min_angle=-half, max_angle=half)
    _fill(SubElement(lidar, "range"), min=max(scanner.min_range, 0.01), max=scanner.range)  # a camera's near plane
    _fill(SubElement(lidar, "noise"), type="gaussian", stddev=noise)
    _fill(lidar, visibility_mask=_SEEN)


def _body(link: Element, robot: str, chassis: Chassis) -> None:
    *outline, height = chassis.hull
    hull, clearance = Element("box" if len(outline) == 2 else "cylinder"), 0.5 * chassis.wheel
    if len(outline) == 2:
        _fill(hull, size=chassis.hull)
    else:
        _fill(hull, radius=outline[0], length=height)
    _inertial(link, chassis.mass, 0.5 * chassis.track, chassis.wheel)
    _solid(link, "hull", hull, (0, 0, clearance + 0.5 * height), (0.1, 0.4, 0.8))
    sensor = SubElement(link, "sensor", name="bumper", type="contact")
    _fill(SubElement(sensor, "contact"), collision="hull", topic=f"/{robot}/contacts")
    if not chassis.wheelbase:
        for name, ahead in (("front_caster", 0.5 * chassis.track), ("rear_caster", -0.5 * chassis.track)):
            # 0.5 mm above the ground, so that the wheels carry the weight
            _friction(_solid(link, name, _sphere(clearance), (ahead, 0, clearance + 0.0005), (0.1, 0.1, 0.1)), 0.0)


def _wheel(model: Element, name: str, centre: tuple[float, float, float], chassis: Chassis) -> None:
    """Add a driven wheel. It is a sphere, whose single contact point makes the track exact."""
    link = SubElement(model, "link", name=f"{name}_wheel")
    _fill(link, pose=(*centre, 0, 0, 0))
    _inertial(link, 0.05 * chassis.mass, chassis.wheel, 0.0)
    tyre = _solid(link, "tyre", _sphere(chassis.wheel), (0, 0, 0), (0.1, 0.1, 0.1))
    _friction(tyre, 1.0, 0.01 if chassis.wheelbase else 0.0)
    joint = SubElement(model, "joint", name=f"{name}_joint", type="revolute")
    _fill(joint, parent="base_link", child=f"{name}_wheel")
    _fill(SubElement(joint, "axis"), xyz=(0, 1, 0))


def _fixture(world: Element, name: str, shape: Element, colour: tuple[float, float, float]) -> None:
    model = SubElement(world, "model", name=name)
    _fill(model, static="true")
    _solid(SubElement(model, "link", name="link"), "solid", shape, (0, 0, 0), colour)


def _solid(
    link: Element, name: str, shape: Element, centre: tuple[float, ...], colour: tuple[float, float, float]
) -> Element:
    """Add a collision and a visual of the same shape, and return the collision.

    Lidars see no wheels and casters, which are spheres, because a robot's own would cast shadows.
    """
    collision, visual = SubElement(link, "collision", name=name), SubElement(link, "visual", name=f"{name}_visual")
    for part in (collision, visual):
        _fill(part, pose=(*centre, 0, 0, 0))
        SubElement(part, "geometry").append(shape)
    _fill(SubElement(visual, "material"), ambient=(*colour, 1), diffuse=(*colour, 1))
    if shape.tag == "sphere":
        _fill(visual, visibility_flags=_UNSEEN)
    return collision


def _sphere(radius: float) -> Element:
    shape = Element("sphere")
    _fill(shape, radius=radius)
    return shape


def _friction(collision: Element, coefficient: float, slip: float = 0.0) -> None:
    """Set the Coulomb friction, and the force-dependent slip in m/s per N."""
    ode = SubElement(SubElement(SubElement(collision, "surface"), "friction"), "ode")
    _fill(ode, mu=coefficient, mu2=coefficient, slip1=slip, slip2=slip)


def _inertial(link: Element, mass: float, radius: float, height: float) -> None:
    """Give a link the inertia of a hollow sphere whose centre is `height` m above the link's origin."""
    inertial, moment = SubElement(link, "inertial"), 2.0 / 3.0 * mass * radius**2
    _fill(inertial, pose=(0, 0, height, 0, 0, 0), mass=mass)
    _fill(SubElement(inertial, "inertia"), ixx=moment, iyy=moment, izz=moment)


def _system(parent: Element, name: str) -> Element:
    kind = name.title().replace("-", "")
    return SubElement(parent, "plugin", filename=f"gz-sim-{name}-system", name=f"gz::sim::systems::{kind}")


def _fill(parent: Element, /, **children: str | float | tuple[float, ...]) -> None:
    """Add one child element per keyword, with the value as its text."""
    for tag, value in children.items():
        parts = value if isinstance(value, tuple) else (value,)
        SubElement(parent, tag).text = " ".join(part if isinstance(part, str) else f"{part:.9g}" for part in parts)
