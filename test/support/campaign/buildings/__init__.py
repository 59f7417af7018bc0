"""The search in buildings with zones, doors and rectangular robots."""
