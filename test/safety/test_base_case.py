"""After a placement, a vehicle is driven only once its segment keeps its separation and its wall clearance."""

from __future__ import annotations

import pytest
from safety.lone_shield import EAST, NORTH, LoneShield

from swarm_consensus.safety.clearances import CLEARANCE
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.rules import wall_clearance

WALL = {"polygon_m": [[2, -1], [3, -1], [3, 1], [2, 1]]}
VAGUE = {"vague": {"kind": "rover", "like": "rover", "speed_m_s": 0.4, "localisation_m": [1.0, 0.0]}}


def put(robot: LoneShield, x: float, y: float) -> None:
    robot.run(3)
    robot.shield.reset((x, y, robot.shield.setpoint[2]), None, None)


@pytest.mark.parametrize(("vehicle", "error"), [("rover", 0.0), ("vague", 1.0)])
def test_robot_that_is_put_too_close_to_another_stands_and_says_how_far_to_move_it(vehicle, error):
    robot = LoneShield([[0, 4]], vehicle, vehicles=VAGUE)
    put(robot, 0.0, 4.0 - robot.peers.margins.contact[1] - error + 0.1)
    assert robot.run(20, EAST) == 0.0
    hold = robot.shield.base_case.hold
    assert (hold.reason, hold.detail) == (Reason.NO_CLEARANCE, "r1")
    assert hold.text in ("too close to r1: move it 0.10 m away", "too close to r1: move it 0.11 m away")
    put(robot, 0.0, robot.shield.setpoint[1] - 0.11)
    assert robot.run(20, EAST) > 0.5


@pytest.mark.parametrize(("vehicle", "error"), [("rover", 0.0), ("vague", 1.0)])
def test_robot_that_is_put_too_close_to_a_wall_stands(vehicle, error):
    robot = LoneShield([], vehicle, vehicles=VAGUE, obstacles=[WALL])
    assert wall_clearance(robot.config) > error
    put(robot, 2.0 - wall_clearance(robot.config) + CLEARANCE + 0.1, 0.0)
    assert robot.run(20, NORTH) == 0.0
    assert robot.shield.base_case.hold.text.startswith("too close to obstacle 1: move it 0.1")


def test_setpoint_removes_a_small_lack_before_it_follows_a_request():
    robot = LoneShield([[0, 4]])
    edge = 4.0 - robot.peers.margins.contact[1]
    put(robot, 0.0, edge + 0.02)
    robot.run(1, EAST)
    assert robot.shield.base_case.hold is not None
    assert robot.shield.setpoint[0] == pytest.approx(0.0, abs=1e-9)
    assert robot.run(10, EAST) > 0.3
    assert robot.shield.base_case.hold is None


@pytest.mark.parametrize(("share", "stands"), [(0.5, False), (1.5, True)])
def test_running_robot_stands_if_another_appears_closer_than_its_tracking_error_explains(share, stands):
    robot = LoneShield([[0, 4]])
    robot.run(20)
    peers, y = robot.peers, robot.peers.margins.contact[1] - share * robot.config.roster[1].reach
    peers.places.put(1, 0.0, y, peers.places.z[1])
    assert (robot.run(1, (0.0, -9.0, 0.0), heard=()) == 0.0) == stands


def test_robot_that_starts_beside_a_lost_one_does_not_rely_on_its_limit_on_travel():
    """That robot limited its travel by its distance from the others, as it knew them."""
    robot = LoneShield([[0, 6], [0, 4]], control={"redundancy": 0, "max_age_s": 1, "lost_after_s": 4})
    robot.run(5)
    robot.silent = {2: robot.tick}
    robot.run(60, heard=[1])
    put_at, reach = 4.0 - robot.peers.margins.contact[2] - 0.5, robot.peers.places.rho[2]
    assert robot.peers.is_stationary(2)
    robot.shield.reset((0.0, put_at, robot.shield.setpoint[2]), None, None)
    assert robot.run(5, EAST, heard=[1]) == 0.0
    assert robot.peers.places.rho[2] == reach > 1.2


@pytest.mark.parametrize("condition", ["misplaced", "adrift"])
@pytest.mark.parametrize("is_placed", [True, False])
def test_misplaced_or_uncontrolled_vehicle_counts_for_a_placement_but_stops_no_running_robot(condition, is_placed):
    """A robot that stands must still track its setpoint, which moves it as its position error changes."""
    robot = LoneShield([[0, 4]], "vague", vehicles=VAGUE)
    robot.run(20)
    if is_placed:
        robot.shield.reset((0.0, 3.0, robot.shield.setpoint[2]), None, None)
    else:
        robot.peers.places.put(1, 0.0, 1.0, robot.peers.places.z[1])
    setattr(robot.peers, condition, (1,))
    robot.run(1, EAST, heard=())
    assert (robot.shield.base_case.hold is not None) == is_placed


def test_running_robot_goes_on_once_the_robot_beside_it_says_that_it_is_misplaced():
    """The first frame of that robot cannot say so, because it has not heard of this one yet."""
    robot = LoneShield([[0, 4]], "vague", vehicles=VAGUE)
    robot.run(20)
    robot.peers.places.put(1, 0.0, 1.0, robot.peers.places.z[1])
    robot.run(1, EAST, heard=())
    assert robot.shield.base_case.hold is not None
    robot.peers.misplaced = (1,)
    robot.run(1, EAST, heard=())
    assert robot.shield.base_case.hold is None
