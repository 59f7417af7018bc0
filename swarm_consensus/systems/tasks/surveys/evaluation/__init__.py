"""What surveys have covered and photographed, and the simulated cameras."""
