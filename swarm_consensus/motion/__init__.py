"""Motion control: behaviours, path planning, deadlock resolution, topology control and the safety filter."""
