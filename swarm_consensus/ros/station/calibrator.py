"""The node of `swarm calibrate`, which uses the topics of the vehicle's driver. The robot node must not be running.

==================  =================================  ====================================================
in ``odom``         nav_msgs/Odometry                  m, m/s, rad/s; pose in the world frame, twist in the body frame
in ``/tf``          tf2_msgs/TFMessage                 and ``/tf_static``; only if ``odom`` describes a sensor
out ``cmd_vel``     geometry_msgs/TwistStamped, Twist  m/s forward, left, up; rad/s
==================  =================================  ====================================================

Names are relative to the robot's namespace. The manoeuvres are in `swarm_consensus.vehicles.calibration`.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from geometry_msgs.msg import Twist, TwistStamped
from nav_msgs.msg import Odometry as OdometryMessage
from rclpy.clock import Clock, ClockType
from rclpy.node import Node
from rclpy.parameter import Parameter

from swarm_consensus.errors import SwarmError
from swarm_consensus.robot.messages import STOP, VelocityCommand
from swarm_consensus.ros.conversions import command_to_ros, odometry_frames, odometry_from_ros
from swarm_consensus.ros.drivers.deadman import NAME as DEADMAN
from swarm_consensus.ros.environment import client_environment
from swarm_consensus.ros.executor import EventLoop, session
from swarm_consensus.ros.processes import single_instance
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.robot.frames import FrameNames, RobotFrames
from swarm_consensus.ros.robot.tf import listen
from swarm_consensus.ros.ticks import tick_at
from swarm_consensus.ros.wire import read_numbers
from swarm_consensus.utilities.cdr import ODOMETRY, pack_stamp, pack_texts
from swarm_consensus.vehicles.calibration.flight import Ended, Flight
from swarm_consensus.vehicles.calibration.plan import Plan
from swarm_consensus.vehicles.calibration.track import STALE_S, Reading, StampClock

RATE = 20  # Hz, the command rate of a robot
WATCH_S = 0.5  # s, watchdog period


class Calibrator(Node):
    """Passes odometry to a calibration flight, and the flight's commands to the vehicle.

    `end` is called once at the end, and `tell` with a description of each new manoeuvre. `wait` is the timeout for the
    driver in s. Other keyword arguments go to rclpy's Node.
    """

    def __init__(
        self, plan: Plan, end: Callable[[], None], tell: Callable[[str], None], wait: float, **node: Any
    ) -> None:
        overrides = [Parameter("use_sim_time", value=plan.sim_time)]
        super().__init__(
            "calibrator", namespace=plan.robot, start_parameter_services=False, parameter_overrides=overrides, **node
        )
        self.ended: Ended | None = None
        self.fault = ""  # why the calibration could not start or continue
        self._plan, self._end, self._tell, self._wait = plan, end, tell, wait
        self._flight = Flight(plan.kind, plan.speed, plan.room, plan.radius, 1.0 / RATE)
        self._doing = ""
        self._reading: Reading | None = None  # received since the last step
        self._last = b""  # the last odometry message
        self._stamps = StampClock()
        names = FrameNames(plan.robot, body=plan.body_frame)
        self._frames = RobotFrames(time.monotonic, partial(listen, self), names)
        self._unused = ""  # why the last odometry could not be moved to the body
        self.begun = False  # the driver has been found
        self._born = self._stepped = time.monotonic()
        self._coordinates = pack_texts(f"{plan.robot}/base_link")
        self._cmd_vel = self.create_publisher(TwistStamped if plan.stamped else Twist, plan.cmd_vel, CLOCK.command)
        self.create_subscription(OdometryMessage, plan.odom, self._on_odometry, CLOCK.control, raw=True)
        self.create_timer(1.0 / RATE, self._step)
        self.create_timer(WATCH_S, self._watch, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def interrupt(self, end: Callable[[], None]) -> None:
        """Stop the vehicle, and call `end` once it is at rest."""
        self._end = end
        self._flight.abort("interrupted")
        self._send(STOP)

    def stop(self) -> None:
        """Send a stop command. Call this last, before the node is destroyed."""
        self._send(STOP)

    def _now(self) -> float:
        """Return simulated or monotonic time in s."""
        return float(self.get_clock().now().nanoseconds) * 1e-9 if self._plan.sim_time else time.monotonic()

    def _on_odometry(self, data: bytes) -> None:
        tick, odometry = odometry_from_ros(data, RATE)
        late = tick_at(self.get_clock().now().nanoseconds, RATE) - tick
        if odometry is None or (tick and late >= STALE_S * RATE):
            return
        stamp = read_numbers(data, ODOMETRY)[0]
        body = self._frames.centred(
            odometry, *odometry_frames(data), 1e-9 * (stamp or self.get_clock().now().nanoseconds)
        )
        self._unused = body.replace("Set body_frame to", "Set --body-frame to") if isinstance(body, str) else ""
        if isinstance(body, str):
            return
        if data != self._last or not tick:  # a repeated message is not a new measurement, unless it is unstamped
            self._reading = Reading(self._measured_at(stamp), body)
        self._last = data

    def _measured_at(self, stamp: int) -> float:
        """Return the time of a stamp in ns on the clock of `_now`, s; the arrival time if it is 0."""
        age = float(self.get_clock().now().nanoseconds - stamp) * 1e-9
        return self._stamps.measured_at(self._now(), age) if stamp else self._now()

    def _step(self) -> None:
        self._stepped = time.monotonic()
        if self.ended is not None or not self._ready():
            return
        reading, self._reading = self._reading, None
        answer = self._flight.step(self._now(), reading)
        if self._flight.doing != self._doing:
            self._doing = self._flight.doing
            self._tell(self._doing)
        if isinstance(answer, Ended):
            self.ended = self._explained(answer)
            self._end()
        elif answer is not None:
            self._send(answer)

    def _explained(self, ended: Ended) -> Ended:
        """Add to a failure what the odometry's frame may have to do with it."""
        if ended.data is None and self._unused:
            return replace(ended, reason=f"{ended.reason}; odometry is not used: {self._unused}")
        if ended.data is None and self._frames.is_body_assumed:
            doubt = (
                f"odometry describes '{self._frames.body}': if that is a sensor, publish its transform from base_link"
            )
            return replace(ended, reason=f"{ended.reason}; {doubt} on /tf_static")
        return ended

    def _ready(self) -> bool:
        """Return whether the driver has been found at least once."""
        self.begun = self.begun or (self._reading is not None and self._cmd_vel.get_subscription_count() > 0)
        return self.begun

    def _watch(self) -> None:
        """End the calibration if there is no driver, simulated time is paused, or another node sends commands."""
        now, topic = time.monotonic(), self._cmd_vel.topic_name
        if self.begun and now - self._stepped > self._wait:
            self.fault = "simulated time (/clock) is not advancing: resume the simulation"
            self._end()
        elif not self.begun and now - self._born > self._wait:
            self.fault = self._missing(topic)
            self._end()
        elif not self.fault and sum(it.node_name != DEADMAN for it in self.get_publishers_info_by_topic(topic)) > 1:
            self.fault = f"something else commands {self._plan.robot} on {topic}: stop its robot_node or joystick first"
            if self.begun:
                self._flight.abort(self.fault)  # sends stop commands until the vehicle is at rest
            else:
                self._end()

    def _missing(self, topic: str) -> str:
        """Describe which of the driver's topics is missing."""
        if self._plan.sim_time and not self.get_clock().now().nanoseconds:
            return f"no simulated time on /clock within {self._wait:g} s: start the simulation, or leave out --sim-time"
        odom = self.resolve_topic_name(self._plan.odom)
        if self._unused:
            return f"the odometry on {odom} is not used: {self._unused}"
        if self._reading is None:
            return (
                f"no usable odometry on {odom} within {self._wait:g} s: start the vehicle's driver, in the same "
                f"ROS_DOMAIN_ID and with a clock that agrees, or name its topic with --odom"
            )
        kind, other = ("TwistStamped", "--no-stamped") if self._plan.stamped else ("Twist", "--stamped")
        return f"no subscriber for {kind} on {topic}: pass {other}, or set the driver's topic with --cmd-vel"

    def _send(self, command: VelocityCommand) -> None:
        head = pack_stamp(self.get_clock().now().nanoseconds) + self._coordinates if self._plan.stamped else b""
        self._cmd_vel.publish(command_to_ros(command, head))


def calibrate(plan: Plan, tell: Callable[[str], None], wait: float) -> Ended:
    """Calibrate a vehicle and return the outcome. A stop command is sent in every case.

    Raises
    ------
    SwarmError
        If the driver is missing, or another node commands the vehicle.
    KeyboardInterrupt
        On SIGINT or SIGTERM, once the vehicle is at rest. A second signal does not wait for that.
    """
    with client_environment(), session([]), single_instance(plan.robot):
        loop = EventLoop()
        node = Calibrator(plan, loop.end, tell, wait)
        loop.add(node)
        try:
            loop.run()
            interrupted = loop.signal is not None
            if interrupted and node.begun:
                tell("interrupted: stopping")
                loop.remove(node)
                loop.close()
                loop = EventLoop()
                node.interrupt(loop.end)
                loop.add(node)
                loop.run()
        finally:
            node.stop()
            loop.close()
            node.destroy_node()
    if interrupted:
        raise KeyboardInterrupt
    if node.fault:
        raise SwarmError(node.fault)
    assert node.ended is not None
    return node.ended
