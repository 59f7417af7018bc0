"""Odometry whose twist contradicts its poses, judged by ground truth."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pytest
from robot.fault_rig import RATE, FaultRig, towards_wall

from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.robot.tracking.following import in_world
from swarm_consensus.safety.reasons import Reason

FAULTS = {
    "zeros": lambda seen: np.zeros(3),
    "sign": lambda seen: -seen.velocity,
    "half": lambda seen: 0.5 * seen.velocity,
    "km/h": lambda seen: 3.6 * seen.velocity,
    "world frame": lambda seen: in_world(seen.orientation, seen.velocity),
}


def falsify(rig: FaultRig, fault: str) -> None:
    def change(given: TickInput) -> None:
        given.odometry = replace(given.odometry, velocity=FAULTS[fault](given.odometry))

    rig.change = change


@pytest.mark.slow
@pytest.mark.parametrize("fault", FAULTS)
def test_drone_with_a_wrong_twist_stops_before_the_wall(fault: str) -> None:
    world = towards_wall("copter_450", 16)
    world["robots"][0]["heading_rad"] = 2.0
    rig = FaultRig(world)
    falsify(rig, fault)
    rig.run(16.0)
    assert not rig.engine.world.contacts
    assert rig.place[0] == pytest.approx(16 - 0.36 - 0.5, abs=0.3)  # its radius and tracking error bound
    assert rig.replaced > 13 * RATE


def test_rover_with_a_twist_of_zeros_arrives_and_reports_its_speed() -> None:
    rig = FaultRig(towards_wall("jackal", 8, mission={"behaviour": "go_to", "goal_m": [6, 0]}))
    falsify(rig, "zeros")
    assert rig.run(12.0, until=lambda status: status.reason is Reason.ARRIVED)
    assert np.mean([status.speed for status in rig.statuses[3 * RATE : 4 * RATE]]) == pytest.approx(1.0, abs=0.15)


@pytest.mark.slow
def test_twist_is_used_again_once_it_has_agreed_for_a_while() -> None:
    rig = FaultRig(towards_wall("copter_450", 80))
    falsify(rig, "zeros")
    rig.run(3.0)
    rig.change = lambda _: None
    rig.run(20.0)
    before = rig.replaced
    rig.run(1.0)
    assert rig.replaced == before > 10 * RATE


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    ("like", "localisation", "sensors"),
    [
        ("turtlebot", 0.0, {"position_std_m": 0.02}),
        ("jackal", 0.2, {"jump_m": 0.4, "jump_every_s": 1.0}),
        ("copter_450", 1.5, {"drift_std_m": 0.5, "drift_s": 2.0}),
        ("copter_450", 0.0, {"delay_s": 0.05}),
    ],
    ids=["noise", "corrections", "drift", "latency"],
)
def test_errors_of_the_position_do_not_discredit_the_twist(like: str, localisation: float, sensors: dict) -> None:
    rig = FaultRig(towards_wall(like, 20, {"localisation_m": [localisation, localisation]}, sensors))
    rig.run(30.0)
    assert rig.place[0] > 3.0
    assert not rig.replaced


@pytest.mark.slow
@pytest.mark.parametrize("stamped", [True, False])
def test_repeated_odometry_does_not_discredit_the_twist(stamped: bool) -> None:
    rig, rng = FaultRig(towards_wall("copter_450", 30)), np.random.default_rng(0)
    kept: list[Odometry] = []

    def change(given: TickInput) -> None:
        if not kept or rng.random() < 0.3 or given.tick % 6 == 0:
            kept.append(given.odometry if stamped else replace(given.odometry, tick=0))
        given.odometry = kept[-1]

    rig.change = change
    rig.run(20.0)
    assert rig.place[0] > 10.0
    assert not rig.replaced


@pytest.mark.slow
def test_two_poses_with_the_stamp_of_one_tick_do_not_discredit_the_twist() -> None:
    """Poses that are measured about at the start of a tick get its stamp or that of the one before, in turn."""
    rig = FaultRig(towards_wall("copter_450", 30))

    def change(given: TickInput) -> None:
        given.odometry = replace(given.odometry, tick=given.tick - given.tick % 2)

    rig.change = change
    rig.run(8.0)
    assert rig.place[0] > 10.0
    assert not rig.replaced
