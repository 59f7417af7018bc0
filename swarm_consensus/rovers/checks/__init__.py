"""Checks of places, zones, access points and footprints."""
