"""A mutant robot that obeys operators although its copy of their roles is stale."""

from __future__ import annotations

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.systems.operators.authority import FreshnessGate
from swarm_consensus.systems.operators.component import OperatorsComponent


class Careless(FreshnessGate):
    """A mutant that always treats its copy of the roles as fresh."""

    def age(self, now: int) -> int | None:
        return 0


def careless(config: AgentConfig, **parts: object) -> Agent:
    agent = Agent(config, **parts)  # type: ignore[arg-type]
    assert config.trust is not None
    operators = agent.part(OperatorsComponent)
    assert operators is not None
    operators.desk._gate = Careless(config.trust.freshness, operators.desk.machine.roles)
    return agent
