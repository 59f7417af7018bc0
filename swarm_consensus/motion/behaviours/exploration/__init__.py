"""Exploration of an unknown site with scanners. `explorer` is the behaviour, and names the other modules."""
