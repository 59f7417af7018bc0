"""The flight recorder: everything that reaches a robot's agent, stored so that it can be replayed exactly."""
