"""In every behaviour, the base stays in place, no maintained link is lost, and the other robots complete their task."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import numpy as np
import pytest
from msgspec import structs

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import STOP, TickInput, TickOutput
from swarm_consensus.run.experiment import make_world
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.options import Options
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array, length

WORLD = """
file_version: 1
name: mast
bounds_m: [[-6, -4], [6, 4]]
radio: {range_m: 5, loss: 0.2, delay_s: 0.05}
control: {rate_hz: 10}
"""
ROBOTS = """
  - {name: mast, vehicle: rover, position_m: [-4, 0]}
  - {name: a, vehicle: rover, position_m: [-2.5, 1]}
  - {name: b, vehicle: rover, position_m: [-2.5, -1]}
  - {name: c, vehicle: rover, position_m: [-1, 0.5]}
  - {name: d, vehicle: multirotor, position_m: [-1, -1, 1]}
"""
STRAYS = 0.15  # m; odometry noise makes a stationary rover turn and creep slightly
PLUME = "choices: [{name: gas, kind: map, bump_m: 2, field: {peaks: [{at_m: [-1, 1], width_m: 2, weight: 5}]}}]"

GOALS = "goals_m: {a: [-1, 2], b: [-1, -2], c: [3, 0], d: [5, 2, 1]}"  # d is three links away from the mast
SLOTS = "slots_m: [[1, 1], [1, -1], [-1, 1], [-1, -1]]"
IDS = ["gather", "at base", "go to", "informed", "formation", "flocking", "follow", "coverage", "patrol", "explore"]
IDS += ["seek", "own"]


@dataclass
class Stay:
    """Measures a robot's greatest ground-truth distance from its start."""

    robot: int
    start: Array  # (3,) m
    farthest: float = 0.0  # m

    def observe(self, path: Array) -> None:
        """Process the true positions after each physics step, (s, n, 3) m."""
        self.farthest = max(self.farthest, float(length(path[:, self.robot] - self.start).max()))

    def record(self, record: TickRecord) -> None:
        """Ignore the robots' own reports."""


class Mast(Agent):
    """A robot that cannot move, whatever it commands."""

    def tick(self, tick_input: TickInput, *, report: bool = True) -> TickOutput:
        """Replace the command with a stop."""
        return structs.replace(super().tick(tick_input, report=report), command=STOP)


def ran(
    mission: str,
    expected: str,
    seconds: int,
    more: str = "",
    *,
    robots: str = ROBOTS,
    base: Callable[..., Agent] = Agent,
) -> tuple[Verdict, Stay]:
    """Run a mission with seed 0; return the verdict and the first robot's displacement."""
    expect = f"expect: {{connected: true, links_kept: true, contacts: 0, {expected}}}"
    text = f"{WORLD}robots:{robots}mission: {{base: mast, {mission}}}\n{expect}\nduration_s: {seconds}\n{more}\n"
    scenario = parse(text, "mast")
    placing, running = np.random.default_rng(0).spawn(2)
    roster = place(scenario, placing)
    world = make_world(Options(world="mast", physics="kinematic"), scenario, roster)
    simulation = Engine(scenario, roster, world, running)
    monitor, stay = Monitor(scenario, roster, world.substeps), Stay(0, roster[0].position)
    simulation.observers += [monitor, stay]

    def make(config: AgentConfig, *disks: Any, **more: Any) -> Agent:
        return (Agent if config.index else base)(config, *disks, **more)

    run_in_memory(simulation, make_agent=make)
    return judge(monitor, world.contacts, 0, {}), stay


def flee(situation: Situation) -> PreferredVelocity:
    """Move east indefinitely: a behaviour that is unaware of bases."""
    velocity = np.zeros_like(situation.position)
    velocity[0] = situation.speed
    return PreferredVelocity(velocity, arrived=False)


@pytest.mark.release
@pytest.mark.parametrize(
    ("mission", "expected", "seconds", "more"),
    [
        ("behaviour: rendezvous, goal_m: [-1, 1]", "arrived_within_m: 1.5", 20, ""),
        ("behaviour: rendezvous", "arrived_within_m: 1.5", 20, ""),
        (f"behaviour: go_to, {GOALS}", "arrived_within_m: 0.4", 30, ""),
        ("behaviour: go_to, goal_m: [0, 0], informed: [a]", "arrived_within_m: 2.5", 25, ""),
        (f"behaviour: formation, goal_m: [0, 0], {SLOTS}", "formation_error_m: 0.3", 25, ""),
        ("behaviour: flocking, goal_m: [0, 0], spacing_m: 1.2", "arrived_within_m: 1.6", 25, ""),
        ("behaviour: follow, leader: a, goal_m: [0, 1]", "arrived_within_m: 2.5", 25, ""),
        ("behaviour: coverage", "covered_within_m: 5.6", 30, ""),  # 7.1 m at the start
        ("behaviour: patrol, points_m: [[-2, 3], [1, -3], [3, 0]]", "patrol_within_s: 25", 40, ""),
        ("behaviour: explore", "explored_share: 0.99", 40, ""),
        ("behaviour: seek, agreed_goal: gas, spread_s: 10, goal_m: [-1, 1]", "arrived_within_m: 2", 30, PLUME),
        ("behaviour: 'test_base:flee'", "inside_fence: true", 20, ""),
    ],
    ids=IDS,
)
def test_the_base_stays_and_the_others_do_their_task(mission: str, expected: str, seconds: int, more: str) -> None:
    verdict, stay = ran(mission, expected, seconds, more)
    assert stay.farthest < STRAYS
    assert verdict.held, [each for each in verdict.expectations if not each.held]


@pytest.mark.release
def test_immobile_mast_can_be_the_base() -> None:
    verdict, stay = ran(f"behaviour: go_to, {GOALS}", "arrived_within_m: 0.4", 30, base=Mast)
    assert stay.farthest < 1e-6
    assert verdict.held, [each for each in verdict.expectations if not each.held]


@pytest.mark.release
def test_robots_that_learn_the_goal_only_through_the_base_move_past_it() -> None:
    """The informed robot is on the far side of the mast, out of radio range of all other robots."""
    apart = """
  - {name: mast, vehicle: rover, position_m: [0, 0]}
  - {name: a, vehicle: rover, position_m: [3.5, 0]}
  - {name: b, vehicle: rover, position_m: [-3.5, 0]}
  - {name: c, vehicle: rover, position_m: [-3.5, 1]}
"""
    verdict, stay = ran("behaviour: go_to, goal_m: [2, 2], informed: [a]", "arrived_within_m: 2", 30, robots=apart)
    assert stay.farthest < STRAYS
    assert verdict.held, [each for each in verdict.expectations if not each.held]
