"""Checks of scanners, and notes on what they cannot see."""
