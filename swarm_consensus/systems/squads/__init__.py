"""Squads: groups of robots with one log each, which agree on membership and ownership at barriers."""
