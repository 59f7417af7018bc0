"""Sources of a robot node's tick inputs: a lockstep simulation, or the node's own clock."""

from __future__ import annotations

import math
import time
from collections import deque
from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Protocol

import numpy as np
from diagnostic_msgs.msg import DiagnosticStatus
from nav_msgs.msg import Odometry as OdometryMessage
from rclpy.node import Node
from sensor_msgs.msg import BatteryState
from std_msgs.msg import Float64MultiArray, UInt8MultiArray

from swarm_consensus.ground_station.preflight.checks import assumed_body
from swarm_consensus.network.frame import FARTHEST, FASTEST, FrameError
from swarm_consensus.network.tick_batch import is_bundle, unbundle
from swarm_consensus.robot.messages import Odometry, TickInput, VehicleState
from swarm_consensus.robot.tracking.odometry_checks import DEADMAN_S
from swarm_consensus.ros.conversions import (
    charge_from_ros,
    odometry_frames,
    odometry_from_ros,
    readings_from_ros,
    vehicle_state_from_ros,
)
from swarm_consensus.ros.link.radio_link import OWN_TOPICS, RadioLink
from swarm_consensus.ros.qos import QosProfiles
from swarm_consensus.ros.robot.battery import BatteryReader
from swarm_consensus.ros.robot.covariance import PositionCovariance
from swarm_consensus.ros.robot.frames import FrameNames, RobotFrames
from swarm_consensus.ros.robot.tf import listen
from swarm_consensus.ros.ticks import read_stamp, tick_at
from swarm_consensus.ros.wire import frame_from_ros, read_numbers
from swarm_consensus.utilities.cdr import ODOMETRY, UNIT_TOLERANCE

if TYPE_CHECKING:
    from swarm_consensus.network.emulation import RadioEmulator
    from swarm_consensus.ros.robot.scan_input import ScanInput
    from swarm_consensus.safety.scan import Scan

OLD_CHARGE_S = 5.0  # s, age at which a battery state is stale; battery drivers publish slowly
POLLS = 4  # clock polls per period, so that a tick starts at most a quarter of a period late
_BACKLOG = 1024  # frames buffered per tick
_WARNINGS = 64  # kinds of warning that are logged
_DIGITS = str.maketrans("", "", "0123456789")


class OdometryReader:
    """Reads the odometry messages of one robot.

    Separation depends on odometry, so a robot stops if its odometry is in an unknown frame, has no orientation, or is
    stamped by a clock that differs from the swarm's.

    Parameters
    ----------
    rate
        Tick rate, Hz.
    frames
        Moves the odometry to the body and into the world frame.
    """

    def __init__(self, rate: int, frames: RobotFrames) -> None:
        self._rate = rate
        self._frames = frames
        self.stamped = False  # whether the last message had a stamp
        self.needs_frame = False  # whether an empty ``frame_id`` is refused, instead of read as the world frame

    def untimely(self, data: bytes, now: int) -> str:
        """Return an error if a message's stamp is too far from the robot's time `now` in ns, otherwise ''.

        Such a message does not invalidate the previous one, which expires as usual.
        """
        tick = tick_at(read_numbers(data, ODOMETRY)[0], self._rate)
        self.stamped = tick > 0  # some drivers never stamp
        behind = (tick_at(now, self._rate) - tick) / self._rate if self.stamped else 0.0
        if abs(behind) < DEADMAN_S:
            return ""
        side = "behind" if behind > 0.0 else "ahead of"
        return f"its stamp is {abs(behind):.1f} s {side} this computer's ROS time"

    def read(self, data: bytes, now: int) -> Odometry | str:
        """Return the body's odometry from a message that arrives at the robot's time `now` in ns, or an error text.

        The text is '' if the sensor has no data.
        """
        tick, odometry = odometry_from_ros(data, self._rate)
        stamp, numbers = read_numbers(data, ODOMETRY)
        if odometry is None:
            return _fault(numbers)
        if (fastest := max(map(abs, numbers[7:]))) > FASTEST:
            return f"its twist has a component of {fastest:g}, must be at most {FASTEST:g}"
        frame, child = odometry_frames(data)
        if self.needs_frame and not frame.lstrip("/"):
            return f"its frame_id is empty, must be '{self._frames.worlds[0]}' or a frame that tf connects to it"
        found = self._frames.locate(odometry, frame, child, 1e-9 * (stamp if tick > 0 else now))
        if isinstance(found, str) or found is odometry or np.abs(found.position).max() <= FARTHEST:
            return found
        return _fault((*found.position.tolist(), *numbers[3:]))


def _fault(numbers: tuple[float, ...]) -> str:
    """Return why an odometry message is unusable, or '' if all its numbers are NaN."""
    place, turn = numbers[:3], numbers[3:7]
    if all(map(math.isnan, numbers)):
        return ""
    if not any(turn):
        return "it has no orientation: its quaternion is 0, 0, 0, 0. The robot needs a heading"
    if not all(map(math.isfinite, numbers)):
        return "not all of its numbers are finite"
    if abs(sum(part * part for part in turn) - 1.0) >= UNIT_TOLERANCE:
        return f"its quaternion has the length {math.hypot(*turn):.2f}, must be 1"
    farthest = max(map(abs, place))
    return (
        f"its position is {farthest:.9g} m from the origin, must be at most {FARTHEST:g}."
        " If these are map grid coordinates, subtract the world's origin"
    )


@dataclass(frozen=True, slots=True)
class DriverSettings:
    """Settings that describe a robot's drivers."""

    world_frame: str = ""  # the name of the world frame, instead of the usual ones
    battery_full: float = 0.0  # `percentage` of a full battery, 1 or 100; 0: detect it
    simulated: bool = False  # a lockstep simulation provides a simulated driver
    scan_frames: tuple[str, ...] = ()  # by scanner: a frame that is at the world file's mounting pose
    needs_frame: bool = False  # odometry must name its frame, since no start position reveals a wrong one
    body_frame: str = ""  # the name of the frame at the robot's centre, instead of the usual ones
    use_covariance: bool = True  # the position error that a localiser reports widens the margins


DEFAULT_DRIVERS = DriverSettings()


class InputSource(Protocol):
    """A source of tick inputs."""

    tick: int  # the last tick delivered


class FromWorld:
    """Lockstep source: calls `tick` once every subscribed topic has delivered the same tick, in any order.

    It subscribes to ``odom`` and ``rx``, and ignores anything on ``rx`` that is not a bundle.

    Parameters
    ----------
    rate
        Tick rate, Hz.
    qualities
        The same QoS profiles as the simulator's.
    readings
        Number of sensor readings. If non-zero, subscribe to ``readings``.
    battery
        Subscribe to ``battery``.
    driver
        Subscribe to ``vehicle`` and ``battery``, on which a simulated driver reports.
    scans
        Subscribe to ``scans``, on which the simulator sends the scans of each tick.
    """

    def __init__(
        self,
        node: Node,
        rate: int,
        qualities: QosProfiles,
        tick: Callable[[TickInput], None],
        readings: int = 0,
        battery: bool = False,
        driver: bool = False,
        scans: bool = False,
    ) -> None:
        self.tick = -1  # the last tick delivered
        self._rate = rate
        self._deliver = tick
        self._sensed: tuple[int, Odometry | None] = (-1, None)
        self._received: tuple[int, tuple[bytes, ...]] = (-1, ())
        self._read: tuple[int, tuple[float, ...]] | None = None  # None: not subscribed
        if readings:
            self._read = (-1, ())
            node.create_subscription(Float64MultiArray, "readings", self._on_readings, qualities.control)
        self._charged: tuple[int, float | None] | None = None  # likewise
        self._driven: tuple[int, str, VehicleState | None] | None = None  # likewise
        if driver:
            self._driven = (-1, "", None)
            node.create_subscription(DiagnosticStatus, "vehicle", self._on_vehicle, qualities.control)
        if battery or driver:
            self._charged = (-1, None)
            node.create_subscription(BatteryState, "battery", self._on_battery, qualities.control)
        self._scanned: tuple[int, tuple[Scan, ...]] | None = None  # likewise
        if scans:
            from swarm_consensus.ros.scan_messages import LOCKSTEP_SCANS, unpack_scans  # noqa: PLC0415 - optional

            self._scanned, self._unpack_scans = (-1, ()), unpack_scans
            node.create_subscription(UInt8MultiArray, LOCKSTEP_SCANS, self._on_scans, qualities.control, raw=True)
        node.create_subscription(OdometryMessage, "odom", self._on_odometry, qualities.control, raw=True)
        node.create_subscription(UInt8MultiArray, "rx", self._on_bundle, qualities.air, raw=True)

    def _on_odometry(self, data: bytes) -> None:
        sensed = odometry_from_ros(data, self._rate)
        if sensed[0] > self._sensed[0]:
            self._sensed = sensed
            self._complete()

    def _on_bundle(self, data: bytes) -> None:
        try:
            tick, frames = unbundle(frame_from_ros(data))
        except FrameError:
            return
        if tick > self._received[0]:
            self._received = (tick, frames)
            self._complete()

    def _on_readings(self, message: Float64MultiArray) -> None:
        tick, readings = readings_from_ros(message)
        if tick is not None and self._read is not None and tick > self._read[0]:
            self._read = (tick, readings)
            self._complete()

    def _on_battery(self, message: BatteryState) -> None:
        tick = read_stamp(message.header.stamp, self._rate)
        if self._charged is not None and tick > self._charged[0]:
            self._charged = (tick, charge_from_ros(message))
            self._complete()

    def _on_vehicle(self, message: DiagnosticStatus) -> None:
        tick = next((int(pair.value) for pair in message.values if pair.key == "tick" and pair.value.isdecimal()), -1)
        if self._driven is not None and tick > self._driven[0]:
            self._driven = (tick, message.message, vehicle_state_from_ros(message))
            self._complete()

    def _on_scans(self, data: bytes) -> None:
        scanned = self._unpack_scans(frame_from_ros(data))
        if self._scanned is not None and scanned[0] > self._scanned[0]:
            self._scanned = scanned
            self._complete()

    def _complete(self) -> None:
        tick, odometry = self._sensed
        received_at, frames = self._received
        read_at, readings = (tick, ()) if self._read is None else self._read
        charged_at, charge = (tick, None) if self._charged is None else self._charged
        driven_at, away, vehicle = self._driven or (tick, "", None)
        scanned_at, scans = self._scanned or (tick, ())
        if tick == received_at == read_at == charged_at == driven_at == scanned_at and tick > self.tick:
            self.tick = tick
            self._deliver(TickInput(tick, odometry, frames, readings, charge, away, vehicle=vehicle, scans=scans))


class FromClock:
    """Real-time source: calls `tick` each period of ROS time, with the latest odometry and all new frames.

    The tick is the number of whole periods since the epoch of ROS time, so robots agree on it as closely as their
    clocks do. The guarantees allow half a period of offset between any two clocks; chrony and PTP achieve far less.

    Parameters
    ----------
    node
        Provides the clock, and subscribes to ``odom`` and ``vehicle``.
    rate
        Tick rate, Hz.
    steady
        Monotonic clock in s, for the age of odometry and readings.
    readings
        Number of sensor readings. If non-zero, subscribe to ``readings``.
    battery
        Subscribe to ``battery``.
    link
        The source of frames; by default the topic ``rx``.
    frames
        The robot's coordinate frames; by default those that `drivers` names.
    """

    def __init__(
        self,
        node: Node,
        rate: int,
        qualities: QosProfiles,
        tick: Callable[[TickInput], None],
        steady: Callable[[], float] = time.monotonic,
        readings: int = 0,
        battery: bool = False,
        drivers: DriverSettings = DEFAULT_DRIVERS,
        link: RadioLink | None = None,
        frames: RobotFrames | None = None,
    ) -> None:
        self.tick = 0
        self._rate = rate
        self._deliver = tick
        self._steady = steady
        self._clock, self._logger = node.get_clock(), node.get_logger()
        names = FrameNames(world=drivers.world_frame, body=drivers.body_frame)
        self.frames = frames or RobotFrames(steady, partial(listen, node), names)
        self._reader = OdometryReader(rate, self.frames)
        self._reader.needs_frame = drivers.needs_frame
        self._covariance = PositionCovariance(node) if drivers.use_covariance else None
        self.scans: ScanInput | None = None  # set by the node if the vehicle has a scanner
        self.emulator: RadioEmulator | None = None  # likewise, if the world has `radio.emulate`
        self.dropping: Callable[[str], AbstractContextManager[object]] = nullcontext  # likewise; see `GuardedNode`
        self._batteries = BatteryReader(drivers.battery_full)
        self._odometry: Odometry | None = None
        self._fault = ""  # why the last unusable odometry message was rejected
        self._faulty = -DEADMAN_S  # when it arrived
        self._warned: set[str] = set()
        self._last_message = b""  # the last odometry message
        self._measured = -DEADMAN_S
        self._frames: deque[bytes] = deque(maxlen=_BACKLOG)
        self._bundled: deque[bytes] = deque(maxlen=_BACKLOG)  # from a simulator; must not displace single frames
        self._readings: tuple[float, ...] = ()
        self._read = -DEADMAN_S
        self._charge: float | None = None
        self._charged = -DEADMAN_S
        self._away = ""  # why the vehicle does not follow commands, if its driver reports that
        self._vehicle: VehicleState | None = None
        if battery:
            node.create_subscription(BatteryState, "battery", self._on_battery, qualities.control)
        if readings:
            node.create_subscription(Float64MultiArray, "readings", self._on_readings, qualities.control)
        node.create_subscription(DiagnosticStatus, "vehicle", self._on_vehicle, qualities.control)
        node.create_subscription(OdometryMessage, "odom", self._on_odometry, qualities.control, raw=True)
        self._link = link or RadioLink(node, topics=OWN_TOPICS)
        self._link.listeners.append(self._on_frame)
        node.create_timer(1.0 / (POLLS * rate), self._look)

    def _on_odometry(self, data: bytes) -> None:
        now, arrived = self._steady(), self._clock.now().nanoseconds
        late = self._reader.untimely(data, arrived)
        if late:
            self._fault, self._faulty = late, now
            return
        found = self._reader.read(data, arrived)
        self._odometry = None if isinstance(found, str) else found
        if isinstance(found, str):
            self._fault, self._faulty = found, now
        else:
            self._take(data, found)
        if data != self._last_message or not self._reader.stamped:  # a repeated message is not a new measurement
            self._measured = now
        self._last_message = data

    def _take(self, data: bytes, odometry: Odometry) -> None:
        """Complete usable odometry with its reported error, and pass it to the scans."""
        if self._covariance is not None:
            odometry.deviation = self._covariance.deviation(data, self.frames.is_localised)
        if self.scans is not None:
            self.scans.add_odometry(data, odometry)
        if self.frames.is_body_assumed:
            self._warn(assumed_body(self.frames.body))

    def _warn(self, text: str) -> None:
        """Log a warning once, treating messages that differ only in their numbers as the same."""
        kind = without_numbers(text)
        if text and kind not in self._warned and len(self._warned) < _WARNINGS:
            self._warned.add(kind)
            self._logger.warning(text)

    def _on_readings(self, message: Float64MultiArray) -> None:
        self._readings = readings_from_ros(message)[1]
        self._read = self._steady()

    def _on_battery(self, message: BatteryState) -> None:
        self._charge = self._batteries.read(message)
        self._charged = self._steady()
        self._warn(self._batteries.text)

    def _on_vehicle(self, message: DiagnosticStatus) -> None:
        obeys = message.level == DiagnosticStatus.OK
        self._away = "" if obeys else message.message or "its driver reports that the vehicle does not follow commands"
        self._vehicle = vehicle_state_from_ros(message)

    def _on_frame(self, frame: bytes) -> None:
        if not is_bundle(frame):
            self._frames.append(frame)
            return
        try:
            self._bundled.extend(unbundle(frame)[1])
        except FrameError:
            self._frames.append(frame)  # malformed: the agent counts it

    def _look(self) -> None:
        self._link.poll()
        tick = tick_at(self._clock.now().nanoseconds, self._rate)
        if tick <= self.tick:  # still the same period, or simulated time has not started
            return
        self.tick = tick
        now = self._steady()
        odometry = self._odometry if now - self._measured < DEADMAN_S else None
        fault = self._fault if odometry is None and now - self._faulty < DEADMAN_S else ""
        readings = self._readings if now - self._read < DEADMAN_S else ()
        charge = self._charge if now - self._charged < OLD_CHARGE_S else None
        received: Iterable[bytes] = self._frames
        if self.emulator is not None:
            received = self.emulator.receive(received, tick, None if odometry is None else odometry.position)
        frames = (*received, *self._bundled)  # a bundle has passed the simulator's radio
        self._frames.clear()
        self._bundled.clear()
        scans: tuple[Scan, ...] = ()
        if self.scans is not None:
            with self.dropping("its scans"):
                scans = self.scans.take(tick / self._rate)
        self._deliver(
            TickInput(tick, odometry, frames, readings, charge, self._away, fault, self._vehicle, scans=scans)
        )


def without_numbers(text: str) -> str:
    """Remove the digits from a message, to recognise a repetition with other numbers."""
    return text.translate(_DIGITS)
