"""A robot that may start anywhere stays if its pose contradicts the fence, the walls, other robots or its scans."""

from __future__ import annotations

import math
from dataclasses import replace

import numpy as np
import pytest
from experiments import start_checks
from yard_rig import Yard, yard

from swarm_consensus.robot.admission.start_check import StartCheck
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.reasons import Reason

CONTROL = {"starts": "anywhere", "max_age_s": 0.5, "lost_after_s": 1.5, "absent_after_s": 2}
SQUARE = np.array([[0.0, 0.0], [2.0, 0.0], [2.0, 2.0], [0.0, 2.0]])
HALL = [[[-2.5, -3], [9, -3], [9, -2.8], [-2.5, -2.8]], [[-2.5, 3], [9, 3], [9, 3.2], [-2.5, 3.2]]]


@pytest.mark.parametrize(
    ("kind", "error", "place", "words"),
    [
        ("rover", 0.0, (-0.1, 1.0, 0.0), ""),  # parked against the wall by hand
        ("rover", 0.0, (0.05, 1.0, 0.0), "odometry reports 0.1, 1.0, inside an obstacle"),
        ("rover", 0.5, (0.3, 1.0, 0.0), ""),  # stopped 0.2 m from the wall, and 0.5 m off
        ("rover", 0.5, (2.0, 1.0, 0.0), "inside an obstacle"),  # on the seam between two
        ("rover", 0.5, (10.3, 0.0, 0.0), ""),
        ("rover", 0.5, (12.0, 0.0, 0.0), "2.0 m outside the fence"),
        ("multirotor", 0.0, (1.0, 1.0, 0.0), "inside an obstacle"),
        ("multirotor", 0.0, (1.0, 1.0, 1.0), ""),  # on top of it
        ("multirotor", 0.0, (-3.0, 1.0, 90.0), "altitude of 90.0 m"),
    ],
)
def test_position_is_compared_with_the_map_within_its_error_bound(orders, at, kind, error, place, words):
    walls = (Prism(SQUARE, 1.0), Prism(SQUARE + np.array([2.0, 0.0]), 1.0))
    vehicle = replace(VEHICLES[kind], localisation=(error, 0.0))
    check = StartCheck(orders(vehicle=vehicle, obstacles=walls, fence=10.0 * (SQUARE - 1.0)))
    fault = check.place_fault(VehiclePose(at(0, place).odometry))
    assert words in fault
    assert bool(fault) == bool(words)


@pytest.mark.slow
def test_a_robot_outside_the_fence_keeps_all_waiting_until_its_localiser_is_corrected():
    site = Yard()
    right, wrong = site.start(yard(2, control=CONTROL))
    wrong.offset = -30.0
    assert max(site.travel(3).values()) == 0.0
    assert (wrong.status.reason, right.status.detail) == (Reason.MISPLACED, "r1")
    wrong.offset = 0.0
    assert min(site.travel(4).values()) > 0.5


@pytest.mark.slow
def test_robots_whose_odometry_starts_at_the_origin_stay_until_each_is_corrected():
    site = Yard()
    rovers = site.start(yard(3, control=CONTROL))
    for rover in rovers:
        rover.offset = -rover.at
    for corrected, rover in enumerate(rovers):
        assert max(site.travel(2.5).values()) == 0.0
        assert [each.status.reason is Reason.MISPLACED for each in rovers] == [i >= corrected for i in range(3)]
        assert "odometry reports 0.0, 0.0, where r" in rover.status.mode
        rover.offset = 0.0
    assert min(site.travel(4).values()) > 0.5


def test_of_two_newcomers_at_one_place_correcting_the_wrong_one_clears_both():
    site = Yard()
    right, wrong = site.start(yard(2, control=CONTROL))
    wrong.offset = right.at - wrong.at
    site.run(2)
    assert right.status.reason is wrong.status.reason is Reason.MISPLACED
    wrong.offset = 0.0
    assert min(site.travel(4).values()) > 0.5


def seeing(count: int, **changes: object) -> dict:
    world = yard(count, control=CONTROL, vehicles={"seeing": {"kind": "rover", "like": "rover", "scanner": {}}})
    return world | {"robots": [robot | {"vehicle": "seeing"} for robot in world["robots"]]} | changes


@pytest.mark.release
def test_an_overlap_with_a_running_robot_outlasts_its_departure():
    site, world = Yard(), seeing(3)
    running, _ = site.start(world, "r0", "r1")
    site.run(4)
    (late,) = site.start(world, "r2")
    late.offset = running.at + 0.1 - late.at
    travel = site.travel(4)
    assert travel["r0"] > 1.0
    assert travel["r2"] == 0.0
    assert "where r0 has reported itself" in late.status.mode
    late.offset = 0.0
    assert site.travel(4)["r2"] > 0.3


def test_the_old_place_of_a_lost_robot_is_no_overlap():
    site, world = Yard(), yard(3, control=CONTROL, mission={"behaviour": "external"})
    *_, lost = site.start(world)
    site.run(2)
    del site.rovers["r2"]
    (moved,) = site.start(world, "r1")
    moved.at = lost.at
    for _ in range(50):
        site.run(0.05)
        assert moved.status.reason is not Reason.MISPLACED
    assert moved.agent.neighbours.newest(2) > 0


@pytest.mark.slow
def test_a_robot_with_a_scanner_moves_only_after_a_scan_that_fits_the_map():
    site = Yard()
    (rover,) = site.start(seeing(1, obstacles=[{"polygon_m": wall} for wall in HALL]))
    rover.offset, rover.scans = 1j, False
    assert site.travel(1)["r0"] == 0.0
    assert rover.status.reason is Reason.NO_SCAN
    rover.scans = True
    assert site.travel(2)["r0"] == 0.0
    assert "% of the beams that reach a known wall pass through it: correct its localisation" in rover.status.mode
    rover.offset = 0.0
    assert site.travel(3)["r0"] > 0.3


def test_a_scan_from_before_a_jump_does_not_vouch_for_the_new_pose():
    site = Yard()
    rover, _ = site.start(seeing(2, obstacles=[{"polygon_m": wall} for wall in HALL]))
    del site.rovers["r1"]  # so that it is not admitted
    site.run(0.5)
    rover.offset, rover.scans = 1j, False
    site.run(0.1)
    assert rover.status.reason is Reason.NO_SCAN


@pytest.mark.slow
def test_scans_raise_no_false_alarm_in_the_office_and_catch_most_wrong_frames():
    config, count = start_checks.config_of("office"), 40
    assert start_checks.alarms(config, "right (false alarms)", count) == (0, 0)
    # three standard deviations below the 85 % that the benchmark measures
    assert start_checks.alarms(config, "1 m off", count)[1] >= 0.85 * count - 3.0 * math.sqrt(count * 0.85 * 0.15)
