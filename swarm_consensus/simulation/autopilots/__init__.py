"""Simulated ArduPilot and PX4 multirotors, as the MAVLink driver sees them."""
