"""Whole sites with stations, chargers, doors and a gateway: a long shift of `pilot`, and small random sites."""
