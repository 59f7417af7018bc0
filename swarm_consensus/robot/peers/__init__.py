"""The other robots as behaviours see them, and the link state that spreads through the swarm."""
