"""Average consensus, also with biases, changing inputs, packet loss or Byzantine robots."""

from swarm_consensus.consensus.checks import ConsensusError

__all__ = ["ConsensusError"]
