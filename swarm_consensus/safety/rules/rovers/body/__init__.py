"""The check of the space that a rover's true body sweeps (S16)."""
