"""Ground robots after a jump of their localisation, judged by ground truth."""

from __future__ import annotations

import math
from dataclasses import replace

import numpy as np
import pytest
from msgspec.structs import replace as with_fields
from robot.recovery_rig import RATE, Rig, world

from swarm_consensus.robot.messages import Odometry
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario import Sensors

VEHICLES = pytest.mark.parametrize("vehicle", ["rover", "turtlebot"])  # without and with inertia
WALL = [[[-3, 0.5], [9, 0.5], [9, 0.65], [-3, 0.65]]]  # along the path, just beyond a TurtleBot's clearance
DOOR = [[[0, -5], [0.15, -5], [0.15, -0.7], [0, -0.7]], [[0, 0.7], [0.15, 0.7], [0.15, 5], [0, 5]]]


def reasons(rig: Rig, robot: int = 0) -> list[Reason]:
    return [statuses[robot].reason for statuses in rig.statuses]


def recovers(rig: Rig, seconds: float) -> bool:
    """Return whether the first robot notices a jump, and follows its mission again within some time."""
    rig.run(0.2)
    assert reasons(rig)[-1] is Reason.TRACKING_ERROR
    return rig.run(seconds, until=lambda: rig.statuses[-1][0].reason is not Reason.TRACKING_ERROR)


@VEHICLES
@pytest.mark.parametrize("jump", [(0.0, 0.3), (0.0, -0.3), (-0.4, 0.0), (0.0, -0.7)])
def test_robot_beside_a_wall_goes_on_after_a_jump(vehicle: str, jump: tuple[float, float]) -> None:
    rig = Rig(world(vehicle, {(0, 0): (2.5, 0)}, WALL))
    rig.run(3.0)
    rig.errors[0, :2] = jump
    assert recovers(rig, 6.0)
    if jump[1] < -0.5:  # so large an error would lead it into the wall
        return
    assert rig.run(15.0, until=lambda: rig.arrived)
    assert Reason.BLOCKED not in reasons(rig)


@VEHICLES
@pytest.mark.parametrize("localisation", [0.0, 0.1])
def test_robot_that_jumps_into_a_neighbours_separation_backs_away(vehicle: str, localisation: float) -> None:
    apart = {"rover": 0.72, "turtlebot": 0.86}[vehicle] + 2.0 * localisation + 0.05
    rig = Rig(world(vehicle, {(0, 0): (0, 0), (0, apart): (0, apart)}, localisation=localisation))
    rig.run(2.0)
    before = math.dist(*rig.places)
    rig.errors[0, 1] = 0.3
    assert recovers(rig, 6.0)
    assert math.dist(*rig.places) >= before - 0.02
    assert not rig.world.contacts


@pytest.mark.slow
@VEHICLES
def test_neighbour_makes_room_for_a_robot_that_cannot_drive_back(vehicle: str) -> None:
    rig = Rig(world(vehicle, {(0, 0): (0, 0), (0, 0.95): (0, 0.95)}))
    rig.run(2.0)
    rig.errors[0, 1] = 0.75
    rig.run(0.1)
    rig.agents[0].resume()  # a jump into another robot needs a confirmation
    start = len(rig.commands)
    assert recovers(rig, 8.0)
    assert Reason.GIVING_WAY in reasons(rig, 1)
    asked = reasons(rig, 1).index(Reason.GIVING_WAY)
    assert not any(forward for forward, _ in rig.commands[start:asked])
    for first, second in rig.statuses:  # 2 (radius + reach) of the smaller vehicle
        assert math.dist(first.reference, second.reference) >= 0.72
    assert not rig.world.contacts


@pytest.mark.slow
@VEHICLES
def test_robot_whose_estimate_is_behind_a_wall_turns_for_a_new_fix_and_does_not_drive(vehicle: str) -> None:
    rig = Rig(world(vehicle, {(0, 0): (2.5, 0)}, WALL))
    rig.run(3.0)
    rig.errors[0, 1] = 0.8
    rig.run(0.1)
    rig.agents[0].resume()  # the smaller rover needs a confirmation of so large a jump
    start, heading = len(rig.commands), heading_of(rig.world.truth().orientation[0])
    assert rig.run(4.0, until=lambda: abs(heading_of(rig.world.truth().orientation[0]) - heading) > 0.2)
    assert not any(forward for forward, _ in rig.commands[start:])
    rig.errors[0, 1] = 0.0  # the localiser's update
    assert rig.run(15.0, until=lambda: rig.arrived)
    assert not rig.world.contacts


@pytest.mark.slow
@VEHICLES
@pytest.mark.parametrize("between", ["wall", "robot"])
def test_setpoint_goes_around_what_lies_between_it_and_the_new_position(vehicle: str, between: str) -> None:
    post = [[[-0.3, 0.9], [0.3, 0.9], [0.3, 1.1], [-0.3, 1.1]]]
    trips = {(0, 0): (0, 0)} | ({(0, 1): (0, 1)} if between == "robot" else {})
    rig = Rig(world(vehicle, trips, post if between == "wall" else ()))
    rig.run(2.0)
    rig.errors[0, 1] = 2.1
    rig.run(0.1)
    rig.agents[0].resume()  # so large a jump needs a confirmation
    assert recovers(rig, 25.0)
    assert rig.statuses[-1][0].reference[:2] == pytest.approx((0.0, 2.1), abs=0.2)
    assert rig.places[0] == pytest.approx((0.0, 0.0), abs=0.2)


@pytest.mark.slow
def test_margin_for_a_small_correction_is_given_up_again() -> None:
    rig = Rig(world("turtlebot", {(0, 0): (6, 0)}))
    rig.run(3.0)
    for _ in range(8):  # faster than the vehicle can steer back, in steps too small for a jump
        rig.errors[0, 1] += 0.05
        rig.run(1.0 / RATE)
    rig.run(10.0)
    strays = [statuses[0].strays for statuses in rig.statuses]
    assert max(strays) > 0.0 == strays[-1]


class Amcl:
    """Updates after 0.25 m or 0.2 rad, with an error of 0.1 m RMS; 3 % of the updates are a further 0.3 m off."""

    def __init__(self, seed: int) -> None:
        self._rng = np.random.default_rng(seed)
        self._last: dict[int, tuple[np.ndarray, float, np.ndarray, np.ndarray]] = {}

    def __call__(self, robot: int, seen: Odometry) -> Odometry:
        heading, rng = heading_of(seen.orientation), self._rng
        place, faced, drift, error = self._last.setdefault(robot, (seen.position, heading, np.zeros(2), np.zeros(2)))
        if math.dist(place, seen.position) > 0.25 or abs(math.remainder(heading - faced, math.tau)) > 0.2:
            drift, angle = 0.9 * drift + rng.normal(0.0, 0.1 * math.sqrt(0.19 / 2.0), 2), rng.uniform(0.0, math.tau)
            error = drift + 0.3 * (rng.random() < 0.03) * np.array((math.cos(angle), math.sin(angle)))
            self._last[robot] = seen.position, heading, drift, error
        return replace(seen, position=seen.position + np.append(error, 0.0))


def through_the_door(behaviour: str, localisation: float, amcl: bool, seed: int) -> Rig:
    """Run four TurtleBots until all are 1 m beyond a door of 1.4 m, for at most 120 s."""
    trips = {(-2, -1): (4.5, -1), (-2, 1): (4.5, 1), (-4.5, -1.5): (2.5, -1.5), (-4.5, 1.5): (2.5, 1.5)}
    scenario = world("turtlebot", trips, DOOR, localisation, (4, 0) if behaviour == "rendezvous" else None)
    if not amcl:  # 0.1 m RMS in the plane; the loader refuses errors that the vehicle's bounds do not cover
        sensors = Sensors(drift_std_m=0.07, jump_m=0.3, jump_every_s=8.0)
        scenario = with_fields(scenario, robots=[with_fields(each, sensors=sensors) for each in scenario.robots])
    rig = Rig(scenario, seed)
    if amcl:
        rig.sense = Amcl(seed)
    rig.run(120.0, until=lambda: rig.places[:, 0].min() > 1.0)
    return rig


@pytest.mark.release
@pytest.mark.parametrize("behaviour", ["go_to", "rendezvous"])
@pytest.mark.parametrize(("localisation", "amcl"), [(0.0, True), (0.2, False)])
def test_four_turtlebots_pass_a_door_despite_jumps(behaviour: str, localisation: float, amcl: bool) -> None:
    rig = through_the_door(behaviour, localisation, amcl, seed=1)
    assert any(status.reason is Reason.TRACKING_ERROR for statuses in rig.statuses for status in statuses)
    assert rig.places[:, 0].min() > 1.0
    # an error that is not declared can exceed the margin to walls, but not the larger one between robots
    assert not [each for each in rig.world.contacts if localisation or not each.second.startswith("obstacle")]
