"""What the board, the worker and the judge need from a kind of task."""
