"""A robot has the extensions that it needs, from its start or from the tick that calls for them."""

from __future__ import annotations

import math

import pytest
from small_world import small_world

from swarm_consensus import Simulation
from swarm_consensus.cli import main
from swarm_consensus.flight.sortie import SortieControl
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.territories.extension import TerritoryExtension


def plain_rovers():
    """Return three rovers without systems that have left their starts, and are linked to each other."""
    robots = [{"name": f"r{i}", "vehicle": "rover", "position_m": [-8, 2 * i - 2]} for i in range(3)]
    goals = {f"r{i}": [2, 2 * i - 2] for i in range(3)}
    keys = {"bounds_m": [[-12, -6], [6, 6]], "radio": {"range_m": 6}, "duration_s": 120}
    sim = Simulation(small_world(robots=robots, mission={"behaviour": "go_to", "goals_m": goals}, **keys))
    while sim.state.positions[:, 0].min() < 1.5:
        sim.step()
    return sim, [agent.parts for agent in sim._loop.agents]


@pytest.mark.slow
def test_an_order_home_brings_flight_and_territories_to_the_robot_and_its_claim_to_its_neighbours():
    sim, robots = plain_rovers()
    assert [robot.extensions for robot in robots] == [[], [], []]
    sim._loop.agents[0].order("home")
    sim.step()
    assert [robot.find(SortieControl) is not None for robot in robots] == [True, False, False]
    while not robots[0].shield.filter.get(Territories).holds:
        sim.step()
    assert all(robot.find(TerritoryExtension).territories.borders for robot in robots[1:])
    while math.dist(sim.state.positions[0, :2], (-8, -2)) > 0.5:
        sim.step()


def test_check_lists_the_rows_of_each_kind_of_robot_in_order(capsys):
    assert main(["check", "consensus", "--verbose"]) == 0
    text = capsys.readouterr().out
    assert text.count("rules of the shield: WALLS, NEIGHBOURS, OWN_PLANES, ALTITUDE_BAND, CLOSED_AREAS\n") == 1
    assert "shaping steps: TRAFFIC, BEHAVIOUR_NOTE, AGREED_SPEED, SPEED_LIMIT," in text
    assert "AIRSPACE" not in text


@pytest.mark.slow
def test_check_lists_the_rows_of_extensions(capsys, tmp_path):
    assert main(["check", "unknown_office", "--verbose", "--draw", str(tmp_path / "site.png")]) == 0
    assert "rules of the shield: APPROACH_CORRIDOR, WALLS, SCANS, ROVER_BODY," in capsys.readouterr().out
