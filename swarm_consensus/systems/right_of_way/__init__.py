"""Right of way in passages that are too narrow for two robots."""
