"""ROS messages of a recording, serialised with rosbags, and the rosbag2 folder that holds them.

Import this module only when a recording is written: an on-board install has no rosbags.
"""

from __future__ import annotations

import struct
from collections.abc import Mapping, Sequence
from copy import deepcopy
from dataclasses import replace
from functools import cache, lru_cache
from pathlib import Path
from textwrap import indent
from typing import TYPE_CHECKING, Any

import numpy as np
import yaml
from rosbags.typesys import Stores, get_typestore

from swarm_consensus.evaluation.mcap_file import McapFile
from swarm_consensus.robot.shapes import DrawnShape
from swarm_consensus.utilities import cdr
from swarm_consensus.utilities.cdr import SIZE, WORLD_FRAME, pack_stamp, pack_text

if TYPE_CHECKING:
    from swarm_consensus.motion.mapping.grid import Grid

_FOREVER = {"sec": 2**31 - 1, "nsec": 0}
_LATCHED = {
    "history": "keep_last",
    "depth": 1,
    "reliability": "reliable",
    "durability": "transient_local",
    **{limit: dict(_FOREVER) for limit in ("deadline", "lifespan", "liveliness_lease_duration")},
    "liveliness": "automatic",
    "avoid_ros_namespace_conventions": False,
}
_STORE = get_typestore(Stores.ROS2_JAZZY)
_TYPES = _STORE.types
_Point, _Quaternion, _Vector3, _Pose = (
    _TYPES[f"geometry_msgs/msg/{name}"] for name in ("Point", "Quaternion", "Vector3", "Pose")
)
# as in Marker.msg
_KINDS = {"cube": 1, "sphere": 2, "cylinder": 3, "strip": 4, "lines": 5, "spheres": 7, "text": 9, "triangles": 11}
_ADD, _DELETE = 0, 2
_PROBE = (np.pi, 2.0 * np.pi, 3.0 * np.pi)  # a placeholder for a point, which occurs nowhere else in a message
_POSE = struct.Struct("=7d")
_texts = lru_cache(maxsize=8192)(cdr.pack_texts)


class Bag(McapFile):
    """The MCAP file of a rosbag2 recording."""

    def declare(self, topic: str, kind: str, *, latched: bool = False) -> None:
        """Declare a topic. A player delivers the last message of a latched topic to late subscribers too."""
        self.add(topic, kind, _definition(kind)[0], _yaml([_LATCHED]) if latched else "[]")

    def publish(self, topic: str, now: int, message: Any) -> None:
        """Write a message, or its serialised bytes, on a declared topic at a time, ns."""
        self.write(topic, now, message if isinstance(message, bytes) else _serialised(message))

    def complete(self, recording: Path, metadata: Path) -> None:
        """Finish the file, whose path is `recording`, and then write rosbag2's description of it, in version 9."""
        self.flush()
        topics = [
            {
                "message_count": self.counts[channel.number],
                "topic_metadata": {
                    "name": channel.topic,
                    "type": channel.kind,
                    "serialization_format": "cdr",
                    "offered_qos_profiles": yaml.safe_load(channel.qos),
                    "type_description_hash": _definition(channel.kind)[1],
                },
            }
            for channel in self.channels.values()
        ]
        extent = {
            "starting_time": {"nanoseconds_since_epoch": self.first},
            "duration": {"nanoseconds": self.last - self.first},
            "message_count": self.counts.total(),
        }
        text = _yaml(
            {
                "version": 9,
                "storage_identifier": "mcap",
                "ros_distro": "rosbags",
                "custom_data": None,
                "compression_format": "",
                "compression_mode": "",
                "relative_file_paths": [recording.name],
                "files": [{"path": recording.name, **deepcopy(extent)}],
                "topics_with_message_count": topics,
                **extent,
            }
        )
        self.finish("rosbag2", {"serialized_metadata": text})
        draft = metadata.with_suffix(".tmp")
        draft.write_text(f"rosbag2_bagfile_information:\n{indent(text, '  ')}\n", encoding="utf-8")
        draft.replace(metadata)


def _yaml(values: object) -> str:
    return str(yaml.dump(values, Dumper=getattr(yaml, "CSafeDumper", yaml.SafeDumper))).strip()


@cache
def _definition(kind: str) -> tuple[str, str]:
    """Return the definition and hash of a message type. Many topics share a type."""
    return _STORE.generate_msgdef(kind, ros_version=2)[0], _STORE.hash_rihs01(kind)


def _serialised(message: Any) -> bytes:
    return bytes(_STORE.serialize_cdr(message, message.__msgtype__))


def _doubles(values: Sequence[float]) -> bytes:
    return struct.pack(f"={len(values)}d", *values)


def _stamp(now: int) -> Any:
    return _TYPES["builtin_interfaces/msg/Time"](*divmod(now, 1_000_000_000))


@lru_cache(maxsize=1024)  # the messages of a tick share their headers
def _header(now: int, frame: str) -> Any:
    return _TYPES["std_msgs/msg/Header"](_stamp(now), frame)


def clock(now: int) -> bytes:
    """Return a rosgraph_msgs/Clock for a time, ns."""
    return cdr.HEADER + pack_stamp(now)


class RobotTopics:
    """The topics on which a robot has a message in every tick. Each begins with a `stamp`, as `clock` returns it."""

    def __init__(self, name: str) -> None:
        self.ground_truth = f"/{name}/ground_truth"
        self.odom = f"/{name}/odom"
        self.cmd_vel = f"/{name}/cmd_vel"
        self._frames = cdr.pack_texts(WORLD_FRAME, f"{name}/base_link")
        self._body = cdr.pack_texts(f"{name}/base_link")

    def odometry(self, stamp: bytes, state: Sequence[float]) -> bytes:
        """Return a nav_msgs/Odometry from position, orientation, and body-frame linear and angular velocity."""
        return stamp + self._frames + cdr.ODOMETRY.numbers.pack(*state)

    def command(self, stamp: bytes, values: Sequence[float]) -> bytes:
        """Return a geometry_msgs/TwistStamped from velocity and yaw rate."""
        x, y, z, yaw_rate = values
        return stamp + self._body + cdr.TWIST.numbers.pack(x, y, z, 0.0, 0.0, yaw_rate)


def odometry(now: int, name: str, state: Sequence[float]) -> bytes:
    """Return `RobotTopics.odometry` at a time, ns."""
    return RobotTopics(name).odometry(clock(now), state)


def command(now: int, name: str, values: Sequence[float]) -> bytes:
    """Return `RobotTopics.command` at a time, ns."""
    return RobotTopics(name).command(clock(now), values[:4])


def transforms(now: int, names: Sequence[str], states: Sequence[Sequence[float]]) -> bytes:
    """Return one tf2_msgs/TFMessage with the poses of all robots, so that a viewer has them all after seeking."""
    parts, offset, stamp = [cdr.HEADER, SIZE.pack(len(names))], SIZE.size, pack_stamp(now)
    for name, state in zip(names, states, strict=True):
        parts += (stamp, _texts(WORLD_FRAME, f"{name}/base_link", offset=offset), _POSE.pack(*state[:7]))
        offset = 0
    return b"".join(parts)


def numbers(values: Sequence[float]) -> Any:
    """Return a std_msgs/Float64MultiArray."""
    layout = _TYPES["std_msgs/msg/MultiArrayLayout"](dim=[], data_offset=0)
    return _TYPES["std_msgs/msg/Float64MultiArray"](layout, np.array(values, dtype=float))


def diagnostic(name: str, level: int, message: str, values: Mapping[str, str]) -> tuple[int, bytes]:
    """Return the diagnostic_msgs/DiagnosticStatus of a robot, for `diagnostics`: its level and its other fields.

    It is serialised here because rosbags would delay the tick in which the statuses of a large swarm are recorded.
    """
    pairs = [pack_text(text) for pair in values.items() for text in pair]
    return level, _aligned([pack_text(name), pack_text(message), pack_text(name), SIZE.pack(len(values)), *pairs])


def diagnostics(now: int, statuses: Sequence[tuple[int, bytes]]) -> bytes:
    """Return a diagnostic_msgs/DiagnosticArray."""
    parts = [clock(now), pack_text(""), SIZE.pack(len(statuses))]
    for level, fields in statuses:
        parts[-1] += bytes([level])  # one byte needs no alignment
        parts.append(fields)
    return _aligned(parts)


def _aligned(parts: Sequence[bytes]) -> bytes:
    """Join CDR fields so that each begins at a multiple of 4 bytes."""
    return b"".join([part + bytes(-len(part) % 4) for part in parts[:-1]]) + parts[-1]


def battery(now: int, name: str, charge: float) -> Any:
    """Return a sensor_msgs/BatteryState in which only the state of charge, 0 to 1, is known."""
    unknown = dict.fromkeys(("voltage", "temperature", "current", "charge", "capacity", "design_capacity"), np.nan)
    kinds = dict.fromkeys(("power_supply_status", "power_supply_health", "power_supply_technology"), 0)
    cells = dict.fromkeys(("cell_voltage", "cell_temperature"), np.zeros(0, dtype=np.float32))
    labels = {"location": "", "serial_number": name}
    return _TYPES["sensor_msgs/msg/BatteryState"](
        header=_header(now, ""), percentage=charge, present=True, **unknown, **kinds, **cells, **labels
    )


def occupancy_grid(now: int, grid: Grid) -> Any:
    """Return a nav_msgs/OccupancyGrid."""
    origin = _Pose(_Point(*grid.origin, 0.0), _Quaternion(0.0, 0.0, 0.0, 1.0))
    info = _TYPES["nav_msgs/msg/MapMetaData"](_stamp(now), grid.resolution, *grid.cells.shape, origin)
    return _TYPES["nav_msgs/msg/OccupancyGrid"](_header(now, WORLD_FRAME), info, grid.occupancy())


def markers(items: Sequence[Any]) -> Any:
    """Return a visualization_msgs/MarkerArray."""
    return _TYPES["visualization_msgs/msg/MarkerArray"](items)


def swarm_markers(bodies: tuple[tuple[DrawnShape, str, bool], ...], links: DrawnShape) -> bytes:
    """Return the MarkerArray of the robots' bodies, each a shape, its frame and whether it is gone, and the links."""
    head, *tail = _markers_template(bodies, replace(links, points=(_PROBE,) if links.points else ()))
    if not tail:
        return head
    before, _, padding = head.rpartition(SIZE.pack(1))  # the number of points
    points = _doubles([each for point in links.points for each in point])
    return b"".join((before, SIZE.pack(len(links.points)), padding, points, *tail))


@lru_cache(maxsize=4)
def _markers_template(bodies: tuple[tuple[DrawnShape, str, bool], ...], links: DrawnShape) -> list[bytes]:
    """Return the bytes before and after the link's point. Filling in the points is much faster than serialising."""
    message = markers([*(marker(shape, frame, gone=gone) for shape, frame, gone in bodies), marker(links)])
    return _serialised(message).split(_doubles(_PROBE))


def marker(shape: DrawnShape, frame: str = WORLD_FRAME, *, gone: bool = False) -> Any:
    """Return the visualization_msgs/Marker that adds a shape, or deletes it if it is gone or has no points."""
    colour = _TYPES["std_msgs/msg/ColorRGBA"](*shape.colour)
    empty = shape.kind in ("lines", "strip", "triangles", "spheres") and not shape.points
    return _TYPES["visualization_msgs/msg/Marker"](
        header=_header(0, frame),
        ns=shape.space,
        id=0,
        type=_KINDS[shape.kind],
        action=_DELETE if gone or empty else _ADD,
        pose=_Pose(_Point(*shape.at), _Quaternion(0.0, 0.0, 0.0, 1.0)),
        scale=_Vector3(*shape.size),
        color=colour,
        lifetime=_TYPES["builtin_interfaces/msg/Duration"](sec=0, nanosec=0),
        frame_locked=frame != WORLD_FRAME,
        points=[_Point(*point) for point in shape.points],
        # RViz draws walls black without vertex colours
        colors=[colour] * len(shape.points) if shape.kind == "triangles" else [],
        texture_resource="",
        texture=_TYPES["sensor_msgs/msg/CompressedImage"](_header(0, ""), "", np.zeros(0, np.uint8)),
        uv_coordinates=[],
        text=shape.text,
        mesh_resource="",
        mesh_file=_TYPES["visualization_msgs/msg/MeshFile"](filename="", data=np.zeros(0, np.uint8)),
        mesh_use_embedded_materials=False,
    )
