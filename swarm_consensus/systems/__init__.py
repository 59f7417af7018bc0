"""Optional features that a world file enables, one folder each."""
