"""PointCloud2 messages on their way into the tick."""

from __future__ import annotations

import math
from array import array
from typing import Any

import numpy as np
import pytest
from scan_rig import START, ScanRig, stamped
from scipy.spatial.transform import Rotation
from sensor_msgs.msg import PointCloud2, PointField

from swarm_consensus.ros.robot import scan_input
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.vehicles.scanners.beams import POINTS_PER_TICK

CAMERA = ScannerModel(range=6.0, field_of_view=0.8, beams=8, cloud_heights=(0.05, 0.5))
MOUNT = np.array([0.1, 0.0, 0.25])
OPTICAL = (-math.pi / 2 - 0.3, 0.0, -math.pi / 2)  # z forward and 0.3 rad down


def seen(sector: int, distance: float, height: float) -> list[float]:
    """Return a point in the middle of one of the camera's sectors, in its optical frame."""
    angle = -0.35 + 0.1 * sector
    ray = [distance * math.cos(angle), distance * math.sin(angle), height - MOUNT[2]]
    return list(Rotation.from_euler("xyz", OPTICAL).inv().apply(ray))


PAIR = (seen(0, 1.0, 0.2), seen(1, 1.0, 0.2))


def cloud(points: Any = PAIR, kind: str = "<f4", **fields: Any) -> PointCloud2:
    """Return two padded rows, whose points have an odd size and their coordinates in the order z, y, x."""
    size, columns = int(kind[2]), len(points) // 2
    table = np.zeros(len(points), [("ring", "u1"), ("zyx", kind, 3)])
    table["zyx"] = np.array(points)[:, ::-1]
    usual = {
        "height": 2,
        "width": columns,
        "fields": [PointField(name=n, offset=1 + i * size, datatype=6 + size // 4) for i, n in enumerate("zyx")],
        "is_bigendian": kind[0] == ">",
        "point_step": table.itemsize,
        "row_step": columns * table.itemsize + 3,
        "data": array("B", b"".join(row.tobytes() + b"pad" for row in table.reshape(2, -1))),
    }
    return stamped(PointCloud2(**(usual | fields)), START, "laser")


def read(message: PointCloud2, mount: Any = MOUNT) -> Scan:
    rig = ScanRig(CAMERA)
    rig.yaw_rate = 1.0
    rig.mount(mount, OPTICAL)
    message.header.stamp.sec += 1
    return rig.run(1.5).read(message)


def coordinates(**changed: int) -> list[PointField]:
    return [PointField(name=name, **({"offset": 0, "datatype": 7} | changed)) for name in "xyz"]


@pytest.mark.parametrize(
    ("message", "cause"),
    [
        (cloud(width=0), "it has 0 points"),
        (cloud(width=2**31, height=2**31), "must have 1 to 320000"),
        (cloud(width=5), "it has 32 bytes, which contradicts"),
        (cloud(data=array("B", bytes(31))), "it has 31 bytes, which contradicts"),
        (cloud(point_step=0), "ends beyond point_step, 0"),
        (cloud(fields=coordinates()[:2]), "no field z"),
        (cloud(fields=coordinates(datatype=3)), "no field x of type FLOAT32"),
        (cloud(fields=coordinates(offset=10)), "field x at offset 10 ends beyond point_step, 13"),
        (cloud([[math.nan] * 3, [math.inf, 0.0, 1.0], [0.0] * 3, [1e300] * 3], "<f8"), "fewer than 2 directions"),
    ],
)
def test_bad_cloud_gives_its_cause_and_no_beams(message: PointCloud2, cause: str) -> None:
    scan = read(message)
    assert cause in scan.fault
    assert len(scan.ranges) == 0


def test_sensor_above_the_band_is_refused() -> None:
    assert "1.20 m above the body frame, must be within cloud_heights_m" in read(cloud(), [0.0, 0.0, 1.2]).fault


def test_camera_needs_tf_unless_its_frame_is_level_in_the_middle_of_the_band() -> None:
    rig = ScanRig(CAMERA, fixed=("laser",)).run(0.5)
    assert rig.read(cloud()).fault.endswith("Publish that transform")
    level = stamped(cloud([[2.0, 0.1, -0.2], [2.0, -0.1, 0.2]]), rig.now, "r0/scan")
    assert np.isfinite(rig.read(level).ranges).sum() == 2


@pytest.mark.parametrize("kind", ["<f4", ">f4", "<f8", ">f8"])
def test_each_direction_has_its_nearest_point_or_the_free_part_of_a_ray(kind: str) -> None:
    points = [
        *(seen(0, 2.0, 0.3), seen(0, 1.2, 0.06), seen(0, 0.8, 0.0), seen(0, 0.7, 0.6)),  # not floor or ceiling
        seen(1, 3.0, 0.0),  # the ray to the floor leaves the band at (0.25 - 0.05) / 0.25 of the way: 2.4 m
        seen(2, 9.0, 1.0),  # to the ceiling: (0.5 - 0.25) / 0.75 of the way, 3 m
        seen(3, 0.6, 0.0),  # too short to be of use
        *(seen(4, 1.5, 0.45), seen(4, 5.0, 0.0)),  # a table top with the floor behind it
        seen(5, 4.0, 0.2),
        seen(9, 0.5, 0.2),  # outside the field of view
        [math.nan] * 3,
    ]
    scan = read(cloud(points, kind))
    assert scan.range_max == pytest.approx(2.4)
    expected = [1.2, math.inf, math.inf, math.nan, 1.5, math.inf, math.nan, math.nan]
    np.testing.assert_allclose(scan.ranges, expected, atol=1e-5)
    assert scan.angles()[0] == pytest.approx(1.0 - 0.35)
    assert scan.position == pytest.approx((0.1 * math.cos(1.0), 0.1 * math.sin(1.0), 0.25))


def large_cloud(time: float) -> PointCloud2:
    """Return a cloud for four ticks, whose nearest points are the first and the last."""
    points = np.tile(seen(2, 3.0, 0.2), (3 * POINTS_PER_TICK + 2, 1))
    points[[0, -1]] = PAIR
    return stamped(cloud(points), time, "laser")


def test_a_large_cloud_takes_several_ticks_and_keeps_its_time_and_pose() -> None:
    rig = ScanRig(CAMERA)
    rig.velocity = np.array([1.0, 0.0])
    rig.mount(MOUNT, OPTICAL)
    stamp = rig.run(0.5).now
    rig.node.hear("scan", large_cloud(stamp))
    rig.run(0.05).node.hear("scan", stamped(cloud(), rig.now, "laser"))  # waits for its turn
    *waiting, (scan,), (later,) = [each.scans for each in rig.run(0.2).inputs[-5:]]
    assert waiting == [(), (), ()]
    np.testing.assert_allclose(scan.ranges[:3], [1.0, 1.0, 3.0], atol=1e-5)
    assert (scan.time - stamp, later.time - stamp) == pytest.approx((0.0, 0.05), abs=1e-5)
    assert scan.position[0] == pytest.approx(stamp - START + MOUNT[0], abs=1e-5)


def test_cameras_share_the_budget_and_a_conversion_that_is_too_slow_says_so() -> None:
    rig = ScanRig(CAMERA, CAMERA)
    rig.mount(MOUNT, OPTICAL)
    rig.node.hear("scan", large_cloud(rig.run(0.5).now))
    (scan,) = rig.run(0.35).inputs[-1].scans
    assert scan.fault.startswith("converting its points took 0.30 s")
    assert scan.fault.endswith("lower its resolution, or raise timeout_s, 0.5")


def test_an_oversized_message_is_refused_unread(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(scan_input, "MOST_BYTES", 100)
    assert "bytes, must have at most 100: lower the sensor's resolution" in read(cloud()).fault
