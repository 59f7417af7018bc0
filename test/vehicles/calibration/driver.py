"""A DDS driver for a simulated vehicle in accelerated time: ``driver.py ROBOT SPEEDUP TRAITS RIVAL``.

RIVAL is 1 to add a second command publisher. The driver prints ``ready`` once it runs, and exits when its standard
input is closed.
"""

from __future__ import annotations

import json
import sys
import threading
import time
from typing import Any

from geometry_msgs.msg import TwistStamped
from nav_msgs.msg import Odometry as OdometryMessage
from rclpy.clock import Clock, ClockType
from rclpy.node import Node
from standin import Body, Traits

from swarm_consensus.ros.conversions import command_from_ros, odometry_to_ros
from swarm_consensus.ros.executor import EventLoop, session
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.sim.fleet import SimClock
from swarm_consensus.utilities.cdr import pack_texts

RATE = 50  # Hz, of odometry
LATE = 2  # ticks within one command period; after more it slows to real time, or a delayed sender would miss steps


class Driver(Node):
    """Moves a body by its commands, in simulated time."""

    def __init__(self, robot: str, speedup: float, traits: Traits) -> None:
        super().__init__("driver", namespace=robot, enable_rosout=False, start_parameter_services=False)
        self._body, self._tick = Body(traits), 1
        self._told, self._stepped = 0, 0.0  # tick of the last command, and time of the last step, s
        self._frames = pack_texts("map", f"{robot}/base_link")
        self._clock_topic = SimClock(self, RATE)
        self._odom = self.create_publisher(OdometryMessage, "odom", CLOCK.control)
        self.create_subscription(TwistStamped, "cmd_vel", self._on_command, CLOCK.command, raw=True)
        self.create_timer(1.0 / RATE / speedup, self._step, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def _on_command(self, data: bytes) -> None:
        command = command_from_ros(data, RATE)[1]
        assert command is not None
        self._body.tell(*command.linear.tolist(), command.yaw_rate)
        self._told = self._tick

    def _step(self) -> None:
        late, now = self._tick - self._told > LATE, time.monotonic()
        if late and now - self._stepped < 1.0 / RATE:
            return
        self._stepped = now
        self._body.run(1.0 / RATE)
        self._tick += 1
        self._clock_topic.publish(self._tick)
        self._odom.publish(odometry_to_ros(self._body.sense(), self._tick, RATE, self._frames))


def run(robot: str, speedup: str, traits: str, rival: str) -> None:
    with session():
        loop: Any = EventLoop()
        driver = Driver(robot, float(speedup), Traits(**json.loads(traits)))
        if int(rival):
            driver.create_publisher(TwistStamped, "cmd_vel", CLOCK.command)
        loop.add(driver)
        threading.Thread(target=lambda: (sys.stdin.read(), loop.end()), daemon=True).start()
        sys.stdout.write("ready\n")
        sys.stdout.flush()
        loop.run()
        loop.close()


if __name__ == "__main__":
    run(*sys.argv[1:])
