"""The setpoint moves only into space that was seen to be free, whatever scans are lost, late or partly invalid."""

import math

import numpy as np
import pytest
from seen_space import CLEARANCE, ScannedSetpoint

from swarm_consensus.safety.limits import UNSEEN
from swarm_consensus.safety.rules.scans.outline import SCAN

EXACT = {"error_m": 0.0}
WIDE = EXACT | {"field_of_view_rad": 1.5 * math.pi, "beams": 271}
CAMERA = EXACT | {"field_of_view_rad": 0.5 * math.pi, "beams": 91, "position_m": [0.15, 0.0]}
ROUNDING = 1e-4  # m; a chord of a 1.3 degree sector lies 0.02 mm inside the clearance


def least_distance(seed, doctor=lambda scan: scan, thinnest=0.07):
    """Head for thin posts with a poor scanner that turns, loses scans and beams, and delivers late."""
    rng = np.random.default_rng(seed)
    view = float(rng.choice([0.5, 1.0, 1.5, 2.0])) * math.pi
    scanner = {
        "field_of_view_rad": view,
        "beams": round(view / math.radians(rng.choice([1.0, 3.0, 5.0]))),
        "position_m": rng.uniform(-0.15, 0.15, 2).tolist(),
        "error_m": 0.01,
        "thinnest_m": thinnest,
    }
    robot, angles = ScannedSetpoint(scanner, lag=float(rng.choice([0.0, 0.3]))), rng.uniform(0.0, math.tau, 30)
    places = rng.uniform(0.7, 3.0, (30, 1)) * np.column_stack((np.cos(angles), np.sin(angles)))
    discs = np.column_stack((places, rng.choice([0.035, 0.035, 0.3], 30)))
    least, late, heading = math.inf, [], 0.0
    for tick in range(160):
        if tick % 40 == 0:
            aim = places[rng.integers(30)]
        heading += 0.15
        scans, late = late, robot.scans(discs, heading) if tick % 2 == 0 and tick % 40 < 28 else []
        for scan in late:
            dark = scan.ranges < robot.scans(discs[10:], heading)[0].ranges  # the first ten absorb the beam
            scan.ranges = np.where(dark, np.nan, scan.ranges + rng.uniform(-0.01, 0.01, len(dark)))
        towards = aim - (robot.own.x, robot.own.y)
        robot.step(towards / np.hypot(*towards), [doctor(scan) for scan in scans])
        least = min(least, robot.distance(discs))
    return least


@pytest.mark.release
def test_the_segment_keeps_its_clearance_from_thin_and_dark_posts():
    distances = [least_distance(seed) for seed in range(24)]
    assert min(distances) >= CLEARANCE - ROUNDING
    assert sum(distance < CLEARANCE + 0.05 for distance in distances) >= 4  # those with usable scanners get near


def nan_is_free(scan):
    scan.ranges[np.isnan(scan.ranges)] = np.inf
    return scan


@pytest.mark.slow
def test_a_robot_that_takes_nan_for_free_loses_its_clearance():
    assert any(least_distance(seed, nan_is_free) < CLEARANCE - 0.05 for seed in range(24))


@pytest.mark.parametrize(("thinnest", "keeps"), [(0.07, True), (10.0, False)])
def test_a_post_between_two_coarse_beams_is_avoided_after_the_last_scan(thinnest, keeps):
    robot = ScannedSetpoint(EXACT | {"beams": 72, "thinnest_m": thinnest})
    post = [1.0, math.tan(math.radians(2.5)), 0.035]
    robot.step((0.0, 0.0), robot.scans(post))
    for _ in range(60):
        robot.step((1.0, 0.0))
    assert (robot.distance(post) >= CLEARANCE - ROUNDING) == keeps


def test_nothing_is_free_before_the_first_scan():
    robot = ScannedSetpoint(EXACT)
    for angle in np.linspace(0.0, math.tau, 17):
        result = robot.step((math.cos(angle), math.sin(angle)))
        assert math.hypot(result.x, result.y) < 1e-9
        assert result.limits == (UNSEEN,)


def test_open_space_does_not_slow_the_setpoint():
    robot = ScannedSetpoint(EXACT, lag=0.3)
    robot.drive((1.0, 0.0), [], 40)
    assert robot.own.x == pytest.approx(2.0)


@pytest.mark.parametrize("heading", [0.0, math.pi])  # the second has its first beam towards the pillar
def test_the_setpoint_comes_within_a_centimetre_of_its_clearance(heading):
    robot, pillar = ScannedSetpoint(EXACT), [51.0, 0.0, 50.0]
    robot.drive((1.0, 0.0), pillar, 60, heading)
    assert CLEARANCE <= robot.distance(pillar) < CLEARANCE + 0.015  # the factor 1 - g costs 5 mm
    assert robot.step((1.0, 0.0)).limits == (SCAN,)


@pytest.mark.slow
def test_pushing_does_not_creep_towards_an_obstacle_that_is_never_seen():
    robot, rng = ScannedSetpoint(WIDE | {"memory_s": 0}, lag=0.3), np.random.default_rng(0)
    hidden = [(CLEARANCE + 0.035) * math.cos(2.4), (CLEARANCE + 0.035) * math.sin(2.4), 0.035]  # 137 degrees
    for _ in range(600):
        angle = rng.uniform(2.3, 2.5)
        robot.step((math.cos(angle), math.sin(angle)), robot.scans([]))
        assert robot.distance(hidden) >= CLEARANCE - ROUNDING


@pytest.mark.parametrize(("memory", "backs_out"), [(10, True), (0, False)])
def test_a_robot_backs_out_through_what_it_has_seen(memory, backs_out):
    robot = ScannedSetpoint(WIDE | {"memory_s": memory})
    aisle = [[0.0, 50.4, 50.0], [0.0, -50.4, 50.0]]
    robot.drive((1.0, 0.0), aisle, 30)
    farthest = robot.own.x
    robot.drive((-0.5, 0.0), aisle, 30)
    assert (farthest - robot.own.x > 0.7) if backs_out else (robot.own.x == pytest.approx(farthest))


def test_remembered_space_expires():
    robot = ScannedSetpoint(WIDE | {"memory_s": 2})
    robot.drive((1.0, 0.0), [], 30)
    robot.drive((0.0, 0.0), [], 42)
    assert robot.step((-1.0, 0.0)).x > -1e-9


def test_a_newer_scan_overrules_remembered_free_space():
    robot, person = ScannedSetpoint(WIDE), [-0.7, 0.0, 0.2]
    robot.drive((0.0, 0.0), [], 2, heading=math.pi)
    robot.drive((0.0, 0.0), person, 2, heading=0.5 * math.pi)
    robot.drive((-1.0, 0.0), person, 30)
    assert robot.distance(person) >= CLEARANCE - ROUNDING


def test_remembered_free_space_does_not_fill_invalid_beams():
    robot = ScannedSetpoint(WIDE)
    robot.drive((0.0, 0.0), [], 4)
    (scan,) = robot.scans([])
    scan.ranges[105:166] = np.nan
    assert robot.step((1.0, 0.0), [scan]).x < 1e-9


def test_a_return_below_the_least_range_blocks_its_direction_and_no_other():
    robot = ScannedSetpoint(EXACT | {"position_m": [0.1, 0.0]})
    (scan,) = robot.scans([])
    scan.range_min, scan.ranges[265:276] = 0.8, -np.inf  # on the left
    assert robot.step((0.1, 0.3), [scan]).limits == (SCAN,)
    assert robot.step((0.7, -0.7)).limits == ()


def test_a_camera_frees_the_way_by_looking_to_both_sides():
    robot = ScannedSetpoint(CAMERA)
    robot.drive((1.0, 0.0), [], 4)
    assert robot.own.x < 1e-9
    for heading in (0.7, 1.4, -0.7, -1.4):
        robot.drive((0.0, 0.0), [], 2, heading)
    robot.drive((0.5, 0.0), [], 80)
    assert robot.own.x > 1.5


def test_two_scanners_at_opposite_corners_cover_every_direction():
    corners = [WIDE | {"position_m": [0.2 * s, 0.2 * s], "heading_rad": math.atan2(s, s)} for s in (1, -1)]
    for angle in np.linspace(0.0, math.tau, 8, endpoint=False):
        robot = ScannedSetpoint(corners)
        result = robot.step((math.cos(angle), math.sin(angle)), robot.scans([]))
        assert result.limits == ()


@pytest.mark.parametrize(("mask", "moves"), [([[-0.1, 0.1]], True), ([], False)])
def test_a_masked_part_of_the_body_is_not_an_obstacle(mask, moves):
    robot = ScannedSetpoint(EXACT | {"mask_rad": mask})
    mast = [0.15, 0.0, 0.01]
    robot.drive((0.0, 0.0), [0.0, 0.15, 0.01], 2, heading=0.5 * math.pi)  # the mast turns with the robot
    assert (robot.step((1.0, 0.0), robot.scans(mast)).x > 0.9) == moves


@pytest.mark.parametrize(("memory", "keeps"), [(10, True), (0, False)])
def test_a_wire_that_only_some_scans_hit_is_remembered(memory, keeps):
    robot, wire = ScannedSetpoint(EXACT | {"memory_s": memory}), [1.0, 0.0, 0.001]
    robot.drive((0.0, 0.0), wire, 2)
    least = math.inf
    for _ in range(30):
        robot.drive((1.0, 0.0), wire, 1, heading=math.radians(0.5))  # the wire is between two beams
        least = min(least, robot.distance(wire))
    assert (least >= CLEARANCE - 0.01) == keeps


def test_a_person_who_has_left_is_not_remembered():
    robot = ScannedSetpoint(EXACT)
    robot.drive((0.0, 0.0), [0.6, 0.0, 0.06], 4)
    assert robot.step((1.0, 0.0), robot.scans([])).limits == ()


def test_sectors_of_an_autopilot_reach_farther_than_thin_beams():
    reached = []
    for wide in (False, True):
        robot = ScannedSetpoint(EXACT | {"beams": 72, "wide_beams": wide})
        robot.step((0.0, 0.0), robot.scans([]))
        for _ in range(80):
            robot.step((1.0, 0.0))
        reached.append(robot.own.x)
    assert reached[0] == pytest.approx(0.73 - CLEARANCE, abs=0.01)  # w / g (1 - g)
    assert reached[1] > 0.8


@pytest.mark.parametrize(("yaw_rate", "speed"), [(1.5, 0.0), (-1.5, 0.0), (0.0, 1.0)])
def test_each_beam_is_placed_by_the_pose_at_its_own_time(yaw_rate, speed):
    robot, post = ScannedSetpoint(EXACT | {"beams": 180}), [-0.2, 0.7, 0.05]
    (scan,) = robot.scans([])
    scan.time_increment, scan.yaw_rate, scan.velocity = 0.1 / 180, yaw_rate, (0.0, speed)
    for beam in range(180):
        time = beam * scan.time_increment
        scan.ranges[beam] = robot.scans([post[0], post[1] - speed * time, 0.05], yaw_rate * time)[0].ranges[beam]
    robot.step((0.0, 0.0), [scan])
    least = math.inf
    for _ in range(40):
        robot.step((-0.3, 0.9))
        least = min(least, robot.distance(post))
    assert CLEARANCE - ROUNDING <= least < CLEARANCE + 0.05
