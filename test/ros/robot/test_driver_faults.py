"""A robot stops and reports why if its driver dies, lags, jumps, or changes its frame or mode."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
import pytest
from diagnostic_msgs.msg import DiagnosticStatus
from fakes import RATE, FakeClock, FakeNode, orders
from nav_msgs.msg import Odometry as OdometryMessage
from rclpy.serialization import serialize_message

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import TickInput, TickOutput
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.robot.inputs import DEADMAN_S, FromClock
from swarm_consensus.ros.ticks import tick_nanoseconds, write_stamp

START = 1000  # tick
FAULT = 2 * RATE  # ticks after the start
Driver = Callable[["Flight", OdometryMessage], OdometryMessage | None]


class Flight:
    """One multirotor heading east, with odometry from a driver that may fail."""

    def __init__(self, driver: Driver) -> None:
        self.node, self.steady, self.agent = FakeNode(), FakeClock(), Agent(orders())
        self.answers: list[TickOutput] = []
        self._driver, self._place = driver, np.array([0.0, 0.0, 1.0])
        self.steady.pass_s(100.0)
        FromClock(self.node, RATE, CLOCK, self._tick, self.steady)

    def _tick(self, tick_input: TickInput) -> None:
        self.answers.append(self.agent.tick(tick_input))

    def fly(self, ticks: int) -> None:
        for tick in range(START, START + ticks):
            told = OdometryMessage()
            told.header.frame_id = "map"
            write_stamp(told.header.stamp, tick, RATE)
            where = told.pose.pose.position
            where.x, where.y, where.z = self._place.tolist()
            told.pose.pose.orientation.w = 1.0
            message = told if tick < START + FAULT else self._driver(self, told)
            if message is not None:
                self.node.hear("odom", serialize_message(message))
            self.node.clock.nanoseconds = tick_nanoseconds(tick, RATE)
            self.steady.pass_s(1.0 / RATE)
            self.node.timers[0]()
            self._place = self._place + self.answers[-1].command.linear / RATE


def dies(_: Flight, __: OdometryMessage) -> None:
    return None


def lags(_: Flight, told: OdometryMessage) -> OdometryMessage:
    told.header.stamp.sec -= 2
    return told


def jumps(_: Flight, told: OdometryMessage) -> OdometryMessage:
    told.pose.pose.position.y += 0.9
    return told


def changes_frame(_: Flight, told: OdometryMessage) -> OdometryMessage:
    told.header.frame_id = "odom"
    return told


def changes_mode(flight: Flight, told: OdometryMessage) -> OdometryMessage:
    flight.node.hear("vehicle", DiagnosticStatus(level=DiagnosticStatus.WARN, message="flown by its pilot in LOITER"))
    return told


@pytest.mark.parametrize(
    ("driver", "why"),
    [
        (dies, "odometry stale"),
        (lags, "odometry not used: its stamp is 1.9 s behind this computer's ROS time"),
        (jumps, "odometry jumped by 0.9 m: correct its localisation, or order resume if it is right"),
        (changes_frame, "odometry not used: it is in frame 'odom', not in 'map', and "),
        (changes_mode, "flown by its pilot in LOITER"),
    ],
)
def test_robot_stops_within_the_timeout_and_reports_why(driver: Driver, why: str) -> None:
    flight = Flight(driver)
    flight.fly(FAULT + round(DEADMAN_S * RATE) + 1)
    speeds = [float(answer.command.linear[0]) for answer in flight.answers]
    assert min(speeds[RATE:FAULT]) > 0.5
    assert speeds[-1] == 0.0
    told = flight.answers[-1].status
    assert told is not None
    assert told.mode.startswith(why)
