"""Deadlock resolution that needs no reply from other robots."""
