"""The choices evaluator accepts correct robots and rejects baselines, by ground truth."""

from __future__ import annotations

from typing import Any

import msgspec
import numpy as np
import pytest

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import TickInput, TickOutput
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.placement import place
from swarm_consensus.systems.choices.component import ChoicesComponent
from swarm_consensus.systems.choices.judge import PolicyJudge
from swarm_consensus.systems.choices.schema import Choice, Interest

CRUISE = {
    "name": "cruise",
    "kind": "policy",
    "interests": {"a": {"hurry": 0.6, "range": 0.5}, "b": {"hurry": 0.05}, "c": {"hurry": 0.1, "payload": 1}},
}
GAS = {"name": "gas", "kind": "map", "bump_m": 3, "noise_std": 0.05, "ridge": 0.1}
GAS |= {"field": {"base": 1, "peaks": [{"at_m": [1, 0], "width_m": 3, "weight": 6}]}}
CHARGE = {"name": "charge", "kind": "power", "limit_w": 30, "saturation_1_w": 0.01, "ramp_w_s": 20}


def scenario(*choices: dict[str, Any], **parts: Any) -> Scenario:
    robots = [{"name": n, "vehicle": "rover", "position_m": [-4, 1.5 * i - 1.5]} for i, n in enumerate("abc")]
    content = {
        "file_version": 1,
        "name": "three",
        "bounds_m": [[-6, -4], [6, 4]],
        "radio": {"range_m": 8, "loss": 0.2, "delay_s": 0.05},
        "robots": robots,
        "choices": choices,
    }
    world = msgspec.convert(content | parts, Scenario)
    assert check(world) == []
    return world


def flight() -> Scenario:
    expect = {"chosen_within": {"cruise": 1e-5}, "chosen_after_s": 6, "flown_within_m_s": 0.03}
    mission = {"behaviour": "go_to", "goal_m": [5, 0], "agreed_speed": "cruise"}
    return scenario(CRUISE, mission=mission, expect=expect, duration_s=14)


def station() -> Scenario:
    return scenario(
        CHARGE | {"charger_m": [-4, 0]},
        battery={"capacity_j": 20000, "charge_w": 25, "start": {"a": 0.1, "b": 0.3, "c": 0.9}},
        expect={"overloaded": False, "chosen_within": {"charge": 0.1}, "chosen_after_s": 7},
        faults=[{"robot": "c", "crash_s": 6, "restart_s": 7}],
        duration_s=16,
    )


def survey() -> Scenario:
    expect = {"chosen_within": {"gas": 0.05}, "chosen_after_s": 20}
    mission = {"behaviour": "seek", "agreed_goal": "gas", "spread_s": 8, "goal_m": [1, 0]}
    return scenario(GAS, mission=mission, expect=expect | {"arrived_within_m": 1.5}, duration_s=22)


def failed(world: Scenario, make_agent: Any = Agent) -> list[str]:
    verdict = judged_run(world, 1, make_agent=make_agent)
    return [each.name.split()[0] for each in verdict.expectations if not each.held]


@pytest.mark.release
@pytest.mark.parametrize("world", [flight(), station(), survey()], ids=["flight", "station", "survey"])
def test_robots_do_what_is_expected(world: Scenario) -> None:
    assert failed(world) == []


@pytest.mark.release
def test_without_a_time_the_end_is_judged_and_a_crash_just_before_it_is_not() -> None:
    mission = {"behaviour": "go_to", "goal_m": [5, 0], "agreed_speed": "cruise"}
    assert failed(scenario(CRUISE, mission=mission, expect={"flown_within_m_s": 0.03}, duration_s=7)) == []
    expect, crash = {"chosen_within": {"cruise": 1e-3}, "chosen_after_s": 6}, {"robot": "a", "crash_s": 7.9}
    assert failed(scenario(CRUISE, mission=mission, expect=expect, faults=[crash], duration_s=8)) == []


@pytest.mark.slow
@pytest.mark.source
def test_robot_that_skips_a_frame_keeps_its_choice() -> None:
    def silent(config: AgentConfig, **parts: Any) -> Agent:
        agent = Agent(config, **parts)
        tick = agent.tick

        def quiet(tick_input: TickInput, *, report: bool = True) -> TickOutput:
            response = tick(tick_input, report=report)
            return msgspec.structs.replace(response, frame=b"") if tick_input.tick == 130 else response

        agent.tick = quiet  # type: ignore[method-assign]
        return agent

    expect = {"chosen_within": {"cruise": 1e-3}, "chosen_after_s": 6}
    assert failed(scenario(CRUISE, expect=expect, duration_s=7), silent) == []


def believer(config: AgentConfig, **parts: Any) -> Agent:
    """Baseline: draws its demand at its own price, ignoring the loans."""
    agent = Agent(config, **parts)
    part = agent.part(ChoicesComponent).chooser._parts[0]  # type: ignore[union-attr]
    tick = part.tick

    def bold(now: Any) -> Any:
        if part._purse is not None:  # type: ignore[attr-defined]
            part._purse.share = 1e3  # type: ignore[attr-defined]
        return tick(now)

    part.tick = bold  # type: ignore[method-assign]
    return agent


@pytest.mark.release
def test_trusting_the_local_price_overloads_the_charger() -> None:
    verdict = judged_run(station(), 1, make_agent=believer)
    (found,) = [each for each in verdict.expectations if each.name == "overloaded"]
    assert not found.held
    assert float(found.value.split()[0]) > 32.0  # of 30: visibly


def deaf(config: AgentConfig, **parts: Any) -> Agent:
    """Baseline: ignores all offers."""
    agent = Agent(config, **parts)
    agent.part(ChoicesComponent).chooser.take_offers = lambda sender, message: None  # type: ignore[union-attr, method-assign]
    return agent


@pytest.mark.release
@pytest.mark.parametrize("world", [flight(), survey()], ids=["flight", "survey"])
def test_ignoring_offers_misses_the_optimum(world: Scenario) -> None:
    assert "chosen_within" in failed(world, deaf)


@pytest.mark.release
@pytest.mark.source
def test_flying_at_another_speed_is_detected() -> None:
    def wilful(config: AgentConfig, **parts: Any) -> Agent:
        agent = Agent(config, **parts)
        agent.parts.guidance.mission._pace = lambda: 0.6  # type: ignore[method-assign]
        return agent

    assert failed(flight(), wilful) == ["flown_within_m_s"]


@pytest.mark.release
@pytest.mark.parametrize("fairness", ["weighted", "max-min"])
def test_the_central_optimum_is_that_of_a_fine_grid(fairness: str) -> None:
    robots = place(scenario(CRUISE, duration_s=1), np.random.default_rng(0))
    interests = {"a": Interest(hurry=0.6, range=0.5), "b": Interest(hurry=0.05, weight=3.0), "c": Interest(payload=1)}
    judge = PolicyJudge(Choice(name="x", kind="policy", fairness=fairness, interests=interests), robots)  # type: ignore[arg-type]
    for alive in ([True, True, True], [True, False, True], [False, True, False]):
        speeds = np.linspace(0.1, 0.6, 20_001)
        weights = [1.0, 3.0, 1.0]
        losses = np.array([[w * judge.loss(i, v) for i, w in enumerate(weights) if alive[i]] for v in speeds])
        total = losses.max(axis=1) if fairness == "max-min" else losses.sum(axis=1)
        assert judge.best(np.array(alive)) == pytest.approx(speeds[total.argmin()], abs=5e-5)
    assert np.isnan(judge.best(np.zeros(3, dtype=bool)))
