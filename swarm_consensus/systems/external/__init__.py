"""Velocity commands, plans and goals from the user's program on each robot."""
