"""Average consensus, also with biases, changing inputs, packet loss or Byzantine robots. See docs/averaging.md."""

from swarm_consensus.consensus.checks import ConsensusError

__all__ = ["ConsensusError"]
