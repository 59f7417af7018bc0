"""Tasks with stops, which one robot serves in order, and at which it may move a load."""
