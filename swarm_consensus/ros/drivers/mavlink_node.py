"""The driver node for ArduPilot and PX4 multirotors, with the topics of `swarm_consensus.ros.drivers.driver_node`.

It also publishes OBSTACLE_DISTANCE as ``scan`` (`swarm_consensus.ros.drivers.obstacle_relay`), takes a picture for
each ``task/trigger``, and confirms it on ``task/picture``.
Its parameters are in `PARAMETERS`. The state machine is `swarm_consensus.vehicles.mavlink.pilot`.
"""

from __future__ import annotations

import math
import os
import sys
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

import msgspec
import shapely
from diagnostic_msgs.msg import DiagnosticStatus
from sensor_msgs.msg import BatteryState
from std_msgs.msg import String

from swarm_consensus.errors import UNREADABLE, SwarmError
from swarm_consensus.ros.confinement import node_session
from swarm_consensus.ros.conversions import vehicle_state_to_ros
from swarm_consensus.ros.drivers.driver_node import DriverNode, load_multirotor, vehicle_to_ros
from swarm_consensus.ros.executor import EventLoop, run_main
from swarm_consensus.ros.parameter_services import offer_parameters
from swarm_consensus.ros.processes import die_with_parent, single_instance
from swarm_consensus.ros.qos import TEXTS
from swarm_consensus.ros.reach import ON_BOARD
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario.ground import band_of, takeoff_height, terrain_of
from swarm_consensus.scenario.roster import is_listed
from swarm_consensus.scenario.world import Scenario, top_of
from swarm_consensus.utilities.cdr import ODOMETRY, WORLD_FRAME, pack_stamp, pack_texts, write_numbers
from swarm_consensus.vehicles.mavlink.backup import add_to_backup, read_backup
from swarm_consensus.vehicles.mavlink.frames import GeoPlace, heading
from swarm_consensus.vehicles.mavlink.gnss_time import MESSAGES, GnssClock
from swarm_consensus.vehicles.mavlink.link import OBSTACLES, Link, dialect
from swarm_consensus.vehicles.mavlink.pilot import RESTORED, FlightReport, FlightTask, Pilot
from swarm_consensus.vehicles.mavlink.place import Seen
from swarm_consensus.vehicles.mavlink.requests import Request, Write
from swarm_consensus.vehicles.mavlink.transport import EXAMPLES, connect
from swarm_consensus.vehicles.pictures import PICTURE, TRIGGER, Trigger

if TYPE_CHECKING:
    from swarm_consensus.ros.drivers.obstacle_relay import ObstacleRelay

POLL_S = 0.01  # polling period of the link
PARAMETERS = {
    "scenario": (str, "World file with placed robots, the same as for the robot node"),
    "robot": (str, "The robot's name in the world file; default: the last part of the namespace"),
    "connection": (str, "Link to the autopilot: udpin:HOST:PORT, udpout:HOST:PORT, tcp:HOST:PORT or /dev/NAME[,BAUD]"),
    "system": (int, "MAVLink system ID; 0 (default) until the first autopilot is detected"),
    "configure": (bool, "Whether to correct autopilot parameters that contradict the world file; default false"),
    "restore": (bool, "Whether to write back the parameters that configure saved, instead of flying; default false"),
    "backup": (
        str,
        "File in which configure saves the values that it changes; default ~/.swarm/parameters/ROBOT.param",
    ),
    "level": (bool, "True (default): altitude is above the ground under the vehicle; false: from sea level"),
    "camera": (bool, "True (default): the autopilot triggers the camera; false: your own program does"),
    "time_socket": (str, "Socket of a chrony reference clock, which gets the autopilot's GNSS time; default: none"),
    "on_board": ON_BOARD,
}


class MavlinkNode(DriverNode):
    """Passes messages between a MAVLink link, the pilot state machine and ROS topics.

    `robot` is the prefix of frame IDs, and `steady` a monotonic clock in s.
    """

    backup: Path | None = None  # receives the values that the driver overwrites
    restored: Path | None = None  # the backup that it restores; renamed afterwards, so that the next one is current

    def __init__(
        self, pilot: Pilot, link: Link, robot: str, steady: Callable[[], float] = time.monotonic, **node: Any
    ) -> None:
        super().__init__("mavlink", pilot, steady, POLL_S, **node)
        self._flight, self._link, self._robot = pilot, link, robot
        self._frames = pack_texts(WORLD_FRAME, f"{robot}/base_link")
        self._obstacles: ObstacleRelay | None = None
        self.gnss_clock = GnssClock()
        self._pictures: Any = None  # the publisher of the confirmations
        if pilot.scanners:
            from swarm_consensus.ros.drivers import obstacle_relay  # noqa: PLC0415 - not all drones have a scanner

            self._obstacles = obstacle_relay.ObstacleRelay(self, robot, pilot.scanners)

    def drive_camera(self) -> None:
        """Serve the robot's triggers with the autopilot's camera."""
        self._pictures = self.create_publisher(String, PICTURE, TEXTS)
        self.create_subscription(String, TRIGGER, self._on_trigger, TEXTS)

    def _on_trigger(self, message: String) -> None:
        with suppress(*UNREADABLE):  # any node can publish there
            self._flight.camera.trigger(msgspec.json.decode(message.data, type=Trigger).number, self._steady())

    def send(self, request: Request) -> None:
        """Send a request to the autopilot. Raises `SwarmError` if a value cannot be saved before it is changed."""
        if isinstance(request, Write) and self.backup is not None:
            add_to_backup(self.backup, request.replaces)
        self._link.send(request)
        if isinstance(request, Write):
            self.get_logger().info(f"sets the autopilot's {request.name} to {request.value:g}")

    def listen(self, now: float) -> None:
        """Read the autopilot's messages, and publish odometry, scans and battery state."""
        heard = set()
        for message in self._link.poll(now):
            if message.get_type() in MESSAGES:
                self.gnss_clock.take(message, self._flight.heard, now, time.time() - (self._steady() - now))
            if message.get_type() != OBSTACLES:  # which does not show that the autopilot is alive
                self._flight.take_message(message, now)
                heard.add(message.get_type())
            elif self._obstacles is not None:
                motion = self._flight.heard.motion
                self._obstacles.forward(message, now, None if motion is None else heading(motion.attitude))
        for request in self.gnss_clock.requests(self._flight.heard, now):
            self._link.send(request)
        for picture in self._flight.camera.confirmed():
            self._pictures.publish(String(data=msgspec.json.encode(picture).decode()))
        self._flight.others = tuple(sorted(self._link.others))
        if self.restored is not None and not self._flight.heard.armed and self._flight.report(now).why == RESTORED:
            with suppress(OSError):
                self.restored.replace(f"{self.restored}.restored")
            self.restored = None
        if "LOCAL_POSITION_NED" in heard:
            seen = self._flight.see()
            if seen is not None:
                self._odometry.publish(self._as_odometry(seen, now))
        if "SYS_STATUS" in heard:
            self._battery.publish(self._as_battery())

    def state(self, report: FlightReport) -> DiagnosticStatus:
        """Return the message for the topic ``vehicle``."""
        values = {
            "armed": str(report.armed).lower(),
            "mode": report.mode,
            "landed": report.landed,
            "autopilot": report.autopilot,
            "parameters": "; ".join(report.wrong),
            **vehicle_state_to_ros(report.vehicle),
        }
        if (error := self.gnss_clock.error(self._steady())) is not None:
            values["clock_error_s"] = f"{error:.3f}"
        if error is not None or self.gnss_clock.problem:
            values["clock"] = self.gnss_clock.problem
        hardware = f"MAVLink system {self._link.system}" if self._link.system else ""
        return vehicle_to_ros(self._robot, report.why, hardware, values)

    def _as_odometry(self, seen: Seen, now: float) -> bytes:
        measured = self.get_clock().now().nanoseconds - round(max(now - seen.time, 0.0) * 1e9)
        numbers = (*seen.position, *seen.orientation, *seen.velocity, *seen.rates)
        return write_numbers(pack_stamp(max(measured, 0)) + self._frames, numbers, ODOMETRY)

    def _as_battery(self) -> BatteryState:
        heard = self._flight.heard
        message = BatteryState()
        message.header.stamp = self.get_clock().now().to_msg()
        message.percentage = self._flight.charge
        message.voltage = heard.voltage
        message.current = -heard.current
        message.present = True
        return message


def load_task(given: Mapping[str, Any], namespace: str) -> tuple[str, FlightTask]:
    """Return the robot's name and its pilot's configuration, or raise `SwarmError` for invalid parameters."""
    scenario, own = load_multirotor(given, namespace, f"how to reach the autopilot, such as {EXAMPLES}")
    system = given.get("system", 0)
    if not 0 <= system <= 255:
        raise SwarmError(f"parameter system is {system}, must be from 1 to 255, or 0 for the first autopilot detected")
    origin = scenario.origin
    corners = fence_corners(scenario.bounds_m)
    is_anywhere = scenario.control.starts == "anywhere"
    starts = corners if is_anywhere else [own.position[:2]]
    farthest = max(math.dist(corner, start) for corner in corners for start in starts)
    terrain, (bottom, ceiling) = terrain_of(scenario), band_of(scenario)
    pad = bottom - scenario.altitude_m[0] if is_anywhere else ground_at(terrain, *own.position[:2])
    closed = [each for each in scenario.obstacles if each.known and top_of(each) >= ceiling]
    area = shapely.Polygon(corners) - shapely.union_all([shapely.Polygon(each.polygon_m) for each in closed])
    restores = given.get("restore", False)
    if restores and given.get("configure"):
        raise SwarmError("parameters configure and restore are both true, must be at most one of them")
    task = FlightTask(
        model=own.model,
        speed=own.speed,
        altitude=takeoff_height(scenario, own.model, float(own.position[2])),
        origin=None if origin is None else GeoPlace(origin.latitude_deg, origin.longitude_deg, origin.altitude_m),
        level=given.get("level", True),
        configure=given.get("configure", False) or restores,
        extent=(farthest, ceiling - pad),
        terrain=terrain,
        area=area.buffer(-own.model.radius),
        restore=read_backup(_backup(given, own.name)) if restores else None,
        needs_camera=given.get("camera", True) and needs_camera(scenario, own.name),
        needs_charge=bool(scenario.control.battery_reserve or scenario.docks),
    )
    return own.name, task


def needs_camera(scenario: Scenario, robot: str) -> bool:
    """Return whether a survey of the world file may need confirmed pictures from a robot."""
    surveys = [
        task.survey or task.search for task in scenario.tasks if not task.robots or is_listed(robot, task.robots)
    ]
    return any(each is not None and each.camera is not None and each.camera.feedback for each in surveys)


def _backup(given: Mapping[str, Any], robot: str) -> Path:
    return Path(os.path.expanduser(given.get("backup") or f"~/.swarm/parameters/{robot}.param"))


def run(arguments: list[str]) -> None:
    """Drive one vehicle until a signal arrives. The autopilot then stops the vehicle by itself."""
    with node_session(arguments, PARAMETERS, "mavlink", "mavlink_node") as (given, namespace):
        dialect()
        robot, task = load_task(given, namespace)
        with single_instance(f"the driver of {robot}"):
            link = Link(connect(given["connection"]), given.get("system", 0))
            node = MavlinkNode(Pilot(task), link, robot, namespace=robot)
            backup, restores = _backup(given, robot), task.restore is not None
            node.backup, node.restored = (None, backup) if restores else (backup, None)
            node.gnss_clock = GnssClock(given.get("time_socket", ""))
            if camera := given.get("camera", True):
                node.drive_camera()
            used: dict[str, Any] = {"robot": robot, "system": lambda: link.system, "level": task.level}
            used |= {"configure": task.configure and not restores, "restore": restores, "camera": camera}
            used |= {"backup": str(backup), "time_socket": given.get("time_socket", "")}
            offer_parameters(node, PARAMETERS, given | used)
            loop = EventLoop(node)
            try:
                loop.run()
            finally:
                loop.close()
                link.close()


def main() -> int:
    """Console script ``mavlink_node``."""
    die_with_parent()
    return run_main(run, sys.argv)


if __name__ == "__main__":
    sys.exit(main())
