"""The safety filter: linear constraints on the velocity, and the quadratic program that enforces them."""
