"""Carries the status and preflight measurements of robots to ground stations, through other robots if necessary."""
