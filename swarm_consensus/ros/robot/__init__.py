"""A robot's node and its inputs and outputs."""
