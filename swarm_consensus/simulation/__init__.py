"""The simulator: physics, sensors, simulated autopilots and the lockstep engine."""
