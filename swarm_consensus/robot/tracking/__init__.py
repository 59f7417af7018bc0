"""The vehicle: odometry checks, the tracking controller, and the monitors of its response."""
