"""Judges of rovers on a site, and how zones are drawn."""
