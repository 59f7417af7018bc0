"""OBSTACLE_DISTANCE, encoded by pymavlink, from a loopback socket to the driver's topic."""

from __future__ import annotations

import math
import select
import socket
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest
from mavlink_crew import MODEL

from swarm_consensus.safety.scan import ScanError
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.vehicles.mavlink.link import Link, dialect
from swarm_consensus.vehicles.mavlink.obstacles import ObstacleStream, obstacle_beams
from swarm_consensus.vehicles.mavlink.pilot import FlightTask, Pilot
from swarm_consensus.vehicles.mavlink.transport import connect
from swarm_consensus.vehicles.scanners.beams import sweep_time

SENSOR = 196  # MAV_COMP_ID_OBSTACLE_AVOIDANCE


def packet(sectors: dict[int, int] | None = None, system: int = 1, component: int = SENSOR, **fields: Any) -> bytes:
    """Return 72 body-fixed sectors of 5 degrees, free up to 10 m except for those given, cm."""
    sender = dialect().MAVLink(None, srcSystem=system, srcComponent=component)
    usual = {"time_usec": 0, "sensor_type": 0, "increment": 5, "min_distance": 20, "max_distance": 1000, "frame": 12}
    distances = [(sectors or {}).get(index, 1001) for index in range(72)]
    return bytes(sender.obstacle_distance_encode(distances=distances, **(usual | fields)).pack(sender))


def message(*sectors: dict[int, int], **fields: Any) -> Any:
    return dialect().MAVLink(None).parse_char(packet(*sectors, **fields))


@pytest.mark.parametrize(
    ("fields", "course", "heading", "bearing"),
    [
        ({}, 1.0, 0.0, -10.0),
        ({"increment_f": 1.25, "angle_offset": -45.0}, None, 0.0, 42.5),
        ({"increment_f": -5.0, "angle_offset": 90.0}, None, 0.0, -80.0),
        ({}, None, math.pi / 2, -100.0),
        ({"frame": 0}, math.pi / 2, 0.0, 80.0),  # facing east, 10 degrees east of north is on the left
        ({"frame": 1}, -math.pi / 2, 0.0, -100.0),
    ],
)
def test_sector_2_is_at_its_bearing(fields: Any, course: float | None, heading: float, bearing: float) -> None:
    scan = obstacle_beams(message({2: 150}, **fields), course, heading)
    (angle,) = scan.angles()[scan.ranges == 1.5]
    assert math.degrees(math.remainder(angle, math.tau)) == pytest.approx(bearing)
    assert scan.angle_increment > 0.0


def test_special_values_follow_rep_117_and_unused_sectors_are_dropped() -> None:
    scan = obstacle_beams(message({0: 65535, 1: 0, 2: 19, 3: 20, 4: 1000, 5: 1002}, increment=45), None, 0.0)
    expected = [math.nan, -math.inf, -math.inf, 0.2, 10.0, 10.02, math.inf, math.inf]
    np.testing.assert_array_equal(scan.ranges[::-1], expected)
    assert np.isnan(obstacle_beams(message({0: 65535}, max_distance=65534), None, 0.0).ranges[-1])


@pytest.mark.parametrize(
    ("fields", "words"),
    [
        ({"increment": 0}, "its increment is 0"),
        ({"increment_f": math.nan}, "its increment is nan"),
        ({"angle_offset": math.inf}, "its angle_offset inf"),
        ({"frame": 8}, "its frame is 8"),
        ({"frame": 0}, "heading is unknown"),
    ],
)
def test_bad_message_is_explained(fields: Any, words: str) -> None:
    with pytest.raises(ScanError, match=words):
        obstacle_beams(message(**fields), None, 0.0)


def test_stamp_shows_latency_and_a_frozen_sender() -> None:
    stream = ObstacleStream()
    sent_and_arrived = ((5.0, 100.0), (5.1, 100.4), (5.1, 101.0))
    stamps = [stream.stamp(message(time_usec=round(1e6 * a)), b, b + 900.0) for a, b in sent_and_arrived]
    assert stamps == pytest.approx([1000.0, 1000.1, 1000.1], abs=1e-3)
    assert stream.stamp(message(time_usec=17 * 10**14), 101.0, 1001.0) == 1.7e9


def test_one_sender_is_used_and_a_sensor_displaces_the_copy_of_px4() -> None:
    stream = ObstacleStream()
    senders = ((1, 0.0), (SENSOR, 0.1), (1, 0.2), (93, 0.3), (SENSOR, 0.4), (93, 1.5))
    used = [stream.stamp(message(component=component), now, now) is not None for component, now in senders]
    assert used == [True, True, False, False, True, True]


@pytest.fixture
def ros(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    pytest.importorskip("rclpy", reason="rclpy is not installed: pip install '.[ros]'")
    from swarm_consensus.ros.environment import local_domain
    from swarm_consensus.ros.executor import session

    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")
    with local_domain(), session():
        yield


@pytest.mark.dds
@pytest.mark.usefixtures("ros")
def test_driver_publishes_the_sensor_of_its_own_vehicle() -> None:
    from swarm_consensus.ros.drivers.mavlink_node import MavlinkNode

    scanners = (ScannerModel(), ScannerModel(beams=72, wide_beams=True))
    pilot, sent = Pilot(FlightTask(replace(MODEL, scanners=scanners), 1.0, 2.0)), list[Any]()
    with socket.socket(type=socket.SOCK_DGRAM) as autopilot:
        autopilot.bind(("127.0.0.1", 0))
        autopilot.settimeout(5.0)
        transport = connect(f"udpout:127.0.0.1:{autopilot.getsockname()[1]}")
        with closing(Link(transport, system=1)) as link:
            node = MavlinkNode(pilot, link, "drone_1", namespace="drone_1")
            assert node._obstacles._publisher.topic_name == "/drone_1/scan_2"
            node._obstacles._publisher = SimpleNamespace(publish=sent.append)
            node.listen(0.0)
            driver = autopilot.recvfrom(300)[1]
            autopilot.sendto(packet(system=2) + packet({0: 150}) + packet(frame=8) + packet(time_usec=2**63), driver)
            select.select([transport._socket], [], [], 5.0)
            node.listen(0.1)
            node.destroy_node()
    good, bad, future = sent
    assert (good.header.frame_id, good.ranges[-1], sweep_time(good)) == ("drone_1/scan_2", 1.5, 0.0)
    assert len(bad.ranges) == 0
    assert future.header.stamp.sec == 2**31 - 1
    assert pilot.heard.silent(0.1)
