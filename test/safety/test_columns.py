"""A drone that can land by itself is above no other robot, unless the world needs stacked flight."""

from __future__ import annotations

import math

import numpy as np
import pytest
from safety.lone_shield import NORTH, SOUTH, LoneShield
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.weaker import weaker
from swarm_consensus.flight.checks.stacking import is_stacked
from swarm_consensus.run.experiment import parse_values

SKY = {"altitude_m": [1.5, 12], "radio": {"range_m": 60}}
CONTROL = {"margin_m": 0.4, "redundancy": 0, "max_age_s": 1.0, "lost_after_s": 5.0}


def drone(**control) -> LoneShield:
    return LoneShield([[0, 6], [4, -4]], "copter_450", (0, 0, 8), control=CONTROL | control, **SKY)


@pytest.mark.parametrize("stacked", [False, True])
def test_drone_passes_above_a_rover_only_with_stacked_flight(stacked):
    robot = drone(stacked_flight=stacked)
    robot.run(50, NORTH)
    assert (robot.shield.setpoint[1] > 6.0 - robot.peers.margins.apart[1]) == stacked


def test_drone_that_is_not_heard_travels_less_than_its_horizontal_distance_from_a_rover():
    robot = LoneShield([[0, 3], [8, -8]], "copter_450", (0, 0, 10), control=CONTROL, **SKY)
    robot.run(80)
    robot.is_mute = True
    assert 1.0 < robot.run(50, (0.0, -9.0, 0.0)) <= 0.866 * 3.0


def test_drone_that_a_pilot_has_left_above_a_rover_can_leave_its_column():
    robot = drone()
    robot.run(3)
    robot.shield.reset((0.0, 6.0, 8.0), (0.0, 6.0, 8.0), None)
    robot.run(20, (9.0, 0.0, 0.0))
    robot.run(40, (-9.0, 0.0, 0.0))
    assert math.dist(robot.shield.setpoint[:2], (0, 6)) >= robot.peers.margins.apart[1] - 0.05
    assert robot.shield.setpoint[0] > 0.0


def world(upper, vehicle="crazyflie", **keys):
    robots = [
        {"name": "low", "vehicle": vehicle, "position_m": [0, 0, 2]},
        {"name": "high", "vehicle": vehicle, "position_m": upper},
    ]
    return small_world(**{"robots": robots, "mission": {"behaviour": "wait"}} | SKY | keys)


@pytest.mark.parametrize(
    ("described", "cause"),
    [
        (world([0, 0, 4]), "robots[1].position_m is above robots[0].position_m, 0.00 m to its side instead of"),
        (
            world([3, 0, 4], mission={"behaviour": "go_to", "goals_m": {"low": [5, 5], "high": [5, 5]}}),
            "the goal of high is above the goal of low",
        ),
        (
            world([3, 0, 4], mission={"behaviour": "go_to", "routes_m": {"low": [[5, 5]], "high": [[5, 5]]}}),
            "the goal of high is above the goal of low",
        ),
        (
            world([3, 0, 2], mission={"behaviour": "formation", "slots_m": [[0, 0, 0], [0.2, 0, 2]]}),
            "mission.slots_m[0] and [1] are 0.20 m apart in the plane",
        ),
        (
            world([3, 0, 4], mission={"behaviour": "formation", "slots_m": [[0, 0, 2]], "leader": "low"}),
            "mission.slots_m[0] and the leader are 0.00 m apart in the plane",
        ),
        (
            world(
                [3, 0, 2],
                mission={
                    "behaviour": "formation",
                    "slots_m": [[-2, 0], [2, 0]],
                    "shapes": [{"at_s": 0.1, "slots_m": [[0, 0], [0.2, 0, 2]]}],
                },
            ),
            "mission.shapes[0].slots_m[0] and [1] are 0.20 m apart in the plane",
        ),
    ],
    ids=["starts", "goals", "routes", "slots", "leader", "shapes"],
)
def test_world_that_needs_stacked_flight_is_refused_until_it_has_the_key(described, cause):
    with pytest.raises(InputError, match=r"control.stacked_flight is not true.* move them apart, or set it") as error:
        parse_values(described)
    assert cause in str(error.value)
    scenario = parse_values(described | {"control": {"stacked_flight": True}})
    assert is_stacked(scenario)
    assert any("may land on a robot" in note for note in weaker(scenario))


LOOPS = {"behaviour": "go_to", "routes_m": {"low": [[0, 0], [5, 5]], "high": [[3, 0], [5, 5]]}, "repeat": True}


@pytest.mark.parametrize(
    "described",
    [world([3, 0, 4]), world([0, 0, 4], "multirotor"), world([3, 0, 4], mission=LOOPS)],
    ids=["apart", "no autopilot", "loops"],
)
def test_other_worlds_get_no_stacked_flight_and_no_warning(described):
    scenario = parse_values(described)
    assert not is_stacked(scenario)
    assert not any("stacked_flight" in note for note in weaker(scenario))


@pytest.mark.parametrize(("waited", "escapes"), [(70, True), (110, False)])
def test_rover_leaves_the_space_below_a_lost_drone_only_before_that_may_have_landed(waited, escapes):
    robot = LoneShield(
        [[0, 0.5], [8, 8]], control=CONTROL | {"stacked_flight": True, "land_after_s": 10}, above=6, **SKY
    )
    robot.run(5)
    robot.silent = {1: robot.tick}
    robot.run(waited, heard=[2])
    assert robot.peers.is_stationary(1)
    assert (robot.run(5, SOUTH, heard=[2]) > 0.0) == escapes


@pytest.mark.parametrize(
    ("vehicle", "fly_over", "warns"),
    [("crazyflie", True, True), ("crazyflie", False, False), ("multirotor", True, False)],
)
def test_check_warns_of_obstacles_on_which_a_drone_could_land(vehicle, fly_over, warns):
    shed = {"polygon_m": [[-6, -6], [-4, -6], [-4, -4], [-6, -4]], "height_m": 3, "fly_over": fly_over}
    notes = weaker(parse_values(world([3, 0, 4], vehicle, obstacles=[shed])))
    assert any(note.startswith("drones may fly over obstacles[0], and land there") for note in notes) == warns


def test_rover_never_moves_without_its_lease():
    robot = LoneShield()
    robot.run(1)
    robot.run(2 * robot.config.lost_after, heard=())
    robot.shield.descend(False, 0.0, True)
    robot.shield.blind.spare = 1.0
    assert robot.run(10, SOUTH, heard=()) == 0.0


@pytest.mark.slow
def test_lower_of_two_stacked_drones_is_down_before_the_upper_descends_to_it():
    radio = {"range_m": 60, "partitions": [{"from_s": 28, "until_s": 999, "groups": [["low"], ["high"]]}]}
    mission = {"behaviour": "go_to", "goals_m": {"low": [0, 0, 6], "high": [0, 0, 11], "rover": [-6, 0]}}
    keys = {"sortie": {"boot_s": 1}, "control": {"land_after_s": 6, "stacked_flight": True}, "duration_s": 90}
    described = world([4, 0, 11], "copter_450", radio=radio, mission=mission, **keys)
    described["robots"].append({"name": "rover", "vehicle": "rover", "position_m": [-6, 0]})
    run = sc.Simulation(described)
    while run.state.time < 28:
        run.step()
    assert math.dist(*run.state.positions[:2, :2]) < 0.5
    while run.state.positions[0, 2] > 0.3:
        run.step()
    assert run.state.positions[1, 2] > 10.7


@pytest.mark.slow
def test_four_drones_with_plain_gps_form_a_roundabout():
    starts = [[16, 0], [0, 16], [-16, 0], [0, -16]]
    goals = -np.array(starts)
    described = small_world(
        bounds_m=[[-30, -30], [30, 30]],
        vehicles={"gps": {"kind": "multirotor", "like": "copter_450", "localisation_m": [2.5, 0.7]}},
        robots=[{"name": f"d{i}", "vehicle": "gps", "position_m": [*at, 5]} for i, at in enumerate(starts)],
        mission={"behaviour": "go_to", "goals_m": {f"d{i}": goal for i, goal in enumerate(goals.tolist())}},
        duration_s=20,  # they need 17 s, and 22 s if each turns only once it is blocked
        **SKY,
    )
    run = sc.Simulation(described)
    while not run.done and np.abs(run.state.positions[:, :2] - goals).max() > 1.0:
        run.step()
    assert not run.done


@pytest.mark.release
def test_stacked_drones_pass_above_each_other_where_two_do_not_fit_side_by_side():
    goals = np.array([[12, 0], [-12, 0]])
    described = small_world(
        bounds_m=[[-22, -6], [22, 6]],
        vehicles={"gps": {"kind": "multirotor", "like": "copter_450", "localisation_m": [2.5, 0.7]}},
        robots=[
            {"name": f"d{i}", "vehicle": "gps", "position_m": [-x, 0, 5]} for i, (x, _) in enumerate(goals.tolist())
        ],
        mission={"behaviour": "go_to", "goals_m": {f"d{i}": goal for i, goal in enumerate(goals.tolist())}},
        control={"stacked_flight": True},
        duration_s=25,
        **SKY,
    )
    run = sc.Simulation(described)
    while not run.done and np.abs(run.state.positions[:, :2] - goals).max() > 1.0:
        run.step()
    assert not run.done
