"""LaserScan messages on their way into the tick: placement, real drivers' conventions, and bad input."""

from __future__ import annotations

import math
from dataclasses import replace
from typing import Any, cast

import numpy as np
import pytest
from fakes import RATE, FakeNode, orders
from rclpy.serialization import serialize_message
from scan_rig import START, ScanRig, laser, off_walls, to_walls
from scipy.spatial.transform import Rotation

from swarm_consensus.network.tick_batch import bundle
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import TickInput, TickOutput
from swarm_consensus.ros.conversions import odometry_to_ros
from swarm_consensus.ros.qos import LOCKSTEP
from swarm_consensus.ros.robot.inputs import FromWorld
from swarm_consensus.ros.robot.transforms import Pose
from swarm_consensus.ros.scan_messages import pack_scans, scan_to_ros
from swarm_consensus.ros.wire import frame_to_ros
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.scan import Scan, cleaned
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.utilities.cdr import pack_texts

ANGLES = np.radians(np.arange(360.0))
MODEL = ScannerModel()
BAD = {
    "it has 0 ranges, must have 2 to 8192": laser([]),
    "it has 100000 ranges, must have 2 to 8192": laser([2.0] * 100_000),
    "0 of its 360 ranges are valid": laser([math.nan] * 360),
    "1 of its 360 ranges are valid": laser([0.0] * 359 + [2.0]),
    "it has 180 ranges, but its angles imply 360": laser([2.0] * 180),
    "it has 363 ranges, but its angles imply 360": laser([2.0] * 363),
    "is 0.01745, must lead from angle_min, 6.28, to angle_max, 0": laser(angle_min=6.28, angle_max=0.0),
    "angle_increment is -0.01745, must lead": laser(angle_increment=-ANGLES[1]),
    "angle_increment is 0, must lead": laser(angle_increment=0.0),
    "angle_min is nan, must be finite": laser(angle_min=math.nan),
    "range_max is inf, must be finite": laser(range_max=math.inf),
    "time_increment is nan, must be finite": laser(time_increment=math.nan),
    "range_min is 0, must be from 0 to below range_max, 0": laser(range_min=0.0, range_max=0.0),
    "so a sweep takes 35.9 s": laser(time_increment=0.1),
    "it has no stamp": laser(time=0.0),
    "its stamp is 3.00 s old on arrival, timeout_s is 0.5": laser(time=START - 3.0),
    "its stamp is 1.95 s ahead of ROS time": laser(time=START + 2.0),
    "it has no frame_id": laser(frame=""),
    "it is in frame 'laser', not in 'r0/base_link', and tf has no transform for 'laser'": laser(frame="laser"),
    "it is in frame 'r1/base_link'": laser(frame="r1/base_link"),
    "cannot be deserialised": serialize_message(laser())[:100],
}


@pytest.mark.parametrize("no_return", ["inf", "zero", "nan"])
@pytest.mark.parametrize("cause", BAD)
def test_bad_scan_gives_its_cause_and_no_beams(cause: str, no_return: str) -> None:
    rig = ScanRig(replace(MODEL, no_return=no_return))
    rig.node.clock.pass_s(0.45)
    scan = rig.run(0.05).read(BAD[cause])
    assert cause in scan.fault
    assert len(scan.ranges) == 0
    assert rig.read(laser(time=rig.now)).fault == ""


def test_bad_scan_stops_a_moving_robot_with_its_cause() -> None:
    rig, config = ScanRig().run(0.5), orders(kind="rover")
    agent = Agent(replace(config, vehicle=rig.vehicle))

    def respond(ranges: list[float]) -> TickOutput:
        rig.read(laser(ranges, rig.now))
        return agent.tick(rig.inputs[-1], report=True)

    assert [respond([5.0] * 360) for _ in range(3)][-1].status.velocity[0] > 0.0
    status = respond([math.nan] * 360).status
    assert (status.reason, status.velocity.any()) == (Reason.NO_SCAN, False)
    assert "0 of its 360 ranges are valid" in status.text


@pytest.mark.parametrize("last_beam_first", [False, True])
@pytest.mark.parametrize("roll", [0.0, math.pi], ids=["upright", "upside down"])
def test_late_sweep_of_a_moving_turning_robot_ends_on_the_walls(roll: float, last_beam_first: bool) -> None:
    rig = ScanRig(replace(MODEL, last_beam_first=last_beam_first, heading=0.4))
    rig.velocity, rig.yaw_rate = np.array([1.0, -0.5]), 1.5
    rig.mount([0.1, 0.05, 0.2], [roll, 0.0, 2.0])
    pace = 0.1 / 360
    times = 2.03 + pace * np.arange(360)[:: -1 if last_beam_first else 1]  # the heading passes pi at 2.09 s
    yaw = rig.yaw_rate * times
    offsets = Rotation.from_euler("z", yaw[:, None]).apply([0.1, 0.05, 0.0])[:, :2]
    ranges = to_walls(np.outer(times, rig.velocity) + offsets, yaw + 2.0 + math.cos(roll) * ANGLES)
    scan = rig.run(2.8).read(laser(ranges, START + 2.03, "laser", time_increment=pace))
    assert scan.time == pytest.approx(START + 2.03, abs=1e-6)
    assert off_walls(scan) < 0.001  # the scanner's arc leaves its chord by 0.11 m * (0.15 rad)^2 / 8 = 0.3 mm
    assert off_walls(replace(scan, time_increment=0.0)) > 0.3


def test_sweep_that_is_stamped_at_its_end_is_moved_back() -> None:
    rig = ScanRig().run(0.5)
    assert rig.read(laser(time_increment=0.2 / 359)).time == pytest.approx(START - 0.2, abs=1e-6)


@pytest.mark.parametrize(
    ("frame", "position", "first"),
    [("r0/base_link", 0.0, 0.0), ("r0/scan_2", -0.1, 3.0), ("/rear", -0.1, 3.0), ("laser", -0.12, 2.5)],
)
def test_mounting_pose_comes_from_the_frame(frame: str, position: float, first: float) -> None:
    rig = ScanRig(MODEL, replace(MODEL, position=(-0.1, 0.0), heading=3.0), fixed=("front", "rear")).run(0.5)
    rig.mount([-0.12, 0.0, 0.1], [0.0, 0.0, 2.5])
    scan = rig.read(laser(frame=frame), "scan_2")
    assert (scan.scanner, scan.heading) == (1, 3.0)  # the mask refers to this heading
    assert (scan.position[0], scan.angles()[0]) == pytest.approx((position, first))


def test_tf_leads_to_the_frame_that_odometry_describes() -> None:
    rig = ScanRig().run(0.5, child="base_footprint")
    rig.mount([0.0, 0.0, 0.01], [0.0] * 3, "base_footprint", "base_link")  # as on a TurtleBot 3
    rig.mount([-0.03, 0.0, 0.17], [0.0] * 3, "base_link", "base_scan")
    assert rig.read(laser(frame="base_scan"), child="base_footprint").position == pytest.approx((-0.03, 0.0, 0.18))


def test_a_scanner_may_be_a_sibling_of_the_body_frame() -> None:
    rig = ScanRig().run(0.5, child="base_footprint")
    rig.mount([0.1, 0.0, -0.05], [0.0] * 3, "chassis", "base_footprint")
    rig.mount([0.3, 0.0, 0.1], [0.0] * 3, "chassis", "laser")
    assert rig.read(laser(frame="laser"), child="base_footprint").position == pytest.approx((0.2, 0.0, 0.15))


def test_a_scan_of_the_sensor_that_odometry_describes_starts_at_that_sensor() -> None:
    rig = ScanRig()
    rig.mount([-0.1, 0.0, 0.0], [0.0] * 3)
    scan = rig.run(0.5, child="laser").read(laser(frame="laser"), child="laser")
    assert rig.inputs[-1].odometry.position == pytest.approx((0.1, 0.0, 0.0))
    assert scan.position == pytest.approx((0.0, 0.0, 0.0))


@pytest.mark.parametrize("frame", ["map", "r0/odom", "r1/laser"])
def test_a_scan_in_a_frame_of_the_site_or_of_another_robot_is_refused(frame: str) -> None:
    rig = ScanRig().run(0.5)
    for parent, child in (("map", "r0/odom"), ("r0/odom", "r0/base_link"), ("map", "r1/laser")):
        rig.mount([0.0] * 3, [0.0] * 3, parent, child)
    assert "which is not on the robot" in rig.read(laser(frame=frame)).fault


def test_invalid_stale_or_moving_transform_is_refused() -> None:
    rig = ScanRig().run(0.5)

    def fault(pose: Pose, stamp: float | None = None) -> str:
        rig.transforms.learn("r0/base_link", "laser", pose, stamp)
        return rig.read(laser(time=rig.now, frame="laser")).fault

    level = Pose(np.zeros(3), np.array([0.0, 0.0, 0.0, 1.0]))
    assert "is invalid" in fault(Pose(np.zeros(3), np.zeros(4)))
    assert "is invalid" in fault(replace(level, position=np.full(3, math.nan)))
    assert "tf from 'r0/base_link' to 'laser' is stamped 3.0 s behind" in fault(level, rig.now - 2.95)
    assert fault(level, rig.now + 1.0) == ""
    assert "moves on the robot" in fault(Pose(np.zeros(3), Rotation.from_euler("z", 0.1).as_quat()))


def test_tilted_plane_is_projected_and_cut_where_it_leaves_the_body() -> None:
    rig = ScanRig()
    rig.pitch = 0.06
    rays = Rotation.from_euler("y", 0.06).apply(np.column_stack((np.cos(ANGLES), np.sin(ANGLES), 0.0 * ANGLES)))
    ranges = to_walls(np.zeros(2), np.arctan2(rays[:, 1], rays[:, 0])) / np.hypot(rays[:, 0], rays[:, 1])
    scan = rig.run(0.5).read(laser(ranges))
    assert scan.range_max == pytest.approx(rig.vehicle.radius / math.tan(0.06))
    assert (scan.ranges[0], scan.ranges[180]) == (math.inf, pytest.approx(2.0))
    assert off_walls(scan) < scan.range_max * 0.06**2 / 4.0
    rig.pitch = 0.4
    assert "tilted by 0.40 rad, must be at most 0.35" in rig.run(0.2).read(laser(time=rig.now)).fault


@pytest.mark.parametrize(
    ("no_return", "free"), [("inf", [0]), ("zero", [0, 1]), ("nan", [0, 2]), ("above_max", [0, 3]), ("never", [])]
)
def test_only_the_declared_value_counts_as_free(no_return: str, free: list[int]) -> None:
    model = replace(MODEL, no_return=no_return)
    message = laser([math.inf, 0.0, math.nan, 65.5, -1.0, -math.inf] + [2.0] * 354, range_min=0.0)
    ranges = cleaned(ScanRig(model).run(0.5).read(message), model).ranges
    assert np.flatnonzero(ranges == math.inf).tolist() == free
    assert np.isnan(ranges[:5]).sum() == 5 - len(free)
    assert ranges[5] <= 0.001  # too near: a return at the scanner


@pytest.mark.parametrize(
    "message",
    [
        pytest.param(laser(angle_max=math.tau), id="LDS-01: no beam at angle_max"),
        pytest.param(laser([2.0] * 229, angle_min=0.01, angle_max=6.27, angle_increment=0.0274), id="LDS-02: rounded"),
        pytest.param(
            laser([2.0] * 1080, angle_min=-math.pi, angle_max=math.pi, angle_increment=math.tau / 1079),
            id="RPLIDAR: the last beam repeats the first",
        ),
    ],
)
def test_angle_conventions_of_real_drivers_are_accepted(message: Any) -> None:
    assert np.allclose(cleaned(ScanRig().run(0.5).read(message), MODEL).ranges, 2.0)


def test_scan_waits_for_odometry_and_is_never_placed_across_a_gap() -> None:
    rig = ScanRig()
    rig.velocity = np.array([1.0, 0.0])
    assert rig.run(0.5).run(0.05, odometry=False).read(laser(time=rig.now), odometry=False).position[0] == (
        pytest.approx(0.05, abs=1e-5)  # extrapolated
    )
    rig.node.hear("scan", laser(time=rig.now))
    assert rig.run(0.05, odometry=False).inputs[-1].scans == ()
    assert rig.run(0.05).inputs[-1].scans[0].position[0] == pytest.approx(0.1, abs=1e-5)
    assert "no odometry for the time" in rig.run(0.8, odometry=False).read(laser(time=rig.now - 0.3)).fault


def test_only_the_newest_scan_is_read_and_a_repetition_is_not_new() -> None:
    rig = ScanRig().run(0.5)
    rig.node.hear("scan", laser(time=START - 0.02))
    assert rig.read(laser([1.0] * 360)).ranges[0] == 1.0
    rig.node.hear("scan", laser([1.0] * 360))
    assert rig.run(0.05).inputs[-1].scans == ()


def test_published_scan_reads_back() -> None:
    sent = Scan(0, START, np.array([1.5, math.inf, math.nan, -math.inf]), angle_min=-1.0, angle_increment=0.5)
    scan = ScanRig().run(0.5).read(scan_to_ros(replace(sent, range_max=8.0), "r0/scan"))
    np.testing.assert_array_equal(scan.ranges, sent.ranges)
    assert (scan.time, scan.angles().tolist()) == (START, sent.angles().tolist())


def test_lockstep_waits_for_the_scans_of_each_tick_and_keeps_every_bit() -> None:
    node, inputs = FakeNode(), list[TickInput]()
    FromWorld(cast("Any", node), RATE, LOCKSTEP, inputs.append, scans=True)
    sent = Scan(0, 0.1, np.array([0.1, math.inf]), heading=np.float64(0.3))
    for tick, scans in ((1, ()), (2, (sent,))):
        node.hear("odom", odometry_to_ros(None, tick, RATE, pack_texts("map", "r0/base_link")))
        node.hear("rx", frame_to_ros(bundle(tick, ())))
        node.hear("scans", frame_to_ros(b"\xc1"))
        assert len(inputs) == tick - 1
        node.hear("scans", frame_to_ros(pack_scans(tick, scans)))
    assert [len(each.scans) for each in inputs] == [0, 1]
    assert (inputs[1].scans[0].ranges.tolist(), inputs[1].scans[0].heading) == ([0.1, math.inf], 0.3)
