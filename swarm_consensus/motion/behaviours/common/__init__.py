"""Building blocks that several shipped behaviours use."""
