"""Poses that do not agree with the commands, judged by ground truth."""

from __future__ import annotations

import math
from contextlib import closing
from dataclasses import replace
from pathlib import Path

import numpy as np
import pytest
from experiments.pose_faults import WITH_AUTOPILOTS, PoseFault, fault_of, run
from pose_alarms import is_pose_alarm
from robot.fault_rig import FaultRig, towards_wall
from robot.recovery_rig import RATE, Rig, world

from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.robot.presets import presets
from swarm_consensus.robot.tracking.pose_monitor import GENTLE, PAUSE_S
from swarm_consensus.robot.tracking.unanswered import UnansweredDistance
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.vehicle import RESERVE
from swarm_consensus.scenario.reading.find import load

WORLDS = sorted((Path(__file__).parents[2] / "worlds").glob("*.yaml"))
EXACT = {"position_std_m": 0.0, "velocity_std_m_s": 0.0, "heading_std_rad": 0.0}
MOCAP = {"position_std_m": 0.0005, "heading_std_rad": 0.002}
GIVEN_UP = "its pose does not follow its commands"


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


def held_rover(vehicle: str, update: float | None) -> Rig:
    """Return a rover that has just noticed an obstacle which is not on the map."""
    rig = Rig(world(vehicle, {(0, 0): (3.5, 0)}))
    if update is not None:
        rig.sense = SlippingWheels(rig, update)
    rig.run(2.0)
    rig.held = True
    assert rig.run(8.0, until=lambda: rig.statuses[-1][0].mode.startswith("blocked"))
    return rig


HELD = pytest.mark.parametrize("update", [None, 0.0, 0.25], ids=["wheels stall", "pose is held", "pose is pulled back"])


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("vehicle", ["rover", "turtlebot"])
@HELD
def test_rover_at_an_unmapped_obstacle_pauses_and_goes_on_once_it_is_gone(vehicle: str, update: float) -> None:
    rig = held_rover(vehicle, update)
    start = len(rig.commands)
    rig.run(PAUSE_S - 0.2)
    assert {each.reason for (each,) in rig.statuses[start:]} == {Reason.BLOCKED}
    assert set(rig.commands[start:]) == {(0.0, 0.0)}
    rig.held = False
    assert rig.run(30.0, until=lambda: rig.arrived)
    assert rig.places[0] == pytest.approx((3.5, 0.0), abs=0.35)


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("vehicle", ["rover", "turtlebot"])
@HELD
def test_rover_that_stays_held_retries_once_and_waits_for_a_person(vehicle: str, update: float) -> None:
    rig = held_rover(vehicle, update)
    start = len(rig.commands)
    assert rig.run(20.0, until=lambda: rig.statuses[-1][0].text.startswith(GIVEN_UP))
    fastest = max(forward for forward, _ in rig.commands[start:])
    assert 0.0 < fastest <= RESERVE * GENTLE * rig.agents[0].config.vehicle.speed + 1e-9
    rig.held = False
    start = len(rig.commands)
    rig.run(2 * PAUSE_S)
    assert set(rig.commands[start:]) == {(0.0, 0.0)}
    rig.agents[0].resume()
    assert rig.run(30.0, until=lambda: rig.arrived)


def freeze(rig: FaultRig, noise: float = 0.0) -> None:
    """Repeat the next pose with fresh stamps, as motion capture does; an estimator behind it adds `noise`, m."""
    kept: list[Odometry] = []
    rng = np.random.default_rng(0)

    def change(given: TickInput) -> None:
        kept.append(given.odometry)
        position = kept[0].position + rng.normal(0.0, noise, 3)
        given.odometry = Odometry(given.tick, position, kept[0].orientation, np.zeros(3), np.zeros(3))

    rig.change = change


@pytest.mark.slow
@pytest.mark.parametrize(
    ("like", "noise", "bounds"),
    [("turtlebot3", 0.0, 2), ("turtlebot3", 0.001, 4), ("crazyflie", 0.0, 0.5), ("crazyflie", 0.001, 3)],
)
def test_travel_on_a_frozen_pose_has_one_budget(like: str, noise: float, bounds: float) -> None:
    """That is 1.5 tracking error bounds, 0.5 for a drone, or 3 with noise; and for a rover the lag of its retry."""
    rig = FaultRig(towards_wall(like, 8, sensors=MOCAP))
    rig.run(4.0)
    vehicle, start = rig.agent.config.vehicle, rig.place.copy()
    freeze(rig, noise)
    rig.run(20.0)
    assert rig.statuses[-1].text.startswith(GIVEN_UP)
    assert math.dist(rig.place, start) <= bounds * vehicle.tracking + vehicle.stopping(RESERVE * vehicle.speed)


@pytest.mark.slow
def test_jumps_of_a_frozen_pose_do_not_renew_the_budget() -> None:
    rig = FaultRig(towards_wall("turtlebot3", 8, sensors=MOCAP))
    rig.run(4.0)
    vehicle, start = rig.agent.config.vehicle, rig.place.copy()
    freeze(rig)
    frozen = rig.change

    def flicker(given: TickInput) -> None:
        frozen(given)
        if given.tick % 6 == 0:
            given.odometry = replace(given.odometry, position=np.zeros(3))

    rig.change = flicker
    rig.run(20.0)
    assert math.dist(rig.place, start) <= 2 * vehicle.tracking + vehicle.stopping(RESERVE * vehicle.speed)


@pytest.mark.slow
@pytest.mark.parametrize("like", ["turtlebot3", "crazyflie"])
def test_robot_goes_on_by_itself_after_a_short_freeze(like: str) -> None:
    rig = FaultRig(towards_wall(like, 8, sensors=MOCAP, mission={"behaviour": "go_to", "goal_m": [2.5, 0]}))
    rig.run(1.5)
    freeze(rig)
    rig.run(1.5)
    assert rig.statuses[-1].reason is Reason.BLOCKED
    rig.change = lambda _: None
    assert rig.run(20.0, until=lambda status: status.reason is Reason.ARRIVED)


@pytest.mark.slow
def test_drone_that_a_gust_holds_in_place_flies_on() -> None:
    gusts = [{"from_s": 1, "until_s": 9, "push_m_s2": [-2.0, 0.2]}]
    rig = FaultRig(towards_wall("copter_450", 30, mission={"behaviour": "go_to", "goal_m": [6, 0]}, gusts=gusts))
    assert rig.run(30.0, until=lambda status: status.reason is Reason.ARRIVED)


@pytest.mark.slow
def test_parked_rover_does_not_creep_on_a_frozen_pose() -> None:
    """Its pose is 1 cm off, so it would be commanded 2.5 cm/s for good."""
    rig = FaultRig(towards_wall("turtlebot3", 8, sensors=EXACT, mission={"behaviour": "go_to", "goal_m": [0.3, 0]}))
    rig.run(8.0)
    start = rig.place.copy()
    pose = replace(rig.agent.sensed, position=start - [0.01, 0.0, 0.0])
    rig.change = lambda given: setattr(given, "odometry", replace(pose, tick=given.tick))
    rig.run(20.0)
    assert math.dist(rig.place, start) < rig.agent.config.vehicle.tracking


def turned(rig: FaultRig, angle: float) -> None:
    """Add an angle to the measured heading, rad."""
    cosine, sine = math.cos(0.5 * angle), math.sin(0.5 * angle)

    def change(given: TickInput) -> None:
        _, _, z, w = given.odometry.orientation
        orientation = np.array([0.0, 0.0, cosine * z + sine * w, cosine * w - sine * z])
        given.odometry = replace(given.odometry, orientation=orientation)

    rig.change = change


@pytest.mark.parametrize("like", ["turtlebot3", "crazyflie"])
@pytest.mark.parametrize("angle", [math.pi, -0.5 * math.pi])
def test_robot_stands_while_its_heading_is_flipped(like: str, angle: float) -> None:
    rig = FaultRig(towards_wall(like, 8, sensors=MOCAP))
    rig.run(1.0)
    turned(rig, angle)
    start = len(rig.commands)
    rig.run(1.0)
    assert not np.any(rig.commands[start:])
    assert rig.statuses[-1].text.startswith(f"its heading jumped by {abs(angle):.1f} rad")
    turned(rig, 0.0)
    assert rig.run(2.0, until=lambda status: status.reason is Reason.NONE)


@pytest.mark.slow
def test_rover_whose_flipped_heading_is_confirmed_uses_up_its_budget() -> None:
    rig = FaultRig(towards_wall("turtlebot3", 8, sensors=MOCAP, mission={"behaviour": "go_to", "goal_m": [0.3, 0]}))
    rig.run(5.0)
    start = rig.place.copy()
    turned(rig, math.pi)
    rig.run(0.5)
    rig.agent.resume()
    rig.run(25.0)
    assert math.dist(rig.place, start) < 4.0 * rig.agent.config.vehicle.tracking


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["swapped", "origin"])
def test_rover_stands_after_a_jump_to_a_teammate_or_the_origin(kind: str) -> None:
    """The rovers have gathered, and each is less than a metre from the others and from the origin."""
    outcome = run(PoseFault("turtlebots", kind, 1, 0, 12.0, math.inf, 0.0), 0)
    assert ("to where rover_1 is" if kind == "swapped" else "to the origin") in outcome.status
    assert outcome.travel < 0.06


@pytest.mark.slow
@pytest.mark.release_after(2)
@pytest.mark.parametrize("seed", range(40))
def test_no_fault_of_motion_capture_leads_to_a_contact_in_a_lab(seed: int) -> None:
    outcome = run(fault_of(seed), seed)
    assert not outcome.contacts
    assert not outcome.has_left_fence


@pytest.mark.slow
def test_drone_with_an_autopilot_lands_once_its_frozen_pose_has_used_up_the_budget() -> None:
    outcome = run(PoseFault(WITH_AUTOPILOTS, "frozen", 2, 0, 12.0, math.inf, 0.0), 0)
    assert outcome.altitude < 0.05
    assert GIVEN_UP in outcome.status


@pytest.mark.slow
@pytest.mark.parametrize("like", ["turtlebot3", "jackal"])
@pytest.mark.parametrize("trait", ["dead band", "dead time", "4 Hz"])
def test_imperfect_base_with_exact_wheel_odometry_raises_no_alarm(like: str, trait: str) -> None:
    rig = FaultRig(towards_wall(like, 8, sensors=EXACT, mission={"behaviour": "go_to", "goal_m": [-1, 1]}))
    step, poses = rig.engine.world.step, []

    def repeated(given: TickInput) -> None:
        poses.append(given.odometry)
        given.odometry = replace(poses[(len(poses) - 1) // 5 * 5], tick=given.tick)

    if trait == "dead band":
        rig.engine.world.step = lambda commands: step(commands * (np.abs(commands) > [0.03, 0.03, 0.03, 0.1]))
    elif trait == "dead time":
        rig.delay = lambda _: 0.2
    else:
        rig.change = repeated
    rig.run(20.0)
    assert not any(map(is_pose_alarm, rig.statuses))
    assert rig.place[:2] == pytest.approx((-1, 1), abs=0.2)


def test_a_rover_that_rolls_on_after_a_sudden_reversal_keeps_its_budget() -> None:
    model = replace(presets()["rover"], tracking=0.1)  # which has no inertia
    owed = UnansweredDistance(model, 0.1)
    # commands, m/s, and steps, m, of a rover in PyBullet whose tyres slide
    for command, step in [*[(0.58, 0.058)] * 9, (-0.53, 0.05), (-0.21, 0.015), (-0.22, 0.005), (-0.12, 0.006)]:
        owed.add((command, 0.0, 0.0), (step, 0.0, 0.0), is_frozen=False)
    assert owed.distance < 2.0 * model.tracking


@pytest.mark.release
@pytest.mark.parametrize("path", WORLDS, ids=lambda path: path.stem)
def test_no_shipped_world_raises_an_alarm(path: Path) -> None:
    scenario = load(path)
    engine = make_engine(Options(world=scenario, physics="kinematic"), scenario)
    loop = TickLoop(engine)
    with closing(engine.world):
        while not engine.done:
            assert not [each.status.text for each in loop.step() if each and is_pose_alarm(each.status)]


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


def test_slowly_turning_vehicle_is_blocked_if_it_ignores_a_turn_below_its_maximum_rate() -> None:
    rig = Rig(world("turtlebot, yaw_rate_rad_s: 0.25", {(0, 0): (0, 3)}))
    rig.held = True
    assert rig.run(6.0, until=lambda: is_pose_alarm(rig.statuses[-1][0]))
