"""Visualisation topics that no robot publishes: the map and, in simulation, the ground-truth poses.

==================  ==============================  ========================================================
out ``/swarm/map``  visualization_msgs/MarkerArray  geofence, walls, docks and zones, m; latched
out ``/tf``         tf2_msgs/TFMessage              ``map`` to ``<robot>/base_link``, m; in simulation, and
                                                    only if tf2_msgs (which has no wheel) is installed
==================  ==============================  ========================================================

A simulation with scanners adds ``/swarm/discovered_map`` (nav_msgs/OccupancyGrid), and one with pedestrians or
temporary obstacles ``/swarm/moving`` (MarkerArray); both are latched.
"""

from __future__ import annotations

from importlib import import_module
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any

from geometry_msgs.msg import Quaternion, TransformStamped, Vector3
from rclpy.node import Node
from visualization_msgs.msg import MarkerArray

from swarm_consensus.evaluation.ground_map import DISCOVERED, MOVING, MovingScenery, ground_of
from swarm_consensus.ros.markers import shape_markers
from swarm_consensus.ros.qos import LATCHED
from swarm_consensus.ros.ticks import write_stamp
from swarm_consensus.scenario import Scenario
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.cdr import WORLD_FRAME

if TYPE_CHECKING:  # a ground station shows the map without importing the simulator
    from swarm_consensus.simulation.engine import Engine
    from swarm_consensus.simulation.physics.world import Truth
    from swarm_consensus.simulation.record import TickRecord


def publish_map(node: Node, scenario: Scenario) -> None:
    """Publish a world's map, latched for the lifetime of the node."""
    node.create_publisher(MarkerArray, "/swarm/map", LATCHED).publish(shape_markers(ground_of(scenario), 0, 1))


class WorldView:
    """Publishes the map and the ground truth of a simulation, as an `Observer` of the engine."""

    def __init__(self, node: Node, simulation: Engine) -> None:
        publish_map(node, simulation.scenario)
        self._names = [robot.name for robot in simulation.robots]
        self._rate = simulation.scenario.control.rate_hz
        self._kind: Any = import_module("tf2_msgs.msg").TFMessage if find_spec("tf2_msgs") else None
        self._tf = None if self._kind is None else node.create_publisher(self._kind, "/tf", 100)
        self._moving = MovingScenery(simulation.scenario)
        self._movers = node.create_publisher(MarkerArray, MOVING, LATCHED) if self._moving else None
        self._discovered = None
        if any(robot.model.scanners for robot in simulation.robots):
            from swarm_consensus.ros.discovered_map import OverheardMapTopic  # noqa: PLC0415 - only with scanners

            self._discovered = OverheardMapTopic(node, DISCOVERED, simulation.scenario, len(self._names))

    def observe(self, path: Array) -> None:
        """Physics steps are not shown."""

    def record(self, record: TickRecord) -> None:
        """Publish the ground-truth poses of a tick, the moving scenery and the discovered map."""
        if self._discovered is not None:
            self._discovered.record(record)
        if self._movers is not None and record.tick % max(1, self._rate // 10) == 0:
            self._movers.publish(shape_markers(self._moving.at(record.time), record.tick, self._rate))
        if self._tf is not None and self._tf.get_subscription_count():
            self._tf.publish(self._kind(transforms=transforms(self._names, record.truth, record.tick, self._rate)))


def transforms(names: list[str], truth: Truth, tick: int, rate: int) -> list[TransformStamped]:
    """Return the bodies' poses in the world frame."""
    found = []
    for name, place, turn in zip(names, truth.position.tolist(), truth.orientation.tolist(), strict=True):
        one = TransformStamped(child_frame_id=f"{name}/base_link")
        one.header.frame_id = WORLD_FRAME
        write_stamp(one.header.stamp, tick, rate)
        one.transform.translation = Vector3(**dict(zip("xyz", place, strict=True)))
        one.transform.rotation = Quaternion(**dict(zip("xyzw", turn, strict=True)))
        found.append(one)
    return found
