"""The former path of `swarm_consensus.scenario.partly`."""

from swarm_consensus.scenario.partly import Unread, sure, without

__all__ = ["Unread", "sure", "without"]
