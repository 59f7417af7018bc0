"""RViz markers are complete, and are absent for unknown positions."""

from __future__ import annotations

import math
from dataclasses import replace

import numpy as np
import pytest
from rclpy.serialization import serialize_message
from visualization_msgs.msg import Marker, MarkerArray

from swarm_consensus.robot.messages import Status
from swarm_consensus.robot.shapes import ground
from swarm_consensus.ros.markers import body_markers, link_markers, motion_markers, shape_markers
from swarm_consensus.ros.robot.robot_node import MARKERS_HZ, REPORTS_HZ, turn_of
from swarm_consensus.safety.config import Peer
from swarm_consensus.utilities.cdr import WORLD_FRAME

RATE = 20
HERE = np.array([1.0, 2.0, 3.0])


def status(reference: np.ndarray = HERE) -> Status:
    return Status("moving", reference, np.array([1.0, 0.0, 0.0]), np.array([0.0, 0.5, 0.0]), (), (), (), 0)


def numbers(array: MarkerArray) -> list[float]:
    return [x for marker in array.markers for point in [marker.pose.position, *marker.points] for x in place(point)]


def place(point: object) -> list[float]:
    return [point.x, point.y, point.z]  # type: ignore[attr-defined]


def whole(array: MarkerArray) -> bool:
    for marker in array.markers:
        assert marker.header.frame_id == WORLD_FRAME
        assert (marker.header.stamp.sec, marker.header.stamp.nanosec) == (2, 50_000_000)  # tick 41 at 20 Hz
        assert marker.color.a == 1.0
        assert marker.lifetime.sec == 2  # a silent robot's markers expire after this
        assert min(marker.scale.x, marker.scale.y, marker.scale.z) > 0.0
        assert marker.pose.orientation.w == 1.0
    identities = [(marker.ns, marker.id) for marker in array.markers]
    assert len(set(identities)) == len(identities)
    assert all(map(math.isfinite, numbers(array)))
    serialize_message(array)  # the types of all fields are right
    return True


def test_setpoint_preferred_and_filtered_velocity() -> None:
    array = motion_markers("a", status(), 41, RATE)
    assert whole(array)
    sphere, preferred, may = array.markers
    assert place(sphere.pose.position) == [1.0, 2.0, 3.0]
    assert [place(point) for point in preferred.points] == [[1.0, 2.0, 3.0], [2.0, 2.0, 3.0]]  # one second ahead
    assert [place(point) for point in may.points] == [[1.0, 2.0, 3.0], [1.0, 2.5, 3.0]]


def test_robot_without_a_position_deletes_its_markers() -> None:
    array = motion_markers("a", status(np.full(3, np.nan)), 41, RATE)
    shown = {marker.ns for marker in motion_markers("a", status(), 41, RATE).markers}
    assert {(marker.action, marker.ns) for marker in array.markers} == {(Marker.DELETE, space) for space in shown}
    assert not any(map(math.isnan, numbers(array)))


def test_each_maintained_link_is_a_line() -> None:
    array = link_markers("a", HERE, np.array([[0.0, 0.0, 0.0], [4.0, 5.0, 6.0]]), 41, RATE)
    assert whole(array)
    (lines,) = array.markers
    assert (lines.type, lines.action) == (Marker.LINE_LIST, Marker.ADD)
    ends = [place(point) for point in lines.points]
    assert ends == [[1.0, 2.0, 3.0], [0.0, 0.0, 0.0], [1.0, 2.0, 3.0], [4.0, 5.0, 6.0]]


@pytest.mark.parametrize(
    ("reference", "held"), [(HERE, np.zeros((0, 3))), (np.full(3, np.nan), np.zeros((1, 3)))], ids=["none", "nowhere"]
)
def test_dropped_links_are_deleted(reference: np.ndarray, held: np.ndarray) -> None:
    (lines,) = link_markers("a", reference, held, 41, RATE).markers
    (shown,) = link_markers("a", HERE, np.zeros((1, 3)), 41, RATE).markers
    assert lines.action == Marker.DELETE
    assert (lines.ns, lines.id) == (shown.ns, shown.id)
    assert lines.points == []


@pytest.mark.parametrize(("flies", "kind"), [(True, Marker.CYLINDER), (False, Marker.CUBE)])
def test_body_and_name_are_drawn_at_the_body_position(flies: bool, kind: int) -> None:
    peer = Peer("a", 0.2, 0.1, 1.0, flies=flies)
    array = body_markers(peer, replace(status(), tail=np.array([1.0, 1.5, 3.0])), 41, RATE)
    assert whole(array)
    shown, name = array.markers
    assert (shown.type, place(shown.pose.position), name.text) == (kind, [1.0, 1.5, 3.0], "a")
    assert body_markers(peer, status(np.full(3, np.nan)), 41, RATE).markers == []


@pytest.mark.parametrize(("count", "every_s", "seen_s"), [(3, 0.5, 4), (15, 0.5, 4), (40, 1.5, 6), (100, 3.5, 10)])
def test_total_marker_rate_stays_within_the_rviz_limit(count: int, every_s: float, seen_s: int) -> None:
    turns = [[turn_of(robot, count, report) for robot in range(count)] for report in range(42)]
    shown = np.array([[turn for turn, _ in each] for each in turns])
    assert max(shown[k : k + REPORTS_HZ].sum() for k in range(41)) <= MARKERS_HZ
    assert {seconds for each in turns for _, seconds in each} == {seen_s}
    for reports in shown.T:
        assert set(np.diff(np.flatnonzero(reports))) == {every_s * REPORTS_HZ}


def test_marker_ids_are_unique_across_robots() -> None:
    def spaces(name: str) -> set[str]:
        parts = (motion_markers(name, status(), 1, RATE), link_markers(name, HERE, np.zeros((1, 3)), 1, RATE))
        shown = body_markers(Peer(name, 0.2, 0.1, 1.0), status(), 1, RATE)
        return {marker.ns for array in (*parts, shown) for marker in array.markers}

    assert len(spaces("a")) == 6
    assert not spaces("a") & spaces("b")


def test_map_has_permanent_geofence_walls_and_docks() -> None:
    wall = np.array([[0.0, 0.0], [2.0, 0.0], [2.0, 1.0], [0.0, 1.0]])
    array = shape_markers(ground(np.array([[-5.0, -5], [5, -5], [0, 5]]), [(wall, 2.0)], [([3.0, 3.0], 0.5)]), 0, RATE)
    fence, prism, dock = array.markers
    assert place(fence.points[0]) == place(fence.points[-1])  # closed
    corners = np.array([place(point) for point in prism.points]).reshape(-1, 3, 3)
    area = np.linalg.norm(np.cross(corners[:, 1] - corners[:, 0], corners[:, 2] - corners[:, 0]), axis=1).sum() / 2
    assert area == pytest.approx(2 * (2 + 1 + 2 + 1) + 2 * 1)  # sides, and top
    assert dock.scale.x == 1.0
    assert len(prism.colors) == len(prism.points)  # or RViz shades them, and some sides are black
    assert all(marker.lifetime.sec == 0 for marker in array.markers)
    serialize_message(array)


def test_a_rectangle_is_drawn_with_its_heading() -> None:
    facing_north = replace(status(), heading=np.pi / 2)
    box, _ = body_markers(Peer("a", 0.53, 0.1, 1.0), facing_north, 1, RATE, (0.89, 0.58)).markers
    assert (box.scale.x, box.scale.y) == (0.89, 0.58)
    assert (box.pose.orientation.z, box.pose.orientation.w) == pytest.approx((0.5**0.5, 0.5**0.5))
