"""Zones: speed limits, one-way lanes, capacities and doors."""
