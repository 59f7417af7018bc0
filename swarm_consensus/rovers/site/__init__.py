"""What the places, zones and teammates of a world mean to a rover."""
