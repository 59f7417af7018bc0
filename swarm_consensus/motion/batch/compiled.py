"""Compatibility alias of `step`, which is itself compiled."""

from swarm_consensus.motion.batch.step import swarm_step

__all__ = ["swarm_step"]
