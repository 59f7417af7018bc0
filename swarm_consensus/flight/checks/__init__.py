"""Checks of sorties, terrain and stacked flight."""
