"""Differential drives in narrow passages and along walls, judged by ground truth."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import numpy as np
import pytest
from engines import MUJOCO

from swarm_consensus.errors import InputError
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import TickInput, TickOutput
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.options import Physics
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.safety.wall_margin import WallMargin
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.loading import parse

TURTLEBOT, JACKAL = "like: turtlebot", "like: jackal"
CALIBRATED = (  # a Jackal's data from a version that steered by a look-ahead point
    "radius_m: 0.333, speed_m_s: 1.0, lag_s: 0.07, braking_m_s2: 2.86, silence_s: 0.45, tracking_m: 0.32, "
    "lookahead_m: 0.34, yaw_rate_rad_s: 2.99"
)
DOORS = pytest.mark.parametrize(
    ("vehicle", "width"), [(TURTLEBOT, 0.8), (JACKAL, 1.1), (CALIBRATED, 1.1)], ids=["turtlebot", "jackal", "old"]
)


def door(
    vehicle: str,
    width: float,
    seconds: float,
    start: tuple[float, float, float] = (-1.0, 1.0, 2.0),
    goal: tuple[float, float] = (1.2, 1.0),
    long: float = 0.15,
    drift: float = 0.01,
    more: str = "",
) -> Scenario:
    """Return a world with a passage along the x axis, from 0 to `long`, m. Position errors are up to 3 `drift`, m."""
    half, robot = width / 2, f"position_m: [{start[0]}, {start[1]}], heading_rad: {start[2]}"
    return parse(
        f"""
        file_version: 1
        name: door
        bounds_m: [[-4, -3], [12, 3]]
        radio: {{range_m: 30}}
        obstacles:
          - {{polygon_m: [[0, -3], [{long}, -3], [{long}, {-half}], [0, {-half}]]}}
          - {{polygon_m: [[0, {half}], [{long}, {half}], [{long}, 3], [0, 3]]}}
        vehicles: {{mine: {{kind: rover, {vehicle}, localisation_m: [0.03, 0]}}}}
        robots: [{{name: a, vehicle: mine, {robot}, sensors: {{drift_std_m: {drift}}}}}]
        mission: {{behaviour: go_to, goal_m: {list(goal)}}}
        expect: {{contacts: 0, arrived_within_m: 0.15}}
        duration_s: {seconds}
        {more}
        """,
        "door",
    )


def missed(
    scenario: Scenario, seed: int = 0, physics: Physics = "kinematic", make_agent: Callable[..., Agent] = Agent
) -> set[str]:
    """Run a world; return the expectations that failed, and "strayed" if a vehicle left its tracking error bound."""
    verdict = judged_run(scenario, seed, physics, make_agent)
    failed = {each.name for each in verdict.expectations if not each.held}
    return failed | {"strayed"} if verdict.metrics["strayed"]["robots"] else failed


@pytest.mark.release
@DOORS
def test_a_rover_passes_an_ordinary_door(vehicle: str, width: float) -> None:
    assert missed(door(vehicle, width, 25)) == set()


@pytest.mark.release
@DOORS
@pytest.mark.parametrize("seed", range(1, 4))
def test_a_rover_passes_from_any_pose(vehicle: str, width: float, seed: int) -> None:
    x, y, heading, v = np.random.default_rng(seed).uniform([-2, -1.5, -3, -1.5], [-0.6, 1.5, 3, 1.5]).tolist()
    assert missed(door(vehicle, width, 30, (x, y, heading), (1.2, v)), seed) == set()


@pytest.mark.release
@DOORS
@pytest.mark.parametrize("physics", [MUJOCO])
def test_a_rigid_body_passes(vehicle: str, width: float, physics: Physics) -> None:
    assert missed(door(vehicle, width, 25), physics=physics) == set()


@pytest.mark.release
@pytest.mark.parametrize(("vehicle", "least"), [(TURTLEBOT, 0.7), (JACKAL, 0.866)])  # 2 (radius + 0.05 + 0.03 + 0.02)
def test_the_check_refuses_just_the_doors_that_are_too_narrow(vehicle: str, least: float) -> None:
    assert missed(door(vehicle, least + 0.01, 40)) == set()
    with pytest.raises(InputError, match="goal"):
        door(vehicle, least - 0.01, 40)


@pytest.mark.slow
def test_a_rover_leaves_a_wall_along_its_path_and_still_reaches_a_goal_beside_it() -> None:
    # The straight path runs at the creeping clearance of 0.433 m, where 8 m take 32 s.
    assert missed(door(JACKAL, 1.1, 16, (2.0, 2.56, 0.0), (10.0, 2.56))) == set()


@pytest.mark.slow
@pytest.mark.parametrize("crash", [2.5, 3.5, 4.5, 5.5, 6.5])
def test_a_rover_whose_node_dies_in_the_turn_into_a_door_touches_nothing(crash: float) -> None:
    assert "contacts" not in missed(door(JACKAL, 0.95, 9, more=f"faults: [{{robot: a, crash_s: {crash}}}]"))


class Veering(Agent):
    """A robot whose heading is measured 0.2 rad off, so that its tracking error grows with its speed."""

    def tick(self, tick_input: TickInput, *, report: bool = True) -> TickOutput:
        seen = tick_input.odometry
        assert seen is not None
        half = 0.5 * (heading_of(seen.orientation) + 0.2)
        turned = replace(seen, orientation=np.array([0.0, 0.0, math.sin(half), math.cos(half)]))
        return super().tick(replace(tick_input, odometry=turned), report=report)


class Hasty(WallMargin):
    """Takes the small margin, but neither slows down for it nor measures its error."""

    def observe(self, error: float) -> None:
        super().observe(0.0)

    def update(self, spare: float) -> None:
        super().update(spare)
        self.bound, self.speed = self._most, self._fastest


def hasty(config: AgentConfig, **parts: Any) -> Agent:
    agent = Veering(config, **parts)
    agent.parts.shield.walls.margin = Hasty(config.vehicle, config.period)
    return agent


@pytest.mark.release
@pytest.mark.source
def test_a_small_margin_is_safe_only_at_low_speed() -> None:
    corridor = door(f"{JACKAL}, tracking_m: 0.3, creep_tracking_m: 0.05", 0.89, 45, (-1, 0, 0), (5, 0), 4.0, 0.0)
    assert missed(corridor, make_agent=Veering) == set()
    assert "contacts" in missed(corridor, make_agent=hasty)
