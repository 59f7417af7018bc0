"""MAVLink driver for ArduPilot and PX4 multirotors: a state machine without a clock, and a thin link layer."""
