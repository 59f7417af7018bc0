"""Goals that the swarm agrees on: robots plan around walls to reach them, and an operator's order overrides them."""

from __future__ import annotations

import numpy as np
import pytest

from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

WORLD = """
file_version: 1
name: agreed
bounds_m: [[-6, -4], [6, 4]]
obstacles:  # open to the west: straight ways from inside of it end in its corner
  - {polygon_m: [[-3, -1.5], [1, -1.5], [1, 1.5], [-3, 1.5], [-3, 1.2], [0.7, 1.2], [0.7, -1.2], [-3, -1.2]]}
radio: {range_m: 12}
robots:
  - {name: a, vehicle: rover, position_m: [4, 0]}
  - {name: b, vehicle: rover, position_m: [0, 0]}
  - {name: c, vehicle: rover, position_m: [4, 2]}
duration_s: 30
"""
DECIDED = """
mission: {behaviour: rendezvous}
security: {seal: identity}
decisions: [{name: meeting, about: meeting_point}]
"""
MIXED = """
mission: {behaviour: rendezvous, agreed_goal: meeting}
quantities: [{name: meeting, law: resilient, liars: 0, source: position}]
"""
ORDERED = """
agreement: {}
operators: [{name: ada, role: administrator}]
commands: [{at_s: 3, operator: ada, order: goto, goal_m: [3, -3], heard_by: [a]}]
"""


@pytest.mark.release
@pytest.mark.parametrize(
    "more",
    [
        DECIDED + "expect: {met_within_m: 1.5}",
        MIXED + "expect: {arrived_within_m: 1.5}",
    ],
    ids=["decided", "mixed"],
)
def test_robot_leaves_a_dead_end_to_reach_the_agreed_goal(more: str) -> None:
    verdict = judged_run(parse(WORLD + more, "agreed"), 0)
    assert verdict.held, [each for each in verdict.expectations if not each.held]


@pytest.mark.release
def test_operator_order_overrides_the_agreed_goal() -> None:
    scenario = parse(WORLD.replace("duration_s: 30", "duration_s: 12") + DECIDED + ORDERED, "agreed")
    robots = place(scenario, np.random.default_rng(0))
    world = KinematicWorld(scenario, robots)
    run_in_memory(Engine(scenario, robots, world, np.random.default_rng(1)))
    # the agreed goal is this robot's start position
    assert np.linalg.norm(world.truth().position[0, :2] - [3, -3]) < 1.0
