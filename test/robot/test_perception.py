"""A robot with a scanner: what stops it, how it looks around, and that commands and jumps do not get past the scans."""

import math
from dataclasses import replace

import numpy as np
import pytest
from lone_robot import block, lone_world, run_alone
from seen_space import ScannedSetpoint
from user_program import twist

from swarm_consensus.robot.messages import LifeState
from swarm_consensus.safety.reasons import Reason

RADIUS = 0.333  # m, of the Jackal
WALL = [block(3, -25, 3.3, 25)]
BAD_SCANS = {
    "it has 0 ranges": {"ranges": np.zeros(0)},
    "it has 9000 ranges": {"ranges": np.ones(9000)},
    "fewer than 2 of its 360 ranges are valid": {"ranges": np.full(360, np.nan)},
    "fewer than 2 of its 300 ranges are valid": {"ranges": np.zeros(300), "range_min": 0.0},
    "fewer than 2 of its 200 ranges are valid": {"ranges": np.full(200, -3.0)},
    "fewer than 2 of its 100 ranges are valid": {"ranges": np.full(100, 99.0)},
    "angle_increment is -0.01, must be positive": {"angle_increment": -0.01},
    "angle_increment is 0, must be positive": {"angle_increment": 0.0},
    "angle_increment is nan, must be positive": {"angle_increment": math.nan},
    "exceed a full turn; use radians": {"angle_increment": 1.0},
    "range_min is 20, must be from 0 to below range_max": {"range_min": 20.0},
    "is not finite": {"position": (math.nan, 0.0, 0.0)},
    "s old, must be at most timeout_s, 0.5 s": {"time": -5.0},
    "s in the future": {"time": 5.0},
    "frame 'laser' is unknown": {"fault": "frame 'laser' is unknown"},
}


@pytest.mark.parametrize("cause", BAD_SCANS)
def test_a_bad_scan_names_its_cause_and_frees_nothing(cause):
    robot = ScannedSetpoint({})
    result = robot.step((1.0, 0.0), [replace(robot.scans([])[0], **BAD_SCANS[cause])])
    assert robot.perception.fault.reason is Reason.NO_SCAN
    assert cause in robot.perception.fault.text
    assert result.x < 1e-9
    assert robot.step((1.0, 0.0), robot.scans([])).x == 1.0
    assert robot.perception.fault is None


def test_every_scanner_must_deliver():
    robot = ScannedSetpoint([{}, {"heading_rad": 3.0}])
    robot.step((0.0, 0.0), robot.scans([])[:1])
    assert robot.perception.fault.text == "stopped: no scan from scanner 2 yet"


def test_a_scan_that_is_overtaken_by_a_newer_one_is_ignored():
    robot, person = ScannedSetpoint({}), [0.5, 0.0, 0.2]
    older = robot.scans([])
    robot.step((0.0, 0.0))
    robot.step((0.0, 0.0), robot.scans(person))
    assert robot.step((1.0, 0.0), older).x < 1e-9


@pytest.mark.slow
@pytest.mark.parametrize("how", ["silent", "invalid"])
def test_a_robot_stops_while_its_scanner_fails_and_then_goes_on(how):
    def fail(given, engine):
        if 1.5 <= engine.time < 4.0:
            given.scans = (
                () if how == "silent" else tuple(replace(scan, ranges=scan.ranges[:0]) for scan in given.scans)
            )

    run = run_alone(lone_world(duration_s=5.5), fail)
    assert run.speeds[29] > 0.8
    assert run.statuses[75].reason is Reason.NO_SCAN
    assert ("more than 0.5 s" if how == "silent" else "0 ranges") in run.statuses[75].text
    assert run.speeds[75] < 0.1
    assert run.speeds[-1] > 0.5


@pytest.mark.slow
def test_without_scans_a_robot_stays_inside_what_it_saw_last_even_if_it_does_not_time_out():
    world = lone_world(scanner={"timeout_s": 10}, obstacles=WALL, duration_s=8)
    world["robots"][0]["sensors"] = {"scan_outages": [{"from_s": 0.3, "until_s": 99}]}
    run = run_alone(world)
    assert 0.5 < run.places[:, 0].max() < 3.0 - RADIUS


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("like", ["jackal", "rover", "crazyflie"])
@pytest.mark.parametrize("degrees", [90, 180, 270])
def test_a_robot_turns_to_look_and_gets_round_a_box(like, degrees):
    scanner = {"field_of_view_rad": math.radians(degrees), "beams": degrees}
    world = lone_world(like, scanner, robot={"heading_rad": 3.0}, obstacles=[block(2, -0.1, 2.5, 0.6)], duration_s=40)
    world["mission"]["goal_m"] = [4, 0]
    run = run_alone(world, until=lambda engine: math.dist(engine.truth.position[0, :2], (4, 0)) < 0.3)
    assert math.dist(run.places[-1, :2], (4, 0)) < 0.3


@pytest.mark.slow
def test_a_command_stops_before_an_unknown_wall_and_may_reverse_only_through_seen_space():
    def push(given, engine):
        given.external = twist(0.7 if engine.time < 7.0 else -0.5)

    scanner = {"field_of_view_rad": 1.5 * math.pi, "beams": 270}
    run = run_alone(lone_world(scanner=scanner, obstacles=WALL, mission={"behaviour": "external"}, duration_s=16), push)
    farthest = run.places[:, 0].max()
    assert 2.2 < farthest < 3.0 - RADIUS
    assert "scanned obstacle" in run.statuses[135].active
    assert 0.0 < run.places[:, 0][140:].min() < farthest - 0.7
    assert "unseen space" in run.statuses[-1].active


@pytest.mark.release
@pytest.mark.parametrize("jump", [(-0.45, 0.0), (0.45, 0.0), (0.0, 0.45), (-1.5, 0.0)])
def test_a_jump_of_the_localisation_does_not_drive_the_robot_into_what_it_sees(jump):
    offset = np.array([*jump, 0.0])

    def jumped(given, engine):
        if engine.time < 9.0:
            given.external = twist(0.7) if engine.time < 6.0 else None
        else:
            given.external = twist(0.7) if engine.time < 13.0 else twist(-0.4)
        if engine.time >= 7.0:
            given.odometry = replace(given.odometry, position=given.odometry.position + offset)
        given.scans = tuple(
            replace(scan, position=tuple(scan.position + offset)) if scan.time >= 7.0 else scan for scan in given.scans
        )

    run = run_alone(lone_world(obstacles=WALL, mission={"behaviour": "external"}, duration_s=16), jumped)
    assert any(status.reason is Reason.TRACKING_ERROR for status in run.statuses)
    assert run.places[:, 0].max() < 3.0 - RADIUS
    assert run.places[-1, 0] < 1.8  # it has recovered


@pytest.mark.release
def test_a_drone_does_not_arm_without_scans_and_still_lands_without_them():
    outages = [{"from_s": 0, "until_s": 12}, {"from_s": 24, "until_s": 99}]
    world = lone_world("copter_450", robot={"sensors": {"scan_outages": outages}}, altitude_m=[1, 8], duration_s=45)
    world["robots"][0]["position_m"] = [0, 0, 3]
    world["sortie"] = {"autopilot": "ardupilot"}

    run = run_alone(world, orders={27 * 20: "land"})
    assert {status.armed for status in run.statuses[:240]} == {"disarmed"}
    assert run.statuses[239].reason is Reason.NO_SCAN
    assert run.places[26 * 20, 2] > 2.0
    assert run.statuses[-1].state is LifeState.LANDED
