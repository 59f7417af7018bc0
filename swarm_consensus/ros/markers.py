"""RViz and Foxglove markers for robots and the map. Recordings use the same shapes."""

from __future__ import annotations

import math
from collections.abc import Iterable

from builtin_interfaces.msg import Duration
from geometry_msgs.msg import Point
from visualization_msgs.msg import Marker, MarkerArray

from swarm_consensus.robot.messages import Status
from swarm_consensus.robot.shapes import LINE, DrawnShape, body, links
from swarm_consensus.ros.ticks import write_stamp
from swarm_consensus.safety.config import Peer
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.cdr import WORLD_FRAME

_ARROW = 1.0  # s, an arrow shows the displacement over this time
_HEAD = 4 * LINE  # m, length and width of an arrowhead
_FADES_S = 2  # s, marker lifetime: a failed or unreachable robot disappears after it
_KINDS = {
    "cube": Marker.CUBE,
    "sphere": Marker.SPHERE,
    "cylinder": Marker.CYLINDER,
    "lines": Marker.LINE_LIST,
    "strip": Marker.LINE_STRIP,
    "triangles": Marker.TRIANGLE_LIST,
    "spheres": Marker.SPHERE_LIST,
    "text": Marker.TEXT_VIEW_FACING,
}


def motion_markers(name: str, status: Status, tick: int, rate: int) -> MarkerArray:
    """Return markers for the setpoint (white), the preferred velocity (yellow) and the filtered velocity (green).

    If the robot has no valid position, they delete the previous markers. `rate` is the tick rate in Hz.
    """
    at = status.reference
    if not _known(at):
        spaces = (f"{name}/{what}" for what in ("reference", "desired", "permitted"))
        return MarkerArray(markers=[Marker(action=Marker.DELETE, ns=space) for space in spaces])
    sphere = _marker(Marker.SPHERE, f"{name}/reference", 4 * LINE, (1.0, 1.0, 1.0), tick, rate)
    sphere.pose.position = _point(at)
    preferred = _marker(Marker.ARROW, f"{name}/desired", _HEAD, (1.0, 0.8, 0.0), tick, rate)
    preferred.points = [_point(at), _point(at + _ARROW * status.desired)]
    filtered = _marker(Marker.ARROW, f"{name}/permitted", _HEAD, (0.0, 0.8, 0.2), tick, rate)
    filtered.points = [_point(at), _point(at + _ARROW * status.velocity)]
    preferred.scale.x = filtered.scale.x = LINE  # shaft diameter
    return MarkerArray(markers=[sphere, preferred, filtered])


def link_markers(name: str, setpoint: Array, maintained: Array, tick: int, rate: int) -> MarkerArray:
    """Return a blue line for each maintained link.

    `setpoint` is the robot's own, shape (3,), and `maintained` the last known ones of its linked neighbours, shape
    (k, 3), both in m.
    """
    ends = [(setpoint.tolist(), other) for other in maintained.tolist()] if _known(setpoint) else []
    return shape_markers([links(name, ends)], tick, rate, _FADES_S)


def body_markers(
    peer: Peer, status: Status, tick: int, rate: int, footprint: tuple[float, float] | None = None
) -> MarkerArray:
    """Return markers for a robot's body and name, if its position is known. A `footprint` is length and width, m."""
    at = status.reference if status.tail is None else status.tail
    shapes = body(peer.name, peer.radius, flies=peer.flies, at=at.tolist()) if _known(at) else ()
    array = shape_markers(shapes, tick, rate, _FADES_S)
    if shapes and footprint is not None and status.heading is not None:
        box = array.markers[0]
        box.scale.x, box.scale.y = map(float, footprint)
        box.pose.orientation.z, box.pose.orientation.w = math.sin(status.heading / 2), math.cos(status.heading / 2)
    return array


def shape_markers(shapes: Iterable[DrawnShape], tick: int, rate: int, fades: int = 0) -> MarkerArray:
    """Convert shapes to markers with a lifetime of `fades` s, where 0 means forever."""
    return MarkerArray(markers=[_shape(shape, tick, rate, fades) for shape in shapes])


def _shape(shape: DrawnShape, tick: int, rate: int, fades: int) -> Marker:
    red, green, blue, opacity = shape.colour
    marker = _marker(_KINDS[shape.kind], shape.space, 1.0, (red, green, blue), tick, rate)
    marker.color.a = opacity
    marker.scale.x, marker.scale.y, marker.scale.z = map(float, shape.size)
    marker.pose.position = Point(x=float(shape.at[0]), y=float(shape.at[1]), z=float(shape.at[2]))
    marker.points = [Point(x=float(x), y=float(y), z=float(z)) for x, y, z in shape.points]
    marker.text, marker.lifetime = shape.text, Duration(sec=fades)
    if shape.kind == "triangles":  # RViz draws walls black without vertex colours
        marker.colors = [marker.color] * len(marker.points)
    if shape.kind in ("lines", "strip", "triangles", "spheres") and not shape.points:
        marker.action = Marker.DELETE  # RViz rejects lines without points and would keep showing the old ones
    return marker


def _marker(kind: int, name: str, size: float, color: tuple[float, float, float], tick: int, rate: int) -> Marker:
    marker = Marker(type=kind, ns=name, action=Marker.ADD, lifetime=Duration(sec=_FADES_S))
    marker.header.frame_id = WORLD_FRAME
    write_stamp(marker.header.stamp, tick, rate)
    marker.pose.orientation.w = 1.0
    marker.scale.x = marker.scale.y = marker.scale.z = size
    marker.color.r, marker.color.g, marker.color.b = color
    marker.color.a = 1.0
    return marker


def _known(vector: Array) -> bool:
    return all(map(math.isfinite, vector.tolist()))


def _point(vector: Array) -> Point:
    x, y, z = map(float, vector.tolist())
    return Point(x=x, y=y, z=z)
