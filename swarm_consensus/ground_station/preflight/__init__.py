"""Preflight checks: each robot measures and checks itself before it moves, and `swarm preflight` reports on all."""
