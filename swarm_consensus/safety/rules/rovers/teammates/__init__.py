"""Keeps rovers apart by their scanners. See docs/specification/dead-spots.md."""
