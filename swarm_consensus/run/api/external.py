"""Finds the component through which a robot takes commands, plans and goals."""

from __future__ import annotations

import swarm_consensus.systems.external.public as external
from swarm_consensus.robot.agent import Agent


def control_of(agent: Agent) -> external.ExternalControl | None:
    """Return a robot's component for external inputs, if it has one. A robot without systems does not load its code."""
    return agent.part(external.ExternalControl) if agent.config.systems else None
