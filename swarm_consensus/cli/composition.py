"""Lists what the robots of a world are composed of, for ``swarm check --verbose``."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import Enum

import numpy as np

from swarm_consensus.robot.agent import Agent
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.limits import shortened
from swarm_consensus.scenario.placement import place


def composition_lines(scenario: Scenario) -> Iterator[str]:
    """Yield the rows that the robots fill in the core's tables, in their order. Equal robots are listed together."""
    make_agent = Disks().making(Agent)
    groups: dict[tuple[str, ...], list[str]] = {}
    for config in agent_configs(scenario, place(scenario, np.random.default_rng(0))):
        agent = make_agent(config)
        groups.setdefault(_tables(agent), []).append(config.roster[config.index].name)
        agent.close()
    for tables, names in groups.items():
        yield shortened(f"robots {', '.join(names)}:")
        yield from tables


def _tables(agent: Agent) -> tuple[str, ...]:
    robot = agent.parts
    return (
        _line("stops", robot.stops.rows),
        _line("sources of motion", [source.source for source in robot.intents.sources]),
        _line("shaping steps", robot.guidance.steps.rows),
        _line("rules of the shield", [rule.row for rule in robot.rules.rules]),
        _line("corrections of the command", robot.tracking.corrections.rows),
    )


def _line(title: str, rows: Iterable[Enum]) -> str:
    return f"  {title}: {', '.join(row.name for row in rows)}"
