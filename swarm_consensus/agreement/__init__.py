"""Consensus over an unreliable radio: a Raft log, the state machines built on it, and Byzantine agreement."""
