"""Judges of what the guarantees assume of scanners."""
