"""Simulated sorties: the start on the ground, sensor errors, validation of the section, and evaluation."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest
from engines import BULLET, MUJOCO
from sortie_rig import AUTOPILOTS, Rig, site

from swarm_consensus.errors import InputError
from swarm_consensus.robot.messages import LifeState, Obeyed, OrdersStatus
from swarm_consensus.run.options import Physics

PHYSICS = ["kinematic", BULLET, MUJOCO]
SAFE = {"contacts": 0, "inside_fence": True}


def drone(name: str, east: float, vehicle: str = "copter_450", **fields: Any) -> dict[str, Any]:
    return {"name": name, "vehicle": vehicle, "position_m": [east, 0, 4], **fields}


def fly_and_land(rig: Rig) -> None:
    rig.say(armed="armed")
    rig.run_to(rig.until_state(LifeState.IN_SWARM) + 2).say(armed="disarmed")
    rig.run_to(rig.until_state(LifeState.READY) + 1)


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("physics", PHYSICS)
@pytest.mark.parametrize("autopilot", AUTOPILOTS)
def test_two_flights_from_the_ground_are_no_contact_and_no_violation(autopilot: str, physics: Physics) -> None:
    expect = SAFE | {"landed": True, "flights_at_least": 2, "home_within_m": 0.3}
    rig = Rig(site({"autopilot": autopilot}, expect=expect), physics)
    assert rig.position[2] == pytest.approx(0.15)
    fly_and_land(rig)
    assert rig.failed() == ["flights_at_least"]
    fly_and_land(rig)
    assert rig.failed() == []


@pytest.mark.slow
def test_a_drone_that_hovers_away_from_its_start_is_neither_landed_nor_home() -> None:
    rig = Rig(site({}, expect={"landed": True, "home_within_m": 3.0}))
    rig.velocity = (1.0, 0.0, 0.0)
    rig.run_to(rig.until_state(LifeState.IN_SWARM) + 5)
    assert rig.failed() == ["landed", "home_within_m"]


def test_running_motors_on_the_ground_are_not_landed() -> None:
    rig = Rig(site({}, expect={"landed": True}))
    rig.until_state(LifeState.ARMED)
    assert rig.position[2] == pytest.approx(0.15)
    assert rig.failed() == ["landed"]


@pytest.mark.parametrize("physics", PHYSICS)
@pytest.mark.parametrize(
    ("state", "speed", "failed"),
    [
        (LifeState.LANDING, 0.7, []),
        (LifeState.LANDING, 2.5, ["contacts"]),
        (LifeState.IN_SWARM, 0.7, ["contacts", "inside_fence"]),
    ],
)
def test_only_a_gentle_landing_is_no_contact(
    state: LifeState, speed: float, failed: list[str], physics: Physics
) -> None:
    rig = Rig(site(None, expect=SAFE), physics)
    rig.say(state=state)
    rig.velocity = (0.0, 0.0, -speed)
    rig.run_to(rig.until(lambda: rig.position[2] < 0.16) + 0.5)
    assert rig.failed() == failed


@pytest.mark.slow
@pytest.mark.parametrize("physics", PHYSICS)
def test_a_drone_flown_into_the_ground_through_its_autopilot_is_a_contact(physics: Physics) -> None:
    rig = Rig(site({}, expect=SAFE), physics)
    rig.run_to(rig.until_state(LifeState.IN_SWARM) + 1).velocity = (0.0, 0.0, -0.5)
    rig.run_to(rig.until(lambda: rig.position[2] < 0.16) + 0.5)
    assert rig.failed() == ["contacts", "inside_fence"]


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("physics", PHYSICS)
def test_a_landing_on_a_parked_drone_is_a_contact(physics: Physics) -> None:
    rig = Rig(site({}, robots=[drone("a", 0), drone("b", 3, joins_s=500)]), physics)
    rig.until_state(LifeState.IN_SWARM)
    rig.velocity = (1.0, 0.0, 0.0)
    rig.run_to(rig.simulation.time + 3).velocity = (0.0, 0.0, 0.0)
    rig.run_to(rig.simulation.time + 3).say(armed="disarmed")
    rig.until(lambda: rig.world.contacts)
    assert (rig.world.contacts[0].first, rig.world.contacts[0].second) == ("a", "b")


@pytest.mark.slow
@pytest.mark.parametrize("physics", PHYSICS)
def test_a_multirotor_without_an_autopilot_starts_on_the_ground_beside_a_rover(physics: Physics) -> None:
    robots = [drone("a", 0, "multirotor"), {"name": "r", "vehicle": "rover", "position_m": [3, 0]}, drone("c", 6)]
    rig = Rig(site({}, robots=robots, expect=SAFE), physics)
    rig.say(state=LifeState.READY, armed="disarmed")
    assert rig.run_to(2).position[2] < 0.05
    assert [each is not None for each in rig.simulation.autopilots] == [False, False, True]
    assert rig.told.vehicle is None
    rig.say(state=LifeState.TAKING_OFF)
    rig.velocity = (0.0, 0.0, 1.0)
    rig.until(lambda: rig.position[2] > 2.5)
    rig.say(state=LifeState.IN_SWARM)
    assert rig.run_to(8).failed() == []
    assert "a enters taking_off" in [event.what for event in rig.verdict().events]


def test_a_drone_that_joins_late_boots_then() -> None:
    rig = Rig(site({"boot_s": 5}, robots=[drone("a", 0, joins_s=10)]))
    assert rig.until_state(LifeState.READY) == pytest.approx(15.0, abs=1.2)  # it reports its origin once a second


def test_placement_errors_fill_their_radius_and_follow_the_seed() -> None:
    scenario = site({"placement_error_m": 2.0})
    errors = [float(np.linalg.norm(Rig(scenario, seed=seed).position[:2])) for seed in (*range(40), 0)]
    assert 1.8 < max(errors) <= 2.0
    assert len(set(errors)) == 40


@pytest.mark.release
@pytest.mark.parametrize("autopilot", AUTOPILOTS)
def test_gnss_error_and_barometer_drift_move_the_body_and_not_the_estimate(autopilot: str) -> None:
    errors = {"gnss_error_m": [1.0, 2.5], "barometer_drift_m": 0.6, "wander_s": 40}
    rig = Rig(site({"autopilot": autopilot, **errors})).run_to(20)
    true, told = [], []
    for _ in range(160 * 20):  # the longest period
        true.append(rig.position)
        rig.step()
        told.append(rig.told.odometry.position)
    error = np.array(told) - true
    sizes = np.linalg.norm(error[:, :2], axis=1)
    assert (sizes.min(), sizes.max()) == pytest.approx((1.0, 2.5), abs=0.05)  # white noise of 0.01 m
    assert np.ptp(error[:, 2]) == pytest.approx(0.6, abs=0.08)
    assert np.ptp(told, axis=0).max() < 0.8
    assert np.ptp(true, axis=0).max() > 2.0
    assert rig.vehicle.horizontal == pytest.approx(2.5, abs=0.11)


@pytest.mark.release
def test_a_distant_drone_reports_its_position_in_the_world_frame() -> None:
    origin = {"latitude_deg": -33.9, "longitude_deg": 151.2, "altitude_m": 40}
    rig = Rig(site({}, origin=origin, robots=[drone("a", 60, heading_rad=1.0, sensors={"position_std_m": 0})]))
    rig.velocity = (-2.0, 0.0, 0.0)
    true = rig.run_to(40).position
    rig.step()
    assert true[1] / (true[0] - 60) == pytest.approx(np.tan(1.0), rel=0.02)
    assert rig.told.odometry.position == pytest.approx(true, abs=0.005)
    assert rig.told.odometry.velocity == pytest.approx([-2.0, 0.0, 0.0], abs=0.05)


OPERATED = {
    "armed": False,
    "agreement": {},
    "security": {"seal": "identity"},
    "operators": [{"name": "ada", "role": "administrator"}],
}
ARM = [{"at_s": 0, "operator": "ada", "order": "arm", "heard_by": ["a"]}]


@pytest.mark.release
@pytest.mark.parametrize(
    ("fields", "obeyed", "unordered"),
    [
        ({}, (), 1),  # `armed: true` permits the first start only
        ({"armed": False}, (), 2),
        (OPERATED | {"commands": ARM}, ("arm",), 1),
        (OPERATED | {"commands": ARM}, (), 2),  # the robot has not accepted it
        (OPERATED | {"commands": ARM}, ("arm", "disarm"), 2),
        (OPERATED, ("arm",), 2),  # nobody has sent it
    ],
)
def test_each_start_of_the_motors_needs_an_order_of_its_own(
    fields: dict[str, Any], obeyed: tuple[str, ...], unordered: int
) -> None:
    rig = Rig(site({}, expect={"unordered_arming": 1}, **fields))
    rig.say(orders=OrdersStatus("", tuple(Obeyed(i, "ada", action, 0) for i, action in enumerate(obeyed)), 0))
    fly_and_land(rig)
    fly_and_land(rig)
    assert rig.verdict().metrics["arming"] == {"starts": 2, "unordered": unordered}
    assert ("unordered_arming" in rig.failed()) == (unordered > 1)


def fault(**fields: Any) -> dict[str, Any]:
    return {"faults": [{"robot": "a", "kind": "gnss_loss", "at_s": 5} | fields]}


@pytest.mark.parametrize(
    ("sortie", "fields", "words"),
    [
        ({"gnss_error_m": [2, 1]}, {}, "sortie.gnss_error_m is [2, 1], the smaller magnitude must come first"),
        ({"autopilot": "px5"}, {}, "did you mean 'px4'?"),
        (fault(robot="b"), {}, "sortie.faults[0].robot is 'b', there is no such robot"),
        (fault(), {"vehicle": "multirotor"}, "whose vehicle 'multirotor' has no simulated autopilot"),
        (fault(until_s=5), {}, "sortie.faults[0].until_s is 5, must be later than at_s, 5"),
        (fault(kind="low_battery", until_s=9), {}, "a low battery does not recover"),
        (fault(charge=0.0), {}, "sortie.faults[0].charge is given, but applies only to the kind low_battery"),
        (None, {"expect": {"unordered_arming": 0}}, "no autopilot is simulated"),
        ({}, {"robots": [{"name": "r", "vehicle": "rover", "position_m": [0, 0]}]}, "no robot is a multirotor"),
    ],
)
def test_invalid_sortie_section_is_reported(sortie: dict[str, Any] | None, fields: dict[str, Any], words: str) -> None:
    with pytest.raises(InputError) as caught:
        site(sortie, **fields)
    (problem,) = caught.value.problems
    assert words in problem
