"""Validation of squads in world files, and the robot configuration derived from it."""

from __future__ import annotations

from typing import Any

import msgspec
import numpy as np
import pytest

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import TickInput
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.systems.jobs.component import register_jobs
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.site_updates.component import SiteUpdatesComponent
from swarm_consensus.systems.squads.component import SquadsComponent
from swarm_consensus.systems.squads.configuration import squads_of

DOCKS = [{"name": name, "position_m": [x, 6], "reach_m": 1.0} for name, x in (("west", 1), ("east", 9))]


def scenario(count: int = 12, **parts: Any) -> Scenario:
    robots = [{"name": f"r_{i + 1}", "vehicle": "rover", "position_m": [i, 0]} for i in range(count)]
    base = {"file_version": 1, "name": "row", "bounds_m": [[-9, -9], [40, 9]], "radio": {"range_m": 18}}
    log = {"jobs": [{"name": "tea", "every_s": 5}]}
    whole = base | {"duration_s": 10, "robots": robots, "agreement": log, "squads": {"size": 4}} | parts
    return msgspec.convert(whole, Scenario)


WRONG = [
    (
        {"squads": None, "expect": {"barriers_at_least": 1}},
        "barriers_at_least is given, but squads is missing: only squads have",
    ),
    ({"control": {"starts": "anywhere"}}, "control.starts is 'anywhere', must be 'file' with squads"),
    ({"agreement": None}, "squads is given, but agreement is missing: it configures the squads' logs"),
    (
        {"squads": {"size": 5}},
        "squads.size is 5, which divides 12 robots into fewer than 3 squads; it must be at most 4",
    ),
    (
        {"count": 11},
        "squads.size is 4, which divides 11 robots into fewer than 3 squads; this size needs at least 12 robots",
    ),
    (
        {"squads": {"size": 4, "barrier_s": 2}},
        "squads.barrier_s is 2, must be at least 3: it must cover the clock skew",
    ),
    ({"squads": {"size": 4, "wait_s": 30}}, "squads.wait_s is 30, must be less than squads.barrier_s, which is 30"),
    ({"agreement": {"voters": ["r_1"]}}, "agreement.voters is given, but needs one log for all robots"),
    (
        {
            "squads": {"size": 4, "barrier_s": 50},
            "operators": [{"name": "ada", "role": "administrator"}, {"name": "bob", "expires_s": 9}],
        },
        "squads.barrier_s is 50, must be at most 60 s together with squads.wait_s if operator keys expire",
    ),
    (
        {"agreement": {"message_bytes": 960}, "operators": [{"name": "ada", "role": "administrator"}]},
        "agreement.message_bytes is 960, must be at most 952 with squads: global changes add an envelope",
    ),
    ({"agreement": {"message_bytes": 100}}, "agreement.message_bytes is 100, must be at least"),
    (
        {"agreement": {"report_s": 1}, "expect": {"resumes_within_s": 5}},
        "expect.resumes_within_s is given, but needs one log for all robots",
    ),
    ({"agreement": {"permits": {"per": "swarm"}}, "docks": DOCKS}, "agreement.permits.per is 'swarm', must be 'dock'"),
    (
        {"agreement": {"permits": {"tours": {"r_1": ["east", "west"]}}}, "docks": DOCKS},
        "agreement.permits.tours.r_1 must list its docks in the order of the docks section (west, east)",
    ),
]


@pytest.mark.parametrize(("parts", "said"), WRONG)
def test_invalid_world_is_reported(parts: dict[str, Any], said: str) -> None:
    problems = [problem for problem in check(scenario(**parts)) if "squads" in problem or "one log" in problem]
    assert len(problems) == 1
    assert said in problems[0]


def test_neighbours_form_squads_that_own_the_docks_near_them() -> None:
    world = scenario(agreement={"permits": {}, "jobs": [{"name": "tea", "every_s": 5}]}, docks=DOCKS)
    config = squads_of(world, place(world, np.random.default_rng(0)))
    assert config is not None
    assert config.squads == (tuple(range(4)), tuple(range(4, 8)), tuple(range(8, 12)))
    assert config.delegates == {0, 4, 8}
    assert dict(zip(config.things, config.owners, strict=True)) == {"west": 0, "east": 2, "tea": 0}


@pytest.mark.parametrize("squads", [None, {"size": 4}])
def test_each_robot_has_one_log_of_all_or_of_its_squad(squads: dict[str, int] | None) -> None:
    world = scenario(squads=squads)
    robots = agent_configs(world, place(world, np.random.default_rng(0)))
    parts = [[system.part for system in robot.systems] for robot in robots]
    with_one_log = [LogComponent, register_jobs, SiteUpdatesComponent]
    assert parts == [with_one_log if squads is None else [SquadsComponent, register_jobs]] * 12
    last = robots[-1].founders
    assert {*last.voters, *last.learners} == set(range(12) if squads is None else range(8, 12))


def test_programs_beside_each_robot_may_ask_for_locks() -> None:
    world = scenario(agreement={"locks": ["gate"]})
    robots = agent_configs(world, place(world, np.random.default_rng(0)))
    agent = Agent(robots[5])
    log = agent.part(SquadsComponent)
    assert log is not None
    assert log.squads.things == ("lock gate",)
    (switch,) = log.switches().items()
    assert switch[0] == "lock/gate"
    agent.tick(TickInput(1, None, ()))
    assert switch[1](True) == (False, "it waits for its turn; ask again")
    assert switch[1](False) == (True, "given back")
