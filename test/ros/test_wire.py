"""Direct CDR serialisation is compatible with rclpy in both directions, and rejects garbage."""

from __future__ import annotations

import math
import struct
from array import array

import pytest
from geometry_msgs.msg import TwistStamped
from hypothesis import given, settings
from hypothesis import strategies as st
from nav_msgs.msg import Odometry
from rclpy.serialization import deserialize_message, serialize_message
from std_msgs.msg import MultiArrayDimension, UInt8MultiArray

from swarm_consensus.ros import wire
from swarm_consensus.ros.wire import first_text, frame_from_ros, frame_to_ros, read_numbers
from swarm_consensus.utilities.cdr import ODOMETRY, TWIST, pack_stamp, pack_texts, write_numbers

PATIENT = settings(deadline=None)  # rclpy loads a type when it is first used
NAMES = st.text(max_size=12).filter(lambda text: "\0" not in text)


@pytest.mark.slow
@PATIENT
@given(NAMES, NAMES)
def test_odometry_is_read_with_any_frame_ids(frame: str, child: str) -> None:
    message = Odometry(child_frame_id=child)
    message.header.frame_id = frame
    message.header.stamp.sec, message.header.stamp.nanosec = 3, 5
    message.pose.pose.position.x, message.pose.pose.orientation.w = 1.0, 0.5
    message.pose.covariance[0] = message.twist.covariance[35] = 9.0
    message.twist.twist.linear.x, message.twist.twist.angular.z = 2.0, 4.0
    numbers = (1.0, 0.0, 0.0, 0.0, 0.0, 0.0, 0.5, 2.0, 0.0, 0.0, 0.0, 0.0, 4.0)
    assert read_numbers(serialize_message(message), ODOMETRY) == (3_000_000_005, numbers)


@pytest.mark.slow
@PATIENT
@given(NAMES, NAMES, st.integers(0, 2**62))
def test_rclpy_reads_what_is_written(frame: str, child: str, stamp: int) -> None:
    stamp %= 2**31 * 1_000_000_000  # until the year 2038
    data = write_numbers(pack_stamp(stamp) + pack_texts(frame, child), range(13), ODOMETRY)
    message = deserialize_message(data, Odometry)
    assert (message.header.frame_id, message.child_frame_id) == (frame, child)
    assert not message.pose.covariance.any()
    assert not message.twist.covariance.any()
    written = serialize_message(message)  # has arbitrary bytes in the alignment padding
    assert len(written) == len(data)
    assert read_numbers(written, ODOMETRY) == (stamp, tuple(map(float, range(13))))


@PATIENT
@given(st.binary(max_size=3000))
def test_a_frame_keeps_every_byte(frame: bytes) -> None:
    message = UInt8MultiArray(data=array("B", frame))
    assert frame_to_ros(frame) == serialize_message(message)
    assert frame_from_ros(frame_to_ros(frame)) == frame


def test_frame_is_read_with_any_array_layout() -> None:
    message = UInt8MultiArray(data=array("B", b"frame"))
    message.layout.dim = [MultiArrayDimension(label="bytes", size=5, stride=5)]
    assert frame_from_ros(serialize_message(message)) == b"frame"


def test_the_other_byte_order_is_read_too() -> None:
    # CDR, big-endian: 1 s and 2 ns, an empty text of one zero byte, then six numbers at the next multiple of eight
    data = b"\0\0\0\0" + struct.pack(">iII4x6d", 1, 2, 1, *range(6))
    assert read_numbers(data, TWIST) == (1_000_000_002, (0.0, 1.0, 2.0, 3.0, 4.0, 5.0))


def test_frame_id_is_read_in_the_other_byte_order() -> None:
    """An empty frame ID would count as the world frame."""
    data = b"\0\0\0\0" + struct.pack(">iII5s7x6d", 1, 2, 5, b"odom", *range(6))
    assert first_text(data, TWIST) == "odom"


def test_header_options_do_not_change_what_is_read(monkeypatch: pytest.MonkeyPatch) -> None:
    """DDS-XTypes lets a sender pad to four bytes, and count the padding in the last two bits of the header."""
    monkeypatch.delattr(wire, "deserialize_message")  # nor do they need the slow path
    assert frame_from_ros(b"\0\1\0\3" + frame_to_ros(b"frame")[4:] + bytes(3)) == b"frame"
    data = b"\0\1\0\3" + write_numbers(pack_stamp(7) + pack_texts("odom"), range(6), TWIST)[4:]
    assert (first_text(data, TWIST), read_numbers(data, TWIST)[0]) == ("odom", 7)


@pytest.mark.parametrize("size", range(4))
def test_incomplete_header_never_reaches_the_middleware(monkeypatch: pytest.MonkeyPatch, size: int) -> None:
    """rmw_cyclonedds 2.2.2 reads beyond such a buffer, and returns what it finds there as a message."""
    monkeypatch.delattr(wire, "deserialize_message")
    data = b"\0\0\0"[:size]
    assert (read_numbers(data, TWIST)[0], first_text(data, TWIST), frame_from_ros(data)) == (-1, "", b"")


@pytest.mark.parametrize("size", [0, 1, 3, 4, 15, 40, -1])
def test_truncated_message_has_no_stamp_and_no_numbers(size: int) -> None:
    stamp, numbers = read_numbers(serialize_message(TwistStamped())[:size], TWIST)
    assert stamp == -1
    assert len(numbers) == 6
    assert all(map(math.isnan, numbers))


@PATIENT
@given(st.binary(max_size=200))
def test_arbitrary_bytes_never_raise(data: bytes) -> None:
    read_numbers(data, TWIST)
    read_numbers(b"\0\1\0\0" + data, ODOMETRY)
    frame_from_ros(data)
    frame_from_ros(b"\0\1\0\0" + data)
