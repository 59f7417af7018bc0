"""The node reads each driver's messages as the driver means them, and compares them with the declared preset."""

from __future__ import annotations

import math
from dataclasses import replace
from typing import Any

import numpy as np
import pytest
from scan_rig import START, ScanRig, laser, off_walls, to_walls
from test_scanner_preflight import check

from swarm_consensus.robot.presets import SCANNERS
from swarm_consensus.safety.scan import cleaned
from swarm_consensus.safety.vehicle import ScannerModel

EDGE, STEP = 0.75 * math.pi, math.tau / 230


def message(ranges: Any, angles: tuple[float, ...], limits: tuple[float, float], pace: float, time: float) -> Any:
    names = ("angle_min", "angle_max", "angle_increment", "range_min", "range_max", "time_increment")
    return laser(ranges, time, **dict(zip(names, map(float, (*angles, *limits, pace)), strict=True)))


def lds_03(time: float = START) -> Any:
    return message([2.0] * 399, (0.0, math.tau, math.tau / 400), (0.1, 100.0), 0.1 / 399, time)


def hokuyo(ranges: list[float]) -> Any:
    return message(ranges, (-EDGE, EDGE, math.radians(0.25)), (0.02, 30.0), 0.01875 / 1080, START)


def velodyne(time: float = START, distance: float = 2.0) -> Any:
    return message([distance] * 898, (-math.pi, math.pi, 0.007), (0.0, 200.0), 0.0, time)


def declared(like: str, **changes: Any) -> ScannerModel:
    return replace(SCANNERS[like].model, like=like, **changes)


def read(model: ScannerModel, sent: Any) -> Any:
    return ScanRig(model).run(0.6).read(sent)


def test_late_sweep_that_is_stamped_at_its_end_starts_a_sweep_before_its_stamp() -> None:
    assert read(ScannerModel(), lds_03()).time == pytest.approx(START - 0.1, abs=1e-3)
    assert read(ScannerModel(), velodyne()).time == pytest.approx(START - 0.05, abs=1e-3)  # no times: its middle


def test_clockwise_sweep_of_a_turning_robot_ends_on_the_walls() -> None:
    rig, step, pace = ScanRig(), -math.radians(1.0), 0.1 / 360
    rig.yaw_rate = 1.5
    angles = EDGE + (step + rig.yaw_rate * pace) * np.arange(271)
    sent = message(to_walls(np.zeros(2), angles), (EDGE, -EDGE, step), (0.0, 100.0), pace, START)
    scan = cleaned(rig.run(0.7).read(sent), ScannerModel())
    assert np.isfinite(scan.ranges).all()
    assert off_walls(scan) < 0.001


@pytest.mark.parametrize(
    ("no_return", "most", "free"), [("nan", 100.0, 29), ("inf", 100.0, 0), ("nan", 10.0, 0)], ids=str
)
def test_only_the_ends_that_the_lds_02_driver_trims_count_as_no_return(no_return: str, most: float, free: int) -> None:
    model = ScannerModel(no_return=no_return)
    scan = read(model, message([2.0] * 200, (10.5 * STEP, 210.5 * STEP, STEP), (0.0, most), 0.1 / 200, START))
    ranges = cleaned(scan, model).ranges
    assert abs(np.count_nonzero(ranges == math.inf) - free) <= bool(free)  # 230 - 200, less the return at angle_max
    assert scan.angles()[ranges == 2.0][0] == pytest.approx(10.5 * STEP)
    assert scan.time_increment * len(scan.ranges) == pytest.approx(0.1, rel=0.01)


@pytest.mark.parametrize("model", [declared("hokuyo_ust"), ScannerModel(no_return="nan")], ids=["preset", "nan"])
def test_a_hokuyo_s_code_for_no_echo_is_free_and_its_errors_are_not(model: ScannerModel) -> None:
    scan = read(model, hokuyo([65.533] * 1078 + [math.nan, 65.534, 0.001]))
    np.testing.assert_array_equal(scan.ranges, [math.inf] * 1078 + [math.nan] * 3)


def test_scanner_whose_every_beam_may_be_covered_stops_the_robot() -> None:
    assert "0 of its 898 ranges are valid" in read(declared("velodyne_vlp16"), velodyne(distance=math.inf)).fault


@pytest.mark.parametrize(
    ("like", "sent", "words"),
    [
        ("lds_02", lds_03(), "it looks like that of a lds_03, but scanner.like is lds_02"),
        ("lds_01", laser([2.0] * 90, angle_max=1.56), "it covers 1.57 rad, but scanner.field_of_view_rad is 6.283"),
        ("rplidar_a1", laser(), "it has 360 beams per sweep, but scanner.beams is 1080"),
        ("lds_03", laser(range_max=3.5), "range_max is 3.5, but scanner.range_m is 12"),
        ("lds_01", laser(range_min=0.5), "range_min is 0.5, but scanner.min_range_m is 0.12"),
    ],
    ids=["like", "view", "beams", "range", "min_range"],
)
def test_scan_that_contradicts_its_preset_names_the_field(like: str, sent: Any, words: str) -> None:
    assert words in read(declared(like), sent).fault


def test_older_driver_with_other_limits_and_fewer_beams_fits_its_preset() -> None:
    angles = (math.radians(-179), math.pi, math.radians(359) / 719)
    assert read(declared("rplidar_a1"), message([2.0] * 720, angles, (0.15, 12.0), 0.15 / 719, START)).fault == ""


def test_preflight_suggests_the_preset_and_blocks_an_undeclared_near_zone() -> None:
    assert check(lds_03, declared("lds_03"))[1] == []
    (problem,) = check(lds_03)[1]
    assert (problem.text, problem.red) == ("scan looks like a lds_03: set like: lds_03", False)
    (problem,) = check(velodyne)[1]
    assert "blind within 0.9 m, but min_range_m is 0.05: set like: velodyne_vlp16" in problem.text
    assert problem.red
    assert not check(velodyne, ScannerModel(min_range=0.9))[1][0].red
