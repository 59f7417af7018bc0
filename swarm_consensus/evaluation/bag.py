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

if TYPE_CHECKING:
    from swarm_consensus.motion.mapping.grid import Grid

WORLD = "map"  # the world frame, as on the live topics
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
_Point, _Quaternion, _Vector3, _Pose, _Twist = (
    _TYPES[f"geometry_msgs/msg/{name}"] for name in ("Point", "Quaternion", "Vector3", "Pose", "Twist")
)
_UNKNOWN = np.zeros(36)  # a covariance of zeros means unknown
# as in Marker.msg
_KINDS = {"cube": 1, "sphere": 2, "cylinder": 3, "strip": 4, "lines": 5, "spheres": 7, "text": 9, "triangles": 11}
_ADD, _DELETE = 0, 2
_STATE, _POSE_BYTES = struct.Struct("=13d"), 7 * 8  # the numbers of an odometry message; the pose comes first
_COUNT = struct.Struct("=I")  # the length of a sequence or a string
_PROBE_TIME = 2_123_456_789_987_654_321  # ns; a placeholder that occurs nowhere else in a message
_PROBE = [(number + 1) * np.pi for number in range(13)]  # placeholders that occur nowhere else in a message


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


def _template(message: Any, *runs: Sequence[float]) -> list[bytes]:
    """Serialise a message and return the constant bytes before, between and after the given runs of float64.

    Most messages of a run differ only in such numbers. Filling them in is much faster than serialising each message.
    """
    parts = [_serialised(message)]
    for run in runs:
        before, after = parts.pop().split(_doubles(run))
        parts += [before, after]
    return parts


def _doubles(values: Sequence[float]) -> bytes:
    return struct.pack(f"={len(values)}d", *values)


@lru_cache(maxsize=1)  # the messages of a tick share their time
def _packed_time(now: int) -> bytes:
    return struct.pack("=iI", *divmod(now, 1_000_000_000))


def _stamped(head: bytes, now: int) -> bytes:
    """Set the time, ns, of a serialised message that starts with one, after the 4 bytes of CDR encapsulation."""
    return head[:4] + _packed_time(now) + head[12:]


def _stamp(now: int) -> Any:
    return _TYPES["builtin_interfaces/msg/Time"](*divmod(now, 1_000_000_000))


@lru_cache(maxsize=1024)  # the messages of a tick share their headers
def _header(now: int, frame: str) -> Any:
    return _TYPES["std_msgs/msg/Header"](_stamp(now), frame)


def clock(now: int) -> bytes:
    """Return a rosgraph_msgs/Clock for a time, ns."""
    return _stamped(_clock_template(), now)


@cache
def _clock_template() -> bytes:
    return _serialised(_TYPES["rosgraph_msgs/msg/Clock"](_stamp(0)))


def odometry(now: int, name: str, state: Sequence[float]) -> bytes:
    """Return a nav_msgs/Odometry from 13 numbers: position, orientation, and body-frame linear and angular velocity."""
    head, middle, tail = _odometry_template(name)
    values = _STATE.pack(*state)
    return b"".join((_stamped(head, now), values[:_POSE_BYTES], middle, values[_POSE_BYTES:], tail))


@lru_cache(maxsize=4096)
def _odometry_template(name: str) -> list[bytes]:
    pose = _Pose(_Point(*_PROBE[:3]), _Quaternion(*_PROBE[3:7]))
    twist = _Twist(_Vector3(*_PROBE[7:10]), _Vector3(*_PROBE[10:]))
    message = _TYPES["nav_msgs/msg/Odometry"](
        _header(0, WORLD),
        f"{name}/base_link",
        _TYPES["geometry_msgs/msg/PoseWithCovariance"](pose, _UNKNOWN),
        _TYPES["geometry_msgs/msg/TwistWithCovariance"](twist, _UNKNOWN),
    )
    return _template(message, _PROBE[:7], _PROBE[7:])


def command(now: int, name: str, values: Sequence[float]) -> bytes:
    """Return a geometry_msgs/TwistStamped from 4 numbers: velocity and yaw rate."""
    head, tail = _command_template(name)
    return _stamped(head, now) + _doubles((*values[:3], 0.0, 0.0, values[3])) + tail


@lru_cache(maxsize=4096)
def _command_template(name: str) -> list[bytes]:
    twist = _Twist(_Vector3(*_PROBE[:3]), _Vector3(*_PROBE[3:6]))
    return _template(_TYPES["geometry_msgs/msg/TwistStamped"](_header(0, f"{name}/base_link"), twist), _PROBE[:6])


def transforms(now: int, names: Sequence[str], states: Sequence[Sequence[float]]) -> bytes:
    """Return one tf2_msgs/TFMessage with the poses of all robots, so that a viewer has them all after seeking."""
    head, *frames = _transforms_template(tuple(names))
    time = _packed_time(now)
    return head + b"".join(time + frame + _doubles(state[:7]) for frame, state in zip(frames, states, strict=True))


@lru_cache(maxsize=4)
def _transforms_template(names: tuple[str, ...]) -> list[bytes]:
    """Return the bytes before the first transform, and for each transform those between its time and its pose."""
    header = _header(_PROBE_TIME, WORLD)
    pose = _TYPES["geometry_msgs/msg/Transform"](_Vector3(*_PROBE[:3]), _Quaternion(*_PROBE[3:7]))
    frames = [_TYPES["geometry_msgs/msg/TransformStamped"](header, f"{name}/base_link", pose) for name in names]
    head, *parts = _serialised(_TYPES["tf2_msgs/msg/TFMessage"](frames)).split(_packed_time(_PROBE_TIME))
    return [head, *(part[:-_POSE_BYTES] for part in parts)]


def numbers(values: Sequence[float]) -> Any:
    """Return a std_msgs/Float64MultiArray."""
    layout = _TYPES["std_msgs/msg/MultiArrayLayout"](dim=[], data_offset=0)
    return _TYPES["std_msgs/msg/Float64MultiArray"](layout, np.array(values, dtype=float))


def diagnostic(name: str, level: int, message: str, values: Mapping[str, str]) -> tuple[int, bytes]:
    """Return the diagnostic_msgs/DiagnosticStatus of a robot, for `diagnostics`: its level and its other fields.

    It is serialised here because rosbags would delay the tick in which the statuses of a large swarm are recorded.
    """
    pairs = [_string(text) for pair in values.items() for text in pair]
    return level, _aligned([_string(name), _string(message), _string(name), _COUNT.pack(len(values)), *pairs])


def diagnostics(now: int, statuses: Sequence[tuple[int, bytes]]) -> bytes:
    """Return a diagnostic_msgs/DiagnosticArray."""
    parts = [clock(now), _string(""), _COUNT.pack(len(statuses))]
    for level, fields in statuses:
        parts[-1] += bytes([level])  # one byte needs no alignment
        parts.append(fields)
    return _aligned(parts)


def _string(text: str) -> bytes:
    data = text.encode() + b"\0"
    return _COUNT.pack(len(data)) + data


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
    return _TYPES["nav_msgs/msg/OccupancyGrid"](_header(now, WORLD), info, grid.occupancy())


def markers(items: Sequence[Any]) -> Any:
    """Return a visualization_msgs/MarkerArray."""
    return _TYPES["visualization_msgs/msg/MarkerArray"](items)


def swarm_markers(bodies: tuple[tuple[DrawnShape, str, bool], ...], links: DrawnShape) -> bytes:
    """Return the MarkerArray of the robots' bodies, each a shape, its frame and whether it is gone, and the links."""
    head, *tail = _markers_template(bodies, replace(links, points=(tuple(_PROBE[:3]),) if links.points else ()))
    if not tail:
        return head
    before, _, padding = head.rpartition(_COUNT.pack(1))  # the number of points
    points = _doubles([each for point in links.points for each in point])
    return b"".join((before, _COUNT.pack(len(links.points)), padding, points, *tail))


@lru_cache(maxsize=4)
def _markers_template(bodies: tuple[tuple[DrawnShape, str, bool], ...], links: DrawnShape) -> list[bytes]:
    message = markers([*(marker(shape, frame, gone=gone) for shape, frame, gone in bodies), marker(links)])
    return _template(message, *links.points)


def marker(shape: DrawnShape, frame: str = WORLD, *, gone: bool = False) -> Any:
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
        frame_locked=frame != WORLD,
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
