"""Raft as a pure state machine: messages and ticks in; state to persist, messages and committed entries out."""
