"""Finds the components through which robots take commands, plans and goals."""

from __future__ import annotations

import swarm_consensus.systems.external.public as external
from swarm_consensus.run.memory import TickLoop


def control_of(loop: TickLoop, robot: int) -> external.ExternalControl | None:
    """Return a robot's component for external inputs, if it has one. A world without any does not load their code."""
    scenario = loop.engine.scenario
    if scenario.mission.behaviour == "external" or scenario.external.robots or scenario.external.takeover:
        return loop.agents[robot].part(external.ExternalControl)
    return None
