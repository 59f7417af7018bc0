"""The verdict on robots that start anywhere: connectivity from the first link on, and the sides of a partition."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from small_world import small_world

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.options import Options
from swarm_consensus.scenario.configuration import agent_configs

CONTROL = {"starts": "anywhere", "rate_hz": 10, "max_age_s": 0.5, "lost_after_s": 1, "absent_after_s": 1}


def verdict_of(places: list[float], make_agent: Callable[..., Agent] = Agent, **changes: Any) -> Verdict:
    """Run rovers a, b, ... that start on the x axis and drive north."""
    starts = dict(zip("abc", places, strict=False))
    world = {
        "robots": [{"name": name, "vehicle": "rover", "position_m": [x, 0]} for name, x in starts.items()],
        "mission": {"behaviour": "go_to", "goals_m": {name: [x, 9] for name, x in starts.items()}},
        "radio": {"range_m": 4},
        "control": CONTROL,
        "duration_s": 6,
    }
    options = Options(small_world(**world | changes), physics="kinematic")
    engine = make_engine(options, resolve(options))
    monitor = Monitor(engine.scenario, engine.robots, engine.world.substeps)
    engine.observers.append(monitor)
    run_in_memory(engine, make_agent=make_agent)
    return judge(monitor, engine.world.contacts, 0, {})


def test_a_robot_that_starts_out_of_range_is_no_split() -> None:
    verdict = verdict_of([0, 3, 9], expect={"connected": True}, duration_s=2)
    assert verdict.held
    assert verdict.metrics["connected_share"] == 0.0


@pytest.mark.parametrize(("leaves", "connected"), [("a", True), ("b", False)])
def test_only_the_departure_of_a_cut_vertex_is_a_split(leaves: str, connected: bool) -> None:
    faults = [{"robot": leaves, "shutdown_s": 2}]
    verdict = verdict_of([0, 3, 6], expect={"connected": connected}, faults=faults, duration_s=4)
    assert verdict.held, verdict
    assert [each.what for each in verdict.events if each.what.startswith(leaves)][:2] == [
        f"{leaves} shuts down",
        f"{leaves} has left",
    ]


def test_a_robot_that_is_still_shutting_down_need_not_arrive() -> None:
    mission = {"behaviour": "go_to", "goals_m": {"a": [0, 0], "b": [3, 1]}}
    faults = [{"robot": "b", "shutdown_s": 0.7}]
    assert verdict_of([0, 3], expect={"arrived_within_m": 0.3}, mission=mission, faults=faults, duration_s=1).held


@pytest.mark.slow
@pytest.mark.parametrize("alone", [False, True])
def test_two_moving_sides_are_found(alone: bool) -> None:
    def believing_itself_alone(config: AgentConfig, **parts: Any) -> Agent:
        robots = [{"name": "a", "vehicle": "rover", "position_m": [0, 0]}]
        mission = {"behaviour": "go_to", "goal_m": [3 * config.index, 9]}
        options = Options(small_world(robots=robots, mission=mission, control=CONTROL), physics="kinematic")
        engine = make_engine(options, resolve(options))
        return Agent(agent_configs(engine.scenario, engine.robots)[0], **parts)

    radio = {"range_m": 9, "partitions": [{"from_s": 0 if alone else 1, "until_s": 9, "groups": [["c"]]}]}
    verdict = verdict_of(
        [0, 3, 6], believing_itself_alone if alone else Agent, radio=radio, expect={"one_side_moves": not alone}
    )
    assert verdict.held, verdict
    assert verdict.metrics["path_length_m"]["a"] > 1.0
