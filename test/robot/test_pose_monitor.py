"""A ground robot that is commanded to move and does not, with each kind of odometry."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pytest
from robot.recovery_rig import RATE, Rig, world

from swarm_consensus.robot.messages import Odometry, VelocityCommand
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.tracking.pose_monitor import GENTLE, PAUSE_S
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.vehicle import RESERVE


class SlippingWheels:
    """While the robot is held, its odometry follows the commands; the localiser corrects it after `update` m."""

    def __init__(self, rig: Rig, update: float) -> None:
        self._rig, self._update, self._slip = rig, update, 0.0

    def __call__(self, _: int, seen: Odometry) -> Odometry:
        if not self._rig.held:
            return seen
        forward, turn = self._rig.commands[-1]
        self._slip += forward / RATE
        if abs(self._slip) >= self._update:
            self._slip = 0.0
        position, spin = seen.position + np.array((self._slip, 0.0, 0.0)), np.array((0.0, 0.0, turn))
        return replace(seen, position=position, velocity=np.array((forward, 0.0, 0.0)), angular_velocity=spin)


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("vehicle", ["rover", "turtlebot"])
@pytest.mark.parametrize("update", [None, 0.0, 0.25], ids=["wheels stall", "pose is held", "pose is pulled back"])
def test_robot_at_an_unmapped_obstacle_stops_pushing_and_goes_on_once_it_is_gone(vehicle: str, update: float) -> None:
    rig = Rig(world(vehicle, {(0, 0): (3.5, 0)}))
    if update is not None:
        rig.sense = SlippingWheels(rig, update)
    rig.run(2.0)
    rig.held = True
    assert rig.run(8.0, until=lambda: rig.statuses[-1][0].mode.startswith("blocked"))
    start = len(rig.commands)
    rig.run(15.0)
    assert {(each.reason, each.text.partition(":")[0]) for (each,) in rig.statuses[start:]} == {
        (Reason.BLOCKED, "blocked")
    }
    assert set(rig.commands[start : start + round(PAUSE_S * RATE) - 1]) == {(0.0, 0.0)}
    fastest = max(forward for forward, _ in rig.commands[start:])
    assert 0.0 < fastest <= RESERVE * GENTLE * rig.agents[0].config.vehicle.speed + 1e-9
    rig.held = False
    assert rig.run(30.0, until=lambda: rig.arrived)
    assert rig.places[0] == pytest.approx((3.5, 0.0), abs=0.35)


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    "vehicle",
    [
        "outdoor_rover",
        "turtlebot, speed_m_s: 0.05",
        "turtlebot, lag_s: 1.0, braking_m_s2: 0.2, tracking_m: 0.2",
        "turtlebot, yaw_rate_rad_s: 0.3",
    ],
)
def test_slow_vehicle_that_turns_and_drives_is_not_blocked(vehicle: str) -> None:
    rig = Rig(world(vehicle, {(0, 0): (-1, 3)}))
    rig.run(20.0)
    assert np.linalg.norm(rig.places[0]) > 0.5
    assert Reason.BLOCKED not in {each.reason for (each,) in rig.statuses}


@pytest.mark.parametrize("turns", [False, True])
def test_slowly_turning_vehicle_is_blocked_if_it_ignores_a_turn_below_its_maximum_rate(orders, turns: bool) -> None:
    config, rate = orders(kind="rover"), 0.2  # rad/s
    monitor = StallMonitor(replace(config, vehicle=replace(config.vehicle, yaw_rate=0.25)))
    for tick in range(4 * config.rate):
        half = 0.5 * turns * rate * tick * config.period
        nose, spin = np.array([0.0, 0.0, np.sin(half), np.cos(half)]), np.array([0.0, 0.0, turns * rate])
        monitor.update(VehiclePose(Odometry(tick, np.zeros(3), nose, np.zeros(3), spin)))
        monitor.command(VelocityCommand(np.zeros(3), rate))
    assert monitor.blocked == (not turns)
