"""Rovers whose localiser reports its error, judged by ground truth."""

from __future__ import annotations

import math
from dataclasses import replace

import pytest
from cart import Cart
from robot.recovery_rig import Rig, world

from swarm_consensus.robot.agent import Agent
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import placed_roster
from swarm_consensus.scenario.reading.loading import parse

RADIUS = 0.2
WORLD = """
{file_version: 1, name: site, bounds_m: [[-3, -4], [9, 4]], obstacles: [%s], radio: {range_m: 40}, duration_s: 30,
 vehicles: {cart: {kind: rover, radius_m: 0.2, speed_m_s: 0.4}},
 robots: [{name: bot, vehicle: cart, position_m: [0, 0]}], mission: {behaviour: go_to, goal_m: [%s, 0]}}
"""


def cart(goal: float, *boxes: tuple[float, float, float, float]) -> Cart:
    walls = ", ".join(f"{{polygon_m: {[[w, s], [e, s], [e, n], [w, n]]}}}" for w, s, e, n in boxes)
    scenario = parse(WORLD % (walls, goal), "site")
    return Cart(Agent(agent_configs(scenario, placed_roster(scenario))[0]))


def door(width: float) -> Cart:
    return cart(3.0, (1.5, -4, 1.7, -width / 2), (1.5, width / 2, 1.7, 4))


@pytest.mark.parametrize("deviations", [1.0, 2.0])
def test_a_rover_keeps_the_reported_error_from_a_wall_ahead(deviations: float) -> None:
    rover = cart(2.4, (3, -2, 3.3, 2))

    def has_hit() -> bool:
        rover.deviation = min(0.8, 0.4 * rover.travelled) / deviations
        rover.error = -deviations * rover.deviation
        return rover.position.real + RADIUS >= 3.0

    assert rover.run(30.0, lambda: has_hit() or rover.status.reason is Reason.BLOCKED)
    assert not has_hit()
    assert rover.travelled > 1.0
    assert rover.status.reason is Reason.BLOCKED
    assert "m wider, for the error that its localiser reports" in rover.status.text


@pytest.mark.parametrize("is_urged", [False, True], ids=["alone", "resumed in each tick while it moves"])
def test_a_rover_whose_error_outgrows_an_aisle_stops_until_it_is_resumed(is_urged: bool) -> None:
    rover = cart(7.0, (-2, 0.6, 8, 1), (-2, -1, 8, -0.6))

    def has_hit() -> bool:
        rover.deviation = min(0.8, 0.1 * rover.travelled)
        rover.error = 1j * rover.deviation
        if is_urged and rover.speed > 0.0 and rover.status.reason is not Reason.NO_ODOMETRY:
            rover.agent.resume()
        return abs(rover.position.imag) + RADIUS >= 0.6

    assert not rover.run(20.0, has_hit)
    assert rover.speed == 0.0
    assert rover.status.reason is Reason.NO_ODOMETRY
    assert "more than its distance from a wall or a robot: localise it and order resume" in rover.status.text
    rover.agent.resume()
    assert rover.run(1.0, lambda: rover.speed > 0.0)


@pytest.mark.parametrize("deviation", [1.2, 1e3, math.inf, math.nan])
def test_a_lost_rover_stands_until_it_is_localised(deviation: float) -> None:
    rover = cart(3.0)
    rover.deviation = deviation
    assert not rover.run(1.0, lambda: rover.speed or rover.turn)
    assert "must be at most 1.05: localise it, or set use_covariance: false" in rover.status.text  # (2 + 0.1) / 2
    rover.deviation = 0.05
    assert rover.run(1.0, lambda: rover.speed > 0.0)


def test_a_rover_beside_a_wall_sets_out_with_the_initial_error_of_amcl() -> None:
    rover = cart(2.0, (-1, -2, -0.35, 2))
    rover.deviation = 0.5  # of RViz's pose estimate

    def has_arrived() -> bool:
        rover.deviation = max(0.15, 0.5 - 0.3 * rover.travelled)
        return rover.status.reason is Reason.ARRIVED

    assert rover.run(10.0, has_arrived)


@pytest.mark.slow
@pytest.mark.parametrize(("width", "deviation", "passes"), [(0.7, 0.05, True), (0.9, 0.1, True), (0.9, 0.2, False)])
def test_a_door_needs_twice_the_deviation_on_each_side(width: float, deviation: float, passes: bool) -> None:
    rover = door(width)  # 0.64 m suffice for a position error of 0.1 m
    rover.deviation = deviation
    assert rover.run(20.0, lambda: rover.position.real > 2.0) == passes


@pytest.mark.slow
def test_a_teammate_keeps_the_error_that_a_rover_reports() -> None:
    rig = Rig(world("turtlebot", {(0, 0): (0, 0), (3, 0.1): (-3, 0.1)}))
    rig.sense = lambda robot, seen: replace(seen, deviation=0.0 if robot else 0.4)
    gaps = []
    rig.run(12.0, until=lambda: gaps.append(math.dist(*rig.places)))
    assert 2 * 0.25 + 2 * 0.4 <= min(gaps) < 2.5  # both radii and two deviations
