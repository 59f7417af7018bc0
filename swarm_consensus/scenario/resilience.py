"""The former path of `swarm_consensus.scenario.systems.link_problems`."""

from swarm_consensus.scenario.systems import link_problems as liar_problems

__all__ = ["liar_problems"]
