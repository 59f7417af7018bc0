"""What the terrain of a world means for its obstacles."""
