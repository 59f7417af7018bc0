"""Paths, right of way and detours around sensed obstacles keep to the direction of a lane."""

import math

import pytest
from two_halls import arrive, box, halls, judged, opening, until

from swarm_consensus import Simulation

LOOP = [opening("east", -2.5, 3.0, direction_rad=0), opening("west", 2.5, 3.0, direction_rad=math.pi)]


def test_a_robot_goes_round_to_a_goal_behind_it() -> None:
    sim = Simulation(halls([[1, -2.5]], [[-1, -2.5]], (-2.5, 2.5), 3.0, zones=LOOP))
    arrive(sim)
    assert judged(sim)["entries"] == {"east": 2, "west": 1}


@pytest.mark.slow
@pytest.mark.parametrize(
    "shape", [{"slots_m": [[0, 0], [0, -1.6]]}, {"slots_m": [[0, -1.6]], "leader": "r0"}], ids=["no leader", "leader"]
)
def test_a_formation_takes_no_short_cut_against_a_lane_to_a_slot_that_it_sees(shape) -> None:
    mission = {"behaviour": "formation", "goal_m": [-5.5, -0.9]} | shape
    sim = Simulation(halls([[-5.5, -0.9], [4.5, -2.5]], [], (-2.5, 2.5), 3.0, zones=LOOP, mission=mission))
    while not sim.done and sim.state.positions[:, 0].max() > -4.0:
        sim.step()
    assert judged(sim)["entries"] == {"west": 1}


def test_a_robot_makes_way_forwards_and_comes_back_round() -> None:
    sim = Simulation(halls([[-6, -2.5], [-1.5, -2.5]], [[6, -2.5]], (-2.5, 2.5), 3.0, zones=LOOP))
    arrive(sim)
    assert judged(sim)["wrong_way_m"] < 0.5


@pytest.mark.slow
def test_a_detour_around_a_sensed_obstacle_takes_no_short_cut_against_a_lane() -> None:
    world = halls([[5, -2.5]], [[-5, -2.5]], (-2.5, 2.5), 3.0, zones=LOOP)
    world["obstacles"].append({"polygon_m": box(3.8, -0.3, 4.6, 0.3), "known": False})
    world["vehicles"]["cart"]["scanner"] = {"beams": 180, "rate_hz": 5, "thinnest_m": 0.25, "range_m": 6}
    sim = Simulation(world)
    arrive(sim)
    assert judged(sim)["entries"] == {"west": 1}


def test_the_plan_of_a_users_program_ends_at_a_lane_but_a_joystick_may_reverse() -> None:
    world = halls([[-4, 2.5]], [], (-2.5, 2.5), 3.0, zones=LOOP, mission={"behaviour": "external"})
    sim, forward = Simulation(world), [[0.5, 0, 0, 0]]
    until(sim, 1.0)
    while sim.state.time < 8.0:
        sim.step(commands=forward, plans={0: [[-4, 2.5], [4, 2.5]]})
    assert -3.2 < sim.state.positions[0, 0] < -2.7
    while sim.state.time < 12.0:
        sim.step(commands=forward, plans={0: None})
    assert judged(sim)["wrong_way_m"] > 1.0
