"""Parsing and validation of world files."""
