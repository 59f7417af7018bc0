"""Shortest paths around and over obstacles."""
