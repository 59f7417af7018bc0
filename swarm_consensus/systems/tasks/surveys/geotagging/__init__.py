"""Matches the image files of a memory card to the pictures of a run."""
