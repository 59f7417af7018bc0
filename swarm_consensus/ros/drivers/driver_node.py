"""What the drivers of flying vehicles have in common as ROS 2 nodes, beside the robot's node and in its namespace.

==================  =================================  =====================================================
in ``cmd_vel``      geometry_msgs/TwistStamped         m/s forward, left, up; rad/s
in ``status``       diagnostic_msgs/DiagnosticArray    of the robot's node: its ``armed`` starts and lands
out ``odom``        nav_msgs/Odometry                  m, m/s, rad/s; pose in the world frame, twist in the body's
out ``battery``     sensor_msgs/BatteryState           its ``percentage``, 0 to 1, nan if that is not known
out ``vehicle``     diagnostic_msgs/DiagnosticStatus   OK while the vehicle obeys ``cmd_vel``, else why not
==================  =================================  =====================================================
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Protocol

import numpy as np
from diagnostic_msgs.msg import DiagnosticArray, DiagnosticStatus, KeyValue
from geometry_msgs.msg import TwistStamped
from nav_msgs.msg import Odometry
from rclpy.clock import Clock, ClockType
from rclpy.node import Node
from sensor_msgs.msg import BatteryState

from swarm_consensus.errors import SwarmError, nearest
from swarm_consensus.robot.state import VelocityCommand
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.wire import TWIST, WORLDS, first_text, read_numbers
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.find import load
from swarm_consensus.scenario.placement import PlacedRobot, place

TICK_S = 0.05  # between two turns of the pilot
TELL_S = 0.2  # between two messages of how the vehicle is, unless something changes


class VehicleReport(Protocol):
    """How a vehicle stands."""

    @property
    def why(self) -> str:
        """Why it does not obey the robot's node; '' exactly while it does."""

    @property
    def wrong(self) -> tuple[str, ...]:
        """What is wrong with its settings."""


class VehiclePilot(Protocol):
    """Decides what to ask of a vehicle, without ROS and without a clock."""

    def told(self, order: str, now: float) -> None:
        """Take in what the robot's node says of its motors."""

    def steer(self, command: VelocityCommand, now: float, age: float) -> Sequence[Any]:
        """Return requests that pass a velocity on."""

    def tick(self, now: float) -> Sequence[Any]:
        """Return requests that are due."""

    def report(self, now: float) -> VehicleReport:
        """Return how the vehicle stands."""


class DriverNode(Node):
    """Carries messages between a robot's node and the pilot of its vehicle.

    Parameters
    ----------
    name
        Of the node.
    pilot
        Decides.
    steady
        Clock that never jumps, s.
    every
        Between two looks at the vehicle, s.
    node
        Further arguments of rclpy's Node.
    """

    def __init__(
        self,
        name: str,
        pilot: VehiclePilot,
        steady: Callable[[], float] = time.monotonic,
        every: float = TICK_S,
        **node: Any,
    ) -> None:
        super().__init__(name, start_parameter_services=False, **node)
        self._pilot, self._steady = pilot, steady
        self._turn = self._tell = -math.inf  # when the pilot has its next turn, and the vehicle's state is due
        self._told: VehicleReport | None = None
        self._odometry = self.create_publisher(Odometry, "odom", CLOCK.control)
        self._battery = self.create_publisher(BatteryState, "battery", CLOCK.control)
        self._vehicle = self.create_publisher(DiagnosticStatus, "vehicle", CLOCK.report)
        self.create_subscription(TwistStamped, "cmd_vel", self._on_command, CLOCK.command, raw=True)
        self.create_subscription(DiagnosticArray, "status", self._on_status, CLOCK.report)
        self.create_timer(every, self._look, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def send(self, request: Any) -> None:
        """Ask something of the vehicle."""
        raise NotImplementedError

    def listen(self, now: float) -> None:
        """Take in what the vehicle says, where that does not come by itself."""

    def state(self, report: Any) -> DiagnosticStatus:
        """Return how the vehicle stands, as it is published."""
        raise NotImplementedError

    def _on_command(self, data: bytes) -> None:
        if first_text(data) in WORLDS:
            words = "cmd_vel is east, north, up, and this driver takes forward, left, up: leave cmd_vel_frame out"
            self.get_logger().error(words, throttle_duration_sec=5.0)
            return
        stamp, (*linear, _, _, turn) = read_numbers(data, TWIST)
        age = (self.get_clock().now().nanoseconds - stamp) * 1e-9 if stamp > 0 else 0.0
        for request in self._pilot.steer(VelocityCommand(np.array(linear), turn), self._steady(), age):
            self.send(request)

    def _on_status(self, message: DiagnosticArray) -> None:
        values = {each.key: each.value for status in message.status for each in status.values}
        self._pilot.told(values.get("armed", ""), self._steady())

    def _look(self) -> None:
        now = self._steady()
        self.listen(now)
        if now >= self._turn:
            self._turn = _next(self._turn, TICK_S, now)
            for request in self._pilot.tick(now):
                self.send(request)
        self._say(self._pilot.report(now), now)

    def _say(self, report: VehicleReport, now: float) -> None:
        """Publish how it stands if it is time or something changed, and log what changed."""
        before, self._told = self._told, report
        if report == before and now < self._tell:
            return
        if now >= self._tell:
            self._tell = _next(self._tell, TELL_S, now)
        self._vehicle.publish(self.state(report))
        logger = self.get_logger()
        for fault in report.wrong:
            if before is None or fault not in before.wrong:
                logger.warning(fault)
        if before is None or report.why != before.why:
            logger.info(report.why or "obeys the robot's node")


def _next(due: float, every: float, now: float) -> float:
    """Return the next time after one that was due, s; a delay does not make them fewer, unless it was long."""
    return due + every if due + every > now else now + every


def vehicle_to_ros(robot: str, why: str, hardware: str, values: Mapping[str, str]) -> DiagnosticStatus:
    """Return diagnostic_msgs/DiagnosticStatus: OK and no message exactly while the vehicle obeys."""
    return DiagnosticStatus(
        level=DiagnosticStatus.WARN if why else DiagnosticStatus.OK,
        name=f"{robot}: vehicle",
        message=why,
        hardware_id=hardware,
        values=[KeyValue(key=key, value=value) for key, value in values.items()],
    )


def own_multirotor(given: Mapping[str, Any], namespace: str, connection: str) -> tuple[Scenario, PlacedRobot]:
    """Return the scenario that a driver is told, and its robot there.

    Parameters
    ----------
    given
        Parameters by name.
    namespace
        Of the node; its last part is the default of ``robot``.
    connection
        What the parameter of that name is, for who left it out.

    Raises
    ------
    SwarmError
        If a parameter is missing, the scenario is bad or has no such robot, or that is none that flies.
    """
    robot = given.get("robot") or namespace.rpartition("/")[2]
    if not robot:
        raise SwarmError("parameter robot is missing, and no namespace (__ns) names the robot in its place")
    if not given.get("scenario"):
        raise SwarmError("parameter scenario is missing: the path of a placed world file, as runs/<run>/world.yaml")
    if not given.get("connection"):
        raise SwarmError(f"parameter connection is missing: {connection}")
    scenario = load(given["scenario"])
    placed = {each.name: each for each in place(scenario, np.random.default_rng(0))}
    if robot not in placed:
        raise SwarmError(f"{given['scenario']}: no robot is named '{robot}'{nearest(robot, placed)}")
    own = placed[robot]
    if own.model.kind != "multirotor":
        raise SwarmError(f"{given['scenario']}: {robot} is a {own.model.kind}, must be a multirotor for this driver")
    return scenario, own
