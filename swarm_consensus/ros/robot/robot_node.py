"""The robot node: connects `swarm_consensus.robot.agent.Agent` to ROS 2 topics, time and parameters.

Names are relative to the namespace ``/<robot>``.

======================  =================================  ==========================================================
in ``odom``             nav_msgs/Odometry                  m, m/s, rad/s; pose in the world frame, twist in body frame
in ``/tf``              tf2_msgs/TFMessage                 and ``/tf_static``; only if an input is in another frame
in ``amcl_pose``        PoseWithCovarianceStamped          m^2; only its covariance, if a localiser publishes on tf
in ``scan``             sensor_msgs/LaserScan              or PointCloud2; ``scan_2``, ... for further scanners
in ``rx``               std_msgs/UInt8MultiArray           one frame or a bundle of them (docs/specification/frames.md)
in ``readings``         std_msgs/Float64MultiArray         sensor readings in their own units, if there are sensors
in ``battery``          sensor_msgs/BatteryState           ``percentage`` from 0 to 1, if there is a battery
in ``vehicle``          diagnostic_msgs/DiagnosticStatus   OK if the vehicle follows commands, otherwise the reason
in ``cmd_vel_in``       geometry_msgs/Twist, TwistStamped  the user's velocity, if the world file enables it
in ``plan``             nav_msgs/Path                      likewise: the user's path, m; see `external_inputs`
in ``goal_pose``        geometry_msgs/PoseStamped          likewise: a goal, also as the action ``navigate_to_pose``
in ``asked``            std_msgs/UInt8MultiArray           an operator's query of the replicated log, if there is one
out ``told``            std_msgs/UInt8MultiArray           one page of the log per query (docs/specification/frames.md)
in, out ``task/*``      std_msgs/String                    and other text topics of the world's systems
out ``cmd_vel``         geometry_msgs/TwistStamped, Twist  m/s forward, left, up; rad/s
out ``tx``              std_msgs/UInt8MultiArray           one frame per tick
out ``status``          diagnostic_msgs/DiagnosticArray    2 Hz
out ``preflight``       diagnostic_msgs/DiagnosticArray    real robots only, see `preflight_probe`
out ``discovered_map``  nav_msgs/OccupancyGrid             latched, if any robot has a scanner
out ``markers``         visualization_msgs/MarkerArray     setpoint and velocities, m; 2 Hz while subscribed
out ``neighbours``      visualization_msgs/MarkerArray     maintained links, m; 2 Hz while subscribed
out ``neighbours/*``    nav_msgs/Odometry                  ``NAME/odom``: a neighbour's last state, while subscribed
out ``/swarm/markers``  visualization_msgs/MarkerArray     both of these and the body, for all robots (RViz)
out ``/diagnostics``    diagnostic_msgs/DiagnosticArray    ``status`` of all robots
service ``halt``        std_srvs/Trigger                   stop until resumed
service ``resume``      std_srvs/Trigger                   refused if operators have roles: use a signed order
service ``arm``         std_srvs/Trigger                   as ``resume``; also ``land`` and ``home``
service ``disarm``      std_srvs/Trigger                   a drone's as ``resume``; a rover's is never refused
service ``lock/*``      std_srvs/SetBool                   acquire or release a lock of ``agreement.locks``
======================  =================================  ==========================================================

By default, no other computer can reach these topics and services; see `swarm_consensus.ros.reach`.
With ``navigation:=nav2``, it is a client of Nav2's actions; see `swarm_consensus.ros.robot.nav2_client`.
With ``link:=udp``, datagrams replace ``rx`` and ``tx``; see `swarm_consensus.ros.link.radio_link`.
On SIGINT or SIGTERM the node stops the vehicle, leaves the swarm and exits. A retired robot's node exits with status 0.
A computer of ``agreement.computers`` runs a `ComputerNode`. It reads no sensor, and publishes no command and no marker.
The parameters are in `swarm_consensus.ros.robot.robot_parameters.PARAMETERS`.
"""

from __future__ import annotations

import gc
import math
import sys
import time
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from diagnostic_msgs.msg import DiagnosticArray, KeyValue
from geometry_msgs.msg import Twist, TwistStamped
from rclpy.clock import Clock, ClockType
from std_msgs.msg import UInt8MultiArray
from std_srvs.srv import Trigger
from visualization_msgs.msg import MarkerArray

from swarm_consensus import __version__
from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import SwarmError
from swarm_consensus.flight_record.folder import RecordFolder
from swarm_consensus.flight_record.recorded_agent import RecordedAgent
from swarm_consensus.flight_record.recorder import FlightRecorder
from swarm_consensus.ground_station.fleet.modules import module_digests
from swarm_consensus.ground_station.preflight.checks import settings_digest
from swarm_consensus.ground_station.relay.packets import STATUS
from swarm_consensus.ground_station.relay.queries import answer_questions
from swarm_consensus.motion.behaviours import SHIPPED
from swarm_consensus.motion.planning.path_planner import load_graph_search
from swarm_consensus.network.link_settings import LinkSettings
from swarm_consensus.robot.admission.membership import LEAVE_S
from swarm_consensus.robot.admission.notices import FLEET
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.life.local_orders import LocalOrder
from swarm_consensus.robot.messages import (
    STOP,
    ControllerReport,
    ExternalInput,
    LifeState,
    Status,
    TickInput,
    TickOutput,
    VelocityCommand,
)
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S
from swarm_consensus.ros.confinement import node_session
from swarm_consensus.ros.conversions import status_to_ros
from swarm_consensus.ros.early_parameters import early_parameters
from swarm_consensus.ros.environment import (
    frames_leave,
    is_bound_to_loopback,
    multicast_warning,
    robot_environment,
    shared_memory_warning,
)
from swarm_consensus.ros.executor import EventLoop, run_main
from swarm_consensus.ros.guarded_node import GuardedNode
from swarm_consensus.ros.link.radio_link import AIR, OWN_TOPICS, RadioLink
from swarm_consensus.ros.markers import body_markers, link_markers, motion_markers
from swarm_consensus.ros.parameter_services import offer_parameters
from swarm_consensus.ros.processes import die_with_parent, single_instance
from swarm_consensus.ros.qos import CLOCK, LOCKSTEP, QUERIES, QosProfiles
from swarm_consensus.ros.reach import GraphReach, exposure_warning, reach_of, with_link_default
from swarm_consensus.ros.reports import status_to_report
from swarm_consensus.ros.robot.commands import CommandPublisher
from swarm_consensus.ros.robot.foreign_subscribers import POLL_S, SubscriberGuard
from swarm_consensus.ros.robot.frames import FrameNames, RobotFrames
from swarm_consensus.ros.robot.inputs import (
    DEFAULT_DRIVERS,
    DriverSettings,
    FromClock,
    FromWorld,
    InputSource,
    without_numbers,
)
from swarm_consensus.ros.robot.neighbour_odometry import NeighbourOdometry
from swarm_consensus.ros.robot.preflight_probe import PreflightProbe
from swarm_consensus.ros.robot.reporting import RobotReports
from swarm_consensus.ros.robot.robot_parameters import (
    PARAMETERS,
    Pace,
    RobotParameters,
    check_parameters,
    is_recorded,
    load_agent,
    radio_emulator,
    read_scenario,
    record_folder,
    scan_frames,
    values_in_force,
    warning,
    with_start_checks,
)
from swarm_consensus.ros.robot.staggered_sender import StaggeredSender
from swarm_consensus.ros.robot.tf import listen
from swarm_consensus.ros.stopwatch import Stopwatch
from swarm_consensus.ros.switches import offer_switch
from swarm_consensus.ros.text_topics import TextTopics
from swarm_consensus.ros.ticks import tick_at
from swarm_consensus.ros.watchdog import Watchdog
from swarm_consensus.ros.wire import frame_from_ros, frame_to_ros
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.emulation import emulation_warnings
from swarm_consensus.scenario.limits import read_text
from swarm_consensus.scenario.models import has_autopilot
from swarm_consensus.scenario.reading.find import version_of_world
from swarm_consensus.scenario.reading.loading import dump
from swarm_consensus.scenario.reading.migration import is_migrated
from swarm_consensus.scenario.surfaces import without_surfaces
from swarm_consensus.vehicles.navigation import NAV2

if TYPE_CHECKING:
    from swarm_consensus.network.emulation import RadioEmulator
    from swarm_consensus.ros.discovered_map import MapOutput
    from swarm_consensus.ros.robot.external_inputs import ExternalInputs
    from swarm_consensus.ros.robot.nav2_client import Nav2Client
    from swarm_consensus.ros.robot.scan_input import ScanInput

MESSAGES = (DiagnosticArray, MarkerArray, Trigger, Twist, TwistStamped, UInt8MultiArray)  # used by every robot
REPORTS_HZ = 2  # Hz, of status and markers
MARKERS_HZ = 30  # Hz, maximum total rate on /swarm/markers
DISCOVERY_PERIODS = 10  # watchdog periods (5 s) allowed for subscribers to be discovered
KEY_FAULTS = {"forged", "stranger", "kind", "expired", "unkept"}  # rejection causes that are not the radio's fault
SLOW = 2.0  # periods; a longer tick is logged
RECENT_S = 10  # s, the window of the longest tick
_GROUNDED = (LifeState.PREFLIGHT, LifeState.READY, LifeState.LANDED)
_ANSWERS: dict[LocalOrder, str] = {  # replies to the orders that need a signature if there are operators
    "resume": "resumes",
    "arm": "arms as soon as its checks pass",
    "disarm": "lands and disarms",
    "land": "lands",
    "home": "returns to its take-off point and lands",
}


class RobotNode(GuardedNode):
    """Passes tick inputs to an agent and publishes its outputs.

    Parameters
    ----------
    agent
        The robot's logic.
    pace
        ``lockstep``: one tick per input from the world node; ``clock``: one tick per period of ROS time.
    stamped
        Whether ``cmd_vel`` is a TwistStamped; None to match the subscriber.
    cmd_vel_frame
        The ``frame_id`` of ``cmd_vel``; '' for the robot's body frame.
    drivers
        Settings that describe the vehicle's drivers.
    goals
        False: leave ``goal_pose`` and ``navigate_to_pose`` to another node, whether or not it is running.
    network
        The link of a real robot, which also staggers its frames; None in a simulation.
    nav2
        The namespace of the Nav2 that drives the robot, '' for the robot's own; None if the node itself does.
    node
        Further arguments of rclpy's Node.
    """

    emulator: RadioEmulator | None = None  # set by `emulate`
    _guard: SubscriberGuard | None = None  # set by `shun_vehicles`
    _postponed: TickInput | None = None  # in lockstep, until the guard knows the names of the subscribers
    _retries: Any = None  # the timer of that tick

    def __init__(
        self,
        agent: Agent,
        pace: Pace,
        stamped: bool | None = True,
        cmd_vel_frame: str = "",
        drivers: DriverSettings = DEFAULT_DRIVERS,
        goals: bool = True,
        network: LinkSettings | None = None,
        nav2: str | None = None,
        **node: Any,
    ) -> None:
        # In lockstep, the simulator's messages run the tick.
        super().__init__("robot", agent.parts.systems.errors, pace == "clock", start_parameter_services=False, **node)
        self._agent = agent
        self._rate = agent.config.rate
        self._name = agent.config.roster[agent.config.index].name
        self._due = 0  # tick of the next status
        qualities = LOCKSTEP if pace == "lockstep" else CLOCK
        frame, usual = cmd_vel_frame or f"{self._name}/base_link", agent.config.vehicle.dims == 3
        self._commands = CommandPublisher(self, stamped, qualities.command, frame, self._rate, usual)
        self.on_refusal: Callable[[SwarmError], None] = _raise
        self._heading = 0.0  # rad, from the last odometry
        self.link = RadioLink(self, None, network, OWN_TOPICS) if pace == "clock" else None
        self._tx = self.create_publisher(UInt8MultiArray, "tx", qualities.air) if self.link is None else None
        self._status = self.create_publisher(DiagnosticArray, "status", qualities.report)
        self._offer_views()
        self._diagnostics = self.create_publisher(DiagnosticArray, "/diagnostics", CLOCK.report)
        self._offer_services()
        self._texts = TextTopics(self, agent)
        if agent.answers:
            self._pages = self.create_publisher(UInt8MultiArray, "told", QUERIES)
            self.create_subscription(UInt8MultiArray, "asked", self._on_question, QUERIES, raw=True)
        self._real, self._drivers = pace == "clock", drivers
        self._unheard = 0  # consecutive watchdog periods without a subscriber to cmd_vel
        self.stopwatch = Stopwatch.of(self)
        self._sender: StaggeredSender | None = None
        if self.link is not None and network is not None and not self.stopwatch.is_simulated:
            self._sender = StaggeredSender(self, self.link.send, agent.config.index, self._rate)
        names = FrameNames(self._name, drivers.world_frame, drivers.body_frame, frame)
        self.frames = RobotFrames(self.stopwatch, partial(listen, self), names)
        self._inputs = self._source(qualities)
        self.scans = self._scan_input()
        self.nav2 = None if nav2 is None else self._nav2_client(nav2)
        self._external = self._external_inputs(goals)
        self._map = self._map_output()
        self._durations: deque[float] = deque(maxlen=RECENT_S * self._rate)  # s, of recent ticks
        self._last_status: Status | None = None
        self._periods_behind = 0  # for which the clock has been behind the last tick
        self._seen = -1  # tick at the last watchdog call
        self._leaves_until: float | None = None  # s, monotonic; set once the robot leaves
        self.on_left: Callable[[], None] = lambda: None  # called when it has left, after `leave` or its retirement
        self.recorder: FlightRecorder | None = None  # that of the agent, for the status
        self.reports: RobotReports | None = None  # to ground stations; only a real robot sends them
        self._unrecorded = False  # its trouble has been logged
        self._mode = self._link_fault = ""  # as last logged
        self._warnings: set[str] = set()  # of the systems, in the last status
        self._logged_causes: set[str] = set()  # rejection causes already logged
        if self._real:
            load_graph_search()  # many lost robots make even an open site a large graph
            self._start_watchdogs()

    def _start_watchdogs(self) -> None:
        steady = Clock(clock_type=ClockType.STEADY_TIME)
        self.create_timer(DEADMAN_S, self._watch, clock=steady)
        self.create_timer(1.0 / self._rate, self._watch_clock, clock=steady)

    def _offer_views(self) -> None:
        """Create the outputs that show the robot and its neighbours to whoever subscribes."""
        self._markers = self.create_publisher(MarkerArray, "markers", 1)
        self._neighbours = self.create_publisher(MarkerArray, "neighbours", 1)
        self._all_markers = self.create_publisher(MarkerArray, "/swarm/markers", CLOCK.report)
        self._neighbour_odometry = NeighbourOdometry(self, self._agent)

    def _offer_services(self) -> None:
        self.create_service(Trigger, "halt", self._halt)
        for order in _ANSWERS:
            self.create_service(Trigger, order, partial(self._order, order))
        for name, switch in self._agent.switches().items():
            offer_switch(self, name, switch)

    def _source(self, qualities: QosProfiles) -> InputSource:
        """Create the source of tick inputs, with its subscriptions."""
        config = self._agent.config
        needs: dict[str, Any] = {"readings": config.readings, "battery": config.battery is not None}
        if not self._real:
            needs["scans"] = bool(config.vehicle.scanners)
            return FromWorld(self, self._rate, qualities, self._tick, driver=self._drivers.simulated, **needs)
        needs["battery"] = needs["battery"] or config.vehicle.dims == 3  # a drone returns home on low battery
        needs |= {"drivers": self._drivers, "link": self.link, "frames": self.frames}
        return FromClock(self, self._rate, qualities, self._tick, self.stopwatch, **needs)

    def _scan_input(self) -> ScanInput | None:
        """Subscribe to the vehicle's scanners. In lockstep, scans are part of the simulator's input."""
        vehicle, source = self._agent.config.vehicle, self._inputs
        if not vehicle.scanners or not isinstance(source, FromClock):
            return None
        from swarm_consensus.ros.robot.scan_input import ScanInput  # noqa: PLC0415 - not all robots have a scanner

        source.scans = ScanInput(self, self._name, vehicle, source.frames, self._drivers.scan_frames)
        source.dropping = self.dropping
        return source.scans

    def _map_output(self) -> MapOutput | None:
        """Publish the discovered map if any robot has a scanner. In lockstep, the simulator does."""
        config = self._agent.config
        if not self._real or not any(peer.sees for peer in config.roster):
            return None
        from swarm_consensus.ros.discovered_map import MapOutput  # noqa: PLC0415 - not all robots have a scanner

        return MapOutput(self, self._agent)

    def _nav2_client(self, namespace: str) -> Nav2Client:
        from swarm_consensus.ros.robot.nav2_client import Nav2Client  # noqa: PLC0415 - few robots have it

        return Nav2Client(self, self._agent, self.frames, namespace)

    def _external_inputs(self, goals: bool) -> ExternalInputs | None:
        """Subscribe to the user's inputs if the world file enables them."""
        if not self._agent.takes_commands:
            return None
        from swarm_consensus.ros.robot.external_inputs import ExternalInputs  # noqa: PLC0415 - few robots have them
        from swarm_consensus.ros.robot.velocity_input import MANUAL, TOPIC  # noqa: PLC0415
        from swarm_consensus.systems.external.public import ExternalControl  # noqa: PLC0415

        control = self._agent.part(ExternalControl)
        if control is None:  # the commands come from a behaviour or a user's system
            return None
        return ExternalInputs(self, self._agent, control, self.frames, goals, TOPIC if self.nav2 is None else MANUAL)

    def emulate(self, emulator: RadioEmulator) -> None:
        """Pass all frames through an emulated radio before the agent and its flight record get them."""
        assert isinstance(self._inputs, FromClock)
        self.emulator = self._inputs.emulator = emulator

    def shun_vehicles(self) -> None:
        """Make a simulated robot call `on_refusal` in place of a tick if a real vehicle may receive its commands."""
        self._guard = SubscriberGuard(self, self._commands.topic)

    def _wants(self, publisher: Any) -> bool:
        """Return whether to publish on a topic. A subclass may skip topics that have no subscriber."""
        return True

    def _watch(self) -> None:
        """Stop the vehicle if ticks have stopped, and check that its driver gets the commands."""
        within_tick = tick_at(self.get_clock().now().nanoseconds, self._rate) >= self._inputs.tick
        slow = not self.stopwatch.is_paused() and self.stopwatch.is_simulated and within_tick  # a slow simulation
        if self._inputs.tick == self._seen and not slow:
            self._pause()
            if self.stopwatch.is_simulated and within_tick:  # normal before a simulation starts and in a pause
                self.get_logger().info("waiting: simulated time (/clock) is not advancing", throttle_duration_sec=5.0)
        self._seen = self._inputs.tick
        unheard = self._driver_fault()
        self._unheard = self._unheard + 1 if unheard else 0
        if self._unheard == DISCOVERY_PERIODS:
            self.get_logger().warning(unheard)

    def _pause(self) -> None:
        """Stop the vehicle while no tick runs, and forget the commands that wait for one."""
        self.stop()
        for source in (self._external, self.nav2):
            if source is not None:
                source.discard()

    def _driver_fault(self) -> str:
        """Return why no driver gets the commands, or ''."""
        return self._commands.check_subscribers()

    def _watch_clock(self) -> None:
        """Stop the vehicle and keep up the status while the clock is behind the last tick, so that none can run."""
        now = tick_at(self.get_clock().now().nanoseconds, self._rate)
        if now >= self._inputs.tick or self._last_status is None:
            self._periods_behind = 0
            return
        self._pause()
        if self._periods_behind % _reports_every(self._rate) == 0:
            status = set_back(self._last_status, (self._inputs.tick - now) / self._rate)
            self.get_logger().warning(status.mode, throttle_duration_sec=5.0)
            message = status_to_ros(status, now, self._rate, self._name)
            self._status.publish(message)
            self._diagnostics.publish(message)
            self._due = 0  # the next tick replaces this status
        self._periods_behind += 1

    def is_stamped(self) -> bool:
        """Return whether ``cmd_vel`` is currently a TwistStamped."""
        return self._commands.stamped

    def stop(self) -> None:
        """Send the vehicle a stop command. Call this last, before the node is destroyed."""
        self._send_command(STOP, self._inputs.tick)
        if self._sender is not None:
            self._sender.flush()

    def leave(self) -> None:
        """Stop the vehicle and leave the swarm. `on_left` is called within `LEAVE_S`."""
        self.stop()
        self._agent.leave()
        if self._agent.has_left:
            self.on_left()
        elif self._leaves_until is None:
            self.get_logger().info(f"leaving the swarm, which takes at most {LEAVE_S:g} s")
            self._leaves_until = time.monotonic() + LEAVE_S
            self.create_timer(1.0 / self._rate, self._await_leave, clock=Clock(clock_type=ClockType.STEADY_TIME))

    def _await_leave(self) -> None:
        assert self._leaves_until is not None
        if self._agent.has_left:
            self.get_logger().info("has left the swarm", once=True)
            self.on_left()
        elif time.monotonic() >= self._leaves_until or self.stopwatch.is_paused():
            text = "no confirmation that it has left: the others may count it as failed until it starts again"
            self.get_logger().warning(text, once=True)
            self.on_left()

    def _tick(self, tick_input: TickInput) -> None:
        """Run a tick, unless a real vehicle may get a simulated robot's command or its status, which arms a drone."""
        publisher = self._commands.publisher
        problem = self._guard.problem(publisher) if self._guard is not None and self._wants(publisher) else ""
        if problem == "":
            self._run_tick(tick_input)
        elif problem is None and not self._real:
            self._postpone(tick_input)
        else:
            self.stop()  # the last command may have reached that subscriber
            if problem is not None:
                self.on_refusal(SwarmError(problem))

    def _postpone(self, tick_input: TickInput) -> None:
        """Try a lockstep tick again shortly. The simulator waits for it, so the delay changes no result."""
        self._postponed = tick_input
        if self._retries is None:
            self._retries = self.create_timer(POLL_S, self._retry, clock=Clock(clock_type=ClockType.STEADY_TIME))
        self._retries.reset()

    def _retry(self) -> None:
        self._retries.cancel()
        tick_input = self._postponed
        self._postponed = None
        if tick_input is not None:
            self._tick(tick_input)

    def _run_tick(self, tick_input: TickInput) -> None:
        began = time.monotonic()
        if tick_input.odometry is not None:
            self._heading = heading_of(tick_input.odometry.orientation)
        if self._external is not None:
            with self.dropping("the user's inputs"):
                tick_input.external = self._external.take(tick_input.tick, self._heading)
        if self.nav2 is not None:
            external = tick_input.external = tick_input.external or ExternalInput()
            external.controller = ControllerReport()  # so that the robot waits for Nav2 even if the next line fails
            with self.dropping("Nav2's answers"):
                external.controller = self.nav2.take(tick_input.tick, self._heading)
        if self.reports is not None:
            with self.dropping("packets of ground stations"):  # the agent then refuses them
                tick_input.frames = self.reports.take(self._without_questions(tick_input.frames), tick_input.tick)
        stage = self._agent.stage
        gc.disable()  # a full collection can take longer than the tick, so it waits until the command is sent
        try:
            response = self._agent.tick(tick_input, report=tick_input.tick >= self._due)
            if response.status is not None:
                with self.dropping("its status"):
                    self._report(response.status, tick_input.tick)
            elif self._agent.stage != stage:  # the driver is waiting for the new stage: report it on the next tick
                self._due = tick_input.tick
            self._send(response, tick_input.tick)
        finally:
            gc.enable()
        self._publish_outputs(tick_input.tick)
        if self._real and self._agent.is_retired and self._leaves_until is None:
            self._retire()
        if self._real:
            self._note_duration(time.monotonic() - began)

    def _publish_outputs(self, tick: int) -> None:
        """Publish what the vehicle does not wait for. One output that fails does not hold up the others."""
        self.log_error()
        if self.nav2 is not None:
            with self.dropping("a goal for Nav2"):
                self.nav2.follow()
        with self.dropping("its text topics"):
            self._texts.publish()
        if self.reports is not None:
            with self.dropping("its reports"):
                self.reports.send(tick)
        if self._external is not None:
            with self.dropping("the state of a goal"):
                self._external.follow()
        with self.dropping("its neighbours' odometry"):
            self._neighbour_odometry.publish(tick)
        if self._map is not None:
            with self.dropping("its map"):
                self._map.update(tick)

    def _note_duration(self, took: float) -> None:
        self._durations.append(took)
        if took * self._rate > SLOW:  # meanwhile the vehicle follows the previous command
            text = f"a tick took {took:.2f} s, but the period is {1.0 / self._rate:g} s: the computer is overloaded"
            self.get_logger().warning(text, throttle_duration_sec=5.0)

    def longest_tick(self) -> float | None:
        """Return the longest tick of the last `RECENT_S` in s of wall time, including publishing; None in lockstep."""
        return max(self._durations, default=None)

    def _retire(self) -> None:
        """End the node of a retired robot; that of a drone once it has landed."""
        agent = self._agent
        if agent.has_left or agent.config.vehicle.dims == 2 or agent.stage[0] in _GROUNDED:
            text = f"{self._name} is retired and exits; on this computer, run 'sudo systemctl disable swarm.service'"
            self.get_logger().warning(text, once=True)
            self.leave()

    def _send(self, response: TickOutput, tick: int) -> None:
        self._drive(response.command, tick)
        if self.emulator is not None and response.frame:
            self.emulator.note_sent(response.frame)
        if self._sender is not None:
            self._sender.put(response.frame, tick)
        elif self.link is not None:
            self.link.send(response.frame)
        elif self._tx is not None and self._wants(self._tx):  # even an empty frame: the simulator waits for it
            self._tx.publish(frame_to_ros(response.frame))

    def _drive(self, command: VelocityCommand, tick: int) -> None:
        if self._wants(self._commands.publisher):
            self._send_command(self._gated(command, tick), tick)

    def _gated(self, command: VelocityCommand, tick: int) -> VelocityCommand:
        """Return what the shield lets through of a tick's command at this moment. Simulated time waits for the node."""
        now = tick_at(self.get_clock().now().nanoseconds, self._rate) if self._real else tick
        if now != tick:
            text = f"sent zero velocity instead of a command that missed its period of {1.0 / self._rate:g} s"
            self.get_logger().warning(text, throttle_duration_sec=5.0)
        return self._agent.gated(command, now)

    def _send_command(self, command: VelocityCommand, tick: int) -> None:
        self._commands.send(command, tick, self._heading - self.frames.command_heading)

    def _report(self, status: Status, tick: int) -> None:
        self._due = tick + 1 if not self._real and reports_every_tick(status) else next_report(tick, self._rate)
        status.longest_tick = self.longest_tick()
        self._last_status = status
        is_refused = status.reason is Reason.NO_ODOMETRY and not self._agent.parts.tracking.is_stale
        unused = is_refused or status.reason is Reason.NO_SCAN
        mode = without_numbers(status.mode) if unused else status.mode
        if mode != self._mode:
            # two calls: rclpy forbids changing the severity of a call site
            if status.faulty or unused or status.reason in (Reason.DISK, Reason.NO_CONTROLLER):
                self.get_logger().warning(status.mode)
            else:
                self._log_mode(status)
            self._mode = mode
        warnings = {text for report in status.reports for text in report.warnings()}
        warnings |= {f"{robot} is overdue: search its territory of {area}" for robot, area in status.overdue}
        for text in sorted(warnings - self._warnings):
            self.get_logger().warning(text)
        self._warnings = warnings
        rejected = {cause for cause, _ in status.refused} & KEY_FAULTS - self._logged_causes
        if self._real and rejected:
            self._logged_causes |= rejected
            repair = "run 'swarm preflight' to see the senders and which keys to copy"
            if "unkept" in rejected:
                repair = "its disk does not store their replay counters; free space on it. The radio works"
            self.get_logger().warning(f"rejects frames ({', '.join(sorted(rejected))}): {repair}")
        if self.link is not None:
            self._report_link(self.link, status)
        if self.recorder is not None:
            status.recorder_fault = self.recorder.trouble
            self._log_recorder(status.recorder_fault)
        subscribed = self._diagnostics.get_subscription_count() > 0
        if self._wants(self._status) or subscribed:
            message = status_to_ros(status, tick, self._rate, self._name)
            message.status[0].values.extend(self._own_values())
            self._status.publish(message)
            if self.reports is not None:
                is_placed = self._agent.parts.shield.is_placed
                self.reports.offer(STATUS, partial(status_to_report, message, is_placed, self.reports.turns))
            if subscribed:
                self._diagnostics.publish(message)
        self._show(status, tick)

    def _log_mode(self, status: Status) -> None:
        self.get_logger().info(status.mode)

    def _own_values(self) -> Iterator[KeyValue]:
        """Yield the keys of the status that the agent does not know."""
        if faults := [source.faults() for source in (self.nav2, self._external) if source is not None]:
            yield KeyValue(key="input_refused", value="; ".join(filter(None, faults)))
        if self.emulator is not None:
            yield KeyValue(key="radio_emulation", value=self.emulator.description)

    def _report_link(self, link: RadioLink, status: Status) -> None:
        """Add the link's fault and dropped datagrams to a status, and log a change of the fault."""
        status.link_fault = link.fault if len(self._agent.names) > 1 else None
        status.refused += link.dropped
        status.dropped += sum(count for _, count in link.dropped)
        fault = status.link_fault or ""
        if fault and without_numbers(fault) != without_numbers(self._link_fault):
            self.get_logger().warning(fault)
        elif self._link_fault and not fault:
            self.get_logger().info("the link carries frames again")
        self._link_fault = fault

    def _log_recorder(self, trouble: str) -> None:
        """Log the beginning and the end of an outage of the flight recorder."""
        if trouble and not self._unrecorded:
            text = f"the flight recorder cannot write, and keeps trying; the robot continues: {trouble}"
            self.get_logger().warning(text, throttle_duration_sec=60.0)
        elif self._unrecorded and not trouble:
            self.get_logger().info("the flight recorder is writing again", throttle_duration_sec=60.0)
        self._unrecorded = bool(trouble)

    def _show(self, status: Status, tick: int) -> None:
        """Publish markers on the topics that have subscribers."""
        rate, table, config = self._rate, self._agent.neighbours, self._agent.config
        turn, fades = turn_of(config.index, len(config.roster), tick // _reports_every(rate))
        all_of_it = turn and self._all_markers.get_subscription_count() > 0
        shown = []
        if all_of_it or self._markers.get_subscription_count():
            motion = motion_markers(self._name, status, tick, rate)
            self._markers.publish(motion)
            shown += motion.markers
        if table is not None and self._neighbours.get_subscription_count():
            maintained = table.positions(table.links.maintained)
            self._neighbours.publish(link_markers(self._name, status.reference, maintained, tick, rate))
        if all_of_it:
            if table is not None:  # draw each link from one end only: the two ends' data may differ
                later = table.positions([robot for robot in table.links.maintained if robot > config.index])
                shown += link_markers(self._name, status.reference, later, tick, rate).markers
            shown += body_markers(config.roster[config.index], status, tick, rate, config.vehicle.footprint).markers
            for marker in shown:
                marker.lifetime.sec = fades
            self._all_markers.publish(MarkerArray(markers=shown))

    def _on_question(self, data: bytes) -> None:
        page = self._agent.answer(frame_from_ros(data), time.monotonic())
        if page is not None:
            self._pages.publish(frame_to_ros(page))

    def _without_questions(self, packets: Sequence[bytes]) -> tuple[bytes, ...]:
        assert self.link is not None
        answer = partial(self._agent.answer, now=time.monotonic())
        return answer_questions(packets, answer, self.link.send)

    def _halt(self, _: Any, answer: Any) -> Any:
        if self._real:  # immediately, before the halt is written to disk
            self.stop()
        self._agent.halt()
        answer.success = True
        answer.message = f"{self._name} stops until it is resumed"
        return answer

    def _order(self, order: LocalOrder, _: Any, answer: Any) -> Any:
        trust = self._agent.config.trust
        only_stops = order == "disarm" and self._agent.config.dims == 2
        if trust is not None and trust.people and not only_stops:  # a service call is not authenticated
            answer.success = False
            answer.message = f"this needs a signed operator order: swarm command {order} --to {self._name}"
            return answer
        self._agent.order(order)
        answer.success, answer.message = True, f"{self._name} {_ANSWERS[order]}"
        return answer


class ComputerNode(RobotNode):
    """The node of one of ``agreement.computers``, which has no vehicle to drive or to show."""

    def _map_output(self) -> None:
        return None

    def _driver_fault(self) -> str:
        return ""

    def _drive(self, command: VelocityCommand, tick: int) -> None:
        pass

    def _send_command(self, command: VelocityCommand, tick: int) -> None:
        pass

    def _show(self, status: Status, tick: int) -> None:
        pass

    def _log_mode(self, status: Status) -> None:
        self.get_logger().info(status.text)


def _raise(error: SwarmError) -> None:
    raise error


def set_back(last: Status, behind: float) -> Status:
    """Return the status of a robot whose clock is `behind` its last tick, in s."""
    mode = f"stopped: the clock was set back; resumes in {behind:.1f} s"
    still = 0.0 * last.velocity
    return replace(last, mode=mode, reason=Reason.CLOCK, detail="", desired=still, velocity=still, speed=None)


def reports_every_tick(status: Status) -> bool:
    """Return whether a robot in lockstep also reports in the tick after this status: a user's law may log values."""
    return bool(status.behaviour) and status.behaviour not in SHIPPED


def next_report(tick: int, rate: int) -> int:
    """Return the tick of the first status report after `tick`. All robots report on the same ticks."""
    every = _reports_every(rate)
    return tick - tick % every + every


def _reports_every(rate: int) -> int:
    """Return the number of ticks between two reports."""
    return max(1, rate // REPORTS_HZ)


def turn_of(robot: int, count: int, report: int) -> tuple[bool, int]:
    """Return whether a robot publishes on ``/swarm/markers`` with this report, and the markers' lifetime in s.

    RViz takes one message per rendered frame and drops the excess. Robots therefore take turns, and their markers
    outlive the interval between two turns.
    """
    turns = math.ceil(count * REPORTS_HZ / MARKERS_HZ)
    return (report + robot) % turns == 0, 3 + math.ceil(2 * turns / REPORTS_HZ)


def run(arguments: list[str]) -> None:
    """Run one robot's node until a signal arrives."""
    with robot_environment(), node_session(arguments, PARAMETERS, "robot") as (given, namespace):
        params = check_parameters(with_link_default(given), namespace)
        params = replace(params, use_sim_time=early_parameters(arguments, "robot").get("use_sim_time") is True)
        with single_instance(params.robot):
            _serve(with_start_checks(params), given)  # increments the epoch


def _serve(params: RobotParameters, given: Mapping[str, Any]) -> None:
    scenario = read_scenario(params)
    agent, recorder = _recorded_agent(params, scenario) if is_recorded(params) else (load_agent(params, scenario), None)
    model = agent.config.vehicle
    simulated = params.pace == "lockstep" and has_autopilot(model) and scenario.sortie is not None
    drivers = DriverSettings(
        world_frame=params.world_frame,
        body_frame=params.body_frame,
        battery_full=params.battery_full,
        use_covariance=params.use_covariance,
        simulated=simulated,
        scan_frames=scan_frames(params),
        needs_frame=agent.config.anywhere,
    )
    options = params.stamped, params.cmd_vel_frame, drivers, params.goals, params.network if params.is_real else None
    node = (ComputerNode if agent.config.is_computer else RobotNode)(
        agent,
        params.pace,
        *options,
        params.nav2_namespace if params.navigation == NAV2 else None,
        namespace=params.robot,
    )
    node.recorder = recorder
    shares_air = params.pace == "clock" and node.resolve_topic_name("rx") == AIR  # as in Gazebo, which has no radio
    if scenario.radio.emulate and (params.is_real or shares_air):
        node.emulate(radio_emulator(scenario, agent.config.index))
        for text in emulation_warnings(scenario):
            node.get_logger().warning(text)
    used: dict[str, Any] = values_in_force(params, agent.config) | {"stamped": node.is_stamped}
    used["on_board"] = reach_of(given) is not GraphReach.NETWORK
    offer_parameters(node, PARAMETERS, used, on_demand=params.seal == "simulated")
    if params.is_real:
        assert node.link is not None
        node.reports = RobotReports(node, agent.config, Path(used["keys"]), node.link.send)
    else:
        node.shun_vehicles()
    if params.is_real or shares_air:
        clock, settings = node.stopwatch, settings_digest(scenario)
        PreflightProbe(
            node,
            agent,
            params,
            clock,
            simulated=clock.is_simulated,
            scans=node.scans,
            frames=node.frames,
            settings=settings,
            longest_tick=node.longest_tick,
            link=node.link,
            reports=node.reports,
            emulator=node.emulator,
            nav2=node.nav2,
            on_board=reach_of(given) is GraphReach.ON_BOARD and is_bound_to_loopback(),
        )
        if model.dims == 2 and not agent.config.is_computer and (text := shared_memory_warning()):
            node.get_logger().warning(text)
    if text := exposure_warning(given):
        node.get_logger().warning(text)
    watchdog = Watchdog()
    watchdog.feed_from(node)
    serve(node, agent, params, leaves=params.pace == "clock")
    if agent.is_retired:
        watchdog.disable()


def _recorded_agent(params: RobotParameters, scenario: Scenario) -> tuple[Agent, FlightRecorder]:
    recorder = FlightRecorder(RecordFolder(record_folder(params) / f"{params.robot}.flights", params.record_mb * 10**6))
    is_whole = params.scenario.is_file() and not scenario.includes_files  # a pipe can be read once
    is_current = not is_migrated(version_of_world(params.scenario))
    world = read_text(params.scenario) if is_whole and is_current else dump(without_surfaces(scenario))
    signed, modules = params.seal == "identity", module_digests(scenario)
    make = partial(RecordedAgent, sink=recorder, world=world, signed=signed, modules=modules)
    return load_agent(params, scenario, make), recorder


def serve(node: RobotNode, agent: Agent, params: RobotParameters, leaves: bool = False) -> None:
    """Spin a robot node until a signal arrives, then close the agent.

    With `leaves`, the robot leaves the swarm first, and the node also ends once the robot is retired.
    """
    node.get_logger().info(f"swarm_consensus {__version__}")
    for text in notes(params, agent.config):
        node.get_logger().warning(text)
    loop, refusals = EventLoop(node), list[SwarmError]()

    def refuse(error: SwarmError) -> None:  # the executor would log an exception with its traceback
        refusals.append(error)
        loop.end()

    node.on_refusal = refuse
    gc.freeze()  # objects created so far are permanent: exclude them from garbage collection
    if leaves:
        node.on_left = loop.end
    try:
        loop.run(node.leave if leaves else None)
    finally:
        if params.pace == "clock":
            node.stop()
        loop.close()
        try:
            agent.close()
        except StorageError as error:  # not a failure of the node, which systemd would restart
            node.get_logger().warning(f"its last writes are lost, but nothing that it has acknowledged: {error}")
    if refusals:
        raise refusals[0]


def notes(params: RobotParameters, config: AgentConfig) -> list[str]:
    """Return the start-up warnings, about authentication, assumed brakes, multicast and an even number of voters."""
    warnings = [warning(params), config.speed_warning]
    if params.is_real and params.network.link == "dds" and frames_leave():
        warnings.append(multicast_warning())
    if config.anywhere and config.trust is not None and config.trust.seal != "none" and config.trust.fleet is None:
        warnings.append(
            f"{FLEET}.pub is not among the keys, so this robot accepts no 'swarm fleet add', 'retire' or 'away';"
            " 'swarm fleet make' creates it"
        )
    if config.founders is not None:
        from swarm_consensus.agreement.raft.membership import advice  # noqa: PLC0415 - not all robots share a log

        warnings.append(advice(config.founders))
    return [each for each in warnings if each]


def main() -> int:
    """Console script ``robot_node``."""
    die_with_parent()
    return run_main(run, sys.argv)


if __name__ == "__main__":
    sys.exit(main())
