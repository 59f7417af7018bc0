"""Relays: robots that do no work, and place themselves to keep the workers connected to the base."""
