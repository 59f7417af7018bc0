"""The simulator's side of one robot's topics: sensor data and frames out; command, frame and status in."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from diagnostic_msgs.msg import DiagnosticArray, DiagnosticStatus
from geometry_msgs.msg import TwistStamped
from nav_msgs.msg import Odometry
from rclpy.node import Node
from sensor_msgs.msg import BatteryState
from std_msgs.msg import Float64MultiArray, UInt8MultiArray

from swarm_consensus.network.frame import MTU
from swarm_consensus.network.tick_batch import bundle
from swarm_consensus.robot.messages import STOP, Status, TickInput, VehicleState, VelocityCommand
from swarm_consensus.ros.conversions import (
    charge_to_ros,
    command_from_ros,
    odometry_to_ros,
    readings_to_ros,
    status_from_ros,
    vehicle_state_to_ros,
)
from swarm_consensus.ros.drivers.driver_node import vehicle_to_ros
from swarm_consensus.ros.qos import LOCKSTEP, QosProfiles
from swarm_consensus.ros.ticks import read_stamp
from swarm_consensus.ros.wire import frame_from_ros, frame_to_ros
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.utilities.cdr import WORLD_FRAME, pack_texts

if TYPE_CHECKING:
    from swarm_consensus.ros.sim.scan_topics import ScanTopics

_BACKLOG = 4  # frames buffered per robot; one is transmitted per tick


class Port:
    """All topics of one robot, for the lifetime of its node.

    A restarted robot gets a new port, so that no message from before the restart survives. Robot output is untrusted:
    an invalid command stops the vehicle, a frame above the MTU is not transmitted, and an unreadable status is ignored.

    `name` is also the robot's namespace, `rate` is the tick rate in Hz, and `qualities` must match the robot's QoS.
    `heard` is called after each message from the robot.
    """

    def __init__(self, node: Node, name: str, rate: int, qualities: QosProfiles, heard: Callable[[], None]) -> None:
        self.name = name
        self.command: tuple[int, VelocityCommand] | None = None  # the latest, with the tick of its stamp
        self.frames: deque[bytes] = deque(maxlen=_BACKLOG)  # not yet transmitted
        self.status: tuple[int, Status] | None = None  # the latest, with the tick of its stamp
        self.leave = False  # the robot is being shut down; only a `DirectPort` can tell it so
        self.left = False  # it has left the fleet
        self._rate = rate
        self._heard = heard
        self._node = node
        self._coordinates = pack_texts(WORLD_FRAME, f"{name}/base_link")
        self._odom = node.create_publisher(Odometry, f"/{name}/odom", qualities.control)
        self._readings = Float64MultiArray()
        self._senses: Any = None  # publisher of readings, created on first use
        self._battery = BatteryState()
        self._charges: Any = None  # publisher of the battery state, likewise
        self._vehicle: Any = None  # publisher of a simulated driver's report, likewise
        self._scans: ScanTopics | None = None
        self._qualities = qualities
        self._rx = node.create_publisher(UInt8MultiArray, f"/{name}/rx", qualities.air)
        self._subscriptions = self._listen()

    def add_scanners(self, scanners: Sequence[ScannerModel], message: Callable[[int], Any]) -> None:
        """Create the topics of the robot's scanners. `message` returns what a scanner's driver has published."""
        from swarm_consensus.ros.sim.scan_topics import ScanTopics  # noqa: PLC0415 - most robots have none

        self._scans = ScanTopics(self._node, self.name, scanners, self._qualities, message)

    def _listen(self) -> list[Any]:
        """Subscribe to the robot's output."""
        node, name, qualities = self._node, self.name, self._qualities
        return [
            node.create_subscription(TwistStamped, f"/{name}/cmd_vel", self._on_command, qualities.control, raw=True),
            node.create_subscription(UInt8MultiArray, f"/{name}/tx", self._on_frame, qualities.air, raw=True),
            node.create_subscription(DiagnosticArray, f"/{name}/status", self._on_status, qualities.report),
        ]

    def _wants(self, publisher: Any) -> bool:
        """Return whether to publish on a topic."""
        return True

    def send(self, tick_input: TickInput) -> None:
        """Publish the robot's sensor data and received frames for a tick."""
        if tick_input.readings:
            self._publish_readings(tick_input)
        if tick_input.vehicle is not None:
            self._publish_vehicle(tick_input, tick_input.vehicle)
        # A driver publishes only what it knows, but in lockstep a robot waits for each topic.
        silent = tick_input.vehicle is not None and self._qualities is not LOCKSTEP
        if tick_input.charge is not None or (tick_input.vehicle is not None and not silent):
            self._publish_charge(math.nan if tick_input.charge is None else tick_input.charge, tick_input.tick)
        if self._wants(self._odom) and not (silent and tick_input.odometry is None):
            self._odom.publish(odometry_to_ros(tick_input.odometry, tick_input.tick, self._rate, self._coordinates))
        if self._scans is not None:
            self._scans.send(tick_input, self._wants)
        if self._wants(self._rx):
            self._rx.publish(frame_to_ros(bundle(tick_input.tick, tick_input.frames)))

    def _publish_readings(self, tick_input: TickInput) -> None:
        if self._senses is None:
            topic = f"/{self.name}/readings"
            self._senses = self._node.create_publisher(Float64MultiArray, topic, self._qualities.control)
        if self._wants(self._senses):
            readings_to_ros(tick_input.readings, tick_input.tick, self._readings)
            self._senses.publish(self._readings)

    def _publish_vehicle(self, tick_input: TickInput, vehicle: VehicleState) -> None:
        if self._vehicle is None:
            topic = f"/{self.name}/vehicle"
            self._vehicle = self._node.create_publisher(DiagnosticStatus, topic, self._qualities.control)
        if self._wants(self._vehicle):
            values = {**vehicle_state_to_ros(vehicle), "tick": str(tick_input.tick)}  # the message has no stamp
            self._vehicle.publish(vehicle_to_ros(self.name, tick_input.away, "simulation", values))

    def _publish_charge(self, charge: float, tick: int) -> None:
        if self._charges is None:
            topic = f"/{self.name}/battery"
            self._charges = self._node.create_publisher(BatteryState, topic, self._qualities.control)
        if self._wants(self._charges):
            charge_to_ros(charge, tick, self._rate, self._battery)
            self._charges.publish(self._battery)

    def matched(self) -> bool:
        """Return whether a robot node is connected to all topics."""
        ends = (self._odom.get_subscription_count(), self._rx.get_subscription_count())
        topics = (f"/{self.name}/cmd_vel", f"/{self.name}/tx")
        return all(ends) and all(self._node.count_publishers(topic) for topic in topics)

    def close(self) -> None:
        """Destroy all publishers and subscriptions."""
        for subscription in self._subscriptions:
            self._node.destroy_subscription(subscription)
        self._node.destroy_publisher(self._odom)
        self._node.destroy_publisher(self._rx)
        scans = () if self._scans is None else self._scans.publishers
        for publisher in filter(None, (self._senses, self._charges, self._vehicle, *scans)):
            self._node.destroy_publisher(publisher)

    def _on_command(self, data: bytes) -> None:
        tick, command = command_from_ros(data, self._rate)
        self.command = (tick, command or STOP)
        self._heard()

    def _on_frame(self, data: bytes) -> None:
        frame = frame_from_ros(data)
        self.frames.append(frame if len(frame) <= MTU else b"")
        self._heard()

    def _on_status(self, message: DiagnosticArray) -> None:
        status = status_from_ros(message)
        if status is not None:
            self.status = (read_stamp(message.header.stamp, self._rate), status)
            self._heard()
