"""Robots that obey operators of whom they have not heard for long, which they must not."""

from __future__ import annotations

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.systems.operators.authority import FreshnessGate
from swarm_consensus.systems.operators.component import OperatorsComponent


class Careless(FreshnessGate):
    """A mutant: it takes its view of the roles for fresh."""

    def age(self, now: int) -> int | None:
        return 0


def careless(config: AgentConfig, **parts: object) -> Agent:
    agent = Agent(config, **parts)  # type: ignore[arg-type]
    assert config.trust is not None
    operators = agent.part(OperatorsComponent)
    assert operators is not None
    operators.desk._gate = Careless(config.trust.freshness, operators.desk.machine.roles)
    return agent
