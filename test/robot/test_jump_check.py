"""Odometry that jumps by metres, judged by ground truth."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import numpy as np
import pytest
from robot.fault_rig import RATE, FaultRig, box, towards_wall

from swarm_consensus.robot.messages import Status, TickInput
from swarm_consensus.safety.reasons import Reason

ROOM = [box(-3, -4, 9, -3), box(-3, 3, 9, 4), box(-4, -4, -3, 4), box(8, -3, 9, 3)]
TRIP = {"behaviour": "go_to", "goal_m": [5, 0]}
LIDAR = {"scanner": {}}


def shift(rig: FaultRig, east: float, north: float = 0.0) -> None:
    """Displace the odometry, and the scans that it places, m."""
    error = np.array((east, north, 0.0))

    def change(given: TickInput) -> None:
        given.odometry = replace(given.odometry, position=given.odometry.position + error)
        given.scans = tuple(replace(scan, position=tuple((scan.position + error).tolist())) for scan in given.scans)

    rig.change = change


def waits(status: Status) -> bool:
    return status.reason is Reason.TRACKING_ERROR and status.text.endswith("order resume if it is right")


def arrived(status: Status) -> bool:
    return status.reason is Reason.ARRIVED


def carried(like: str, vehicle: Any = None, **sections: Any) -> FaultRig:
    """Return a robot whose odometry has just been corrected by 2.2 m, to the truth."""
    rig = FaultRig(towards_wall(like, 8, vehicle, mission=TRIP, **sections))
    rig.run(1.0)
    rig.engine.world.carry(0, 0.3, 2.2, 0.0)
    rig.engine.world.set_power(0, True)
    return rig


@pytest.mark.slow
@pytest.mark.parametrize("like", ["rover", "turtlebot", "multirotor", "copter_450"])
def test_robot_stands_after_a_jump_of_metres_until_the_pose_returns(like: str) -> None:
    rig = FaultRig(towards_wall(like, 8, mission={"behaviour": "go_to", "goal_m": [3, 0]}))
    rig.run(1.5)
    rig.agent.resume()  # an order from before the jump confirms nothing
    shift(rig, -4.0)
    start = len(rig.commands)
    rig.run(10.0)
    assert all(map(waits, rig.statuses[start:]))
    assert rig.statuses[-1].text.startswith("odometry jumped by ")
    assert not np.any(rig.commands[start:])
    assert rig.statuses[-1].reference == pytest.approx(rig.statuses[start - 1].reference)
    shift(rig, 0.0)
    assert rig.run(20.0, until=arrived)
    assert rig.place[:2] == pytest.approx((3, 0), abs=0.35)


@pytest.mark.slow
def test_jump_during_a_dropout_of_the_odometry_is_noticed() -> None:
    rig = FaultRig(towards_wall("jackal", 8))
    rig.run(4.0)
    rig.change = lambda given: setattr(given, "odometry", None)
    rig.run(3.0)
    shift(rig, -rig.place[0])
    rig.run(5.0)
    assert waits(rig.statuses[-1])


@pytest.mark.slow
@pytest.mark.parametrize("like", ["jackal", "multirotor", "copter_450"])
def test_local_resume_confirms_one_jump(like: str) -> None:
    rig = FaultRig(towards_wall(like, 8, mission=TRIP))
    rig.run(1.0)
    shift(rig, 0.0, 3.0)
    rig.run(1.0)
    rig.agent.resume()
    assert rig.run(20.0, until=arrived)
    assert rig.place[:2] == pytest.approx((5, -3), abs=0.35)
    shift(rig, 0.0, 6.0)
    rig.run(2.0)
    assert waits(rig.statuses[-1])


@pytest.mark.slow
def test_operators_resume_confirms_a_jump() -> None:
    operators, commands = (
        [{"name": "ann", "role": "administrator"}],
        [{"at_s": 8, "operator": "ann", "order": "resume", "heard_by": ["a"]}],
    )
    rig = carried("jackal", agreement={}, security={"seal": "identity"}, operators=operators, commands=commands)
    rig.run(6.5)
    assert all(map(waits, rig.statuses[RATE:]))
    assert rig.run(20.0, until=arrived)


@pytest.mark.release
def test_scan_that_agrees_with_the_map_confirms_a_jump() -> None:
    rig = carried("jackal", LIDAR, obstacles=ROOM)
    assert rig.run(1.0, until=waits)
    assert rig.run(20.0, until=arrived)
    assert rig.place[:2] == pytest.approx((5, 0), abs=0.35)


@pytest.mark.slow
@pytest.mark.parametrize("obstacles", [[], [each | {"known": False} for each in ROOM]], ids=["open", "unmapped"])
def test_scan_that_sees_no_known_wall_confirms_nothing(obstacles: list) -> None:
    rig = carried("jackal", LIDAR, obstacles=obstacles)
    rig.run(5.0)
    assert waits(rig.statuses[-1])


@pytest.mark.release_after(3)
@pytest.mark.slow
@pytest.mark.parametrize("error", [(-2.0, 0.0), (2.0, 0.0), (0.0, 2.0), (-2.0, -2.0)])
def test_scan_does_not_confirm_a_wrong_pose(error: tuple[float, float]) -> None:
    rig = FaultRig(towards_wall("jackal", 8, LIDAR, mission=TRIP, obstacles=ROOM))
    rig.run(3.0)
    shift(rig, *error)
    rig.run(5.0)
    assert waits(rig.statuses[-1])
