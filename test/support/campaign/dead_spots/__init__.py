"""Searches in fleets whose scanners keep them apart."""
