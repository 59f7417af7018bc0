"""One robot's way along its lanes, and the pictures that it takes there."""
