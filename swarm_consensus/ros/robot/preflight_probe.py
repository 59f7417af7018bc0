"""The preflight measurements of a robot node.

====================  =================================  ====================================================
in ``odom``           nav_msgs/Odometry                  as for the robot node
in ``battery``        sensor_msgs/BatteryState           as for the robot node
in ``vehicle``        diagnostic_msgs/DiagnosticStatus   as for the robot node; ``parameters`` lists wrong settings
out ``preflight``     diagnostic_msgs/DiagnosticArray    every 2 s while subscribed: the check results, and the
                                                         measurements as JSON (`preflight.readiness`)
====================  =================================  ====================================================
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from diagnostic_msgs.msg import DiagnosticArray, DiagnosticStatus, KeyValue
from nav_msgs.msg import Odometry
from rclpy.clock import Clock, ClockType
from rclpy.node import Node
from sensor_msgs.msg import BatteryState

from swarm_consensus import __version__, compiled
from swarm_consensus.agreement.folder_disk import FOLDER
from swarm_consensus.ground_station.preflight.checks import (
    checks_of,
    command_conflicts,
    digest,
    problems,
    reason_to_wait,
)
from swarm_consensus.ground_station.preflight.computer import free_bytes, store_time, synchronised
from swarm_consensus.ground_station.preflight.meter import WINDOW_S, OdometryMeter, RadioMeter
from swarm_consensus.ground_station.preflight.readiness import GnssTime, Nav2Stats, Readiness, encode, gnss_time_of
from swarm_consensus.ground_station.relay import packets
from swarm_consensus.ground_station.relay.forwarder import ReportForwarder
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import LifeState
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.ros.link.radio_link import RadioLink
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.reports import compress
from swarm_consensus.ros.robot.battery import BatteryReader
from swarm_consensus.ros.robot.command_watch import CommandWatch
from swarm_consensus.ros.robot.commands import driver_types
from swarm_consensus.ros.robot.driver_exposure import DriverExposure
from swarm_consensus.ros.robot.frames import RobotFrames
from swarm_consensus.ros.robot.robot_parameters import RobotParameters
from swarm_consensus.ros.wire import read_numbers
from swarm_consensus.utilities.cdr import ODOMETRY, WORLDS

if TYPE_CHECKING:
    from swarm_consensus.network.emulation import RadioEmulator
    from swarm_consensus.ros.robot.nav2_client import Nav2Client
    from swarm_consensus.ros.robot.scan_input import ScanInput

TOPIC, MEASURED = "preflight", "measured"
POLL_S = 0.5  # period of the checks
REPORT_S = 2.0  # publishing period; with 100 robots a message is 12 kB
BATTERY_WAIT_S = 12.0  # for the first message of a battery publisher: a TurtleBot 4 reports every 10 s
FIRST = "running the preflight checks"  # status until the first result


class PreflightProbe:
    """Keeps a robot from moving until its on-board preflight checks pass, and while its commands have a conflict.

    After that it measures only while ``preflight`` has a subscriber, such as `swarm preflight` or ``ros2 topic echo``.
    `steady` is a monotonic clock in s. With `simulated` time, the system clock need not be synchronised.
    `scans` is the node's scan input, if the vehicle has a scanner. `settings` is the world's `settings_digest`.
    `longest_tick` returns the duration of the node's longest recent tick, s. `link` supplies the frames.
    It also measures while a station asks `reports` for it, and sends the measurements there.
    `frames` supplies the transforms that the odometry uses. With an `emulator`, it measures the real network, but
    reports only the senders whose frames reach the agent. `nav2` is the node's client, if Nav2 drives the robot.
    With `on_board`, a driver that other computers can reach is a conflict, except in `simulated` time.
    """

    def __init__(
        self,
        node: Node,
        agent: Agent,
        params: RobotParameters,
        steady: Callable[[], float] = time.monotonic,
        *,
        simulated: bool = False,
        scans: ScanInput | None = None,
        settings: str = "",
        longest_tick: Callable[[], float | None] = lambda: None,
        link: RadioLink | None = None,
        reports: ReportForwarder | None = None,
        frames: RobotFrames | None = None,
        emulator: RadioEmulator | None = None,
        nav2: Nav2Client | None = None,
        on_board: bool = False,
    ) -> None:
        self._node, self._agent, self._steady, self._simulated = node, agent, steady, simulated
        self._name, self._scans, self._longest_tick, self._reports = params.robot, scans, longest_tick, reports
        self._frames = frames
        self._emulator = emulator
        self._nav2 = nav2
        self._folder = params.storage or params.scenario.parent / FOLDER
        self._store = store_time(self._folder)
        self._text, self._settings = digest(params.scenario.read_bytes()), settings
        self._set_out = agent.config.restarted
        self._batteries = BatteryReader(params.battery_full)
        self._charge: float | None = None
        self._battery_due: float | None = None  # s, deadline for the first message; None: no publisher seen
        self._battery_topic = node.resolve_topic_name("battery")
        # Unlike the other subscriptions, this one is permanent: a battery may report less than once per `WINDOW_S`.
        node.create_subscription(BatteryState, "battery", self._on_battery, CLOCK.control)
        self._driver, self._vehicle, self._parameters = False, "", tuple[str, ...]()
        self._gnss_time: GnssTime | None = None
        self._subscriptions: list[Any] = []
        self._since = 0.0  # s, when measuring started
        self._next = 0.0  # s, earliest time of the next report
        self._ready = False
        self._commands = node.resolve_topic_name("cmd_vel")
        self._watch = CommandWatch(node, self._commands, params.cmd_vel_frame in WORLDS, steady)
        self._exposure = DriverExposure(node, self._commands, steady) if on_board and not simulated else None
        self._publisher = node.create_publisher(DiagnosticArray, TOPIC, CLOCK.report)
        agent.unready = FIRST
        self._subscribe()
        if link is not None:
            link.listeners.append(self._on_frame)
        node.create_timer(POLL_S, self.look, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def _subscribe(self) -> None:
        config, node = self._agent.config, self._node
        self._since = self._steady()
        self._odometry = OdometryMeter(config.roster[config.index].speed)
        self._air = RadioMeter(config.index, config.names, config.rate, staggered=not self._simulated)
        if self._scans is not None:
            self._scans.measure(True)
        self._subscriptions = [
            node.create_subscription(Odometry, "odom", self._on_odometry, CLOCK.control, raw=True),
            node.create_subscription(DiagnosticStatus, "vehicle", self._on_vehicle, CLOCK.control),
        ]

    def _unsubscribe(self) -> None:
        for subscription in self._subscriptions:
            self._node.destroy_subscription(subscription)
        self._subscriptions = []
        if self._scans is not None:
            self._scans.measure(False)

    def look(self) -> None:
        """Update whether the robot may move, and publish a report if there is a subscriber."""
        is_called = self._reports is not None and self._reports.is_asked(packets.MEASURED)
        subscribed = is_called or self._publisher.get_subscription_count() > 0
        if self._battery_due is None and self._node.count_publishers(self._battery_topic):
            self._battery_due = self._steady() + BATTERY_WAIT_S
        if self._ready:
            conflicts = command_conflicts(self._watch.rivals(), self._watch.frame_fault(), self._exposed())
            self._agent.unready = next(conflicts, "")
        if not self._subscriptions:
            if subscribed:
                self._subscribe()
            return
        measured, early = self._measured(), self._steady() - self._since < WINDOW_S
        if not self._ready:
            reason = reason_to_wait(measured, self._agent.config)
            self._agent.unready = FIRST if reason and early else reason  # the driver may not be discovered yet
            self._ready = not reason
            self._set_out = self._set_out or self._ready
        if subscribed and not early and self._steady() >= self._next:
            self._next = self._steady() + REPORT_S
            self._publish(measured)
        if self._ready and not subscribed and not early:
            self._unsubscribe()

    def _exposed(self) -> str:
        return "" if self._exposure is None else self._exposure.fault()

    def _measured(self) -> Readiness:
        node, agent = self._node, self._agent
        now, own = self._now(), (node.get_name(), node.get_namespace())
        publishers = node.get_publishers_info_by_topic(self._commands)
        mine = [each.topic_type for each in publishers if (each.node_name, each.node_namespace) == own]
        sensed, heard = agent.sensed, [*agent.neighbours.heard]
        heard += [robot for robot in agent.config.computers if agent.neighbours.lease.last[robot] >= 0]
        fingerprint, frames = agent.config.fingerprint, self._frames
        air, emulator = self._air.measured(now, heard), self._emulator
        if emulator is not None:  # a sender out of range would look like one whose key is refused
            air = {name: stats for name, stats in air.items() if emulator.hears(agent.names.index(name))}
        return Readiness(
            robot=self._name,
            version=__version__,
            text=self._text,
            world="" if fingerprint is None else fingerprint.digest.hex(),
            sections={} if fingerprint is None else dict(fingerprint.sections),
            settings=self._settings,
            set_out=self._set_out or agent.parts.life.resumes_flight,
            odometer=self._odometry.measured(now),
            blind=agent.blind,
            stale=agent.parts.tracking.is_stale,
            place=None if sensed is None else tuple(sensed.position.tolist()),
            heading=0.0 if sensed is None else heading_of(sensed.orientation),
            commands=mine[0] if mine else "",
            takers=tuple(sorted(set(driver_types(node, self._commands)))),
            rivals=self._watch.rivals(),
            misread=self._watch.frame_fault(),
            exposed=self._exposed(),
            charge=self._charge,
            battery_pending=self._battery_due is not None and self._steady() < self._battery_due,
            driver=self._driver,
            vehicle=self._vehicle,
            parameters=self._parameters,
            air=air,
            refused=dict(agent.refused()),
            free=free_bytes(self._folder),
            store=self._store,
            synchronised=self._simulated or synchronised(),
            gnss_time=self._gnss_time,
            speed_warning=agent.config.speed_warning,
            scanners=() if self._scans is None else self._scans.measured(),
            longest_tick=self._longest_tick(),
            uncompiled="" if compiled.RUNS else compiled.BUILD,
            transforms=() if frames is None else frames.measured(),
            assumed_body=frames.body if frames is not None and frames.is_body_assumed else "",
            emulation="" if emulator is None else emulator.description,
            nav2=None if self._nav2 is None else Nav2Stats(self._nav2.unavailable, tuple(self._nav2.problems())),
        )

    def _publish(self, measured: Readiness) -> None:
        found, checks = problems(measured, self._agent.config), checks_of(self._agent.config)
        values = {check: "; ".join(each.text for each in found if each.check == check) or "ok" for check in checks}
        values[MEASURED] = encode(measured).decode()
        red = [each for each in found if each.red]
        message = DiagnosticArray()
        message.header.stamp = self._node.get_clock().now().to_msg()
        message.status = [
            DiagnosticStatus(
                level=DiagnosticStatus.ERROR if red else DiagnosticStatus.WARN if found else DiagnosticStatus.OK,
                name=f"{self._name}: {TOPIC}",
                message=red[0].text if red else "ready",
                hardware_id=self._name,
                values=[KeyValue(key=key, value=value) for key, value in values.items()],
            )
        ]
        self._publisher.publish(message)
        if self._reports is not None:
            self._reports.offer(packets.MEASURED, lambda: compress(encode(measured)))

    def _now(self) -> float:
        """Return the robot's Unix time in s."""
        return float(self._node.get_clock().now().nanoseconds) * 1e-9

    def _on_odometry(self, data: bytes) -> None:
        stamp, numbers = read_numbers(data, ODOMETRY)
        self._odometry.take(self._now(), 1e-9 * stamp, numbers[:3])

    def _on_frame(self, data: bytes) -> None:
        if self._subscriptions:
            self._air.grow(self._agent.names)
            self._air.take(data, self._now())

    def _on_battery(self, message: BatteryState) -> None:
        self._charge, self._battery_due = self._batteries.read(message), -math.inf

    def _on_vehicle(self, message: DiagnosticStatus) -> None:
        values = {pair.key: pair.value for pair in message.values}
        self._driver = True
        is_fit = message.level == DiagnosticStatus.OK or values.get("state") == LifeState.READY
        self._vehicle = "" if is_fit else message.message
        self._parameters = tuple(filter(None, values.get("parameters", "").split("; ")))
        self._gnss_time = gnss_time_of(values.get("clock_error_s", ""), values.get("clock", ""))
