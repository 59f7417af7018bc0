"""Base class of the multirotor driver nodes, which run next to the robot node and in its namespace.

==================  =================================  =====================================================
in ``cmd_vel``      geometry_msgs/TwistStamped         m/s forward, left, up; rad/s
in ``status``       diagnostic_msgs/DiagnosticArray    from the robot node; ``armed`` triggers take-off and landing
out ``odom``        nav_msgs/Odometry                  m, m/s, rad/s; pose in the world frame, twist in the body frame
out ``battery``     sensor_msgs/BatteryState           ``percentage`` from 0 to 1, NaN if unknown
out ``vehicle``     diagnostic_msgs/DiagnosticStatus   OK while the vehicle follows ``cmd_vel``, otherwise the reason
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
from sensor_msgs.msg import BatteryState

from swarm_consensus.errors import SwarmError, nearest
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.ros.guarded_node import GuardedNode
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.wire import first_text, read_numbers
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot, place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.utilities.cdr import TWIST, WORLDS

TICK_S = 0.05  # period of the pilot state machine
REPORT_S = 0.2  # period of the topic `vehicle`; changes are published at once


class VehicleReport(Protocol):
    """The state of a vehicle."""

    @property
    def why(self) -> str:
        """Why the vehicle does not follow the robot node's commands; '' if and only if it does."""

    @property
    def wrong(self) -> tuple[str, ...]:
        """Problems with the vehicle's settings."""


class VehiclePilot(Protocol):
    """A driver's state machine, independent of ROS and of any clock."""

    def told(self, order: str, now: float) -> None:
        """Process the ``armed`` value from the robot node's status."""

    def steer(self, command: VelocityCommand, now: float, age: float) -> Sequence[Any]:
        """Return the requests that forward a velocity command."""

    def tick(self, now: float) -> Sequence[Any]:
        """Return the requests that are due."""

    def report(self, now: float) -> VehicleReport:
        """Return the state of the vehicle."""


class DriverNode(GuardedNode):
    """Passes messages between a robot node and its vehicle's pilot state machine.

    `name` is the node name, `steady` a monotonic clock in s, and `every` the polling period in s.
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
        self._next_tick = self._next_report = -math.inf  # when the next pilot tick and the next report are due
        self._last_report: VehicleReport | None = None
        self._odometry = self.create_publisher(Odometry, "odom", CLOCK.control)
        self._battery = self.create_publisher(BatteryState, "battery", CLOCK.control)
        self._vehicle = self.create_publisher(DiagnosticStatus, "vehicle", CLOCK.report)
        self.create_subscription(TwistStamped, "cmd_vel", self._on_command, CLOCK.command, raw=True)
        self.create_subscription(DiagnosticArray, "status", self._on_status, CLOCK.report)
        self.create_timer(every, self._look, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def send(self, request: Any) -> None:
        """Send a request to the vehicle."""
        raise NotImplementedError

    def listen(self, now: float) -> None:
        """Poll the vehicle, for drivers that do not receive its messages by callback."""

    def state(self, report: Any) -> DiagnosticStatus:
        """Return the message for the topic ``vehicle``."""
        raise NotImplementedError

    def _on_command(self, data: bytes) -> None:
        if first_text(data, TWIST) in WORLDS:
            text = "cmd_vel is east, north, up, but this driver expects forward, left, up: unset cmd_vel_frame"
            self.get_logger().error(text, throttle_duration_sec=5.0)
            return
        stamp, (*linear, _, _, turn) = read_numbers(data, TWIST)
        age = (self.get_clock().now().nanoseconds - stamp) * 1e-9 if stamp > 0 else 0.0
        for request in self._pilot.steer(VelocityCommand(np.array(linear), turn), self._steady(), age):
            self.send(request)

    def _on_status(self, message: DiagnosticArray) -> None:
        values = {each.key: each.value for status in message.status for each in status.values}
        if values.get("reason") != Reason.CLOCK:  # no tick has confirmed that order, so it must not allow a take-off
            self._pilot.told(values.get("armed", ""), self._steady())

    def _look(self) -> None:
        now = self._steady()
        with self.dropping("messages of the vehicle"):
            self.listen(now)
        if now >= self._next_tick:
            self._next_tick = _next(self._next_tick, TICK_S, now)
            for request in self._pilot.tick(now):
                self.send(request)
        self._publish_report(self._pilot.report(now), now)

    def _publish_report(self, report: VehicleReport, now: float) -> None:
        """Publish the report if it is due or has changed, and log the changes."""
        before, self._last_report = self._last_report, report
        if report == before and now < self._next_report:
            return
        if now >= self._next_report:
            self._next_report = _next(self._next_report, REPORT_S, now)
        self._vehicle.publish(self.state(report))
        logger = self.get_logger()
        for fault in report.wrong:
            if before is None or fault not in before.wrong:
                logger.warning(fault)
        if before is None or report.why != before.why:
            logger.info(report.why or "follows the commands of the robot's node")


def _next(due: float, every: float, now: float) -> float:
    """Return the next deadline in s. A delay shorter than one period does not lower the rate."""
    return due + every if due + every > now else now + every


def vehicle_to_ros(robot: str, why: str, hardware: str, values: Mapping[str, str]) -> DiagnosticStatus:
    """Return a DiagnosticStatus that is OK, with no message, if and only if the vehicle follows commands."""
    return DiagnosticStatus(
        level=DiagnosticStatus.WARN if why else DiagnosticStatus.OK,
        name=f"{robot}: vehicle",
        message=why,
        hardware_id=hardware,
        values=[KeyValue(key=key, value=value) for key, value in values.items()],
    )


def load_multirotor(given: Mapping[str, Any], namespace: str, connection: str) -> tuple[Scenario, PlacedRobot]:
    """Load the world file named in a driver's parameters, and return it with the driver's robot.

    `connection` describes that parameter, for the error message. Raises `SwarmError` if a parameter is missing, the
    world file is invalid, or it has no multirotor of that name.
    """
    robot = given.get("robot") or namespace.rpartition("/")[2]
    if not robot:
        raise SwarmError("parameter robot is missing: set it, or set the namespace (__ns) to the robot's name")
    if not given.get("scenario"):
        raise SwarmError(
            "parameter scenario is missing: the path of a placed world file, such as runs/<run>/world.yaml"
        )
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
