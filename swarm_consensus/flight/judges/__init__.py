"""Judges of drones with autopilots, and of flights over terrain."""
