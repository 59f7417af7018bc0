"""A scan counts only within the declared field of view and beyond the declared minimum range."""

import math

import numpy as np
import pytest
from seen_space import CLEARANCE, ScannedSetpoint, scan_of

from swarm_consensus.safety.rules.scans.near_zone import NearZone
from swarm_consensus.safety.rules.scans.sectors import Sectors
from swarm_consensus.safety.vehicle import ScannerModel

NEAR = 0.9  # m
VELODYNE = {"min_range_m": NEAR, "beams": 450, "error_m": 0.01}
CAMERA = {"field_of_view_rad": 1.5, "beams": 87, "error_m": 0.01}
ROUNDING = 1e-4  # m


class Padded(ScannedSetpoint):
    """Publishes a full turn from `first`, rad, with +inf outside its view, as pointcloud_to_laserscan does."""

    first = -math.pi

    def scans(self, discs, heading=0.0):
        turned = self.first + math.pi
        scan = scan_of(discs, ScannerModel(), self.tick * 0.05, (self.own.u, self.own.v), heading + turned)
        scan.heading, scan.angle_min = heading, self.first
        scan.ranges[np.cos(scan.angles() - heading) < math.cos(0.76)] = math.inf
        return [scan]


class FarSighted(ScannedSetpoint):
    """Publishes +inf for what is too near, as velodyne_laserscan does."""

    range_min = 0.0

    def scans(self, discs, heading=0.0):
        scans = super().scans(discs, heading)
        for scan in scans:
            scan.ranges[scan.ranges < NEAR], scan.range_min = math.inf, self.range_min
        return scans


def look_to_both_sides(robot):
    """A camera must see the space beside the robot before it can drive off."""
    for heading in (-1.2, 1.2):
        robot.drive((0.0, 0.0), [], 2, heading)


@pytest.mark.parametrize("first", [-math.pi, 0.0])
def test_beams_outside_the_view_free_nothing_and_memory_still_fills_them(first):
    robot, behind = Padded(CAMERA), [-1.0, 0.0, 0.3]
    robot.first = first
    look_to_both_sides(robot)
    robot.drive((1.0, 0.0), behind, 30)
    assert robot.own.x == pytest.approx(1.5)
    robot.drive((-1.0, 0.0), behind, 80)
    assert -0.7 + CLEARANCE <= robot.own.x < 1.0  # the disc reaches to -0.7 m


@pytest.mark.parametrize(("declared", "claimed", "keeps"), [(NEAR, 0.0, True), (0.05, NEAR, True), (0.05, 0.0, False)])
def test_obstacle_that_vanishes_in_the_near_zone_stays_an_obstacle(declared, claimed, keeps):
    robot, pallet = FarSighted(VELODYNE | {"min_range_m": declared, "memory_s": 2}), [2.0, 0.0, 0.4]
    robot.range_min, least = claimed, math.inf
    for _ in range(45):  # longer than memory_s
        robot.drive((1.0, 0.0), pallet, 2)
        least = min(least, robot.distance(pallet))
    assert (least >= CLEARANCE - ROUNDING) == keeps


@pytest.mark.parametrize("scanner", [{}, CAMERA], ids=["lidar", "camera"])
def test_near_zone_does_not_slow_the_setpoint_in_open_space(scanner):
    robot = FarSighted(VELODYNE | scanner, lag=0.3)
    look_to_both_sides(robot)
    robot.drive((1.0, 0.0), [], 60)
    assert robot.own.x == pytest.approx(3.0)


@pytest.mark.slow
def test_robot_leaves_an_obstacle_in_its_near_zone_after_a_long_wait():
    robot, post = FarSighted(VELODYNE | {"memory_s": 0.5}), [1.5, 0.0, 0.1]
    robot.drive((1.0, 0.0), post, 14)
    robot.drive((0.0, 0.0), post, 200)
    robot.drive((-1.0, 0.0), post, 40)
    assert robot.own.x == pytest.approx(0.7 - 2.0, abs=0.1)


@pytest.mark.parametrize(("discs", "moves"), [([], True), ([2.0, 0.0, 0.4], False)], ids=["open", "obstacle"])
def test_near_zone_is_free_after_a_jump_only_if_it_was_before(discs, moves):
    robot = FarSighted(VELODYNE)
    robot.drive((1.0, 0.0), discs, 20)
    robot.perception.forget()
    robot.step((0.0, 0.0))
    before = robot.own.x
    robot.drive((1.0, 0.0), discs, 20)
    assert (robot.own.x > before + 0.01) == moves


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(1, 8))])
def test_clearance_holds_among_posts_that_hide_in_the_near_zone_and_behind_each_other(seed):
    rng = np.random.default_rng(seed)
    view = {"field_of_view_rad": float(rng.choice([math.pi, math.tau])), "position_m": [0.1, 0.0]}
    robot, angles = FarSighted(VELODYNE | view, lag=0.3), rng.uniform(0.0, math.tau, 20)
    places = rng.uniform(1.5, 3.5, (20, 1)) * np.column_stack((np.cos(angles), np.sin(angles)))
    discs, farthest = np.column_stack((places, rng.choice([0.05, 0.3], 20))), 0.0
    for tick in range(200):
        if tick % 50 == 0:
            aim = places[rng.integers(20)]
        towards = aim - (robot.own.x, robot.own.y)
        robot.step(towards / np.hypot(*towards), robot.scans(discs, 0.05 * tick) if tick % 2 == 0 else [])
        assert robot.distance(discs) >= CLEARANCE - ROUNDING
        farthest = max(farthest, math.hypot(robot.own.x, robot.own.y))
    assert farthest > 0.7


def walk_up(robot, until):
    """Let a person walk up to the standing robot at 1 m/s, and return their disc."""
    for x in np.arange(2.0, until, -0.1):
        robot.drive((0.0, 0.0), person := [x, 0.0, 0.15], 2)
    return person


@pytest.mark.slow
def test_what_walks_into_the_near_zone_stays_an_obstacle_and_the_robot_can_leave():
    robot = FarSighted(VELODYNE | {"memory_s": 1})
    person = walk_up(robot, 0.65)
    robot.drive((1.0, 0.0), person, 40)  # longer than memory_s
    assert robot.distance(person) >= CLEARANCE
    robot.drive((-1.0, 0.0), person, 30)
    assert robot.own.x < -0.5


def test_near_zone_is_free_again_when_beams_pass_through_it():
    robot, wall = FarSighted(VELODYNE), [6.0, 0.0, 3.0]
    walk_up(robot, 0.65)
    robot.drive((1.0, 0.0), wall, 30)
    assert robot.own.x > 1.0


def test_zone_within_the_clearance_is_doubted_where_a_tracking_error_takes_it_beyond():
    model, seen = ScannerModel(min_range=0.45), Sectors()
    seen.begin((0.0, 0.0), (0.0, 0.0), 0.5, 2.0)  # only the clearance is known to be free
    assert NearZone(model, 0.5, 0.33).doubtful(scan_of([], model), seen, 0.5) == []
    doubtful = NearZone(model, 0.5, 0.33).doubtful(scan_of([], model, at=(0.15, 0.0)), seen, 0.5)
    assert (doubtful[0], doubtful[180]) == (False, True)  # behind and ahead


class Shifted(ScannedSetpoint):
    """Shows everything 9 cm too far north."""

    def scans(self, discs, heading=0.0):
        return super().scans(np.reshape(discs, (-1, 3)) + np.array([0.0, 0.09, 0.0]), heading)


def test_remembered_scan_allows_for_an_error_across_its_beams():
    robot, post = Shifted(CAMERA | {"error_m": 0.1, "beams": 300}), [1.0, 0.1, 0.05]
    look_to_both_sides(robot)
    robot.drive((0.0, 0.0), post, 2)
    for _ in range(20):
        robot.drive((1.0, 0.0), post, 2, math.pi)  # backwards, so that it slides past the remembered post
        assert robot.distance(post) >= CLEARANCE - ROUNDING
    assert robot.own.x > 1.0
