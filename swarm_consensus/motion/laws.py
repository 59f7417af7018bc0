"""Alias of `behaviours.loading`."""

from swarm_consensus.motion.behaviours.loading import asked, checked, made, maker_of, topic_of

__all__ = ["asked", "checked", "made", "maker_of", "topic_of"]
