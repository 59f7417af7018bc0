"""The rules for drones with an autopilot, and for uneven ground."""
