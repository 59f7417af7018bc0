"""Wall clearance for a rectangular rover, where its bounding circle does not fit (S16)."""
