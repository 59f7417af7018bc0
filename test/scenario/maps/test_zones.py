"""No-fly zones are closed at every altitude, but are not solid and block no radio."""

from __future__ import annotations

import dataclasses
from typing import Any

import pytest

from swarm_consensus.errors import InputError
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
file_version: 1
name: zone
bounds_m: [[-4, -4], [4, 4]]
altitude_m: [0.3, 60]
obstacles: [{{polygon_m: [[-0.5, -1], [0.5, -1], [0.5, 1], [-0.5, 1]], {key}}}]
radio: {{range_m: 20, walls: block}}
robots: [{robots}]
mission: {{behaviour: rendezvous, goal_m: {goal}}}
expect: {{connected: true, contacts: 0, inside_fence: true, arrived_within_m: 0.6}}
control: {{rate_hz: 10}}
duration_s: 9
"""
CLOSED = ["keep_out: true", "height_m: 3, fly_over: false"]


def _world(key: str, *starts: list[float], goal: str = "[1.5, 0]") -> Scenario:
    robots = ", ".join(f"{{name: d{i}, vehicle: multirotor, position_m: {at}}}" for i, at in enumerate(starts))
    return parse(WORLD.format(key=key, robots=robots, goal=goal), "zone")


def _failed(world: Scenario, **options: Any) -> list[str]:
    return [each.name for each in judged_run(world, 0, **options).expectations if not each.held]


def _without_map(config: AgentConfig) -> Agent:
    return Agent(dataclasses.replace(config, obstacles=(), blocking=()))


@pytest.mark.slow
@pytest.mark.parametrize("key", CLOSED)
def test_a_drone_at_any_altitude_goes_around(key: str) -> None:
    world = _world(key, [-1.5, 0, 50])
    assert _failed(world) == []
    assert _failed(world, make_agent=_without_map) == ["inside_fence"]


@pytest.mark.parametrize(
    "physics", ["kinematic", *(pytest.param(name, marks=pytest.mark.slow) for name in ("pybullet", "mujoco"))]
)
def test_a_zone_is_not_solid(physics: str) -> None:
    if physics != "kinematic":
        pytest.importorskip(physics)
    world = _world("keep_out: true", [-1.5, 0, 1])
    assert _failed(world, physics=physics, make_agent=_without_map) == ["inside_fence"]


def test_a_zone_blocks_no_radio_but_a_wall_does() -> None:
    assert _failed(_world("keep_out: true", [-1.5, 0, 1], [1.5, 0, 1])) == []
    with pytest.raises(InputError, match="radio"):
        _world("fly_over: false", [-1.5, 0, 1], [1.5, 0, 1])


@pytest.mark.parametrize("key", CLOSED)
def test_starts_and_goals_above_are_refused(key: str) -> None:
    _world("height_m: 3", [0, 0, 50], goal="[0, 0, 50]")
    with pytest.raises(InputError, match="starts inside obstacles"):
        _world(key, [0, 0, 50])
    with pytest.raises(InputError, match=r"goal_m is .* inside obstacles"):
        _world(key, [-1.5, 0, 50], goal="[0, 0, 50]")
