"""Deterministic simulation testing: the robots' agreement code on a simulated clock, network and disk."""
